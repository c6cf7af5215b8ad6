# The same for the alerts of a continuous backup, on the rules of tests/golden/chart/continuous-backup.yaml.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - name: a backup that is seconds behind, and grows and shrinks a little
    interval: 1m
    input_series:
      - {series: 'quorate_backup_stored_timestamp_seconds{namespace="ns", job="q-headless"}', values: 0+60x60}
      - {series: 'quorate_backup_proven_timestamp_seconds{namespace="ns", job="q-headless"}', values: 0+60x60}
      - {series: 'quorate_backup_snapshot_bytes{namespace="ns", job="q-headless"}', values: 900x20 1000x20 600x20}
    promql_expr_test:
      - {eval_time: 59m, expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname=~"QuorateBackup.*"})', exp_samples: []}

  - name: the store is away
    interval: 1m
    input_series:
      - {series: 'quorate_backup_stored_timestamp_seconds{namespace="ns", job="q-headless"}', values: 0+60x10 600x70}
      - {series: 'quorate_backup_proven_timestamp_seconds{namespace="ns", job="q-headless"}', values: 0+60x10 600x70}
    promql_expr_test:
      - {eval_time: 14m, expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname=~"QuorateBackup.*"})', exp_samples: []}
      - eval_time: 22m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"QuorateBackup.*"})
        exp_samples: [{labels: '{alertname="QuorateBackupBehind"}', value: 1}]
      - eval_time: 78m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"QuorateBackup.*"})
        exp_samples:
          - {labels: '{alertname="QuorateBackupBehind"}', value: 1}
          - {labels: '{alertname="QuorateBackupUnproven"}', value: 1}

  - name: no backup runs
    interval: 1m
    input_series: []
    promql_expr_test:
      - eval_time: 10m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"QuorateBackup.*"})
        exp_samples: [{labels: '{alertname="QuorateBackupBehind"}', value: 1}]

  - name: a drill fails, and the next one does not
    interval: 1m
    input_series:
      - {series: 'quorate_backup_stored_timestamp_seconds{namespace="ns", job="q-headless"}', values: 0+60x60}
      - {series: 'quorate_backup_drill_failed{namespace="ns", job="q-headless"}', values: 0x10 1x20 0x20}
    promql_expr_test:
      - eval_time: 20m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"QuorateBackup.*"})
        exp_samples: [{labels: '{alertname="QuorateBackupDrillFailed"}', value: 1}]
      - {eval_time: 40m, expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname=~"QuorateBackup.*"})', exp_samples: []}

  - name: most objects are gone from the last snapshot
    interval: 1m
    input_series:
      - {series: 'quorate_backup_stored_timestamp_seconds{namespace="ns", job="q-headless"}', values: 0+60x60}
      - {series: 'quorate_backup_snapshot_bytes{namespace="ns", job="q-headless"}', values: 1000x20 400x20}
    promql_expr_test:
      - eval_time: 30m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"QuorateBackup.*"})
        exp_samples: [{labels: '{alertname="QuorateBackupShrank"}', value: 1}]

  - name: the store refuses every write
    interval: 1m
    input_series:
      - {series: 'quorate_backup_stored_timestamp_seconds{namespace="ns", job="q-headless"}', values: 0+60x60}
      - {series: 'quorate_backup_problem{namespace="ns", job="q-headless", replica="0"}', values: 0x60}
      - {series: 'quorate_backup_problem{namespace="ns", job="q-headless", replica="1"}', values: 0x10 1x50}
    promql_expr_test:
      - eval_time: 20m
        expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"QuorateBackup.*"})
        exp_samples: [{labels: '{alertname="QuorateBackupFailing"}', value: 1}]

  - name: a new leader has not reported the size of its snapshot yet
    interval: 1m
    input_series:
      - {series: 'quorate_backup_stored_timestamp_seconds{namespace="ns", job="q-headless"}', values: 0+60x60}
      - {series: 'quorate_backup_snapshot_bytes{namespace="ns", job="q-headless"}', values: 1000x20 0x20}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count by (alertname) (ALERTS{alertstate="firing", alertname=~"QuorateBackup.*"})', exp_samples: []}
