package org.tallyring.benchmarks.aging;

import com.google.errorprone.annotations.FormatMethod;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TopK;
import org.tallyring.load.keys.ZipfKeys;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Sends days of events to a fresh server, kills it, restarts it and compares the counts. */
@Command(
    name = "benchmarks/run aging",
    description = {
      "Ages a standalone with events of the past on 1,000,000 Zipf keys, kills it with SIGKILL,",
      "restarts it, fails a shard over, and compares its counts with those sent and with DuckDB.",
      "On any rejection or difference, keeps the data and the logs, and exits with 1."
    })
public final class AgingRun implements Callable<Integer> {

  static final String NAMESPACE = "aging";
  static final String PROBE_METRIC = "probes";
  private static final int SHOWN = 10;
  private static final int QUERIES = 5;

  @Parameters(
      paramLabel = "WORKLOAD",
      description = {
        "shop: 5,000,000 labelled events a day.",
        "sums: 10,000 events a second, summed per bucket.",
        "ids: 1,000,000 events a day with UUIDs, sent again after the restart."
      })
  private AgingWorkload workload = AgingWorkload.SHOP;

  @Option(names = "--days", description = "The number of days. Default: ${DEFAULT-VALUE}.")
  private int days = 365;

  @Option(names = "--heap", description = "The server's maximum heap. Default: ${DEFAULT-VALUE}.")
  private String heap = "1g";

  @Option(
      names = "--resend-every",
      description = "ids: send every Nth day again. Default: ${DEFAULT-VALUE}.")
  private int resendEvery = 1;

  @Option(
      names = "--restore-ranges",
      paramLabel = "N",
      description =
          "Also take a backup under load, restore it into a new standalone with N ranges (a power of two), and compare that too.")
  private @Nullable Integer restoreRanges;

  @Option(
      names = "--incremental-backups",
      description =
          "Take an incremental backup before and after the last day, and report their sizes.")
  private boolean incrementalBackups;

  @Option(names = "--keep", description = "Keep the data, for a standalone, and skip the failover.")
  private boolean keep;

  @Mixin private ServerOptions launcher = new ServerOptions();

  private final long endMillis =
      System.currentTimeMillis() / AgingWorkload.Day.MILLIS * AgingWorkload.Day.MILLIS;
  private final byte[][] keys = new byte[AgingWorkload.KEYS][];
  private final AtomicLong rejected = new AtomicLong();
  private long sent;

  private AgingRun() {}

  /** Runs one workload. */
  public static void main(String[] args) {
    Runs.execute(new AgingRun(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException, SQLException {
    if (days < 1 || resendEvery < 1) {
      System.err.println("--days and --resend-every must be at least 1");
      return 2;
    }
    if (restoreRanges != null && (Integer.bitCount(restoreRanges) != 1 || restoreRanges < 1)) {
      System.err.println("--restore-ranges must be a power of two");
      return 2;
    }
    Arrays.setAll(keys, rank -> ZipfKeys.key(rank).getBytes(StandardCharsets.UTF_8));
    return run(Runs.cleanUpAtExit(launcher.directory(), keep)) ? 0 : 1;
  }

  /** Returns whether there was no rejection and no difference. */
  private boolean run(Path directory) throws IOException, InterruptedException, SQLException {
    AgedServer server = new AgedServer(launcher, directory, heap);
    server.start();
    AgingCounts counts = new AgingCounts(endMillis, days);
    List<String> differences = new ArrayList<>();
    try (DailyTable table = new DailyTable(directory.resolve("daily.duckdb"))) {
      age(server, counts, table, new BackupTrial(directory.resolve("daily")));
      server.kill();
      report("restart after SIGKILL: %.1f s", server.start());
      try (TallyringClient client = connect(server)) {
        timeQueries(client, counts, table, differences);
        differences.addAll(check(server, client, counts));
      }
    }
    if (restoreRanges != null) {
      differences.addAll(backUpAndRestore(server, directory, counts));
    } else {
      server.kill();
    }
    if (!keep) {
      try (AgedCluster cluster = new AgedCluster(launcher, directory);
          TallyringClient client = cluster.start()) {
        report("failover: %.1f s", cluster.failOver(client));
      }
    }
    report("rejected: %d, differences: %d", rejected.get(), differences.size());
    differences.stream().limit(SHOWN).forEach(System.out::println);
    return rejected.get() == 0 && differences.isEmpty();
  }

  /** Stops the server after the backup, and returns the differences of the restored one. */
  private List<String> backUpAndRestore(AgedServer server, Path directory, AgingCounts counts)
      throws IOException, InterruptedException {
    BackupTrial trial = new BackupTrial(directory.resolve("backup"));
    try (TallyringClient client = connect(server)) {
      trial.backUp(server, client);
    }
    server.kill();
    AgedServer restored =
        new AgedServer(
            launcher,
            Files.createDirectory(directory.resolve("restored")),
            heap,
            "--ranges=" + restoreRanges);
    try {
      restored.start();
      trial.restore(restored);
      try (TallyringClient client = connect(restored)) {
        List<String> differences = new ArrayList<>(counts.compare(client));
        differences.addAll(check(restored, client, counts));
        differences.addAll(trial.checkConcurrentWrites(client));
        report("differences after the restore: %d", differences.size());
        return differences.stream().map("restored: "::concat).toList();
      }
    } finally {
      restored.kill();
    }
  }

  private void age(AgedServer server, AgingCounts counts, DailyTable table, BackupTrial backups)
      throws IOException, InterruptedException, SQLException {
    try (TallyringClient client = connect(server);
        ProgressBar progress = progress("days", days)) {
      client.namespaces().create(NAMESPACE, List.of(PROBE_METRIC));
      client
          .namespaces()
          .createMetric(
              NAMESPACE,
              AgingCounts.METRIC,
              workload == AgingWorkload.SHOP ? new String[] {"country", "device"} : new String[0]);
      for (int number = 1; number <= days && rejected.get() == 0; number++) {
        AgingWorkload.Day day = day(number);
        workload.generate(
            day,
            event -> {
              counts.add(day, event);
              table.add(event);
              send(client, event);
            });
        table.endDay(day);
        progress.step();
        if (number == days || number % 30 == 0) {
          client.flush();
          report(
              "day %d: %d increments, server CPU %.2f us each, live heap %d MiB",
              number, sent, server.cpuSeconds() * 1e6 / sent, server.liveHeapMebibytes());
        }
        if (incrementalBackups && number >= days - 1) {
          client.flush();
          report("day %d: the backup added %d bytes", number, backups.addIncremental(server));
        }
      }
    }
  }

  /**
   * Times top-k queries against DuckDB. Each query has a different span, so no result is cached.
   */
  private void timeQueries(
      TallyringClient client, AgingCounts counts, DailyTable table, List<String> differences)
      throws SQLException {
    table.checkpoint();
    for (int query = 0; query < Math.min(QUERIES, days); query++) {
      int spanDays = Math.min(AgingCounts.SPAN_DAYS, days) - query;
      long started = System.nanoTime();
      TopK top = client.topK(AgingCounts.METRIC, counts.span(query), 100);
      long between = System.nanoTime();
      List<Long> expected = table.top(spanDays);
      report(
          "top 100 of %d days: %.0f ms; DuckDB: %.0f ms",
          spanDays, (between - started) / 1e6, (System.nanoTime() - between) / 1e6);
      if (!top.items().stream().map(TopK.Item::count).toList().equals(expected)) {
        differences.add("the top 100 of " + spanDays + " days differs from DuckDB's");
      }
    }
  }

  private List<String> check(AgedServer server, TallyringClient client, AgingCounts counts) {
    if (workload == AgingWorkload.IDS) {
      resend(client);
    }
    List<String> differences = counts.compare(client);
    report(
        "history files: %.0f bytes of counts, %.0f bytes of event ids; %.0f cells without labels",
        server.metric("tallyring_metric_disk_bytes"),
        server.metric("tallyring_event_ids_disk_bytes"),
        server.metric("tallyring_metric_entries"));
    return differences;
  }

  /** Resends the events. A missed duplicate shows up as a difference in the counts. */
  private void resend(TallyringClient client) {
    long before = sent;
    long started = System.nanoTime();
    try (ProgressBar progress = progress("resend", days)) {
      for (int number = 1; number <= days; number += resendEvery) {
        workload.generate(day(number), event -> send(client, event));
        progress.stepTo(number);
      }
    }
    client.flush();
    report(
        "sent again: %d increments in %.1f s", sent - before, (System.nanoTime() - started) / 1e9);
  }

  private AgingWorkload.Day day(int number) {
    return new AgingWorkload.Day(
        endMillis - (days - number + 1) * AgingWorkload.Day.MILLIS, days - number);
  }

  private void send(TallyringClient client, AgingWorkload.Event event) {
    Increment.Builder increment =
        Increment.builder(AgingCounts.METRIC, keys[event.rank()])
            .delta(event.delta())
            .eventTimeMillis(event.timeMillis());
    if (event.country() >= 0) {
      increment
          .label("country", AgingCounts.country(event.country()))
          .label("device", AgingCounts.device(event.device()));
    }
    UUID id = event.id();
    client.record(id == null ? increment.build() : increment.eventId(id).build());
    sent++;
  }

  private TallyringClient connect(AgedServer server) {
    return TallyringClient.builder()
        .servers(server.address())
        .namespace(NAMESPACE)
        .onFailure(failure -> {
          if (rejected.incrementAndGet() <= SHOWN) {
            System.err.println("rejected: " + failure);
          }
        })
        .build();
  }

  static ProgressBar progress(String task, int days) {
    return new ProgressBarBuilder()
        .setTaskName(task)
        .setInitialMax(days)
        .setStyle(ProgressBarStyle.ASCII)
        .build();
  }

  @FormatMethod
  static void report(String format, Object... values) {
    System.out.println(String.format(Locale.ROOT, format, values));
  }
}
