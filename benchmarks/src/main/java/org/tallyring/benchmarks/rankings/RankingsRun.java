package org.tallyring.benchmarks.rankings;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.benchmarks.redis.RedisServer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Starts the servers, and measures the selected rows in their order. */
@Command(
    name = "benchmarks/run rankings",
    description = {
      "Measures sliding rankings during 1,000 writes/s, compared with Redis.",
      "If a query or a write fails, keeps the data and the logs, and exits with 1."
    })
public final class RankingsRun implements Callable<Integer> {

  private static final int MAX_KEYS = 10_000_000;

  private static final String DEFAULT_ROWS =
      "tenant,1h,24h,30d,country,offset,trending,panels,redis-24h";

  private static final String OTHER_ROWS = "redis-30d";

  @Option(names = "--keys", description = "The number of keys. Default: ${DEFAULT-VALUE}.")
  private int keys = 200_000;

  @Option(names = "--nodes", description = "Run three nodes instead of a standalone.")
  private boolean nodes;

  @Option(
      names = "--rows",
      split = ",",
      defaultValue = DEFAULT_ROWS,
      description = {
        "The rows, in order; a row may repeat. Default: " + DEFAULT_ROWS + ".",
        "Others: " + OTHER_ROWS + "."
      })
  private List<String> rows = new ArrayList<>();

  @Option(
      names = "--seconds",
      description = "Measure each row this long. Default: ${DEFAULT-VALUE}.")
  private int seconds = 5;

  @Option(
      names = "--warm-up",
      description = "Seconds of warm-up for writes. Default: ${DEFAULT-VALUE}.")
  private int warmUp = 5;

  @Option(names = "--redis-server", description = "The Redis program. Default: ${DEFAULT-VALUE}.")
  private String redisServer = "redis-server";

  @Option(names = "--keep", description = "Keep Tallyring's data and logs.")
  private boolean keep;

  @Mixin private ServerOptions options = new ServerOptions();

  private RankingsRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    Runs.execute(new RankingsRun(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<String> known = List.of((DEFAULT_ROWS + "," + OTHER_ROWS).split(",", -1));
    if (!known.containsAll(rows)) {
      System.err.println("--rows: " + rows + " (expected: some of " + known + ")");
      return 2;
    }
    if (keys < 1 || keys > MAX_KEYS || seconds < 1 || warmUp < 0) {
      System.err.println(
          "--keys must be 1 to " + MAX_KEYS + ", --seconds at least 1, and --warm-up at least 0");
      return 2;
    }
    if (rows.stream().anyMatch(RankingsRun::isRedis)) {
      // Fails before the first measurement if Redis is missing.
      System.err.print(ServerProcesses.run(List.of(redisServer, "--version")));
    }
    Path directory = Runs.cleanUpAtExit(options.directory(), keep);
    GeneratedCluster servers = options.nodes(directory, 3);
    if (nodes) {
      servers.start();
      servers.awaitBalanced();
    } else {
      servers.startStandalone();
    }
    Events events = new Events(keys);
    RankingsTable table = new RankingsTable(Duration.ofSeconds(seconds));
    System.out.printf(
        Locale.ROOT,
        "%,d keys on %s, %d s per row%n%n",
        keys,
        nodes ? "three nodes" : "a standalone",
        seconds);
    table.printHeader();
    try (TallyringRows tallyring =
        new TallyringRows(
            servers.endpoint().address(),
            () -> ServerCpu.of(servers.pids().values()),
            events,
            table,
            Duration.ofSeconds(warmUp))) {
      tallyring.load();
      for (String row : rows) {
        if (isRedis(row)) {
          try (RedisServer redis =
              RedisServer.start(redisServer, RedisServer.Fsync.EVERYSEC, directory)) {
            RedisRows.measure(row, redis, events, table);
          }
        } else {
          tallyring.measure(row);
        }
      }
    }
    return table.hasErrors() ? 1 : 0;
  }

  private static boolean isRedis(String row) {
    return row.startsWith("redis-");
  }
}
