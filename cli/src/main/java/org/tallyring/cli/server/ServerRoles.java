package org.tallyring.cli.server;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.tallyring.aggregator.server.AggregatorServer;
import org.tallyring.cli.config.AggregatorRoleConfig;
import org.tallyring.cli.config.BookieConfig;
import org.tallyring.cli.config.NodeConfig;
import org.tallyring.cli.config.ShardConfig;
import org.tallyring.cli.config.StorageTls;
import org.tallyring.cli.config.ZooKeeperConfig;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.logging.KnownNoise;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.process.Foreground;
import org.tallyring.cli.process.StartedParts;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.connection.HostPort;
import org.tallyring.connection.Login;
import org.tallyring.node.DataDirectory;
import org.tallyring.node.DirectoryLock;
import org.tallyring.node.Node;
import org.tallyring.node.ProcessMetrics;
import org.tallyring.node.ServerGroup;
import org.tallyring.node.ShardSettings;
import org.tallyring.node.StandaloneAddress;
import org.tallyring.node.StandaloneCluster;
import org.tallyring.node.StandaloneSettings;
import org.tallyring.node.zookeeper.QuorumTls;
import org.tallyring.node.zookeeper.ZooKeeperPeer;
import org.tallyring.node.zookeeper.ZooKeeperSettings;
import org.tallyring.proto.error.Errors;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.shardserver.server.MetricsServer;
import org.tallyring.shardserver.server.ShardServer;
import org.tallyring.shardserver.server.ShardServerSettings.NodeRoles;

/** Runs servers in the foreground, and reports their start and their failures. */
public final class ServerRoles implements Roles {

  /** The certificate names of a cluster that listens only on loopback. */
  private static final List<String> LOOPBACK = List.of("localhost", "127.0.0.1", "::1");

  /** How long after a node's start it is normal that other nodes have not started. */
  private static final long QUIET_START_SECONDS = 60;

  private final Console console;

  public ServerRoles(Console console) {
    this.console = console;
  }

  @Override
  public void standalone(StandaloneOptions options) {
    console.println("data: " + options.data().toAbsolutePath().normalize());
    console.println(
        "replicas: 1; acknowledged counts survive a process or system crash, but not the"
            + " loss of the disk");
    StartedParts started = new StartedParts();
    Login login = Login.NONE;
    ServerSecurity security = ServerSecurity.NONE;
    CompletableFuture<Void> failure;
    try {
      DataDirectory.dedicate(options.data(), options.demo());
      StandaloneAddress address = addressOf(options);
      if (options.secure()) {
        SecurityDirectory directory = SecurityDirectory.ofStandalone(options.data());
        directory.complete(certificateNames(address), Instant.now());
        if (!directory.certifies(address.advertised())) {
          address = address.withoutMachineName();
        }
        directory.warnings(certificateNames(address), Instant.now()).forEach(console::note);
        security = SecuritySetup.standalone(directory, options.data().resolve("audit.log"));
        login = Login.asAdmin(directory.authority(), directory.adminToken());
        console.println("export TALLY_CA=" + directory.authority().toAbsolutePath().normalize());
        console.println(
            "export TALLY_TOKEN_FILE=" + directory.adminToken().toAbsolutePath().normalize());
      }
      StandaloneCluster cluster =
          StandaloneCluster.start(
              new StandaloneSettings(
                  options.data(),
                  options.shards(),
                  ClusterSize.ranges(options.ranges()),
                  address,
                  options.port(),
                  options.journalRetention(),
                  options.reserveBytes(),
                  options.sites(),
                  options.maxExportedMetrics(),
                  security));
      started.push(cluster);
      failure = cluster.failure();
      if (options.ranges() != null && cluster.ranges() != options.ranges()) {
        console.println("ranges: " + cluster.ranges() + ", fixed when the data was created");
      }
      console.println("tallyring is ready: " + scheme(security) + cluster.server());
      if (options.demo()) {
        started.push(Demo.start(console, cluster.server(), login));
      }
    } catch (IOException | RuntimeException e) {
      started.closeAfter(e);
      throw notStarted("standalone", e);
    }
    Foreground.run(started, explained(failure));
  }

  /**
   * A published port does not reach a container's loopback, but only a secured server opens
   * unasked.
   */
  private StandaloneAddress addressOf(StandaloneOptions options) {
    if (options.host() != null) {
      return StandaloneAddress.listeningOn(options.host());
    }
    if (System.getenv().getOrDefault("TALLY_CONTAINER", "").isEmpty()) {
      return StandaloneAddress.LOOPBACK;
    }
    if (options.secure()) {
      return StandaloneAddress.listeningOn("0.0.0.0");
    }
    console.note(
        "this server listens only on loopback, which a published port (docker run -p) cannot reach."
            + " Add --secure, or --host 0.0.0.0 to open it without authentication");
    return StandaloneAddress.LOOPBACK;
  }

  private static List<String> certificateNames(StandaloneAddress address) {
    return Stream.concat(LOOPBACK.stream(), Stream.of(address.advertised())).distinct().toList();
  }

  @Override
  public void node(NodeConfig config) {
    ShardConfig shard = config.shard();
    AggregatorRoleConfig aggregator = config.aggregator();
    BookieConfig bookie = config.bookie();
    ListenAddresses addresses =
        addresses("node.listen", hosts(shard.zookeeper().servers()), config.isSecured());
    String aggregatorListen = addresses.of(aggregator.host(), Optional.empty());
    String shardListen = addresses.of(shard.host(), shard.listen());
    String bookieListen = addresses.of(bookie.host(), bookie.listen());
    List<ListeningPort> ports = new ArrayList<>();
    ports.add(new ListeningPort("node.port", aggregatorListen, aggregator.port()));
    ports.add(new ListeningPort("shard.port", shardListen, shard.port()));
    ports.add(new ListeningPort("bookie.port", bookieListen, bookie.port()));
    config.voter().ifPresent(voter -> ports.add(clientPort(voter, addresses)));
    ServerGroup servers = new ServerGroup(() -> ProcessMetrics.registry(bookie.dataDir()));
    KnownNoise.expectAbsentVoters(true);
    CompletableFuture<Boolean> quiet = new CompletableFuture<>();
    var _ =
        quiet
            .completeOnTimeout(false, QUIET_START_SECONDS, TimeUnit.SECONDS)
            .thenAccept(KnownNoise::expectAbsentVoters);
    run(
        config.id(),
        servers,
        shard.drainTimeout(),
        () -> {
          servers.closeOnStop(DirectoryLock.take("node.data-dir", config.dataDir(), "lock"));
          ServerSecurity security = SecuritySetup.of(shard.security());
          Optional<ZooKeeperSettings> voter = config.voter().map(each -> prepare(each, addresses));
          StorageTlsSetup.ofClients(bookie.tls());
          Node node =
              new Node(
                  servers,
                  voter,
                  RoleSettings.of(bookie, bookieListen, shard.id()),
                  RoleSettings.of(
                      shard,
                      shardListen,
                      security,
                      new NodeRoles(bookie.id(), voter.map(ZooKeeperSettings::id).orElse(0))),
                  metrics ->
                      RoleSettings.of(
                          aggregator, aggregatorListen, security, servers.clock(), metrics),
                  shard.drainTimeout());
          var unusedReady =
              node.ready()
                  .thenRun(() -> {
                    quiet.complete(false);
                    printReady(config.id(), scheme(security) + shard.host(), aggregator.port());
                  });
          return () -> {
            KnownNoise.expectAbsentVoters(true);
            node.close();
          };
        },
        ports.toArray(ListeningPort[]::new));
  }

  @Override
  public void zooKeeper(ZooKeeperConfig config) {
    int voters = config.servers().size();
    String name = voters > 1 ? "zookeeper " + config.id() : "zookeeper";
    ListenAddresses addresses =
        addresses(
            "zookeeper.listen",
            config.servers().stream().map(ZooKeeperPeer::host),
            config.isSecured());
    ServerGroup servers = new ServerGroup(() -> ProcessMetrics.registry(config.dataDir()));
    run(
        name,
        servers,
        Duration.ZERO,
        () -> {
          CompletableFuture<Void> serving = servers.startZooKeeper(prepare(config, addresses));
          serveMetrics(servers, config.metricsHost(), config.metricsPort());
          if (voters > 1) {
            console.println(
                "%s is started; waiting for a quorum of %d of %d servers"
                    .formatted(name, voters / 2 + 1, voters));
          }
          var _ = serving.thenRun(() -> printReady("zookeeper", config.host(), config.port()));
          return servers;
        },
        clientPort(config, addresses),
        new ListeningPort("metrics.port", config.metricsHost(), config.metricsPort()));
  }

  private static ListeningPort clientPort(ZooKeeperConfig config, ListenAddresses addresses) {
    return new ListeningPort(
        "zookeeper.port", addresses.of(config.host(), config.listen()), config.port());
  }

  private ListenAddresses addresses(String setting, Stream<String> peers, boolean secured) {
    return new ListenAddresses(
        setting, peers.toList(), secured, console::note, ListenAddresses::resolve);
  }

  private static Stream<String> hosts(List<HostPort> servers) {
    return servers.stream().map(HostPort::host);
  }

  /** Sets up TLS, and points out a weak ensemble. */
  private ZooKeeperSettings prepare(ZooKeeperConfig config, ListenAddresses addresses) {
    int voters = config.servers().size();
    if (voters > 1 && voters % 2 == 0) {
      console.note(
          ("zookeeper.servers: %d servers (expected: an odd number; one fewer tolerates"
                  + " as many failures)")
              .formatted(voters));
    }
    if (voters > 1 && config.tls() != null && config.quorumTls() == QuorumTls.PLAIN) {
      console.note(
          "tls.servers is plain, so the ZooKeeper servers do not use TLS with each"
              + " other; set it to optional on all of them, then to required");
    }
    return RoleSettings.of(config, addresses, StorageTlsSetup.ofZooKeeper(config.tls()));
  }

  @Override
  public void bookie(BookieConfig config) {
    String listen =
        addresses(
                "bookie.listen",
                hosts(config.zookeeper().servers()),
                StorageTls.isRequired(config.tls()))
            .of(config.host(), config.listen());
    ServerGroup servers = new ServerGroup(() -> ProcessMetrics.registry(config.dataDir()));
    run(
        "bookie",
        servers,
        Duration.ZERO,
        () -> {
          StorageTlsSetup.ofClients(config.tls());
          servers.startBookie(RoleSettings.of(config, listen, /* shardId= */ ""));
          serveMetrics(servers, config.metricsHost(), config.metricsPort());
          printReady("bookie " + config.id(), config.host(), config.port());
          return servers;
        },
        new ListeningPort("bookie.port", listen, config.port()),
        new ListeningPort("metrics.port", config.metricsHost(), config.metricsPort()));
  }

  private static void serveMetrics(ServerGroup servers, String host, int port) throws IOException {
    if (port != 0) {
      servers.closeOnStop(
          MetricsServer.start(
              host, port, servers.metrics(), servers::health, servers::isRepairing));
    }
  }

  @Override
  public void shardServer(ShardConfig config) {
    String listen =
        addresses(
                "shard.listen", hosts(config.zookeeper().servers()), config.security().isSecured())
            .of(config.host(), config.listen());
    ServerGroup servers = new ServerGroup(ProcessMetrics::registry);
    run(
        config.id(),
        servers,
        config.drainTimeout(),
        () -> {
          ServerSecurity security = SecuritySetup.of(config.security());
          StorageTlsSetup.ofClients(config.storageTls());
          ShardSettings settings = RoleSettings.of(config, listen, security, NodeRoles.NONE);
          ShardServer shard =
              servers.startShard(settings, servers.connect(settings.coordination()));
          StartedParts started = new StartedParts();
          started.push(servers);
          if (config.metricsPort() != 0) {
            started.push(
                MetricsServer.start(
                    config.metricsHost(),
                    config.metricsPort(),
                    servers.metrics(),
                    shard::health,
                    shard::isReady,
                    security));
          }
          if (!config.drainTimeout().isZero()) {
            // Closed first, so that the shard is fully functional while it drains.
            started.push(() -> shard.drain(config.drainTimeout()));
          }
          printReady(config.id(), config.host(), shard.port());
          return started;
        },
        new ListeningPort("shard.port", listen, config.port()),
        new ListeningPort("metrics.port", config.metricsHost(), config.metricsPort()));
  }

  @Override
  public void aggregator(AggregatorRoleConfig config) {
    String listen =
        addresses("aggregator.host", hosts(config.seeds()), config.security().isSecured())
            .of(config.host(), Optional.empty());
    try {
      ServerSecurity security = SecuritySetup.of(config.security());
      AggregatorServer aggregator =
          AggregatorServer.start(
              RoleSettings.of(
                  config, listen, security, InstantSource.system(), ProcessMetrics.registry()));
      printReady("aggregator", scheme(security) + config.host(), aggregator.port());
      Foreground.run(aggregator::closeGracefully);
    } catch (RuntimeException e) {
      throw notStarted(
          "aggregator", e, new ListeningPort("aggregator.port", listen, config.port()));
    }
  }

  /**
   * Runs a group until a shutdown signal or a failure.
   *
   * @param start starts its servers, and returns what stops them
   */
  private static void run(
      String name,
      ServerGroup servers,
      Duration drainTimeout,
      Callable<AutoCloseable> start,
      ListeningPort... ports) {
    AutoCloseable running;
    try {
      running = start.call();
    } catch (Exception e) {
      servers.closeQuietly();
      throw notStarted(name, e, ports);
    }
    Foreground.run(running, drainTimeout, explained(servers.failure()));
  }

  /** Makes the message of a server's failure, which says what to do, the process's last line. */
  private static CompletableFuture<Void> explained(CompletableFuture<Void> end) {
    return end.exceptionally(failure -> {
      Throwable cause = Errors.unwrap(failure);
      throw CliException.failed(String.valueOf(cause.getMessage()), cause);
    });
  }

  private static String scheme(ServerSecurity security) {
    return security.certificates() == null ? "http://" : "https://";
  }

  private void printReady(String name, String host, int port) {
    console.println(name + " is ready: " + host + ":" + port);
  }

  private static CliException notStarted(String role, Exception cause, ListeningPort... ports) {
    return CliException.failed(
        role + ": not started: " + StartFailure.reason(cause, List.of(ports)), cause);
  }
}
