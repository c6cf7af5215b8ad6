{{/* What this chart makes of its input: the owner's vcluster.yaml, if there is one, and the section `quorate`. It has
     no values.yaml, so .Values has only what the owner has set. */}}

{{/* The owner's external etcd; empty if there is none, or if the input is an earlier output of this chart. */}}
{{- define "vcluster.externalEtcd" -}}
{{- $external := (((.Values.controlPlane).backingStore).etcd).external | default dict -}}
{{- if and $external.enabled (ne (toString ($external.tls).caFile) "/data/quorate/pki/etcd/ca.crt") -}}
{{- toYaml $external -}}
{{- end -}}
{{- end -}}

{{/* The owner's PostgreSQL or MySQL; empty if there is none. */}}
{{- define "vcluster.externalDatabase" -}}
{{- with (((.Values.controlPlane).backingStore).database).external }}{{ if .enabled }}{{ toYaml . }}{{ end }}{{ end -}}
{{- end -}}

{{/* Fails for values that cannot work in vCluster's pods, or that would leave data behind. */}}
{{- define "vcluster.refuseValues" -}}
{{- $stores := (.Values.controlPlane).backingStore | default dict -}}
{{- $set := (.Values.controlPlane).statefulSet | default dict -}}
{{- $quorate := .Values.quorate | default dict -}}
{{- $external := include "vcluster.externalEtcd" . | fromYaml -}}
{{- $migrate := "controlPlane.backingStore.etcd.embedded.migrateFromDeployedEtcd" -}}
{{- $former := ternary "etcd.external" (ternary "etcd.deploy" "" (true | and (($stores.etcd).deploy).enabled | eq true)) (not (empty $external)) -}}
{{- $database := include "vcluster.externalDatabase" . | fromYaml -}}
{{- if $database }}{{ $former = "database.external" }}{{ end -}}
{{- if (($stores.etcd).embedded).enabled -}}
{{- fail "controlPlane.backingStore.etcd.embedded.enabled: true selects vCluster's own embedded etcd, whose data Quorate would not see; remove it for a new virtual cluster, or restore a snapshot of that etcd with quorate.beginFrom" -}}
{{- else if (($stores.database).embedded).dataSource -}}
{{- fail "controlPlane.backingStore.database.embedded.dataSource: the pods take over only /data/state.db, and this database would be left behind; for PostgreSQL or MySQL, move the value to database.external, and see docs/kubernetes/vcluster.md#move-in" -}}
{{- else if (($stores.etcd).embedded).migrateFromDeployedEtcd -}}
{{- if not $former -}}
{{- fail (printf "%s: true, but the values name no etcd to copy; add --values with the vcluster.yaml that enables etcd.deploy, etcd.external or database.external" $migrate) -}}
{{- else if and $database (or $database.identityProvider (not (regexMatch "^(postgres|postgresql|mysql)://" (toString $database.dataSource)))) -}}
{{- fail "controlPlane.backingStore.database.external.dataSource: the agent needs the whole address with the password, and uses no connector or identityProvider; set postgres://USER:PASSWORD@HOST/DATABASE or mysql://USER:PASSWORD@tcp(HOST:3306)/DATABASE" -}}
{{- end -}}
{{- else if and $former (not ($quorate.deployedEtcd).abandoned) -}}
{{- fail (printf "controlPlane.backingStore.%s.enabled: the data is in that store, and the etcd in the pods would start empty; add --set %s=true to copy all of its data and end all writes to it, or --set quorate.deployedEtcd.abandoned=true to start without it" $former $migrate) -}}
{{- end -}}
{{- if eq (toString (($set.persistence).volumeClaim).enabled) "false" | and (not ($set.persistence).volumeClaimTemplates) -}}
{{- fail "controlPlane.statefulSet.persistence.volumeClaim.enabled: false makes a Deployment, whose pods lose their data; set it to true" -}}
{{- else if ($set.persistence).dataVolume -}}
{{- fail "controlPlane.statefulSet.persistence.dataVolume: each pod needs a claim of its own; remove this value" -}}
{{- else if eq (toString ($set.scheduling).podManagementPolicy) "OrderedReady" -}}
{{- fail "controlPlane.statefulSet.scheduling.podManagementPolicy: with OrderedReady the first pod would wait for a quorum, and the others for that pod; set Parallel, and if the StatefulSet exists, first delete it with --cascade=orphan" -}}
{{- end -}}
{{- range $path, $instead := dict
      "admissionPolicy" "vCluster's account may write every object of its namespace"
      "backup.volumeClaim" "use an object store, or a volume that all pods share"
      "controlPlane" "vCluster runs the control plane"
      "initContainers" "use controlPlane.statefulSet.initContainers"
      "monitoring" "see docs/kubernetes/vcluster.md#monitoring"
      "terminationGracePeriodSeconds" "vCluster's chart fixes it at 15 s" -}}
{{- $value := $quorate -}}
{{- range splitList "." $path }}{{ $value = get ($value | default dict) . }}{{ end -}}
{{- if $value }}{{ fail (printf "quorate.%s: has no effect in vCluster's pods; remove it: %s" $path $instead) }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* The values with which Quorate's own chart would make the same container. */}}
{{- define "vcluster.agentValues" -}}
{{- $given := .Values | toJson | fromJson -}}
{{- $set := ($given.controlPlane).statefulSet | default dict -}}
{{- $etcd := (($given.controlPlane).backingStore).etcd | default dict -}}
{{- $embedded := merge (dict "enabled" true) (omit ($etcd.embedded | default dict) "enabled") -}}
{{- $persistence := pick ($set.persistence | default dict) "volumeClaim" "volumeClaimTemplates" -}}
{{- $replicas := hasKey ($set.highAvailability | default dict) "replicas" | ternary ($set.highAvailability).replicas 3 -}}
{{- $defaults := .Files.Get "defaults.yaml" | fromYaml -}}
{{- with (($given.controlPlane).advanced).defaultImageRegistry -}}
{{- $_ := set $defaults.quorate.image "registry" (trimSuffix "/" .) -}}
{{- end -}}
{{- mergeOverwrite $defaults (dict
      "quorate" ($given.quorate | default dict)
      "controlPlane" (dict
        "backingStore" (dict "etcd" (dict "embedded" $embedded "deploy" (omit ($etcd.deploy | default dict) "enabled")))
        "statefulSet" (merge (dict "persistence" $persistence "highAvailability" (dict "replicas" $replicas)) (pick $set "resources" "env"))))
    | toJson -}}
{{- end -}}
