package org.tallyring.systemtests.cluster;

import static org.tallyring.systemtests.cluster.ProcessCluster.BOOKIES;
import static org.tallyring.systemtests.cluster.ProcessCluster.CACHES;
import static org.tallyring.systemtests.cluster.ProcessCluster.MAX_SHARDS;
import static org.tallyring.systemtests.cluster.ProcessCluster.SHARDS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.testkit.Prerequisites;

/** The ports, links and configuration files of a {@link ProcessCluster}. Not thread-safe. */
final class ClusterLayout implements AutoCloseable {

  enum Kind {
    /** Separate processes, with one ZooKeeper server. */
    PLAIN,
    /** As {@link #PLAIN}, with links that faults can cut. */
    LINKED,
    /** As {@link #LINKED}, with security and three ZooKeeper servers. */
    ENSEMBLE,
    /** As {@link #ENSEMBLE}, in three nodes. */
    NODES,
    /** As {@link #NODES}, in five nodes with five replicas. */
    FIVE_NODES
  }

  /** The command line of a process, kept for restarts. */
  record Role(String command, List<String> jvmOptions, Path config) {}

  /**
   * The shards' session timeout with an ensemble: below the default, so that more faults expire a
   * session, but above the stalls of a saturated machine.
   */
  private static final String ENSEMBLE_SESSION_TIMEOUT = "4s";

  /**
   * C1 only and a serial GC: otherwise the many freshly started JVMs would spend most of the few
   * cores on JIT compilation. C1 alone would also shrink the code cache from 240 MB to 48 MB, which
   * a node fills in 15 minutes of chaos.
   */
  private static final List<String> JVM_OPTIONS =
      List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=240m");

  private static final int[] AGGREGATOR_OFFSETS = {0, 7, 8, 9, 10};
  private static final int ZOOKEEPER_OFFSET = 20;
  private static final int FIRST_BOOKIE_OFFSET = 21;
  private static final int METRICS_OFFSET = 30;
  private static final int ENSEMBLE_OFFSET = 40;

  private final Path directory;
  private final Kind kind;
  private final Map<String, Path> directories;
  private final int ranges;
  private final String chroot;
  private final int port;
  private final EnsemblePorts zookeepers;
  private final ClusterSecurity security;
  private final @Nullable ClusterLinks links;

  /**
   * Chooses the ports.
   *
   * @param directories overrides the data directories of processes, by name
   * @param chroot appended to {@code zookeeper.connect}
   */
  ClusterLayout(
      Path directory, Kind kind, Map<String, Path> directories, int ranges, String chroot) {
    if (kind != Kind.PLAIN) {
      Prerequisites.loopbackNetwork();
    }
    this.directory = directory;
    this.kind = kind;
    this.directories = Map.copyOf(directories);
    this.ranges = ranges;
    this.chroot = chroot;
    int zookeeperServers = kind == Kind.ENSEMBLE || isOfNodes() ? shards() : 1;
    int[] offsets = {
      0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 20, 21, 22, 23, 24, 25, 31, 32, 33, 34, 35, 36
    };
    port =
        Ports.base(
            IntStream.concat(
                    IntStream.of(offsets),
                    IntStream.range(
                        ENSEMBLE_OFFSET, ENSEMBLE_OFFSET + EnsemblePorts.PER_SERVER * shards()))
                .toArray());
    zookeepers =
        new EnsemblePorts(
            port + (zookeeperServers == 1 ? ZOOKEEPER_OFFSET : ENSEMBLE_OFFSET), zookeeperServers);
    security =
        zookeeperServers > 1
            ? ClusterSecurity.create(directory.resolve("security"), hosts())
            : ClusterSecurity.NONE;
    Map<String, Integer> bookiePorts = new LinkedHashMap<>();
    for (int i = 1; i <= bookies(); i++) {
      bookiePorts.put("bookie-" + i, bookiePort(i));
    }
    links = kind != Kind.PLAIN ? new ClusterLinks(directory, zookeepers, bookiePorts) : null;
  }

  /** Every name and address under which a server is reached. */
  private List<String> hosts() {
    Set<String> hosts = new LinkedHashSet<>(List.of("localhost", "127.0.0.1"));
    hosts.addAll(zookeepers.hosts());
    IntStream.rangeClosed(1, bookies())
        .forEach(number -> hosts.add(ClusterLinks.host("bookie-" + number)));
    IntStream.rangeClosed(1, MAX_SHARDS)
        .forEach(number -> hosts.add(ClusterLinks.address(number).getHostAddress()));
    return List.copyOf(hosts);
  }

  /** Writes the configuration of each initial process, and returns them by name in start order. */
  Map<String, Role> defineInitialRoles() {
    Map<String, Role> roles = new LinkedHashMap<>();
    if (isOfNodes()) {
      zookeepers.numbers().forEach(number -> roles.put("node-" + number, defineNode(number)));
      return roles;
    }
    zookeepers
        .numbers()
        .forEach(number -> roles.put(zookeepers.names().get(number - 1), defineZookeeper(number)));
    List<String> bookieOptions = links == null ? List.of() : List.of(links.hostsOption(0));
    for (int i = 1; i <= BOOKIES; i++) {
      roles.put("bookie-" + i, define("bookie", "bookie-" + i, bookieOptions, bookieSettings(i)));
    }
    for (int i = 1; i <= SHARDS; i++) {
      roles.put("shard-" + i, defineShard(i));
    }
    Map<String, Object> settings =
        Map.of(
            "aggregator.port", port, "aggregator.seeds", String.join(",", shardAddresses(SHARDS)));
    roles.put("aggregator", define("aggregator", "aggregator", List.of(), settings));
    return roles;
  }

  private Role defineNode(int number) {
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
    return define("node", name, jvmOptions, settings);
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

  private Role defineZookeeper(int number) {
    List<String> jvmOptions =
        zookeepers.servers() > 1 ? List.of(links().zookeeperHostsOption(number)) : List.of();
    return define(
        "zookeeper", zookeepers.names().get(number - 1), jvmOptions, zookeeperSettings(number));
  }

  private Map<String, Object> zookeeperSettings(int number) {
    Map<String, Object> settings = new LinkedHashMap<>();
    settings.put("zookeeper.data-dir", dataOf(zookeepers.names().get(number - 1)));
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

  /** Writes the configuration of a separate shard. */
  Role defineShard(int number) {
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
    return define("shard-server", name, jvmOptions, settings);
  }

  private Map<String, Object> shardSettings(int number) {
    String name = "shard-" + number;
    Map<String, Object> settings = new LinkedHashMap<>();
    settings.put("shard.id", name);
    settings.put("shard.port", port + number);
    settings.put("cluster.ranges", ranges);
    settings.put("controller.expected-members", shards());
    if (kind == Kind.FIVE_NODES) {
      settings.put("cluster.replicas", 5);
    }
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

  private Role define(
      String command, String name, List<String> jvmOptions, Map<String, Object> settings) {
    StringBuilder text = new StringBuilder();
    Map<String, Object> all = new LinkedHashMap<>(settings);
    all.putAll(security.settings(command));
    all.forEach((key, value) -> text.append(key).append(" = ").append(value).append('\n'));
    Path config = directory.resolve(name + ".conf");
    try {
      Files.writeString(config, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> options = new ArrayList<>(JVM_OPTIONS);
    options.add(isOfNodes() ? "-Xmx1g" : "-Xmx256m");
    options.addAll(jvmOptions);
    return new Role(command, options, config);
  }

  private int bookiePort(int number) {
    return port + FIRST_BOOKIE_OFFSET + number - 1;
  }

  String dataOf(String name) {
    return directories
        .getOrDefault(name, directory.resolve("data-of-roles").resolve(name))
        .toString();
  }

  boolean isOfNodes() {
    return kind == Kind.NODES || kind == Kind.FIVE_NODES;
  }

  /** The initial number of shards. */
  int shards() {
    return kind == Kind.FIVE_NODES ? 5 : SHARDS;
  }

  private int bookies() {
    return isOfNodes() ? shards() : BOOKIES;
  }

  List<String> aggregatorAddresses() {
    return addresses(IntStream.of(AGGREGATOR_OFFSETS).limit(isOfNodes() ? shards() : 1));
  }

  List<String> shardAddresses(int count) {
    return addresses(IntStream.rangeClosed(1, count));
  }

  List<String> metricsAddresses() {
    return addresses(IntStream.rangeClosed(METRICS_OFFSET + 1, METRICS_OFFSET + SHARDS));
  }

  private List<String> addresses(IntStream offsets) {
    return offsets.mapToObj(offset -> "127.0.0.1:" + (port + offset)).toList();
  }

  EnsemblePorts zookeepers() {
    return zookeepers;
  }

  ClusterSecurity security() {
    return security;
  }

  ClusterLinks links() {
    if (links == null) {
      throw new IllegalStateException("links: none (expected: startWithLinks)");
    }
    return links;
  }

  @Override
  public void close() {
    if (links != null) {
      links.close();
    }
  }
}
