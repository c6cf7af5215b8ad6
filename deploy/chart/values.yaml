# These values follow vCluster's vcluster.yaml, so you can pass such a file to --values unchanged. vCluster keys that
# are not listed here are ignored; unknown keys are refused. See docs/reference/values.md.

# The name of the StatefulSet and the beginning of all other names. By default it is the name of the release, and
# <release>-<chart or alias> where this chart is a dependency. Changing it makes another cluster.
fullnameOverride: ""

controlPlane:
  # At most one store may be enabled. The chart refuses database.* and etcd.external.
  backingStore:
    database:
      embedded:
        enabled: false
      external:
        enabled: false
    etcd:
      # The etcd that Quorate runs and heals. On its first start it imports any SQLite data from the volume of
      # replica 0. See docs/kubernetes/migrate.md.
      embedded:
        # enabled: true  # the default, unless another store is enabled
        migrateFromDeployedEtcd: false  # copy the data from the `deploy` etcd below, which keeps running
        snapshotCount: 0  # etcd's --snapshot-count; 0 means 10000
        extraArgs: []  # extra etcd flags, as --flag=value; flags that Quorate manages are refused
      external:
        enabled: false
      # A plain etcd in the StatefulSet <release>-etcd instead. Quorate does not heal it.
      deploy:
        enabled: false
        statefulSet:
          enabled: true
          enableServiceLinks: true
          image:
            registry: registry.k8s.io
            repository: etcd
            tag: 3.6.8-0  # with a digest: 3.6.8-0@sha256:...
          imagePullPolicy: ""
          extraArgs: []
          env: []
          labels: {}
          annotations: {}
          pods:
            labels: {}
            annotations: {}
          resources:
            requests:
              cpu: 20m
              memory: 150Mi
          highAvailability:
            replicas: 1  # cannot be changed after the first install
          scheduling:
            podManagementPolicy: Parallel
            nodeSelector: {}
            affinity: {}
            tolerations: []
            topologySpreadConstraints: []
            priorityClassName: ""
          security:
            podSecurityContext: {}
            containerSecurityContext: {}
          persistence:
            volumeClaim:
              enabled: true
              retentionPolicy: Retain
              size: 5Gi
              storageClass: ""
              accessModes: [ReadWriteOnce]
            volumeClaimTemplates: []
            addVolumes: []
            addVolumeMounts: []
        service:
          enabled: true
          annotations: {}
        headlessService:
          annotations: {}

  statefulSet:
    labels: {}
    annotations: {}
    pods:
      labels: {}
      annotations: {}
    env: []
    enableServiceLinks: false

    # If replicas is not set, a new cluster gets 1, and the chart refuses to upgrade a cluster of any other size.
    # helm template and Argo CD always need it.
    highAvailability: {}  # such as {replicas: 3}; use 3 or 5 to tolerate failures, or 0 to pause the cluster

    scheduling:
      podManagementPolicy: Parallel  # or OrderedReady; to change it later, run kubectl quorate policy
      nodeSelector: {}
      affinity: {}  # if empty, replicas prefer different nodes
      tolerations: []
      topologySpreadConstraints: []  # if empty, replicas prefer different zones
      priorityClassName: ""

    persistence:
      volumeClaim:
        enabled: auto  # auto means true; with false, data is in an emptyDir and is lost with its pod
        retentionPolicy: Retain  # Delete removes the claims on uninstall
        size: 5Gi  # also sets etcd's quota; to enlarge it later, run kubectl quorate resize
        storageClass: ""
        accessModes: [ReadWriteOnce]
      volumeClaimTemplates: []  # replaces volumeClaim; one template must be named data
      dataVolume: []  # if volumeClaim is disabled: a volume named data, to use instead of the emptyDir
      addVolumes: []
      addVolumeMounts: []

    # Merged into the chart's defaults, which meet the restricted Pod Security Standard.
    security:
      podSecurityContext: {}
      containerSecurityContext: {}

    resources:
      requests:
        cpu: 100m
        memory: 256Mi
      limits:
        memory: 4Gi  # raise it for a database above 2 GiB; see docs/kubernetes/operate.md#memory

    probes:
      startupProbe:
        enabled: true
        periodSeconds: 1
        timeoutSeconds: 3
        failureThreshold: 600
      livenessProbe:
        enabled: true
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        enabled: true
        periodSeconds: 1
        timeoutSeconds: 3
        failureThreshold: 3

policies:
  # Limits connections to etcd's pods, if your network plugin enforces policies.
  networkPolicy:
    enabled: true
    labels: {}
    annotations: {}
    controlPlane:
      ingress: []  # additional NetworkPolicy ingress rules
      egress: []  # if empty, all outgoing traffic is allowed, also in a namespace that denies by default

quorate:
  image:
    registry: localhost
    repository: quorate
    tag: ""  # defaults to the chart's appVersion
    digest: ""  # sha256:..., instead of the tag
    pullPolicy: IfNotPresent
    pullSecrets: []

  # Programs that connect to etcd, such as [vcluster]. For each name, the agents create and renew the Secret
  # <release>-client-<name> with ca.crt, tls.crt and tls.key. See docs/kubernetes/clients.md.
  clients: []
  # The same for programs that speak JSON to etcd, such as [patroni]. Their certificates have no common name.
  gatewayClients: []

  settings: {}  # such as {unresponsive_after: 2m}; see docs/reference/settings.md
  etcd: ""  # another etcd: a release in the image, such as "3.7", or the path of a binary

  # A program, such as kube-apiserver, that starts in a second container once etcd is ready. It must be in the image.
  controlPlane:
    command: []  # the program and its arguments; Kubernetes expands $(NAME)
    env: []  # {name, value} or {name, valueFrom}
    ports: []  # {name, port}; added to the pods and the client Service
    volumeMounts: []  # for volumes in controlPlane.statefulSet.persistence.addVolumes
    resources: {}
    securityContext: {}  # merged into the defaults; the user is 65533

  initContainers: []

  # true: the pods name no user or group, because the platform assigns them. auto means true on OpenShift.
  userIsAssigned: auto

  # Scheduled or continuous backups, which the leader's agent makes. Changing these values restarts no replica.
  # See docs/kubernetes/backup.md#backups
  backup:
    schedule: ""  # when to take a snapshot, such as "0 */6 * * *" or 6h
    continuous: false  # also store every change within seconds; snapshots are daily unless there is a schedule
    timeZone: ""  # of the schedule, such as Europe/Berlin; defaults to UTC
    store: ""  # s3://bucket/prefix, or file:///backup with volumeClaim; {cluster} in a store stands for NAMESPACE/NAME
    volumeClaim: ""  # name of a PersistentVolumeClaim, which the Deployment <release>-backup mounts at /backup
    credentials: ""  # Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; if empty, the pods' role is used
    env: []  # {name, value}, such as AWS_REGION and AWS_ENDPOINT_URL
    keep: ""  # such as last=3,daily=7,monthly=12; none keeps all; if empty, a new backup keeps within=7d,weekly=5,monthly=12
    encryptTo: []  # age or SSH public keys; a remote store needs one, or [none] for plain text
    withoutIdentity: false  # true: an encrypted backup does not hold the CA, and beginFrom does not take it
    secrets: []  # further Secrets of the namespace to store and create again; needs encryptTo
    drill: ""  # how often to test a restore, such as 7d; needs continuous: true
    resources: {}  # of the pod for volumeClaim; defaults to controlPlane.statefulSet.resources
    # A backup to a second store, with the schedule of the first. See docs/kubernetes/backup.md#a-second-store
    second:
      store: ""  # s3://bucket/prefix, oci://, rclone:, or file:// on a volume that all replicas share
      credentials: ""  # its own Secret; if empty, the pods' role is used
      env: []  # its own variables
      keep: ""  # if empty, as for the first
      encryptTo: []  # if empty, the keys of the first
      drill: ""  # how often to test a restore from this store

  # What to start from if no volume holds data. See docs/kubernetes/backup.md#into-a-new-cluster
  beginFrom:
    store: ""  # s3://bucket/prefix, or file:///path on a volume in addVolumes
    empty: false  # start without data, although quorate.backup.store holds the backup of another cluster
    credentials: ""  # Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; defaults to those of quorate.backup
    identity: ""  # for an encrypted snapshot: path of the private key, on a volume in addVolumes
    # These are the options of `quorate restore plan` with the same names. By default the newest state is restored.
    snapshot: ""
    cluster: ""
    timeline: ""
    at: ""  # such as 2026-12-22T14:03:00Z
    revision: 0
    beforeDelete: ""
    signedBy: ""
    acceptLoss: ""  # separated by commas

  # How long a pod that is asked to end may serve on because the quorum needs it. Then it is killed.
  terminationGracePeriodSeconds: 3600

  podDisruptionBudget:
    enabled: true

  # Each needs Kubernetes 1.30, and permission to create a cluster-wide ValidatingAdmissionPolicy.
  admissionPolicy:
    protectRecord: auto  # only the agents may change the cluster record and the Lease; auto: as limitAgents
    enabled: false  # only the agents may create those two, which keeps tools from restoring the namespace
    limitAgents: true  # they may create only their own objects, and set no other labels; before 1.30 it is left out

  monitoring:
    serviceMonitor:
      enabled: false
      interval: 30s
      labels: {}
      from:  # NetworkPolicy peers that may scrape metrics
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/name: prometheus}
            matchExpressions: [{key: vcluster.loft.sh/managed-by, operator: DoesNotExist}]
    rules:
      enabled: false
      scope: release  # all: one set of alerts for the releases of all namespaces; enable it in only one
      # scope: servers  # the alerts of clusters on servers instead, as in the packages
      labels: {}
    dashboard:
      enabled: false
      labels:
        grafana_dashboard: "1"

  deployedEtcd:
    # Secret with etcd-ca.crt, etcd-server.{crt,key}, etcd-peer.{crt,key}. If empty, the first install
    # creates <release>-certs.
    certificates: ""
    abandoned: false  # let the embedded etcd start without the deployed etcd's data
    acceptLoss: ""  # what its migration may lose, such as v2-keys; the pod's log names it
