# Everything that watches or guards, and a control plane beside etcd.
controlPlane:
  backingStore: {etcd: {embedded: {enabled: true}}}
  statefulSet:
    highAvailability: {replicas: 5}
    persistence: {addVolumes: [{name: extra, emptyDir: {}}]}
quorate:
  clients: [vcluster]
  controlPlane:
    command: [kube-apiserver, --secure-port=8443, --advertise-address=$(POD_IP)]
    env: [{name: LOG_LEVEL, value: "2"}, {name: TOKEN, valueFrom: {secretKeyRef: {name: token, key: token}}}]
    ports: [{name: api, port: 8443}]
    volumeMounts: [{name: extra, mountPath: /extra}]
    resources: {requests: {memory: 512Mi}}
    securityContext: {runAsUser: 2000}
  initContainers: [{name: first, image: localhost/first:1}]
  admissionPolicy: {enabled: true}
  monitoring:
    serviceMonitor: {enabled: true, labels: {release: prometheus}}
    rules: {enabled: true, labels: {release: prometheus}}
    dashboard: {enabled: true}
