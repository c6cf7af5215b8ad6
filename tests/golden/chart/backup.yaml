# Differences from one.yaml.
# NetworkPolicy q:
#    egress:
# -    # Without a rule of their own, the pods could reach nothing in a namespace that denies by default.
# -    - {}
# +    # What every pod needs: DNS, the other pods, and the API server.
# +    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
# +    - to:
# +        - podSelector:
# +            matchLabels:
# +              app.kubernetes.io/name: quorate
# +              app.kubernetes.io/instance: q
# +              app.kubernetes.io/component: agent
# +              release: q
# +    - ports: [{port: 443}, {port: 6443}, {port: 8443}, {port: 16443}]
# +    # The store of the backup.
# +    - ports:
# +        - port: 9000
# +    - ports:
# +      - port: 5432
# ServiceAccount q:
#      helm.sh/chart: quorate-0.2.0
# +  annotations:
# +    eks.amazonaws.com/role-arn: arn:aws:iam::1:role/backup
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
# StatefulSet q:
#                value: data-q-etcd-0
# +          envFrom:
# +            - secretRef:
# +                name: s3-key
#            ports:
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
        "ssh-ed25519 AAAA backup@example"
      ],
      "environment": {
        "AWS_ENDPOINT_URL": "https://minio:9000",
        "AWS_REGION": "eu-central-1"
      },
      "keep": "last=3,daily=7",
      "pod": "",
      "schedule": "CRON_TZ=Europe/Berlin 0 */6 * * *",
      "secret": "s3-key",
      "store": "s3://backups/prod",
      "with_identity": true
    }
  begin-from.json: |
    {
      "QUORATE_BEGIN_FROM": "s3://backups/old",
      "QUORATE_BEGIN_IDENTITY": "/keys/key.txt",
      "QUORATE_BEGIN_REVISION": "3104648006"
    }
---
# Source: quorate/templates/monitoring/rules.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: q
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
spec:
  groups:
    - name: quorate-ns-q
      rules:
        - alert: QuorateQuorumLost
          expr: |-
            sum(quorate_ready{namespace="ns", job="q-headless"}) == 0
              and max(quorate_desired_replicas{namespace="ns", job="q-headless"}) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "cluster ns/q, for at least 1m: no replica is ready, so writes are probably failing"
            description: |-
              Quorate: restarts failed members, and waits for your approval before any step that could lose data
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateSilent
          expr: |-
            absent(quorate_ready{namespace="ns", job="q-headless"})
              unless on() kube_statefulset_replicas{namespace="ns", statefulset="q"} == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "cluster ns/q, for at least 5m: Prometheus is receiving no metrics; either no pod is running or scrapes are blocked"
            description: |-
              Quorate: is unaffected if this is only a scrape failure, but cannot repair anything if no pod is running
              next step: check whether the pods are running (if so, check quorate.monitoring.serviceMonitor.from): kubectl quorate status q --namespace ns
        - alert: QuorateParked
          expr: max by (replica) (quorate_parked{namespace="ns", job="q-headless"}) == 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 1m: the replica is parked because no automatic repair is safe"
            description: |-
              Quorate: keeps the data and waits for you
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateRepairWaiting
          expr: max(quorate_repair_waiting{namespace="ns", job="q-headless"}) == 1
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 1m: a repair waits for your approval"
            description: |-
              Quorate: makes this repair only after you have approved it
              next step: see what Quorate would do, and how to allow it: kubectl quorate repair plan q --namespace ns
        - alert: QuorateWritesLost
          expr: max by (replica) (quorate_losses{namespace="ns", job="q-headless"}) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 1m: it has found acknowledged writes that the cluster lacks"
            description: |-
              Quorate: keeps those writes until you accept the loss
              next step: see the missing keys, and how to take them back: kubectl quorate status q --namespace ns
        - alert: QuorateMemberNotReady
          expr: |-
            min by (replica) (quorate_ready{namespace="ns", job="q-headless"}) == 0
              unless on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 10m: the replica is not ready"
            description: |-
              Quorate: restarts or replaces a failed member when that is safe
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateAgentDown
          expr: |-
            min by (replica) (quorate_agent_up{namespace="ns", job="q-headless"}) == 0
              unless on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1)
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 5m: the agent does not run or does not answer"
            description: |-
              Quorate: leaves a running etcd alone, but cannot restart or repair this replica without its agent
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateReplicasMissing
          expr: |-
            count(quorate_ready{namespace="ns", job="q-headless"}) < max(quorate_desired_replicas{namespace="ns", job="q-headless"})
              unless on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 10m: fewer pods are running than desired"
            description: |-
              Quorate: waits for Kubernetes to start the missing pods
              next step: see which pods are missing and why: kubectl quorate status q --namespace ns
        - alert: QuorateClaimFails
          expr: |-
            max by (replica, claim) (quorate_claim_fails{namespace="ns", job="q-headless"}) == 1
              unless on (replica, claim) (quorate_claim_fails{namespace="ns", job="q-headless", claim=~"one-may-fail|heals"} and on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1))
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 5m: the claim {{ $labels.claim }} fails, so the next restart or failure may become an outage"
            description: |-
              Quorate: keeps etcd serving, and checks again every few seconds
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateClaimUnknown
          expr: |-
            max by (replica, claim) (quorate_claim_unknown{namespace="ns", job="q-headless"}) == 1
              and on (replica) quorate_ready{namespace="ns", job="q-headless"} == 1
              unless on (replica, claim) (quorate_claim_unknown{namespace="ns", job="q-headless", claim=~"one-may-fail|heals"} and on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1))
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 30m: there is no evidence for the claim {{ $labels.claim }}"
            description: |-
              Quorate: keeps etcd serving, and does not call the cluster healthy
              next step: see which check has no result: kubectl quorate status q --namespace ns
        - alert: QuorateNodeHoldsQuorum
          expr: |-
            max(count by (on_node) (quorate_node_info{namespace="ns", job="q-headless"})) * 2
              >= (max(quorate_desired_replicas{namespace="ns", job="q-headless"}) >= 3)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 10m: so many replicas run on one node that the quorum fails with it"
            description: |-
              Quorate: leaves it to Kubernetes where a pod runs
              next step: see which pod to move: kubectl quorate status q --namespace ns
        - alert: QuorateChangeTakesLong
          expr: max(quorate_authority{namespace="ns", job="q-headless"}) == 1
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 30m: a membership change or repair has not finished"
            description: |-
              Quorate: keeps working on the change
              next step: see what Quorate is waiting for: kubectl quorate status q --namespace ns
        - alert: QuorateDatabaseFillsUp
          expr: min(quorate_database_full_in_seconds{namespace="ns", job="q-headless"}) < 3 * 86400
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 30m: live data will reach the quota or fill a volume within 3 days"
            description: |-
              Quorate: cannot free live data; etcd will refuse writes
              next step: see what grows: kubectl quorate usage q --namespace ns
        - alert: QuorateDatabaseNearlyFull
          expr: max(quorate_quota_used_ratio{namespace="ns", job="q-headless"}) > 0.85
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 15m: more than 85 % of the quota is in use"
            description: |-
              Quorate: compacts and defragments when the database is full; that frees no live data
              next step: see what takes the space: kubectl quorate usage q --namespace ns
        - alert: QuorateEtcdKeepsExiting
          expr: changes(quorate_etcd_exits{namespace="ns", job="q-headless"}[15m]) > 3
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, in the last 15m: etcd exited more than 3 times"
            description: |-
              Quorate: restarts etcd each time
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateControlPlaneKeepsExiting
          expr: changes(quorate_control_plane_exits{namespace="ns", job="q-headless"}[15m]) > 3
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, in the last 15m: the control plane exited more than 3 times"
            description: |-
              Quorate: restarts the control plane each time
              next step: look for the cause in the control plane's log: kubectl logs q-{{ $labels.replica }} --namespace ns --container control-plane
        - alert: QuorateCertificateExpires
          expr: min by (replica, certificate) (quorate_certificate_expires_timestamp_seconds{namespace="ns", job="q-headless"}) - time() < 30 * 86400
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, as of the last check: {{ $labels.certificate }}.crt expires within 30 days, after which new connections fail"
            description: |-
              Quorate: keeps trying to renew every certificate except ca.crt, which you must replace yourself
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateReportsRefused
          expr: sum by (reason) (increase(quorate_peer_reports_refused_total{namespace="ns", job="q-headless"}[15m])) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 15m: the agents are rejecting each other's reports ({{ $labels.reason }})"
            description: |-
              Quorate: ignores these reports, so repairs can be delayed
              next step: check that all pods use the same image, then compare their CAs: kubectl quorate certificates list q --namespace ns
        - alert: QuorateRecordReplaced
          expr: sum(increase(quorate_rules_total{namespace="ns", job="q-headless",rule=~"R27|X04"}[15m])) > 0
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, in the last 15m: another program changed or deleted the cluster record"
            description: |-
              Quorate: restores the record each time
              next step: exclude the record's ConfigMap from GitOps tools and backup restores, or set quorate.admissionPolicy.enabled to true; the ConfigMap's metadata may name the program: kubectl get configmap q-record --namespace ns --output yaml --show-managed-fields
        - alert: QuoratePeersSilent
          expr: |-
            max by (replica) (quorate_peers_silent_seconds{namespace="ns", job="q-headless"}) > 300
              unless on (replica) (quorate_desired_replicas{namespace="ns", job="q-headless"} == 2 and on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1))
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 5m: the agent is receiving no reports from the other agents"
            description: |-
              Quorate: keeps etcd running, but may not detect a volume that was rolled back
              next step: check that the pods can reach each other on port 2382, and read the agent's log: kubectl logs q-{{ $labels.replica }} --namespace ns
        - alert: QuorateBackupFailing
          expr: max(quorate_backup_problem{namespace="ns", job="q-headless"}) == 1
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "cluster ns/q, for at least 5m: the backup does not work"
            description: |-
              Quorate: keeps trying; etcd is not affected
              next step: see the cause and what to do about it: kubectl quorate status q --namespace ns
        - alert: QuorateSnapshotOverdue
          expr: |-
            time() > max(quorate_backup_due_timestamp_seconds{namespace="ns", job="q-headless"})
              or absent(quorate_backup_due_timestamp_seconds{namespace="ns", job="q-headless"})
          for: 30m
          labels:
            severity: critical
          annotations:
            summary: "cluster ns/q, for at least 30m: a scheduled snapshot is overdue, or no agent runs the backup"
            description: |-
              Quorate: takes the snapshot once it can reach etcd and the backup store
              next step: see what holds it up: kubectl quorate status q --namespace ns
        - alert: QuorateBackupShrank
          expr: max(quorate_backup_snapshot_bytes{namespace="ns", job="q-headless"} > 0) < 0.5 * max(max_over_time(quorate_backup_snapshot_bytes{namespace="ns", job="q-headless"}[3d]))
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, in the last 3d: snapshots shrank by more than half"
            description: |-
              Quorate: goes on with the backup
              next step: if keys were deleted by mistake, restore an older snapshot; this names the store: kubectl quorate status q --namespace ns
