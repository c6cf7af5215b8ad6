# Differences from one.yaml.
# StatefulSet q:
#          accessModes:
# -          - ReadWriteOnce
# +        - ReadWriteOncePod
#          resources:
#            requests:
# -            storage: 5Gi
# +            storage: 1Gi
#    template:
# ...
#              - name: QUORATE_VOLUME_SIZE
# -              value: "5Gi"
# +              value: "1Gi"
#              # For etcdctl in this container.
---
# Source: quorate/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: q-config
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
data:
  vcluster.yaml: |
    controlPlane:
      backingStore:
        etcd:
          embedded:
            enabled: true
            extraArgs: []
            migrateFromDeployedEtcd: false
            snapshotCount: 0
      statefulSet:
        highAvailability:
          replicas: 1
        persistence:
          volumeClaim:
            enabled: true
        scheduling:
          podManagementPolicy: Parallel
    quorate:
      etcd: ""
      settings: {}
  # The agents reread this file while they run.
  backup.json: |
    {
      "enabled": false
    }
