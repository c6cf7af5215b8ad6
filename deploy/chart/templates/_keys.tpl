{{/* Refuses keys that neither Quorate nor vCluster has, and suggests the right one. Deeper sections are checked by
     values.schema.json. */}}
{{- define "quorate.refuseUnknown" -}}
{{- $set := "controlPlane.statefulSet" -}}
{{- $probe := "enabled failureThreshold initialDelaySeconds periodSeconds timeoutSeconds" -}}
{{- $sections := dict
    "" `controlPlane deletion deploy enabled experimental exportKubeConfig external fullnameOverride global integrations
        logging networking platform plugin plugins policies privateNodes pro quorate rbac serviceCIDR sleep sleepMode snapshots sync telemetry`
    "controlPlane." `advanced backingStore coredns distro endpoint hostPathMapper ingress proxy service serviceMonitor
        standalone statefulSet tlsRoute`
    "controlPlane.statefulSet." `annotations args command dnsConfig dnsPolicy enableServiceLinks env highAvailability
        hostAliases image imagePullPolicy initContainers labels persistence pods probes resources runtimeClassName
        scheduling security sidecarContainers workingDir`
    "controlPlane.statefulSet.pods." "annotations labels"
    "controlPlane.statefulSet.probes." "livenessProbe readinessProbe startupProbe"
    "controlPlane.statefulSet.probes.livenessProbe." $probe
    "controlPlane.statefulSet.probes.readinessProbe." $probe
    "controlPlane.statefulSet.probes.startupProbe." $probe
    "controlPlane.statefulSet.resources." "limits requests"
    "policies." "centralAdmission limitRange networkPolicy podSecurityStandard resourceQuota"
    "quorate." `admissionPolicy backup beginFrom clients controlPlane deployedEtcd etcd gatewayClients image initContainers monitoring
        podDisruptionBudget settings terminationGracePeriodSeconds userIsAssigned` -}}
{{- /* Names from other charts, and keys that end up at the wrong level. */ -}}
{{- $meant := dict
    "affinity" (printf "%s.scheduling.affinity" $set)
    "backingStore" "controlPlane.backingStore"
    "backup" "quorate.backup"
    "clients" "quorate.clients"
    "containerSecurityContext" (printf "%s.security.containerSecurityContext" $set)
    "env" (printf "%s.env" $set)
    "extraArgs" "controlPlane.backingStore.etcd.embedded.extraArgs"
    "extraEnvVars" (printf "%s.env" $set)
    "highAvailability" (printf "%s.highAvailability" $set)
    "image" "quorate.image"
    "imagePullSecrets" "quorate.image.pullSecrets"
    "initContainers" "quorate.initContainers"
    "metrics" "quorate.monitoring"
    "monitoring" "quorate.monitoring"
    "networkPolicy" "policies.networkPolicy"
    "nodeSelector" (printf "%s.scheduling.nodeSelector" $set)
    "pdb" "quorate.podDisruptionBudget"
    "persistence" (printf "%s.persistence.volumeClaim" $set)
    "podAnnotations" (printf "%s.pods.annotations" $set)
    "podDisruptionBudget" "quorate.podDisruptionBudget"
    "podLabels" (printf "%s.pods.labels" $set)
    "podManagementPolicy" (printf "%s.scheduling.podManagementPolicy" $set)
    "podSecurityContext" (printf "%s.security.podSecurityContext" $set)
    "priorityClassName" (printf "%s.scheduling.priorityClassName" $set)
    "replicaCount" (printf "%s.highAvailability.replicas" $set)
    "replicas" (printf "%s.highAvailability.replicas" $set)
    "resources" (printf "%s.resources" $set)
    "securityContext" (printf "%s.security.containerSecurityContext" $set)
    "serviceMonitor" "quorate.monitoring.serviceMonitor"
    "settings" "quorate.settings"
    "statefulSet" $set
    "storageClass" (printf "%s.persistence.volumeClaim.storageClass" $set)
    "tolerations" (printf "%s.scheduling.tolerations" $set)
    "topologySpreadConstraints" (printf "%s.scheduling.topologySpreadConstraints" $set) -}}
{{- range $path, $words := $sections -}}
{{- $known := regexSplit `\s+` $words -1 -}}
{{- $section := $.Values -}}
{{- range compact (splitList "." $path) }}{{ $section = index $section . | default dict }}{{ end -}}
{{- range $key, $_ := $section -}}
{{- if not (has $key $known) -}}
{{- $similar := list -}}
{{- range $known -}}
{{- if eq (lower . | trunc 3) (lower $key | trunc 3) }}{{ $similar = append $similar (print $path .) }}{{ end -}}
{{- end -}}
{{- with get $meant $key | default (join " or " $similar) -}}
{{- fail (printf "%s%s: unknown value; did you mean %s?" $path $key .) -}}
{{- end -}}
{{- fail (printf "%s%s: unknown value; remove it, or use one of: %s" $path $key (join ", " $known)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
