{{/* Names, labels and derived values that several templates share. The chart etcd renders these templates too
     (deploy/etcd/templates/objects.yaml); only there .Owner is set. The chart quorate-vcluster uses them too
     (deploy/vcluster/templates/values.yaml); only there .InVCluster is set. */}}

{{/* The StatefulSet's name, from which all others are made. Its pods carry it with a hash in a label of 63 letters.
     As a dependency the chart adds its own name or alias, because the parent may use the name of the release. */}}
{{- define "quorate.name" -}}
{{- $name := .Release.Name -}}
{{- if contains "/charts/" .Template.BasePath }}{{ $name = printf "%s-%s" $name .Chart.Name }}{{ end -}}
{{- $name = .Values.fullnameOverride | default $name -}}
{{- if .InVCluster -}}
{{- /* One file serves every virtual cluster, so Kubernetes fills the name in. */ -}}
{{- $name = "$(VCLUSTER_NAME)" -}}
{{- else if gt (len $name) 52 -}}
{{- fail (printf "the name %s has %d characters, but a StatefulSet's name is limited to 52; choose a shorter release name, or set fullnameOverride" $name (len $name)) -}}
{{- else if not (regexMatch "^[a-z]([-a-z0-9]*[a-z0-9])?$" $name) -}}
{{- fail (printf "the name %s cannot be that of a Service, which begins with a letter and has only lowercase letters, digits and hyphens; choose another release name, or set fullnameOverride" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ include "quorate.name" . }}
{{- end -}}

{{- define "quorate.labels" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end -}}

{{/* How pods are selected. The component separates those of Quorate from those of the deployed etcd. `release` keeps
     out pods of a virtual cluster in the same namespace: vCluster copies all their labels but this one. */}}
{{- define "quorate.agentSelector" -}}
{{- if .Owner -}}
{{ toYaml .Owner.selector }}
{{- else -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/component: agent
release: {{ include "quorate.name" . }}
{{- end -}}
{{- end -}}

{{- define "quorate.etcdSelector" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/component: etcd
release: {{ include "quorate.name" . }}
{{- end -}}

{{/* Labels of a pod: what selects it, and `labels` of the values at `path`. */}}
{{- define "quorate.podLabels" -}}
{{- range $key, $_ := .labels -}}
{{- if hasKey (fromYaml $.selector) $key -}}
{{- fail (printf "%s.%s: the chart sets this label itself, because its Services use it to select pods; choose another name" $.path $key) -}}
{{- end -}}
{{- end -}}
{{ .selector }}
{{- with .labels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* The owner's annotations of a pod, and the one with which the cluster autoscaler may remove a node despite these
     emptyDirs. Takes a list: those annotations, and the names of the volumes that hold no data. */}}
{{- define "quorate.evictable" -}}
{{- $key := "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" -}}
{{- $owners := deepCopy (first . | default dict) -}}
{{- toYaml (set $owners $key (concat (get $owners $key | toString | splitList ",") (last .) | compact | uniq | join ",")) -}}
{{- end -}}

{{/* Annotations that make the proxy of a mesh a native sidecar, which Kubernetes ends only after etcd. Takes the owner's
     annotations, whose choice stays. Linkerd has renamed its annotation twice, and the newest name prevails
     [linkerd2 pkg/inject/inject.go]. */}}
{{- define "quorate.nativeProxies" -}}
{{- $linkerd := list -}}
{{- range list "config" "config.alpha" "config.beta" }}{{ $linkerd = append $linkerd (print . ".linkerd.io/proxy-enable-native-sidecar") }}{{ end -}}
{{- $annotations := dict -}}
{{- range $names := list (list "sidecar.istio.io/nativeSidecar") $linkerd -}}
{{- $choice := "true" -}}
{{- range reverse $names }}{{ if hasKey ($ | default dict) . }}{{ $choice = get $ . | toString }}{{ end }}{{ end -}}
{{- range $names }}{{ $_ := set $annotations . $choice }}{{ end -}}
{{- end -}}
{{- toYaml $annotations -}}
{{- end -}}

{{/* The enabled stores, separated by spaces. */}}
{{- define "quorate.storesOn" -}}
{{- $store := .Values.controlPlane.backingStore -}}
{{- if ($store.database.embedded).enabled }}database.embedded {{ end -}}
{{- if ($store.database.external).enabled }}database.external {{ end -}}
{{- if ($store.etcd.embedded).enabled }}etcd.embedded {{ end -}}
{{- if ($store.etcd.external).enabled }}etcd.external {{ end -}}
{{- if ($store.etcd.deploy).enabled }}etcd.deploy {{ end -}}
{{- end -}}

{{/* The syntax of vCluster 0.19 and older; the program names the new form of each key. */}}
{{- define "quorate.refuseFormer" -}}
{{- range $former, $now := dict
    "embeddedEtcd" "controlPlane.backingStore.etcd.embedded"
    "syncer" "controlPlane"
    "storage" "controlPlane.statefulSet.persistence.volumeClaim"
    "etcd" "controlPlane.backingStore.etcd.deploy" -}}
{{- if hasKey $.Values $former -}}
{{- fail (printf "%s: is now %s; to convert values from vCluster 0.19 or older, run: quorate migrate values FILE" $former $now) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The enabled store: etcd.embedded or etcd.deploy. Fails for any other. */}}
{{- define "quorate.store" -}}
{{- $on := splitList " " (include "quorate.storesOn" . | trim) -}}
{{- $first := first $on -}}
{{- if not (or $first (kindIs "bool" .Values.controlPlane.backingStore.etcd.embedded.enabled)) -}}
{{- $first = "etcd.embedded" -}}
{{- end -}}
{{- if gt (len $on) 1 -}}
{{- fail (printf "controlPlane.backingStore: %s are enabled; only one store is allowed, so set enabled: false on the others" (join " and " $on)) -}}
{{- else if or (eq $first "") (eq $first "database.embedded") -}}
{{- fail "controlPlane.backingStore: these values select vCluster's embedded database (SQLite), which Quorate does not run; set only controlPlane.backingStore.etcd.embedded.enabled: true, and etcd will import any SQLite data on the volume" -}}
{{- else if not (has $first (list "etcd.embedded" "etcd.deploy")) -}}
{{- fail (printf "controlPlane.backingStore.%s.enabled: another program runs this store, so this chart has nothing to install; set it to false to use Quorate's etcd. That etcd starts empty; to migrate your data, keep the other values, and run kubectl quorate migrate plan" $first) -}}
{{- end -}}
{{- $first -}}
{{- end -}}

{{/* The external stores that the values still name, as JSON: the default source of `kubectl quorate migrate`. It goes
     into a ConfigMap, so it has no password. */}}
{{- define "quorate.externalStores" -}}
{{- $stores := list -}}
{{- with (.Values.controlPlane.backingStore.etcd.external | default dict) -}}
{{- if .endpoint -}}
{{- $files := pick (.tls | default dict) "caFile" "certFile" "keyFile" -}}
{{- $address := splitList "," .endpoint | first -}}
{{- if not (contains "://" $address) -}}
{{- $address = print (ternary "http://" "https://" (empty (compact (values $files)))) $address -}}
{{- end -}}
{{- $stores = append $stores (set $files "address" $address) -}}
{{- end -}}
{{- end -}}
{{- with (.Values.controlPlane.backingStore.database.external | default dict) -}}
{{- if .dataSource -}}
{{- $address := regexReplaceAll "(ssl)?password=[^&]*&?" .dataSource "" | trimSuffix "&" | trimSuffix "?" -}}
{{- $address = regexReplaceAll "^([a-z]+://[^:@/]*):.*@" $address "${1}@" -}}
{{- $stores = append $stores (set (pick . "caFile" "certFile" "keyFile") "address" $address) -}}
{{- end -}}
{{- end -}}
{{- if $stores }}{{ toJson $stores }}{{ end -}}
{{- end -}}

{{/* The ports of those stores, separated by spaces. */}}
{{- define "quorate.externalPorts" -}}
{{- $ports := list -}}
{{- range include "quorate.externalStores" . | default "[]" | fromJsonArray -}}
{{- $usual := get (dict "postgres" "5432" "postgresql" "5432" "mysql" "3306") (regexFind "^[a-z]+" .address) | default "2379" -}}
{{- $ports = append $ports (regexFind ":[0-9]+([)/?]|$)" .address | regexFind "[0-9]+" | default $usual) -}}
{{- end -}}
{{- join " " (uniq $ports) -}}
{{- end -}}

{{/* "true" while the content of the deployed etcd moves to the embedded one, or could go back. */}}
{{- define "quorate.migrates" -}}
{{- if and (eq (include "quorate.store" .) "etcd.embedded") .Values.controlPlane.backingStore.etcd.embedded.migrateFromDeployedEtcd -}}true{{- end -}}
{{- end -}}

{{/* "true" when there is a StatefulSet of plain etcd. */}}
{{- define "quorate.deploysEtcd" -}}
{{- if or (eq (include "quorate.store" .) "etcd.deploy") (include "quorate.migrates" .) -}}true{{- end -}}
{{- end -}}

{{/* The client URLs of the deployed etcd's members, also of those that are not ready. */}}
{{- define "quorate.deployedMembers" -}}
{{- $name := printf "%s-etcd" (include "quorate.name" .) -}}
{{- $urls := list -}}
{{- range $ordinal := until (int .Values.controlPlane.backingStore.etcd.deploy.statefulSet.highAvailability.replicas) -}}
{{- $urls = append $urls (printf "https://%s-%d.%s-headless.%s:2379" $name $ordinal $name $.Release.Namespace) -}}
{{- end -}}
{{- join "," $urls -}}
{{- end -}}

{{/* Fails if a cluster would start empty beside the data of the release's other store. */}}
{{- define "quorate.refuseToForget" -}}
{{- $space := .Release.Namespace -}}
{{- $name := include "quorate.name" . -}}
{{- $record := index ((lookup "v1" "ConfigMap" $space (printf "%s-record" $name)).data | default dict) "record.json" | default "{}" | fromJson -}}
{{- $founded := has $record.stage (list "forming" "formed") -}}
{{- if eq (include "quorate.store" .) "etcd.deploy" -}}
{{- if $founded -}}
{{- fail (printf "controlPlane.backingStore.etcd.deploy.enabled: the data of this release is in the embedded etcd and would not be copied to the deployed etcd; keep controlPlane.backingStore.etcd.embedded.enabled: true, or delete that data first: docs/kubernetes/operate.md#remove") -}}
{{- end -}}
{{- else if not (or $founded (include "quorate.migrates" .) .Values.quorate.deployedEtcd.abandoned) -}}
{{- if or (lookup "apps/v1" "StatefulSet" $space (printf "%s-etcd" $name)) (lookup "v1" "PersistentVolumeClaim" $space (printf "data-%s-etcd-0" $name)) -}}
{{- fail (printf "controlPlane.backingStore.etcd.embedded.enabled: the data of this release is in the deployed etcd, %s-etcd, and the embedded etcd would start empty; set controlPlane.backingStore.etcd.embedded.migrateFromDeployedEtcd: true to copy the data, or quorate.deployedEtcd.abandoned: true to start without it" $name) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* "true" unless the chart is only rendered, as by helm template and Argo CD. There every lookup is empty, while an
     API server answers with a list also if that has no items. */}}
{{- define "quorate.seesCluster" -}}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}true{{ end -}}
{{- end -}}

{{/* The number of replicas. The default must not scale an existing cluster: an upgrade with --set alone drops all
     earlier values. The release named all is rendered only to print the alerts for all releases. */}}
{{- define "quorate.replicas" -}}
{{- $given := (.Values.controlPlane.statefulSet.highAvailability).replicas -}}
{{- if kindIs "invalid" $given -}}
{{- $printsAlerts := and (eq .Release.Name "all") (eq (toString .Values.quorate.monitoring.rules.scope) "all") -}}
{{- if and (eq (include "quorate.store" .) "etcd.embedded") (not $printsAlerts) (not (include "quorate.seesCluster" .)) -}}
{{- fail (printf "%s: not set, and the chart is only rendered, so it cannot see whether the default of 1 would scale a cluster down; set the number of replicas" (empty .Owner | ternary "controlPlane.statefulSet.highAvailability.replicas" "replicaCount")) -}}
{{- end -}}
{{- with (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "quorate.name" .)).spec -}}
{{- if ne (int .replicas) 1 -}}
{{- fail (printf "controlPlane.statefulSet.highAvailability.replicas: not set, so this upgrade would scale etcd from %[1]d replicas to 1; keep your earlier values with --reuse-values or --values FILE, and if they do not set the replica count, add --set controlPlane.statefulSet.highAvailability.replicas=%[1]d" (int .replicas)) -}}
{{- end -}}
{{- end -}}
{{- $given = 1 -}}
{{- end -}}
{{- int64 $given -}}
{{- end -}}

{{- define "quorate.image" -}}
{{- $image := .Values.quorate.image -}}
{{- with $image.registry }}{{ . }}/{{ end }}{{ $image.repository }}
{{- if $image.digest }}@{{ $image.digest }}{{ else }}:{{ $image.tag | default .Chart.AppVersion }}{{ end }}
{{- end -}}

{{/* "true" when the volume is a claim. */}}
{{- define "quorate.claimed" -}}
{{- $persistence := .Values.controlPlane.statefulSet.persistence -}}
{{- if or $persistence.volumeClaimTemplates (ne (toString $persistence.volumeClaim.enabled) "false") -}}true{{- end -}}
{{- end -}}

{{- define "quorate.deployedCertificates" -}}
{{- .Values.quorate.deployedEtcd.certificates | default (printf "%s-certs" (include "quorate.name" .)) -}}
{{- end -}}

{{/* A Kubernetes quantity in bytes. The API server writes fractions of a byte with the suffix m. */}}
{{- define "quorate.bytes" -}}
{{- $units := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
    "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) -}}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit) | int64 -}}
{{- end -}}

{{/* The size of the claim template named data in a list of them; empty if there is none. */}}
{{- define "quorate.dataSize" -}}
{{- range . }}{{ if eq .metadata.name "data" }}{{ .spec.resources.requests.storage }}{{ end }}{{ end -}}
{{- end -}}

{{/* The size of the data volume. Kubernetes forbids changing it in a StatefulSet, so a larger size that
     `kubectl quorate resize` has set is kept. */}}
{{- define "quorate.volumeSize" -}}
{{- $space := .Release.Namespace -}}
{{- $name := include "quorate.name" . -}}
{{- $persistence := .Values.controlPlane.statefulSet.persistence -}}
{{- $size := include "quorate.dataSize" $persistence.volumeClaimTemplates | default $persistence.volumeClaim.size -}}
{{- with include "quorate.dataSize" ((lookup "apps/v1" "StatefulSet" $space $name).spec).volumeClaimTemplates -}}
{{- $growth := sub (include "quorate.bytes" $size) (include "quorate.bytes" .) -}}
{{- if gt $growth 0 -}}
{{- fail (printf "controlPlane.statefulSet.persistence: Helm cannot enlarge the volumes from %s to %v; run this first: kubectl quorate resize %s --namespace %s --storage %v" . $size $name $space $size) -}}
{{- else if lt $growth 0 -}}
{{- $size = . -}}
{{- end -}}
{{- end -}}
{{- $size -}}
{{- end -}}

{{/* The claim named data, from a volumeClaim of the values. */}}
{{- define "quorate.claim" -}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: data
  spec:
    accessModes:
      {{- toYaml .accessModes | nindent 6 }}
    {{- with .storageClass }}
    storageClassName: {{ . }}
    {{- end }}
    resources:
      requests:
        storage: {{ .size }}
{{- end -}}

{{/* Claim templates of the values. The API server adds these two fields, which GitOps tools would take for drift. */}}
{{- define "quorate.claims" -}}
{{- $templates := deepCopy . -}}
{{- range $templates }}{{ $_ := merge . (dict "apiVersion" "v1" "kind" "PersistentVolumeClaim") }}{{ end -}}
{{- toYaml $templates -}}
{{- end -}}

{{/* Where pods may run: by default, replicas prefer different nodes and zones but do not require them. */}}
{{- define "quorate.scheduling" -}}
{{- with .scheduling.priorityClassName -}}
priorityClassName: {{ . }}
{{ end -}}
{{- with .scheduling.nodeSelector -}}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{ end -}}
{{- with .scheduling.tolerations -}}
tolerations:
  {{- toYaml . | nindent 2 }}
{{ end -}}
affinity:
  {{- with .scheduling.affinity }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- .selector | nindent 14 }}
  {{- end }}
topologySpreadConstraints:
  {{- with .scheduling.topologySpreadConstraints }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        {{- .selector | nindent 8 }}
  {{- end }}
{{- end -}}

{{/* Pods that may call etcd, as peers of a NetworkPolicy: those of this namespace that have the label, and
     vCluster's control plane and its pod for snapshots. Pods from inside of a virtual cluster may copy each label, but
     cannot get rid of vCluster's mark. */}}
{{- define "quorate.clientPeers" -}}
{{- $peers := list (dict (printf "%s-client" (include "quorate.name" .)) "true") -}}
{{- if not .Owner }}{{ $peers = concat $peers (list (dict "app" "vcluster") (dict "app" "vcluster-snapshot")) }}{{ end -}}
{{- range $peers -}}
- podSelector:
    matchLabels:
      {{ toYaml . }}
    matchExpressions:
      - {key: vcluster.loft.sh/managed-by, operator: DoesNotExist}
{{ end -}}
{{- end -}}

{{/* "true" when the platform gives each pod its user id, and refuses any other. */}}
{{- define "quorate.userIsAssigned" -}}
{{- $wanted := toString .Values.quorate.userIsAssigned -}}
{{- if or (eq $wanted "true") (and (ne $wanted "false") (.Capabilities.APIVersions.Has "security.openshift.io/v1")) -}}true{{- end -}}
{{- end -}}

{{/* The restricted profile, with what the values add to it. Takes a list: the root, and those values. */}}
{{- define "quorate.podSecurity" -}}
{{- $profile := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{- if not (include "quorate.userIsAssigned" (first .)) -}}
{{- $_ := merge $profile (dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532) -}}
{{- end -}}
{{- toYaml (mergeOverwrite $profile (last .)) -}}
{{- end -}}

{{/* The rule of a NetworkPolicy for DNS. A policy sees the port of the server's pod, which is 5353 on OpenShift. */}}
{{- define "quorate.egressToDns" -}}
- ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
{{- end -}}

{{/* The same for the API server, whose address a policy cannot name. 16443 is the port of MicroK8s. */}}
{{- define "quorate.egressToApi" -}}
- ports: [{port: 443}, {port: 6443}, {port: 8443}, {port: 16443}]
{{- end -}}

{{- define "quorate.containerSecurity" -}}
{{- toYaml (mergeOverwrite (dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true
    "capabilities" (dict "drop" (list "ALL"))) .) -}}
{{- end -}}

{{/* quorate.etcd. A release that was chosen with --set must not be lost with the next values file: the agents
     would refuse an older etcd, but only after a pod has stopped. */}}
{{- define "quorate.etcdChoice" -}}
{{- $running := (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-config" (include "quorate.name" .))).data | default dict -}}
{{- $before := dig "quorate" "etcd" "" (index $running "vcluster.yaml" | default "{}" | fromYaml) | toString -}}
{{- if and (not .Values.quorate.etcd) (regexMatch "^3\\.[0-9]+$" $before) -}}
{{- fail (printf "quorate.etcd: not set, so this upgrade would change etcd from %[1]s to the default of the image; add quorate: {etcd: \"%[1]s\"} to your values" $before) -}}
{{- end -}}
{{- .Values.quorate.etcd -}}
{{- end -}}

{{/* What the agent reads as /etc/quorate/vcluster.yaml: the values that concern it. */}}
{{- define "quorate.config" -}}
{{- $set := .Values.controlPlane.statefulSet -}}
{{- $config := dict
    "controlPlane" (dict
      "backingStore" (dict "etcd" (dict "embedded" (merge (dict "enabled" true) .Values.controlPlane.backingStore.etcd.embedded)))
      "statefulSet" (dict
        "highAvailability" (dict "replicas" (include "quorate.replicas" . | int64))
        "scheduling" (dict "podManagementPolicy" $set.scheduling.podManagementPolicy)
        "persistence" (dict "volumeClaim" (dict "enabled" (eq (include "quorate.claimed" .) "true")))))
    "quorate" (dict
      "settings" .Values.quorate.settings
      "etcd" (include "quorate.etcdChoice" .)) -}}
{{- toYaml $config -}}
{{- end -}}

{{/* Changes when the agents must read their file again. Replicas are not part of it: the agents see them
     in the StatefulSet, and scaling restarts no pod. The agents read `repairs` and `leader_site` again
     while they run. */}}
{{- define "quorate.configHash" -}}
{{- $config := include "quorate.config" . | fromYaml -}}
{{- $_ := unset $config.controlPlane.statefulSet "highAvailability" -}}
{{- with $config.quorate.settings }}{{ $_ = unset . "repairs" }}{{ $_ = unset . "leader_site" }}{{ end -}}
{{- toYaml $config | sha256sum | trunc 16 -}}
{{- end -}}

{{/* A probe of vCluster's values: enabled, and the numbers that are set. */}}
{{- define "quorate.probe" -}}
httpGet:
  path: {{ .path }}
  port: metrics
{{- range $key := list "initialDelaySeconds" "periodSeconds" "timeoutSeconds" "failureThreshold" }}
{{- with index $.probe $key }}
{{ $key }}: {{ int64 . }}
{{- end }}
{{- end }}
{{- end -}}
