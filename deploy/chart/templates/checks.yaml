{{- include "quorate.refuseFormer" . -}}
{{- include "quorate.refuseUnknown" . -}}
{{- include "quorate.refuseToForget" . -}}
