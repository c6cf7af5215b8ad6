{{- $name := .Release.Name }}
{{- $plane := .Values.controlPlane }}
{{- $set := $plane.statefulSet }}
{{- $etcd := $plane.backingStore.etcd.external }}
{{- $selector := dict "app" "vcluster" "release" $name }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
---
# The part of vCluster's rights that concerns the agent. With one replica these have no Lease.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
rules:
  - apiGroups: [""]
    resources: [configmaps, secrets, services, pods, persistentvolumeclaims, events]
    verbs: [create, delete, get, list, watch, update]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch]
  {{- toYaml .Values.rbac.role.extraRules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}}]
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
spec:
  selector: {{ toJson $selector }}
  ports: [{port: 443, targetPort: 8443}]
---
# It names no port of etcd.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-headless
  labels: {{ toJson $plane.advanced.headlessService.labels }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ toJson $selector }}
  ports: [{port: 443, targetPort: 8443}]
{{- with $plane.advanced.podDisruptionBudget }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  maxUnavailable: {{ .maxUnavailable }}
  unhealthyPodEvictionPolicy: {{ .unhealthyPodEvictionPolicy }}
  selector: {matchLabels: {{ toJson $selector }}}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{ merge dict $selector $set.labels | toJson }}
spec:
  replicas: {{ $set.highAvailability.replicas }}
  serviceName: {{ $name }}-headless
  podManagementPolicy: {{ $set.scheduling.podManagementPolicy }}
  selector: {matchLabels: {{ toJson $selector }}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $set.persistence.volumeClaim.size }}}}
  template:
    metadata:
      labels: {{ merge dict $selector $set.pods.labels | toJson }}
      # Every change of the values replaces the pods, also one of the number of replicas.
      annotations: {{ merge (dict "values" (toYaml .Values | sha256sum)) $set.pods.annotations | toJson }}
    spec:
      terminationGracePeriodSeconds: 15
      serviceAccountName: {{ $name }}
      affinity: {{ toJson $set.scheduling.affinity }}
      topologySpreadConstraints: {{ toJson $set.scheduling.topologySpreadConstraints }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- tpl (toYaml $set.persistence.addVolumes) . | nindent 8 }}
      initContainers: {{ toJson $set.initContainers }}
      containers:
        - name: syncer
          image: localhost/like-vcluster:1
          resources: {{ toJson $set.resources }}
          env:
            - {name: ETCDCTL_ENDPOINTS, value: "https://{{ $etcd.endpoint }}"}
            - {name: ETCDCTL_CACERT, value: {{ $etcd.tls.caFile }}}
            - {name: ETCDCTL_CERT, value: {{ $etcd.tls.certFile }}}
            - {name: ETCDCTL_KEY, value: {{ $etcd.tls.keyFile }}}
          startupProbe: {httpGet: {path: /readyz, port: 8443, scheme: HTTPS}, periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 900}
          readinessProbe: {httpGet: {path: /readyz, port: 8443, scheme: HTTPS}, periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /healthz, port: 8443, scheme: HTTPS}, periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 60}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            {{- with $set.persistence.addVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
