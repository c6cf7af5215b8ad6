{{/* The peers of a new cluster without certificates of its own use those of the agents. A cluster that exists keeps
     what it has, because its members know each other by their URLs. */}}

{{/* "true" or "false" for a cluster that Helm can see; empty if it sees none. The claims and the Secret of the CA
     outlast helm uninstall. */}}
{{- define "etcd.peerTlsInUse" -}}
{{- $space := .Release.Namespace }}{{ $name := .Owner.name -}}
{{- $found := "" -}}
{{- if .Live -}}
{{- $found = "false" -}}
{{- range .Live.spec.template.spec.containers }}{{ range .env -}}
{{- if eq (print .name "=" .value) "ETCD_PEER_CERT_FILE=/data/pki/etcd/peer.crt" }}{{ $found = "true" }}{{ end -}}
{{- end }}{{ end -}}
{{- else -}}
{{- $kept := list -}}
{{- range until 9 }}{{ $kept = append $kept (lookup "v1" "PersistentVolumeClaim" $space (printf "data-%s-%d" $name .)) }}{{ end -}}
{{- $secret := lookup "v1" "Secret" $space (print $name "-etcd-certs") -}}
{{- if and (compact $kept) (or $secret (lookup "v1" "ConfigMap" $space (print $name "-record"))) -}}
{{- $found = "false" -}}
{{- range append $kept $secret }}{{ $found = dig "metadata" "annotations" "quorate/peer-tls" $found . }}{{ end -}}
{{- end -}}
{{- end -}}
{{- $found -}}
{{- end -}}

{{/* Sets .Owner.peersUseAgentsCa. */}}
{{- define "etcd.choosePeerTls" -}}
{{- $given := toString (.Given.quorate).peerTls -}}
{{- $isGiven := has $given (list "true" "false") -}}
{{- $inUse := include "etcd.peerTlsInUse" . -}}
{{- $isOwners := or .Owner.token .Given.auth.peer.secureTransport -}}
{{- if and $isOwners (or (eq $given "true") (eq $inUse "true")) -}}
{{- fail "quorate.peerTls: the peers cannot use both Quorate's CA and that of auth.peer or of an adopted cluster; keep the values that this cluster was installed with" -}}
{{- else if and $isGiven $inUse (ne $given $inUse) -}}
{{- fail (printf "quorate.peerTls: the members of this cluster know each other by their URLs, so it cannot change; set it to %s" $inUse) -}}
{{- else if not (or $isOwners $isGiven .SeesCluster) -}}
{{- fail "quorate.peerTls: is not set, and the chart is only rendered, so it cannot see whether this cluster exists; set true for a new cluster, or false for one whose peers speak plain HTTP" -}}
{{- end -}}
{{- $_ := set .Owner "peersUseAgentsCa" (and (not $isOwners) (ne $given "false") (ne $inUse "false")) -}}
{{- end -}}

{{/* Takes the metadata of an object. Kubernetes refuses any change of a StatefulSet's claims, so the annotation also
     stops a change of quorate.peerTls where the chart is only rendered. */}}
{{- define "etcd.markPeerTls" -}}
{{- $_ := merge . (dict "annotations" (dict "quorate/peer-tls" "true")) -}}
{{- end -}}
