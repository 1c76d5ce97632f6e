# Overrides compose.yaml to disable TLS and authentication. Any client that reaches a port has full access.
#
#   docker compose --file compose.yaml --file open.yaml up --wait

x-plain: &plain
  TALLY_TLS_CERT: ""
  TALLY_TLS_KEY: ""
  TALLY_TLS_CA: ""

x-zookeeper: &zookeeper
  environment:
    <<: *plain
    TALLY_TLS_SERVERS: plain

x-bookie: &bookie
  environment: *plain

x-shard: &shard
  environment:
    <<: *plain
    TALLY_TLS_STORAGE: "false"
    TALLY_ZOOKEEPER_LOGIN: ""
    TALLY_AUTH_CALLERS: ""
  healthcheck:
    test: [CMD, tally-ready, "http://127.0.0.1:7300/readyz"]

x-aggregator: &aggregator
  environment:
    <<: *plain
    TALLY_AUTH_CALLERS: ""
    TALLY_CA: ""
    TALLY_TOKEN_FILE: ""
  healthcheck:
    test: [CMD, tally-ready, "http://127.0.0.1:7070/readyz"]

services:
  security:
    environment:
      TALLY_CA: ""
      TALLY_TOKEN_FILE: ""
  zookeeper-1: *zookeeper
  zookeeper-2: *zookeeper
  zookeeper-3: *zookeeper
  bookie-1: *bookie
  bookie-2: *bookie
  bookie-3: *bookie
  shard-1: *shard
  shard-2: *shard
  shard-3: *shard
  aggregator-1: *aggregator
  aggregator-2: *aggregator
  prometheus:
    volumes:
      - ./prometheus-open.yml:/etc/prometheus/prometheus.yml:ro
