{{/* The agent's container, its volumes and its files. The StatefulSet of this chart has them, and so do the values
     for vCluster's own chart (deploy/vcluster/templates/values.yaml). */}}

{{/* A list with the container as its only item. */}}
{{- define "quorate.container" -}}
{{- $name := include "quorate.name" . -}}
{{- $set := .Values.controlPlane.statefulSet -}}
{{- $size := include "quorate.volumeSize" . -}}
{{- $beside := .Values.quorate.controlPlane -}}
- name: quorate
  image: {{ include "quorate.image" . | quote }}
  imagePullPolicy: {{ .Values.quorate.image.pullPolicy }}
  command: [quorate, run, --config, /etc/quorate/vcluster.yaml
    {{- if $beside.command }}, --, quorate, control-plane, request, /run/control-plane{{ end }}]
  # kubectl quorate status shows the last line of an agent that cannot start.
  terminationMessagePolicy: FallbackToLogsOnError
  env:
    - name: POD_NAME
      valueFrom:
        fieldRef:
          fieldPath: metadata.name
    - name: POD_NAMESPACE
      valueFrom:
        fieldRef:
          fieldPath: metadata.namespace
    - name: POD_UID
      valueFrom:
        fieldRef:
          fieldPath: metadata.uid
    # From 1.35 on, Kubernetes copies this label from the node to the pod.
    - name: QUORATE_SITE
      valueFrom:
        fieldRef:
          fieldPath: metadata.labels['topology.kubernetes.io/zone']
    - name: QUORATE_SERVICE
      value: {{ $name }}-headless
    {{- if include "quorate.claimed" . }}
    # The agent derives etcd's quota from it.
    - name: QUORATE_VOLUME_SIZE
      value: {{ $size | quote }}
    {{- end }}
    # For etcdctl in this container.
    - name: ETCDCTL_CACERT
      value: /data/pki/etcd/ca.crt
    - name: ETCDCTL_CERT
      value: /data/pki/etcd/client.crt
    - name: ETCDCTL_KEY
      value: /data/pki/etcd/client.key
    {{- if include "quorate.migrates" . }}
    - name: QUORATE_DEPLOYED_ETCD
      value: {{ include "quorate.deployedMembers" . }}
    {{- with (.Values.quorate.deployedEtcd).acceptLoss }}
    - name: QUORATE_DEPLOYED_ACCEPT_LOSS
      value: {{ . | quote }}
    {{- end }}
    {{- else if not .Values.quorate.deployedEtcd.abandoned }}
    - name: QUORATE_DEPLOYED_CLAIM
      value: data-{{ $name }}-etcd-0
    {{- end }}
    {{- with $set.env }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.quorate.beginFrom.credentials }}
  envFrom:
    - secretRef:
        name: {{ . }}
  {{- end }}
  ports:
    - name: client
      containerPort: 2379
    - name: peer
      containerPort: 2380
    - name: metrics
      containerPort: 2381
    - name: agent
      containerPort: 2382
  {{- if $set.probes.startupProbe.enabled }}
  startupProbe:
    {{- include "quorate.probe" (dict "path" "/startupz" "probe" $set.probes.startupProbe) | nindent 4 }}
    terminationGracePeriodSeconds: 60
  {{- end }}
  {{- if $set.probes.livenessProbe.enabled }}
  livenessProbe:
    {{- include "quorate.probe" (dict "path" "/livez" "probe" $set.probes.livenessProbe) | nindent 4 }}
    terminationGracePeriodSeconds: 60
  {{- end }}
  {{- if $set.probes.readinessProbe.enabled }}
  readinessProbe:
    {{- include "quorate.probe" (dict "path" "/readyz" "probe" $set.probes.readinessProbe) | nindent 4 }}
  {{- end }}
  {{- with $set.resources }}
  resources:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    {{- include "quorate.containerSecurity" $set.security.containerSecurityContext | nindent 4 }}
  volumeMounts:
    - name: data
      mountPath: /data
    - name: config
      mountPath: /etc/quorate
      readOnly: true
    - name: run
      mountPath: /run/quorate
    - name: tmp
      mountPath: /tmp
    - name: backup-credentials
      mountPath: /run/backup-credentials
    - name: account
      mountPath: /var/run/secrets/kubernetes.io/serviceaccount
      readOnly: true
    {{- if include "quorate.migrates" . }}
    - name: deployed-etcd
      mountPath: /run/deployed-etcd
      readOnly: true
    {{- end }}
    {{- if $beside.command }}
    - name: control-plane
      mountPath: /run/control-plane
    {{- end }}
    {{- with $set.persistence.addVolumeMounts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}

{{/* The volumes of that container, without `data` and those of the values. */}}
{{- define "quorate.volumes" -}}
{{- $name := include "quorate.name" . -}}
- name: config
  configMap:
    name: {{ $name }}-config
- name: run
  emptyDir: {}
- name: tmp
  emptyDir: {}
# The agent copies the Secret of quorate.backup.credentials here, so that naming one restarts no pod.
- name: backup-credentials
  emptyDir:
    medium: Memory
    sizeLimit: 4Mi
- name: account
  projected:
    sources:
      - serviceAccountToken:
          path: token
          expirationSeconds: 3607
      - configMap:
          name: kube-root-ca.crt
          items: [{key: ca.crt, path: ca.crt}]
      - downwardAPI:
          items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
{{- if include "quorate.migrates" . }}
- name: deployed-etcd
  secret:
    secretName: {{ include "quorate.deployedCertificates" . }}
    items:
      {{- range $file := list "etcd-ca.crt" "etcd-server.crt" "etcd-server.key" }}
      - {key: {{ $file }}, path: {{ $file }}}
      {{- end }}
{{- end }}
{{- end -}}

{{/* The files in /etc/quorate, by name. */}}
{{- define "quorate.configFiles" -}}
vcluster.yaml: |
  {{- include "quorate.config" . | nindent 2 }}
# The agents reread this file while they run.
backup.json: |
  {{- include "quorate.backupSettings" . | nindent 2 }}
{{- with include "quorate.secondBackupSettings" . }}
second-backup.json: |
  {{- . | nindent 2 }}
{{- end }}
{{- if or .Values.quorate.beginFrom.store .Values.quorate.beginFrom.empty }}
begin-from.json: |
  {{- include "quorate.beginVariables" . | nindent 2 }}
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
{{- end -}}
