# Default values of the chart. values.schema.json defines the allowed values. See docs/guides/containers.md.

# nodes: one StatefulSet, each of whose pods runs all roles.
# separate: the roles zookeeper, bookie, shard and aggregator in their own pods.
# Of each of three machines, nodes requests 1 core and 2Gi, and separate 2.1 cores and 4.5Gi.
# A release cannot change its layout. Empty: nodes, unless the release has the volumes of separate roles.
# helm template cannot see those, so set separate for such a release.
layout: ""

image:
  # Image name, without the tag.
  repository: tallyring
  # Image tag. Empty: the chart's appVersion.
  tag: ""
  # Pull policy: Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent
  # Names of image pull secrets in the release's namespace.
  pullSecrets: []

# DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

# User and group id of all pods, and group of their volumes. platform: the chart sets none, for a platform that
# assigns a user id and an fsGroup, as OpenShift does.
userId: 10001

# Additional annotations of the server pods. They override those of the chart.
podAnnotations: {}

# TLS and authentication. See docs/guides/security.md.
security:
  # true or false. Empty: enabled, except when upgrading a release that was installed without security.
  # It cannot be disabled while the shards run, and nodes must also stop to enable it.
  enabled: ""
  # Secret with the files from `tally init security`. Empty: a Job creates the secret RELEASE-security before
  # the first start, and renews a certificate that is about to expire when the release is upgraded.
  existingSecret: ""
  # Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it, to use instead of the generated
  # certificate. Callers and tokens stay in the secret above. See "cert-manager" in docs/guides/security.md.
  tlsSecret: ""
  # Additional DNS names for the certificate, for example of a load balancer in front of the aggregators.
  hosts: []
  # Resources of the Job that creates the secret.
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}
  # Scheduling constraints of the Job.
  nodeSelector: {}
  tolerations: []

# Require a separate machine (Kubernetes node) for each node, ZooKeeper server or bookie, so that losing a machine
# loses only one replica. With too few machines, pods stay Pending. false: separate machines are only preferred.
separateNodes: true

# The pods of the layout nodes. Of the four roles below, it uses only aggregator.service.
node:
  # Number of nodes, from 3 to the number of ranges. A new entry has 2 replicas with 3 nodes, and 3 with more.
  # Stored data keeps 3 replicas once the cluster has had 4 nodes.
  # Scale down one node at a time: see "Add or remove a node" in docs/guides/containers.md.
  replicas: 3
  # Number of nodes that also run ZooKeeper: the first 3 or 5. It cannot be changed while they run.
  voters: 3
  # Volume for all data. Use a fast disk: every increment is fsynced before it is acknowledged.
  storage:
    # Volume size. The history cache takes 10% of it, and at most 4Gi.
    size: 50Gi
    # Storage class. Empty: the default class.
    className: ""
  # Maximum time for a stopping node to hand off its ranges. Other nodes recover any that remain.
  drainSeconds: 300
  # Pod label that sets node.zone, as bookie.zoneLabel does below.
  zoneLabel: ""
  # The heap is 60% of the memory limit.
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  # Settings of a node or any of its roles, for example cluster.ranges: 256 (used only at the first start).
  settings: {}
  # Scheduling constraints.
  nodeSelector: {}
  tolerations: []

zookeeper:
  # Number of servers: 1, 3, 5 or 7. Three servers tolerate the loss of one. It cannot be changed while they
  # run: see "Helm upgrades" in docs/guides/containers.md.
  replicas: 3
  # Volume for cluster metadata, such as membership and range ownership, which is small.
  storage:
    # Volume size.
    size: 5Gi
    # Storage class. Empty: the default class.
    className: ""
  # The heap is 50% of the memory limit.
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}
  # Settings from conf/zookeeper.conf, for example zookeeper.tick-millis: 500
  settings: {}
  # Scheduling constraints.
  nodeSelector: {}
  tolerations: []

bookie:
  # Number of bookies, at least 2. A new entry has 2 replicas with up to 3 bookies, and 3 with more.
  # Scale down one bookie at a time: lower the number by 1, then decommission the bookie, for example with
  # tally bookie remove bookie-4
  replicas: 3
  # Volume for the journals. Use a fast disk: every increment is fsynced before it is acknowledged.
  storage:
    # Volume size. Journals are retained, with 2 or 3 replicas, until snapshots cover them.
    size: 50Gi
    # Storage class. Empty: the default class.
    className: ""
  # Pod label that sets bookie.zone. The replicas of an entry are placed in different zones. Empty: each machine
  # is a zone. Kubernetes 1.35 and later copy the label topology.kubernetes.io/zone from the machine to its pods.
  zoneLabel: ""
  # The heap is 50% of the memory limit; the rest is available for file caching.
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
  # Settings from conf/bookie.conf.
  settings: {}
  # Scheduling constraints.
  nodeSelector: {}
  tolerations: []

shard:
  # Number of shards, at most the number of ranges. An added shard receives its share of the ranges
  # automatically. A removed shard hands off its ranges before it stops.
  replicas: 3
  # Maximum time for a stopping shard to hand off its ranges. Other shards recover any that remain.
  drainSeconds: 300
  # Pod label that sets shard.zone, which is only informational. Empty: each machine is a zone.
  zoneLabel: ""
  # The heap is 65% of the memory limit. 2Gi holds about 8 million 25-byte keys of one metric.
  # Unless ephemeral-storage is set here, the chart requests history.cache-bytes (4Gi) and 256Mi more of it.
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  # Settings from conf/shard-server.conf, for example cluster.ranges: 256 (used only at the first start).
  settings: {}
  # Scheduling constraints.
  nodeSelector: {}
  tolerations: []

aggregator:
  # Number of aggregators. They store no data.
  replicas: 2
  # The Service of the web UI, REST and gRPC, in both layouts.
  service:
    # ClusterIP, NodePort or LoadBalancer. Add a load balancer's DNS name to security.hosts.
    type: ClusterIP
    # Annotations, for example for a cloud's load balancer.
    annotations: {}
  # The heap is 65% of the memory limit.
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
  # Settings from conf/aggregator.conf, for example aggregator.sites: https://shop.example
  settings: {}
  # Scheduling constraints.
  nodeSelector: {}
  tolerations: []

# A CronJob that runs `tally backup`. See docs/guides/backups.md.
backup:
  # Cron schedule, for example "0 3 * * *". Empty: no backups.
  schedule: ""
  # Ends a stuck run, which would block all later ones.
  deadlineSeconds: 72000
  # s3://BUCKET/PREFIX
  to: ""
  # URL of an S3-compatible server. Empty: Amazon S3.
  endpoint: ""
  # Number of backups to retain. 0: all.
  keep: 14
  # Secret whose keys become environment variables, such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION.
  credentialsSecret: ""
  # Service account, for credentials from a workload identity.
  serviceAccountName: ""
  resources:
    requests: {cpu: 250m, memory: 768Mi}
    limits: {memory: 768Mi}
  # Scheduling constraints.
  nodeSelector: {}
  tolerations: []

# A CronJob that runs `tally verify`. See docs/guides/verification.md.
verify:
  # Cron schedule, for example "0 4 * * 0". Empty: no verification.
  schedule: ""
  # Ends a stuck run, which would block all later ones.
  deadlineSeconds: 72000
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}
  # Scheduling constraints.
  nodeSelector: {}
  tolerations: []
