{{- if .Values.quorate.monitoring.dashboard.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}-dashboard
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    {{- with .Values.quorate.monitoring.dashboard.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
data:
  quorate.json: |
    {{- .Files.Get (print (empty .Owner | ternary "" "quorate/") "dashboards/quorate.json") | nindent 4 }}
{{- end }}
