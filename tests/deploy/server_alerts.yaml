# What only the alerts of the packages do, on deploy/release/alerts.yaml. alerts_test.py also plays the cases of one
# release on them.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - name: an alert names its server, and pods in the same Prometheus raise none
    interval: 1m
    input_series:
      - {series: 'quorate_parked{job="db", instance="b:2381", replica="1"}', values: 1x9}
      - {series: 'quorate_parked{namespace="ns", job="q-headless", replica="1"}', values: 1x9}
    alert_rule_test:
      - eval_time: 5m
        alertname: QuorateParked
        exp_alerts:
          - exp_labels: {job: db, instance: "b:2381", replica: "1", severity: critical}
            exp_annotations:
              summary: "server b:2381 of cluster db, for at least 1m: the replica is parked because no automatic repair is safe"
              description: |-
                Quorate: keeps the data and waits for you
                next step: find the cause and the fix: sudo quorate status

  - name: a server that is off is named, unlike a target that is no longer a server
    interval: 1m
    input_series:
      - {series: 'quorate_ready{job="db", instance="a:2381", replica="0"}', values: 1x9}
      - {series: 'quorate_desired_replicas{job="db", instance="a:2381", replica="0"}', values: 2x9}
      - {series: 'up{job="db", instance="b:2381"}', values: 0x9}
      - {series: 'quorate_ready{job="shrunk", instance="c:2381", replica="0"}', values: 1x9}
      - {series: 'quorate_desired_replicas{job="shrunk", instance="c:2381", replica="0"}', values: 1x9}
      - {series: 'up{job="shrunk", instance="d:2381"}', values: 0x9}
    promql_expr_test:
      - eval_time: 6m
        expr: count by (instance) (ALERTS{alertstate="firing", alertname="QuorateAgentDown"})
        exp_samples: [{labels: '{instance="b:2381"}', value: 1}]

  - name: a cluster is silent for as long as it has targets, unlike one that was removed, or another program
    interval: 1m
    input_series:
      - {series: 'quorate_ready{job="gone-silent"}', values: 1x5}
      - {series: 'up{job="gone-silent"}', values: 1x5 0x95}
      - {series: 'up{job="quorate-never-scraped"}', values: 0x100}
      - {series: 'quorate_agent_up{job="no-agent"}', values: 0x100}
      - {series: 'up{job="no-agent"}', values: 1x100}
      - {series: 'quorate_ready{job="removed"}', values: 1x5}
      - {series: 'up{job="removed"}', values: 1x5}
      - {series: 'up{job="quorate-backup"}', values: 1x100}
      - {series: 'up{job="redis"}', values: 0x100}
    promql_expr_test:
      - eval_time: 95m
        expr: count by (job) (ALERTS{alertstate="firing", alertname="QuorateSilent"})
        exp_samples:
          - {labels: '{job="gone-silent"}', value: 1}
          - {labels: '{job="quorate-never-scraped"}', value: 1}
          - {labels: '{job="no-agent"}', value: 1}
