# Three nodes on one machine, with Prometheus and Grafana: docker compose --file nodes.yaml up --wait
#
#   https://127.0.0.1:7070   web UI, REST and gRPC; the other nodes are on 7170 and 7270
#   http://127.0.0.1:9090    Prometheus
#   http://127.0.0.1:3000    Grafana, with the dashboard
#
# Certificates and tokens are generated at the first start. To disable both, add nodes-open.yaml.
# See docs/guides/containers.md.
name: tallyring-nodes

x-process: &process
  # mvn package -Pimages -DskipTests, then docker load --input deploy/images/target/tallyring-*-image.tar
  image: tallyring:0.11.0
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Libraries unpack their native code here.
  tmpfs: ["/tmp:exec"]

x-settings: &settings
  TALLY_NODE_DATA_DIR: /var/lib/tallyring/node
  TALLY_AGGREGATOR_HOST: 0.0.0.0
  TALLY_ZOOKEEPER_SERVERS: 1@node-1:7190:7200,2@node-2:7190:7200,3@node-3:7190:7200
  TALLY_ZOOKEEPER_CONNECT: node-1:7090,node-2:7090,node-3:7090
  TALLY_ZOOKEEPER_LOGIN: /etc/tallyring/security/zookeeper.login
  TALLY_CONTROLLER_EXPECTED_MEMBERS: 3
  TALLY_METRICS_MAX_METRICS: 200
  TALLY_TLS_CERT: /etc/tallyring/security/server.pem
  TALLY_TLS_KEY: /etc/tallyring/security/server.key
  TALLY_TLS_CA: &authority /etc/tallyring/security/ca.pem
  TALLY_AUTH_CALLERS: /etc/tallyring/security/callers
  TALLY_AUDIT_FILE: /var/lib/tallyring/audit.log
  # Read-only credentials for tally commands run in this container.
  TALLY_CA: *authority
  TALLY_TOKEN_FILE: /etc/tallyring/security/read.token

x-node: &node
  <<: *process
  command: [node]
  healthcheck:
    test: [CMD, tally-ready, "https://127.0.0.1:7070/readyz"]
    interval: 2s
    timeout: 5s
    # Failed checks do not count during a start, which can take minutes on busy cores.
    start_period: 10m
    retries: 45
  depends_on: &after-security
    admin-security: {condition: service_completed_successfully}
  mem_limit: 2g
  # The node drains for up to 30 s before it stops.
  stop_grace_period: 50s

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
      - "node-1,node-2,node-3"
    environment:
      TALLY_SERVER: node-1:7070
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

  node-1:
    <<: *node
    environment:
      <<: *settings
      TALLY_NODE_ID: node-1
      TALLY_NODE_HOST: node-1
      TALLY_ZOOKEEPER_ID: 1
    volumes: ["node-1:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]
    ports: ["127.0.0.1:7070:7070"]

  node-2:
    <<: *node
    environment:
      <<: *settings
      TALLY_NODE_ID: node-2
      TALLY_NODE_HOST: node-2
      TALLY_ZOOKEEPER_ID: 2
    volumes: ["node-2:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]
    ports: ["127.0.0.1:7170:7070"]

  node-3:
    <<: *node
    environment:
      <<: *settings
      TALLY_NODE_ID: node-3
      TALLY_NODE_HOST: node-3
      TALLY_ZOOKEEPER_ID: 3
    volumes: ["node-3:/var/lib/tallyring", "security:/etc/tallyring/security:ro"]
    ports: ["127.0.0.1:7270:7070"]

  prometheus:
    image: prom/prometheus:v3.15.0
    restart: unless-stopped
    depends_on:
      prometheus-security: {condition: service_completed_successfully}
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - prometheus-security:/etc/tallyring/security:ro
      - ./prometheus-nodes.yml:/etc/prometheus/prometheus.yml:ro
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
  node-1:
  node-2:
  node-3:
  prometheus:
  grafana:
