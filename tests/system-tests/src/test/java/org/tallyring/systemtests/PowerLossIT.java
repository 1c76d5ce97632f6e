package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;
import static org.tallyring.systemtests.cluster.GeneratedCluster.TIMEOUT;

import com.google.common.hash.Hashing;
import com.google.common.io.MoreFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.node.DataDirectory;
import org.tallyring.systemtests.cluster.ClusterSecurity;
import org.tallyring.systemtests.cluster.PoweredDisk;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.InProcessCommands;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Cuts the power after commands, and under writes after each kind of first start. The kernel would
 * write unsynced files after 30 s, so a cut follows at once.
 */
@Tag(Tier.CLUSTERS)
@ParameterizedClass
@MethodSource("fileSystems")
final class PowerLossIT {

  private static final String NODES = "--nodes=127.0.0.1,127.0.0.2,127.0.0.3";
  private static final int CUTS = Tier.isSoak() ? 4 : 1;

  @RegisterExtension static final Processes processes = new Processes();

  private final int port = Ports.base(0, 1, 2, 3, 20, 120, 130, 140, 200, 201, 301, 400, 401);
  private final String address = "127.0.0.1:" + port;
  private final Random random = new Random(Seed.get());
  private final AtomicLong acknowledged = new AtomicLong();
  @AutoClose private final PoweredDisk disk;

  PowerLossIT(String fileSystem) throws IOException {
    Prerequisites.loopbackNetwork();
    disk = PoweredDisk.mount(fileSystem, processes.directory());
  }

  static List<String> fileSystems() {
    return Tier.isSoak() ? List.of("ext4", "xfs") : List.of("ext4");
  }

  @Test
  void theFilesOfSetupCommandsSurvive() throws IOException {
    assertDurable("init cluster DISK/etc/nodes --secure " + NODES);
    assertDurable("init node DISK/etc/nodes --host=127.0.0.4");
    assertDurable("init cluster DISK/roles");
    assertDurable("init security DISK/security --hosts=localhost");
    assertDurable("init certificate DISK/security --hosts=127.0.0.2");
    assertDurable("token create checkout --role=write:shop --file=DISK/security/callers");
    assertDurable("token revoke checkout --file=DISK/security/callers");

    DataDirectory.dedicate(onDisk("demo"), /* toDemo= */ true);
    disk.cut();
    Files.createDirectories(onDisk("demo/bookie"));
    assertThatIOException()
        .isThrownBy(() -> DataDirectory.dedicate(onDisk("demo"), /* toDemo= */ false))
        .withMessageContaining("generated counts of the demo");
  }

  @Test
  void aNewStandaloneSurvives() throws IOException {
    cutUnderWrites(() -> awaitReady(standalone()));
  }

  @Test
  void backupsAndExportsSurvive() throws IOException {
    Path data = Files.createTempDirectory(processes.directory(), "data");
    TallyProcess elsewhere = launch("standalone", "--data=" + data, "--port=" + port, "--ranges=4");
    awaitReady(elsewhere);
    Tally tally = new Tally(processes, address);
    tally.succeed("record oak-desk");
    tally.succeed("snapshot create kept");
    for (String command :
        List.of(
            "backup --to=DISK/full/backup",
            "backup --incremental --to=DISK/incremental/backups",
            "snapshot export kept --to=DISK/kept.tally",
            "export --events --to=DISK/events/lake")) {
      assertDurable(command + " --server=" + address);
    }
    elsewhere.kill9();
  }

  @Test
  void credentialsAppearAtOnceAndSurviveWithTheirCopies() throws IOException {
    standalone("--secure");
    Path security = onDisk("data/security");
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> Files.exists(security.resolve("ca.key")));
    assertThat(security.resolve("admin.token")).exists();
    disk.cut();

    awaitReady(standalone("--secure"));
    new Tally(processes, address, ClusterSecurity.parse(security.toString()).options())
        .succeed("record oak-desk");
    disk.cut();
    assertDurable("init cluster DISK/cluster --from-standalone=DISK/data " + NODES);
  }

  /** A node creates the directories of its ZooKeeper server and its bookie in the same way. */
  @Test
  @Tag(Tier.SOAK)
  void newSeparateServersSurvive() throws IOException {
    assertDurable("init cluster DISK/cluster --ranges=4 --shards=1 --bookies=2 --port=" + port);
    cutUnderWrites(() -> {
      awaitReady(server("zookeeper", "zookeeper-1"));
      awaitReady(server("bookie", "bookie-1"), server("bookie", "bookie-2"));
      awaitReady(server("shard-server", "shard-1"), server("aggregator", "aggregator-1"));
    });
  }

  @Test
  void aGrownStandaloneSurvives() throws IOException {
    TallyProcess standalone = standalone();
    awaitReady(standalone);
    assertCount();
    standalone.terminate();
    disk.cut();
    assertDurable(
        "init cluster DISK/cluster --from-standalone=DISK/data --port=" + port + " " + NODES);
    cutUnderWrites(() -> awaitReady(node(1), node(2), node(3)));
  }

  @Test
  void newNodesSurviveAndSoDoesOneWithAReplacedDisk() throws IOException {
    assertDurable("init cluster DISK/cluster --ranges=4 --port=" + port + " " + NODES);
    List<TallyProcess> startsOfThird = new ArrayList<>();
    cutUnderWrites(() -> {
      startsOfThird.add(node(3));
      awaitReady(node(1), node(2), startsOfThird.getLast());
    });
    startsOfThird.getLast().kill9();
    MoreFiles.deleteRecursively(onDisk("cluster/data/node-3"));
    Tally tally = new Tally(processes, address);
    // It is rejected until the bookie's session has expired.
    await().atMost(TIMEOUT).until(() -> tally.run("bookie", "replace", "node-3").exitCode() == 0);
    awaitReady(node(3));
    disk.cut();

    if (Tier.isSoak()) {
      cutUnderWrites(() -> awaitReady(node(1), node(2), node(3)));
    } else {
      awaitReady(node(1), node(2), node(3));
      assertCount();
    }
  }

  /** Starts servers, and starts them again after each cut. */
  private void cutUnderWrites(Runnable start) throws IOException {
    start.run();
    for (int i = 0; i < CUTS; i++) {
      assertCount();
      long enough = acknowledged.get() + 20 + random.nextInt(i == 0 ? 20 : 500);
      try (ClusterApi api = new ClusterApi(address)) {
        CompletableFuture<Void> writer =
            CompletableFuture.runAsync(
                () -> {
                  // Ends with an exception when the server is gone.
                  while (true) {
                    recordNext(api);
                  }
                },
                task -> new Thread(task, "writer").start());
        await().pollInterval(Duration.ofMillis(5)).until(() -> acknowledged.get() >= enough);
        disk.cut();
        await().until(writer::isDone);
      }
      start.run();
    }
    assertCount();
  }

  private boolean recordNext(ClusterApi api) {
    String event =
        "{\"key\":\"oak-desk\",\"metric\":\"clicks\",\"event_id\":\"e%d\"}"
            .formatted(acknowledged.get());
    boolean recorded = api.post("/v1/namespaces/default/events", event).status() == 200;
    acknowledged.addAndGet(recorded ? 1 : 0);
    return recorded;
  }

  /** Resends the increment that is in doubt, and compares the count. */
  private void assertCount() {
    try (ClusterApi api = new ClusterApi(address)) {
      await().atMost(TIMEOUT).pollDelay(Duration.ZERO).until(() -> recordNext(api));
      assertThat(api.counts("default", "clicks", List.of("oak-desk")))
          .isEqualTo(Map.of("oak-desk", acknowledged.get()));
    }
  }

  /** Runs a command, in which {@code DISK} is the disk, and cuts the power when it has ended. */
  private void assertDurable(String line) throws IOException {
    Map<Path, String> before = files();
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    List<String> words =
        Stream.of(line.split(" "))
            .map(word -> word.replace("DISK", disk.directory().toString()))
            .toList();
    assertThat(InProcessCommands.run(words, output, output, TIMEOUT)).as("%s", output).isZero();
    Map<Path, String> written = files();
    disk.cut();
    assertThat(files()).as(line).isNotEqualTo(before).containsExactlyEntriesOf(written);
  }

  /** The permissions and content of each file. A lock file may be lost. */
  private Map<Path, String> files() throws IOException {
    Map<Path, String> files = new TreeMap<>();
    try (Stream<Path> tree = Files.walk(disk.directory())) {
      for (Path file : tree.filter(each -> !each.toString().endsWith("lock")).toList()) {
        byte[] content = Files.isRegularFile(file) ? Files.readAllBytes(file) : new byte[0];
        files.put(
            disk.directory().relativize(file),
            file.toFile().exists()
                ? Files.getAttribute(file, "unix:mode") + " " + Hashing.crc32c().hashBytes(content)
                : "dangling link");
      }
    }
    return files;
  }

  private Path onDisk(String name) {
    return disk.directory().resolve(name);
  }

  private TallyProcess standalone(String... options) {
    Stream<String> common =
        Stream.of("standalone", "--data=" + onDisk("data"), "--port=" + port, "--ranges=4");
    return disk.power(launch(Stream.concat(common, Stream.of(options)).toArray(String[]::new)));
  }

  private TallyProcess node(int number) {
    return server("node", "node-" + number);
  }

  private TallyProcess server(String role, String name) {
    return disk.power(launch(role, "--config=" + onDisk("cluster/" + name + ".conf")));
  }

  private static TallyProcess launch(String... arguments) {
    return processes.start(
        arguments[0],
        List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"),
        List.of(arguments));
  }

  private static void awaitReady(TallyProcess... servers) {
    Stream.of(servers).forEach(server -> server.awaitOutput("is ready", TIMEOUT));
  }
}
