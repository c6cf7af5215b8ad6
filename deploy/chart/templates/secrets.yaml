{{- /* The Secrets that the agents fill. They have no data here, so no upgrade changes what the agents have written.
       One that exists without Helm is left out, since Helm would refuse to take it over. */}}
{{- if eq (include "quorate.store" .) "etcd.embedded" }}
{{- range include "quorate.ownSecrets" . | fromJsonArray }}
{{- $live := lookup "v1" "Secret" $.Release.Namespace . }}
{{- if or (not $live) (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) $.Release.Name) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
    quorate/agents: {{ include "quorate.name" $ }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
{{- end }}
{{- end }}
{{- end }}
