{{- /* Prints values for vCluster's own chart. They add the container of _agent.tpl to vCluster's pods, as a sidecar
  that starts before vCluster's container and ends after it. adapters/places/pod/vcluster.hpp is the agent's side.

  Helm merges mappings but replaces lists, so each list that is printed also has the owner's items. */ -}}
{{- include "quorate.refuseFormer" . -}}
{{- include "quorate.refuseUnknown" . -}}
{{- include "vcluster.refuseValues" . -}}
{{- $agent := dict "Values" (include "vcluster.agentValues" . | fromJson) "InVCluster" true "Chart" .Chart
      "Release" (dict "Name" "" "Namespace" "$(POD_NAMESPACE)") "Template" .Template "Capabilities" .Capabilities -}}
{{- include "quorate.checkBackup" (merge (dict "Values" (dict "controlPlane" (dict "statefulSet" (dict "persistence"
      (pick (((.Values.controlPlane).statefulSet).persistence | default dict) "addVolumes" "addVolumeMounts"))))) $agent) -}}
{{- $owners := (.Values.controlPlane).statefulSet | default dict -}}
{{- $prefix := "quorate-agent-" -}}
{{- $labels := dict "app.kubernetes.io/name" "quorate" "app.kubernetes.io/component" "agent" -}}
{{- $external := include "quorate.migrates" $agent | empty | ternary "" (include "vcluster.externalEtcd" .) | fromYaml -}}
{{- $database := include "quorate.migrates" $agent | empty | ternary "" (include "vcluster.externalDatabase" .) | fromYaml -}}
{{- /* vCluster's container has the token of the account, and so has the agent's without a volume. */ -}}
{{- $unneeded := empty (or $external $database) | ternary (list "account") (list "account" "deployed-etcd") -}}

{{- /* No values file can add a ConfigMap, so the agent's files are annotations of the pods. */ -}}
{{- $annotations := dict -}}
{{- $files := list -}}
{{- range $file, $text := include "quorate.configFiles" $agent | fromYaml -}}
{{- $key := print "quorate/file." $file -}}
{{- $_ := set $annotations $key $text -}}
{{- $files = append $files (dict "path" $file "fieldRef" (dict "fieldPath" (printf "metadata.annotations['%s']" $key))) -}}
{{- end -}}

{{- $volumes := list -}}
{{- range ($owners.persistence).addVolumes }}{{ if not (hasPrefix $prefix .name) }}{{ $volumes = append $volumes . }}{{ end }}{{ end -}}
{{- /* vCluster's chart renders addVolumes as a template. */ -}}
{{- range include "quorate.volumes" $agent | replace "$(VCLUSTER_NAME)-certs" `"{{ .Release.Name }}-certs"` | fromYamlArray -}}
{{- $volume := eq .name "config" | ternary (dict "downwardAPI" (dict "items" $files)) . -}}
{{- if not (has .name $unneeded) }}{{ $volumes = append $volumes (merge (dict "name" (print $prefix .name)) $volume) }}{{ end -}}
{{- end -}}

{{- /* The emptyDirs of vCluster's chart hold programs, logs and copies of Secrets [vCluster v0.36.1 statefulset.yaml]. */ -}}
{{- $dataless := list "binaries" "certs" "helm-cache" "plugins" "tmp" "vcluster-logs" -}}
{{- range $volumes }}{{ if and (hasPrefix $prefix .name) (hasKey . "emptyDir") }}{{ $dataless = append $dataless .name }}{{ end }}{{ end -}}
{{- $ownersAnnotations := ($owners.pods).annotations | default dict -}}
{{- $_ := merge $annotations (include "quorate.nativeProxies" $ownersAnnotations | fromYaml)
      (pick (include "quorate.evictable" (list $ownersAnnotations $dataless) | fromYaml) "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes") -}}

{{- $container := include "quorate.container" $agent | fromYamlArray | first -}}
{{- /* vCluster has its own files in /data/pki and /data/etcd, so the agent's /data is a folder of the volume. */ -}}
{{- $mounts := list (dict "name" "data" "mountPath" "/data" "subPath" "quorate") (dict "name" "data" "mountPath" "/run/vcluster-data") -}}
{{- range $container.volumeMounts -}}
{{- if not (has .name (append $unneeded "data")) }}{{ $mounts = append $mounts (merge (dict "name" (print $prefix .name)) .) }}{{ end -}}
{{- end -}}
{{- $env := list
      (dict "name" "VCLUSTER_NAME" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.labels['release']")))
      (dict "name" "QUORATE_VCLUSTER_DATA" "value" "/run/vcluster-data") -}}
{{- range $container.env -}}
{{- if and $external (eq .name "QUORATE_DEPLOYED_ETCD") }}{{ $_ := set . "value" (print "https://" (trimPrefix "https://" $external.endpoint)) }}{{ end -}}
{{- if not (and $database (eq .name "QUORATE_DEPLOYED_ETCD")) }}{{ $env = append $env . }}{{ end -}}
{{- end -}}
{{- /* The address of the database has its password, so the agent reads the address from vCluster's own Secret. */ -}}
{{- if $database -}}
{{- $mounts = append $mounts (dict "name" "vcluster-config" "mountPath" "/run/vcluster-config" "readOnly" true) -}}
{{- $env = append $env (dict "name" "QUORATE_DATABASE_VALUES" "value" "/run/vcluster-config/config.yaml") -}}
{{- end -}}
{{- /* The owner's mounts hold a shared store, a key, or the certificates of the former etcd. Those go below another
       folder, because their usual place is /etc/quorate. */ -}}
{{- $formerFiles := list -}}
{{- if $external -}}
{{- range $variable, $value := dict "CA" "caFile" "CERT" "certFile" "KEY" "keyFile" -}}
{{- $file := get ($external.tls | default dict) $value -}}
{{- $isMounted := false -}}
{{- range ($owners.persistence).addVolumeMounts -}}
{{- if hasPrefix (printf "%s/" (trimSuffix "/" .mountPath)) (print $file "/") }}{{ $isMounted = true }}{{ $formerFiles = append $formerFiles .mountPath }}{{ end -}}
{{- end -}}
{{- if not $isMounted -}}
{{- fail (printf "controlPlane.backingStore.etcd.external.tls.%s: %q is in none of controlPlane.statefulSet.persistence.addVolumeMounts, so the agent cannot read it; mount it there" $value $file) -}}
{{- end -}}
{{- $env = append $env (dict "name" (print "QUORATE_DEPLOYED_" $variable) "value" (print "/run/deployed-etcd" $file)) -}}
{{- end -}}
{{- end -}}
{{- range ($owners.persistence).addVolumeMounts -}}
{{- if has .mountPath $formerFiles -}}
{{- $mounts = append $mounts (merge (dict "mountPath" (print "/run/deployed-etcd" .mountPath)) .) -}}
{{- else if not (regexMatch "^/(data|tmp|etc/quorate|run/quorate)(/|$)" .mountPath) -}}
{{- $mounts = append $mounts . -}}
{{- end -}}
{{- end -}}
{{- range $value, $file := pick $database "caFile" "certFile" "keyFile" -}}
{{- $isMounted := empty $file -}}
{{- range ($owners.persistence).addVolumeMounts -}}
{{- if and (has . $mounts) (hasPrefix (printf "%s/" (trimSuffix "/" .mountPath)) (print $file "/")) }}{{ $isMounted = true }}{{ end -}}
{{- end -}}
{{- if not $isMounted -}}
{{- fail (printf "controlPlane.backingStore.database.external.%s: the agent cannot read %q; mount it with controlPlane.statefulSet.persistence.addVolumeMounts, outside of /data, /tmp and /etc/quorate" $value $file) -}}
{{- end -}}
{{- end -}}
{{- /* The user of vCluster's container, which reads the client certificate and owns the SQLite file. vCluster's
       default is root, and null leaves the choice to the pod or the platform. */ -}}
{{- $user := pick (($owners.security).containerSecurityContext | default dict) "runAsUser" "runAsGroup" "runAsNonRoot" "seccompProfile" -}}
{{- range list "runAsUser" "runAsGroup" -}}
{{- if not (or (hasKey $user .) (include "quorate.userIsAssigned" $agent)) }}{{ $_ := set $user . 0 }}{{ end -}}
{{- end -}}
{{- range $key, $value := $user }}{{ if kindIs "invalid" $value }}{{ $_ := unset $user $key }}{{ end }}{{ end -}}
{{- $_ := merge $container.securityContext $user -}}
{{- $_ = set $container "env" $env -}}
{{- $_ = set $container "volumeMounts" $mounts -}}
{{- $_ = set $container "restartPolicy" "Always" -}}
{{- $containers := list -}}
{{- range $owners.initContainers }}{{ if ne .name "quorate" }}{{ $containers = append $containers . }}{{ end }}{{ end -}}

{{- $scheduling := dict "podManagementPolicy" "Parallel" -}}
{{- $spread := include "quorate.scheduling" (dict "scheduling" dict "selector" (toYaml (merge (dict "app" "vcluster") $labels))) | fromYaml -}}
{{- range $key, $value := $spread }}{{ $_ := set $scheduling $key (get ($owners.scheduling | default dict) $key | default $value) }}{{ end -}}

{{- $advanced := dict "headlessService" (dict "labels" (pick $labels "app.kubernetes.io/name")) -}}
{{- if $agent.Values.quorate.podDisruptionBudget.enabled -}}
{{- /* A pod is not ready while vCluster's container fails, whatever etcd does. By default such pods block each drain. */ -}}
{{- $policy := (((.Values.controlPlane).advanced).podDisruptionBudget).unhealthyPodEvictionPolicy | default "AlwaysAllow" -}}
{{- $_ := set $advanced "podDisruptionBudget" (dict "enabled" true "maxUnavailable" 1 "unhealthyPodEvictionPolicy" $policy) -}}
{{- end -}}
{{- with $agent.Values.quorate.image.pullSecrets -}}
{{- $secrets := ((($.Values.controlPlane).advanced).serviceAccount).imagePullSecrets | default list -}}
{{- range . }}{{ $secrets = append $secrets (dict "name" .) }}{{ end -}}
{{- $_ := set $advanced "serviceAccount" (dict "imagePullSecrets" (uniq $secrets)) -}}
{{- end -}}

{{- /* vCluster's Role has the Lease only with several replicas, and the pods' status only with shared nodes. */ -}}
{{- $rulesKey := ((.Values.rbac).role).overwriteRules | empty | ternary "extraRules" "overwriteRules" -}}
{{- $rules := concat (get ((.Values.rbac).role | default dict) $rulesKey | default list) (list
      (dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "verbs" (list "create" "get" "update"))
      (dict "apiGroups" (list "") "resources" (list "pods/status") "verbs" (list "patch"))) -}}
{{- $pki := "/data/quorate/pki/etcd" -}}
{{- $off := dict "enabled" false -}}
{{- $databases := dict "embedded" $off -}}
{{- if include "vcluster.externalDatabase" . }}{{ $_ := set $databases "external" $off }}{{ end -}}
{{- $replicas := include "quorate.replicas" $agent | int64 -}}
# Values for vCluster's own chart that run etcd and Quorate's agent in its pods. Give this file last:
#
#   vcluster create NAME --values quorate.yaml
#
# `helm template` of the chart quorate-vcluster has written it. See docs/kubernetes/vcluster.md.
{{- if and (gt $replicas 0) (lt $replicas 3) }}
#
# With fewer than three replicas, each change of the values stops writes until the pods are back. So does the scale-down.
{{- end }}
{{ dict
    "rbac" (dict "role" (dict $rulesKey (uniq $rules)))
    "controlPlane" (dict
      "advanced" $advanced
      "backingStore" (dict
        "database" $databases
        "etcd" (dict "deploy" $off "external" (dict "enabled" true "endpoint" "127.0.0.1:2379" "tls"
          (dict "caFile" (print $pki "/ca.crt") "certFile" (print $pki "/client.crt") "keyFile" (print $pki "/client.key")))))
      "statefulSet" (dict
        "highAvailability" (dict "replicas" $replicas)
        "labels" $labels
        "pods" (dict "labels" $labels "annotations" $annotations)
        "scheduling" $scheduling
        "persistence" (dict "addVolumes" $volumes "volumeClaim" (dict "enabled" true "size" (include "quorate.volumeSize" $agent)))
        "initContainers" (append $containers $container)))
  | toYaml }}
