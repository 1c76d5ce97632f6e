# Prometheus configuration. The targets are those of `tally init cluster` with its defaults, on one machine.
# For nodes or a standalone, keep only the first job, with each node as a target: that port has all metrics.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - tallyring.rules.yml

scrape_configs:
  - job_name: tallyring-aggregator
    static_configs:
      - targets: ["127.0.0.1:7070"]
        labels: {cluster: tallyring}

  # metrics.host and metrics.port of each shard's configuration.
  - job_name: tallyring-shard
    static_configs:
      - targets: ["127.0.0.1:7371", "127.0.0.1:7372", "127.0.0.1:7373"]
        labels: {cluster: tallyring}

  # metrics.host and metrics.port of each bookie's and each ZooKeeper server's configuration.
  - job_name: tallyring-storage
    static_configs:
      - targets: ["127.0.0.1:7470", "127.0.0.1:7471", "127.0.0.1:7472", "127.0.0.1:7210"]
        labels: {cluster: tallyring}

# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["127.0.0.1:9093"]
