# Values for vCluster's own chart: a virtual cluster that stores its data in the Quorate release "db". That release
# must be in the same namespace and have quorate.clients: [vcluster]. See docs/kubernetes/clients.md#vcluster
controlPlane:
  backingStore:
    etcd:
      external:
        enabled: true
        endpoint: db:2379
        tls: {caFile: /etc/quorate/ca.crt, certFile: /etc/quorate/tls.crt, keyFile: /etc/quorate/tls.key}
  statefulSet:
    highAvailability: {replicas: 3}
    persistence:
      addVolumes: [{name: quorate, secret: {secretName: db-client-vcluster}}]
      addVolumeMounts: [{name: quorate, mountPath: /etc/quorate, readOnly: true}]
