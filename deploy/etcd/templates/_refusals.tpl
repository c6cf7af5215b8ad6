{{/* Fails for values that this chart cannot honour. */}}
{{- define "etcd.refuseValues" -}}
{{- $given := .Given -}}
{{- $backup := "see docs/kubernetes/backup.md" -}}
{{- $starts := "an agent starts and stops etcd here; remove the value, and give etcd its options in extraEnvVars" -}}
{{- $probes := "the agent answers the probes here, and the image has no shell; remove the value" -}}
{{- $certificates := "leaves the agents no CA to verify etcd with; use existingSecret, with the former chart first" -}}
{{- range $path, $why := dict
    "args" $starts "command" $starts "configuration" $starts "existingConfigmap" $starts "lifecycleHooks" $starts
    "customLivenessProbe" $probes "customReadinessProbe" $probes "customStartupProbe" $probes
    "diagnosticMode.enabled" "would stop every member; set it to false, and run kubectl quorate status"
    "disasterRecovery.enabled" (printf "set it to false, and use quorate.backup; %s. Helm deletes the claim of the former snapshots unless it has the annotation helm.sh/resource-policy=keep" $backup)
    "startFromSnapshot.enabled" (print "set it to false; a new cluster takes quorate.beginFrom: " $backup)
    "defrag.enabled" "the agents defragment each member when it needs it; set it to false" -}}
{{- $value := $given -}}
{{- range splitList "." $path }}{{ $value = get ($value | default dict) . }}{{ end -}}
{{- if $value }}{{ fail (printf "%s: %s" $path $why) }}{{ end -}}
{{- end -}}
{{- range $port := list "client" "peer" -}}
{{- $tls := get $given.auth $port -}}
{{- if and $tls.secureTransport $tls.useAutoTLS -}}
{{- fail (printf "auth.%s.useAutoTLS: %s" $port $certificates) -}}
{{- else if and $tls.secureTransport (not $tls.existingSecret) -}}
{{- fail (printf "auth.%s.existingSecret: is empty, and secureTransport needs certificates; name their Secret" $port) -}}
{{- end -}}
{{- $usual := eq $port "client" | ternary 2379 2380 -}}
{{- with get ($given.containerPorts | default dict) $port -}}
{{- if ne (int .) $usual }}{{ fail (printf "containerPorts.%s: is %v, and only %d is supported; to copy this cluster, see docs/migration.md" $port . $usual) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- range $given.extraEnvVars -}}
{{- if regexMatch "^ETCD_(CFG_.*|CONFIG_FILE|CONF_FILE|DATA_DIR|WAL_DIR|NAME|INITIAL_ADVERTISE_PEER_URLS|FORCE_NEW_CLUSTER|ROOT_PASSWORD)$" .name -}}
{{- fail (printf "extraEnvVars: %s is not supported; remove it. An option of etcd is ETCD_<OPTION>, and the password is in auth.rbac" .name) -}}
{{- end -}}
{{- end -}}
{{- range $given.extraEnvVars -}}
{{- if and (hasPrefix "ETCD_LISTEN_" .name) (regexMatch ":238[12]($|,)" (toString .value)) -}}
{{- fail (printf "extraEnvVars: %s has the port 2381 or 2382, which are the agent's; choose another" .name) -}}
{{- end -}}
{{- end -}}
{{- if has (int .Owner.metricsPort) (list 2381 2382) -}}
{{- fail "containerPorts.metrics: 2381 and 2382 are the agent's; choose another port" -}}
{{- end -}}
{{- if and ($given.volumePermissions).enabled .Owner.userIsAssigned -}}
{{- fail "volumePermissions.enabled: the platform assigns the user, so the owner of the files is not known; set it to false, or set quorate.userIsAssigned: false" -}}
{{- end -}}
{{- if and .Owner.token (eq (toString (include "etcd.security" . | fromYaml).podSecurityContext.runAsUser) "0") -}}
{{- fail "containerSecurityContext.runAsUser: is 0, but the former image ran etcd as another user, who owns the data; set that user's id" -}}
{{- end -}}
{{- with $given.persistentVolumeClaimRetentionPolicy -}}
{{- if and .enabled (eq (toString .whenScaled) "Delete") -}}
{{- fail "persistentVolumeClaimRetentionPolicy.whenScaled: with Delete, a pause would delete all data; set Retain" -}}
{{- end -}}
{{- end -}}
{{- with ($given.serviceAccount).name -}}
{{- if ne . $.Owner.name }}{{ fail (printf "serviceAccount.name: the agents need their own account, %s; remove the value" $.Owner.name) }}{{ end -}}
{{- end -}}
{{- if and ($given.volumePermissions).enabled (not (($given.volumePermissions).image).repository) -}}
{{- fail "volumePermissions.image.repository: is empty; name an image that has chown" -}}
{{- end -}}
{{- if and .Owner.token (not (regexMatch "^[0-9a-f]{12}$" .Owner.token)) -}}
{{- fail (printf "quorate.adopt: %s is no token; copy it from kubectl quorate adopt plan, with its quotes" .Owner.token) -}}
{{- end -}}
{{- if and .Owner.token (not $given.persistence.enabled) -}}
{{- fail "persistence.enabled: is false, so each pod would lose its data when it is replaced; to copy this cluster, see docs/migration.md" -}}
{{- end -}}
{{- if not (has (($given.quorate).selector | default "") (list "" "before-9.0")) -}}
{{- fail (printf "quorate.selector: is %v; set before-9.0, or leave it empty" $given.quorate.selector) -}}
{{- end -}}
{{- end -}}

{{/* Fails before anything changes, if Helm sees that the upgrade would. Where the chart is only
     rendered, the API server or the first new pod refuses the same. */}}
{{- define "etcd.refuseUpgrade" -}}
{{- with .Live.spec -}}
{{- $plan := printf "run kubectl quorate adopt plan %s --namespace %s, and add the values that it prints, below etcd: if this chart is a dependency" $.Owner.name $.Release.Namespace -}}
{{- range .volumeClaimTemplates -}}
{{- $class := (include "etcd.storageClass" $.Given | fromYaml).storageClassName | default "" -}}
{{- if and (eq .metadata.name "data") (ne (.spec.storageClassName | default "") $class) -}}
{{- fail (printf "persistence.storageClass: with the global values it is %q, and Kubernetes cannot change it; make it %q" $class (.spec.storageClassName | default "")) -}}
{{- end -}}
{{- end -}}
{{- $isAdopted := false -}}
{{- range .template.spec.containers }}{{ $isAdopted = or $isAdopted (eq .name "quorate") }}{{ end -}}
{{- if not (or $isAdopted $.Owner.token) -}}
{{- fail (printf "quorate.adopt: is not set, and %s runs without Quorate; %s" $.Owner.name $plan) -}}
{{- else if ne (hasKey .selector.matchLabels "app.kubernetes.io/component") $.Owner.selectsComponent -}}
{{- fail (printf "quorate.selector: does not fit the StatefulSet, whose selector cannot change; set it to %q" (ternary "before-9.0" "" $.Owner.selectsComponent)) -}}
{{- else if ne (toJson (omit .selector.matchLabels "app.kubernetes.io/component")) (toJson $.Owner.selector) -}}
{{- fail (printf "nameOverride, commonLabels and podLabels: give the selector %s, and that of the StatefulSet is %s; keep your former values" (toJson $.Owner.selector) (toJson .selector.matchLabels)) -}}
{{- else if ne .podManagementPolicy $.Values.controlPlane.statefulSet.scheduling.podManagementPolicy -}}
{{- fail (printf "podManagementPolicy: Helm cannot change it; set %s" .podManagementPolicy) -}}
{{- else if and (not $isAdopted) (ne (int .replicas) (int ($.Given.replicaCount | default 1))) -}}
{{- fail (printf "replicaCount: is %v, and %d run; keep your values with --values FILE or --reuse-values, and scale after the adoption" ($.Given.replicaCount | default 1) (int .replicas)) -}}
{{- else if and (not $isAdopted) (not $.Values.quorate.etcd) -}}
{{- fail (printf "quorate.etcd: is not set, so the release of etcd could change; %s" $plan) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Takes the spec of the StatefulSet. Kubernetes may accept it, delete a pod, and only then find
     that it cannot create the next. */}}
{{- define "etcd.refuseMounts" -}}
{{- $names := list -}}
{{- range .volumeClaimTemplates }}{{ $names = append $names .metadata.name }}{{ end -}}
{{- range .template.spec.volumes -}}
{{- if has .name $names }}{{ fail (printf "extraVolumes: this chart has a volume called %s too; rename yours" .name) }}{{ end -}}
{{- $names = append $names .name -}}
{{- end -}}
{{- range $container := concat .template.spec.containers (.template.spec.initContainers | default list) -}}
{{- $paths := list -}}
{{- range .volumeMounts -}}
{{- if not (has .name $names) -}}
{{- fail (printf "extraVolumes: the container %s mounts %s, which this chart does not have; add that volume" $container.name .name) -}}
{{- else if has (clean .mountPath) $paths -}}
{{- fail (printf "extraVolumeMounts: this chart mounts a volume at %s too; remove yours" .mountPath) -}}
{{- end -}}
{{- $paths = append $paths (clean .mountPath) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Takes the root. In the place of a parent chart, this one would make Helm delete the application. */}}
{{- define "etcd.refuseToReplaceParent" -}}
{{- if and .Release.IsUpgrade (not (contains "/charts/" .Template.BasePath)) (not .Values.extraDeploy) -}}
{{- $name := include "common.names.fullname" . -}}
{{- range $kind := list "Deployment" "StatefulSet" "DaemonSet" -}}
{{- range (lookup "apps/v1" $kind $.Release.Namespace "").items -}}
{{- $release := dig "metadata" "annotations" "meta.helm.sh/release-name" "" . -}}
{{- if and (eq $release $.Release.Name) (not (has .metadata.name (list $name (print $name "-backup")))) -}}
{{- fail (printf "release %s: has the %s %s, which this upgrade would delete. If etcd is a dependency, upgrade the parent chart: docs/kubernetes/adopt.md#as-a-dependency. Otherwise keep nameOverride and fullnameOverride" $release $kind .metadata.name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Takes the context, once it has its StatefulSet. An adoption changes no option of etcd, so one that
     is missing now means that values were left out. */}}
{{- define "etcd.refuseOtherOptions" -}}
{{- $ours := dict -}}
{{- range (first .Owner.statefulSet.spec.template.spec.containers).env }}{{ $_ := set $ours .name (toString .value) }}{{ end -}}
{{- $ofTheScripts := "^ETCD_(ON_K8S|START_FROM_SNAPSHOT|DISASTER_RECOVERY|INIT_SNAPSHOT.*|DISABLE_.*|CLUSTER_DOMAIN|INITIAL_CLUSTER.*|DATA_DIR|ADVERTISE_CLIENT_URLS|LISTEN_METRICS_URLS|LOG_LEVEL|AUTH_TOKEN)$" -}}
{{- range (((.Live.spec).template).spec).containers -}}
{{- range ternary .env list (eq .name "etcd") -}}
{{- $name := eq .name "ETCD_ROOT_PASSWORD" | ternary "ETCD_ROOT_PASSWORD_FILE" .name -}}
{{- if and (hasPrefix "ETCD_" $name) (not (regexMatch $ofTheScripts $name)) -}}
{{- if or (not (hasKey $ours $name)) (and .value (not (hasSuffix "_FILE" $name)) (ne .value (get $ours $name))) -}}
{{- fail (printf "%s: the pods have it, and these values change it or leave it out; keep your values with --values FILE or --reuse-values, and change them after the adoption" .name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
