# A complete cluster on one machine, with Prometheus and Grafana: docker compose up --wait
#
#   https://127.0.0.1:7070   web UI, REST and gRPC; the second aggregator is on 7170
#   http://127.0.0.1:9090    Prometheus
#   http://127.0.0.1:3000    Grafana, with the dashboard
#
# docker compose exec aggregator-1 tally status    shows the health of the cluster.
# docker compose run --rm --no-deps --entrypoint cat security /var/lib/tallyring/admin.token
#                                                  prints the token for the web UI.
#
# TLS and token authentication are enabled. Certificates and tokens are generated at the first start.
# To disable both, add open.yaml.
#
# The first bookie and the first shard to start initialize the cluster.
name: tallyring

x-process: &process
  # mvn package -Pimages -DskipTests, then docker load --input deploy/images/target/tallyring-*-image.tar
  image: tallyring:0.11.0
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Libraries unpack their native code here.
  tmpfs: ["/tmp:exec"]

x-storage-health: &storage-health
  test: [CMD, tally-ready, "http://127.0.0.1:7300/readyz"]
  interval: 2s
  timeout: 5s
  # Failed checks do not count during a start, which can take minutes on busy cores.
  start_period: 10m
  # Unhealthy after about 90 s of failed checks.
  retries: 45

x-shard-health: &shard-health
  <<: *storage-health
  test: [CMD, tally-ready, "https://127.0.0.1:7300/readyz"]

x-aggregator-health: &aggregator-health
  <<: *storage-health
  test: [CMD, tally-ready, "https://127.0.0.1:7070/readyz"]

x-tls: &tls
  TALLY_TLS_CERT: /etc/tallyring/security/server.pem
  TALLY_TLS_KEY: /etc/tallyring/security/server.key
  TALLY_TLS_CA: &authority /etc/tallyring/security/ca.pem

x-callers: &callers
  TALLY_AUTH_CALLERS: /etc/tallyring/security/callers

x-metrics: &metrics
  TALLY_METRICS_HOST: 0.0.0.0
  TALLY_METRICS_PORT: 7300

x-zookeeper: &zookeeper
  <<: [*metrics, *tls]
  TALLY_ZOOKEEPER_DATA_DIR: /var/lib/tallyring/zookeeper
  TALLY_ZOOKEEPER_HOST: 0.0.0.0
  TALLY_ZOOKEEPER_SERVERS: 1@zookeeper-1:7190:7191,2@zookeeper-2:7190:7191,3@zookeeper-3:7190:7191
  TALLY_TLS_SERVERS: required

x-bookie: &bookie
  <<: [*metrics, *tls]
  TALLY_BOOKIE_DATA_DIR: /var/lib/tallyring/bookie
  TALLY_ZOOKEEPER_CONNECT: &zookeepers zookeeper-1:7090,zookeeper-2:7090,zookeeper-3:7090

x-shard: &shard
  <<: [*metrics, *tls, *callers]
  TALLY_TLS_STORAGE: "true"
  TALLY_ZOOKEEPER_LOGIN: /etc/tallyring/security/zookeeper.login
  TALLY_AUDIT_FILE: /var/lib/tallyring/audit.log
  TALLY_HISTORY_CACHE_DIR: /var/lib/tallyring/cache
  TALLY_CONTROLLER_EXPECTED_MEMBERS: 3
  TALLY_METRICS_MAX_METRICS: 200
  TALLY_ZOOKEEPER_CONNECT: *zookeepers

x-aggregator: &aggregator
  <<: [*tls, *callers]
  # Read-only credentials for tally commands run in this container.
  TALLY_CA: *authority
  TALLY_TOKEN_FILE: /etc/tallyring/security/read.token
  TALLY_AGGREGATOR_HOST: 0.0.0.0
  TALLY_AGGREGATOR_SEEDS: shard-1:7071,shard-2:7071,shard-3:7071

x-after-security: &after-security
  admin-security: {condition: service_completed_successfully}

x-after-zookeeper: &after-zookeeper
  zookeeper-1: {condition: service_healthy}
  zookeeper-2: {condition: service_healthy}
  zookeeper-3: {condition: service_healthy}

x-after-bookies: &after-bookies
  bookie-1: {condition: service_healthy}
  bookie-2: {condition: service_healthy}
  bookie-3: {condition: service_healthy}

x-after-shards: &after-shards
  shard-1: {condition: service_healthy}
  shard-2: {condition: service_healthy}
  shard-3: {condition: service_healthy}

services:
  # Generates any missing certificates and tokens. The certificate lists all hosts, so adding a host here
  # issues a new one. It also runs admin commands: docker compose run --rm --no-deps security COMMAND
  security:
    <<: *process
    restart: "no"
    command:
      - init
      - security
      - /var/lib/tallyring
      - --hosts
      - "zookeeper-1,zookeeper-2,zookeeper-3,bookie-1,bookie-2,bookie-3,shard-1,shard-2,shard-3,aggregator-1,aggregator-2"
    environment:
      TALLY_SERVER: aggregator-1:7070
      TALLY_CA: /var/lib/tallyring/ca.pem
      TALLY_TOKEN_FILE: /var/lib/tallyring/admin.token
    mem_limit: 512m
    volumes: ["security:/var/lib/tallyring", "admin-security:/etc/tallyring/admin:ro"]

  # Moves the CA's key and the admin token to a volume that no server mounts. The links that it leaves resolve
  # only in the service above. Unlike with a copy for the servers, a change of the callers reaches them at once.
  admin-security:
    <<: *process
    restart: "no"
    entrypoint:
      - sh
      - -ec
      - |
        for file in ca.key admin.token; do
          if [ -f "$$1/$$file" ] && [ ! -L "$$1/$$file" ]; then
            cp -p "$$1/$$file" "$$2"
            sync "$$2/$$file" "$$2"
            ln -sf "$$3/$$file" "$$1"
          fi
        done
      - sh
    command: [/etc/tallyring/security, /var/lib/tallyring, /etc/tallyring/admin]
    depends_on:
      security: {condition: service_completed_successfully}
    mem_limit: 64m
    volumes: ["security:/etc/tallyring/security", "admin-security:/var/lib/tallyring", "admin-security:/etc/tallyring/admin:ro"]

  # Prometheus runs as another user. It gets a copy of only the CA certificate and the metrics token.
  prometheus-security:
    <<: *process
    restart: "no"
    entrypoint: [install, --mode=444]
    command: [*authority, /etc/tallyring/security/metrics.token, /var/lib/tallyring]
    depends_on: *after-security
    mem_limit: 64m
    volumes: ["security:/etc/tallyring/security:ro", "prometheus-security:/var/lib/tallyring"]

  zookeeper-1:
    <<: *process
    command: [zookeeper]
    environment:
      <<: *zookeeper
      TALLY_ZOOKEEPER_ID: 1
    healthcheck: *storage-health
    depends_on: *after-security
    mem_limit: 512m
    volumes: ["zookeeper-1:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]

  zookeeper-2:
    <<: *process
    command: [zookeeper]
    environment:
      <<: *zookeeper
      TALLY_ZOOKEEPER_ID: 2
    healthcheck: *storage-health
    depends_on: *after-security
    mem_limit: 512m
    volumes: ["zookeeper-2:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]

  zookeeper-3:
    <<: *process
    command: [zookeeper]
    environment:
      <<: *zookeeper
      TALLY_ZOOKEEPER_ID: 3
    healthcheck: *storage-health
    depends_on: *after-security
    mem_limit: 512m
    volumes: ["zookeeper-3:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]

  bookie-1:
    <<: *process
    command: [bookie]
    environment:
      <<: *bookie
      TALLY_BOOKIE_ID: bookie-1
      TALLY_BOOKIE_HOST: bookie-1
    healthcheck: *storage-health
    depends_on: *after-zookeeper
    mem_limit: 1g
    volumes: ["bookie-1:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]

  bookie-2:
    <<: *process
    command: [bookie]
    environment:
      <<: *bookie
      TALLY_BOOKIE_ID: bookie-2
      TALLY_BOOKIE_HOST: bookie-2
    healthcheck: *storage-health
    depends_on: *after-zookeeper
    mem_limit: 1g
    volumes: ["bookie-2:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]

  bookie-3:
    <<: *process
    command: [bookie]
    environment:
      <<: *bookie
      TALLY_BOOKIE_ID: bookie-3
      TALLY_BOOKIE_HOST: bookie-3
    healthcheck: *storage-health
    depends_on: *after-zookeeper
    mem_limit: 1g
    volumes: ["bookie-3:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]

  shard-1:
    <<: *process
    command: [shard-server]
    environment:
      <<: *shard
      TALLY_SHARD_ID: shard-1
      TALLY_SHARD_HOST: shard-1
    healthcheck: *shard-health
    depends_on: *after-bookies
    mem_limit: 1g
    # The shard drains for up to 30 s before it stops.
    stop_grace_period: 50s
    volumes: ["shard-1:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]

  shard-2:
    <<: *process
    command: [shard-server]
    environment:
      <<: *shard
      TALLY_SHARD_ID: shard-2
      TALLY_SHARD_HOST: shard-2
    healthcheck: *shard-health
    depends_on: *after-bookies
    mem_limit: 1g
    # The shard drains for up to 30 s before it stops.
    stop_grace_period: 50s
    volumes: ["shard-2:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]

  shard-3:
    <<: *process
    command: [shard-server]
    environment:
      <<: *shard
      TALLY_SHARD_ID: shard-3
      TALLY_SHARD_HOST: shard-3
    healthcheck: *shard-health
    depends_on: *after-bookies
    mem_limit: 1g
    # The shard drains for up to 30 s before it stops.
    stop_grace_period: 50s
    volumes: ["shard-3:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]

  aggregator-1:
    <<: *process
    command: [aggregator]
    environment: *aggregator
    healthcheck: *aggregator-health
    depends_on: *after-shards
    mem_limit: 1g
    volumes: ["security:/etc/tallyring/security:ro"]
    ports: ["127.0.0.1:7070:7070"]

  aggregator-2:
    <<: *process
    command: [aggregator]
    environment: *aggregator
    healthcheck: *aggregator-health
    depends_on: *after-shards
    mem_limit: 1g
    volumes: ["security:/etc/tallyring/security:ro"]
    ports: ["127.0.0.1:7170:7070"]

  prometheus:
    image: prom/prometheus:v3.15.0
    restart: unless-stopped
    depends_on:
      prometheus-security: {condition: service_completed_successfully}
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - prometheus-security:/etc/tallyring/security:ro
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/tallyring.rules.yml:/etc/prometheus/tallyring.rules.yml:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:13.2.6
    restart: unless-stopped
    # Anonymous users can view the dashboard.
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/tallyring/dashboards/tallyring.json
    depends_on: [prometheus]
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./grafana-datasource.yaml:/etc/grafana/provisioning/datasources/tallyring.yaml:ro
      - ./grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/tallyring.yaml:ro
      - ../grafana:/etc/tallyring/dashboards:ro
      - grafana:/var/lib/grafana

volumes:
  security:
  admin-security:
  prometheus-security:
  zookeeper-1:
  zookeeper-2:
  zookeeper-3:
  bookie-1:
  bookie-2:
  bookie-3:
  shard-1:
  shard-2:
  shard-3:
  prometheus:
  grafana:
