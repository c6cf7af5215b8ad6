{{- /* A store of the values, with NAMESPACE/NAME in place of {cluster}. Takes a list: the root, and the store. One
       quorate.yaml serves many virtual clusters, so there the agent does that (adapters/kube/vcluster.hpp). */}}
{{- define "quorate.ownStore" -}}
{{- $root := first . }}
{{- $store := last . | default "" | toString }}
{{- with replace "{cluster}" "" $store | regexFind `(?i)\{ *(cluster|name|namespace|release) *\}` }}
{{- fail (printf "%s: a store cannot have %s, so all clusters would share it; write {cluster}, which stands for NAMESPACE/NAME" $store .) }}
{{- end }}
{{- if $root.InVCluster }}{{ $store }}
{{- else }}{{ replace "{cluster}" (printf "%s/%s" $root.Release.Namespace (include "quorate.name" $root)) $store }}
{{- end }}
{{- end }}

{{- /* quorate.backup; without a schedule there, what vCluster's snapshots.auto asks for. */}}
{{- define "quorate.backup" -}}
{{- $backup := deepCopy .Values.quorate.backup }}
{{- $auto := dig "auto" dict (.Values.snapshots | default dict) }}
{{- if and $auto.schedule (not $backup.schedule) (not $backup.continuous) }}
{{- $type := dig "storage" "type" "" $auto }}
{{- if ne $type "s3" }}
{{- fail (printf "snapshots.auto.storage.type: %s: only s3 is supported here; to back up to a volume, use quorate.backup" ($type | default "none")) }}
{{- end }}
{{- $credential := dig "storage" "s3" "credential" dict $auto }}
{{- if ne ($credential.secretNamespace | default .Release.Namespace) .Release.Namespace }}
{{- fail (printf "snapshots.auto.storage.s3.credential.secretNamespace: %s: the Secret must be in namespace %s" $credential.secretNamespace .Release.Namespace) }}
{{- end }}
{{- $keep := list }}
{{- with dig "retention" "maxSnapshots" 0 $auto }}{{ $keep = append $keep (printf "last=%d" (int64 .)) }}{{ end }}
{{- with dig "retention" "period" 0 $auto }}{{ $keep = append $keep (printf "within=%dd" (int64 .)) }}{{ end }}
{{- $backup = mergeOverwrite $backup (dict "schedule" $auto.schedule "timeZone" ($auto.timezone | default "")
      "store" (dig "storage" "s3" "url" "" $auto) "credentials" ($credential.secretName | default "") "keep" (join "," $keep)) }}
{{- end }}
{{- range $one := compact (list $backup $backup.second) }}{{ $_ := set $one "store" (include "quorate.ownStore" (list $ $one.store)) }}{{ end }}
{{- /* Earlier charts had the default `withIdentity: false` and no withoutIdentity, and --reuse-values keeps those
       defaults. Only beside the newer default is `false` the word of a person. */}}
{{- $isUnwanted := or $backup.withoutIdentity (and (hasKey $backup "withoutIdentity") (eq (toString $backup.withIdentity) "false")) }}
{{- /* The pod for volumeClaim never gets the CA's key, and clients of the chart etcd trust their owner's CA. */}}
{{- $isDefault := and (or $backup.schedule $backup.continuous) (without $backup.encryptTo "none") (not $backup.volumeClaim) (not .Owner) }}
{{- $_ := set $backup "withoutIdentity" (not (empty $isUnwanted)) }}
{{- $_ = set $backup "withIdentity" (and (not $isUnwanted) (not (empty (or $backup.withIdentity $isDefault)))) }}
{{- toYaml $backup }}
{{- end }}

{{- /* The settings of the backup that runs now, as JSON. `helm template`, and so Argo CD, sees none. */}}
{{- define "quorate.runningBackup" -}}
{{- $config := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-config" (include "quorate.name" .)) }}
{{- index ($config.data | default dict) "backup.json" | default "{}" }}
{{- end }}

{{- /* "true" when the store is on a claim of its own, which a pod of its own mounts. */}}
{{- define "quorate.backupPod" -}}
{{- $backup := include "quorate.backup" . | fromYaml }}
{{- if and (or $backup.schedule $backup.continuous) $backup.volumeClaim (hasPrefix "file://" $backup.store) }}true{{ end }}
{{- end }}

{{- define "quorate.backupSelector" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/component: backup
release: {{ include "quorate.name" . }}
{{ include "quorate.name" . }}-backup: "true"
{{- end }}

{{- /* "true" when a volume is mounted at .directory. Fails if each pod has that volume by itself. */}}
{{- define "quorate.sharedMount" -}}
{{- $mounted := false }}
{{- $persistence := .Values.controlPlane.statefulSet.persistence }}
{{- range $persistence.addVolumeMounts }}
{{- if hasPrefix (printf "%s/" (trimSuffix "/" .mountPath)) $.directory }}{{ $mounted = .name | default true }}{{ end }}
{{- end }}
{{- $ofEachPod := list }}
{{- range $persistence.addVolumes }}{{ if or (hasKey . "emptyDir") (hasKey . "ephemeral") }}{{ $ofEachPod = append $ofEachPod .name }}{{ end }}{{ end }}
{{- range $persistence.volumeClaimTemplates }}{{ $ofEachPod = append $ofEachPod (.metadata).name }}{{ end }}
{{- if and (has $mounted $ofEachPod) (gt (int (.Values.controlPlane.statefulSet.highAvailability).replicas) 1) }}
{{- fail (printf "%s: each pod has a volume %s of its own, so the backup would be scattered over the pods; mount a volume that all replicas share, or use a remote store such as s3://bucket/prefix" .key $mounted) }}
{{- end }}
{{- if $mounted }}true{{ end }}
{{- end }}

{{- /* quorate.backup.second, with what it takes from the first backup. Empty without a store. */}}
{{- define "quorate.secondBackup" -}}
{{- $first := include "quorate.backup" . | fromYaml }}
{{- $second := $first.second | default dict }}
{{- if $second.store }}
{{- $keys := $second.encryptTo | default (without $first.encryptTo "none") }}
{{- $hasIdentity := and (without $keys "none") (not $first.withoutIdentity) (or $first.withIdentity (not .Owner)) }}
{{- toYaml (dict "store" $second.store "credentials" ($second.credentials | default "") "env" ($second.env | default list)
      "keep" ($second.keep | default $first.keep) "drill" ($second.drill | default "") "encryptTo" $keys
      "continuous" $first.continuous "schedule" $first.schedule "timeZone" $first.timeZone "secrets" $first.secrets
      "withIdentity" (not (empty $hasIdentity))) }}
{{- end }}
{{- end }}

{{- define "quorate.checkSecondBackup" -}}
{{- $first := include "quorate.backup" . | fromYaml }}
{{- with include "quorate.secondBackup" . | fromYaml }}
{{- $directory := printf "%s/" (trimSuffix "/" (trimPrefix "file://" .store)) }}
{{- if not (or .schedule .continuous) }}
{{- fail "quorate.backup.second: needs a first backup; set quorate.backup.store and continuous: true, or remove second" }}
{{- end }}
{{- if eq $directory (printf "%s/" (trimSuffix "/" (trimPrefix "file://" $first.store))) }}
{{- fail "quorate.backup.second.store: is the store of the first backup; name another one" }}
{{- end }}
{{- if regexMatch "^(s3|oci)://([^/]*@|[^/]*:[^/0-9].*@|.*\\?)" .store }}
{{- fail "quorate.backup.second.store: contains a user name, a password or parameters; put credentials in the Secret that quorate.backup.second.credentials names" }}
{{- end }}
{{- if regexMatch "^(s3://|oci://|rclone:)" .store }}
{{- if not .encryptTo }}
{{- fail (printf "quorate.backup.second.encryptTo: %s would get every key and Secret in plain text; set a public key of age, or accept that with --set quorate.backup.second.encryptTo={none}" .store) }}
{{- end }}
{{- else if not (include "quorate.sharedMount" (dict "Values" $.Values "directory" $directory "key" "quorate.backup.second.store")) }}
{{- fail "quorate.backup.second.store: must be s3://, oci://, rclone:, or file:// on a volume that all replicas share; mount one with controlPlane.statefulSet.persistence.addVolumes and addVolumeMounts" }}
{{- end }}
{{- if and .drill (not .continuous) }}
{{- fail "quorate.backup.second.drill: needs quorate.backup.continuous: true; set that, or remove drill" }}
{{- end }}
{{- range .env }}
{{- if hasKey . "valueFrom" }}
{{- fail (printf "quorate.backup.second.env: %s has valueFrom; give it a value, or make it a key of the Secret that quorate.backup.second.credentials names" .name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "quorate.checkBackup" -}}
{{- include "quorate.checkSecondBackup" . }}
{{- $backup := include "quorate.backup" . | fromYaml }}
{{- if and $backup.secrets (not (or $backup.withIdentity $backup.withoutIdentity .Values.quorate.beginFrom.identity)) }}
{{- fail "quorate.backup.secrets: are stored only together with the CA; set quorate.backup.encryptTo and withIdentity: true, or remove them" }}
{{- end }}
{{- if or $backup.schedule $backup.continuous }}
{{- if and $backup.withIdentity (not (without $backup.encryptTo "none")) }}
{{- fail "quorate.backup.withIdentity: would put the CA's private key into a backup that is not encrypted; set quorate.backup.encryptTo, or remove withIdentity" }}
{{- end }}
{{- if and $backup.withIdentity $backup.volumeClaim }}
{{- fail "quorate.backup.withIdentity: the pod for volumeClaim never gets the CA's key; use another store, or remove withIdentity" }}
{{- end }}
{{- if ne (include "quorate.store" .) "etcd.embedded" }}
{{- fail "quorate.backup: works only with the embedded etcd; remove it, or switch to controlPlane.backingStore.etcd.embedded" }}
{{- end }}
{{- if not $backup.store }}
{{- fail "quorate.backup.store: backups need a destination; set s3://bucket/prefix, or file:///backup with quorate.backup.volumeClaim" }}
{{- end }}
{{- if regexMatch "^(s3|oci)://([^/]*@|[^/]*:[^/0-9].*@|.*\\?)" $backup.store }}
{{- fail "quorate.backup.store: contains a user name, a password or parameters; put credentials in the Secret that quorate.backup.credentials names" }}
{{- end }}
{{- $directory := printf "%s/" (regexReplaceAll "^(file|container)://" $backup.store "") }}
{{- if $backup.volumeClaim }}
{{- if not (hasPrefix "file:///backup/" (printf "%s/" $backup.store)) }}
{{- fail "quorate.backup.volumeClaim: the claim is mounted at /backup, but quorate.backup.store is elsewhere; set the store to file:///backup, or remove volumeClaim" }}
{{- end }}
{{- else if hasPrefix "/" $directory }}
{{- $mounted := include "quorate.sharedMount" (dict "Values" .Values "directory" $directory "key" "quorate.backup.store") }}
{{- if and (not $mounted) .InVCluster }}
{{- fail "quorate.backup.store: a file:// store needs a volume that all replicas share; mount one with controlPlane.statefulSet.persistence.addVolumes and addVolumeMounts" }}
{{- else if not $mounted }}
{{- fail "quorate.backup.volumeClaim: a file:// store needs a volume; name a PersistentVolumeClaim to mount at /backup, or mount a volume that all replicas share with controlPlane.statefulSet.persistence.addVolumes and addVolumeMounts" }}
{{- end }}
{{- end }}
{{- if and $backup.drill (not $backup.continuous) }}
{{- fail "quorate.backup.drill: needs continuous: true; set that, or remove drill" }}
{{- end }}
{{- if and .Values.quorate.beginFrom.identity (not $backup.encryptTo) }}
{{- fail "quorate.backup.encryptTo: quorate.beginFrom restores an encrypted backup, and the new backup would be plain; set a public key, or [none]" }}
{{- end }}
{{- range $backup.env }}
{{- if hasKey . "valueFrom" }}
{{- fail (printf "quorate.backup.env: %s has valueFrom; give it a value, or make it a key of the Secret that quorate.backup.credentials names" .name) }}
{{- end }}
{{- end }}
{{- if and (regexMatch "^(s3://|oci://|rclone:)" $backup.store) (not $backup.encryptTo) }}
{{- $running := include "quorate.runningBackup" . | fromJson }}
{{- if not (and $running.enabled (eq (toString $running.store) $backup.store) (not $running.encrypt_to)) }}
{{- fail (printf `quorate.backup.encryptTo: %s would get every key and Secret in plain text; to accept that, use --set quorate.backup.encryptTo={none}. To encrypt, make a key with the package age, and keep its file elsewhere, since no restore works without it; run: age-keygen -o backup-key.txt; then repeat this command with --set quorate.backup.encryptTo={"$(age-keygen -y backup-key.txt)"}` $backup.store) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The settings of a backup that is on, as JSON, from its values. */}}
{{- define "quorate.storeSettings" -}}
{{- $schedule := .schedule }}
{{- if and .timeZone (regexMatch "[ @]" $schedule) }}
{{- $schedule = printf "CRON_TZ=%s %s" .timeZone $schedule }}
{{- end }}
{{- $environment := dict }}
{{- range .env }}{{ $_ := set $environment .name (ternary "" (toString .value) (kindIs "invalid" .value)) }}{{ end }}
{{- $settings := dict "enabled" true "store" .store "continuous" .continuous "schedule" $schedule
      "keep" (eq .keep "none" | ternary "" .keep) "drill" .drill "encrypt_to" .encryptTo "environment" $environment "secret" .credentials "pod" "" }}
{{- /* Only the store shows whether the backup is new (adapters/backup/default_retention.hpp). */}}
{{- if not .keep }}{{ $_ := set $settings "keep_by_default" true }}{{ end }}
{{- /* The backup of an earlier release does not start with both `drill` and a key. */}}
{{- if and .drill (without .encryptTo "none") }}{{ $_ := set (set $settings "encrypted_drill" .drill) "drill" "" }}{{ end }}
{{- toJson $settings }}
{{- end }}

{{- /* What the agents read as second-backup.json. Empty: there is no such file. */}}
{{- define "quorate.secondBackupSettings" -}}
{{- with include "quorate.secondBackup" . | fromYaml }}
{{- $settings := include "quorate.storeSettings" . | fromJson }}
{{- if .withIdentity }}{{ $_ := set (set $settings "with_identity" true) "kept_secrets" (.secrets | default list) }}{{ end }}
{{- toPrettyJson $settings }}
{{- end }}
{{- end }}

{{- /* What the agents read as backup.json (adapters/config/backup_settings.hpp). */}}
{{- define "quorate.backupSettings" -}}
{{- $backup := include "quorate.backup" . | fromYaml }}
{{- $settings := dict "enabled" false }}
{{- if or $backup.schedule $backup.continuous }}
{{- $settings = include "quorate.storeSettings" $backup | fromJson }}
{{- if include "quorate.backupPod" . }}{{ $_ := set $settings "pod" (printf "%s-backup.%s" (include "quorate.name" .) .Release.Namespace) }}{{ end }}
{{- else }}
{{- $from := .Values.quorate.beginFrom }}
{{- /* A single file is no store in which a backup could go on. */}}
{{- if and $from.store (not (regexMatch `\.(age|db|gz|tar|tgz|zip|zst)$` $from.store)) }}
{{- $settings = merge $settings (dict "former_store" (include "quorate.ownStore" (list . $from.store)) "secret" ($from.credentials | default "")) }}
{{- end }}
{{- end }}
{{- if $backup.withIdentity }}{{ $_ := set $settings "with_identity" true }}{{ end }}
{{- if $backup.withoutIdentity }}{{ $_ := set $settings "without_identity" true }}{{ end }}
{{- /* Also without a backup of its own, a cluster takes them from that of quorate.beginFrom. */}}
{{- with $backup.secrets }}{{ $_ := set $settings "kept_secrets" . }}{{ end }}
{{- toPrettyJson $settings }}
{{- end }}

{{- /* quorate.beginFrom, as the variables of adapters/places/pod/beginning.hpp. */}}
{{- define "quorate.beginVariables" -}}
{{- $from := merge (dict "store" (include "quorate.ownStore" (list . .Values.quorate.beginFrom.store))) .Values.quorate.beginFrom }}
{{- if and $from.empty $from.store }}
{{- fail "quorate.beginFrom: both store and empty are set; keep store to restore a backup, or empty to begin without data" }}
{{- end }}
{{- $variables := dict }}
{{- if $from.empty }}{{ $_ := set $variables "QUORATE_BEGIN_EMPTY" "true" }}{{ end }}
{{- if $from.store }}
{{- range $key, $name := dict "store" "FROM" "snapshot" "SNAPSHOT" "identity" "IDENTITY" "cluster" "CLUSTER" "timeline" "TIMELINE"
      "at" "AT" "revision" "REVISION" "beforeDelete" "BEFORE_DELETE" "signedBy" "SIGNED_BY" "acceptLoss" "ACCEPT_LOSS" }}
{{- with get $from $key }}
{{- $_ := set $variables (printf "QUORATE_BEGIN_%s" $name) (ternary (int64 . | toString) (toString .) (eq $key "revision")) }}
{{- end }}
{{- end }}
{{- end }}
{{- toPrettyJson $variables }}
{{- end }}

{{- /* The ports on which the agents reach the stores of quorate.backup and quorate.beginFrom, beside 443. */}}
{{- define "quorate.storePorts" -}}
{{- $backup := include "quorate.backup" . | fromYaml }}
{{- $urls := list .Values.quorate.beginFrom.store }}
{{- if or $backup.schedule $backup.continuous }}{{ $urls = append $urls $backup.store }}{{ end }}
{{- $second := include "quorate.secondBackup" . | fromYaml }}
{{- with $second.store }}{{ $urls = append $urls . }}{{ end }}
{{- if compact $urls }}
{{- range concat $backup.env ($second.env | default list) .Values.controlPlane.statefulSet.env }}
{{- if regexMatch "(?i)ENDPOINT|_PROXY$" .name }}{{ $urls = append $urls (toString .value) }}{{ end }}
{{- end }}
{{- end }}
{{- $ports := list }}
{{- range $urls }}
{{- with regexFind ":[0-9]+$" (regexFind "^(https?|oci)://[^/]+" .) }}
{{- $ports = append $ports (trimPrefix ":" .) }}
{{- else }}
{{- if hasPrefix "http://" . }}{{ $ports = append $ports "80" }}{{ end }}
{{- end }}
{{- end }}
{{- join " " (uniq $ports) }}
{{- end }}

{{- /* The names of the Secrets whose data the agents write, as JSON: the CA, the key that signs backups, and the
       certificates of clients. */}}
{{- define "quorate.ownSecrets" -}}
{{- $name := include "quorate.name" . }}
{{- $backup := include "quorate.backup" . | fromYaml }}
{{- $all := list (print $name "-etcd-certs") }}
{{- if or $backup.schedule $backup.continuous }}{{ $all = append $all (print $name "-backup-key") }}{{ end }}
{{- if include "quorate.backupPod" . }}{{ $all = append $all (print $name "-client-quorate-backup") }}{{ end }}
{{- range concat (.Values.quorate.clients | default list) (.Values.quorate.gatewayClients | default list) }}
{{- $all = append $all (print $name "-client-" .) }}
{{- end }}
{{- toJson (uniq $all) }}
{{- end }}
