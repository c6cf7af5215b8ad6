fullnameOverride: ""
controlPlane:
  backingStore:
    database:
      embedded:
        enabled: false
      external:
        enabled: false
    etcd:
      embedded:
        migrateFromDeployedEtcd: false
        snapshotCount: 0
        extraArgs: []
      external:
        enabled: false
      deploy:
        enabled: false
        statefulSet:
          enabled: true
          enableServiceLinks: true
          image:
            registry: registry.k8s.io
            repository: etcd
            tag: 3.6.8-0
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
            replicas: 1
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
    highAvailability: {}
    scheduling:
      podManagementPolicy: Parallel
      nodeSelector: {}
      affinity: {}
      tolerations: []
      topologySpreadConstraints: []
      priorityClassName: ""
    persistence:
      volumeClaim:
        enabled: auto
        retentionPolicy: Retain
        size: 5Gi
        storageClass: ""
        accessModes: [ReadWriteOnce]
      volumeClaimTemplates: []
      dataVolume: []
      addVolumes: []
      addVolumeMounts: []
    security:
      podSecurityContext: {}
      containerSecurityContext: {}
    resources:
      requests:
        cpu: 100m
        memory: 256Mi
      limits:
        memory: 4Gi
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
  networkPolicy:
    enabled: true
    labels: {}
    annotations: {}
    controlPlane:
      ingress: []
      egress: []
quorate:
  image:
    registry: localhost
    repository: quorate
    tag: ""
    digest: ""
    pullPolicy: IfNotPresent
    pullSecrets: []
  clients: []
  gatewayClients: []
  settings: {}
  etcd: ""
  controlPlane:
    command: []
    env: []
    ports: []
    volumeMounts: []
    resources: {}
    securityContext: {}
  initContainers: []
  userIsAssigned: auto
  backup:
    schedule: ""
    continuous: false
    timeZone: ""
    store: ""
    volumeClaim: ""
    credentials: ""
    env: []
    keep: ""
    encryptTo: []
    withoutIdentity: false
    secrets: []
    drill: ""
    resources: {}
    second:
      store: ""
      credentials: ""
      env: []
      keep: ""
      encryptTo: []
      drill: ""
  beginFrom:
    store: ""
    empty: false
    credentials: ""
    identity: ""
    snapshot: ""
    cluster: ""
    timeline: ""
    at: ""
    revision: 0
    beforeDelete: ""
    signedBy: ""
    acceptLoss: ""
  terminationGracePeriodSeconds: 3600
  podDisruptionBudget:
    enabled: true
  admissionPolicy:
    protectRecord: auto
    enabled: false
    limitAgents: true
  monitoring:
    serviceMonitor:
      enabled: false
      interval: 30s
      labels: {}
      from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/name: prometheus}
            matchExpressions: [{key: vcluster.loft.sh/managed-by, operator: DoesNotExist}]
    rules:
      enabled: false
      scope: release
      labels: {}
    dashboard:
      enabled: false
      labels:
        grafana_dashboard: "1"
  deployedEtcd:
    certificates: ""
    abandoned: false
    acceptLoss: ""
