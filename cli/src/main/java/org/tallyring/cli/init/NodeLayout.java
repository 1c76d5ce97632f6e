package org.tallyring.cli.init;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.connection.HostPort;
import org.tallyring.node.StandaloneCluster;
import org.tallyring.shardserver.journal.bookie.BookieSettings;

/**
 * Plans one node per host of a new cluster. The voters are the first nodes of each zone. Does no
 * I/O.
 */
final class NodeLayout {

  private final ClusterSpec spec;
  private final List<String> voters;
  private final List<String> clientAddresses = new ArrayList<>();
  private final List<String> peers = new ArrayList<>();

  private NodeLayout(ClusterSpec spec) {
    this.spec = spec;
    HostPorts ports = new HostPorts(spec.port());
    List<String> chosen = spec.zones().interleave(spec.hosts()).subList(0, spec.zookeepers());
    voters = spec.hosts().stream().filter(chosen::contains).toList();
    for (String host : voters) {
      clientAddresses.add(new HostPort(host, ports.take(host, HostPorts.ZOOKEEPER)).toString());
      HostPort quorum = new HostPort(host, ports.take(host, HostPorts.ZOOKEEPER_QUORUM));
      peers.add(
          (peers.size() + 1) + "@" + quorum + ":" + ports.take(host, HostPorts.ZOOKEEPER_ELECTION));
    }
  }

  static List<PlannedProcess> of(ClusterSpec spec) {
    return IntStream.rangeClosed(1, spec.hosts().size())
        .mapToObj(new NodeLayout(spec)::node)
        .toList();
  }

  private PlannedProcess node(int number) {
    String id = "node-" + number;
    String host = spec.hosts().get(number - 1);
    Path data = spec.data().resolve(id);
    StandaloneOrigin origin = spec.origin();
    Map<String, Object> settings = new LinkedHashMap<>();
    settings.put("node.id", id);
    settings.put("node.host", host);
    settings.put("node.port", spec.port());
    spec.zones().of(host).ifPresent(zone -> settings.put("node.zone", zone));
    settings.put("node.data-dir", data);
    settings.put("zookeeper.connect", String.join(", ", clientAddresses));
    if (voters.contains(host)) {
      settings.put("zookeeper.id", voters.indexOf(host) + 1);
      settings.put("zookeeper.servers", String.join(", ", peers));
      if (origin != null) {
        settings.put("zookeeper.seed-dir", origin.seed());
      }
    }
    if (origin != null) {
      settings.put("cluster.name", StandaloneCluster.CLUSTER);
    }
    if (origin != null && number == 1) {
      settings.put("bookie.id", BookieSettings.EMBEDDED_ID);
      settings.put("bookie.data-dir", origin.bookie());
      // The standalone's clients connect to a loopback address.
      settings.put("aggregator.host", ClusterLayout.isLoopback(host) ? host : "0.0.0.0");
    }
    settings.put("controller.expected-members", spec.hosts().size());
    settings.putAll(spec.shardSettings());
    settings.putAll(spec.aggregatorSettings());
    SecurityDirectory security = spec.security();
    if (security != null) {
      settings.put("tls.cert", security.certificate());
      settings.put("tls.key", security.key());
      settings.put("tls.ca", security.authority());
      settings.put("auth.callers", security.callers());
      settings.put("zookeeper.login", security.zookeeperLogin());
      settings.put("audit.file", data.resolve("audit.log"));
    }
    return new PlannedProcess("node", id, new HostPort(host, spec.port()), settings);
  }
}
