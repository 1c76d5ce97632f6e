package org.tallyring.systemtests;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.StringReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.common.component.ComponentStarter;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.server.Main;
import org.apache.bookkeeper.server.conf.BookieConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Runs a shard on Debian's ZooKeeper, under a chroot, and on BookKeeper's own bookie server. */
@Tag(Tier.INTEGRATIONS)
final class ExistingInfrastructureIT {

  private static final Path ZOOKEEPER = Path.of("/usr/share/java/zookeeper.jar");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final List<String> JVM =
      List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

  @RegisterExtension static final Processes processes = new Processes();

  private final int port = Ports.base(0, 1, 2, 3, 4);
  private final String zooKeeper = "127.0.0.1:" + (port + 2);
  private final String metadataUri = "zk+hierarchical://" + zooKeeper + "/shop/ledgers";

  @Test
  void countsSurviveAKilledShard() throws Exception {
    Prerequisites.require(Files.exists(ZOOKEEPER), "Debian's zookeeper is not installed");
    startZooKeeper();
    assertThat(
            java(
                    "chroot",
                    ZOOKEEPER.toString(),
                    "org.apache.zookeeper.ZooKeeperMain",
                    "-server",
                    zooKeeper,
                    "-waitforconnection",
                    "create",
                    "/shop")
                .awaitExit(TIMEOUT))
        .isZero();
    String classPath = BuildPaths.programAndTests();
    String program = StockBookie.class.getName();
    List<String> configs = List.of(bookieConfig(3), bookieConfig(4));
    assertThat(java("init", classPath, program, configs.get(0), "init").awaitExit(TIMEOUT))
        .isZero();
    configs.forEach(config -> java("bookie", classPath, program, config));
    TallyProcess shard = startShard();
    processes.start(
        "aggregator",
        JVM,
        List.of(
            "aggregator",
            "--set",
            "aggregator.port=" + port,
            "--set",
            "aggregator.seeds=127.0.0.1:" + (port + 1)));
    Tally tally = new Tally(processes, "127.0.0.1:" + port);
    await()
        .atMost(TIMEOUT)
        .until(() ->
            tally.run("record", "oak-desk", "--delta", "42", "--event-id", "one").exitCode() == 0);

    shard.kill9();
    startShard();

    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(tally.run("count", "oak-desk", "--output", "tsv").stdout())
                .isEqualTo("oak-desk\t42\n"));
    assertThat(tally.run("bookies", "--wait", "1m", "--output", "tsv").lines()).hasSize(2);
    assertThat(tally.run("verify").exitCode()).isZero();
  }

  /**
   * Initializes a cluster, or runs BookKeeper's own server. It reads the configuration file itself,
   * because the distribution omits the libraries of BookKeeper's loader and shell.
   */
  static final class StockBookie {
    private StockBookie() {}

    public static void main(String[] arguments) throws Exception {
      Properties settings = new Properties();
      settings.load(new StringReader(Files.readString(Path.of(arguments[0]))));
      ServerConfiguration config = new ServerConfiguration();
      settings.stringPropertyNames().forEach(name -> config.setProperty(name, settings.get(name)));
      if (arguments.length > 1) {
        System.exit(BookKeeperAdmin.initNewCluster(config) ? 0 : 1);
      }
      ComponentStarter.startComponent(Main.buildBookieServer(new BookieConfiguration(config)))
          .get();
    }
  }

  private void startZooKeeper() throws IOException {
    Path config =
        Files.write(
            processes.directory().resolve("zoo.cfg"),
            List.of(
                "dataDir=" + processes.directory().resolve("zookeeper"),
                "clientPortAddress=127.0.0.1",
                "clientPort=" + (port + 2),
                "tickTime=2000",
                "admin.enableServer=false"));
    java(
        "zookeeper",
        ZOOKEEPER.toString(),
        "org.apache.zookeeper.server.quorum.QuorumPeerMain",
        config.toString());
    // ZooKeeper 3.8 accepts connections before it has loaded its database, and then ignores them.
    await().atMost(TIMEOUT).ignoreExceptionsInstanceOf(IOException.class).until(this::isServing);
  }

  private boolean isServing() throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port + 2)) {
      socket.setSoTimeout(2_000);
      socket.getOutputStream().write("srvr".getBytes(US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), US_ASCII).contains("Mode:");
    }
  }

  private String bookieConfig(int offset) throws IOException {
    Path data = processes.directory().resolve("bookie-" + offset);
    return Files.write(
            processes.directory().resolve("bookie-" + offset + ".conf"),
            List.of(
                "metadataServiceUri=" + metadataUri,
                "bookiePort=" + (port + offset),
                "allowLoopback=true",
                "listeningInterface=lo",
                "advertisedAddress=127.0.0.1",
                "journalDirectories=" + data.resolve("journal"),
                "ledgerDirectories=" + data.resolve("ledgers"),
                "diskUsageThreshold=0.99",
                "diskUsageWarnThreshold=0.98"))
        .toString();
  }

  private TallyProcess startShard() {
    return processes.start(
        "shard",
        JVM,
        List.of(
            "shard-server",
            "--set",
            "shard.port=" + (port + 1),
            "--set",
            "cluster.ranges=2",
            "--set",
            "zookeeper.connect=" + zooKeeper + "/shop",
            "--set",
            "history.cache-dir=" + processes.directory()));
  }

  private static TallyProcess java(String name, String classPath, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
    command.addAll(JVM);
    if (classPath.equals(BuildPaths.programAndTests())) {
      command.addAll(Processes.startOptions(BuildPaths.jar()));
    }
    // As in BookKeeper's launcher. An IPv6 address with a scope is not a valid bookie id.
    command.add("-Djava.net.preferIPv4Stack=true");
    command.addAll(List.of("--add-opens=java.base/java.io=ALL-UNNAMED", "-cp", classPath));
    command.addAll(List.of(arguments));
    return processes.startProgram(name, command, Map.of());
  }
}
