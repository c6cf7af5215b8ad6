{{- /* With --reuse-values, a release of an earlier chart has no such value. */}}
{{- if and (eq (include "quorate.store" .) "etcd.embedded") (ne (toString .Values.quorate.admissionPolicy.limitAgents) "false")
      (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
{{- $name := include "quorate.name" . }}
{{- $policy := printf "quorate-agents.%s.%s" .Release.Namespace $name }}
{{- $agents := printf "the agents of %s/%s" .Release.Namespace $name }}
# What RBAC cannot limit. By a label, a Secret passes for a release of Helm, whose hooks the next `helm` runs, and a pod
# leaves its NetworkPolicy or joins another Service. By an owner, an object is deleted.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $policy }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [configmaps, secrets, pods/status]
        operations: [CREATE, UPDATE]
      - apiGroups: [coordination.k8s.io]
        apiVersions: ["*"]
        resources: [leases]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: the-agents
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ $name }}'
  variables:
    - name: kind
      expression: request.resource.resource
    - name: isFromBackup
      expression: >-
        oldObject == null && variables.kind == 'secrets' &&
        object.metadata.name in {{ (include "quorate.backup" . | fromYaml).secrets | default list | toJson }}
    - name: labels
      expression: "has(object.metadata.labels) ? object.metadata.labels : {}"
    - name: formerLabels
      expression: "oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
  validations:
    - expression: >-
        oldObject != null || (variables.kind == 'secrets'
        ? (variables.isFromBackup || object.metadata.name in {{ include "quorate.ownSecrets" . }}) &&
        object.type != 'kubernetes.io/service-account-token'
        : object.metadata.name == (variables.kind == 'leases' ? '{{ $name }}-authority' : '{{ $name }}-record'))
      message: {{ $agents }} may create only their own objects, and no token
      reason: Forbidden
    - expression: >-
        variables.kind == 'pods' ? variables.labels == variables.formerLabels : variables.labels.all(key,
        key in variables.formerLabels && variables.formerLabels[key] == variables.labels[key] ||
        key.startsWith('app.kubernetes.io/') || key == 'quorate/agents' || variables.isFromBackup && key != 'owner')
      message: {{ $agents }} may set only their own labels
      reason: Forbidden
    - expression: >-
        variables.kind != 'pods' || object.status.?podIP.orValue('') == oldObject.status.?podIP.orValue('') &&
        object.status.?podIPs.orValue([]) == oldObject.status.?podIPs.orValue([])
      message: {{ $agents }} may change no pod's address
      reason: Forbidden
    - expression: >-
        variables.kind != 'pods' || object.metadata.?annotations.orValue({}) == oldObject.metadata.?annotations.orValue({})
      message: {{ $agents }} may change no pod's annotations
      reason: Forbidden
    - expression: >-
        object.metadata.?finalizers.orValue([]).all(one, oldObject != null && one in oldObject.metadata.?finalizers.orValue([])) &&
        (variables.isFromBackup || !object.?immutable.orValue(false))
      message: {{ $agents }} may make no object immutable, and add no finalizer
      reason: Forbidden
    - expression: >-
        !has(object.metadata.ownerReferences) || oldObject != null && has(oldObject.metadata.ownerReferences) &&
        object.metadata.ownerReferences == oldObject.metadata.ownerReferences
      message: {{ $agents }} may give no object an owner
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $policy }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}
{{- end }}
