package org.tallyring.cli.init;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.console.connection.HostPort;
import org.tallyring.standalone.QuorumTls;

/**
 * Spreads the processes of a new cluster over its hosts, one after the other. Pure: it writes
 * nothing and connects to nothing.
 */
public final class ClusterLayout {

  /** The most shards that a layout has ports for. */
  public static final int MOST_SHARDS = HostPorts.MOST_SHARDS;

  /** The highest port from which a cluster can be laid out. */
  public static final int HIGHEST_PORT = 65_535 - HostPorts.SPAN;

  private final ClusterSpec spec;
  private final HostPorts ports;
  private final List<PlannedProcess> processes = new ArrayList<>();

  private ClusterLayout(ClusterSpec spec) {
    this.spec = spec;
    ports = new HostPorts(spec.port());
  }

  /**
   * All processes, in the order in which they are to be started.
   *
   * @throws org.tallyring.console.failure.CliException if the hosts are too few for them
   */
  public static List<PlannedProcess> of(ClusterSpec spec) {
    ClusterLayout layout = new ClusterLayout(spec);
    String zookeepers = layout.addZookeepers();
    layout.addBookies(zookeepers);
    layout.addAggregators(layout.addShards(zookeepers));
    return List.copyOf(layout.processes);
  }

  /** Returns where they serve. */
  private String addZookeepers() {
    List<String> peers = new ArrayList<>();
    for (int i = 0; i < spec.zookeepers(); i++) {
      HostPort quorum = new HostPort(host(i), ports.zookeeperQuorum(host(i), place(i)));
      peers.add((i + 1) + "@" + quorum + ":" + ports.zookeeperElection(host(i), place(i)));
    }
    List<HostPort> addresses = new ArrayList<>();
    for (int i = 0; i < spec.zookeepers(); i++) {
      HostPort address = new HostPort(host(i), ports.zookeeper(host(i), place(i)));
      Map<String, Object> settings = new LinkedHashMap<>();
      settings.put("zookeeper.data-dir", data("zookeeper", i));
      settings.put("zookeeper.host", address.host());
      settings.put("zookeeper.port", address.port());
      if (peers.size() > 1) {
        settings.put("zookeeper.id", i + 1);
        settings.put("zookeeper.servers", String.join(", ", peers));
      }
      settings.put("metrics.host", address.host());
      settings.put("metrics.port", ports.zookeeperMetrics(host(i), place(i)));
      encrypt(settings);
      if (spec.security() != null) {
        // Of one server as well: it may become one of three.
        settings.put("tls.servers", QuorumTls.REQUIRED);
      }
      add("zookeeper", "zookeeper", i, address, settings);
      addresses.add(address);
    }
    return joined(addresses);
  }

  private void addBookies(String zookeepers) {
    for (int i = 0; i < spec.bookies(); i++) {
      HostPort address = new HostPort(host(i), ports.bookie(host(i), place(i)));
      Map<String, Object> settings = new LinkedHashMap<>();
      settings.put("bookie.id", name("bookie", i));
      settings.put("bookie.host", address.host());
      settings.put("bookie.port", address.port());
      if (spec.hosts().size() > 1) {
        // No two copies of an entry on one host, also when it has several bookies.
        settings.put("bookie.zone", address.host());
      }
      settings.put("bookie.data-dir", data("bookie", i));
      settings.put("zookeeper.connect", zookeepers);
      settings.put("metrics.host", address.host());
      settings.put("metrics.port", ports.bookieMetrics(host(i), place(i)));
      encrypt(settings);
      add("bookie", "bookie", i, address, settings);
    }
  }

  /** Returns where they serve. */
  private String addShards(String zookeepers) {
    List<HostPort> addresses = new ArrayList<>();
    for (int i = 0; i < spec.shards(); i++) {
      HostPort address = new HostPort(host(i), ports.shard(host(i), i + 1));
      Map<String, Object> settings = new LinkedHashMap<>();
      settings.put("shard.id", name("shard", i));
      settings.put("shard.host", address.host());
      settings.put("shard.port", address.port());
      settings.put("zookeeper.connect", zookeepers);
      settings.put("controller.expected-members", spec.shards());
      settings.put("metrics.host", address.host());
      settings.put("metrics.port", ports.shardMetrics(host(i), i + 1));
      secure(settings);
      SecurityDirectory security = spec.security();
      if (security != null) {
        settings.put("tls.storage", true);
        settings.put("zookeeper.login", security.zookeeperLogin());
        // Changes are written down where they are made, which is in shards.
        settings.put("audit.file", data("shard", i) + "-audit.log");
      }
      add("shard-server", "shard", i, address, settings);
      addresses.add(address);
    }
    return joined(addresses);
  }

  private void addAggregators(String shards) {
    for (int i = 0; i < spec.aggregators(); i++) {
      HostPort address = new HostPort(host(i), ports.aggregator(host(i), place(i)));
      Map<String, Object> settings = new LinkedHashMap<>();
      settings.put("aggregator.host", address.host());
      settings.put("aggregator.port", address.port());
      settings.put("aggregator.seeds", shards);
      secure(settings);
      add("aggregator", "aggregator", i, address, settings);
    }
  }

  private void encrypt(Map<String, Object> settings) {
    SecurityDirectory security = spec.security();
    if (security != null) {
      settings.put("tls.cert", security.certificate());
      settings.put("tls.key", security.key());
      settings.put("tls.ca", security.authority());
    }
  }

  private void secure(Map<String, Object> settings) {
    encrypt(settings);
    SecurityDirectory security = spec.security();
    if (security != null) {
      settings.put("auth.callers", security.callers());
    }
  }

  private void add(
      String role, String noun, int index, HostPort address, Map<String, Object> settings) {
    processes.add(new PlannedProcess(role, name(noun, index), address, settings));
  }

  private String host(int index) {
    return spec.hosts().get(index % spec.hosts().size());
  }

  /** Its place among those of the same role on its host, from 0. */
  private int place(int index) {
    return index / spec.hosts().size();
  }

  private String data(String noun, int index) {
    return spec.data().resolve(name(noun, index)).toString();
  }

  private static String name(String noun, int index) {
    return noun + "-" + (index + 1);
  }

  private static String joined(List<HostPort> addresses) {
    return addresses.stream().map(HostPort::toString).collect(Collectors.joining(", "));
  }
}
