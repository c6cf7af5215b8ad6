---
# Source: quorate/templates/networkpolicy.yaml
# What may connect to etcd's pods. It has no effect where the network plugin does not enforce policies. Probes need no
# rule: Kubernetes always lets a node connect to its own pods.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: q
  namespace: ns
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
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
              app: "vcluster"
            matchExpressions:
              - {key: vcluster.loft.sh/managed-by, operator: DoesNotExist}
        - podSelector:
            matchLabels:
              q-client: "true"
            matchExpressions:
              - {key: vcluster.loft.sh/managed-by, operator: DoesNotExist}
  egress:
    # What every pod needs: DNS, the other pods, and the API server, whose address a policy cannot name.
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
              app.kubernetes.io/instance: q
              app.kubernetes.io/component: agent
              release: q
    - ports: [{port: 443}, {port: 6443}, {port: 8443}]
    # The store of the backup.
    - ports:
        - port: 9000
    - ports:
      - port: 5432
---
# Source: quorate/templates/pdb.yaml
# Allows one eviction at a time. With three or more replicas, a pod that is not ready may still vote, so it is evicted
# only while the others are healthy. With one or two, any eviction stops writes, but forbidding it would block drains.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: q
  namespace: ns
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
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
  namespace: ns
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::1:role/backup
---
# Source: quorate/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: q-config
  namespace: ns
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
data:
  vcluster.yaml: |
    controlPlane:
      backingStore:
        etcd:
          embedded:
            enabled: true
            extraArgs: []
            migrateFromDeployedEtcd: false
            snapshotCount: 0
      statefulSet:
        highAvailability:
          replicas: 1
        persistence:
          volumeClaim:
            enabled: true
        scheduling:
          podManagementPolicy: Parallel
    quorate:
      etcd: ""
      settings: {}
  # The agents reread this file while they run.
  backup.json: |
    {
      "continuous": false,
      "drill": "",
      "enabled": true,
      "encrypt_to": [
        "ssh-ed25519 AAAA backup@example"
      ],
      "environment": {
        "AWS_ENDPOINT_URL": "https://minio:9000",
        "AWS_REGION": "eu-central-1"
      },
      "keep": "last=3,daily=7",
      "pod": "",
      "schedule": "CRON_TZ=Europe/Berlin 0 */6 * * *",
      "secret": "s3-key",
      "store": "s3://backups/prod"
    }
  begin-from.json: |
    {
      "QUORATE_BEGIN_FROM": "s3://backups/old",
      "QUORATE_BEGIN_IDENTITY": "/keys/key.txt",
      "QUORATE_BEGIN_REVISION": "3104648006"
    }
---
# Source: quorate/templates/rbac.yaml
# The agents' permissions. Each is limited to named objects, except create, which RBAC cannot limit by name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: q
  namespace: ns
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
rules:
  # The desired replica count and the pod management policy.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [q]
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
  # The CA that signs etcd's certificates. In a CA rotation, the agents change it.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [q-etcd-certs]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  # The key that signs backups, and the credentials of their store.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [q-backup-key, "s3-key"]
    verbs: [get]
---
# Source: quorate/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: q
  namespace: ns
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: q
subjects:
  - kind: ServiceAccount
    name: q
    namespace: ns
---
# Source: quorate/templates/services.yaml
# Publishes each pod in DNS before it is ready, because members must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: q-headless
  namespace: ns
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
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
  namespace: ns
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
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
  namespace: ns
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
    app.kubernetes.io/component: agent
spec:
  replicas: 1
  serviceName: q-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: q
      app.kubernetes.io/component: agent
      release: q
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 5Gi
  template:
    metadata:
      labels:
        app.kubernetes.io/name: quorate
        app.kubernetes.io/instance: q
        app.kubernetes.io/component: agent
        release: q
      annotations:
        checksum/config: db0dd0df09599532
        kubectl.kubernetes.io/default-container: quorate
    spec:
      serviceAccountName: q
      # Only the agent's container mounts the ServiceAccount token (see below).
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A pod that is asked to end serves until the quorum can spare it. Usually that takes seconds.
      terminationGracePeriodSeconds: 3600
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: quorate
                    app.kubernetes.io/instance: q
                    app.kubernetes.io/component: agent
                    release: q
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
              app.kubernetes.io/instance: q
              app.kubernetes.io/component: agent
              release: q
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: quorate
          image: "localhost/quorate:0.1.0"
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
            - name: QUORATE_SERVICE
              value: q-headless
            # The agent derives etcd's quota from it.
            - name: QUORATE_VOLUME_SIZE
              value: "5Gi"
            # For etcdctl in this container.
            - name: ETCDCTL_CACERT
              value: /data/pki/etcd/ca.crt
            - name: ETCDCTL_CERT
              value: /data/pki/etcd/client.crt
            - name: ETCDCTL_KEY
              value: /data/pki/etcd/client.key
          envFrom:
            - secretRef:
                name: s3-key
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2381
            - name: agent
              containerPort: 2382
          startupProbe:
            httpGet:
              path: /startupz
              port: metrics
            periodSeconds: 1
            timeoutSeconds: 3
            failureThreshold: 600
            terminationGracePeriodSeconds: 60
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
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
---
# Source: quorate/templates/monitoring/rules.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: q
  namespace: ns
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.1.0
spec:
  groups:
    - name: quorate-ns-q
      rules:
        - alert: QuorateQuorumLost
          expr: |-
            sum(quorate_ready{namespace="ns", job="q-headless"}) == 0
              and max(quorate_desired_replicas{namespace="ns", job="q-headless"}) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "cluster ns/q, for at least 1m: no replica is ready, so writes are probably failing"
            description: |-
              Quorate: restarts failed members, and waits for your approval before any step that could lose data
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateSilent
          expr: |-
            absent(quorate_ready{namespace="ns", job="q-headless"})
              unless on() kube_statefulset_replicas{namespace="ns", statefulset="q"} == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "cluster ns/q, for at least 5m: Prometheus is receiving no metrics; either no pod is running or scrapes are blocked"
            description: |-
              Quorate: is unaffected if this is only a scrape failure, but cannot repair anything if no pod is running
              next step: check whether the pods are running (if so, check quorate.monitoring.serviceMonitor.from): kubectl quorate status q --namespace ns
        - alert: QuorateParked
          expr: max by (replica) (quorate_parked{namespace="ns", job="q-headless"}) == 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 1m: the replica is parked because no automatic repair is safe"
            description: |-
              Quorate: keeps the data and waits for you
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateMemberNotReady
          expr: min by (replica) (quorate_ready{namespace="ns", job="q-headless"}) == 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 10m: the replica is not ready"
            description: |-
              Quorate: restarts or replaces a failed member when that is safe
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateReplicasMissing
          expr: count(quorate_ready{namespace="ns", job="q-headless"}) < max(quorate_desired_replicas{namespace="ns", job="q-headless"})
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 10m: fewer pods are running than desired"
            description: |-
              Quorate: waits for Kubernetes to start the missing pods
              next step: see which pods are missing and why: kubectl quorate status q --namespace ns
        - alert: QuorateChangeTakesLong
          expr: max(quorate_authority{namespace="ns", job="q-headless"}) == 1
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 30m: a membership change or repair has not finished"
            description: |-
              Quorate: keeps working on the change
              next step: see what Quorate is waiting for: kubectl quorate status q --namespace ns
        - alert: QuorateEtcdKeepsExiting
          expr: changes(quorate_etcd_exits{namespace="ns", job="q-headless"}[15m]) > 3
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, in the last 15m: etcd exited more than 3 times"
            description: |-
              Quorate: restarts etcd each time
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateControlPlaneKeepsExiting
          expr: changes(quorate_control_plane_exits{namespace="ns", job="q-headless"}[15m]) > 3
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, in the last 15m: the control plane exited more than 3 times"
            description: |-
              Quorate: restarts the control plane each time
              next step: look for the cause in the control plane's log: kubectl logs q-{{ $labels.replica }} --namespace ns --container control-plane
        - alert: QuorateCertificateExpires
          expr: min by (replica, certificate) (quorate_certificate_expires_timestamp_seconds{namespace="ns", job="q-headless"}) - time() < 30 * 86400
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, as of the last check: {{ $labels.certificate }}.crt expires within 30 days, after which new connections fail"
            description: |-
              Quorate: keeps trying to renew every certificate except ca.crt, which you must replace yourself
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateReportsRefused
          expr: sum by (reason) (increase(quorate_peer_reports_refused_total{namespace="ns", job="q-headless"}[15m])) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 15m: the agents are rejecting each other's reports ({{ $labels.reason }})"
            description: |-
              Quorate: ignores these reports, so repairs can be delayed
              next step: check that all pods use the same image, then compare their CAs: kubectl quorate certificates list q --namespace ns
        - alert: QuorateRecordReplaced
          expr: sum(increase(quorate_rules_total{namespace="ns", job="q-headless",rule=~"R27|X04"}[15m])) > 0
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, in the last 15m: another program changed or deleted the cluster record"
            description: |-
              Quorate: restores the record each time
              next step: exclude the record's ConfigMap from GitOps tools and backup restores, or set quorate.admissionPolicy.enabled to true; the ConfigMap's metadata may name the program: kubectl get configmap q-record --namespace ns --output yaml --show-managed-fields
        - alert: QuoratePeersSilent
          expr: max by (replica) (quorate_peers_silent_seconds{namespace="ns", job="q-headless"}) > 300
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 5m: the agent is receiving no reports from the other agents"
            description: |-
              Quorate: keeps etcd running, but may not detect a volume that was rolled back
              next step: check that the pods can reach each other on port 2382, and read the agent's log: kubectl logs q-{{ $labels.replica }} --namespace ns
        - alert: QuorateBackupFailing
          expr: max(quorate_backup_problem{namespace="ns", job="q-headless"}) == 1
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: "cluster ns/q, for at least 5m: the backup does not work"
            description: |-
              Quorate: keeps trying; etcd is not affected
              next step: see the cause and what to do about it: kubectl quorate status q --namespace ns
        - alert: QuorateSnapshotOverdue
          expr: |-
            time() > max(quorate_backup_due_timestamp_seconds{namespace="ns", job="q-headless"})
              or absent(quorate_backup_due_timestamp_seconds{namespace="ns", job="q-headless"})
          for: 30m
          labels:
            severity: critical
          annotations:
            summary: "cluster ns/q, for at least 30m: a scheduled snapshot is overdue, or no agent runs the backup"
            description: |-
              Quorate: takes the snapshot once it can reach etcd and the backup store
              next step: see what holds it up: kubectl quorate status q --namespace ns
        - alert: QuorateBackupShrank
          expr: max(quorate_backup_snapshot_bytes{namespace="ns", job="q-headless"} > 0) < 0.5 * max(max_over_time(quorate_backup_snapshot_bytes{namespace="ns", job="q-headless"}[3d]))
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, in the last 3d: snapshots shrank by more than half"
            description: |-
              Quorate: goes on with the backup
              next step: if keys were deleted by mistake, restore an older snapshot; this names the store: kubectl quorate status q --namespace ns
