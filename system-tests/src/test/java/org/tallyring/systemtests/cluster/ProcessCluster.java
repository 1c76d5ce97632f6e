package org.tallyring.systemtests.cluster;

import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.Topology;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.PreviousRelease;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/**
 * A multi-process cluster: one or three ZooKeeper servers, three bookies, initially three shards,
 * and an aggregator. Each entry has two replicas, so one bookie may fail. Not thread-safe.
 *
 * <p>In a cluster of nodes, the process {@code node-N} runs {@code zookeeper-N}, {@code bookie-N},
 * {@code shard-N} and an aggregator.
 */
public final class ProcessCluster implements AutoCloseable {

  /**
   * The shards' session timeout with an ensemble: below the default, so that more faults expire a
   * session, but above the stalls of a saturated machine.
   */
  private static final String ENSEMBLE_SESSION_TIMEOUT = "4s";

  /** The initial number of shards. */
  public static final int SHARDS = 3;

  public static final int MAX_SHARDS = 6;

  /** A soak uses the product's default. Each range adds to every start, failover and hand-off. */
  public static final int RANGES = Tier.isSoak() ? 64 : 8;

  public static final int BOOKIES = 3;

  /** The name of the directory in which the shards cache history files. */
  public static final String CACHES = "caches";

  /**
   * C1 only and a serial GC: otherwise the many freshly started JVMs would spend most of the few
   * cores on JIT compilation. C1 alone would also shrink the code cache from 240 MB to 48 MB, which
   * a node fills in 15 minutes of chaos.
   */
  private static final List<String> JVM_OPTIONS =
      List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=240m");

  private static final int[] AGGREGATOR_OFFSETS = {0, 7, 8};
  private static final int ZOOKEEPER_OFFSET = 20;
  private static final int FIRST_BOOKIE_OFFSET = 21;
  private static final int METRICS_OFFSET = 30;
  private static final int ENSEMBLE_OFFSET = 40;
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  /** On a saturated machine, a hand-off takes seconds, and a shard takes one range at a time. */
  private static final Duration BALANCE_TIMEOUT = Duration.ofMinutes(6);

  /** The command line of a process, kept for restarts. */
  private record Role(String command, List<String> jvmOptions, Path config) {}

  private final Processes processes;
  private final int port;
  private final List<ClusterApi> aggregators = new ArrayList<>();
  private final @Nullable ClusterLinks links;
  private final Map<String, Path> directories;
  private final int ranges;
  private final ClusterSecurity security;
  private final EnsemblePorts zookeepers;
  private final Map<String, Role> roles = new LinkedHashMap<>();
  private final Map<String, TallyProcess> running = new LinkedHashMap<>();

  /** The jars of the processes that run an earlier release, by process name. */
  private final Map<String, Path> earlier = new HashMap<>();

  /** Appended to {@code zookeeper.connect}. */
  private String chroot = "";

  private boolean ofNodes;
  private boolean holdsFormat;

  private ProcessCluster(
      Processes processes,
      int zookeeperServers,
      boolean linked,
      Map<String, Path> directories,
      int ranges) {
    if (linked) {
      Prerequisites.loopbackNetwork();
    }
    this.processes = processes;
    this.directories = Map.copyOf(directories);
    this.ranges = ranges;
    int[] offsets = {0, 1, 2, 3, 4, 5, 6, 7, 8, 20, 21, 22, 23, 31, 32, 33, 34, 35, 36};
    port =
        Ports.base(
            IntStream.concat(
                    IntStream.of(offsets),
                    IntStream.range(ENSEMBLE_OFFSET, ENSEMBLE_OFFSET + EnsemblePorts.OF_THREE))
                .toArray());
    zookeepers =
        new EnsemblePorts(
            port + (zookeeperServers == 1 ? ZOOKEEPER_OFFSET : ENSEMBLE_OFFSET), zookeeperServers);
    security =
        zookeeperServers > 1
            ? ClusterSecurity.create(processes.directory().resolve("security"), hosts())
            : ClusterSecurity.NONE;
    Map<String, Integer> bookiePorts = new LinkedHashMap<>();
    for (int i = 1; i <= BOOKIES; i++) {
      bookiePorts.put("bookie-" + i, bookiePort(i));
    }
    links = linked ? new ClusterLinks(processes.directory(), zookeepers, bookiePorts) : null;
  }

  /** Starts all processes, and waits until the aggregator reports every range as served. */
  public static ProcessCluster start(Processes processes) {
    return startOfRanges(processes, RANGES);
  }

  /** As {@link #start(Processes)}, with all ZooKeeper nodes below a path. */
  public static ProcessCluster startInChroot(Processes processes, String chroot) {
    ProcessCluster cluster = new ProcessCluster(processes, 1, false, Map.of(), RANGES);
    cluster.chroot = chroot;
    cluster.define();
    cluster.startAll();
    return cluster;
  }

  /** The ZooKeeper servers, without the chroot. */
  public String zookeeperAddresses() {
    return zookeepers.connectString();
  }

  /** As {@link #start(Processes)}, with the given number of ranges. */
  public static ProcessCluster startOfRanges(Processes processes, int ranges) {
    return start(processes, 1, false, Map.of(), ranges);
  }

  /**
   * Starts a cluster with {@link ClusterLinks} that faults can cut.
   *
   * @param directories overrides the data directories of processes, by name
   */
  public static ProcessCluster startWithLinks(Processes processes, Map<String, Path> directories) {
    return start(processes, 1, true, directories, RANGES);
  }

  /**
   * As {@link #startWithLinks}, with security, links between the shards, and three linked ZooKeeper
   * servers. The shards prefer different servers.
   */
  public static ProcessCluster startWithEnsemble(
      Processes processes, Map<String, Path> directories, int ranges) {
    return start(processes, 3, true, directories, ranges);
  }

  /** Starts three nodes, each with a voter, with security and links. */
  public static ProcessCluster startNodes(
      Processes processes, Map<String, Path> directories, int ranges) {
    ProcessCluster cluster = new ProcessCluster(processes, SHARDS, true, directories, ranges);
    cluster.ofNodes = true;
    cluster.define();
    cluster.startAll();
    return cluster;
  }

  /** Starts a cluster that runs an earlier release. */
  public static ProcessCluster startEarlier(Processes processes, Path jar) {
    return new ProcessCluster(processes, 1, false, Map.of(), RANGES).startFrom(jar);
  }

  /** As {@link #startNodes}, with an earlier release. */
  public static ProcessCluster startEarlierNodes(Processes processes, Path jar) {
    ProcessCluster cluster = new ProcessCluster(processes, SHARDS, true, Map.of(), RANGES);
    cluster.ofNodes = true;
    return cluster.startFrom(jar);
  }

  private ProcessCluster startFrom(Path jar) {
    // Creates this build's class-data archive now, instead of during the first restart.
    Processes.quickStart();
    define();
    names().forEach(name -> earlier.put(name, jar));
    startAll();
    return this;
  }

  private static ProcessCluster start(
      Processes processes,
      int zookeeperServers,
      boolean linked,
      Map<String, Path> directories,
      int ranges) {
    ProcessCluster cluster =
        new ProcessCluster(processes, zookeeperServers, linked, directories, ranges);
    cluster.define();
    cluster.startAll();
    return cluster;
  }

  /** Every name and address under which a server is reached. */
  private List<String> hosts() {
    Set<String> hosts = new LinkedHashSet<>(List.of("localhost", "127.0.0.1"));
    hosts.addAll(zookeepers.hosts());
    IntStream.rangeClosed(1, BOOKIES)
        .forEach(number -> hosts.add(ClusterLinks.host("bookie-" + number)));
    IntStream.rangeClosed(1, MAX_SHARDS)
        .forEach(number -> hosts.add(ClusterLinks.address(number).getHostAddress()));
    return List.copyOf(hosts);
  }

  private void define() {
    aggregatorAddresses()
        .forEach(address -> aggregators.add(new ClusterApi(address, security.credentials())));
    if (ofNodes) {
      zookeepers.numbers().forEach(this::defineNode);
      return;
    }
    zookeepers.numbers().forEach(this::defineZookeeper);
    for (int i = 1; i <= BOOKIES; i++) {
      define(
          "bookie",
          "bookie-" + i,
          links == null ? List.of() : List.of(links.hostsOption(0)),
          bookieSettings(i));
    }
    for (int i = 1; i <= SHARDS; i++) {
      defineShard(i);
    }
    define(
        "aggregator",
        "aggregator",
        List.of(),
        Map.of("aggregator.port", port, "aggregator.seeds", String.join(",", shardAddresses())));
  }

  private void defineNode(int number) {
    String name = "node-" + number;
    String shard = "shard-" + number;
    int aggregatorPort = port + AGGREGATOR_OFFSETS[number - 1];
    links().addNode(shard, number, port + number, aggregatorPort);
    Map<String, Object> settings = zookeeperSettings(number);
    settings.putAll(bookieSettings(number));
    settings.putAll(shardSettings(number));
    settings.put("node.id", name);
    settings.put("node.port", aggregatorPort);
    settings.put("node.data-dir", dataOf(name));
    List<String> jvmOptions = new ArrayList<>(links().peerOptions(shard));
    jvmOptions.add(links().nodeHostsOption(number));
    define("node", name, jvmOptions, settings);
  }

  private Map<String, Object> bookieSettings(int number) {
    String name = "bookie-" + number;
    return Map.of(
        "bookie.id",
        name,
        "bookie.host",
        links == null ? "127.0.0.1" : ClusterLinks.host(name),
        "bookie.port",
        bookiePort(number),
        "bookie.data-dir",
        dataOf(name),
        "zookeeper.connect",
        zookeepers.connectString() + chroot);
  }

  private void defineZookeeper(int number) {
    List<String> jvmOptions =
        zookeepers.servers() > 1 ? List.of(links().zookeeperHostsOption(number)) : List.of();
    define("zookeeper", zookeepers().get(number - 1), jvmOptions, zookeeperSettings(number));
  }

  private Map<String, Object> zookeeperSettings(int number) {
    Map<String, Object> settings = new LinkedHashMap<>();
    settings.put("zookeeper.data-dir", dataOf(zookeepers().get(number - 1)));
    settings.put("zookeeper.port", zookeepers.clientPort(number));
    if (zookeepers.servers() > 1) {
      settings.put("zookeeper.id", number);
      settings.put("zookeeper.servers", zookeepers.peers());
      // The test looks up the leader over a plaintext connection.
      settings.put("tls.optional", true);
      settings.put("tls.servers", "required");
    }
    return settings;
  }

  private void defineShard(int number) {
    String name = "shard-" + number;
    List<String> jvmOptions = new ArrayList<>();
    if (links != null) {
      links.add(name, number, port + number);
      jvmOptions.add(links.hostsOption(number));
      if (zookeepers.servers() > 1) {
        jvmOptions.addAll(links.peerOptions(name));
      }
    }
    Map<String, Object> settings = shardSettings(number);
    settings.put("metrics.port", port + METRICS_OFFSET + number);
    if (zookeepers.servers() > 1) {
      settings.put("zookeeper.session-timeout", ENSEMBLE_SESSION_TIMEOUT);
    }
    define("shard-server", name, jvmOptions, settings);
  }

  private Map<String, Object> shardSettings(int number) {
    String name = "shard-" + number;
    Map<String, Object> settings = new LinkedHashMap<>();
    settings.put("shard.id", name);
    settings.put("shard.port", port + number);
    settings.put("cluster.ranges", ranges);
    settings.put("controller.expected-members", SHARDS);
    settings.put(
        "zookeeper.connect",
        links == null ? zookeepers.connectString() + chroot : links.zookeeperOf(name, number));
    if (links != null) {
      // A range gets a few KiB/s. Small limits make faults overlap snapshots and segment rolls.
      settings.put("journal.snapshot-bytes", 64 << 10);
      // A snapshot flushes a head of a quarter of this size, which takes seconds to fill. With
      // smaller heads, writes would wait for flushes for longer than for any fault.
      settings.put("history.head-bytes", 256 << 10);
      // The cache is too small to hide the bookies.
      settings.put("history.cache-bytes", 1 << 20);
      settings.put("history.cache-dir", dataOf(CACHES));
      // A shared ledger then rolls every few seconds. Each roll rewrites all of the shard's range
      // records, so a smaller size would saturate ZooKeeper before any fault.
      settings.put("journal.roll-bytes", 256 << 10);
    }
    return settings;
  }

  private void define(
      String command, String name, List<String> jvmOptions, Map<String, Object> settings) {
    StringBuilder text = new StringBuilder();
    Map<String, Object> all = new LinkedHashMap<>(settings);
    all.putAll(security.settings(command));
    all.forEach((key, value) -> text.append(key).append(" = ").append(value).append('\n'));
    Path config = processes.directory().resolve(name + ".conf");
    try {
      Files.writeString(config, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> options = new ArrayList<>(JVM_OPTIONS);
    options.add(ofNodes ? "-Xmx1g" : "-Xmx256m");
    options.addAll(jvmOptions);
    roles.put(name, new Role(command, options, config));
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
    // A restarted bookie is ready only after its previous ZooKeeper session has expired.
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
    List<String> arguments =
        new ArrayList<>(List.of(role.command(), "--config", role.config().toString()));
    Path jar = earlier.get(name);
    if (jar == null && holdsFormat) {
      arguments.add("--set=storage.max-format=" + PreviousRelease.STORAGE_FORMAT);
    }
    running.put(
        name,
        jar == null
            ? processes.start(name, role.jvmOptions(), arguments)
            : processes.start(name, jar, role.jvmOptions(), arguments));
  }

  /** Restarts a process of an earlier release with this build, and waits until it is ready. */
  public void upgrade(String name) {
    stop(name);
    earlier.remove(name);
    if (name.startsWith("shard")) {
      flushConstantly(name);
    }
    startAll();
    if (name.startsWith("shard")) {
      int number = Integer.parseInt(name.substring("shard-".length()));
      String metrics = metricsAddresses().get(number - 1);
      await(name + " to be ready")
          .atMost(START_TIMEOUT)
          .ignoreExceptionsInstanceOf(UncheckedIOException.class)
          .until(() -> Scrape.status(metrics, "/readyz") == 200);
    }
  }

  /** Sets whether the nodes of this build that start from now on hold the storage format. */
  public void holdFormat(boolean held) {
    holdsFormat = held;
  }

  /** Kills processes, and starts them from the jar of an earlier release, or else this build. */
  public void replace(List<String> names, @Nullable Path jar) {
    for (String name : names) {
      role(name).kill9();
      earlier.compute(name, (same, before) -> jar);
    }
    startAll();
  }

  /** Makes an upgraded shard write history files while older shards still run. */
  private void flushConstantly(String shard) {
    try {
      Files.writeString(
          Objects.requireNonNull(roles.get(shard)).config(),
          "history.head-bytes = 16384\n",
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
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
        defineShard(number);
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
    return ofNodes;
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
    return await("a leader of " + zookeepers())
        .atMost(START_TIMEOUT)
        .until(
            () ->
                zookeepers
                    .numbers()
                    .filter(number -> ZooKeeperStatus.isLeader(zookeepers.clientPort(number)))
                    .mapToObj(number -> zookeepers.names().get(number - 1))
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  /** The names of all processes, in start order. */
  public List<String> names() {
    return List.copyOf(roles.keySet());
  }

  /** Waits until every shard is a member and every range is served by its assigned shard. */
  public void awaitComplete() {
    await("all ranges to be served by " + shards())
        .pollInterval(Duration.ofMillis(100))
        .atMost(BALANCE_TIMEOUT)
        .failFast("a process ended", this::hasProcessEnded)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(
            () ->
                aggregators.stream().allMatch(api -> isComplete(api.topology()))
                    && (!ofNodes || isStorageComplete()));
  }

  /** A resumed node can serve ranges before its voter and its bookie are back. */
  private boolean isStorageComplete() {
    return zookeepers.numbers().map(zookeepers::clientPort).allMatch(ZooKeeperStatus::isInQuorum)
        && api()
            .admin()
            .listBookies(ListBookiesRequest.getDefaultInstance())
            .getBookiesList()
            .stream()
            .allMatch(bookie -> bookie.getState() == BookieState.BOOKIE_STATE_WRITABLE);
  }

  /** Waits until no bookie reports a problem with its replicas. */
  public void awaitRepairs() {
    await("the bookies to repair their replicas")
        .atMost(START_TIMEOUT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(
            () -> api().admin().listBookies(ListBookiesRequest.getDefaultInstance()),
            all -> all.getBookiesList().stream().allMatch(each -> each.getProblem().isEmpty()));
  }

  private boolean isComplete(Topology topology) {
    return topology.getShardsCount() == shards().size()
        && topology.getRangesCount() > 0
        && topology.getRangesList().stream()
            .allMatch(range -> range.getServing() && range.getOwner().equals(range.getAssigned()));
  }

  private int bookiePort(int number) {
    return port + FIRST_BOOKIE_OFFSET + number - 1;
  }

  String dataOf(String name) {
    return directories
        .getOrDefault(name, processes.directory().resolve("data-of-roles").resolve(name))
        .toString();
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
    TallyProcess process = running.get(ofNodes ? name.replaceFirst("[a-z]+", "node") : name);
    if (process == null) {
      throw new IllegalArgumentException(
          "role: " + name + " (expected: one of " + running.keySet() + ")");
    }
    return process;
  }

  /** The {@code host:port} of each aggregator. */
  public List<String> aggregatorAddresses() {
    return IntStream.of(AGGREGATOR_OFFSETS)
        .limit(ofNodes ? SHARDS : 1)
        .mapToObj(offset -> "127.0.0.1:" + (port + offset))
        .toList();
  }

  /** The first aggregator, {@code host:port}. */
  public String address() {
    return "127.0.0.1:" + port;
  }

  /** The {@code host:port} of each initial shard. */
  public List<String> shardAddresses() {
    return addressesFrom(port);
  }

  /** The {@code host:port} of every possible shard, running or not. */
  public List<String> possibleShardAddresses() {
    return IntStream.rangeClosed(1, ofNodes ? SHARDS : MAX_SHARDS)
        .mapToObj(number -> "127.0.0.1:" + (port + number))
        .toList();
  }

  /** The {@code host:port} of each initial shard's metrics endpoint. */
  public List<String> metricsAddresses() {
    return addressesFrom(port + METRICS_OFFSET);
  }

  private static List<String> addressesFrom(int base) {
    List<String> addresses = new ArrayList<>();
    for (int i = 1; i <= SHARDS; i++) {
      addresses.add("127.0.0.1:" + (base + i));
    }
    return addresses;
  }

  /** The links of a cluster that was started with them. */
  public ClusterLinks links() {
    if (links == null) {
      throw new IllegalStateException("links: none (expected: startWithLinks)");
    }
    return links;
  }

  public ClusterSecurity security() {
    return security;
  }

  public ClusterApi api() {
    return aggregators.get(0);
  }

  public List<ClusterApi> aggregators() {
    return List.copyOf(aggregators);
  }

  /** Runs CLI commands against this cluster. */
  public Tally tally() {
    return new Tally(processes, address(), security.options());
  }

  @Override
  public void close() {
    aggregators.forEach(ClusterApi::close);
    if (links != null) {
      links.close();
    }
  }
}
