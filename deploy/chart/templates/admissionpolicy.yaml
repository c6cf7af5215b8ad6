{{- /* With --reuse-values, a release of an earlier chart lacks protectRecord. An account that has turned
       limitAgents off may have no right to create a policy. */}}
{{- $values := .Values.quorate.admissionPolicy }}
{{- $isSupported := semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version }}
{{- $protects := kindIs "bool" $values.protectRecord | ternary $values.protectRecord (ne (toString $values.limitAgents) "false") }}
{{- if and (eq (include "quorate.store" .) "etcd.embedded") (or $values.enabled (and $protects $isSupported)) }}
{{- if not $isSupported }}
{{- fail (printf "quorate.admissionPolicy.enabled: true needs Kubernetes 1.30 or later, but this cluster runs %s; set it to false" .Capabilities.KubeVersion.Version) }}
{{- end }}
{{- $name := include "quorate.name" . }}
{{- $policy := printf "quorate.%s.%s" .Release.Namespace $name }}
{{- $agents := printf "system:serviceaccount:%s:%s" .Release.Namespace $name }}
# Without this policy, any account that can write ConfigMaps and Leases in this namespace (such as an operator that
# uses leader election) could change the cluster record and take control of the membership.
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
        resources: [configmaps]
        operations: [{{ if $values.enabled }}CREATE, {{ end }}UPDATE, DELETE]
      - apiGroups: [coordination.k8s.io]
        apiVersions: ["*"]
        resources: [leases]
        operations: [{{ if $values.enabled }}CREATE, {{ end }}UPDATE, DELETE]
  # The name is taken from the object, since a request that deletes a collection has none.
  matchConditions:
    - name: record-or-authority
      expression: >-
        (request.operation == 'DELETE' ? oldObject : object).metadata.name ==
        (request.resource.resource == 'leases' ? '{{ $name }}-authority' : '{{ $name }}-record')
    - name: not-the-agents
      expression: request.userInfo.username != '{{ $agents }}'
    {{- if not $values.enabled }}
    # A tool that restores a namespace creates both objects, and may then change their metadata.
    - name: changes-the-content
      expression: >-
        request.operation == 'DELETE' || (request.resource.resource == 'leases'
        ? object.?spec != oldObject.?spec
        : object.?data != oldObject.?data || object.?immutable != oldObject.?immutable)
    {{- end }}
  validations:
    # Users may delete both objects to start over, and Kubernetes' controllers must be able to empty a deleted namespace.
    - expression: >-
        request.operation == 'DELETE' && (!request.userInfo.username.startsWith('system:serviceaccount:') ||
        request.userInfo.username.startsWith('system:serviceaccount:kube-system:'))
      message: only the agents of {{ .Release.Namespace }}/{{ $name }} may write this object; to restore a namespace, {{ $values.enabled | ternary "set quorate.admissionPolicy.enabled to false first" "delete that namespace first" }}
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
