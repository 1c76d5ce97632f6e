package org.tallyring.cli.init;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.connection.HostPort;
import org.tallyring.node.StandaloneCluster;
import org.tallyring.node.zookeeper.QuorumTls;
import org.tallyring.shardserver.journal.bookie.BookieSettings;

/** Assigns the processes of a new cluster to its zones and hosts, round-robin. Does no I/O. */
public final class ClusterLayout {

  /** The number of shards for which the layout has ports. */
  public static final int MAX_SHARDS = HostPorts.MAX_SHARDS;

  /** The highest base port that leaves room for all derived ports. */
  public static final int MAX_BASE_PORT = 65_535 - HostPorts.SPAN;

  private static final Pattern LOOPBACK = Pattern.compile("localhost|127\\..*|::1");

  private final ClusterSpec spec;
  private final @Nullable StandaloneOrigin origin;
  private final List<String> hosts;
  private final HostPorts ports;
  private final List<PlannedProcess> processes = new ArrayList<>();

  private ClusterLayout(ClusterSpec spec) {
    this.spec = spec;
    origin = spec.origin();
    hosts = spec.zones().interleave(spec.hosts());
    ports = new HostPorts(spec.port());
  }

  /**
   * Returns all processes in start order.
   *
   * @throws org.tallyring.cli.console.CliException if there are too few hosts
   */
  public static List<PlannedProcess> of(ClusterSpec spec) {
    ClusterLayout layout = new ClusterLayout(spec);
    String zookeepers = layout.addZookeepers();
    layout.addBookies(zookeepers);
    layout.addAggregators(layout.addShards(zookeepers));
    return List.copyOf(layout.processes);
  }

  /** Returns the servers' client addresses, comma-separated. */
  private String addZookeepers() {
    List<String> peers = new ArrayList<>();
    for (int i = 0; i < spec.zookeepers(); i++) {
      HostPort quorum =
          new HostPort(host(i), ports.take(host(i), HostPorts.ZOOKEEPER_QUORUM + indexOnHost(i)));
      peers.add(
          (i + 1)
              + "@"
              + quorum
              + ":"
              + ports.take(host(i), HostPorts.ZOOKEEPER_ELECTION + indexOnHost(i)));
    }
    List<HostPort> addresses = new ArrayList<>();
    for (int i = 0; i < spec.zookeepers(); i++) {
      HostPort address =
          new HostPort(host(i), ports.take(host(i), HostPorts.ZOOKEEPER + indexOnHost(i)));
      Map<String, Object> settings = new LinkedHashMap<>();
      settings.put("zookeeper.data-dir", data("zookeeper", i));
      if (origin != null) {
        settings.put("zookeeper.seed-dir", origin.seed());
      }
      settings.put("zookeeper.host", address.host());
      settings.put("zookeeper.port", address.port());
      if (peers.size() > 1) {
        settings.put("zookeeper.id", i + 1);
        settings.put("zookeeper.servers", String.join(", ", peers));
      }
      settings.put("metrics.host", address.host());
      settings.put(
          "metrics.port", ports.take(host(i), HostPorts.ZOOKEEPER_METRICS + indexOnHost(i)));
      addTls(settings);
      if (spec.security() != null) {
        // Also for a single server, which may later join an ensemble.
        settings.put("tls.servers", QuorumTls.REQUIRED);
      }
      add("zookeeper", "zookeeper", i, address, settings);
      addresses.add(address);
    }
    return joined(addresses);
  }

  private void addBookies(String zookeepers) {
    for (int i = 0; i < spec.bookies(); i++) {
      HostPort address =
          new HostPort(host(i), ports.take(host(i), HostPorts.BOOKIE + indexOnHost(i)));
      Map<String, Object> settings = new LinkedHashMap<>();
      settings.put("bookie.id", name("bookie", i));
      settings.put("bookie.host", address.host());
      settings.put("bookie.port", address.port());
      if (hosts.size() > 1 || spec.zones().of(address.host()).isPresent()) {
        // The default keeps two replicas of an entry off a host that runs several bookies.
        settings.put("bookie.zone", spec.zones().of(address.host()).orElse(address.host()));
      }
      settings.put("bookie.data-dir", data("bookie", i));
      if (origin != null && i == 0) {
        settings.put("bookie.id", BookieSettings.EMBEDDED_ID);
        settings.put("bookie.data-dir", origin.bookie());
      }
      settings.put("zookeeper.connect", zookeepers);
      settings.put("metrics.host", address.host());
      settings.put("metrics.port", ports.take(host(i), HostPorts.BOOKIE_METRICS + indexOnHost(i)));
      addTls(settings);
      add("bookie", "bookie", i, address, settings);
    }
  }

  /** Returns the shards' addresses, comma-separated. */
  private String addShards(String zookeepers) {
    List<HostPort> addresses = new ArrayList<>();
    for (int i = 0; i < spec.shards(); i++) {
      HostPort address = new HostPort(host(i), ports.take(host(i), i + 1));
      Map<String, Object> settings = new LinkedHashMap<>();
      settings.put("shard.id", name("shard", i));
      settings.put("shard.host", address.host());
      settings.put("shard.port", address.port());
      spec.zones().of(address.host()).ifPresent(zone -> settings.put("shard.zone", zone));
      settings.put("zookeeper.connect", zookeepers);
      settings.put("controller.expected-members", spec.shards());
      if (origin != null) {
        settings.put("cluster.name", StandaloneCluster.CLUSTER);
      }
      settings.putAll(spec.shardSettings());
      settings.put("metrics.host", address.host());
      settings.put("metrics.port", ports.take(host(i), HostPorts.SHARD_METRICS + i + 1));
      addTlsAndAuth(settings);
      SecurityDirectory security = spec.security();
      if (security != null) {
        settings.put("tls.storage", true);
        settings.put("zookeeper.login", security.zookeeperLogin());
        // Shards apply the changes, so they write the audit log.
        settings.put("audit.file", data("shard", i) + "-audit.log");
      }
      add("shard-server", "shard", i, address, settings);
      addresses.add(address);
    }
    return joined(addresses);
  }

  private void addAggregators(String shards) {
    for (int i = 0; i < spec.aggregators(); i++) {
      HostPort address = new HostPort(host(i), ports.aggregator(host(i), indexOnHost(i)));
      Map<String, Object> settings = new LinkedHashMap<>();
      // The standalone's clients connect to a loopback address.
      boolean alsoLoopback = origin != null && i == 0 && !isLoopback(address.host());
      settings.put("aggregator.host", alsoLoopback ? "0.0.0.0" : address.host());
      settings.put("aggregator.port", address.port());
      settings.put("aggregator.seeds", shards);
      settings.putAll(spec.aggregatorSettings());
      addTlsAndAuth(settings);
      add("aggregator", "aggregator", i, address, settings);
    }
  }

  private void addTls(Map<String, Object> settings) {
    SecurityDirectory security = spec.security();
    if (security != null) {
      settings.put("tls.cert", security.certificate());
      settings.put("tls.key", security.key());
      settings.put("tls.ca", security.authority());
    }
  }

  private void addTlsAndAuth(Map<String, Object> settings) {
    addTls(settings);
    SecurityDirectory security = spec.security();
    if (security != null) {
      settings.put("auth.callers", security.callers());
    }
  }

  private void add(
      String role, String prefix, int index, HostPort address, Map<String, Object> settings) {
    processes.add(new PlannedProcess(role, name(prefix, index), address, settings));
  }

  private String host(int index) {
    return hosts.get(index % hosts.size());
  }

  /** Returns a process's 0-based index among those of the same role on its host. */
  private int indexOnHost(int index) {
    return index / hosts.size();
  }

  private String data(String prefix, int index) {
    return spec.data().resolve(name(prefix, index)).toString();
  }

  private static String name(String prefix, int index) {
    return prefix + "-" + (index + 1);
  }

  private static String joined(List<HostPort> addresses) {
    return addresses.stream().map(HostPort::toString).collect(Collectors.joining(", "));
  }

  static boolean isLoopback(String host) {
    return LOOPBACK.matcher(host).matches();
  }
}
