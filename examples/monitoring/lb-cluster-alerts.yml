# Alerts for lb-cluster. Both nodes tell what they see; each alert comes once for a pair.
# Only the first two are critical: the site is down, or nothing shows that it is up.
groups:
  - name: lb-cluster
    rules:
      - alert: LbClusterClientsNotServed
        # The pair moves the service within seconds if the other host can serve.
        expr: >-
          max by (cluster) (
            lb_cluster_clients_unserved
            unless on (instance) (time() - node_textfile_mtime_seconds{file=~".*lb-cluster.prom"} > 300)
          ) == 1
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.cluster }}: clients are not served"
          description: "The first line of lbctl status says why, and since when."

      - alert: LbClusterStateUnknown
        # Each host is down, has no agent, has stale metrics, or cannot tell what clients get.
        expr: >-
          group by (cluster) (up{job="lb-cluster"} or last_over_time(lb_cluster_up[1h]))
          unless on (cluster) (
            lb_cluster_up == 1
            unless on (instance) lb_cluster_rating{level="unknown"} == 1
            unless on (instance) (time() - node_textfile_mtime_seconds{file=~".*lb-cluster.prom"} > 300)
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.cluster }}: no host reports that clients are served"
          description: "Fetch a page of the site. Then check both hosts, and run lbctl status there."

      - alert: LbClusterServiceAffected
        expr: >-
          max by (cluster, code) (lb_cluster_findings{affects="service"}) > 0
          unless on (cluster) lb_cluster_clients_unserved == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }}: the service does not run as it should ({{ $labels.code }})"
          description: "lbctl status says what is wrong, and what to type."

      - alert: LbClusterNoFailover
        expr: >-
          max by (cluster, code) (lb_cluster_findings{affects="failover"}) > 0
          unless on (cluster) lb_cluster_clients_unserved == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }}: the loss of a node may stop the service ({{ $labels.code }})"
          description: "lbctl status says what is wrong, and what to type."

      - alert: LbClusterInterrupted
        # A planned move and a drill are no news.
        expr: >-
          time() - max by (cluster) (lb_cluster_last_interruption_timestamp_seconds) < 900
          unless on (cluster) max by (cluster) (lb_cluster_last_interruption_planned) == 1
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }}: clients were without service"
          description: "lbctl explain --last-failover says why, and for how long."

      - alert: LbClusterAgentDown
        expr: lb_cluster_up == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: lb-agent does not answer"
          description: "systemctl status lb-agent"

      - alert: LbClusterMetricsMissing
        expr: up{job="lb-cluster"} unless on (instance) lb_cluster_up
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: Prometheus gets no metrics of the cluster from this host"
          description: "Check the host, its node_exporter, and systemctl status lb-metrics.timer"

      - alert: LbClusterMetricsOld
        expr: time() - node_textfile_mtime_seconds{file=~".*lb-cluster.prom"} > 300
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: metrics of the cluster are no longer written"
          description: "systemctl status lb-metrics.timer lb-metrics.service"

      - alert: LbClusterUnstable
        expr: max by (cluster) (changes(lb_cluster_ring_sequence[1h])) > 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }}: the nodes lose each other again and again"
          description: "lbctl timeline --since 2h, and lbctl doctor"

      - alert: LbClusterLeaseAtRisk
        expr: lb_cluster_lease_margin_seconds < 0.4
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the node has nearly lost the address, because it runs late"
          description: "Look for what takes the processor or stops the host: snapshots, backups, steal time."

      - alert: LbClusterCertificateExpires
        expr: lb_cluster_certificate_expiry_timestamp_seconds - time() < 14 * 86400 unless lb_cluster_certificate_expiry_timestamp_seconds - time() > lb_cluster_certificate_lifetime_seconds / 4
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.file }} expires in {{ $value | humanizeDuration }}"
          description: "Renew it, then run: lbctl certificate deploy"
