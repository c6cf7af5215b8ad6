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
    # Without a rule of their own, the pods could reach nothing in a namespace that denies by default.
    - {}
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
  annotations:
    team: db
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
  annotations:
    team: db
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
    team: db
  annotations:
    team: db
spec:
  replicas: 3
  serviceName: q-etcd-headless
  podManagementPolicy: OrderedReady
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: q
      app.kubernetes.io/component: etcd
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
          - ReadWriteOncePod
        storageClassName: fast
        resources:
          requests:
            storage: 20Gi
  template:
    metadata:
      labels:
        app.kubernetes.io/name: quorate
        app.kubernetes.io/instance: q
        app.kubernetes.io/component: etcd
        release: q
        tier: store
      annotations:
        tier: store
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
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
        - name: etcd
          image: registry.example/etcd:3.5.26-0
          imagePullPolicy: Always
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
            - "--quota-backend-bytes=4294967296"
          env:
            - name: NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ETCD_LOG_LEVEL
              value: warn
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
            limits:
              memory: 2Gi
            requests:
              cpu: 1
              memory: 150Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
            runAsUser: 2000
          volumeMounts:
            - name: data
              mountPath: /var/lib/etcd
            - name: certs
              mountPath: /run/config/pki
              readOnly: true
            - mountPath: /extra
              name: extra
      volumes:
        - name: certs
          secret:
            secretName: my-certs
        - emptyDir: {}
          name: extra
