# The same for snapshots by a schedule, on the rules of tests/golden/chart/backup.yaml.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - name: one snapshot takes ten minutes, and the next one never comes
    interval: 1m
    input_series:
      - {series: 'quorate_backup_due_timestamp_seconds{namespace="ns", job="q-headless", replica="0"}', values: 0x120}
      - {series: 'quorate_backup_due_timestamp_seconds{namespace="ns", job="q-headless", replica="1"}', values: 600x20 4200x99}
    promql_expr_test:
      - {eval_time: 65m, expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname="QuorateSnapshotOverdue"})', exp_samples: []}
      - eval_time: 105m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname="QuorateSnapshotOverdue"})
        exp_samples: [{labels: '{alertname="QuorateSnapshotOverdue"}', value: 1}]

  - name: no agent runs the backup
    interval: 1m
    input_series:
      - {series: 'quorate_backup_due_timestamp_seconds{namespace="ns", job="q-headless", replica="0"}', values: 0x60}
    promql_expr_test:
      - eval_time: 35m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname="QuorateSnapshotOverdue"})
        exp_samples: [{labels: '{alertname="QuorateSnapshotOverdue"}', value: 1}]
