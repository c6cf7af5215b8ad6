{{- if and (include "quorate.deploysEtcd" .) .Values.controlPlane.backingStore.etcd.deploy.statefulSet.enabled }}
{{- $name := printf "%s-etcd" (include "quorate.name" .) }}
{{- $domain := printf "%s-headless.%s" $name .Release.Namespace }}
{{- $set := .Values.controlPlane.backingStore.etcd.deploy.statefulSet }}
{{- $claim := $set.persistence.volumeClaim }}
{{- $members := list }}
{{- range $ordinal := until (int $set.highAvailability.replicas) }}
{{- $members = append $members (printf "%s-%d=https://%s-%d.%s:2380" $name $ordinal $name $ordinal $domain) }}
{{- end }}
# Plain etcd with a fixed list of members: no agent adds, removes or replaces one.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: etcd
    {{- with $set.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $set.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ int64 $set.highAvailability.replicas }}
  serviceName: {{ $name }}-headless
  podManagementPolicy: {{ $set.scheduling.podManagementPolicy }}
  selector:
    matchLabels:
      {{- include "quorate.etcdSelector" . | nindent 6 }}
  {{- if or $claim.enabled $set.persistence.volumeClaimTemplates }}
  persistentVolumeClaimRetentionPolicy:
    {{- /* After a migration, the claims are the only copy of the old data. */}}
    whenDeleted: {{ if include "quorate.migrates" . }}Retain{{ else }}{{ $claim.retentionPolicy }}{{ end }}
    whenScaled: Retain
  volumeClaimTemplates:
    {{- if $set.persistence.volumeClaimTemplates }}
    {{- include "quorate.claims" $set.persistence.volumeClaimTemplates | nindent 4 }}
    {{- else }}
    {{- include "quorate.claim" $claim | nindent 4 }}
    {{- end }}
  {{- end }}
  template:
    metadata:
      labels:
        {{- include "quorate.podLabels" (dict "selector" (include "quorate.etcdSelector" .) "labels" $set.pods.labels
              "path" "controlPlane.backingStore.etcd.deploy.statefulSet.pods.labels") | nindent 8 }}
      {{- with $set.pods.annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: {{ $set.enableServiceLinks }}
      terminationGracePeriodSeconds: 30
      {{- include "quorate.scheduling" (dict "scheduling" $set.scheduling "selector" (include "quorate.etcdSelector" .)) | nindent 6 }}
      securityContext:
        {{- include "quorate.podSecurity" (list $ $set.security.podSecurityContext) | nindent 8 }}
      containers:
        - name: etcd
          image: {{ with $set.image.registry }}{{ . }}/{{ end }}{{ $set.image.repository }}:{{ $set.image.tag }}
          {{- with $set.imagePullPolicy }}
          imagePullPolicy: {{ . }}
          {{- end }}
          command:
            - etcd
            - --name=$(NAME)
            - --data-dir=/var/lib/etcd
            - --snapshot-count=10000
            - --initial-cluster={{ join "," $members }}
            - --initial-cluster-state=new
            - --initial-cluster-token={{ .Release.Name }}
            - --listen-client-urls=https://0.0.0.0:2379
            - --advertise-client-urls=https://$(NAME).{{ $domain }}:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --initial-advertise-peer-urls=https://$(NAME).{{ $domain }}:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --client-cert-auth=true
            - --cert-file=/run/config/pki/etcd-server.crt
            - --key-file=/run/config/pki/etcd-server.key
            - --trusted-ca-file=/run/config/pki/etcd-ca.crt
            - --peer-client-cert-auth=true
            - --peer-cert-file=/run/config/pki/etcd-peer.crt
            - --peer-key-file=/run/config/pki/etcd-peer.key
            - --peer-trusted-ca-file=/run/config/pki/etcd-ca.crt
            {{- range $set.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env:
            - name: NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- with $set.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2381
          startupProbe:
            {{- include "quorate.probe" (dict "path" "/readyz" "probe" (dict "periodSeconds" 10 "timeoutSeconds" 15 "failureThreshold" 24)) | nindent 12 }}
          livenessProbe:
            {{- include "quorate.probe" (dict "path" "/livez" "probe" (dict "periodSeconds" 10 "timeoutSeconds" 15 "failureThreshold" 8)) | nindent 12 }}
          readinessProbe:
            {{- include "quorate.probe" (dict "path" "/readyz" "probe" (dict "periodSeconds" 5 "timeoutSeconds" 5 "failureThreshold" 3)) | nindent 12 }}
          {{- with $set.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- include "quorate.containerSecurity" $set.security.containerSecurityContext | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/etcd
            - name: certs
              mountPath: /run/config/pki
              readOnly: true
            {{- with $set.persistence.addVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: certs
          secret:
            secretName: {{ include "quorate.deployedCertificates" . }}
        {{- if not (or $claim.enabled $set.persistence.volumeClaimTemplates) }}
        - name: data
          emptyDir: {}
        {{- end }}
        {{- with $set.persistence.addVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
