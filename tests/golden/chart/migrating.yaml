# Differences from one.yaml.
# NetworkPolicy q:
#    egress:
# -    # Without a rule of their own, the pods could reach nothing in a namespace that denies by default.
# -    - {}
# +    # What every pod needs: DNS, the other pods, and the API server.
# +    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
# +    - to:
# +        - podSelector:
# +            matchLabels:
# +              app.kubernetes.io/name: quorate
# +              app.kubernetes.io/instance: q
# +              app.kubernetes.io/component: agent
# +              release: q
# +        - podSelector:
# +            matchLabels:
# +              app.kubernetes.io/name: quorate
# +              app.kubernetes.io/instance: q
# +              app.kubernetes.io/component: etcd
# +              release: q
# +    - ports: [{port: 443}, {port: 6443}, {port: 8443}, {port: 16443}]
# +    - to:
# +      - ipBlock:
# +          cidr: 10.0.0.0/8
# PodDisruptionBudget q:
#    maxUnavailable: 1
# -  unhealthyPodEvictionPolicy: AlwaysAllow
# +  unhealthyPodEvictionPolicy: IfHealthyBudget
#    selector:
# StatefulSet q:
#  spec:
# -  replicas: 1
# +  replicas: 3
#    serviceName: q-headless
# ...
#        annotations:
# -        checksum/config: db0dd0df09599532
# +        checksum/config: 1a38f6679e18f427
#          kubectl.kubernetes.io/default-container: quorate
# ...
#                value: /data/pki/etcd/client.key
# -            - name: QUORATE_DEPLOYED_CLAIM
# -              value: data-q-etcd-0
# +            - name: QUORATE_DEPLOYED_ETCD
# +              value: https://q-etcd-0.q-etcd-headless.ns:2379,https://q-etcd-1.q-etcd-headless.ns:2379,https://q-etcd-2.q-etcd-headless.ns:2379
#            ports:
# ...
#                readOnly: true
# +            - name: deployed-etcd
# +              mountPath: /run/deployed-etcd
# +              readOnly: true
#        volumes:
# ...
#                    items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
# +        - name: deployed-etcd
# +          secret:
# +            secretName: my-certs
# +            items:
# +              - {key: etcd-ca.crt, path: etcd-ca.crt}
# +              - {key: etcd-server.crt, path: etcd-server.crt}
# +              - {key: etcd-server.key, path: etcd-server.key}
---
# Source: quorate/templates/networkpolicy.yaml
# What may connect to etcd's pods. It has no effect where the network plugin does not enforce policies. Probes need no
# rule: Kubernetes always lets a node connect to its own pods.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: q-etcd
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: q
      app.kubernetes.io/component: etcd
      release: q
  policyTypes: [Ingress, Egress]
  ingress:
    # The other pods of this StatefulSet.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
              app.kubernetes.io/instance: q
              app.kubernetes.io/component: etcd
              release: q
    # The embedded etcd, which copies the data during a migration.
    - ports: [{port: 2379}]
      from:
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
  egress:
    # What every pod needs: DNS, the other pods, and the API server.
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 5353, protocol: UDP}, {port: 5353, protocol: TCP}]
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
              app.kubernetes.io/instance: q
              app.kubernetes.io/component: etcd
              release: q
    - ports: [{port: 443}, {port: 6443}, {port: 8443}, {port: 16443}]
    - to:
      - ipBlock:
          cidr: 10.0.0.0/8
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
            extraArgs: []
            migrateFromDeployedEtcd: true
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
  # The agents reread this file while they run.
  backup.json: |
    {
      "enabled": false
    }
---
# Source: quorate/templates/etcd/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: q-etcd
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    app.kubernetes.io/component: etcd
spec:
  selector:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/component: etcd
    release: q
  ports:
    - name: client
      port: 2379
      targetPort: client
    - name: peer
      port: 2380
      targetPort: peer
---
# Source: quorate/templates/etcd/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: q-etcd-headless
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    app.kubernetes.io/component: etcd
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/component: etcd
    release: q
  ports:
    - name: client
      port: 2379
      targetPort: client
    - name: peer
      port: 2380
      targetPort: peer
---
# Source: quorate/templates/etcd/statefulset.yaml
# Plain etcd with a fixed list of members: no agent adds, removes or replaces one.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: q-etcd
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    app.kubernetes.io/component: etcd
spec:
  replicas: 3
  serviceName: q-etcd-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: q
      app.kubernetes.io/component: etcd
      release: q
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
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
        app.kubernetes.io/component: etcd
        release: q
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: true
      terminationGracePeriodSeconds: 30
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
                    app.kubernetes.io/component: etcd
                    release: q
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: quorate
              app.kubernetes.io/instance: q
              app.kubernetes.io/component: etcd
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
        - name: etcd
          image: registry.k8s.io/etcd:3.6.8-0
          command:
            - etcd
            - --name=$(NAME)
            - --data-dir=/var/lib/etcd
            - --snapshot-count=10000
            - --initial-cluster=q-etcd-0=https://q-etcd-0.q-etcd-headless.ns:2380,q-etcd-1=https://q-etcd-1.q-etcd-headless.ns:2380,q-etcd-2=https://q-etcd-2.q-etcd-headless.ns:2380
            - --initial-cluster-state=new
            - --initial-cluster-token=q
            - --listen-client-urls=https://0.0.0.0:2379
            - --advertise-client-urls=https://$(NAME).q-etcd-headless.ns:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --initial-advertise-peer-urls=https://$(NAME).q-etcd-headless.ns:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --client-cert-auth=true
            - --cert-file=/run/config/pki/etcd-server.crt
            - --key-file=/run/config/pki/etcd-server.key
            - --trusted-ca-file=/run/config/pki/etcd-ca.crt
            - --peer-client-cert-auth=true
            - --peer-cert-file=/run/config/pki/etcd-peer.crt
            - --peer-key-file=/run/config/pki/etcd-peer.key
            - --peer-trusted-ca-file=/run/config/pki/etcd-ca.crt
          env:
            - name: NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          ports:
            - name: client
              containerPort: 2379
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2381
          startupProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 15
            failureThreshold: 24
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 15
            failureThreshold: 8
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 3
          resources:
            requests:
              cpu: 20m
              memory: 150Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: data
              mountPath: /var/lib/etcd
            - name: certs
              mountPath: /run/config/pki
              readOnly: true
      volumes:
        - name: certs
          secret:
            secretName: my-certs
