{{- if eq (include "quorate.store" .) "etcd.embedded" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}-config
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
data:
  {{- include "quorate.configFiles" . | nindent 2 }}
{{- end }}
