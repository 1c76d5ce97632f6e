# Prometheus configuration, for the default ports of `tally init cluster`.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - tallyring.rules.yml

scrape_configs:
  # List every node, or the standalone. Its one port has the metrics of all its roles.
  - job_name: tallyring-node
    # For a secured cluster:
    # scheme: https
    # tls_config: {ca_file: ca.pem}
    # authorization: {credentials_file: metrics.token}
    static_configs:
      - targets: ["127.0.0.1:7070"]
        labels: {cluster: tallyring}

  # With separate processes, list the aggregators above, and add the metrics.port of the others.
  # Shards need the same TLS settings; bookies and ZooKeeper servers need none.
  # - job_name: tallyring-shard
  #   static_configs:
  #     - targets: ["127.0.0.1:7371", "127.0.0.1:7372", "127.0.0.1:7373"]
  #       labels: {cluster: tallyring}
  # - job_name: tallyring-storage
  #   static_configs:
  #     - targets: ["127.0.0.1:7470", "127.0.0.1:7471", "127.0.0.1:7472", "127.0.0.1:7210"]
  #       labels: {cluster: tallyring}

# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["127.0.0.1:9093"]
