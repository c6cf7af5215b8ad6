{{- $isOld := eq (toString .Values.shape) "8.12" }}
{{- $selector := dict "app.kubernetes.io/name" "etcd" "app.kubernetes.io/instance" .Release.Name }}
{{- if not $isOld }}{{ $_ := set $selector "app.kubernetes.io/component" "etcd" }}{{ end }}
{{- $tls := .Values.auth.client.secureTransport }}
{{- $scheme := ternary "https" "http" $tls }}
{{- $domain := printf "%s.svc.%s" .Release.Namespace .Values.clusterDomain }}
{{- $members := list }}{{ $endpoints := list }}
{{- range until (int .Values.replicaCount) }}
{{- $members = append $members (printf "q-%d=%s://q-%d.q-headless.%s:2380" . $scheme . $domain) }}
{{- $endpoints = append $endpoints (printf "%s://q-%d.q-headless.%s:2379" $scheme . $domain) }}
{{- end }}
{{- $key := ((lookup "v1" "Secret" .Release.Namespace "q-jwt-token").data | default dict) }}
apiVersion: v1
kind: Secret
metadata: {name: q-jwt-token, labels: {{ toJson $selector }}}
data: {jwt-token.pem: {{ get $key "jwt-token.pem" | default (genPrivateKey "rsa" | b64enc) }}}
{{- if .Values.auth.rbac.create }}
---
apiVersion: v1
kind: Secret
metadata: {name: q, labels: {{ toJson $selector }}}
data: {etcd-root-password: {{ b64enc .Values.auth.rbac.rootPassword }}}
{{- end }}
{{- if not $isOld }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: q, labels: {{ toJson $selector }}}
{{- end }}
{{- range $name := list "q" "q-headless" }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}, labels: {{ toJson $selector }}}
spec:
  {{- if ne $name "q" }}
  clusterIP: None
  publishNotReadyAddresses: true
  {{- end }}
  selector: {{ toJson $selector }}
  ports: [{name: client, port: 2379, targetPort: client}, {name: peer, port: 2380, targetPort: peer}]
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: q, labels: {{ toJson $selector }}}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: q-headless
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {{ toJson $selector }}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    metadata: {labels: {{ toJson $selector }}}
    spec:
      enableServiceLinks: false
      serviceAccountName: {{ ternary "default" "q" $isOld }}
      securityContext: {runAsUser: 1001, fsGroup: 1001}
      containers:
        - name: etcd
          image: localhost/former-etcd:{{ .Values.image.tag }}
          command: [sh, /manager, start]
          {{- if and $isOld (gt (int .Values.replicaCount) 1) }}
          lifecycle: {preStop: {exec: {command: [sh, /manager, leave]}}}
          {{- end }}
          readinessProbe: {httpGet: {path: /health, port: 9090}, periodSeconds: 1, timeoutSeconds: 5}
          ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]
          env:
            - {name: MY_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ENDPOINTS, value: {{ join "," $endpoints | quote }}}
            - {name: ETCD_NAME, value: $(MY_POD_NAME)}
            - {name: ETCD_DATA_DIR, value: /bitnami/etcd/data}
            - {name: ETCD_INITIAL_CLUSTER, value: {{ join "," $members | quote }}}
            - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "{{ $scheme }}://$(MY_POD_NAME).q-headless.{{ $domain }}:2380"}
            - {name: ETCD_ADVERTISE_CLIENT_URLS, value: "{{ $scheme }}://$(MY_POD_NAME).q-headless.{{ $domain }}:2379,{{ $scheme }}://q.{{ $domain }}:2379"}
            - {name: ETCD_LISTEN_PEER_URLS, value: "{{ $scheme }}://0.0.0.0:2380"}
            - {name: ETCD_LISTEN_CLIENT_URLS, value: "{{ $scheme }}://0.0.0.0:2379"}
            - {name: ETCD_LISTEN_METRICS_URLS, value: "http://0.0.0.0:9090"}
            - {name: ETCD_AUTH_TOKEN, value: "jwt,priv-key=/opt/bitnami/etcd/certs/token/jwt-token.pem,sign-method=RS256,ttl=10m"}
            {{- if and .Values.auth.rbac.create $isOld }}
            - {name: ETCD_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: q, key: etcd-root-password}}}
            {{- else if .Values.auth.rbac.create }}
            - {name: ETCD_ROOT_PASSWORD_FILE, value: /opt/bitnami/etcd/secrets/etcd-root-password}
            {{- end }}
            {{- range $prefix := ternary (list "ETCD_" "ETCD_PEER_") list $tls }}
            - {name: {{ $prefix }}CERT_FILE, value: /opt/bitnami/etcd/certs/client/tls.crt}
            - {name: {{ $prefix }}KEY_FILE, value: /opt/bitnami/etcd/certs/client/tls.key}
            - {name: {{ $prefix }}TRUSTED_CA_FILE, value: /opt/bitnami/etcd/certs/client/ca.crt}
            - {name: {{ $prefix }}CLIENT_CERT_AUTH, value: "true"}
            {{- end }}
          volumeMounts:
            - {name: data, mountPath: /bitnami/etcd}
            - {name: token, mountPath: /opt/bitnami/etcd/certs/token/}
            - {name: password, mountPath: /opt/bitnami/etcd/secrets}
            - {name: certificates, mountPath: /opt/bitnami/etcd/certs/client/}
      volumes:
        - {name: token, secret: {secretName: q-jwt-token}}
        - {name: password, projected: {sources: [{secret: {name: q, optional: true}}]}}
        - {name: certificates, secret: {secretName: certificates, optional: true}}
