# What Prometheus is told, and which alerts have to follow; for `promtool test rules`.
rule_files: [../../../examples/monitoring/lb-cluster-alerts.yml]
evaluation_interval: 1m
tests:
  - name: clients that stay unserved are one alert, and a move is none
    interval: 1m
    input_series:
      - series: lb_cluster_clients_unserved{cluster="web", instance="ip1"}
        values: 0 1 0 1 1
    alert_rule_test:
      - { eval_time: 2m, alertname: LbClusterClientsNotServed, exp_alerts: [] }
      - eval_time: 4m
        alertname: LbClusterClientsNotServed
        exp_alerts:
          - exp_labels: { cluster: web, severity: critical }
            exp_annotations:
              summary: "web: clients are not served"
              description: The first line of lbctl status says why, and since when.

  - name: a finding of both nodes is one alert, after more than one look
    interval: 1m
    input_series:
      - series: lb_cluster_findings{cluster="web", instance="ip1", code="no-quorum", affects="service"}
        values: 0 0 1 1 1
      - series: lb_cluster_findings{cluster="web", instance="ip2", code="no-quorum", affects="service"}
        values: 0 0 1 1 1
      - series: lb_cluster_findings{cluster="web", instance="ip1", code="drift", affects="nothing"}
        values: 1 1 1 1 1
    alert_rule_test:
      - { eval_time: 2m, alertname: LbClusterServiceAffected, exp_alerts: [] }
      - eval_time: 3m
        alertname: LbClusterServiceAffected
        exp_alerts:
          - exp_labels: { cluster: web, code: no-quorum, severity: warning }
            exp_annotations:
              summary: "web: the service does not run as it should (no-quorum)"
              description: lbctl status says what is wrong, and what to type.
      - { eval_time: 3m, alertname: LbClusterNoFailover, exp_alerts: [] }

  - name: an interruption is told for a quarter of an hour
    interval: 1m
    input_series:
      - series: lb_cluster_last_interruption_timestamp_seconds{cluster="web", instance="ip1"}
        values: 60x30
    alert_rule_test:
      - eval_time: 15m
        alertname: LbClusterInterrupted
        exp_alerts:
          - exp_labels: { cluster: web, severity: warning }
            exp_annotations:
              summary: "web: clients were without service"
              description: lbctl explain --last-failover says why, and for how long.
      - { eval_time: 16m, alertname: LbClusterInterrupted, exp_alerts: [] }

  - name: an interruption that somebody asked for is not told
    interval: 1m
    input_series:
      - series: lb_cluster_last_interruption_timestamp_seconds{cluster="web", instance="ip1"}
        values: 60x30
      - series: lb_cluster_last_interruption_planned{cluster="web", instance="ip1"}
        values: 1x30
    alert_rule_test:
      - { eval_time: 15m, alertname: LbClusterInterrupted, exp_alerts: [] }

  - name: two changes of the ring are a restart, many are a fault
    interval: 1m
    input_series:
      - series: lb_cluster_ring_sequence{cluster="web", instance="ip1"}
        values: 4 5 6 6 6 8 9 9
    alert_rule_test:
      - { eval_time: 4m, alertname: LbClusterUnstable, exp_alerts: [] }
      - eval_time: 7m
        alertname: LbClusterUnstable
        exp_alerts:
          - exp_labels: { cluster: web, severity: warning }
            exp_annotations:
              summary: "web: the nodes lose each other again and again"
              description: lbctl timeline --since 2h, and lbctl doctor
