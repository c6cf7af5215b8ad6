# In the shape of vCluster's vcluster.yaml: such a file can be given with --values as it is. What Quorate
# reads of it stands here with its default; other keys are left alone. Below `quorate` is what vCluster
# does not know. values.schema.json says what each key may be; docs/reference/values.md explains.
controlPlane:
  # Exactly one store is on. None would mean the embedded database, which Quorate does not run.
  backingStore:
    database:
      embedded:
        enabled: false
      external:
        enabled: false
    etcd:
      # etcd in the pods of this chart's StatefulSet, looked after by Quorate. It begins with what kine
      # has on the volume of replica 0. docs/kubernetes/migrate.md
      embedded:
        enabled: false
        migrateFromDeployedEtcd: false  # true: begins with the content of `deploy` below, which runs on
        snapshotCount: 0  # etcd's --snapshot-count; below 1: 10000
        extraArgs: []  # of etcd, --flag=value; those that Quorate manages are refused
      external:
        enabled: false
      # A StatefulSet of plain etcd instead, <release>-etcd, which no agent looks after.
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
            replicas: 1  # of the first install; its members are fixed afterwards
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

    highAvailability:
      replicas: 1  # 1, 3, 5 or 7; 0 pauses

    scheduling:
      podManagementPolicy: Parallel  # or OrderedReady; a StatefulSet's is fixed once it exists
      nodeSelector: {}
      affinity: {}  # empty: replicas prefer different nodes
      tolerations: []
      topologySpreadConstraints: []  # empty: replicas prefer different zones
      priorityClassName: ""

    persistence:
      volumeClaim:
        enabled: auto  # auto is true; false keeps data in an emptyDir: a lost pod is then a lost member
        retentionPolicy: Retain  # of the claims when the StatefulSet is deleted
        size: 5Gi
        storageClass: ""
        accessModes: [ReadWriteOnce]
      volumeClaimTemplates: []  # replaces the claim above; one of them is named data
      dataVolume: []  # with the claim off: the volume named data, instead of the emptyDir
      addVolumes: []
      addVolumeMounts: []

    # Added to the restricted profile that the templates set.
    security:
      podSecurityContext: {}
      containerSecurityContext: {}

    resources:
      requests:
        cpu: 100m
        memory: 256Mi
      limits:
        memory: 4Gi  # docs/kubernetes/operate.md#memory says what for; a larger quota of etcd needs more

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
  # What may connect to etcd's pods. It has no effect where the network plugin does not enforce policies.
  networkPolicy:
    enabled: true
    labels: {}
    annotations: {}
    controlPlane:
      ingress: []  # rules besides those of the chart, as the Kubernetes API has them
      egress: []  # empty: the pods may connect to everything

quorate:
  image:
    registry: localhost
    repository: quorate
    tag: ""  # empty: the chart's appVersion
    digest: ""  # sha256:..., instead of the tag
    pullPolicy: IfNotPresent
    pullSecrets: []

  settings: {}  # KEY: VALUE, as docs/reference/settings.md lists them: unresponsive_after: 2m
  etcd: ""  # path of the etcd to run; empty: the image's

  # A program beside etcd in a container of its own, started when etcd is usable. The image must hold it.
  controlPlane:
    command: []  # with its arguments, in which Kubernetes replaces $(NAME)
    env: []  # {name, value} or {name, valueFrom}
    ports: []  # {name, port}: of the pods and of the client service
    volumeMounts: []  # of controlPlane.statefulSet.persistence.addVolumes
    resources: {}
    securityContext: {}  # added to the restricted profile and user 65533

  initContainers: []

  # Snapshots by a CronJob or a Deployment, <release>-backup. docs/kubernetes/backup.md#backups
  backup:
    schedule: ""  # such as "0 */6 * * *"; empty: none
    continuous: false  # a snapshot a day, and every change after it within seconds
    timeZone: ""  # such as Europe/Berlin; empty: that of the controller manager
    store: ""  # s3://bucket/prefix, or file:///backup with a claim
    volumeClaim: ""  # mounted at /backup
    credentials: ""  # Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
    env: []  # {name, value}, such as AWS_REGION and AWS_ENDPOINT_URL
    keep: ""  # such as last=3,daily=7,monthly=12; empty: all
    encryptTo: []  # public keys of age or SSH
    drill: ""  # such as 7d: with continuous, restores the newest snapshot so often, and throws it away
    resources: {}

  # A cluster of which no volume holds data begins with this snapshot. docs/kubernetes/backup.md#restore
  beginFrom:
    store: ""  # s3://bucket/prefix, or file:///path of a volume in addVolumes; empty: begins without content
    snapshot: ""  # its name; empty: the newest
    credentials: ""  # Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; more in controlPlane.statefulSet.env
    identity: ""  # file of the private key in a volume of addVolumes, when it is encrypted

  podDisruptionBudget:
    enabled: true

  # A ValidatingAdmissionPolicy: only the agents may write the cluster record and the Lease. It is an object of the
  # whole cluster: helm needs the right to create it, and Kubernetes 1.30.
  admissionPolicy:
    enabled: false

  monitoring:
    serviceMonitor:
      enabled: false
      interval: 30s
      labels: {}
      from:  # the pods that may read metrics, as peers of a NetworkPolicy
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/name: prometheus}
            matchExpressions: [{key: vcluster.loft.sh/managed-by, operator: DoesNotExist}]
    rules:
      enabled: false
      labels: {}
    dashboard:
      enabled: false
      labels:
        grafana_dashboard: "1"

  deployedEtcd:
    # Secret with etcd-ca.crt, etcd-server.{crt,key}, etcd-peer.{crt,key}; empty: <release>-certs, made
    # at the first install and kept.
    certificates: ""
    abandoned: false  # true: the embedded etcd may begin without the data of the deployed one
