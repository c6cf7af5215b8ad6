{{- if and (eq (include "quorate.store" .) "etcd.embedded") .Values.quorate.podDisruptionBudget.enabled }}
{{- $replicas := include "quorate.replicas" . | int64 }}
# Allows one eviction at a time. With three or more replicas, a pod that is not ready may still vote, so it is evicted
# only while the others are healthy. With one or two, any eviction stops writes, but forbidding it would block drains.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "quorate.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: {{ ge $replicas 3 | ternary "IfHealthyBudget" "AlwaysAllow" }}
  selector:
    matchLabels:
      {{- include "quorate.agentSelector" . | nindent 6 }}
{{- end }}
