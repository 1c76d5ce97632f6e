package org.tallyring.benchmarks.aging;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.Query;
import org.tallyring.client.RecordFailure;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.ServerProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Adds keys until they are rejected, and times a restart of the full server. */
@Command(
    name = "benchmarks/run keys",
    description = {
      "Sends 50,000 new keys a day in four metrics until a standalone rejects them, and kills it.",
      "Exits with 1 unless exactly the acknowledged increments are counted after the restart."
    })
public final class KeysRun implements Callable<Integer> {

  private static final String NAMESPACE = "keys";
  private static final List<String> METRICS = List.of("views", "clicks", "carts", "orders");
  private static final int KEYS_PER_DAY = 50_000;
  private static final int MAX_DAYS = 360;

  @Option(
      names = "--heap",
      description = "The server's heap, at most 1g. Default: ${DEFAULT-VALUE}.")
  private String heap = "1g";

  @Option(names = "--data", description = "Where to create the server's temporary directory.")
  private @Nullable Path data;

  @Option(names = "--keep", description = "Keep the data and the logs.")
  private boolean keep;

  @Mixin private LauncherOptions launcher = new LauncherOptions();

  private KeysRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.exit(new CommandLine(new KeysRun()).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    AgedServer server = new AgedServer(launcher, ServerProcess.directory(data), heap);
    server.cleanUpAtExit(keep);
    server.start();
    long expected = fill(server);
    System.out.printf("live heap: %d MiB%n", server.liveHeapMebibytes());
    server.kill();
    System.out.printf("restart after kill -9: %.1f s%n", server.start());
    System.out.printf("live heap: %d MiB%n", server.liveHeapMebibytes());
    try (TallyringClient client = client(server).build()) {
      long counted =
          METRICS.stream()
              .mapToLong(metric -> client.query(Query.of(metric).requireComplete()).total().count())
              .sum();
      System.out.printf("%d increments are counted; expected: %d%n", counted, expected);
      return counted == expected ? 0 : 1;
    }
  }

  /** Returns the number of increments that were sent and not rejected. */
  private static long fill(AgedServer server) {
    AtomicReference<RecordFailure> first = new AtomicReference<>();
    try (TallyringClient client =
            client(server).onFailure(failure -> first.compareAndSet(null, failure)).build();
        ProgressBar progress = AgingRun.progress("days", MAX_DAYS)) {
      client.namespaces().create(NAMESPACE, METRICS);
      long start =
          (System.currentTimeMillis() / AgingWorkload.Day.MILLIS - MAX_DAYS)
              * AgingWorkload.Day.MILLIS;
      long keys = 0;
      for (int day = 0; day < MAX_DAYS && client.totals().failed() == 0; day++) {
        for (int i = 0; i < KEYS_PER_DAY; i++, keys++) {
          for (String metric : METRICS) {
            client.record(
                Increment.builder(metric, ZipfKeys.key(keys))
                    .eventTimeMillis(start + keys * AgingWorkload.Day.MILLIS / KEYS_PER_DAY)
                    .build());
          }
        }
        progress.step();
      }
      client.flush();
      long accepted = keys * METRICS.size() - client.totals().failed();
      System.out.printf(
          "%d keys were accepted. The first rejection: %s%n",
          accepted / METRICS.size(), first.get());
      return accepted;
    }
  }

  private static TallyringClient.Builder client(AgedServer server) {
    return TallyringClient.builder().servers(server.address()).namespace(NAMESPACE);
  }
}
