{{- if eq (include "quorate.store" .) "etcd.embedded" }}
{{- $name := include "quorate.name" . }}
# Publishes each pod in DNS before it is ready, because members must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-headless
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "quorate.agentSelector" . | nindent 4 }}
  ports:
    - name: client
      port: 2379
      targetPort: client
    - name: peer
      port: 2380
      targetPort: peer
    - name: metrics
      port: 2381
      targetPort: metrics
    - name: agent
      port: 2382
      targetPort: agent
{{- if not .Owner }}
---
# For clients: routes only to ready replicas.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: clients
spec:
  selector:
    {{- include "quorate.agentSelector" . | nindent 4 }}
  ports:
    - name: client
      port: 2379
      targetPort: client
    {{- range .Values.quorate.controlPlane.ports }}
    - name: {{ .name }}
      port: {{ int64 .port }}
      targetPort: {{ .name }}
    {{- end }}
{{- end }}
{{- end }}
