package org.tallyring.benchmarks.aging;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.keys.ZipfKeys;

/**
 * Runs ZooKeeper, two bookies and three shards as separate processes on the data of a stopped
 * standalone, which no standalone can open afterwards. History caches start empty.
 */
final class AgedCluster implements AutoCloseable {

  private static final int SHARDS = 3;

  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final long POLL_MILLIS = 50;
  private static final long STANDBY_POLL_MILLIS = 1_000;
  private static final Pattern PENDING_STANDBYS =
      Pattern.compile("tallyring_standby_ranges\\{.*state=\"pending\".*} [1-9]");
  private static final int PROBES = 1_000;

  private final Path directory;
  private final int port;
  private final ServerProcesses servers;
  private final Process[] shards = new Process[SHARDS + 1];

  /** Uses the standalone's data in {@code directory/data}. */
  AgedCluster(LauncherOptions launcher, Path directory) {
    servers = new ServerProcesses(launcher.tally(), directory);
    this.port = launcher.port();
    this.directory = directory;
  }

  /** Starts all processes, which end with this JVM at the latest, and returns a client. */
  TallyringClient start() throws IOException, InterruptedException {
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    Path data = directory.resolve("data");
    start("zookeeper", "zookeeper.port=" + port, "zookeeper.data-dir=" + data.resolve("zookeeper"));
    startBookie("local", 1, data.resolve("bookie"));
    startBookie("second", 2, data.resolve("second"));
    for (int shard = 1; shard <= SHARDS; shard++) {
      startShard(shard);
    }
    return TallyringClient.builder()
        .servers("127.0.0.1:" + (port + SHARDS), "127.0.0.1:" + (port + SHARDS - 1))
        .namespace(AgingRun.NAMESPACE)
        .deadline(LIMIT)
        .build();
  }

  /**
   * Kills a shard once the standbys are loaded, and returns the seconds until every range has
   * acknowledged a write.
   */
  double failOver(TallyringClient client) throws IOException, InterruptedException {
    writeToAllRanges(client);
    awaitBalanced();
    awaitStandbys();
    // The first shard has ranges even if the others were late.
    shards[1].destroyForcibly().waitFor();
    long killed = System.nanoTime();
    writeToAllRanges(client);
    return (System.nanoTime() - killed) / 1e9;
  }

  /** Waits until every shard serves its share of the ranges. */
  private void awaitBalanced() throws IOException, InterruptedException {
    long started = System.nanoTime();
    for (int shard = 1; shard <= SHARDS; shard++) {
      while (!isReady(shard)) {
        if (shards[shard].waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)
            || System.nanoTime() - started > LIMIT.toNanos()) {
          throw new IOException(
              "shard-" + shard + " did not get its ranges; see the logs in " + directory);
        }
      }
    }
  }

  /** Gives up at the limit, because standbys may not fit in the heap. */
  private void awaitStandbys() throws IOException, InterruptedException {
    long started = System.nanoTime();
    for (int shard = 1; shard <= SHARDS; shard++) {
      do {
        Thread.sleep(STANDBY_POLL_MILLIS);
        if (System.nanoTime() - started > LIMIT.toNanos()) {
          System.err.println("shard-" + shard + " has not loaded all its standbys");
          return;
        }
      } while (hasPendingStandbys(shard));
    }
  }

  private boolean hasPendingStandbys(int shard) throws IOException {
    try (InputStream page =
        URI.create("http://127.0.0.1:" + metricsPort(shard) + "/metrics").toURL().openStream()) {
      return PENDING_STANDBYS.matcher(new String(page.readAllBytes(), UTF_8)).find();
    }
  }

  private boolean isReady(int shard) throws IOException {
    HttpURLConnection probe =
        (HttpURLConnection)
            URI.create("http://127.0.0.1:" + metricsPort(shard) + "/readyz")
                .toURL()
                .openConnection();
    probe.setReadTimeout((int) LIMIT.toMillis());
    try {
      return probe.getResponseCode() == HttpURLConnection.HTTP_OK;
    } finally {
      probe.disconnect();
    }
  }

  private int metricsPort(int shard) {
    return port + SHARDS + 2 + shard;
  }

  private static void writeToAllRanges(TallyringClient client) {
    CompletableFuture.allOf(
            IntStream.range(0, PROBES)
                .mapToObj(rank -> Increment.builder(AgingRun.PROBE_METRIC, ZipfKeys.key(rank)))
                .map(probe -> probe.eventId(UUID.randomUUID()))
                .map(probe -> client.recordAsync(probe.build()))
                .toArray(CompletableFuture[]::new))
        .join();
  }

  private void startBookie(String id, int number, Path data)
      throws IOException, InterruptedException {
    start(
        "bookie",
        "zookeeper.connect=127.0.0.1:" + port,
        "bookie.id=" + id,
        "bookie.port=" + (port + SHARDS + number),
        "bookie.data-dir=" + data);
  }

  private void startShard(int shard) throws IOException, InterruptedException {
    shards[shard] =
        start(
            "shard-server",
            "zookeeper.connect=127.0.0.1:" + port,
            "cluster.name=standalone",
            "shard.id=shard-" + shard,
            "shard.port=" + (port + shard),
            "metrics.port=" + metricsPort(shard),
            "metrics.max-metrics=200",
            "controller.expected-members=" + SHARDS,
            "history.cache-dir=" + directory);
  }

  private Process start(String role, String... settings) throws IOException, InterruptedException {
    return servers.start(role, Stream.of(settings).map("--set="::concat).toList());
  }

  @Override
  public void close() {
    servers.close();
  }
}
