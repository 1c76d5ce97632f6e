package org.tallyring.systemtests.cluster;

import static org.awaitility.Awaitility.await;
import static org.tallyring.systemtests.cluster.ClusterReadiness.START_TIMEOUT;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.systemtests.cluster.ClusterLayout.Kind;
import org.tallyring.systemtests.cluster.ClusterLayout.Role;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/**
 * A multi-process cluster: one or three ZooKeeper servers, three bookies, initially three shards,
 * and an aggregator. Each entry has two replicas, so one bookie may fail. Not thread-safe.
 *
 * <p>In a cluster of nodes, the process {@code node-N} runs {@code zookeeper-N}, {@code bookie-N},
 * {@code shard-N} and an aggregator.
 */
public final class ProcessCluster implements AutoCloseable {

  /** The initial number of shards. */
  public static final int SHARDS = 3;

  public static final int MAX_SHARDS = 6;

  /** A soak uses the product's default. Each range adds to every start, failover and hand-off. */
  public static final int RANGES = Tier.isSoak() ? 64 : 8;

  public static final int BOOKIES = 3;

  /** The name of the directory in which the shards cache history files. */
  public static final String CACHES = "caches";

  private final Processes processes;
  private final ClusterLayout layout;
  private final EnsemblePorts zookeepers;
  private final List<ClusterApi> aggregators;
  private final ReleaseSelector releases;
  private final ClusterReadiness readiness;
  private final Map<String, Role> roles;
  private final Map<String, TallyProcess> running = new LinkedHashMap<>();

  private ProcessCluster(
      Processes processes, Kind kind, Map<String, Path> directories, int ranges, String chroot) {
    this.processes = processes;
    layout = new ClusterLayout(processes.directory(), kind, directories, ranges, chroot);
    zookeepers = layout.zookeepers();
    roles = layout.defineInitialRoles();
    aggregators =
        aggregatorAddresses().stream()
            .map(address -> new ClusterApi(address, layout.security().credentials()))
            .toList();
    releases = new ReleaseSelector(processes);
    readiness = new ClusterReadiness(layout, aggregators);
  }

  /** Starts separate roles, with all ZooKeeper nodes below a path. */
  public static ProcessCluster startInChroot(Processes processes, String chroot) {
    return new ProcessCluster(processes, Kind.PLAIN, Map.of(), RANGES, chroot).started();
  }

  /** Starts separate roles, and waits until the aggregator reports every range as served. */
  public static ProcessCluster startOfRanges(Processes processes, int ranges) {
    return new ProcessCluster(processes, Kind.PLAIN, Map.of(), ranges, "").started();
  }

  /**
   * Starts a cluster with {@link ClusterLinks} that faults can cut.
   *
   * @param directories overrides the data directories of processes, by name
   */
  public static ProcessCluster startWithLinks(Processes processes, Map<String, Path> directories) {
    return new ProcessCluster(processes, Kind.LINKED, directories, RANGES, "").started();
  }

  /**
   * As {@link #startWithLinks}, with security, links between the shards, and three linked ZooKeeper
   * servers. The shards prefer different servers.
   */
  public static ProcessCluster startWithEnsemble(
      Processes processes, Map<String, Path> directories, int ranges) {
    return new ProcessCluster(processes, Kind.ENSEMBLE, directories, ranges, "").started();
  }

  /** Starts three nodes, each with a voter, with security and links. */
  public static ProcessCluster startNodes(
      Processes processes, Map<String, Path> directories, int ranges) {
    return new ProcessCluster(processes, Kind.NODES, directories, ranges, "").started();
  }

  /** As {@link #startNodes}, with five nodes and five replicas. */
  public static ProcessCluster startFiveNodes(
      Processes processes, Map<String, Path> directories, int ranges) {
    return new ProcessCluster(processes, Kind.FIVE_NODES, directories, ranges, "").started();
  }

  /** As {@link #startNodes}, with an earlier release. */
  public static ProcessCluster startEarlierNodes(Processes processes, Path jar) {
    return new ProcessCluster(processes, Kind.NODES, Map.of(), RANGES, "").startedFrom(jar);
  }

  private ProcessCluster startedFrom(Path jar) {
    // Creates this build's class-data archive now, instead of during the first restart.
    Processes.quickStart();
    names().forEach(name -> releases.select(name, jar));
    return started();
  }

  private ProcessCluster started() {
    startAll();
    return this;
  }

  /** Starts all processes that are not running, in dependency order, and waits for them. */
  public void startAll() {
    launchAll();
    awaitComplete();
  }

  /** As {@link #startAll}, but waits only for separate ZooKeeper servers and bookies. */
  public void launchAll() {
    running.values().removeIf(process -> !process.isAlive());
    List<String> missing = roles.keySet().stream().filter(name -> !isRunning(name)).toList();
    List<String> coordinators = missing.stream().filter(zookeepers.names()::contains).toList();
    coordinators.forEach(this::launch);
    coordinators.forEach(name -> role(name).awaitOutput("zookeeper is ready", START_TIMEOUT));
    List<String> bookies = missing.stream().filter(name -> name.startsWith("bookie")).toList();
    bookies.forEach(this::launch);
    bookies.forEach(
        bookie -> role(bookie).awaitOutput("bookie " + bookie + " is ready", START_TIMEOUT));
    missing.stream()
        .filter(name -> !coordinators.contains(name) && !bookies.contains(name))
        .forEach(this::launch);
  }

  /** Waits until every shard has registered, which it does before it recovers any range. */
  public void awaitShardsStarted() {
    for (String shard : shards()) {
      // A node's own "is ready" comes only after the recovery.
      await(shard + " to start")
          .atMost(START_TIMEOUT)
          .failFast("a process ended", this::hasProcessEnded)
          .until(() -> role(shard).stderr().contains(shard + " is listening"));
    }
  }

  private void launch(String name) {
    Role role = roles.get(name);
    if (role == null) {
      throw new IllegalArgumentException(
          "role: " + name + " (expected: one of " + roles.keySet() + ")");
    }
    running.put(name, releases.start(name, role));
  }

  /** Restarts a node of an earlier release with this build, and waits until it is ready. */
  public void upgrade(String name) {
    stop(name);
    releases.upgrade(name);
    startAll();
  }

  /** Restarts an upgraded node from the jar of an earlier release, and waits until it is ready. */
  public void rollBack(String name, Path jar) {
    stop(name);
    releases.select(name, jar);
    startAll();
  }

  /** Sets whether the nodes of this build that start from now on hold the storage format. */
  public void holdFormat(boolean held) {
    releases.holdFormat(held);
  }

  /** Kills processes, and starts them from the jar of an earlier release, or else this build. */
  public void replace(List<String> names, @Nullable Path jar) {
    for (String name : names) {
      role(name).kill9();
      releases.select(name, jar);
    }
    startAll();
  }

  private boolean isRunning(String name) {
    TallyProcess process = running.get(name);
    return process != null && process.isAlive();
  }

  /** Restarts an exited process with the same configuration, without waiting for it. */
  public void restart(String name) {
    if (isRunning(name)) {
      throw new IllegalStateException(name + ": running (expected: ended)");
    }
    launch(name);
  }

  /** Starts a shard with the lowest free number, without waiting for it. */
  public String addShard() {
    for (int number = 1; number <= MAX_SHARDS; number++) {
      String name = "shard-" + number;
      if (!roles.containsKey(name)) {
        roles.put(name, layout.defineShard(number));
        launch(name);
        return name;
      }
    }
    throw new IllegalStateException(
        "shards: " + shards() + " (expected: less than " + MAX_SHARDS + ")");
  }

  /** Stops a shard with SIGTERM and removes it from the cluster. */
  public void removeShard(String name) {
    roles.remove(name);
    stop(name);
    running.remove(name);
  }

  /** Sends SIGTERM and waits for the process to exit. */
  public void stop(String name) {
    TallyProcess process = role(name);
    process.sendSigterm();
    process.awaitExit(TIMEOUT);
  }

  /** The shards that belong to the cluster, running or not. */
  public List<String> shards() {
    return namesOf("shard");
  }

  /** The bookies, running or not. */
  public List<String> bookies() {
    return namesOf("bookie");
  }

  private List<String> namesOf(String role) {
    return roles.keySet().stream()
        .map(name -> name.replace("node", role))
        .filter(name -> name.startsWith(role))
        .toList();
  }

  public boolean isOfNodes() {
    return layout.isOfNodes();
  }

  /** The ZooKeeper servers, running or not. */
  public List<String> zookeepers() {
    return zookeepers.names();
  }

  /** The ZooKeeper server that a separate shard prefers, or the voter in a shard's node. */
  public String zookeeperOf(String shard) {
    int number = Integer.parseInt(shard.substring("shard-".length()));
    return zookeepers.names().get((number - 1) % zookeepers.servers());
  }

  /** Waits for a ZooKeeper leader and returns its name. */
  public String zookeeperLeader() {
    return readiness.awaitZooKeeperLeader();
  }

  /** The names of all processes, in start order. */
  public List<String> names() {
    return List.copyOf(roles.keySet());
  }

  /** Waits until every shard is a member and every range is served by its assigned shard. */
  public void awaitComplete() {
    readiness.awaitComplete(shards(), this::hasProcessEnded);
  }

  /** Waits until no bookie reports a problem with its replicas. */
  public void awaitRepairs() {
    readiness.awaitRepairs();
  }

  String dataOf(String name) {
    return layout.dataOf(name);
  }

  private boolean hasProcessEnded() {
    return running.values().stream().anyMatch(process -> !process.isAlive());
  }

  /**
   * Returns a process by name, such as {@code zookeeper} ({@code zookeeper-1} in an ensemble),
   * {@code bookie-1}, {@code shard-1} or {@code aggregator}. The name of a role in a node selects
   * that node.
   */
  public TallyProcess role(String name) {
    TallyProcess process = running.get(isOfNodes() ? name.replaceFirst("[a-z]+", "node") : name);
    if (process == null) {
      throw new IllegalArgumentException(
          "role: " + name + " (expected: one of " + running.keySet() + ")");
    }
    return process;
  }

  /** The ZooKeeper servers, without the chroot. */
  public String zookeeperAddresses() {
    return zookeepers.connectString();
  }

  /** The {@code host:port} of each aggregator. */
  public List<String> aggregatorAddresses() {
    return layout.aggregatorAddresses();
  }

  /** The first aggregator, {@code host:port}. */
  public String address() {
    return aggregatorAddresses().get(0);
  }

  /** The {@code host:port} of each initial shard. */
  public List<String> shardAddresses() {
    return layout.shardAddresses(layout.shards());
  }

  /** The {@code host:port} of every possible shard, running or not. */
  public List<String> possibleShardAddresses() {
    return layout.shardAddresses(isOfNodes() ? layout.shards() : MAX_SHARDS);
  }

  /** The {@code host:port} of each initial shard's metrics endpoint. */
  public List<String> metricsAddresses() {
    return layout.metricsAddresses();
  }

  /** The links of a cluster that was started with them. */
  public ClusterLinks links() {
    return layout.links();
  }

  public ClusterSecurity security() {
    return layout.security();
  }

  public ClusterApi api() {
    return aggregators.get(0);
  }

  public List<ClusterApi> aggregators() {
    return aggregators;
  }

  /** Runs CLI commands against this cluster. */
  public Tally tally() {
    return new Tally(processes, address(), security().options());
  }

  @Override
  public void close() {
    aggregators.forEach(ClusterApi::close);
    layout.close();
  }
}
