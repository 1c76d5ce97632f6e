# What the chart can be told. Each value is here with its default; values.schema.json says what it may be.

image:
  # Where the nodes pull the image from, without its tag.
  repository: tallyring
  # Its tag; empty for the version of this chart.
  tag: ""
  # When the nodes pull it: Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent
  # Names of secrets of the namespace with which they may, for a registry that asks who they are.
  pullSecrets: []

# The domain of the Kubernetes cluster, with which the names of its services end.
clusterDomain: cluster.local

# How connections are encrypted and callers are known; see docs/guides/security.md.
security:
  # Whether they are: true or false. Empty: yes, but a release that was installed without goes on without.
  enabled: ""
  # A secret of the namespace with the files of `tally init security`. Empty: one is made before the first
  # start, RELEASE-security, and gets its next certificate when the release is upgraded.
  existingSecret: ""
  # A secret with tls.crt, tls.key and ca.crt, as cert-manager writes it, to use instead of the generated
  # certificate. Callers and tokens stay in the secret above. See "cert-manager" in docs/guides/security.md.
  tlsSecret: ""
  # Further names under which the aggregators are reached, for example of a load balancer.
  hosts: []
  # What making it asks of its node, and what it may have.
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}
  # Labels and taints of nodes, as for all below.
  nodeSelector: {}
  tolerations: []

# Whether each ZooKeeper server and each bookie gets a node that has no other of them, so that the loss of
# a node costs one copy. With fewer nodes than replicas pods then wait for more; false only prefers it.
separateNodes: true

zookeeper:
  # How many servers: 1, 3, 5 or 7. Three do without any one of them. Read "From one server to three" in
  # docs/guides/operations.md before it is changed.
  replicas: 3
  # Where it keeps who is there and who owns which range: little.
  storage:
    # How large its volume is.
    size: 5Gi
    # The storage class; empty for the one that Kubernetes takes by itself.
    className: ""
  # What it asks its node for, and what it may have. Half of the memory is for its heap.
  resources:
    requests: {cpu: 100m, memory: 512Mi}
    limits: {memory: 512Mi}
  # Settings of conf/zookeeper.conf by their names, for example zookeeper.tick-millis: 500
  settings: {}
  # Labels of the nodes that it may run on.
  nodeSelector: {}
  # Taints of nodes that it may run on all the same.
  tolerations: []

bookie:
  # How many bookies: 2 or more. An entry has two copies with up to three of them, three with more. Take
  # them away one by one: set one less, and then have the others copy what it kept, for example with
  # tally bookie remove bookie-4
  replicas: 3
  # Where it keeps the journals. A fast disk: each increment is on it before it is acknowledged.
  storage:
    # How large its volume is. Journals are kept until snapshots have made them unnecessary, in two or three copies.
    size: 50Gi
    # The storage class, as above.
    className: ""
  # The label of its pod whose value is its zone (bookie.zone): the copies of an entry are in different
  # zones. Empty: each node is a zone. From Kubernetes 1.35 on pods have the label
  # topology.kubernetes.io/zone of their nodes.
  zoneLabel: ""
  # Half of the memory is for its heap, the rest for the cache of its files.
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
  # Settings of conf/bookie.conf
  settings: {}
  # Labels and taints of nodes, as above.
  nodeSelector: {}
  tolerations: []

shard:
  # How many shards; no more than there are ranges. One more takes its share by itself, and one less
  # hands its ranges on before it goes.
  replicas: 3
  # For how long a shard that is told to stop hands its ranges on. After that others recover the rest.
  drainSeconds: 300
  # As for bookies; shards only show their zone (shard.zone).
  zoneLabel: ""
  # 65 % of the memory is for its heap: some 8 million keys of one metric with 2Gi.
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  # Settings of conf/shard-server.conf, for example cluster.ranges: 256, which counts at the first start only
  settings: {}
  # Labels and taints of nodes, as above.
  nodeSelector: {}
  tolerations: []

aggregator:
  # How many aggregators. They hold nothing that the shards do not.
  replicas: 2
  # 65 % of the memory is for its heap.
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
  # Settings of conf/aggregator.conf, for example aggregator.sites: https://shop.example
  settings: {}
  # Labels and taints of nodes, as above.
  nodeSelector: {}
  tolerations: []
