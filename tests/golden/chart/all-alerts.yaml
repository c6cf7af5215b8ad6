# Differences from one.yaml.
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
            sum by (namespace, job) (quorate_ready{namespace!="", job=~".+-headless"}) == 0
              and max by (namespace, job) (quorate_desired_replicas{namespace!="", job=~".+-headless"}) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 1m: no replica is ready, so writes are probably failing"
            description: |-
              Quorate: restarts failed members, and waits for your approval before any step that could lose data
              next step: find the cause and the fix: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateSilent
          expr: |-
            group by (namespace, job) (
                last_over_time(quorate_ready{namespace!="", job=~".+-headless"}[1h])
                  or up{namespace!="", job=~".+-headless", container="quorate"}
                  or ALERTS{namespace!="", job=~".+-headless", alertname="QuorateSilent"})
              unless on (namespace, job) quorate_ready{namespace!="", job=~".+-headless"}
              and on (namespace, job) label_replace(kube_statefulset_replicas > 0, "job", "$1-headless", "statefulset", "(.+)")
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 5m: Prometheus is receiving no metrics; either no pod is running or scrapes are blocked"
            description: |-
              Quorate: is unaffected if this is only a scrape failure, but cannot repair anything if no pod is running
              next step: check whether the pods are running (if so, check quorate.monitoring.serviceMonitor.from): kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateParked
          expr: max by (namespace, job, replica) (quorate_parked{namespace!="", job=~".+-headless"}) == 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "replica {{ $labels.replica }} of cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 1m: the replica is parked because no automatic repair is safe"
            description: |-
              Quorate: keeps the data and waits for you
              next step: find the cause and the fix: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateRepairWaiting
          expr: max by (namespace, job) (quorate_repair_waiting{namespace!="", job=~".+-headless"}) == 1
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 1m: a repair waits for your approval"
            description: |-
              Quorate: makes this repair only after you have approved it
              next step: see what Quorate would do, and how to allow it: kubectl quorate repair plan {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateWritesLost
          expr: max by (namespace, job, replica) (quorate_losses{namespace!="", job=~".+-headless"}) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "replica {{ $labels.replica }} of cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 1m: it has found acknowledged writes that the cluster lacks"
            description: |-
              Quorate: keeps those writes until you accept the loss
              next step: see the missing keys, and how to take them back: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateMemberNotReady
          expr: |-
            min by (namespace, job, replica) (quorate_ready{namespace!="", job=~".+-headless"}) == 0
              unless on (namespace, job) (max by (namespace, job) (quorate_maintenance_ends_timestamp_seconds{namespace!="", job=~".+-headless"}) > time() and sum by (namespace, job) (quorate_ready{namespace!="", job=~".+-headless"}) >= max by (namespace, job) (quorate_desired_replicas{namespace!="", job=~".+-headless"}) - 1)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 10m: the replica is not ready"
            description: |-
              Quorate: restarts or replaces a failed member when that is safe
              next step: find the cause and the fix: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateAgentDown
          expr: |-
            min by (namespace, job, replica) (quorate_agent_up{namespace!="", job=~".+-headless"}) == 0
              unless on (namespace, job) (max by (namespace, job) (quorate_maintenance_ends_timestamp_seconds{namespace!="", job=~".+-headless"}) > time() and sum by (namespace, job) (quorate_ready{namespace!="", job=~".+-headless"}) >= max by (namespace, job) (quorate_desired_replicas{namespace!="", job=~".+-headless"}) - 1)
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 5m: the agent does not run or does not answer"
            description: |-
              Quorate: leaves a running etcd alone, but cannot restart or repair this replica without its agent
              next step: find the cause and the fix: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateReplicasMissing
          expr: |-
            count by (namespace, job) (quorate_ready{namespace!="", job=~".+-headless"}) < max by (namespace, job) (quorate_desired_replicas{namespace!="", job=~".+-headless"})
              unless on (namespace, job) (max by (namespace, job) (quorate_maintenance_ends_timestamp_seconds{namespace!="", job=~".+-headless"}) > time() and sum by (namespace, job) (quorate_ready{namespace!="", job=~".+-headless"}) >= max by (namespace, job) (quorate_desired_replicas{namespace!="", job=~".+-headless"}) - 1)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 10m: fewer pods are running than desired"
            description: |-
              Quorate: waits for Kubernetes to start the missing pods
              next step: see which pods are missing and why: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateClaimFails
          expr: |-
            max by (namespace, job, replica, claim) (quorate_claim_fails{namespace!="", job=~".+-headless"}) == 1
              unless on (namespace, job, replica, claim) (quorate_claim_fails{namespace!="", job=~".+-headless", claim=~"one-may-fail|heals"} and on (namespace, job) (max by (namespace, job) (quorate_maintenance_ends_timestamp_seconds{namespace!="", job=~".+-headless"}) > time() and sum by (namespace, job) (quorate_ready{namespace!="", job=~".+-headless"}) >= max by (namespace, job) (quorate_desired_replicas{namespace!="", job=~".+-headless"}) - 1))
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 5m: the claim {{ $labels.claim }} fails, so the next restart or failure may become an outage"
            description: |-
              Quorate: keeps etcd serving, and checks again every few seconds
              next step: find the cause and the fix: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateClaimUnknown
          expr: |-
            max by (namespace, job, replica, claim) (quorate_claim_unknown{namespace!="", job=~".+-headless"}) == 1
              and on (namespace, job, replica) quorate_ready{namespace!="", job=~".+-headless"} == 1
              unless on (namespace, job, replica, claim) (quorate_claim_unknown{namespace!="", job=~".+-headless", claim=~"one-may-fail|heals"} and on (namespace, job) (max by (namespace, job) (quorate_maintenance_ends_timestamp_seconds{namespace!="", job=~".+-headless"}) > time() and sum by (namespace, job) (quorate_ready{namespace!="", job=~".+-headless"}) >= max by (namespace, job) (quorate_desired_replicas{namespace!="", job=~".+-headless"}) - 1))
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 30m: there is no evidence for the claim {{ $labels.claim }}"
            description: |-
              Quorate: keeps etcd serving, and does not call the cluster healthy
              next step: see which check has no result: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateNodeHoldsQuorum
          expr: |-
            max by (namespace, job) (count by (namespace, job, on_node) (quorate_node_info{namespace!="", job=~".+-headless"})) * 2
              >= (max by (namespace, job) (quorate_desired_replicas{namespace!="", job=~".+-headless"}) >= 3)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 10m: so many replicas run on one node that the quorum fails with it"
            description: |-
              Quorate: leaves it to Kubernetes where a pod runs
              next step: see which pod to move: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateChangeTakesLong
          expr: max by (namespace, job) (quorate_authority{namespace!="", job=~".+-headless"}) == 1
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 30m: a membership change or repair has not finished"
            description: |-
              Quorate: keeps working on the change
              next step: see what Quorate is waiting for: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateDatabaseFillsUp
          expr: min by (namespace, job) (quorate_database_full_in_seconds{namespace!="", job=~".+-headless"}) < 3 * 86400
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 30m: live data will reach the quota or fill a volume within 3 days"
            description: |-
              Quorate: cannot free live data; etcd will refuse writes
              next step: see what grows: kubectl quorate usage {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateDatabaseNearlyFull
          expr: max by (namespace, job) (quorate_quota_used_ratio{namespace!="", job=~".+-headless"}) > 0.85
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 15m: more than 85 % of the quota is in use"
            description: |-
              Quorate: compacts and defragments when the database is full; that frees no live data
              next step: see what takes the space: kubectl quorate usage {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateEtcdKeepsExiting
          expr: changes(quorate_etcd_exits{namespace!="", job=~".+-headless"}[15m]) > 3
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, in the last 15m: etcd exited more than 3 times"
            description: |-
              Quorate: restarts etcd each time
              next step: find the cause and the fix: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateControlPlaneKeepsExiting
          expr: changes(quorate_control_plane_exits{namespace!="", job=~".+-headless"}[15m]) > 3
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, in the last 15m: the control plane exited more than 3 times"
            description: |-
              Quorate: restarts the control plane each time
              next step: look for the cause in the control plane's log: kubectl logs {{ $labels.job | reReplaceAll `-headless$` `` }}-{{ $labels.replica }} --namespace {{ $labels.namespace }} --container control-plane
        - alert: QuorateCertificateExpires
          expr: min by (namespace, job, replica, certificate) (quorate_certificate_expires_timestamp_seconds{namespace!="", job=~".+-headless"}) - time() < 30 * 86400
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, as of the last check: {{ $labels.certificate }}.crt expires within 30 days, after which new connections fail"
            description: |-
              Quorate: keeps trying to renew every certificate except ca.crt, which you must replace yourself
              next step: find the cause and the fix: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateReportsRefused
          expr: sum by (namespace, job, reason) (increase(quorate_peer_reports_refused_total{namespace!="", job=~".+-headless"}[15m])) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 15m: the agents are rejecting each other's reports ({{ $labels.reason }})"
            description: |-
              Quorate: ignores these reports, so repairs can be delayed
              next step: check that all pods use the same image, then compare their CAs: kubectl quorate certificates list {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateRecordReplaced
          expr: sum by (namespace, job) (increase(quorate_rules_total{namespace!="", job=~".+-headless",rule=~"R27|X04"}[15m])) > 0
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, in the last 15m: another program changed or deleted the cluster record"
            description: |-
              Quorate: restores the record each time
              next step: exclude the record's ConfigMap from GitOps tools and backup restores, or set quorate.admissionPolicy.enabled to true; the ConfigMap's metadata may name the program: kubectl get configmap {{ $labels.job | reReplaceAll `-headless$` `` }}-record --namespace {{ $labels.namespace }} --output yaml --show-managed-fields
        - alert: QuoratePeersSilent
          expr: |-
            max by (namespace, job, replica) (quorate_peers_silent_seconds{namespace!="", job=~".+-headless"}) > 300
              unless on (namespace, job, replica) (quorate_desired_replicas{namespace!="", job=~".+-headless"} == 2 and on (namespace, job) (max by (namespace, job) (quorate_maintenance_ends_timestamp_seconds{namespace!="", job=~".+-headless"}) > time() and sum by (namespace, job) (quorate_ready{namespace!="", job=~".+-headless"}) >= max by (namespace, job) (quorate_desired_replicas{namespace!="", job=~".+-headless"}) - 1))
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 5m: the agent is receiving no reports from the other agents"
            description: |-
              Quorate: keeps etcd running, but may not detect a volume that was rolled back
              next step: check that the pods can reach each other on port 2382, and read the agent's log: kubectl logs {{ $labels.job | reReplaceAll `-headless$` `` }}-{{ $labels.replica }} --namespace {{ $labels.namespace }}
        - alert: QuorateBackupFailing
          expr: max by (namespace, job) (quorate_backup_problem{namespace!="", job=~".+-headless"}) == 1
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 5m: the backup does not work"
            description: |-
              Quorate: keeps trying; etcd is not affected
              next step: see the cause and what to do about it: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateBackupBehind
          expr: |-
            (max by (namespace, job) (quorate_backup_continuous{namespace!="", job=~".+-headless"}) == 1)
              unless time() - max by (namespace, job) (quorate_backup_stored_timestamp_seconds{namespace!="", job=~".+-headless"}) <= 300
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 5m: the continuous backup is more than 5 minutes behind or not running, so recent writes exist only on the volumes"
            description: |-
              Quorate: catches up once it can reach etcd and the backup store
              next step: see what holds it up: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateBackupUnproven
          expr: time() - max by (namespace, job) (quorate_backup_proven_timestamp_seconds{namespace!="", job=~".+-headless"}) > 3600 and (max by (namespace, job) (quorate_backup_continuous{namespace!="", job=~".+-headless"}) == 1)
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 5m: the continuous backup was last verified more than an hour ago"
            description: |-
              Quorate: keeps trying to verify the backup against a member
              next step: see what holds it up: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateBackupDrillFailed
          expr: max by (namespace, job) (quorate_backup_drill_failed{namespace!="", job=~".+-headless"}) == 1
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, as of the last check: the test restore failed, so the backup may be unusable"
            description: |-
              Quorate: continues the backup and repeats the test within a day
              next step: see the cause: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateSnapshotOverdue
          expr: |-
            (max by (namespace, job) (quorate_backup_enabled{namespace!="", job=~".+-headless"} - quorate_backup_continuous{namespace!="", job=~".+-headless"}) == 1)
              unless time() <= max by (namespace, job) (quorate_backup_due_timestamp_seconds{namespace!="", job=~".+-headless"})
          for: 30m
          labels:
            severity: critical
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, for at least 30m: a scheduled snapshot is overdue, or no agent runs the backup"
            description: |-
              Quorate: takes the snapshot once it can reach etcd and the backup store
              next step: see what holds it up: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
        - alert: QuorateBackupShrank
          expr: max by (namespace, job) (quorate_backup_snapshot_bytes{namespace!="", job=~".+-headless"} > 0) < 0.5 * max by (namespace, job) (max_over_time(quorate_backup_snapshot_bytes{namespace!="", job=~".+-headless"}[3d]))
          labels:
            severity: warning
          annotations:
            summary: "cluster {{ $labels.namespace }}/{{ $labels.job | reReplaceAll `-headless$` `` }}, in the last 3d: snapshots shrank by more than half"
            description: |-
              Quorate: goes on with the backup
              next step: if keys were deleted by mistake, restore an older snapshot; this names the store: kubectl quorate status {{ $labels.job | reReplaceAll `-headless$` `` }} --namespace {{ $labels.namespace }}
