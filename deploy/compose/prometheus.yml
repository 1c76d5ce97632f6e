# Scrapes the cluster in compose.yaml. The rules come from deploy/prometheus.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - tallyring.rules.yml

scrape_configs:
  - job_name: tallyring-aggregator
    scheme: https
    tls_config: &trust {ca_file: /etc/tallyring/security/ca.pem}
    authorization: &login {credentials_file: /etc/tallyring/security/metrics.token}
    static_configs:
      - targets: ["aggregator-1:7070", "aggregator-2:7070"]
        labels: {cluster: tallyring}

  - job_name: tallyring-shard
    scheme: https
    tls_config: *trust
    authorization: *login
    static_configs:
      - targets: ["shard-1:7300", "shard-2:7300", "shard-3:7300"]
        labels: {cluster: tallyring}

  - job_name: tallyring-storage
    static_configs:
      - targets: ["bookie-1:7300", "bookie-2:7300", "bookie-3:7300"]
        labels: {cluster: tallyring}
      - targets: ["zookeeper-1:7300", "zookeeper-2:7300", "zookeeper-3:7300"]
        labels: {cluster: tallyring}
