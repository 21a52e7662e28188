# Part of /etc/prometheus/prometheus.yml: both hosts of a pair, as their node_exporters tell it.
rule_files:
  - lb-cluster-alerts.yml

scrape_configs:
  - job_name: lb-cluster # The alerts use this name.
    scrape_interval: 15s
    static_configs:
      - targets: [ip1.example.com:9100, ip2.example.com:9100]
        labels:
          cluster: webcluster # One entry for each pair: the alerts are grouped by this label.
