# What fires, and when, of the alerts of a cluster: promtool's own format, run by alerts_test.py on the rules of
# tests/golden/chart/monitored.yaml. Each case names all that fires then; nothing else may.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster is left alone
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="1"}', values: 1x60}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="2"}', values: 1x60}
      - {series: 'quorate_desired_replicas{namespace="ns", job="q-headless", replica="0"}', values: 3x60}
      - {series: 'quorate_parked{namespace="ns", job="q-headless", replica="0"}', values: 0x60}
      - {series: 'quorate_authority{namespace="ns", job="q-headless", replica="0"}', values: 0 1 1 0x57}
      - {series: 'quorate_etcd_exits{namespace="ns", job="q-headless", replica="0"}', values: 0x10 1x50}
      - {series: 'quorate_control_plane_exits{namespace="ns", job="q-headless", replica="0"}', values: 0x10 1x50}
      - {series: 'quorate_peer_reports_refused_total{namespace="ns", job="q-headless", reason="not-believed"}', values: 3x60}
      - {series: 'quorate_certificate_expires_timestamp_seconds{namespace="ns", job="q-headless", replica="0", certificate="server"}', values: 3000000x60}
      - {series: 'quorate_peers_silent_seconds{namespace="ns", job="q-headless", replica="0"}', values: 29x20 290x10 0x30}
    promql_expr_test:
      - {eval_time: 30m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: []}
      - {eval_time: 59m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: []}

  - name: a ready replica proves a quorum, whatever the agents of the other two report
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 0x20}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="1"}', values: 0x20}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="2"}', values: 1x20}
      - {series: 'quorate_desired_replicas{namespace="ns", job="q-headless", replica="2"}', values: 3x20}
    promql_expr_test:
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 15m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="QuorateMemberNotReady"}', value: 2}]

  - name: two of three are gone, so the third is not ready
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="2"}', values: 0x20}
      - {series: 'quorate_desired_replicas{namespace="ns", job="q-headless", replica="2"}', values: 3x20}
    promql_expr_test:
      - eval_time: 15m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateQuorumLost"}', value: 1}
          - {labels: '{alertname="QuorateMemberNotReady"}', value: 1}
          - {labels: '{alertname="QuorateReplicasMissing"}', value: 1}

  - name: no agent answers, and the desired number is unknown
    interval: 1m
    input_series: []
    promql_expr_test:
      - eval_time: 10m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="QuorateSilent"}', value: 1}]

  - name: no agent answers, though three are desired
    interval: 1m
    input_series:
      - {series: 'kube_statefulset_replicas{namespace="ns", statefulset="q"}', values: 3x20}
    promql_expr_test:
      - eval_time: 10m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="QuorateSilent"}', value: 1}]

  - name: a paused cluster is silent on purpose
    interval: 1m
    input_series:
      - {series: 'kube_statefulset_replicas{namespace="ns", statefulset="q"}', values: 0x20}
      - {series: 'kube_statefulset_replicas{namespace="ns", statefulset="other"}', values: 3x20}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: []}

  - name: a claim fails, another has no evidence, and two of three replicas share a node
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="1"}', values: 1x60}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="2"}', values: 1x60}
      - {series: 'quorate_desired_replicas{namespace="ns", job="q-headless", replica="0"}', values: 3x60}
      - {series: 'quorate_claim_fails{namespace="ns", job="q-headless", replica="0", claim="starts-again"}', values: 1x60}
      - {series: 'quorate_claim_unknown{namespace="ns", job="q-headless", replica="1", claim="restorable"}', values: 1x60}
      - {series: 'quorate_node_info{namespace="ns", job="q-headless", replica="0", on_node="a"}', values: 1x60}
      - {series: 'quorate_node_info{namespace="ns", job="q-headless", replica="1", on_node="b"}', values: 1x60}
      - {series: 'quorate_node_info{namespace="ns", job="q-headless", replica="2", on_node="a"}', values: _x15 1x45}
    promql_expr_test:
      - eval_time: 14m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="QuorateClaimFails"}', value: 1}]
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateClaimFails"}', value: 1}
          - {labels: '{alertname="QuorateClaimUnknown"}', value: 1}
          - {labels: '{alertname="QuorateNodeHoldsQuorum"}', value: 1}

  - name: a replica has writes that the cluster has lost, until a person accepts that
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_losses{namespace="ns", job="q-headless", replica="0"}', values: 1x20 0x39}
    promql_expr_test:
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="QuorateWritesLost"}', value: 1}]
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []

  - name: a replica waits for a person, and a change does not end
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_parked{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_authority{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
    promql_expr_test:
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="QuorateParked"}', value: 1}]
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateParked"}', value: 1}
          - {labels: '{alertname="QuorateChangeTakesLong"}', value: 1}

  - name: processes that end again and again, reports that are refused, a certificate that is not renewed
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_etcd_exits{namespace="ns", job="q-headless", replica="0"}', values: 0+1x60}
      - {series: 'quorate_control_plane_exits{namespace="ns", job="q-headless", replica="0"}', values: 0+1x60}
      - {series: 'quorate_peer_reports_refused_total{namespace="ns", job="q-headless", reason="not-believed"}', values: 0+1x60}
      - {series: 'quorate_certificate_expires_timestamp_seconds{namespace="ns", job="q-headless", replica="0", certificate="server"}', values: 1000000x60}
    promql_expr_test:
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateEtcdKeepsExiting"}', value: 1}
          - {labels: '{alertname="QuorateControlPlaneKeepsExiting"}', value: 1}
          - {labels: '{alertname="QuorateReportsRefused"}', value: 1}
          - {labels: '{alertname="QuorateCertificateExpires"}', value: 1}

  - name: one agent gets no reports, the others do
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x20}
      - {series: 'quorate_peers_silent_seconds{namespace="ns", job="q-headless", replica="0"}', values: 0+60x20}
      - {series: 'quorate_peers_silent_seconds{namespace="ns", job="q-headless", replica="1"}', values: 1x20}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: []}
      - eval_time: 12m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="QuoratePeersSilent"}', value: 1}]

  - name: the cluster record is put back
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x20}
      - {series: 'quorate_rules_total{namespace="ns", job="q-headless", rule="R09", verdict="taken"}', values: 0+1x20}
      - {series: 'quorate_rules_total{namespace="ns", job="q-headless", rule="R27", verdict="taken"}', values: 0x10 1x10}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: []}
      - eval_time: 12m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="QuorateRecordReplaced"}', value: 1}]

  - name: live data will soon fill a database that is nearly full
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_quota_used_ratio{namespace="ns", job="q-headless", replica="0"}', values: 0.9x60}
      - {series: 'quorate_database_full_in_seconds{namespace="ns", job="q-headless", replica="0"}', values: 86400x60}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: []}
      - eval_time: 40m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateDatabaseFillsUp"}', value: 1}
          - {labels: '{alertname="QuorateDatabaseNearlyFull"}', value: 1}

  - name: a repair waits until a person approves it
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x20}
      - {series: 'quorate_repair_waiting{namespace="ns", job="q-headless", replica="0"}', values: 1x10 0x9}
    promql_expr_test:
      - eval_time: 5m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateRepairWaiting"}', value: 1}
      - eval_time: 15m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []

  - name: a maintenance of 40 minutes excuses one replica that is down, and only while it lasts
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="1"}', values: 1x60}
      - {series: 'quorate_agent_up{namespace="ns", job="q-headless", replica="2"}', values: 0x60}
      - {series: 'quorate_desired_replicas{namespace="ns", job="q-headless", replica="0"}', values: 3x60}
      - {series: 'quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless", replica="0"}', values: 2400x60}
      - {series: 'quorate_claim_fails{namespace="ns", job="q-headless", replica="0", claim="one-may-fail"}', values: 1x60}
      - {series: 'quorate_claim_unknown{namespace="ns", job="q-headless", replica="0", claim="heals"}', values: 1x60}
    promql_expr_test:
      - eval_time: 39m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 55m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateAgentDown"}', value: 1}
          - {labels: '{alertname="QuorateReplicasMissing"}', value: 1}
          - {labels: '{alertname="QuorateClaimFails"}', value: 1}

  - name: a maintenance excuses a replica that is not ready, but no claim about another subject
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="1"}', values: 1x60}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="2"}', values: 0x60}
      - {series: 'quorate_desired_replicas{namespace="ns", job="q-headless", replica="0"}', values: 3x60}
      - {series: 'quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless", replica="0"}', values: 9000x60}
      - {series: 'quorate_claim_fails{namespace="ns", job="q-headless", replica="0", claim="restorable"}', values: 1x60}
    promql_expr_test:
      - eval_time: 30m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateClaimFails"}', value: 1}

  - name: a maintenance does not excuse a second replica of five
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="1"}', values: 1x60}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="2"}', values: 1x60}
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="3"}', values: 0x60}
      - {series: 'quorate_desired_replicas{namespace="ns", job="q-headless", replica="0"}', values: 5x60}
      - {series: 'quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless", replica="0"}', values: 9000x60}
    promql_expr_test:
      - eval_time: 30m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateMemberNotReady"}', value: 1}
          - {labels: '{alertname="QuorateReplicasMissing"}', value: 1}

  - name: a maintenance never excuses the loss of the quorum, even of a single replica
    interval: 1m
    input_series:
      - {series: 'quorate_ready{namespace="ns", job="q-headless", replica="0"}', values: 0x60}
      - {series: 'quorate_desired_replicas{namespace="ns", job="q-headless", replica="0"}', values: 1x60}
      - {series: 'quorate_maintenance_ends_timestamp_seconds{namespace="ns", job="q-headless", replica="0"}', values: 9000x60}
    promql_expr_test:
      - eval_time: 30m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="QuorateQuorumLost"}', value: 1}
