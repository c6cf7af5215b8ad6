{{/* Reads values with Bitnami's names, and says the same in those of Quorate's own chart. */}}

{{/* The charts that depend on this one call it by this name. It must stay free of anything that is
     particular to etcd, since other dependencies of theirs call it too. */}}
{{- define "common.names.fullname" -}}
{{- $chart := .Values.nameOverride | default .Chart.Name -}}
{{- $joined := contains $chart .Release.Name | ternary .Release.Name (print .Release.Name "-" $chart) -}}
{{- .Values.fullnameOverride | default $joined | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{/* The values as YAML, with the templates in them rendered. */}}
{{- define "etcd.givenValues" -}}
{{- include "etcd.refuseToReplaceParent" . -}}
{{- $given := deepCopy .Values -}}
{{- range $key := list "affinity" "auth" "commonAnnotations" "commonLabels" "extraDeploy" "extraEnvVars"
      "extraEnvVarsCM" "extraEnvVarsSecret" "extraVolumeClaimTemplates" "extraVolumeMounts" "extraVolumes"
      "hostAliases" "initContainers" "metrics" "networkPolicy" "nodeSelector" "persistence" "podAnnotations"
      "podLabels" "resources" "service" "sidecars" "tolerations" "topologySpreadConstraints" -}}
{{- with get $given $key -}}
{{- $_ := set $given $key (include "etcd.rendered" (list $ $key .) | fromYaml).value -}}
{{- end -}}
{{- end -}}
{{- include "etcd.fillInOlderValues" $given -}}
{{- with ((.Values.auth).rbac).rootPassword -}}
{{- if kindIs "float64" . }}{{ fail "auth.rbac.rootPassword: is a number; put it in quotes" }}{{ end -}}
{{- $_ := set $given.auth.rbac "rootPassword" (toString .) -}}
{{- end -}}
{{- toYaml $given -}}
{{- end -}}

{{/* With --reuse-values the defaults are those of the former chart, whose older versions lack some
     values or have other names for them. */}}
{{- define "etcd.fillInOlderValues" -}}
{{- $service := .service -}}
{{- $nodePorts := $service.nodePorts | default dict -}}
{{- $_ := merge $service (dict
      "ports" (dict "client" ($service.port | default 2379) "peer" ($service.peerPort | default 2380))
      "nodePorts" (dict "client" $nodePorts.clientPort "peer" $nodePorts.peerPort)) -}}
{{- if not (hasKey $service "enabled") }}{{ $_ = set $service "enabled" true }}{{ end -}}
{{- with .auth.token }}{{ if not (hasKey . "enabled") }}{{ $_ = set . "enabled" true }}{{ end }}{{ end -}}
{{- $_ = set .auth "token" (.auth.token | default dict) -}}
{{- end -}}

{{/* Takes the root, a key and its value. A text stands for the YAML that it renders to, except in
     a list or a map. Passwords are no templates. */}}
{{- define "etcd.rendered" -}}
{{- $root := index . 0 }}{{ $key := index . 1 }}{{ $value := index . 2 -}}
{{- if kindIs "string" $value -}}
value: {{- tpl $value $root | nindent 2 }}
{{- else -}}
{{- $holder := dict "value" (deepCopy $value) -}}
{{- include "etcd.renderTexts" (list $root $holder) -}}
{{- toYaml $holder -}}
{{- end -}}
{{- end -}}

{{- define "etcd.renderTexts" -}}
{{- $root := first . }}{{ $map := last . -}}
{{- range $key, $value := omit $map "rootPassword" -}}
{{- if kindIs "map" $value -}}
{{- include "etcd.renderTexts" (list $root $value) -}}
{{- else if kindIs "slice" $value -}}
{{- $items := list -}}
{{- range $value -}}
{{- $holder := dict "item" . -}}
{{- include "etcd.renderTexts" (list $root $holder) -}}
{{- $items = append $items $holder.item -}}
{{- end -}}
{{- $_ := set $map $key $items -}}
{{- else if and (kindIs "string" $value) (contains "{{" $value) -}}
{{- $_ := set $map $key (tpl $value $root) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The name of the storage class in a claim's spec, as YAML; "-" stands for none. */}}
{{- define "etcd.storageClass" -}}
{{- $global := .global | default dict -}}
{{- with $global.storageClass | default .persistence.storageClass | default $global.defaultStorageClass -}}
storageClassName: {{ eq . "-" | ternary "" . | quote }}
{{- end -}}
{{- end -}}

{{/* Kubernetes refuses any change of these, so those of a StatefulSet that exists keep their metadata. */}}
{{- define "etcd.claims" -}}
{{- $persistence := .Given.persistence -}}
{{- $metadata := dict "name" "data" -}}
{{- range $key, $value := pick $persistence "annotations" "labels" }}{{ with $value }}{{ $_ := set $metadata $key . }}{{ end }}{{ end -}}
{{- range (.Live.spec).volumeClaimTemplates }}{{ if eq .metadata.name "data" }}{{ $metadata = omit .metadata "creationTimestamp" }}{{ end }}{{ end -}}
{{- $spec := dict "accessModes" $persistence.accessModes "resources" (dict "requests" (dict "storage" $persistence.size)) -}}
{{- with $persistence.selector }}{{ $_ := set $spec "selector" . }}{{ end -}}
{{- $_ := merge $spec (include "etcd.storageClass" .Given | fromYaml) -}}
{{- toYaml (prepend (.Given.extraVolumeClaimTemplates | default list) (dict "metadata" $metadata "spec" $spec)) -}}
{{- end -}}

{{- define "etcd.affinity" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" .Owner.selector) -}}
{{- $presets := dict "podAffinity" .Given.podAffinityPreset "podAntiAffinity" .Given.podAntiAffinityPreset -}}
{{- range $kind, $preset := $presets }}
{{- if eq (toString $preset) "hard" }}
{{ $kind }}: {requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]}
{{- else if eq (toString $preset) "soft" }}
{{ $kind }}: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {{ toJson $term }}}]}
{{- end }}
{{- end }}
{{- with .Given.nodeAffinityPreset }}
{{- $match := dict "matchExpressions" (list (dict "key" .key "operator" "In" "values" .values)) | toJson }}
{{- if eq (toString .type) "hard" }}
nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{{ $match }}]}}
{{- else if eq (toString .type) "soft" }}
nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {{ $match }}}]}
{{- end }}
{{- end }}
{{- end -}}

{{/* The files on the volumes belong to user 1001, whatever the values have turned off. A change of
     their group at every start would make the agents' keys readable to that group. */}}
{{- define "etcd.security" -}}
{{- $pod := dict "runAsUser" 1001 "runAsGroup" 1001 "fsGroup" 1001 -}}
{{- $container := dict -}}
{{- with .Given.podSecurityContext }}{{ if ne (toString .enabled) "false" }}{{ $_ := mergeOverwrite $pod (omit . "enabled" "fsGroupChangePolicy") }}{{ end }}{{ end -}}
{{- with .Given.containerSecurityContext }}{{ if ne (toString .enabled) "false" }}{{ $container = omit . "enabled" }}{{ end }}{{ end -}}
{{- range $key, $value := pick $container "runAsUser" "runAsGroup" }}{{ $_ := set $pod $key $value }}{{ end -}}
{{- if not $pod.runAsUser }}{{ $_ := set $pod "runAsNonRoot" false }}{{ end -}}
{{- if .Owner.userIsAssigned }}{{ $pod = omit $pod "runAsUser" "runAsGroup" "fsGroup" }}{{ end -}}
{{- toYaml (dict "podSecurityContext" $pod "containerSecurityContext" (omit $container "runAsUser" "runAsGroup" "seLinuxOptions")) -}}
{{- end -}}

{{/* A preset gives only its requests: its limit of memory has no room for the agent. */}}
{{- define "etcd.resources" -}}
{{- $presets := dict "nano" "100m 128Mi" "micro" "250m 256Mi" "small" "500m 512Mi" "medium" "500m 1Gi"
      "large" "1 2Gi" "xlarge" "1 3Gi" "2xlarge" "1 3Gi" -}}
{{- $preset := get $presets (toString .resourcesPreset) | default "100m 256Mi" | splitList " " -}}
{{- if or (.resources).requests (.resources).limits -}}
{{- toYaml .resources -}}
{{- else -}}
requests: {cpu: {{ first $preset | quote }}, memory: {{ last $preset }}}
{{- end -}}
{{- end -}}

{{- define "etcd.networkPolicy" -}}
{{- $policy := .Given.networkPolicy | default dict -}}
{{- $metrics := .Given.metrics | default dict -}}
{{- /* The pods reach each other by another rule. An adopted cluster keeps the policy that it had. */ -}}
{{- $ports := list (dict "port" 2379) -}}
{{- if .Owner.token }}{{ $ports = append $ports (dict "port" 2380) }}{{ end -}}
{{- $ingress := $policy.extraIngress | default list -}}
{{- if ne (toString $policy.allowExternal) "false" -}}
{{- $ingress = append $ingress (dict "ports" $ports) -}}
{{- else if $policy.ingressNSMatchLabels -}}
{{- $peer := dict "namespaceSelector" (dict "matchLabels" $policy.ingressNSMatchLabels) -}}
{{- with $policy.ingressNSPodMatchLabels }}{{ $_ := set $peer "podSelector" (dict "matchLabels" .) }}{{ end -}}
{{- $ingress = append $ingress (dict "ports" $ports "from" (list $peer)) -}}
{{- end -}}
{{- if $metrics.enabled }}{{ $ingress = append $ingress (dict "ports" (list (dict "port" (.Owner.metricsPort | default 2379)))) }}{{ end -}}
{{- $egress := list -}}
{{- if eq (toString $policy.allowExternalEgress) "false" -}}
{{- $egress = $policy.extraEgress | default (list (dict "ports" (list (dict "port" 53)))) -}}
{{- end -}}
{{- toYaml (dict "enabled" $policy.enabled "controlPlane" (dict "ingress" $ingress "egress" $egress)) -}}
{{- end -}}

{{/* Some volumes ignore fsGroup, such as those of a local path. */}}
{{- define "etcd.volumePermissions" -}}
{{- $image := .Given.volumePermissions.image -}}
{{- $owner := (include "etcd.security" . | fromYaml).podSecurityContext -}}
name: volume-permissions
image: {{ with (.Given.global).imageRegistry | default $image.registry }}{{ . }}/{{ end }}{{ $image.repository }}
  {{- if $image.digest }}@{{ $image.digest }}{{ else }}:{{ $image.tag | default "latest" }}{{ end }}
imagePullPolicy: {{ $image.pullPolicy | default "IfNotPresent" }}
command: [chown, -R, "{{ int64 $owner.runAsUser }}:{{ int64 $owner.fsGroup }}", /data]
securityContext: {runAsUser: 0, runAsNonRoot: false}
resources: {{ toJson (.Given.volumePermissions.resources | default dict) }}
volumeMounts: [{name: data, mountPath: /data}]
{{- end -}}

{{/* Sets .Values. What a person has given in Quorate's own terms wins, so that each next step that
     names such a value holds for this chart too. */}}
{{- define "etcd.translate" -}}
{{- $given := .Given -}}
{{- $values := .Files.Get "quorate/values.yaml" | fromYaml -}}
{{- $set := $values.controlPlane.statefulSet -}}
{{- $_ := set $values "fullnameOverride" .Owner.name -}}
{{- $_ = set $set "highAvailability" (dict "replicas" $given.replicaCount) -}}
{{- $_ = set $set "resources" (include "etcd.resources" $given | fromYaml) -}}
{{- $_ = set $set "security" (include "etcd.security" . | fromYaml) -}}
{{- $_ = set $set "env" ($given.extraEnvVars | default list) -}}
{{- $_ = set $set.pods "labels" (omit .Owner.podLabels "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component") -}}
{{- $_ = set $set.pods "annotations" ($given.podAnnotations | default dict) -}}
{{- $_ = mergeOverwrite $set.scheduling (pick $given "podManagementPolicy" "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName") -}}
{{- $_ = set $set.scheduling "affinity" ($given.affinity | default (include "etcd.affinity" . | fromYaml)) -}}
{{- $_ = set $set.persistence "addVolumes" ($given.extraVolumes | default list) -}}
{{- $_ = set $set.persistence "addVolumeMounts" ($given.extraVolumeMounts | default list) -}}
{{- $_ = set $set.persistence.volumeClaim "enabled" $given.persistence.enabled -}}
{{- if $given.persistence.enabled }}{{ $_ = set $set.persistence "volumeClaimTemplates" (include "etcd.claims" . | fromYamlArray) }}{{ end -}}
{{- with $given.persistentVolumeClaimRetentionPolicy }}{{ if .enabled }}{{ $_ = set $set.persistence.volumeClaim "retentionPolicy" (.whenDeleted | default "Retain") }}{{ end }}{{ end -}}
{{- $_ = set $values.controlPlane "advanced" (dict "serviceAccount" (pick ($given.serviceAccount | default dict) "annotations")) -}}
{{- $_ = set $values.policies "networkPolicy" (include "etcd.networkPolicy" . | fromYaml) -}}

{{- $quorate := $values.quorate -}}
{{- $_ = set $quorate "userIsAssigned" .Owner.userIsAssigned -}}
{{- $_ = set $quorate "etcd" (regexFind `^v?3\.[0-9]+` (toString ($given.image).tag) | trimPrefix "v") -}}
{{- $_ = set $quorate.deployedEtcd "abandoned" true -}}
{{- $_ = set $quorate.podDisruptionBudget "enabled" (ne (toString ($given.pdb).create) "false") -}}
{{- with $given.terminationGracePeriodSeconds }}{{ $_ = set $quorate "terminationGracePeriodSeconds" . }}{{ end -}}
{{- with ($given.global).imageRegistry }}{{ $_ = set $quorate.image "registry" . }}{{ end -}}
{{- $secrets := list -}}
{{- range concat (($given.global).imagePullSecrets | default list) (($given.image).pullSecrets | default list) -}}
{{- if kindIs "map" . }}{{ $secrets = append $secrets .name }}{{ else }}{{ $secrets = append $secrets . }}{{ end -}}
{{- end -}}
{{- $_ = set $quorate.image "pullSecrets" (uniq $secrets) -}}
{{- $first := $given.initContainers | default list -}}
{{- if and ($given.volumePermissions).enabled $given.persistence.enabled }}{{ $first = append $first (include "etcd.volumePermissions" . | fromYaml) }}{{ end -}}
{{- $_ = set $quorate "initContainers" $first -}}
{{- /* An adoption changes nothing that a client could notice: no history goes. */ -}}
{{- if .Owner.token }}{{ $_ = set $quorate "settings" (dict "compaction" "off") }}{{ end -}}

{{- $own := omit ($given.quorate | default dict) "adopt" "selector" "etcd" "peerTls" -}}
{{- with ($given.quorate).etcd }}{{ $_ = set $own "etcd" (toString .) }}{{ end -}}
{{- $_ = mergeOverwrite $values (pick $given "controlPlane" "policies") (dict "quorate" $own) -}}
{{- $_ = set . "Values" $values -}}
{{- end -}}
