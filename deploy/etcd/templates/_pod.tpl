{{/* What the pods need for an etcd as its owner has it (adapters/places/pod/adoption.hpp). The files
     are where Bitnami's chart has them, since extraEnvVars may name them. */}}

{{/* Sets .Owner.password and .Owner.tokenKey, each {secret, key} or empty, and adds the Secrets that
     belong to the release. What the cluster has is kept, and nothing is ever generated: a new value
     would lock the agents or the clients out. */}}
{{- define "etcd.credentials" -}}
{{- $rbac := .Given.auth.rbac -}}
{{- $token := .Given.auth.token -}}
{{- $hasUsers := or $rbac.create $rbac.enabled -}}
{{- if and $hasUsers $rbac.existingSecret -}}
{{- $_ := set .Owner "password" (dict "secret" $rbac.existingSecret "key" ($rbac.existingSecretPasswordKey | default "etcd-root-password")) -}}
{{- else if $hasUsers -}}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace .Owner.name).data | default dict -}}
{{- $password := get $kept "etcd-root-password" | default ($rbac.rootPassword | default "" | toString | b64enc) -}}
{{- if not $password -}}
{{- fail "auth.rbac.rootPassword: is empty; set it, or auth.rbac.existingSecret, or auth.rbac.create: false for an etcd without users" -}}
{{- end -}}
{{- $_ := set .Owner "password" (dict "secret" .Owner.name "key" "etcd-root-password" "value" $password) -}}
{{- end -}}

{{- if and $token.enabled (ne (toString $token.type) "simple") -}}
{{- $name := printf "%s-jwt-token" .Owner.name -}}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict -}}
{{- if $token.privateKey.existingSecret -}}
{{- $_ := set .Owner "tokenKey" (dict "secret" $token.privateKey.existingSecret "key" $token.privateKey.filename) -}}
{{- else if hasKey $kept "jwt-token.pem" -}}
{{- $_ := set .Owner "tokenKey" (dict "secret" $name "key" "jwt-token.pem" "value" (get $kept "jwt-token.pem")) -}}
{{- else if and $hasUsers (or .Owner.token $token.type) -}}
{{- fail (printf "auth.token.privateKey.existingSecret: is empty, and the Secret %s is not found; name a Secret with the key that signs the clients' tokens, or set auth.token.type: simple" $name) -}}
{{- end -}}
{{- end -}}

{{- /* Helm would delete a Secret of the former chart that the values now name as an existing one. */ -}}
{{- range $named := compact (list .Owner.password .Owner.tokenKey) -}}
{{- if has $named.secret (list $.Owner.name (printf "%s-jwt-token" $.Owner.name)) -}}
{{- $live := lookup "v1" "Secret" $.Release.Namespace $named.secret -}}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) $.Release.Name -}}
{{- $_ := set $named "value" (get $live.data $named.key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* {env, volumes, volumeMounts}, as YAML. */}}
{{- define "etcd.ownersEtcd" -}}
{{- $given := .Given -}}
{{- $domain := printf "%s.svc.%s" .Release.Namespace $given.clusterDomain -}}
{{- $host := printf "$(MY_POD_NAME).%s-headless.%s" .Owner.name $domain -}}
{{- $client := $given.auth.client.secureTransport | ternary "https" "http" -}}
{{- $peer := or .Owner.peersUseAgentsCa $given.auth.peer.secureTransport | ternary "https" "http" -}}
{{- $advertised := printf "%s://%s:2379" $client $host -}}
{{- if $given.service.enabled -}}
{{- $advertised = printf "%s,%s://%s.%s:%d" $advertised $client .Owner.name $domain (int $given.service.ports.client) -}}
{{- end -}}
{{- $variables := dict
    "QUORATE_OWNERS_ETCD" "true"
    "QUORATE_ADOPT" .Owner.token
    "MY_STS_NAME" .Owner.name
    "GOMAXPROCS" $given.maxProcs
    "ETCD_NAME" "$(MY_POD_NAME)"
    "ETCD_DATA_DIR" "/data/data"
    "ETCD_LOG_LEVEL" $given.logLevel
    "ETCD_ADVERTISE_CLIENT_URLS" $advertised
    "ETCD_LISTEN_CLIENT_URLS" (printf "%s://0.0.0.0:2379" $client)
    "ETCD_INITIAL_ADVERTISE_PEER_URLS" (printf "%s://%s:2380" $peer $host)
    "ETCD_LISTEN_PEER_URLS" (printf "%s://0.0.0.0:2380" $peer)
    "ETCD_AUTO_COMPACTION_MODE" $given.autoCompactionMode
    "ETCD_AUTO_COMPACTION_RETENTION" $given.autoCompactionRetention -}}
{{- with .Owner.metricsPort }}{{ $_ := set $variables "ETCD_LISTEN_METRICS_URLS" (printf "http://0.0.0.0:%d" .) }}{{ end -}}
{{- if .Owner.peersUseAgentsCa -}}
{{- $_ := merge $variables (dict
    "ETCD_PEER_CERT_FILE" "/data/pki/etcd/peer.crt"
    "ETCD_PEER_KEY_FILE" "/data/pki/etcd/peer.key"
    "ETCD_PEER_TRUSTED_CA_FILE" "/data/pki/etcd/ca.crt"
    "ETCD_PEER_CLIENT_CERT_AUTH" true
    "ETCD_PEER_CERT_ALLOWED_CN" "quorate peer") -}}
{{- end -}}
{{- $secrets := dict -}}
{{- with .Owner.password -}}
{{- $_ := set $secrets "secrets" .secret -}}
{{- $_ = set $variables "ETCD_ROOT_PASSWORD_FILE" (print "/opt/bitnami/etcd/secrets/" .key) -}}
{{- end -}}
{{- with .Owner.tokenKey -}}
{{- $_ := set $secrets "certs/token" .secret -}}
{{- $_ = set $variables "ETCD_AUTH_TOKEN" (printf "jwt,priv-key=/opt/bitnami/etcd/certs/token/%s,sign-method=%s,ttl=%s" .key $given.auth.token.signMethod $given.auth.token.ttl) -}}
{{- end -}}
{{- range $port, $prefix := dict "client" "ETCD_" "peer" "ETCD_PEER_" -}}
{{- $tls := get $given.auth $port -}}
{{- $folder := printf "/opt/bitnami/etcd/certs/%s/" $port -}}
{{- if $tls.secureTransport -}}
{{- $_ := set $secrets (print "certs/" $port) $tls.existingSecret -}}
{{- $_ = set $variables (print $prefix "CERT_FILE") (print $folder $tls.certFilename) -}}
{{- $_ = set $variables (print $prefix "KEY_FILE") (print $folder $tls.certKeyFilename) -}}
{{- $_ = set $variables (print $prefix "CLIENT_CERT_AUTH") $tls.enableAuthentication -}}
{{- if or $tls.enableAuthentication $tls.caFilename -}}
{{- $_ = set $variables (print $prefix "TRUSTED_CA_FILE") (print $folder ($tls.caFilename | default "ca.crt")) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $given.extraEnvVars }}{{ $_ := unset $variables .name }}{{ end }}
env:
  - {name: MY_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: MY_POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  {{- range $name, $value := $variables }}
  {{- if $value }}
  - {name: {{ $name }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}}
  {{- end }}
  {{- end }}
volumes:
  {{- range $folder, $secret := $secrets }}
  - {name: owners-{{ base $folder }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}}
  {{- end }}
volumeMounts:
  {{- range $folder, $_ := $secrets }}
  - {name: owners-{{ base $folder }}, mountPath: /opt/bitnami/etcd/{{ $folder }}, readOnly: true}
  {{- end }}
{{- end -}}

{{/* Takes the context and the spec of a pod, whose first container then reaches the owner's etcd.
     Quorate's own certificates are of no use to etcdctl there. */}}
{{- define "etcd.addOwnersEtcd" -}}
{{- $owners := include "etcd.ownersEtcd" (first .) | fromYaml -}}
{{- $pod := last . -}}
{{- $container := first $pod.containers -}}
{{- $env := $owners.env -}}
{{- range $container.env }}{{ if not (hasPrefix "/data/pki/" (toString .value)) }}{{ $env = append $env . }}{{ end }}{{ end -}}
{{- $_ := set $container "env" $env -}}
{{- $_ = set $container "volumeMounts" (concat $container.volumeMounts ($owners.volumeMounts | default list)) -}}
{{- $_ = set $pod "volumes" (concat $pod.volumes ($owners.volumes | default list)) -}}
{{- end -}}

{{/* Takes the context and the StatefulSet of the shared template. */}}
{{- define "etcd.completeStatefulSet" -}}
{{- $context := first . }}{{ $given := $context.Given }}{{ $set := last . -}}
{{- $template := $set.spec.template -}}
{{- $agent := first $template.spec.containers -}}
{{- $component := dict "app.kubernetes.io/component" "etcd" -}}
{{- include "etcd.addOwnersEtcd" (list $context $template.spec) -}}
{{- if $context.Owner.selectsComponent }}{{ $_ := merge $set.spec.selector.matchLabels $component }}{{ end -}}
{{- range $set.spec.volumeClaimTemplates -}}
{{- if and $context.Owner.peersUseAgentsCa (eq .metadata.name "data") }}{{ include "etcd.markPeerTls" .metadata }}{{ end -}}
{{- end -}}
{{- $_ := merge $template.metadata.labels $component -}}
{{- with $given.updateStrategy }}{{ $_ = set $set.spec "updateStrategy" . }}{{ end -}}
{{- range $key, $value := pick $given "hostAliases" "runtimeClassName" "schedulerName" "shareProcessNamespace" "automountServiceAccountToken" -}}
{{- with $value }}{{ $_ = set $template.spec $key . }}{{ end -}}
{{- end -}}
{{- $sources := $agent.envFrom | default list -}}
{{- with $given.extraEnvVarsCM }}{{ $sources = append $sources (dict "configMapRef" (dict "name" .)) }}{{ end -}}
{{- with $given.extraEnvVarsSecret }}{{ $sources = append $sources (dict "secretRef" (dict "name" .)) }}{{ end -}}
{{- with $sources }}{{ $_ = set $agent "envFrom" . }}{{ end -}}
{{- with $context.Owner.metricsPort }}{{ $_ = set $agent "ports" (append $agent.ports (dict "name" "etcd-metrics" "containerPort" .)) }}{{ end -}}
{{- if ($given.metrics).enabled -}}
{{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" ($context.Owner.metricsPort | default 2379 | toString) -}}
{{- $_ = merge $template.metadata.annotations ($given.metrics.podAnnotations | default dict) $scrape -}}
{{- end -}}
{{- $_ = set $template.spec "containers" (concat $template.spec.containers ($given.sidecars | default list)) -}}
{{- $_ = set $context.Owner "statefulSet" $set -}}
{{- end -}}
