{{- $policy := .Values.policies.networkPolicy }}
{{- if $policy.enabled }}
{{- $rules := $policy.controlPlane }}
{{- $stores := list (include "quorate.store" .) }}
{{- if include "quorate.migrates" . }}
{{- $stores = append $stores "etcd.deploy" }}
{{- end }}
{{- range $index, $store := $stores }}
{{- $embedded := eq $store "etcd.embedded" }}
{{- $own := include (ternary "quorate.agentSelector" "quorate.etcdSelector" $embedded) $ }}
{{- if $index }}
---
{{- end }}
# What may connect to etcd's pods. It has no effect where the network plugin does not enforce policies. Probes need no
# rule: Kubernetes always lets a node connect to its own pods.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "quorate.name" $ }}{{ if not $embedded }}-etcd{{ end }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
    {{- with $policy.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $policy.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  podSelector:
    matchLabels:
      {{- $own | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    # The other pods of this StatefulSet.
    - from:
        - podSelector:
            matchLabels:
              {{- $own | nindent 14 }}
    {{- if and (not $embedded) (include "quorate.migrates" $) }}
    # The embedded etcd, which copies the data during a migration.
    - ports: [{port: 2379}]
      from:
        - podSelector:
            matchLabels:
              {{- include "quorate.agentSelector" $ | nindent 14 }}
    {{- end }}
    # Clients of etcd.
    - ports: [{port: 2379}]
      from:
        {{- include "quorate.clientPeers" $ | trim | nindent 8 }}
    {{- if $embedded }}
    {{- if include "quorate.backupPod" $ }}
    # The backup's pod, which also asks the agents which cluster this is.
    - ports: [{port: 2379}, {port: 2381}]
      from:
        - podSelector:
            matchLabels:
              {{- include "quorate.backupSelector" $ | nindent 14 }}
    {{- end }}
    {{- with $.Values.quorate.monitoring.serviceMonitor }}
    {{- if .enabled }}
    # Prometheus.
    - ports: [{port: 2381}]
      from:
        {{- toYaml .from | nindent 8 }}
    {{- end }}
    {{- end }}
    {{- with $.Values.quorate.controlPlane.ports }}
    # The control plane's own ports are open to all.
    - ports:
        {{- range . }}
        - port: {{ int64 .port }}
        {{- end }}
    {{- end }}
    {{- end }}
    {{- with $rules.ingress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  egress:
  {{- with $rules.egress }}
    # What every pod needs: DNS, the other pods, and the API server.
    {{- include "quorate.egressToDns" $ | nindent 4 }}
    - to:
        - podSelector:
            matchLabels:
              {{- $own | nindent 14 }}
        {{- if and $embedded (include "quorate.migrates" $) }}
        - podSelector:
            matchLabels:
              {{- include "quorate.etcdSelector" $ | nindent 14 }}
        {{- end }}
    {{- include "quorate.egressToApi" $ | nindent 4 }}
    {{- if $embedded }}
    {{- $backup := include "quorate.backup" $ | fromYaml }}
    {{- with include "quorate.storePorts" $ }}
    # The store of the backup.
    - ports:
        {{- range splitList " " . }}
        - port: {{ . }}
        {{- end }}
    {{- end }}
    {{- with include "quorate.externalPorts" $ }}
    # The external store that is migrated.
    - ports:
        {{- range splitList " " . }}
        - port: {{ . }}
        {{- end }}
    {{- end }}
    {{- $second := include "quorate.secondBackup" $ | fromYaml }}
    {{- if or (and (or $backup.schedule $backup.continuous) (hasPrefix "s3://" $backup.store) (not $backup.credentials))
          (and (hasPrefix "s3://" ($second.store | default "")) (not $second.credentials)) }}
    # The credentials of the node's role, and those of EKS Pod Identity.
    - ports: [{port: 80}]
      to: [{ipBlock: {cidr: 169.254.169.254/32}}, {ipBlock: {cidr: 169.254.170.23/32}}]
    {{- end }}
    {{- if include "quorate.backupPod" $ }}
    - ports: [{port: 2390}]
      to:
        - podSelector:
            matchLabels:
              {{- include "quorate.backupSelector" $ | nindent 14 }}
    {{- end }}
    {{- end }}
    {{- toYaml . | nindent 4 }}
  {{- else }}
    # Without a rule of their own, the pods could reach nothing in a namespace that denies by default.
    - {}
  {{- end }}
{{- end }}
{{- end }}
