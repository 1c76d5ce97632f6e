package org.tallyring.benchmarks.aging;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.NamespaceUpdate;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.ServerProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Passes keys through a namespace with a key TTL, and reports the heap. */
@Command(
    name = "benchmarks/run churn",
    description = {
      "Sends 200,000 new keys a day to a standalone with a 1 GiB heap and a key TTL of 4 days.",
      "Exits with 1 unless exactly the last 1,000,000 keys remain."
    })
public final class ChurnRun implements Callable<Integer> {

  private static final String NAMESPACE = "churn";
  private static final int KEYS_PER_DAY = 200_000;
  private static final int TTL_DAYS = 4;

  @Option(names = "--days", description = "The number of days. Default: ${DEFAULT-VALUE}.")
  private int days = 250;

  @Option(names = "--data", description = "Where to create the server's temporary directory.")
  private @Nullable Path data;

  @Mixin private LauncherOptions launcher = new LauncherOptions();

  private ChurnRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.exit(new CommandLine(new ChurnRun()).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    AgedServer server = new AgedServer(launcher, ServerProcess.directory(data), "1g");
    server.cleanUpAtExit(false);
    server.start();
    try (TallyringClient client =
            TallyringClient.builder().servers(server.address()).namespace(NAMESPACE).build();
        ProgressBar progress = AgingRun.progress("days", days)) {
      client.namespaces().create(NAMESPACE, List.of(AgingCounts.METRIC));
      client.namespaces().update(NamespaceUpdate.of(NAMESPACE).keyTtl(Duration.ofDays(TTL_DAYS)));
      long firstDay = System.currentTimeMillis() / AgingWorkload.Day.MILLIS - days;
      for (int day = 1; day <= days; day++) {
        long start = (firstDay + day - 1) * AgingWorkload.Day.MILLIS;
        for (long i = 0; i < KEYS_PER_DAY; i++) {
          client.record(
              Increment.builder(AgingCounts.METRIC, ZipfKeys.key((long) day * KEYS_PER_DAY + i))
                  .eventTimeMillis(start + i * AgingWorkload.Day.MILLIS / KEYS_PER_DAY)
                  .build());
        }
        progress.step();
        if (day % 50 == 0 || day == 10) {
          client.flush();
          System.out.printf(
              "%d keys: live heap %d MiB, history files %.0f bytes%n",
              (long) day * KEYS_PER_DAY,
              server.liveHeapMebibytes(),
              server.metric("tallyring_metric_disk_bytes"));
        }
      }
      client.flush();
      QueryResult.Row all =
          client.query(Query.of(AgingCounts.METRIC).countKeys().requireComplete()).total();
      long expected = (long) Math.min(days, TTL_DAYS + 1) * KEYS_PER_DAY;
      System.out.printf(
          "%d keys and a total of %d remain; expected: %d%n",
          all.keys().orElseThrow(), all.count(), expected);
      return all.keys().orElseThrow() == expected && all.count() == expected ? 0 : 1;
    }
  }
}
