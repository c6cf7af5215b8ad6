{{/* The objects that Quorate's own chart does not have, and what it lacks in its Services. */}}

{{- define "etcd.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- toYaml .Owner.selector | nindent 2 }}
  app.kubernetes.io/component: etcd
  app.kubernetes.io/managed-by: {{ .Release.Service }}
  helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end -}}

{{/* Takes the context and the headless Service of the shared template. */}}
{{- define "etcd.completeHeadlessService" -}}
{{- $given := (first .).Given.service }}{{ $auth := (first .).Given.auth }}{{ $service := last . -}}
{{- with ($given.headless).annotations }}{{ $_ := set $service.metadata "annotations" . }}{{ end -}}
{{- range $port := $service.spec.ports -}}
{{- $tls := get $auth .name | default dict -}}
{{- with and $tls (get $given (print .name "PortNameOverride")) -}}
{{- $_ := set $port "name" ($tls.secureTransport | ternary (print . "-ssl") .) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "etcd.ownObjects" -}}
{{- $given := .Given }}
{{- range $secret := list .Owner.password .Owner.tokenKey }}
{{- if ($secret).value }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret.secret }}
  {{- include "etcd.metadata" $ | nindent 2 }}
type: Opaque
data: {{ dict $secret.key $secret.value | toJson }}
{{- end }}
{{- end }}

{{- with $given.service }}
{{- if .enabled }}
{{- $isOpen := ne .type "ClusterIP" }}
{{- $ports := dict "client" .ports.client "peer" .ports.peer }}
{{- if $.Owner.metricsPort }}{{ $_ := set $ports "metrics" (.ports.metrics | default 9090) }}{{ end }}
{{- $keys := list "type" "clusterIP" "externalIPs" "sessionAffinity" "sessionAffinityConfig" }}
{{- if $isOpen }}{{ $keys = append $keys "externalTrafficPolicy" }}{{ end }}
{{- if eq .type "LoadBalancer" }}{{ $keys = concat $keys (list "loadBalancerIP" "loadBalancerClass" "loadBalancerSourceRanges") }}{{ end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Owner.name }}
  {{- include "etcd.metadata" $ | nindent 2 }}
  {{- with .annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- range $key := $keys }}
  {{- with get $given.service $key }}
  {{ $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector: {{ toJson $.Owner.selector }}
  ports:
    {{- range $name := list "client" "peer" "metrics" }}
    {{- with get $ports $name }}
    - name: {{ get $given.service (print $name "PortNameOverride") | default $name }}
      port: {{ int . }}
      targetPort: {{ eq $name "metrics" | ternary $.Owner.metricsPort $name }}
      {{- with and $isOpen (get ($given.service.nodePorts | default dict) $name) }}
      nodePort: {{ int . }}
      {{- end }}
    {{- end }}
    {{- end }}
    {{- range .extraPorts }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
{{- end }}

{{- if ($given.metrics).enabled }}
{{- with $given.metrics.podMonitor }}
{{- if .enabled }}
{{- $endpoint := dict "port" (empty $.Owner.metricsPort | ternary "client" "etcd-metrics") "path" "/metrics" }}
{{- range $key, $value := pick . "interval" "scrapeTimeout" "scheme" "tlsConfig" "relabelings" }}
{{- with $value }}{{ $_ := set $endpoint $key . }}{{ end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $.Owner.name }}
  namespace: {{ hasKey . "namespace" | ternary .namespace "monitoring" | default $.Release.Namespace | quote }}
  labels: {{ merge dict (.additionalLabels | default dict) $.Owner.selector | toJson }}
spec:
  namespaceSelector: {matchNames: [{{ quote $.Release.Namespace }}]}
  selector: {matchLabels: {{ toJson $.Owner.selector }}}
  podMetricsEndpoints: [{{ toJson $endpoint }}]
{{- end }}
{{- end }}
{{- with $given.metrics.prometheusRule }}
{{- if and .enabled .rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $.Owner.name }}{{ if $.Values.quorate.monitoring.rules.enabled }}-own{{ end }}
  namespace: {{ .namespace | default $.Release.Namespace | quote }}
  labels: {{ merge dict (.additionalLabels | default dict) $.Owner.selector | toJson }}
spec:
  groups: [{name: {{ $.Owner.name }}, rules: {{ toJson .rules }}}]
{{- end }}
{{- end }}
{{- end }}

{{- range $given.extraDeploy }}
---
{{ kindIs "string" . | ternary . (toYaml .) }}
{{- end }}
{{- end -}}
