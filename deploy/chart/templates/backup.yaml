{{- if include "quorate.backupPod" . }}
{{- $name := include "quorate.name" . }}
{{- $backup := include "quorate.backup" . | fromYaml }}
{{- $set := .Values.controlPlane.statefulSet }}
# The agents run the backup themselves, except to a claim: it may be one that only a single node can mount.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-backup
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  replicas: 1
  progressDeadlineSeconds: 600
  strategy:
    type: Recreate
  selector:
    matchLabels:
      {{- include "quorate.backupSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "quorate.podLabels" (dict "selector" (include "quorate.backupSelector" .) "labels" $set.pods.labels
              "path" "controlPlane.statefulSet.pods.labels") | nindent 8 }}
      annotations:
        {{- include "quorate.evictable" (list $set.pods.annotations (list "run" "tmp")) | nindent 8 }}
    spec:
      # The agents' account, because policies such as OpenShift's are bound to it. Its token is not mounted.
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.quorate.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      {{- range $key := list "priorityClassName" "nodeSelector" "tolerations" }}
      {{- with get $set.scheduling $key }}
      {{- toYaml (dict $key .) | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- with $set.scheduling.affinity.nodeAffinity }}
      affinity:
        {{- toYaml (dict "nodeAffinity" .) | nindent 8 }}
      {{- end }}
      securityContext:
        {{- include "quorate.podSecurity" (list $ $set.security.podSecurityContext) | nindent 8 }}
      containers:
        - name: quorate
          image: {{ include "quorate.image" . | quote }}
          imagePullPolicy: {{ .Values.quorate.image.pullPolicy }}
          command: [quorate, backup, run, --config, /etc/quorate]
          env:
            - name: QUORATE_AGENTS
              value: {{ $name }}-headless.{{ .Release.Namespace }}
          ports:
            - name: report
              containerPort: 2390
          livenessProbe:
            httpGet: {path: /report, port: report}
            timeoutSeconds: 5
            failureThreshold: 6
          {{- with $backup.resources | default $set.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- include "quorate.containerSecurity" $set.security.containerSecurityContext | nindent 12 }}
          volumeMounts:
            - name: backup
              mountPath: /backup
            - name: keys
              mountPath: /data/pki/etcd
              readOnly: true
            - name: config
              mountPath: /etc/quorate
              readOnly: true
            - name: run
              mountPath: /run/quorate
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: backup
          persistentVolumeClaim:
            claimName: {{ $backup.volumeClaim }}
        # The agents fill both Secrets. Neither holds the CA's key.
        - name: keys
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: {{ $name }}-client-quorate-backup
                  items: [{key: ca.crt, path: ca.crt}, {key: tls.crt, path: client.crt}, {key: tls.key, path: client.key}]
              - secret:
                  name: {{ $name }}-backup-key
                  items: [{key: backup-signing.key, path: backup-signing.key}]
        - name: config
          configMap:
            name: {{ $name }}-config
        - name: run
          emptyDir: {}
        - name: tmp
          emptyDir: {}
---
# The leader's agent reads the backup's report here, and shows it in its status, Events and metrics.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-backup
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  clusterIP: None
  selector:
    {{- include "quorate.backupSelector" . | nindent 4 }}
  ports:
    - name: report
      port: 2390
{{- with .Values.policies.networkPolicy }}
{{- if .enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-backup
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  podSelector:
    matchLabels:
      {{- include "quorate.backupSelector" $ | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 2390}]
      from:
        - podSelector:
            matchLabels:
              {{- include "quorate.agentSelector" $ | nindent 14 }}
  egress:
    {{- include "quorate.egressToDns" $ | nindent 4 }}
    - ports: [{port: 2379}, {port: 2381}]
      to:
        - podSelector:
            matchLabels:
              {{- include "quorate.agentSelector" $ | nindent 14 }}
    {{- with .controlPlane.egress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
