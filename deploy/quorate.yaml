---
# Source: quorate-vcluster/templates/values.yaml
# Values for vCluster's own chart that run etcd and Quorate's agent in its pods. Give this file last:
#
#   vcluster create NAME --values quorate.yaml
#
# `helm template` of the chart quorate-vcluster has written it. See docs/kubernetes/vcluster.md.
controlPlane:
  advanced:
    headlessService:
      labels:
        app.kubernetes.io/name: quorate
    podDisruptionBudget:
      enabled: true
      maxUnavailable: 1
      unhealthyPodEvictionPolicy: AlwaysAllow
  backingStore:
    database:
      embedded:
        enabled: false
    etcd:
      deploy:
        enabled: false
      external:
        enabled: true
        endpoint: 127.0.0.1:2379
        tls:
          caFile: /data/quorate/pki/etcd/ca.crt
          certFile: /data/quorate/pki/etcd/client.crt
          keyFile: /data/quorate/pki/etcd/client.key
  statefulSet:
    highAvailability:
      replicas: 3
    initContainers:
    - command:
      - quorate
      - run
      - --config
      - /etc/quorate/vcluster.yaml
      env:
      - name: VCLUSTER_NAME
        valueFrom:
          fieldRef:
            fieldPath: metadata.labels['release']
      - name: QUORATE_VCLUSTER_DATA
        value: /run/vcluster-data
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
      - name: QUORATE_SITE
        valueFrom:
          fieldRef:
            fieldPath: metadata.labels['topology.kubernetes.io/zone']
      - name: QUORATE_SERVICE
        value: $(VCLUSTER_NAME)-headless
      - name: QUORATE_VOLUME_SIZE
        value: 5Gi
      - name: ETCDCTL_CACERT
        value: /data/pki/etcd/ca.crt
      - name: ETCDCTL_CERT
        value: /data/pki/etcd/client.crt
      - name: ETCDCTL_KEY
        value: /data/pki/etcd/client.key
      - name: QUORATE_DEPLOYED_CLAIM
        value: data-$(VCLUSTER_NAME)-etcd-0
      image: localhost/quorate:0.2.0
      imagePullPolicy: IfNotPresent
      livenessProbe:
        failureThreshold: 6
        httpGet:
          path: /livez
          port: metrics
        periodSeconds: 10
        terminationGracePeriodSeconds: 60
        timeoutSeconds: 5
      name: quorate
      ports:
      - containerPort: 2379
        name: client
      - containerPort: 2380
        name: peer
      - containerPort: 2381
        name: metrics
      - containerPort: 2382
        name: agent
      readinessProbe:
        failureThreshold: 3
        httpGet:
          path: /readyz
          port: metrics
        periodSeconds: 1
        timeoutSeconds: 3
      resources:
        limits:
          memory: 4Gi
        requests:
          cpu: 100m
          memory: 256Mi
      restartPolicy: Always
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
        runAsGroup: 0
        runAsUser: 0
      startupProbe:
        failureThreshold: 600
        httpGet:
          path: /startupz
          port: metrics
        periodSeconds: 1
        terminationGracePeriodSeconds: 60
        timeoutSeconds: 3
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
      - mountPath: /data
        name: data
        subPath: quorate
      - mountPath: /run/vcluster-data
        name: data
      - mountPath: /etc/quorate
        name: quorate-agent-config
        readOnly: true
      - mountPath: /run/quorate
        name: quorate-agent-run
      - mountPath: /tmp
        name: quorate-agent-tmp
      - mountPath: /run/backup-credentials
        name: quorate-agent-backup-credentials
    labels:
      app.kubernetes.io/component: agent
      app.kubernetes.io/name: quorate
    persistence:
      addVolumes:
      - downwardAPI:
          items:
          - fieldRef:
              fieldPath: metadata.annotations['quorate/file.backup.json']
            path: backup.json
          - fieldRef:
              fieldPath: metadata.annotations['quorate/file.vcluster.yaml']
            path: vcluster.yaml
        name: quorate-agent-config
      - emptyDir: {}
        name: quorate-agent-run
      - emptyDir: {}
        name: quorate-agent-tmp
      - emptyDir:
          medium: Memory
          sizeLimit: 4Mi
        name: quorate-agent-backup-credentials
      volumeClaim:
        enabled: true
        size: 5Gi
    pods:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: binaries,certs,helm-cache,plugins,tmp,vcluster-logs,quorate-agent-run,quorate-agent-tmp,quorate-agent-backup-credentials
        config.alpha.linkerd.io/proxy-enable-native-sidecar: "true"
        config.beta.linkerd.io/proxy-enable-native-sidecar: "true"
        config.linkerd.io/proxy-enable-native-sidecar: "true"
        quorate/file.backup.json: |-
          {
            "enabled": false
          }
        quorate/file.vcluster.yaml: |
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
                replicas: 3
              persistence:
                volumeClaim:
                  enabled: true
              scheduling:
                podManagementPolicy: Parallel
          quorate:
            etcd: ""
            settings: {}
        sidecar.istio.io/nativeSidecar: "true"
      labels:
        app.kubernetes.io/component: agent
        app.kubernetes.io/name: quorate
    scheduling:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app: vcluster
                  app.kubernetes.io/component: agent
                  app.kubernetes.io/name: quorate
              topologyKey: kubernetes.io/hostname
            weight: 100
      podManagementPolicy: Parallel
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app: vcluster
            app.kubernetes.io/component: agent
            app.kubernetes.io/name: quorate
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
rbac:
  role:
    extraRules:
    - apiGroups:
      - coordination.k8s.io
      resources:
      - leases
      verbs:
      - create
      - get
      - update
    - apiGroups:
      - ""
      resources:
      - pods/status
      verbs:
      - patch
