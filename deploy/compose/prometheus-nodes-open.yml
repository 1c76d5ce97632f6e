# Replaces prometheus-nodes.yml for the cluster of nodes-open.yaml, which has no TLS or authentication.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - tallyring.rules.yml

scrape_configs:
  - job_name: tallyring-node
    static_configs:
      - targets: ["node-1:7070", "node-2:7070", "node-3:7070"]
        labels: {cluster: tallyring}
