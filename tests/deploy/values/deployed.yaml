# A separate etcd of three, with certificates that are there, and every option that is documented.
controlPlane:
  backingStore:
    etcd:
      deploy:
        enabled: true
        statefulSet:
          enableServiceLinks: false
          image: {registry: registry.example, repository: etcd, tag: 3.5.26-0}
          imagePullPolicy: Always
          extraArgs: [--quota-backend-bytes=4294967296]
          env: [{name: ETCD_LOG_LEVEL, value: warn}]
          labels: {team: db}
          annotations: {team: db}
          pods: {labels: {tier: store}, annotations: {tier: store}}
          resources: {requests: {cpu: 1}, limits: {memory: 2Gi}}
          highAvailability: {replicas: 3}
          scheduling:
            podManagementPolicy: OrderedReady
            nodeSelector: {disk: fast}
            tolerations: [{key: store, operator: Exists}]
            affinity: {nodeAffinity: {}}
            topologySpreadConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}]
            priorityClassName: high
          security:
            podSecurityContext: {fsGroup: 2000}
            containerSecurityContext: {runAsUser: 2000}
          persistence:
            volumeClaim: {size: 20Gi, storageClass: fast, retentionPolicy: Delete, accessModes: [ReadWriteOncePod]}
            addVolumes: [{name: extra, emptyDir: {}}]
            addVolumeMounts: [{name: extra, mountPath: /extra}]
        service: {annotations: {team: db}}
        headlessService: {enabled: true, annotations: {team: db}}  # vCluster 0.20 has `enabled`
quorate: {deployedEtcd: {certificates: my-certs}}
