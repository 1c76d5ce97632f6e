# Replaces prometheus.yml for the cluster of open.yaml, which has no TLS or authentication.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - tallyring.rules.yml

scrape_configs:
  - job_name: tallyring-aggregator
    static_configs:
      - targets: ["aggregator-1:7070", "aggregator-2:7070"]
        labels: {cluster: tallyring}

  - job_name: tallyring-shard
    static_configs:
      - targets: ["shard-1:7300", "shard-2:7300", "shard-3:7300"]
        labels: {cluster: tallyring}

  - job_name: tallyring-storage
    static_configs:
      - targets: ["bookie-1:7300", "bookie-2:7300", "bookie-3:7300"]
        labels: {cluster: tallyring}
      - targets: ["zookeeper-1:7300", "zookeeper-2:7300", "zookeeper-3:7300"]
        labels: {cluster: tallyring}
