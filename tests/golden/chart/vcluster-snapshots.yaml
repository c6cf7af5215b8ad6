# Differences from one.yaml.
# Role q:
#      verbs: [create]
# +  # The key that signs backups, and the credentials of their store.
# +  - apiGroups: [""]
# +    resources: [secrets]
# +    resourceNames: [q-backup-key, "s3-key"]
# +    verbs: [get, list, watch]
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
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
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
      "continuous": false,
      "drill": "",
      "enabled": true,
      "encrypt_to": [],
      "environment": {},
      "keep": "last=14,within=30d",
      "pod": "",
      "schedule": "CRON_TZ=Europe/Berlin 0 */12 * * *",
      "secret": "s3-key",
      "store": "s3://backups/prod"
    }
