# What only the rules for all releases do, on those of tests/golden/chart/all-alerts.yaml. alerts_test.py also plays the
# cases of one release on them.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - name: an alert names its cluster and the command for it
    interval: 1m
    input_series:
      - {series: 'quorate_parked{namespace="a", job="db-1-headless", replica="2"}', values: 1x9}
      - {series: 'quorate_parked{namespace="b", job="db-1-headless", replica="2"}', values: 0x9}
      - {series: 'quorate_parked{job="servers", replica="2"}', values: 1x9}
    alert_rule_test:
      - eval_time: 5m
        alertname: QuorateParked
        exp_alerts:
          - exp_labels: {namespace: a, job: db-1-headless, replica: "2", severity: critical}
            exp_annotations:
              summary: "replica 2 of cluster a/db-1, for at least 1m: the replica is parked because no automatic repair is safe"
              description: |-
                Quorate: keeps the data and waits for you
                next step: find the cause and the fix: kubectl quorate status db-1 --namespace a

  - name: a cluster is silent for as long as it has replicas, unlike one that is paused or deleted, or no etcd
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="gone-silent", job="q-headless", replica="0"}', values: 1x5}
      - {series: 'kube_statefulset_replicas{namespace="gone-silent", statefulset="q"}', values: 3x100}
      - {series: 'up{namespace="never-scraped", job="q-headless", container="quorate"}', values: 0x100}
      - {series: 'kube_statefulset_replicas{namespace="never-scraped", statefulset="q"}', values: 3x100}
      - {series: 'quorate_ready{namespace="paused", job="q-headless", replica="0"}', values: 1x5}
      - {series: 'kube_statefulset_replicas{namespace="paused", statefulset="q"}', values: 3x5 0x95}
      - {series: 'quorate_ready{namespace="deleted", job="q-headless", replica="0"}', values: 1x5}
      - {series: 'kube_statefulset_replicas{namespace="deleted", statefulset="q"}', values: 3x5}
      - {series: 'quorate_ready{namespace="back", job="q-headless", replica="0"}', values: 1x5 _x30 1x65}
      - {series: 'kube_statefulset_replicas{namespace="back", statefulset="q"}', values: 3x100}
      - {series: 'up{namespace="other", job="q-headless", container="redis"}', values: 0x100}
      - {series: 'kube_statefulset_replicas{namespace="other", statefulset="q"}', values: 3x100}
    promql_expr_test:
      - eval_time: 30m
        expr: count by (namespace) (ALERTS{alertstate="firing", alertname="QuorateSilent"})
        exp_samples:
          - {labels: '{namespace="gone-silent"}', value: 1}
          - {labels: '{namespace="never-scraped"}', value: 1}
          - {labels: '{namespace="back"}', value: 1}
      - eval_time: 95m
        expr: count by (namespace) (ALERTS{alertstate="firing", alertname="QuorateSilent"})
        exp_samples:
          - {labels: '{namespace="gone-silent"}', value: 1}
          - {labels: '{namespace="never-scraped"}', value: 1}

  - name: no agent runs the backup, and each cluster gets the alert of its kind
    interval: 1m
    input_series:
      - {series: 'quorate_backup_enabled{namespace="continuous", job="q-headless"}', values: 1x60}
      - {series: 'quorate_backup_continuous{namespace="continuous", job="q-headless"}', values: 1x60}
      - {series: 'quorate_backup_enabled{namespace="scheduled", job="q-headless"}', values: 1x60}
      - {series: 'quorate_backup_continuous{namespace="scheduled", job="q-headless"}', values: 0x60}
      - {series: 'quorate_backup_enabled{namespace="none", job="q-headless"}', values: 0x60}
      - {series: 'quorate_backup_continuous{namespace="none", job="q-headless"}', values: 0x60}
      - {series: 'quorate_backup_due_timestamp_seconds{namespace="none", job="q-headless"}', values: 0x60}
    promql_expr_test:
      - eval_time: 40m
        expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateBackupBehind", namespace="continuous"}', value: 1}
          - {labels: '{alertname="QuorateSnapshotOverdue", namespace="scheduled"}', value: 1}
