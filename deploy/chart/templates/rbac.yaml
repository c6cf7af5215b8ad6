{{- if eq (include "quorate.store" .) "etcd.embedded" }}
{{- $name := include "quorate.name" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  {{- with ((.Values.controlPlane.advanced).serviceAccount).annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
# The agents' permissions. Each is limited to named objects, except create, which RBAC cannot limit by name.
# A list or a watch is allowed only with a field selector for one of the names.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
rules:
  # The desired replica count and the pod management policy.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ $name }}]
    verbs: [get, list, watch]
  # Whether a deployed etcd of this release has data, before an empty cluster is founded.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: [data-{{ $name }}-etcd-0]
    verbs: [get]
  # Whether the claim of the agent's own pod is terminating.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range $ordinal := until 9 }}
      - data-{{ $name }}-{{ $ordinal }}
      {{- end }}
      {{- range .Values.controlPlane.statefulSet.persistence.dataVolume }}
      {{- if and (eq .name "data") .persistentVolumeClaim }}
      - {{ quote .persistentVolumeClaim.claimName }}
      {{- end }}
      {{- end }}
    verbs: [get]
  # The cluster record.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ $name }}-record]
    verbs: [get, list, watch, update]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  # The Lease that lets one agent at a time change the membership.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ $name }}-authority]
    verbs: [get, update]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # Events about what the agents do.
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  # The conditions that each agent sets on its pod.
  - apiGroups: [""]
    resources: [pods/status]
    resourceNames:
      {{- range $ordinal := until 9 }}
      - {{ $name }}-{{ $ordinal }}
      {{- end }}
    verbs: [patch]
  # The CA that signs etcd's certificates, the key that signs backups, and the certificates of clients.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ include "quorate.ownSecrets" . }}
    verbs: [get, list, watch, update]
  {{- $backup := include "quorate.backup" . | fromYaml }}
  {{- if and $backup.secrets .Values.quorate.beginFrom.store }}
  # The Secrets that a backup holds. Without the admission policy, this right gives the token of every
  # ServiceAccount in the namespace.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  {{- end }}
  {{- if and (or $backup.schedule $backup.continuous) $backup.credentials }}
  # The credentials of the backup's store.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ quote $backup.credentials }}]
    verbs: [get, list, watch]
  {{- end }}
  {{- with (include "quorate.secondBackup" . | fromYaml).credentials }}
  # The credentials of the second store.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ quote . }}]
    verbs: [get, list, watch]
  {{- end }}
  {{- with $backup.secrets }}
  # The Secrets that the backup holds.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson . }}
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
