{{- /* The one source of all alerts: tools/alerts renders the scope "servers" into the file that the packages install.
       Alerts use the layout of a problem in `quorate status`; tests/deploy/alerts_test.py checks it. */ -}}
{{- if and (eq (include "quorate.store" .) "etcd.embedded") .Values.quorate.monitoring.rules.enabled }}
{{- $own := include "quorate.name" . }}
{{- $name := $own }}
{{- $namespace := .Release.Namespace }}
{{- $of := printf "namespace=%q, job=\"%s-headless\"" $namespace $name }}
{{- /* For many clusters, each aggregation keeps the labels that name a cluster, and the texts are made from them. */}}
{{- $servers := eq (toString .Values.quorate.monitoring.rules.scope) "servers" }}
{{- $all := or $servers (eq (toString .Values.quorate.monitoring.rules.scope) "all") }}
{{- $by := "" }}
{{- $and := "" }}
{{- if $servers }}
{{- $of = "job!~\".+-headless\"" }}
{{- $by = " by (job) " }}
{{- $and = "job, " }}
{{- else if $all }}
{{- $name = "{{ $labels.job | reReplaceAll `-headless$` `` }}" }}
{{- $namespace = "{{ $labels.namespace }}" }}
{{- $of = "namespace!=\"\", job=~\".+-headless\"" }}
{{- $by = " by (namespace, job) " }}
{{- $and = "namespace, job, " }}
{{- end }}
{{- $each := print $and "replica" }}
{{- $cluster := printf "cluster %s/%s" $namespace $name }}
{{- $replica := printf "replica {{ $labels.replica }} of %s" $cluster }}
{{- $pod := printf "%s-{{ $labels.replica }} --namespace %s" $name $namespace }}
{{- $run := printf "kubectl quorate %%s %s --namespace %s" $name $namespace }}
{{- $onSilentPeers := print "and read the agent's log: kubectl logs " $pod }}
{{- if $servers }}
{{- $each = "job, instance, replica" }}
{{- $cluster = "cluster {{ $labels.job }}" }}
{{- $replica = print "server {{ $labels.instance }} of " $cluster }}
{{- $run = "sudo quorate %s" }}
{{- $onSilentPeers = "and look for the cause: sudo quorate status" }}
{{- end }}
{{- /* A maintenance excuses one replica that is down, and no second one. */}}
{{- $excused := printf "on (%s) (max%s(quorate_maintenance_ends_timestamp_seconds{%s}) > time() and sum%s(quorate_ready{%s}) >= max%s(quorate_desired_replicas{%s}) - 1)" (trimSuffix ", " $and) $by $of $by $of $by $of }}
{{- $needAllReplicas := "claim=~\"one-may-fail|heals\"" }}
{{- $backup := include "quorate.backup" . | fromYaml }}
{{- /* Which backup another release has is known only from its metrics. */}}
{{- $continuous := printf "(max%s(quorate_backup_continuous{%s}) == 1)" $by $of }}
{{- $scheduled := printf "(max%s(quorate_backup_enabled{%s} - quorate_backup_continuous{%s}) == 1)" $by $of $of }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $own }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    {{- with .Values.quorate.monitoring.rules.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: quorate-{{ $servers | ternary "servers" (printf "%s-%s" .Release.Namespace $own) }}
      rules:
        - alert: QuorateQuorumLost
          expr: |-
            sum{{ $by }}(quorate_ready{ {{- $of -}} }) == 0
              and max{{ $by }}(quorate_desired_replicas{ {{- $of -}} }) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "{{ $cluster }}, for at least 1m: no replica is ready, so writes are probably failing"
            description: |-
              Quorate: restarts failed members, and waits for your approval before any step that could lose data
              next step: find the cause and the fix: {{ printf $run "status" }}
        - alert: QuorateSilent
          {{- if $servers }}
          {{- /* A job counts as Quorate's while it has targets, if it was scraped within an hour, has this alert already,
                 or has never answered and is named after Quorate. */}}
          expr: |-
            group by (job) (
                last_over_time(quorate_ready{ {{- $of -}} }[1h])
                  or quorate_agent_up{ {{- $of -}} }
                  or max by (job) (up{ {{- $of -}} , job=~"quorate.*"}) == 0
                  or ALERTS{ {{- $of -}} , alertname="QuorateSilent"})
              unless on (job) quorate_ready{ {{- $of -}} }
              and on (job) up
          {{- else if $all }}
          {{- /* absent() cannot name a cluster. So this takes those that were scraped within an hour, are targets now,
                 or have this alert already, for as long as their StatefulSet has replicas. */}}
          expr: |-
            group by (namespace, job) (
                last_over_time(quorate_ready{ {{- $of -}} }[1h])
                  or up{ {{- $of -}} , container="quorate"}
                  or ALERTS{ {{- $of -}} , alertname="QuorateSilent"})
              unless on (namespace, job) quorate_ready{ {{- $of -}} }
              and on (namespace, job) label_replace(kube_statefulset_replicas > 0, "job", "$1-headless", "statefulset", "(.+)")
          {{- else }}
          expr: |-
            absent(quorate_ready{ {{- $of -}} })
              unless on() kube_statefulset_replicas{namespace={{ .Release.Namespace | quote }}, statefulset="{{ $name }}"} == 0
          {{- end }}
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "{{ $cluster }}, for at least 5m: Prometheus is receiving no metrics; either no {{ $servers | ternary "agent" "pod" }} is running or scrapes are blocked"
            description: |-
              Quorate: is unaffected if this is only a scrape failure, but cannot repair anything if no {{ $servers | ternary "agent" "pod" }} is running
              {{- if $servers }}
              next step: check whether the servers are running (if so, check the setting metrics_address and the firewall): {{ printf $run "status" }}
              {{- else }}
              next step: check whether the pods are running (if so, check quorate.monitoring.serviceMonitor.from): {{ printf $run "status" }}
              {{- end }}
        - alert: QuorateParked
          expr: max by ({{ $each }}) (quorate_parked{ {{- $of -}} }) == 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "{{ $replica }}, for at least 1m: the replica is parked because no automatic repair is safe"
            description: |-
              Quorate: keeps the data and waits for you
              next step: find the cause and the fix: {{ printf $run "status" }}
        - alert: QuorateRepairWaiting
          expr: max{{ $by }}(quorate_repair_waiting{ {{- $of -}} }) == 1
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }}, for at least 1m: a repair waits for your approval"
            description: |-
              Quorate: makes this repair only after you have approved it
              next step: see what Quorate would do, and how to allow it: {{ printf $run "repair plan" }}
        - alert: QuorateWritesLost
          expr: max by ({{ $each }}) (quorate_losses{ {{- $of -}} }) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "{{ $replica }}, for at least 1m: it has found acknowledged writes that the cluster lacks"
            description: |-
              Quorate: keeps those writes until you accept the loss
              next step: see the missing keys, and how to take them back: {{ printf $run "status" }}
        - alert: QuorateMemberNotReady
          expr: |-
            min by ({{ $each }}) (quorate_ready{ {{- $of -}} }) == 0
              unless {{ $excused }}
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}, for at least 10m: the replica is not ready"
            description: |-
              Quorate: restarts or replaces a failed member when that is safe
              next step: find the cause and the fix: {{ printf $run "status" }}
        - alert: QuorateAgentDown
          expr: |-
            {{- if $servers }}
            (min by ({{ $each }}) (quorate_agent_up{ {{- $of -}} }) == 0
                or max by (job, instance) (up{ {{- $of -}} }) == 0
                  and on (job) count{{ $by }}(quorate_ready{ {{- $of -}} }) < max{{ $by }}(quorate_desired_replicas{ {{- $of -}} }))
            {{- else }}
            min by ({{ $each }}) (quorate_agent_up{ {{- $of -}} }) == 0
            {{- end }}
              unless {{ $excused }}
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}, for at least 5m: {{ if $servers }}the server is off, or {{ end }}the agent does not run or does not answer"
            description: |-
              Quorate: leaves a running etcd alone, but cannot restart or repair this replica without its agent
              next step: find the cause and the fix: {{ printf $run "status" }}
        - alert: QuorateReplicasMissing
          expr: |-
            count{{ $by }}(quorate_ready{ {{- $of -}} }) < max{{ $by }}(quorate_desired_replicas{ {{- $of -}} })
              unless {{ $excused }}
          for: 10m
          labels:
            severity: warning
          annotations:
            {{- if $servers }}
            summary: "{{ $cluster }}, for at least 10m: Prometheus gets the metrics of fewer agents than the cluster has servers"
            description: |-
              Quorate: waits for the missing servers to come back
              next step: see which servers are down (if none, check that Prometheus scrapes each): {{ printf $run "status" }}
            {{- else }}
            summary: "{{ $cluster }}, for at least 10m: fewer pods are running than desired"
            description: |-
              Quorate: waits for Kubernetes to start the missing pods
              next step: see which pods are missing and why: {{ printf $run "status" }}
            {{- end }}
        - alert: QuorateClaimFails
          expr: |-
            max by ({{ $each }}, claim) (quorate_claim_fails{ {{- $of -}} }) == 1
              unless on ({{ $each }}, claim) (quorate_claim_fails{ {{- $of -}} , {{ $needAllReplicas }}} and {{ $excused }})
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}, for at least 5m: the claim {{ "{{ $labels.claim }}" }} fails, so the next restart or failure may become an outage"
            description: |-
              Quorate: keeps etcd serving, and checks again every few seconds
              next step: find the cause and the fix: {{ printf $run "status" }}
        - alert: QuorateClaimUnknown
          expr: |-
            max by ({{ $each }}, claim) (quorate_claim_unknown{ {{- $of -}} }) == 1
              and on ({{ $each }}) quorate_ready{ {{- $of -}} } == 1
              unless on ({{ $each }}, claim) (quorate_claim_unknown{ {{- $of -}} , {{ $needAllReplicas }}} and {{ $excused }})
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}, for at least 30m: there is no evidence for the claim {{ "{{ $labels.claim }}" }}"
            description: |-
              Quorate: keeps etcd serving, and does not call the cluster healthy
              next step: see which check has no result: {{ printf $run "status" }}
        {{- if not $servers }}
        - alert: QuorateNodeHoldsQuorum
          expr: |-
            max{{ $by }}(count by ({{ $and }}on_node) (quorate_node_info{ {{- $of -}} })) * 2
              >= (max{{ $by }}(quorate_desired_replicas{ {{- $of -}} }) >= 3)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }}, for at least 10m: so many replicas run on one node that the quorum fails with it"
            description: |-
              Quorate: leaves it to Kubernetes where a pod runs
              next step: see which pod to move: {{ printf $run "status" }}
        {{- end }}
        - alert: QuorateChangeTakesLong
          expr: max{{ $by }}(quorate_authority{ {{- $of -}} }) == 1
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }}, for at least 30m: a membership change or repair has not finished"
            description: |-
              Quorate: keeps working on the change
              next step: see what Quorate is waiting for: {{ printf $run "status" }}
        - alert: QuorateDatabaseFillsUp
          expr: min{{ $by }}(quorate_database_full_in_seconds{ {{- $of -}} }) < 3 * 86400
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }}, for at least 30m: live data will reach the quota or fill a {{ $servers | ternary "disk" "volume" }} within 3 days"
            description: |-
              Quorate: cannot free live data; etcd will refuse writes
              next step: see what grows: {{ printf $run "usage" }}
        - alert: QuorateDatabaseNearlyFull
          expr: max{{ $by }}(quorate_quota_used_ratio{ {{- $of -}} }) > 0.85
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }}, for at least 15m: more than 85 % of the quota is in use"
            description: |-
              Quorate: compacts and defragments when the database is full; that frees no live data
              next step: see what takes the space: {{ printf $run "usage" }}
        - alert: QuorateEtcdKeepsExiting
          expr: changes(quorate_etcd_exits{ {{- $of -}} }[15m]) > 3
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}, in the last 15m: etcd exited more than 3 times"
            description: |-
              Quorate: restarts etcd each time
              next step: find the cause and the fix: {{ printf $run "status" }}
        {{- if not $servers }}
        - alert: QuorateControlPlaneKeepsExiting
          expr: changes(quorate_control_plane_exits{ {{- $of -}} }[15m]) > 3
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}, in the last 15m: the control plane exited more than 3 times"
            description: |-
              Quorate: restarts the control plane each time
              next step: look for the cause in the control plane's log: kubectl logs {{ $pod }} --container control-plane
        {{- end }}
        - alert: QuorateCertificateExpires
          expr: min by ({{ $each }}, certificate) (quorate_certificate_expires_timestamp_seconds{ {{- $of -}} }) - time() < 30 * 86400
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}, as of the last check: {{ "{{ $labels.certificate }}" }}.crt expires within 30 days, after which new connections fail"
            description: |-
              Quorate: keeps trying to renew every certificate except ca.crt, which you must replace yourself
              next step: find the cause and the fix: {{ printf $run "status" }}
        - alert: QuorateReportsRefused
          expr: sum by ({{ $and }}reason) (increase(quorate_peer_reports_refused_total{ {{- $of -}} }[15m])) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }}, for at least 15m: the agents are rejecting each other's reports ({{ "{{ $labels.reason }}" }})"
            description: |-
              Quorate: ignores these reports, so repairs can be delayed
              next step: check that all {{ $servers | ternary "servers run the same release" "pods use the same image" }}, then compare their CAs: {{ printf $run "certificates list" }}
        {{- if not $servers }}
        - alert: QuorateRecordReplaced
          expr: sum{{ $by }}(increase(quorate_rules_total{ {{- $of -}} ,rule=~"R27|X04"}[15m])) > 0
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }}, in the last 15m: another program changed or deleted the cluster record"
            description: |-
              Quorate: restores the record each time
              next step: exclude the record's ConfigMap from GitOps tools and backup restores, or set quorate.admissionPolicy.enabled to true; the ConfigMap's metadata may name the program: kubectl get configmap {{ $name }}-record --namespace {{ $namespace }} --output yaml --show-managed-fields
        {{- end }}
        - alert: QuoratePeersSilent
          expr: |-
            max by ({{ $each }}) (quorate_peers_silent_seconds{ {{- $of -}} }) > 300
              unless on ({{ $each }}) (quorate_desired_replicas{ {{- $of -}} } == 2 and {{ $excused }})
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}, for at least 5m: the agent is receiving no reports from the other agents"
            description: |-
              Quorate: keeps etcd running, but may not detect a volume that was rolled back
              next step: check that the {{ $servers | ternary "servers can reach each other on port 2383" "pods can reach each other on port 2382" }}, {{ $onSilentPeers }}
        {{- if or $all $backup.schedule $backup.continuous }}
        - alert: QuorateBackupFailing
          expr: max{{ $by }}(quorate_backup_problem{ {{- $of -}} }) == 1
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "{{ $cluster }}, for at least 5m: the backup does not work"
            description: |-
              Quorate: keeps trying; etcd is not affected
              next step: see the cause and what to do about it: {{ printf $run "status" }}
        {{- if or $all $backup.continuous }}
        - alert: QuorateBackupBehind
          {{- if $all }}
          expr: |-
            {{ $continuous }}
              unless time() - max{{ $by }}(quorate_backup_stored_timestamp_seconds{ {{- $of -}} }) <= 300
          {{- else }}
          expr: |-
            time() - max(quorate_backup_stored_timestamp_seconds{ {{- $of -}} }) > 300
              or absent(quorate_backup_stored_timestamp_seconds{ {{- $of -}} })
          {{- end }}
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "{{ $cluster }}, for at least 5m: the continuous backup is more than 5 minutes behind or not running, so recent writes exist only on the {{ $servers | ternary "servers' disks" "volumes" }}"
            description: |-
              Quorate: catches up once it can reach etcd and the backup store
              next step: see what holds it up: {{ printf $run "status" }}
        - alert: QuorateBackupUnproven
          expr: time() - max{{ $by }}(quorate_backup_proven_timestamp_seconds{ {{- $of -}} }) > 3600{{ if $all }} and {{ $continuous }}{{ end }}
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }}, for at least 5m: the continuous backup was last verified more than an hour ago"
            description: |-
              Quorate: keeps trying to verify the backup against a member
              next step: see what holds it up: {{ printf $run "status" }}
        - alert: QuorateBackupDrillFailed
          expr: max{{ $by }}(quorate_backup_drill_failed{ {{- $of -}} }) == 1
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }}, as of the last check: the test restore failed, so the backup may be unusable"
            description: |-
              Quorate: continues the backup and repeats the test within a day
              next step: see the cause: {{ printf $run "status" }}
        {{- end }}
        {{- if or $all (not $backup.continuous) }}
        - alert: QuorateSnapshotOverdue
          {{- if $all }}
          expr: |-
            {{ $scheduled }}
              unless time() <= max{{ $by }}(quorate_backup_due_timestamp_seconds{ {{- $of -}} })
          {{- else }}
          expr: |-
            time() > max(quorate_backup_due_timestamp_seconds{ {{- $of -}} })
              or absent(quorate_backup_due_timestamp_seconds{ {{- $of -}} })
          {{- end }}
          for: 30m
          labels:
            severity: critical
          annotations:
            summary: "{{ $cluster }}, for at least 30m: a scheduled snapshot is overdue, or no agent runs the backup"
            description: |-
              Quorate: takes the snapshot once it can reach etcd and the backup store
              next step: see what holds it up: {{ printf $run "status" }}
        {{- end }}
        - alert: QuorateBackupShrank
          expr: max{{ $by }}(quorate_backup_snapshot_bytes{ {{- $of -}} } > 0) < 0.5 * max{{ $by }}(max_over_time(quorate_backup_snapshot_bytes{ {{- $of -}} }[3d]))
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }}, in the last 3d: snapshots shrank by more than half"
            description: |-
              Quorate: goes on with the backup
              next step: if keys were deleted by mistake, restore an older snapshot; this names the store: {{ printf $run "status" }}
        {{- end }}
{{- end }}
