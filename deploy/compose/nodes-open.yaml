# Overrides nodes.yaml to disable TLS and authentication. Any client that reaches a port has full access.
#
#   docker compose --file nodes.yaml --file nodes-open.yaml up --wait

x-anonymous: &anonymous
  TALLY_CA: ""
  TALLY_TOKEN_FILE: ""

x-node: &node
  environment:
    <<: *anonymous
    TALLY_TLS_CERT: ""
    TALLY_TLS_KEY: ""
    TALLY_TLS_CA: ""
    TALLY_ZOOKEEPER_LOGIN: ""
    TALLY_AUTH_CALLERS: ""
  healthcheck:
    test: [CMD, tally-ready, "http://127.0.0.1:7070/readyz"]

services:
  security:
    environment: *anonymous
  node-1: *node
  node-2: *node
  node-3: *node
  prometheus:
    volumes:
      - ./prometheus-nodes-open.yml:/etc/prometheus/prometheus.yml:ro
