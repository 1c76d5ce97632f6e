# Scrapes the cluster in nodes.yaml. The rules come from deploy/prometheus.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - tallyring.rules.yml

scrape_configs:
  - job_name: tallyring-node
    scheme: https
    tls_config: {ca_file: /etc/tallyring/security/ca.pem}
    authorization: {credentials_file: /etc/tallyring/security/metrics.token}
    static_configs:
      - targets: ["node-1:7070", "node-2:7070", "node-3:7070"]
        labels: {cluster: tallyring}
