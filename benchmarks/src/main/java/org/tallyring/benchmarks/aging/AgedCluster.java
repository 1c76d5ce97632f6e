package org.tallyring.benchmarks.aging;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.ServerOptions;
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
  private static final int LAST_PORT_OFFSET = 20;
  private static final long STANDBY_POLL_MILLIS = 1_000;
  private static final Pattern PENDING_STANDBYS =
      Pattern.compile("tallyring_standby_ranges\\{.*state=\"pending\".*} [1-9]");
  private static final int PROBES = 1_000;

  private final Path directory;
  private final int port;
  private final GeneratedCluster servers;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** Uses the standalone's data in {@code directory/data}. */
  AgedCluster(ServerOptions launcher, Path directory) {
    servers = launcher.oneHost(directory, LAST_PORT_OFFSET, role -> List.of());
    port = servers.port();
    this.directory = directory;
  }

  /** Starts all processes, and returns a client. */
  TallyringClient start() throws IOException, InterruptedException {
    Path data = directory.resolve("data");
    start(
        "zookeeper-1", "zookeeper.port=" + port, "zookeeper.data-dir=" + data.resolve("zookeeper"));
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
    servers.await("balanced", 1, this::isBalanced);
    awaitStandbys();
    // The first shard has ranges even if the others were late.
    servers.kill(List.of("shard-1"));
    long killed = System.nanoTime();
    writeToAllRanges(client);
    return (System.nanoTime() - killed) / 1e9;
  }

  /** Whether every shard serves its share of the ranges. */
  private boolean isBalanced() throws IOException, InterruptedException {
    for (int shard = 1; shard <= SHARDS; shard++) {
      if (get(shard, "/readyz").statusCode() != HttpURLConnection.HTTP_OK) {
        return false;
      }
    }
    return true;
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
      } while (PENDING_STANDBYS.matcher(get(shard, "/metrics").body()).find());
    }
  }

  private HttpResponse<String> get(int shard, String path)
      throws IOException, InterruptedException {
    URI page = URI.create("http://127.0.0.1:" + metricsPort(shard) + path);
    return http.send(
        HttpRequest.newBuilder(page).timeout(LIMIT).build(), HttpResponse.BodyHandlers.ofString());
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
        "bookie-" + number,
        "zookeeper.connect=127.0.0.1:" + port,
        "bookie.id=" + id,
        "bookie.port=" + (port + SHARDS + number),
        "bookie.data-dir=" + data);
  }

  private void startShard(int shard) throws IOException, InterruptedException {
    start(
        "shard-" + shard,
        "zookeeper.connect=127.0.0.1:" + port,
        "cluster.name=standalone",
        "shard.id=shard-" + shard,
        "shard.port=" + (port + shard),
        "metrics.port=" + metricsPort(shard),
        "metrics.max-metrics=200",
        "controller.expected-members=" + SHARDS,
        "history.cache-dir=" + directory);
  }

  private void start(String name, String... settings) throws IOException, InterruptedException {
    servers.start(name, Stream.of(settings).map("--set="::concat).toList());
  }

  @Override
  public void close() {
    servers.close();
  }
}
