# Differences from one.yaml.
# NetworkPolicy q:
#                - {key: vcluster.loft.sh/managed-by, operator: DoesNotExist}
# +    # Prometheus.
# +    - ports: [{port: 2381}]
# +      from:
# +        - namespaceSelector: {}
# +          podSelector:
# +            matchExpressions:
# +            - key: vcluster.loft.sh/managed-by
# +              operator: DoesNotExist
# +            matchLabels:
# +              app.kubernetes.io/name: prometheus
# +    # The control plane's own ports are open to all.
# +    - ports:
# +        - port: 8443
#    egress:
# PodDisruptionBudget q:
#    maxUnavailable: 1
# -  unhealthyPodEvictionPolicy: AlwaysAllow
# +  unhealthyPodEvictionPolicy: IfHealthyBudget
#    selector:
# Role q:
#      resources: [secrets]
# -    resourceNames: ["q-etcd-certs"]
# +    resourceNames: ["q-etcd-certs","q-client-vcluster"]
#      verbs: [get, list, watch, update]
# Service q:
#        targetPort: client
# +    - name: api
# +      port: 8443
# +      targetPort: api
# StatefulSet q:
#  spec:
# -  replicas: 1
# +  replicas: 5
#    serviceName: q-headless
# ...
#          kubectl.kubernetes.io/default-container: quorate
# -        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: run,tmp,backup-credentials
# +        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: run,tmp,backup-credentials,control-plane,control-plane-tmp
#          config.alpha.linkerd.io/proxy-enable-native-sidecar: "true"
# ...
#            type: RuntimeDefault
# +      initContainers:
# +        - image: localhost/first:1
# +          name: first
#        containers:
# ...
#            imagePullPolicy: IfNotPresent
# -          command: [quorate, run, --config, /etc/quorate/vcluster.yaml]
# +          command: [quorate, run, --config, /etc/quorate/vcluster.yaml, --, quorate, control-plane, request, /run/control-plane]
#            # kubectl quorate status shows the last line of an agent that cannot start.
# ...
#                readOnly: true
# +            - name: control-plane
# +              mountPath: /run/control-plane
# +        # Runs as another user and without the data volume, the token or the agent's socket, in case it is compromised.
# +        # The agent decides when it runs and gives it a client certificate for etcd.
# +        - name: control-plane
# +          image: "localhost/quorate:0.2.0"
# +          imagePullPolicy: IfNotPresent
# +          command:
# +            - quorate
# +            - control-plane
# +            - serve
# +            - /data/pki/etcd
# +            - --
# +            - kube-apiserver
# +            - --secure-port=8443
# +            - --advertise-address=$(POD_IP)
# +          env:
# +            - name: QUORATE_ETCD_ENDPOINT
# +              value: https://127.0.0.1:2379
# +            - name: QUORATE_ETCD_CA
# +              value: /data/pki/etcd/ca.crt
# +            - name: QUORATE_ETCD_CERT
# +              value: /data/pki/etcd/client.crt
# +            - name: QUORATE_ETCD_KEY
# +              value: /data/pki/etcd/client.key
# +            - name: POD_IP
# +              valueFrom:
# +                fieldRef:
# +                  fieldPath: status.podIP
# +            - name: POD_NAME
# +              valueFrom:
# +                fieldRef:
# +                  fieldPath: metadata.name
# +            - name: POD_NAMESPACE
# +              valueFrom:
# +                fieldRef:
# +                  fieldPath: metadata.namespace
# +            - name: POD_UID
# +              valueFrom:
# +                fieldRef:
# +                  fieldPath: metadata.uid
# +            - name: LOG_LEVEL
# +              value: "2"
# +            - name: TOKEN
# +              valueFrom:
# +                secretKeyRef:
# +                  key: token
# +                  name: token
# +          ports:
# +            - name: api
# +              containerPort: 8443
# +          resources:
# +            requests:
# +              memory: 512Mi
# +          securityContext:
# +            allowPrivilegeEscalation: false
# +            capabilities:
# +              drop:
# +              - ALL
# +            readOnlyRootFilesystem: true
# +            runAsGroup: 65533
# +            runAsUser: 2000
# +          volumeMounts:
# +            - name: control-plane
# +              mountPath: /data/pki/etcd
# +              readOnly: true
# +            - name: control-plane-tmp
# +              mountPath: /tmp
# +            - mountPath: /extra
# +              name: extra
#        volumes:
# ...
#                    items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
# +        - name: control-plane
# +          emptyDir:
# +            medium: Memory
# +            sizeLimit: 1Mi
# +        - name: control-plane-tmp
# +          emptyDir: {}
# +        - emptyDir: {}
# +          name: extra
# ValidatingAdmissionPolicy quorate.ns.q:
#          resources: [configmaps]
# -        operations: [UPDATE, DELETE]
# +        operations: [CREATE, UPDATE, DELETE]
#        - apiGroups: [coordination.k8s.io]
# ...
#          resources: [leases]
# -        operations: [UPDATE, DELETE]
# +        operations: [CREATE, UPDATE, DELETE]
#    # The name is taken from the object, since a request that deletes a collection has none.
# ...
#        expression: request.userInfo.username != 'system:serviceaccount:ns:q'
# -    # A tool that restores a namespace creates both objects, and may then change their metadata.
# -    - name: changes-the-content
# -      expression: >-
# -        request.operation == 'DELETE' || (request.resource.resource == 'leases'
# -        ? object.?spec != oldObject.?spec
# -        : object.?data != oldObject.?data || object.?immutable != oldObject.?immutable)
#    validations:
# ...
#          request.userInfo.username.startsWith('system:serviceaccount:kube-system:'))
# -      message: only the agents of ns/q may write this object; to restore a namespace, delete that namespace first
# +      message: only the agents of ns/q may write this object; to restore a namespace, set quorate.admissionPolicy.enabled to false first
#        reason: Forbidden
# ValidatingAdmissionPolicy quorate-agents.ns.q:
#          oldObject != null || (variables.kind == 'secrets'
# -        ? (variables.isFromBackup || object.metadata.name in ["q-etcd-certs"]) &&
# +        ? (variables.isFromBackup || object.metadata.name in ["q-etcd-certs","q-client-vcluster"]) &&
#          object.type != 'kubernetes.io/service-account-token'
---
# Source: quorate/templates/secrets.yaml
apiVersion: v1
kind: Secret
metadata:
  name: q-client-vcluster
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
            extraArgs: []
            migrateFromDeployedEtcd: false
            snapshotCount: 0
      statefulSet:
        highAvailability:
          replicas: 5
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
  # The agents reread this file too.
  clients: "vcluster"
---
# Source: quorate/templates/monitoring/dashboard.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: q-dashboard
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    grafana_dashboard: "1"
data:
  quorate.json: |
    {
     "uid": "quorate",
     "title": "Quorate",
     "tags": [
      "etcd",
      "quorate"
     ],
     "schemaVersion": 39,
     "timezone": "",
     "refresh": "30s",
     "time": {
      "from": "now-1h",
      "to": "now"
     },
     "templating": {
      "list": [
       {
        "name": "datasource",
        "type": "datasource",
        "query": "prometheus"
       },
       {
        "name": "job",
        "type": "query",
        "datasource": {
         "type": "prometheus",
         "uid": "${datasource}"
        },
        "query": "label_values(quorate_ready, job)",
        "refresh": 2,
        "sort": 1
       },
       {
        "name": "namespace",
        "type": "query",
        "datasource": {
         "type": "prometheus",
         "uid": "${datasource}"
        },
        "query": "label_values(quorate_ready{job=\"$job\"}, namespace)",
        "refresh": 2,
        "sort": 1,
        "description": "Empty for a cluster on servers, whose metrics have no such label"
       }
      ]
     },
     "panels": [
      {
       "id": 1,
       "type": "stat",
       "title": "Ready",
       "gridPos": {
        "w": 6,
        "h": 4,
        "x": 0,
        "y": 0
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {},
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "sum(quorate_ready{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "ready",
         "instant": true
        },
        {
         "refId": "B",
         "expr": "max(quorate_desired_replicas{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "desired",
         "instant": true
        }
       ]
      },
      {
       "id": 2,
       "type": "stat",
       "title": "Parked replicas",
       "gridPos": {
        "w": 6,
        "h": 4,
        "x": 6,
        "y": 0
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {},
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "sum(quorate_parked{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "parked",
         "instant": true
        }
       ]
      },
      {
       "id": 3,
       "type": "stat",
       "title": "Membership change in progress",
       "gridPos": {
        "w": 6,
        "h": 4,
        "x": 12,
        "y": 0
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {},
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "sum(quorate_authority{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "authority",
         "instant": true
        }
       ]
      },
      {
       "id": 4,
       "type": "stat",
       "title": "Running etcd processes",
       "gridPos": {
        "w": 6,
        "h": 4,
        "x": 18,
        "y": 0
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {},
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "sum(quorate_etcd_running{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "running",
         "instant": true
        }
       ]
      },
      {
       "id": 13,
       "type": "stat",
       "title": "Repair",
       "description": "To see what Quorate would do, run quorate repair plan, or kubectl quorate repair plan",
       "gridPos": {
        "w": 6,
        "h": 4,
        "x": 0,
        "y": 4
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "mappings": [
          {
           "type": "value",
           "options": {
            "0": {
             "text": "none waits",
             "color": "green",
             "index": 0
            },
            "1": {
             "text": "waits for approval",
             "color": "orange",
             "index": 1
            }
           }
          }
         ]
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max(quorate_repair_waiting{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "repair",
         "instant": true
        }
       ]
      },
      {
       "id": 14,
       "type": "stat",
       "title": "Maintenance ends in",
       "gridPos": {
        "w": 6,
        "h": 4,
        "x": 6,
        "y": 4
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "unit": "s",
         "mappings": [
          {
           "type": "value",
           "options": {
            "0": {
             "text": "no maintenance",
             "color": "green",
             "index": 0
            }
           }
          }
         ]
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "clamp_min(max(quorate_maintenance_ends_timestamp_seconds{namespace=\"$namespace\", job=\"$job\"}) - time(), 0)",
         "legendFormat": "left",
         "instant": true
        }
       ]
      },
      {
       "id": 15,
       "type": "stat",
       "title": "Remote backup",
       "gridPos": {
        "w": 6,
        "h": 4,
        "x": 12,
        "y": 4
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "mappings": [
          {
           "type": "value",
           "options": {
            "0": {
             "text": "none",
             "color": "orange",
             "index": 0
            },
            "1": {
             "text": "no problem",
             "color": "green",
             "index": 1
            },
            "2": {
             "text": "fails",
             "color": "red",
             "index": 2
            }
           }
          }
         ]
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max(quorate_backup_enabled{namespace=\"$namespace\", job=\"$job\"}) * (1 + max(quorate_backup_problem{namespace=\"$namespace\", job=\"$job\"}))",
         "legendFormat": "backup",
         "instant": true
        }
       ]
      },
      {
       "id": 16,
       "type": "stat",
       "title": "Quota used",
       "gridPos": {
        "w": 6,
        "h": 4,
        "x": 18,
        "y": 4
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "unit": "percentunit",
         "thresholds": {
          "mode": "absolute",
          "steps": [
           {
            "color": "green",
            "value": null
           },
           {
            "color": "red",
            "value": 0.85
           }
          ]
         }
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max(quorate_quota_used_ratio{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "used",
         "instant": true
        }
       ]
      },
      {
       "id": 5,
       "type": "timeseries",
       "title": "Ready, by replica",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 0,
        "y": 8
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0,
         "max": 1
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "quorate_ready{namespace=\"$namespace\", job=\"$job\"}",
         "legendFormat": "{{replica}}"
        }
       ]
      },
      {
       "id": 6,
       "type": "timeseries",
       "title": "etcd exits, by replica",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 12,
        "y": 8
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "quorate_etcd_exits{namespace=\"$namespace\", job=\"$job\"}",
         "legendFormat": "{{replica}}"
        }
       ]
      },
      {
       "id": 17,
       "type": "timeseries",
       "title": "Database and quota",
       "description": "etcd refuses writes when the file reaches the quota",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 0,
        "y": 16
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0,
         "unit": "bytes"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max(etcd_mvcc_db_total_size_in_bytes{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "file"
        },
        {
         "refId": "B",
         "expr": "max(etcd_mvcc_db_total_size_in_use_in_bytes{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "in use"
        },
        {
         "refId": "C",
         "expr": "max(quorate_live_data_bytes{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "live data"
        },
        {
         "refId": "D",
         "expr": "min(quorate_quota_bytes{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "quota"
        }
       ]
      },
      {
       "id": 18,
       "type": "timeseries",
       "title": "Free disk space",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 12,
        "y": 16
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0,
         "unit": "bytes"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "quorate_disk_free_bytes{namespace=\"$namespace\", job=\"$job\"}",
         "legendFormat": "{{instance}}"
        }
       ]
      },
      {
       "id": 19,
       "type": "timeseries",
       "title": "Time of a sync, 99th percentile",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 0,
        "y": 24
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0,
         "unit": "s"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "histogram_quantile(0.99, sum by (instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{namespace=\"$namespace\", job=\"$job\"}[$__rate_interval])))",
         "legendFormat": "log, {{instance}}"
        },
        {
         "refId": "B",
         "expr": "histogram_quantile(0.99, sum by (instance, le) (rate(etcd_disk_backend_commit_duration_seconds_bucket{namespace=\"$namespace\", job=\"$job\"}[$__rate_interval])))",
         "legendFormat": "database, {{instance}}"
        }
       ]
      },
      {
       "id": 20,
       "type": "timeseries",
       "title": "Leader changes",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 12,
        "y": 24
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max(increase(etcd_server_leader_changes_seen_total{namespace=\"$namespace\", job=\"$job\"}[$__rate_interval]))",
         "legendFormat": "changes"
        }
       ]
      },
      {
       "id": 21,
       "type": "timeseries",
       "title": "Age of the remote backup",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 0,
        "y": 32
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0,
         "unit": "s"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "time() - max(quorate_backup_stored_timestamp_seconds{namespace=\"$namespace\", job=\"$job\"} > 0)",
         "legendFormat": "changes are stored"
        },
        {
         "refId": "B",
         "expr": "time() - max(quorate_backup_proven_timestamp_seconds{namespace=\"$namespace\", job=\"$job\"} > 0)",
         "legendFormat": "verified"
        },
        {
         "refId": "C",
         "expr": "time() - max(quorate_backup_snapshot_timestamp_seconds{namespace=\"$namespace\", job=\"$job\"} > 0)",
         "legendFormat": "snapshot"
        }
       ]
      },
      {
       "id": 22,
       "type": "timeseries",
       "title": "Size of the last snapshot",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 12,
        "y": 32
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0,
         "unit": "bytes"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "max(quorate_backup_snapshot_bytes{namespace=\"$namespace\", job=\"$job\"})",
         "legendFormat": "snapshot"
        }
       ]
      },
      {
       "id": 7,
       "type": "timeseries",
       "title": "Rules applied",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 0,
        "y": 40
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "sum by (rule) (increase(quorate_rules_total{namespace=\"$namespace\", job=\"$job\", verdict=\"taken\"}[$__rate_interval]))",
         "legendFormat": "{{rule}}"
        }
       ]
      },
      {
       "id": 8,
       "type": "timeseries",
       "title": "Commands",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 12,
        "y": 40
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "sum by (command) (increase(quorate_commands_total{namespace=\"$namespace\", job=\"$job\"}[$__rate_interval]))",
         "legendFormat": "{{command}}"
        }
       ]
      },
      {
       "id": 9,
       "type": "timeseries",
       "title": "Events, by replica",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 0,
        "y": 48
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0,
         "unit": "ops"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "rate(quorate_event_seq{namespace=\"$namespace\", job=\"$job\"}[$__rate_interval])",
         "legendFormat": "{{replica}}"
        }
       ]
      },
      {
       "id": 10,
       "type": "timeseries",
       "title": "Reports from other agents",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 12,
        "y": 48
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0,
         "unit": "ops"
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "sum by (peer) (rate(quorate_peer_reports_total{namespace=\"$namespace\", job=\"$job\"}[$__rate_interval]))",
         "legendFormat": "from {{peer}}"
        },
        {
         "refId": "B",
         "expr": "sum by (reason) (rate(quorate_peer_reports_refused_total{namespace=\"$namespace\", job=\"$job\"}[$__rate_interval]))",
         "legendFormat": "refused: {{reason}}"
        }
       ]
      },
      {
       "id": 11,
       "type": "timeseries",
       "title": "Control plane running, by replica",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 0,
        "y": 56
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0,
         "max": 1
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "quorate_control_plane_running{namespace=\"$namespace\", job=\"$job\"}",
         "legendFormat": "{{replica}}"
        }
       ]
      },
      {
       "id": 12,
       "type": "timeseries",
       "title": "Control plane exits, by replica",
       "gridPos": {
        "w": 12,
        "h": 8,
        "x": 12,
        "y": 56
       },
       "datasource": {
        "type": "prometheus",
        "uid": "${datasource}"
       },
       "fieldConfig": {
        "defaults": {
         "min": 0
        },
        "overrides": []
       },
       "targets": [
        {
         "refId": "A",
         "expr": "quorate_control_plane_exits{namespace=\"$namespace\", job=\"$job\"}",
         "legendFormat": "{{replica}}"
        }
       ]
      }
     ]
    }
---
# Source: quorate/templates/monitoring/rules.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: q
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    release: prometheus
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
        - alert: QuorateRepairWaiting
          expr: max(quorate_repair_waiting{namespace="ns", job="q-headless"}) == 1
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 1m: a repair waits for your approval"
            description: |-
              Quorate: makes this repair only after you have approved it
              next step: see what Quorate would do, and how to allow it: kubectl quorate repair plan q --namespace ns
        - alert: QuorateWritesLost
          expr: max by (replica) (quorate_losses{namespace="ns", job="q-headless"}) > 0
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 1m: it has found acknowledged writes that the cluster lacks"
            description: |-
              Quorate: keeps those writes until you accept the loss
              next step: see the missing keys, and how to take them back: kubectl quorate status q --namespace ns
        - alert: QuorateMemberNotReady
          expr: |-
            min by (replica) (quorate_ready{namespace="ns", job="q-headless"}) == 0
              unless on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 10m: the replica is not ready"
            description: |-
              Quorate: restarts or replaces a failed member when that is safe
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateAgentDown
          expr: |-
            min by (replica) (quorate_agent_up{namespace="ns", job="q-headless"}) == 0
              unless on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1)
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 5m: the agent does not run or does not answer"
            description: |-
              Quorate: leaves a running etcd alone, but cannot restart or repair this replica without its agent
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateReplicasMissing
          expr: |-
            count(quorate_ready{namespace="ns", job="q-headless"}) < max(quorate_desired_replicas{namespace="ns", job="q-headless"})
              unless on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 10m: fewer pods are running than desired"
            description: |-
              Quorate: waits for Kubernetes to start the missing pods
              next step: see which pods are missing and why: kubectl quorate status q --namespace ns
        - alert: QuorateClaimFails
          expr: |-
            max by (replica, claim) (quorate_claim_fails{namespace="ns", job="q-headless"}) == 1
              unless on (replica, claim) (quorate_claim_fails{namespace="ns", job="q-headless", claim=~"one-may-fail|heals"} and on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1))
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 5m: the claim {{ $labels.claim }} fails, so the next restart or failure may become an outage"
            description: |-
              Quorate: keeps etcd serving, and checks again every few seconds
              next step: find the cause and the fix: kubectl quorate status q --namespace ns
        - alert: QuorateClaimUnknown
          expr: |-
            max by (replica, claim) (quorate_claim_unknown{namespace="ns", job="q-headless"}) == 1
              and on (replica) quorate_ready{namespace="ns", job="q-headless"} == 1
              unless on (replica, claim) (quorate_claim_unknown{namespace="ns", job="q-headless", claim=~"one-may-fail|heals"} and on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1))
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 30m: there is no evidence for the claim {{ $labels.claim }}"
            description: |-
              Quorate: keeps etcd serving, and does not call the cluster healthy
              next step: see which check has no result: kubectl quorate status q --namespace ns
        - alert: QuorateNodeHoldsQuorum
          expr: |-
            max(count by (on_node) (quorate_node_info{namespace="ns", job="q-headless"})) * 2
              >= (max(quorate_desired_replicas{namespace="ns", job="q-headless"}) >= 3)
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 10m: so many replicas run on one node that the quorum fails with it"
            description: |-
              Quorate: leaves it to Kubernetes where a pod runs
              next step: see which pod to move: kubectl quorate status q --namespace ns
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
        - alert: QuorateDatabaseFillsUp
          expr: min(quorate_database_full_in_seconds{namespace="ns", job="q-headless"}) < 3 * 86400
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 30m: live data will reach the quota or fill a volume within 3 days"
            description: |-
              Quorate: cannot free live data; etcd will refuse writes
              next step: see what grows: kubectl quorate usage q --namespace ns
        - alert: QuorateDatabaseNearlyFull
          expr: max(quorate_quota_used_ratio{namespace="ns", job="q-headless"}) > 0.85
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "cluster ns/q, for at least 15m: more than 85 % of the quota is in use"
            description: |-
              Quorate: compacts and defragments when the database is full; that frees no live data
              next step: see what takes the space: kubectl quorate usage q --namespace ns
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
          expr: |-
            max by (replica) (quorate_peers_silent_seconds{namespace="ns", job="q-headless"}) > 300
              unless on (replica) (quorate_desired_replicas{namespace="ns", job="q-headless"} == 2 and on () (max(quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless"}) > time() and sum(quorate_ready{namespace="ns", job="q-headless"}) >= max(quorate_desired_replicas{namespace="ns", job="q-headless"}) - 1))
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "replica {{ $labels.replica }} of cluster ns/q, for at least 5m: the agent is receiving no reports from the other agents"
            description: |-
              Quorate: keeps etcd running, but may not detect a volume that was rolled back
              next step: check that the pods can reach each other on port 2382, and read the agent's log: kubectl logs q-{{ $labels.replica }} --namespace ns
---
# Source: quorate/templates/monitoring/servicemonitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: q
  namespace: "ns"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: q
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: quorate-0.2.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: q
      app.kubernetes.io/component: members
  endpoints:
    - port: metrics
      interval: 30s
