{{- include "quorate.refuseFormer" . -}}
{{- include "quorate.refuseUnknown" . -}}
{{- include "quorate.refuseToForget" . -}}
{{- include "quorate.checkBackup" . -}}
{{- /* Kubernetes accepts such a StatefulSet, deletes a pod, and then refuses to create the new one. */ -}}
{{- $resources := .Values.controlPlane.statefulSet.resources | default dict -}}
{{- $request := ($resources.requests | default dict).memory -}}
{{- $limit := ($resources.limits | default dict).memory -}}
{{- if and $request $limit -}}
{{- if gt (include "quorate.bytes" $request | int64) (include "quorate.bytes" $limit | int64) -}}
{{- fail (printf "controlPlane.statefulSet.resources: requests.memory is %v, which is more than limits.memory, %v; lower the request or raise the limit" $request $limit) -}}
{{- end -}}
{{- end -}}
