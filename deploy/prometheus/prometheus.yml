global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [rules/*.yml]

alerting:
  alertmanagers:
    - static_configs: [{targets: ["alertmanager:9093"]}]

scrape_configs:
  - job_name: registry
    honor_labels: true
    metrics_path: /metrics
    authorization: {credentials_file: /run/secrets/metrics_token}
    static_configs: [{targets: ["front:8000"]}]
