{{- if and (include "quorate.deploysEtcd" .) .Values.controlPlane.backingStore.etcd.deploy.statefulSet.enabled (not .Values.quorate.deployedEtcd.certificates) }}
{{- $secret := include "quorate.deployedCertificates" . }}
{{- $etcd := printf "%s-etcd" (include "quorate.name" .) }}
{{- $domain := ((.Values.networking).advanced).clusterDomain | default "cluster.local" }}
{{- $names := list "localhost" }}
{{- range $name := list $etcd (printf "*.%s-headless" $etcd) }}
{{- range $suffix := list "" (printf ".%s" $.Release.Namespace) (printf ".%s.svc" $.Release.Namespace) (printf ".%s.svc.%s" $.Release.Namespace $domain) }}
{{- $names = append $names (printf "%s%s" $name $suffix) }}
{{- end }}
{{- end }}
{{- $days := 3650 }}
# Created by the first install and kept across upgrades and uninstalls, like the volumes. For new certificates,
# delete it and run helm upgrade. It is immutable, because `helm template` makes another CA each time.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: etcd
  annotations:
    helm.sh/resource-policy: keep
type: Opaque
immutable: true
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace $secret).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- $ca := genCA "etcd-ca" $days }}
  {{- $server := genSignedCert "etcd-server" (list "127.0.0.1") $names $days $ca }}
  {{- $peer := genSignedCert "etcd-peer" (list "127.0.0.1") $names $days $ca }}
  etcd-ca.crt: {{ b64enc $ca.Cert }}
  etcd-server.crt: {{ b64enc $server.Cert }}
  etcd-server.key: {{ b64enc $server.Key }}
  etcd-peer.crt: {{ b64enc $peer.Cert }}
  etcd-peer.key: {{ b64enc $peer.Key }}
  {{- end }}
{{- end }}
