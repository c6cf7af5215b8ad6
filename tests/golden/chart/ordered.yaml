---
# Source: quorate/templates/networkpolicy.yaml
# What may connect to etcd's pods. It has no effect where the network plugin does not enforce policies. Probes need no
# rule: Kubernetes always lets a node connect to its own pods.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: q
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    team: db
  annotations:
    team: db
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: q
      app.kubernetes.io/component: agent
      release: q
  policyTypes: [Ingress, Egress]
  ingress:
    # The other pods of this StatefulSet.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
              app.kubernetes.io/instance: q
              app.kubernetes.io/component: agent
              release: q
    # Clients of etcd.
    - ports: [{port: 2379}]
      from:
        - podSelector:
            matchLabels:
              q-client: "true"
            matchExpressions:
              - {key: vcluster.loft.sh/managed-by, operator: DoesNotExist}
        - podSelector:
            matchLabels:
              app: vcluster
            matchExpressions:
              - {key: vcluster.loft.sh/managed-by, operator: DoesNotExist}
        - podSelector:
            matchLabels:
              app: vcluster-snapshot
            matchExpressions:
              - {key: vcluster.loft.sh/managed-by, operator: DoesNotExist}
    - from:
      - namespaceSelector:
          matchLabels:
            team: shop
      ports:
      - port: 2379
  egress:
    # What every pod needs: DNS, the other pods, and the API server.
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
              app.kubernetes.io/instance: q
              app.kubernetes.io/component: agent
              release: q
    - ports: [{port: 443}, {port: 6443}, {port: 8443}, {port: 16443}]
    - to:
      - ipBlock:
          cidr: 10.0.0.0/8
---
# Source: quorate/templates/stuck-pods.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: q-rollout
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    team: db
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: q
      app.kubernetes.io/component: rollout
  policyTypes: [Ingress, Egress]
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    - ports: [{port: 443}, {port: 6443}, {port: 8443}, {port: 16443}]
    - to:
      - ipBlock:
          cidr: 10.0.0.0/8
---
# Source: quorate/templates/pdb.yaml
# Allows one eviction at a time. With three or more replicas, a pod that is not ready may still vote, so it is evicted
# only while the others are healthy. With one or two, any eviction stops writes, but forbidding it would block drains.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: q
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: q
      app.kubernetes.io/component: agent
      release: q
---
# Source: quorate/templates/rbac.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: q
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
---
# Source: quorate/templates/stuck-pods.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: q-rollout
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
---
# Source: quorate/templates/secrets.yaml
apiVersion: v1
kind: Secret
metadata:
  name: q-etcd-certs
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    quorate/agents: q
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
type: Opaque
---
# Source: quorate/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: q-config
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
data:
  vcluster.yaml: |
    controlPlane:
      backingStore:
        etcd:
          embedded:
            enabled: true
            extraArgs:
            - --quota-backend-bytes=4294967296
            migrateFromDeployedEtcd: false
            snapshotCount: 1000000
      statefulSet:
        highAvailability:
          replicas: 3
        persistence:
          volumeClaim:
            enabled: true
        scheduling:
          podManagementPolicy: OrderedReady
    quorate:
      etcd: ""
      settings:
        unresponsive_after: 5m
  # The agents reread this file while they run.
  backup.json: |
    {
      "enabled": false
    }
---
# Source: quorate/templates/rbac.yaml
# The agents' permissions. Each is limited to named objects, except create, which RBAC cannot limit by name.
# A list or a watch is allowed only with a field selector for one of the names.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: q
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
rules:
  # The desired replica count and the pod management policy.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [q]
    verbs: [get, list, watch]
  # Whether a deployed etcd of this release has data, before an empty cluster is founded.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: [data-q-etcd-0]
    verbs: [get]
  # Whether the claim of the agent's own pod is terminating.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      - data-q-0
      - data-q-1
      - data-q-2
      - data-q-3
      - data-q-4
      - data-q-5
      - data-q-6
      - data-q-7
      - data-q-8
    verbs: [get]
  # The cluster record.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [q-record]
    verbs: [get, list, watch, update]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  # The Lease that lets one agent at a time change the membership.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [q-authority]
    verbs: [get, update]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # Events about what the agents do.
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  # The conditions that each agent sets on its pod.
  - apiGroups: [""]
    resources: [pods/status]
    resourceNames:
      - q-0
      - q-1
      - q-2
      - q-3
      - q-4
      - q-5
      - q-6
      - q-7
      - q-8
    verbs: [patch]
  # The CA that signs etcd's certificates, the key that signs backups, and the certificates of clients.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: ["q-etcd-certs"]
    verbs: [get, list, watch, update]
---
# Source: quorate/templates/stuck-pods.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: q-rollout
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [q]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      - q-0
      - q-1
      - q-2
      - q-3
      - q-4
      - q-5
      - q-6
      - q-7
      - q-8
    verbs: [get, delete]
---
# Source: quorate/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: q
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: q
subjects:
  - kind: ServiceAccount
    name: q
    namespace: "ns"
---
# Source: quorate/templates/stuck-pods.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: q-rollout
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: q-rollout
subjects:
  - kind: ServiceAccount
    name: q-rollout
    namespace: "ns"
---
# Source: quorate/templates/services.yaml
# Publishes each pod in DNS before it is ready, because members must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: q-headless
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/component: agent
    release: q
  ports:
    - name: client
      port: 2379
      targetPort: client
    - name: peer
      port: 2380
      targetPort: peer
    - name: metrics
      port: 2381
      targetPort: metrics
    - name: agent
      port: 2382
      targetPort: agent
---
# Source: quorate/templates/services.yaml
# For clients: routes only to ready replicas.
apiVersion: v1
kind: Service
metadata:
  name: q
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    app.kubernetes.io/component: clients
spec:
  selector:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/component: agent
    release: q
  ports:
    - name: client
      port: 2379
      targetPort: client
---
# Source: quorate/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: q
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    app.kubernetes.io/component: agent
    team: db
  annotations:
    quorate/client-service: q
    team: db
spec:
  replicas: 3
  serviceName: q-headless
  podManagementPolicy: OrderedReady
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: q
      app.kubernetes.io/component: agent
      release: q
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Delete
    whenScaled: Retain
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        storageClassName: fast
        resources:
          requests:
            storage: 20Gi
  template:
    metadata:
      labels:
        app.kubernetes.io/name: quorate
        app.kubernetes.io/instance: q
        app.kubernetes.io/component: agent
        release: q
        tier: store
      annotations:
        checksum/config: a88423e7deb64d8f
        kubectl.kubernetes.io/default-container: quorate
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: run,tmp,backup-credentials
        config.alpha.linkerd.io/proxy-enable-native-sidecar: "true"
        config.beta.linkerd.io/proxy-enable-native-sidecar: "true"
        config.linkerd.io/proxy-enable-native-sidecar: "true"
        sidecar.istio.io/nativeSidecar: "true"
        tier: store
    spec:
      serviceAccountName: q
      # Only the agent's container mounts the ServiceAccount token (see below).
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A pod that is asked to end serves until the quorum can spare it. Usually that takes seconds.
      terminationGracePeriodSeconds: 3600
      imagePullSecrets:
        - name: pull
      priorityClassName: high
      nodeSelector:
        disk: fast
      tolerations:
        - key: store
          operator: Exists
      affinity:
        nodeAffinity: {}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: rack
          whenUnsatisfiable: DoNotSchedule
      securityContext:
        fsGroup: 2000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: quorate
          image: "registry.example/db/quorate:next"
          imagePullPolicy: IfNotPresent
          command: [quorate, run, --config, /etc/quorate/vcluster.yaml]
          # kubectl quorate status shows the last line of an agent that cannot start.
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: POD_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
            # From 1.35 on, Kubernetes copies this label from the node to the pod.
            - name: QUORATE_SITE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            - name: QUORATE_SERVICE
              value: q-headless
            # The agent derives etcd's quota from it.
            - name: QUORATE_VOLUME_SIZE
              value: "20Gi"
            # For etcdctl in this container.
            - name: ETCDCTL_CACERT
              value: /data/pki/etcd/ca.crt
            - name: ETCDCTL_CERT
              value: /data/pki/etcd/client.crt
            - name: ETCDCTL_KEY
              value: /data/pki/etcd/client.key
            - name: QUORATE_DEPLOYED_CLAIM
              value: data-q-etcd-0
            - name: TZ
              value: UTC
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2381
            - name: agent
              containerPort: 2382
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            initialDelaySeconds: 60
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 60
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 3
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: 100m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
            runAsUser: 2000
          volumeMounts:
            - name: data
              mountPath: /data
            - name: config
              mountPath: /etc/quorate
              readOnly: true
            - name: run
              mountPath: /run/quorate
            - name: tmp
              mountPath: /tmp
            - name: backup-credentials
              mountPath: /run/backup-credentials
            - name: account
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
            - mountPath: /extra
              name: extra
      volumes:
        - name: config
          configMap:
            name: q-config
        - name: run
          emptyDir: {}
        - name: tmp
          emptyDir: {}
        # The agent copies the Secret of quorate.backup.credentials here, so that naming one restarts no pod.
        - name: backup-credentials
          emptyDir:
            medium: Memory
            sizeLimit: 4Mi
        - name: account
          projected:
            sources:
              - serviceAccountToken:
                  path: token
                  expirationSeconds: 3607
              - configMap:
                  name: kube-root-ca.crt
                  items: [{key: ca.crt, path: ca.crt}]
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
        - emptyDir: {}
          name: extra
---
# Source: quorate/templates/stuck-pods.yaml
# With OrderedReady, Kubernetes never replaces a pod that is not ready, even after a rollback. This
# Job deletes such pods. Its name follows the StatefulSet, so it runs once for each change. It is
# not a hook: with --wait or --atomic, Helm runs hooks only after the pods are ready.
apiVersion: batch/v1
kind: Job
metadata:
  name: q-rc4a4908d5
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    app.kubernetes.io/component: rollout
spec:
  template:
    metadata:
      labels:
        app.kubernetes.io/name: quorate
        app.kubernetes.io/instance: q
        app.kubernetes.io/component: rollout
    spec:
      serviceAccountName: q-rollout
      restartPolicy: OnFailure
      enableServiceLinks: false
      imagePullSecrets:
        - name: pull
      nodeSelector:
        disk: fast
      tolerations:
        - key: store
          operator: Exists
      securityContext:
        fsGroup: 2000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: quorate
          image: "registry.example/db/quorate:next"
          imagePullPolicy: IfNotPresent
          command: [quorate, delete-stuck-pods, "ns", "q"]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {cpu: 500m, memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
            runAsUser: 2000
---
# Source: quorate/templates/admissionpolicy.yaml
# Without this policy, any account that can write ConfigMaps and Leases in this namespace (such as an operator that
# uses leader election) could change the cluster record and take control of the membership.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorate.ns.q
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [configmaps]
        operations: [UPDATE, DELETE]
      - apiGroups: [coordination.k8s.io]
        apiVersions: ["*"]
        resources: [leases]
        operations: [UPDATE, DELETE]
  # The name is taken from the object, since a request that deletes a collection has none.
  matchConditions:
    - name: record-or-authority
      expression: >-
        (request.operation == 'DELETE' ? oldObject : object).metadata.name ==
        (request.resource.resource == 'leases' ? 'q-authority' : 'q-record')
    - name: not-the-agents
      expression: request.userInfo.username != 'system:serviceaccount:ns:q'
    # A tool that restores a namespace creates both objects, and may then change their metadata.
    - name: changes-the-content
      expression: >-
        request.operation == 'DELETE' || (request.resource.resource == 'leases'
        ? object.?spec != oldObject.?spec
        : object.?data != oldObject.?data || object.?immutable != oldObject.?immutable)
  validations:
    # Users may delete both objects to start over, and Kubernetes' controllers must be able to empty a deleted namespace.
    - expression: >-
        request.operation == 'DELETE' && (!request.userInfo.username.startsWith('system:serviceaccount:') ||
        request.userInfo.username.startsWith('system:serviceaccount:kube-system:'))
      message: only the agents of ns/q may write this object; to restore a namespace, delete that namespace first
      reason: Forbidden
---
# Source: quorate/templates/agentpolicy.yaml
# What RBAC cannot limit. By a label, a Secret passes for a release of Helm, whose hooks the next `helm` runs, and a pod
# leaves its NetworkPolicy or joins another Service. By an owner, an object is deleted.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: quorate-agents.ns.q
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [configmaps, secrets, pods/status]
        operations: [CREATE, UPDATE]
      - apiGroups: [coordination.k8s.io]
        apiVersions: ["*"]
        resources: [leases]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: the-agents
      expression: request.userInfo.username == 'system:serviceaccount:ns:q'
  variables:
    - name: kind
      expression: request.resource.resource
    - name: isFromBackup
      expression: >-
        oldObject == null && variables.kind == 'secrets' &&
        object.metadata.name in []
    - name: labels
      expression: "has(object.metadata.labels) ? object.metadata.labels : {}"
    - name: formerLabels
      expression: "oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
  validations:
    - expression: >-
        oldObject != null || (variables.kind == 'secrets'
        ? (variables.isFromBackup || object.metadata.name in ["q-etcd-certs"]) &&
        object.type != 'kubernetes.io/service-account-token'
        : object.metadata.name == (variables.kind == 'leases' ? 'q-authority' : 'q-record'))
      message: the agents of ns/q may create only their own objects, and no token
      reason: Forbidden
    - expression: >-
        variables.kind == 'pods' ? variables.labels == variables.formerLabels : variables.labels.all(key,
        key in variables.formerLabels && variables.formerLabels[key] == variables.labels[key] ||
        key.startsWith('app.kubernetes.io/') || key == 'quorate/agents' || variables.isFromBackup && key != 'owner')
      message: the agents of ns/q may set only their own labels
      reason: Forbidden
    - expression: >-
        variables.kind != 'pods' || object.status.?podIP.orValue('') == oldObject.status.?podIP.orValue('') &&
        object.status.?podIPs.orValue([]) == oldObject.status.?podIPs.orValue([])
      message: the agents of ns/q may change no pod's address
      reason: Forbidden
    - expression: >-
        variables.kind != 'pods' || object.metadata.?annotations.orValue({}) == oldObject.metadata.?annotations.orValue({})
      message: the agents of ns/q may change no pod's annotations
      reason: Forbidden
    - expression: >-
        object.metadata.?finalizers.orValue([]).all(one, oldObject != null && one in oldObject.metadata.?finalizers.orValue([])) &&
        (variables.isFromBackup || !object.?immutable.orValue(false))
      message: the agents of ns/q may make no object immutable, and add no finalizer
      reason: Forbidden
    - expression: >-
        !has(object.metadata.ownerReferences) || oldObject != null && has(oldObject.metadata.ownerReferences) &&
        object.metadata.ownerReferences == oldObject.metadata.ownerReferences
      message: the agents of ns/q may give no object an owner
      reason: Forbidden
---
# Source: quorate/templates/admissionpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorate.ns.q
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
spec:
  policyName: quorate.ns.q
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: "ns"
---
# Source: quorate/templates/agentpolicy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: quorate-agents.ns.q
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
spec:
  policyName: quorate-agents.ns.q
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: "ns"
