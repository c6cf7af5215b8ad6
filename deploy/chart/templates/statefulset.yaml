{{- if eq (include "quorate.store" .) "etcd.embedded" }}
{{- $name := include "quorate.name" . }}
{{- $set := .Values.controlPlane.statefulSet }}
{{- $claim := $set.persistence.volumeClaim }}
{{- $size := include "quorate.volumeSize" . }}
{{- $beside := .Values.quorate.controlPlane }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: agent
    {{- with $set.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- $annotations := deepCopy ($set.annotations | default dict) }}
  {{- /* kubectl quorate status checks that Service. */}}
  {{- if or (not .Owner) ((.Given).service).enabled }}{{ $_ := set $annotations "quorate/client-service" $name }}{{ end }}
  {{- with $annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ include "quorate.replicas" . }}
  serviceName: {{ $name }}-headless
  podManagementPolicy: {{ $set.scheduling.podManagementPolicy }}
  selector:
    matchLabels:
      {{- include "quorate.agentSelector" . | nindent 6 }}
  {{- if eq (include "quorate.claimed" .) "true" }}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: {{ $claim.retentionPolicy }}
    {{- /* Zero replicas is a pause, and Delete would take all claims then. What a removed member left is
           set aside before its replica joins again. */}}
    whenScaled: Retain
  volumeClaimTemplates:
    {{- if $set.persistence.volumeClaimTemplates }}
    {{- $templates := deepCopy $set.persistence.volumeClaimTemplates }}
    {{- range $templates }}
    {{- if eq .metadata.name "data" }}{{ $_ := set .spec.resources.requests "storage" $size }}{{ end }}
    {{- end }}
    {{- include "quorate.claims" $templates | nindent 4 }}
    {{- else }}
    {{- include "quorate.claim" (merge (dict "size" $size) $claim) | nindent 4 }}
    {{- end }}
  {{- end }}
  template:
    metadata:
      labels:
        {{- include "quorate.podLabels" (dict "selector" (include "quorate.agentSelector" .) "labels" $set.pods.labels
              "path" "controlPlane.statefulSet.pods.labels") | nindent 8 }}
      annotations:
        checksum/config: {{ include "quorate.configHash" . }}
        kubectl.kubernetes.io/default-container: quorate
        {{- $dataless := concat (list "run" "tmp" "backup-credentials") (empty $beside.command | ternary list (list "control-plane" "control-plane-tmp")) }}
        {{- $ofPods := include "quorate.evictable" (list $set.pods.annotations $dataless) | fromYaml }}
        {{- /* An older Kubernetes would take a native sidecar for an init container that never ends. */}}
        {{- if semverCompare ">=1.29.0-0" .Capabilities.KubeVersion.Version }}
        {{- $_ := merge $ofPods (include "quorate.nativeProxies" $ofPods | fromYaml) }}
        {{- end }}
        {{- toYaml $ofPods | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      # Only the agent's container mounts the ServiceAccount token (see below).
      automountServiceAccountToken: false
      enableServiceLinks: {{ $set.enableServiceLinks }}
      # A pod that is asked to end serves until the quorum can spare it. Usually that takes seconds.
      terminationGracePeriodSeconds: {{ .Values.quorate.terminationGracePeriodSeconds | default 3600 | int64 }}
      {{- with .Values.quorate.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . }}
        {{- end }}
      {{- end }}
      {{- include "quorate.scheduling" (dict "scheduling" $set.scheduling "selector" (include "quorate.agentSelector" .)) | nindent 6 }}
      securityContext:
        {{- include "quorate.podSecurity" (list $ $set.security.podSecurityContext) | nindent 8 }}
      {{- with .Values.quorate.initContainers }}
      initContainers:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        {{- include "quorate.container" . | nindent 8 }}
        {{- if $beside.command }}
        # Runs as another user and without the data volume, the token or the agent's socket, in case it is compromised.
        # The agent decides when it runs and gives it a client certificate for etcd.
        - name: control-plane
          image: {{ include "quorate.image" . | quote }}
          imagePullPolicy: {{ .Values.quorate.image.pullPolicy }}
          command:
            - quorate
            - control-plane
            - serve
            - /data/pki/etcd
            - --
            {{- toYaml $beside.command | nindent 12 }}
          env:
            - name: QUORATE_ETCD_ENDPOINT
              value: https://127.0.0.1:2379
            - name: QUORATE_ETCD_CA
              value: /data/pki/etcd/ca.crt
            - name: QUORATE_ETCD_CERT
              value: /data/pki/etcd/client.crt
            - name: QUORATE_ETCD_KEY
              value: /data/pki/etcd/client.key
            {{- range $variable, $field := dict "POD_NAME" "metadata.name" "POD_NAMESPACE" "metadata.namespace" "POD_UID" "metadata.uid" "POD_IP" "status.podIP" }}
            - name: {{ $variable }}
              valueFrom:
                fieldRef:
                  fieldPath: {{ $field }}
            {{- end }}
            {{- with $beside.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $beside.ports }}
          ports:
            {{- range . }}
            - name: {{ .name }}
              containerPort: {{ int64 .port }}
            {{- end }}
          {{- end }}
          {{- with $beside.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- $user := ternary dict (dict "runAsUser" 65533 "runAsGroup" 65533) (eq (include "quorate.userIsAssigned" .) "true") }}
            {{- include "quorate.containerSecurity" (mergeOverwrite $user $beside.securityContext) | nindent 12 }}
          volumeMounts:
            - name: control-plane
              mountPath: /data/pki/etcd
              readOnly: true
            - name: control-plane-tmp
              mountPath: /tmp
            {{- with $beside.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- end }}
      volumes:
        {{- include "quorate.volumes" . | nindent 8 }}
        {{- if $beside.command }}
        - name: control-plane
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        - name: control-plane-tmp
          emptyDir: {}
        {{- end }}
        {{- if ne (include "quorate.claimed" .) "true" }}
        {{- with $set.persistence.dataVolume }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - name: data
          emptyDir: {}
        {{- end }}
        {{- end }}
        {{- with $set.persistence.addVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
