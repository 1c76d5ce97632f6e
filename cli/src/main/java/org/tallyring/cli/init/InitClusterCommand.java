package org.tallyring.cli.init;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.config.OriginText;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.cli.server.ClusterSize;
import org.tallyring.node.DataDirectory;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "cluster",
    description = {
      "Writes a configuration file for each process of a new cluster, and prints the"
          + " start commands.",
      "With --nodes, each host runs one process. Otherwise the roles are separate processes."
    },
    footer = {
      "",
      "Examples:",
      "  tally init cluster my-cluster --nodes 10.0.0.1,10.0.0.2,10.0.0.3",
      "  tally init cluster my-cluster --nodes h1,h2,h3,h4,h5,h6 --zones a,a,b,b,c,c",
      "  tally init cluster my-cluster --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --data"
          + " /var/lib/tallyring"
    })
final class InitClusterCommand extends ConsoleCommand {

  private static final int MAX_PROCESSES_PER_ROLE = 99;
  private static final int MIN_NODES = 3;
  private static final int MAX_ZOOKEEPERS = 7;

  /** Every entry needs at least two replicas, on different bookies. */
  private static final int MIN_BOOKIES = 2;

  /** A host name, an IPv4 address, or an IPv6 address without brackets. */
  private static final Pattern HOST =
      Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*|[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*");

  @Parameters(paramLabel = "DIR", description = "The output directory; must be new or empty.")
  private Path directory = Path.of("");

  @Option(
      names = "--nodes",
      paramLabel = "A,B,C",
      split = ",",
      description =
          "The host names or IP addresses of three or more nodes, comma-separated. Replaces --hosts, --shards, --bookies and --aggregators.")
  private @Nullable List<String> nodes;

  @Option(
      names = "--hosts",
      paramLabel = "A,B",
      split = ",",
      defaultValue = "127.0.0.1",
      description =
          "The host names or IP addresses, comma-separated. Every host must be reachable"
              + " from the others. Default: ${DEFAULT-VALUE}.")
  private List<String> hosts = new ArrayList<>();

  @Option(
      names = "--zones",
      paramLabel = "A,B,C",
      split = ",",
      description =
          "The failure zone of each host, comma-separated and in the same order. Voters and replicas are spread over the zones. Default: none.")
  private @Nullable List<String> zones;

  @Option(
      names = "--shards",
      paramLabel = "N",
      defaultValue = "3",
      description = "The number of shard servers, 1 to 99. Default: ${DEFAULT-VALUE}.")
  private int shards;

  @Option(
      names = "--bookies",
      paramLabel = "N",
      description = "The number of bookies, 2 to 99. Default: as --replicas.")
  private @Nullable Integer bookies;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      defaultValue = "3",
      description =
          "The most replicas of an entry: 3 or 5. With 5, the cluster needs five nodes or bookies, and any two can fail. It can be raised later, but not lowered. Default: ${DEFAULT-VALUE}.")
  private int replicas;

  @Option(
      names = "--zookeepers",
      paramLabel = "N",
      description =
          "The number of ZooKeeper servers: 1, 3, 5 or 7. Default: 5 with five or more nodes, 3 with three or more"
              + " hosts, otherwise 1. Also 3 if only that survives the loss of any zone. With --replicas 5 and five or more hosts, always 5.")
  private @Nullable Integer zookeepers;

  @Option(
      names = "--aggregators",
      paramLabel = "N",
      description = "The number of aggregators, 1 to 99. Default: one on each host.")
  private @Nullable Integer aggregators;

  @Option(
      names = "--ranges",
      paramLabel = "N",
      description =
          "The number of ranges: a power of two, 1 to 4096. Changing it needs a restore. Default: 64.")
  private @Nullable Integer ranges;

  @Option(
      names = "--port",
      paramLabel = "P",
      defaultValue = "7070",
      description = {
        "The aggregators' port for REST and gRPC. Default: ${DEFAULT-VALUE}.",
        "The other ports are offsets from P; see docs/guides/roles.md. Further ZooKeeper servers and bookies on a host use the following ports."
      })
  private int port;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "The data directory on each host. Default: data in the output directory.")
  private @Nullable Path data;

  @Option(
      names = "--secure",
      negatable = true,
      description =
          "Use TLS and require tokens; creates the certificates and an admin token."
              + " Default: on, unless all hosts are loopback addresses; with --from-standalone, as the standalone was.")
  private @Nullable Boolean secure;

  @Option(
      names = "--from-standalone",
      paramLabel = "DIR",
      description =
          "Take over the data in this directory of a stopped standalone, which must be on the first host. Also pass its --port, --sites and --journal-retention. See docs/guides/growing.md.")
  private @Nullable Path standalone;

  @Option(
      names = "--journal-retention",
      paramLabel = "TIME",
      description =
          "The minimum time to retain journal entries after a snapshot covers them, for example 7d. Default: 0s.")
  private @Nullable String journalRetention;

  @Option(
      names = "--sites",
      paramLabel = "ORIGINS",
      description = "Allowed CORS origins, comma-separated. Default: none.")
  private @Nullable String sites;

  @Override
  public void run() {
    rejectTogether("--nodes", "--hosts", "--shards", "--bookies", "--aggregators");
    rejectTogether("--from-standalone", "--ranges");
    if (nodes != null) {
      if (nodes.size() < MIN_NODES) {
        throw CliException.usage("--nodes", String.join(",", nodes), "at least three hosts");
      }
      hosts = nodes;
    }
    if (standalone == null) {
      write(spec(null));
      return;
    }
    try (DataDirectory origin =
        DataDirectory.lockExisting(standalone.toAbsolutePath().normalize())) {
      write(spec(StandaloneOrigin.of(origin, directory.toAbsolutePath().normalize())));
    } catch (IOException e) {
      throw CliException.failed(
          "--from-standalone: " + (e instanceof FileSystemException ? e : e.getMessage()), e);
    }
  }

  private void rejectTogether(String option, String... others) {

    for (String other : others) {
      if (isGiven(option) && isGiven(other)) {
        throw CliException.usage(option + " cannot be used with " + other);
      }
    }
  }

  private void write(ClusterSpec spec) {
    List<PlannedProcess> processes = nodes == null ? ClusterLayout.of(spec) : NodeLayout.of(spec);
    ClusterFiles files = new ClusterFiles(directory.toAbsolutePath().normalize(), processes, spec);
    files.write();
    spec.zones()
        .indispensable(spec.hosts(), spec.zookeepers())
        .map(zone ->
            "zone "
                + zone
                + " has most of the ZooKeeper servers, so the cluster does not survive its loss; spread the servers evenly over three or more zones")
        .ifPresent(console::note);
    if (isRaised() && Math.min(spec.zookeepers(), hosts.size()) < replicas) {
      console.note(
          "to survive the loss of any two hosts, the cluster needs five ZooKeeper servers on five hosts");
    }
    console.out().println("wrote " + processes.size() + " files to " + directory);
    console.out().println();
    console.out().print(files.instructions());
    console.out().flush();
  }

  private ClusterSpec spec(@Nullable StandaloneOrigin origin) {
    checkHosts(nodes == null ? "--hosts" : "--nodes", hosts);
    HostZones hostZones = zones == null ? HostZones.NONE : HostZones.parse(hosts, zones);
    Map<String, Object> shardSettings = new LinkedHashMap<>();
    shardSettings.put("metrics.max-metrics", 200);
    if (ranges != null) {
      shardSettings.put("cluster.ranges", ClusterSize.ranges(ranges));
    }
    if (!ReplicaSetting.isValid(replicas)) {
      throw CliException.usage("--replicas", replicas, ReplicaSetting.CHOICES);
    }
    if (isRaised()) {
      shardSettings.put("cluster.replicas", replicas);
    }
    if (journalRetention != null) {
      DurationOption.parse("--journal-retention", journalRetention);
      shardSettings.put("journal.retention", journalRetention);
    }
    if (sites != null) {
      OriginText.parse("--sites", sites);
    }
    return new ClusterSpec(
        hosts,
        hostZones,
        within("--port", port, 1, ClusterLayout.MAX_BASE_PORT),
        zookeeperCount(hostZones),
        bookieCount(),
        within("--shards", shards, 1, ClusterLayout.MAX_SHARDS),
        within(
            "--aggregators",
            aggregators == null ? Math.min(hosts.size(), MAX_PROCESSES_PER_ROLE) : aggregators,
            1,
            MAX_PROCESSES_PER_ROLE),
        (data == null ? directory.resolve("data") : data).toAbsolutePath().normalize(),
        isSecure(origin)
            ? new SecurityDirectory(directory.resolve("security").toAbsolutePath().normalize())
            : null,
        origin,
        shardSettings,
        sites == null ? Map.of() : Map.of("aggregator.sites", sites));
  }

  private boolean isRaised() {
    return replicas > ReplicaSetting.DEFAULT;
  }

  private int bookieCount() {
    int count =
        bookies == null
            ? replicas
            : within("--bookies", bookies, MIN_BOOKIES, MAX_PROCESSES_PER_ROLE);
    if (isRaised() && (nodes == null ? count : nodes.size()) < replicas) {
      throw CliException.usage(
          "--replicas %s needs at least %s %s"
              .formatted(replicas, replicas, nodes == null ? "bookies" : "nodes"));
    }
    return count;
  }

  private int zookeeperCount(HostZones hostZones) {
    if (zookeepers == null && isRaised() && hosts.size() >= replicas) {
      return replicas;
    }
    if (zookeepers == null) {
      boolean onlyThreeSurviveAZone =
          hostZones.indispensable(hosts, 5).isPresent()
              && hostZones.indispensable(hosts, 3).isEmpty();
      int most = nodes != null && nodes.size() >= 5 && !onlyThreeSurviveAZone ? 5 : 3;
      return hosts.size() < 3 ? 1 : most;
    }
    if (zookeepers < 1 || zookeepers > MAX_ZOOKEEPERS || zookeepers % 2 == 0) {
      throw CliException.usage("--zookeepers", zookeepers, "1, 3, 5 or 7");
    }
    return nodes == null ? zookeepers : within("--zookeepers", zookeepers, MIN_NODES, nodes.size());
  }

  private boolean isSecure(@Nullable StandaloneOrigin origin) {
    if (secure != null) {
      return secure;
    }
    if (origin != null && origin.security() == null && !isLocal()) {
      throw CliException.usage(
          "the standalone has no TLS or tokens, and the cluster is reachable from the network. Add --secure and reconfigure the clients, or add --no-secure");
    }
    return origin == null ? !isLocal() : origin.security() != null;
  }

  private boolean isLocal() {
    return hosts.stream().allMatch(ClusterLayout::isLoopback);
  }

  static void checkHosts(String option, List<String> hosts) {
    for (String host : hosts) {
      if (!HOST.matcher(host).matches()) {
        throw CliException.usage(option, host, "host names or addresses, separated by commas");
      }
      if (ClusterLayout.isLoopback(host) && !hosts.stream().allMatch(ClusterLayout::isLoopback)) {
        throw CliException.usage(option, host, "an address that is reachable from the other hosts");
      }
    }
    long distinct =
        hosts.stream()
            .map(host -> host.toLowerCase(Locale.ROOT))
            .map(host -> host.equals("localhost") ? "127.0.0.1" : host)
            .distinct()
            .count();
    if (distinct < hosts.size()) {
      throw CliException.usage(option, String.join(",", hosts), "each host once");
    }
  }

  private static int within(String name, int value, int min, int max) {
    if (value < min || value > max) {
      throw CliException.usage(name, value, min + "-" + max);
    }
    return value;
  }
}
