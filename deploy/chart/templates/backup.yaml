{{- /* quorate.backup; without a schedule there, what vCluster's snapshots.auto asks for. */}}
{{- define "quorate.backup" -}}
{{- $backup := deepCopy .Values.quorate.backup }}
{{- $auto := dig "auto" dict (.Values.snapshots | default dict) }}
{{- if and $auto.schedule (not $backup.schedule) (not $backup.continuous) }}
{{- $type := dig "storage" "type" "" $auto }}
{{- if ne $type "s3" }}
{{- fail (printf "snapshots.auto.storage.type: %s: only s3 is supported here; to back up to a volume, use quorate.backup" ($type | default "none")) }}
{{- end }}
{{- $credential := dig "storage" "s3" "credential" dict $auto }}
{{- if ne ($credential.secretNamespace | default .Release.Namespace) .Release.Namespace }}
{{- fail (printf "snapshots.auto.storage.s3.credential.secretNamespace: %s: the Secret must be in namespace %s" $credential.secretNamespace .Release.Namespace) }}
{{- end }}
{{- $keep := list }}
{{- with dig "retention" "maxSnapshots" 0 $auto }}{{ $keep = append $keep (printf "last=%d" (int64 .)) }}{{ end }}
{{- with dig "retention" "period" 0 $auto }}{{ $keep = append $keep (printf "within=%dd" (int64 .)) }}{{ end }}
{{- $backup = mergeOverwrite $backup (dict "schedule" $auto.schedule "timeZone" ($auto.timezone | default "")
      "store" (dig "storage" "s3" "url" "" $auto) "credentials" ($credential.secretName | default "") "keep" (join "," $keep)) }}
{{- end }}
{{- toYaml $backup }}
{{- end }}
{{- /* Runs `quorate snapshot VERB`, without its restart policy. */}}
{{- define "quorate.backupPod" -}}
{{- $top := .top }}
{{- $backup := include "quorate.backup" $top | fromYaml }}
{{- $name := include "quorate.name" $top -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with $top.Values.quorate.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
securityContext:
  {{- include "quorate.podSecurity" dict | nindent 2 }}
containers:
  - name: backup
    image: {{ include "quorate.image" $top | quote }}
    imagePullPolicy: {{ $top.Values.quorate.image.pullPolicy }}
    command:
      - quorate
      - snapshot
      - {{ .verb }}
      - {{ $backup.store | quote }}
      - --endpoint=https://{{ $name }}:2379
      - --keys=/authority
      {{- with $backup.keep }}
      - --keep={{ . }}
      {{- end }}
      {{- range $backup.encryptTo }}
      - {{ printf "--encrypt-to=%s" . | quote }}
      {{- end }}
      {{- if eq .verb "follow" }}
      {{- with $backup.drill }}
      - {{ printf "--drill=%s" . | quote }}
      {{- end }}
      - --metrics=0.0.0.0:2390
      - --spool={{ if $backup.volumeClaim }}/backup{{ else }}/tmp{{ end }}/spool
    ports:
      - name: metrics
        containerPort: 2390
      {{- end }}
    {{- with $backup.credentials }}
    envFrom:
      - secretRef:
          name: {{ . }}
    {{- end }}
    {{- with $backup.env }}
    env:
      {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- with $backup.resources }}
    resources:
      {{- toYaml . | nindent 6 }}
    {{- end }}
    securityContext:
      {{- include "quorate.containerSecurity" dict | nindent 6 }}
    volumeMounts:
      - name: authority
        mountPath: /authority
        readOnly: true
      - name: tmp
        mountPath: /tmp
      {{- if $backup.volumeClaim }}
      - name: backup
        mountPath: /backup
      {{- end }}
volumes:
  # Signs a client's certificate for this run.
  - name: authority
    secret:
      secretName: {{ $name }}-etcd-certs
      defaultMode: 0440
  # Has room for the whole database.
  - name: tmp
    emptyDir: {}
  {{- with $backup.volumeClaim }}
  - name: backup
    persistentVolumeClaim:
      claimName: {{ . }}
  {{- end }}
{{- end }}
{{- $backup := include "quorate.backup" . | fromYaml }}
{{- if or $backup.schedule $backup.continuous }}
{{- $name := include "quorate.name" . }}
{{- if ne (include "quorate.store" .) "etcd.embedded" }}
{{- fail "quorate.backup: works only with the embedded etcd; remove it, or switch to controlPlane.backingStore.etcd.embedded" }}
{{- end }}
{{- if not $backup.store }}
{{- fail "quorate.backup.store: backups need a destination; set s3://bucket/prefix, or file:///backup with quorate.backup.volumeClaim" }}
{{- end }}
{{- if and (hasPrefix "file://" $backup.store) (not $backup.volumeClaim) }}
{{- fail "quorate.backup.volumeClaim: a file:// store needs a claim to mount at /backup; set this to the name of a PersistentVolumeClaim" }}
{{- end }}
{{- if and $backup.drill (or $backup.encryptTo (not $backup.continuous)) }}
{{- fail "quorate.backup.drill: needs continuous: true and an unencrypted backup (no encryptTo); change those values, or remove drill" }}
{{- end }}
{{- if $backup.schedule }}
---
# After missed runs, one catch-up run starts; runs never overlap.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  schedule: {{ $backup.schedule | quote }}
  {{- with $backup.timeZone }}
  timeZone: {{ . }}
  {{- end }}
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 86400
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 4
      template:
        metadata:
          labels:
            {{- include "quorate.selector" . | nindent 12 }}
            app.kubernetes.io/component: backup
            {{ $name }}-client: "true"
        spec:
          restartPolicy: Never
          {{- include "quorate.backupPod" (dict "top" . "verb" "create") | nindent 10 }}
{{- end }}
{{- if $backup.continuous }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-backup
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
      app.kubernetes.io/component: backup
      {{ $name }}-backup: continuous
  template:
    metadata:
      labels:
        {{- include "quorate.selector" . | nindent 8 }}
        app.kubernetes.io/component: backup
        {{ $name }}-backup: continuous
        {{ $name }}-client: "true"
    spec:
      {{- include "quorate.backupPod" (dict "top" . "verb" "follow") | nindent 6 }}
{{- end }}
{{- end }}
