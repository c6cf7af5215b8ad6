{{- $set := .Values.controlPlane.statefulSet }}
{{- if and (eq (include "quorate.store" .) "etcd.embedded") (eq $set.scheduling.podManagementPolicy "OrderedReady") }}
{{- $name := include "quorate.name" . }}
{{- $account := printf "%s-rollout" $name }}
{{- $statefulSet := toYaml (.Owner).statefulSet }}
{{- if not .Owner }}{{ $statefulSet = include (print .Template.BasePath "/statefulset.yaml") . }}{{ end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $account }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ $name }}]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range $ordinal := until 9 }}
      - {{ $name }}-{{ $ordinal }}
      {{- end }}
    verbs: [get, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $account }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $account }}
subjects:
  - kind: ServiceAccount
    name: {{ $account }}
    namespace: {{ .Release.Namespace | quote }}
{{- with .Values.policies.networkPolicy }}
{{- if .enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $account }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  podSelector:
    matchLabels:
      {{- include "quorate.selector" $ | nindent 6 }}
      app.kubernetes.io/component: rollout
  policyTypes: [Ingress, Egress]
  egress:
    {{- with .controlPlane.egress }}
    {{- include "quorate.egressToDns" $ | nindent 4 }}
    {{- include "quorate.egressToApi" $ | nindent 4 }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    - {}
    {{- end }}
{{- end }}
{{- end }}
---
# With OrderedReady, Kubernetes never replaces a pod that is not ready, even after a rollback. This
# Job deletes such pods. Its name follows the StatefulSet, so it runs once for each change. It is
# not a hook: with --wait or --atomic, Helm runs hooks only after the pods are ready.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-r{{ sha256sum $statefulSet | trunc 9 }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: rollout
spec:
  template:
    metadata:
      labels:
        {{- include "quorate.selector" . | nindent 8 }}
        app.kubernetes.io/component: rollout
    spec:
      serviceAccountName: {{ $account }}
      restartPolicy: OnFailure
      enableServiceLinks: false
      {{- with .Values.quorate.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      {{- with $set.scheduling.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $set.scheduling.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "quorate.podSecurity" (list $ $set.security.podSecurityContext) | nindent 8 }}
      containers:
        - name: quorate
          image: {{ include "quorate.image" . | quote }}
          imagePullPolicy: {{ .Values.quorate.image.pullPolicy }}
          command: [quorate, delete-stuck-pods, {{ quote .Release.Namespace }}, {{ quote $name }}]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {cpu: 500m, memory: 128Mi}
          securityContext:
            {{- include "quorate.containerSecurity" $set.security.containerSecurityContext | nindent 12 }}
{{- end }}
