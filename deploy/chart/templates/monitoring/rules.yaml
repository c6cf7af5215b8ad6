{{- if and (eq (include "quorate.store" .) "etcd.embedded") .Values.quorate.monitoring.rules.enabled }}
{{- $name := include "quorate.name" . }}
{{- $of := printf "namespace=%q, job=\"%s-headless\"" .Release.Namespace $name }}
{{- $cluster := printf "%s/%s" .Release.Namespace $name }}
{{- $replica := printf "Replica {{ $labels.replica }} of %s" $cluster }}
{{- $target := printf "%s --namespace %s" $name .Release.Namespace }}
{{- $pod := printf "%s-{{ $labels.replica }} --namespace %s" $name .Release.Namespace }}
{{- $backupLog := printf "kubectl logs deployment/%s-backup --namespace %s" $name .Release.Namespace }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    {{- with .Values.quorate.monitoring.rules.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: quorate-{{ .Release.Namespace }}-{{ $name }}
      rules:
        - alert: QuorateQuorumLost
          expr: |-
            sum(quorate_ready{ {{- $of -}} }) < floor(max(quorate_desired_replicas{ {{- $of -}} }) / 2) + 1
              and max(quorate_desired_replicas{ {{- $of -}} }) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "Too few replicas of {{ $cluster }} are ready for a quorum"
            description: "Writes are probably failing. Quorate restarts failed members, and asks before any step that could lose data. For the cause and the next step, run: kubectl quorate status {{ $target }}"
        - alert: QuorateSilent
          expr: |-
            absent(quorate_ready{ {{- $of -}} })
              unless on() kube_statefulset_replicas{namespace={{ .Release.Namespace | quote }}, statefulset="{{ $name }}"} == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "Prometheus gets no metrics from {{ $cluster }}"
            description: "Either no pod is running, so Quorate can repair nothing, or scrapes are blocked (quorate.monitoring.serviceMonitor.from). To see which, run: kubectl quorate status {{ $target }}"
        - alert: QuorateParked
          expr: max by (replica) (quorate_parked{ {{- $of -}} }) == 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "{{ $replica }} needs your help"
            description: "Quorate cannot repair this replica safely, so it keeps the data and waits. For the cause and the next step, run: kubectl quorate status {{ $target }}"
        - alert: QuorateMemberNotReady
          expr: min by (replica) (quorate_ready{ {{- $of -}} }) == 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }} has not been ready for 10 minutes"
            description: "Quorate restarts or replaces a failed member when that is safe, but this one has not recovered. For the cause and the next step, run: kubectl quorate status {{ $target }}"
        - alert: QuorateReplicasMissing
          expr: count(quorate_ready{ {{- $of -}} }) < max(quorate_desired_replicas{ {{- $of -}} })
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "{{ $cluster }} has had too few running pods for 10 minutes"
            description: "Quorate waits for Kubernetes to start them. To see which are missing and why, run: kubectl quorate status {{ $target }}"
        - alert: QuorateChangeTakesLong
          expr: max(quorate_authority{ {{- $of -}} }) == 1
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "A membership change or repair in {{ $cluster }} has lasted 30 minutes"
            description: "Quorate is still working on it. To see what it is waiting for, run: kubectl quorate status {{ $target }}"
        - alert: QuorateEtcdKeepsExiting
          expr: changes(quorate_etcd_exits{ {{- $of -}} }[15m]) > 3
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}: etcd exited more than 3 times in 15 minutes"
            description: "Quorate restarts it each time. For the cause and the next step, run: kubectl quorate status {{ $target }}"
        - alert: QuorateControlPlaneKeepsExiting
          expr: changes(quorate_control_plane_exits{ {{- $of -}} }[15m]) > 3
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}: the control plane exited more than 3 times in 15 minutes"
            description: "Quorate restarts it each time. Read its log: kubectl logs {{ $pod }} --container control-plane"
        - alert: QuorateCertificateExpires
          expr: min by (replica, certificate) (quorate_certificate_expires_timestamp_seconds{ {{- $of -}} }) - time() < 30 * 86400
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }}: {{ "{{ $labels.certificate }}" }}.crt expires within 30 days"
            description: "New connections will then fail. Quorate keeps trying to renew certificates, but you must replace ca.crt yourself. For the cause and the next step, run: kubectl quorate status {{ $target }}"
        - alert: QuorateReportsRefused
          expr: sum by (reason) (increase(quorate_peer_reports_refused_total{ {{- $of -}} }[15m])) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "The agents of {{ $cluster }} reject each other's reports ({{ "{{ $labels.reason }}" }})"
            description: "Quorate ignores these reports, which can delay repairs. Check that all pods have the same image and certificate authority: kubectl quorate certificates list {{ $target }}"
        - alert: QuorateRecordReplaced
          expr: sum(increase(quorate_rules_total{ {{- $of -}} ,rule=~"R27|X04"}[15m])) > 0
          labels:
            severity: warning
          annotations:
            summary: "Another program changed or deleted the cluster record of {{ $cluster }}"
            description: "Quorate has written it again. Exclude the ConfigMap {{ $name }}-record from GitOps and restore tools, or set quorate.admissionPolicy.enabled: true."
        - alert: QuoratePeersSilent
          expr: max by (replica) (quorate_peers_silent_seconds{ {{- $of -}} }) > 300
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $replica }} gets no reports from other agents"
            description: "Quorate keeps etcd running, but may not notice a volume that was rolled back. Check that the pods can reach each other on port 2382, and read the log: kubectl logs {{ $pod }}"
        {{- if .Values.quorate.backup.continuous }}
        {{- $backup := printf "namespace=%q, job=\"%s/%s-backup\"" .Release.Namespace .Release.Namespace $name }}
        - alert: QuorateBackupBehind
          expr: |-
            time() - max(quorate_backup_stored_timestamp_seconds{ {{- $backup -}} }) > 300
              or absent(quorate_backup_stored_timestamp_seconds{ {{- $backup -}} })
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "The continuous backup of {{ $cluster }} is at least 10 minutes behind, or not running"
            description: "Recent writes exist only on the volumes. Quorate catches up once it can reach etcd and the store. For the cause, run: {{ $backupLog }}"
        - alert: QuorateBackupUnproven
          expr: time() - max(quorate_backup_proven_timestamp_seconds{ {{- $backup -}} }) > 3600
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "The continuous backup of {{ $cluster }} has not been verified for an hour"
            description: "Quorate keeps trying to compare it with a member. For the cause, run: {{ $backupLog }}"
        - alert: QuorateBackupDrillFailed
          expr: max(quorate_backup_drill_failed{ {{- $backup -}} }) == 1
          labels:
            severity: warning
          annotations:
            summary: "The last test restore of the backup of {{ $cluster }} failed"
            description: "Backups continue, but may be unusable. For the cause, run: {{ $backupLog }}"
        - alert: QuorateBackupShrank
          expr: max(quorate_backup_snapshot_bytes{ {{- $backup -}} }) < 0.5 * max(max_over_time(quorate_backup_snapshot_bytes{ {{- $backup -}} }[3d]))
          labels:
            severity: warning
          annotations:
            summary: "Snapshots of {{ $cluster }} have shrunk by more than half in 3 days"
            description: "Quorate still deletes old snapshots as quorate.backup.keep says. Before it does, check whether keys were deleted by mistake."
        {{- end }}
{{- end }}
