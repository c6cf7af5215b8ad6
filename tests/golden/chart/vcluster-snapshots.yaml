# Differences from one.yaml.
# Role q:
#      resources: [secrets]
# -    resourceNames: ["q-etcd-certs"]
# +    resourceNames: ["q-etcd-certs","q-backup-key"]
#      verbs: [get, list, watch, update]
# +  # The credentials of the backup's store.
# +  - apiGroups: [""]
# +    resources: [secrets]
# +    resourceNames: ["s3-key"]
# +    verbs: [get, list, watch]
# ValidatingAdmissionPolicy quorate-agents.ns.q:
#          oldObject != null || (variables.kind == 'secrets'
# -        ? (variables.isFromBackup || object.metadata.name in ["q-etcd-certs"]) &&
# +        ? (variables.isFromBackup || object.metadata.name in ["q-etcd-certs","q-backup-key"]) &&
#          object.type != 'kubernetes.io/service-account-token'
---
# Source: quorate/templates/secrets.yaml
apiVersion: v1
kind: Secret
metadata:
  name: q-backup-key
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    quorate/agents: q
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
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
      "continuous": false,
      "drill": "",
      "enabled": true,
      "encrypt_to": [
        "age1example"
      ],
      "environment": {},
      "keep": "last=14,within=30d",
      "pod": "",
      "schedule": "CRON_TZ=Europe/Berlin 0 */12 * * *",
      "secret": "s3-key",
      "store": "s3://backups/prod",
      "with_identity": true
    }
