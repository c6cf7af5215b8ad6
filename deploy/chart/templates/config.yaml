{{- if eq (include "quorate.store" .) "etcd.embedded" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}-config
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
data:
  vcluster.yaml: |
    {{- include "quorate.config" . | nindent 4 }}
  {{- with .Values.quorate.clients }}
  # The agents reread this file while they run.
  clients: {{ join " " . | quote }}
  {{- end }}
{{- end }}
