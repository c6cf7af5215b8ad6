{{- if eq (include "quorate.store" .) "etcd.embedded" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}-config
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
data:
  vcluster.yaml: |
    {{- include "quorate.config" . | nindent 4 }}
  # The agents reread this file while they run.
  backup.json: |
    {{- include "quorate.backupSettings" . | nindent 4 }}
  {{- if or .Values.quorate.beginFrom.store .Values.quorate.beginFrom.empty }}
  begin-from.json: |
    {{- include "quorate.beginVariables" . | nindent 4 }}
  {{- end }}
  {{- with include "quorate.externalStores" . }}
  # For kubectl quorate migrate.
  external-stores.json: {{ quote . }}
  {{- end }}
  {{- with .Values.quorate.clients }}
  # The agents reread this file too.
  clients: {{ join " " . | quote }}
  {{- end }}
  {{- with .Values.quorate.gatewayClients }}
  {{- range . }}
  {{- if has . $.Values.quorate.clients }}
  {{- fail (printf "quorate.gatewayClients: %s is also in quorate.clients; keep it in one of them" .) }}
  {{- end }}
  {{- end }}
  gateway-clients: {{ join " " . | quote }}
  {{- end }}
{{- end }}
