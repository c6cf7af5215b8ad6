{{- /* Renders the templates of Quorate's own chart, which is in the folder quorate, and completes them.

  They get a context of their own:
    .Given   the values of this chart
    .Values  the same in the terms of Quorate's own chart
    .Owner   names, labels and credentials as Bitnami's chart has made them
    .Live    the StatefulSet, if Helm can see one
    .SeesCluster   empty where the chart is only rendered

  With --reuse-values Helm takes all defaults from the former chart, so a value that only this chart
  has may be missing. */ -}}
{{- $given := include "etcd.givenValues" . | fromYaml -}}
{{- $name := include "common.names.fullname" . -}}
{{- $release := dict "Name" .Release.Name "Service" .Release.Service "Namespace" ($given.namespaceOverride | default .Release.Namespace) -}}
{{- $usual := dict "app.kubernetes.io/name" ($given.nameOverride | default .Chart.Name) "app.kubernetes.io/instance" .Release.Name -}}
{{- $podLabels := merge dict (empty ($given.quorate).selector | ternary dict $usual)
      ($given.podLabels | default dict) ($given.commonLabels | default dict) $usual -}}
{{- $adapts := ((($given.global).compatibility).openshift).adaptSecurityContext | default "auto" -}}
{{- $assigned := toString (($given.quorate).userIsAssigned) -}}
{{- $owner := dict
      "name" $name
      "token" (($given.quorate).adopt | default "" | toString)
      "podLabels" $podLabels
      "selector" (pick $podLabels "app.kubernetes.io/name" "app.kubernetes.io/instance")
      "selectsComponent" (not ($given.quorate).selector)
      "userIsAssigned" (or (eq $assigned "true") (eq $adapts "force")
        (and (ne $assigned "false") (eq $adapts "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1"))) -}}
{{- if ($given.metrics).useSeparateEndpoint }}{{ $_ := set $owner "metricsPort" (($given.containerPorts).metrics | default 9090 | int) }}{{ end -}}
{{- $context := dict "Given" $given "Owner" $owner "Live" (lookup "apps/v1" "StatefulSet" $release.Namespace $name)
      "Release" $release "Chart" .Chart "Capabilities" .Capabilities "Files" .Files "Template" .Template -}}
{{- include "etcd.refuseValues" $context -}}
{{- include "etcd.translate" $context -}}
{{- include "etcd.refuseUpgrade" $context -}}
{{- include "etcd.credentials" $context -}}

{{- $definitions := "" -}}
{{- range $path, $_ := .Files.Glob "quorate/templates/_*.tpl" }}{{ $definitions = print $definitions ($.Files.Get $path) }}{{ end -}}
{{- $_ := set $context "SeesCluster" (tpl (print $definitions `{{ include "quorate.seesCluster" . }}`) $context | trim) -}}
{{- include "etcd.choosePeerTls" $context -}}
{{- $objects := list -}}
{{- range list "checks" "config" "rbac" "secrets" "statefulset" "services" "pdb" "networkpolicy" "admissionpolicy" "agentpolicy" "backup"
      "stuck-pods" "monitoring/dashboard" "monitoring/rules" "monitoring/servicemonitor" -}}
{{- $text := tpl (print $definitions "\n" ($.Files.Get (printf "quorate/templates/%s.yaml" .))) $context -}}
{{- range splitList "\n---\n" $text -}}
{{- $object := fromYaml . -}}
{{- if $object.Error }}{{ fail $object.Error }}{{ end -}}
{{- if eq (toString $object.kind) "StatefulSet" -}}
{{- include "etcd.completeStatefulSet" (list $context $object) -}}
{{- include "etcd.refuseMounts" $object.spec -}}
{{- include "etcd.refuseOtherOptions" $context -}}
{{- else if and (eq (toString $object.kind) "PodDisruptionBudget") $owner.selectsComponent -}}
{{- /* A pod that a Job of the former chart has left would make the budget refuse every eviction. */ -}}
{{- $_ := set $object.spec.selector.matchLabels "app.kubernetes.io/component" "etcd" -}}
{{- else if and $owner.peersUseAgentsCa (eq (print $object.kind " " ($object.metadata).name) (print "Secret " $name "-etcd-certs")) -}}
{{- include "etcd.markPeerTls" $object.metadata -}}
{{- else if eq (toString $object.kind) "Deployment" -}}
{{- include "etcd.addOwnersEtcd" (list $context $object.spec.template.spec) -}}
{{- else if eq (toString ($object.metadata).name) (print $name "-headless") -}}
{{- include "etcd.completeHeadlessService" (list $context $object) -}}
{{- end -}}
{{- if $object }}{{ $objects = append $objects $object }}{{ end -}}
{{- end -}}
{{- end -}}
{{- range include "etcd.ownObjects" $context | splitList "\n---\n" -}}
{{- with fromYaml . }}{{ if .Error }}{{ fail .Error }}{{ end }}{{ $objects = append $objects . }}{{ end -}}
{{- end -}}

{{- range $object := $objects }}
{{- with $given.commonLabels }}{{ $_ := merge $object.metadata (dict "labels" .) }}{{ end }}
{{- with $given.commonAnnotations }}{{ $_ := merge $object.metadata (dict "annotations" .) }}{{ end }}
---
{{ toYaml $object }}
{{- end }}
