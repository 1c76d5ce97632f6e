package org.tallyring.benchmarks.aging;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TopK;
import org.tallyring.client.WindowSelection;
import org.tallyring.load.process.ServerProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Ages a metric of an approximate strategy, and reports the heap and the latency of a ranking. */
@Command(
    name = "benchmarks/run sketches",
    description = {
      "Sends days of events to a standalone with a 1 GiB heap, kills it, and restarts it.",
      "Exits with 1 if an estimate changed, or is outside its error of the generator's count."
    })
public final class SketchesRun implements Callable<Integer> {

  private static final String NAMESPACE = "sketches";
  private static final int KEYS = 5_000;
  private static final int SPAN_DAYS = 30;
  private static final int COUNTRIES = 38;

  /** Six standard errors at the default parameters. */
  private static final double TOLERANCE = 0.1;

  private enum Use {
    VISITORS("distinct", 48 * KEYS, 20_000),
    MORRIS("morris", 48 * KEYS, 1),
    HEAVY_HITTERS("heavy_hitters", 48 * KEYS, 1),
    BUYERS("distinct", 1_500, 4_372);

    final String strategy;
    final int eventsPerDay;
    final int users;

    Use(String strategy, int eventsPerDay, int users) {
      this.strategy = strategy;
      this.eventsPerDay = eventsPerDay;
      this.users = users;
    }
  }

  private record Event(int key, int user, long timeMillis) {}

  @Parameters(
      description = {
        "visitors, morris or heavy_hitters: 5,000 pages with two visits an hour each.",
        "buyers: 1,500 order lines a day of 4,372 customers, by country."
      })
  private Use use = Use.VISITORS;

  @Option(names = "--days", description = "The number of days. Default: ${DEFAULT-VALUE}.")
  private int days = 400;

  @Option(names = "--data", description = "Where to create the server's temporary directory.")
  private @Nullable Path data;

  @Option(names = "--keep", description = "Keep the data and the logs.")
  private boolean keep;

  @Mixin private LauncherOptions launcher = new LauncherOptions();

  private final long today = System.currentTimeMillis() / AgingWorkload.Day.MILLIS;
  private final List<String> keys =
      IntStream.range(0, KEYS).mapToObj(key -> "/page/" + key).toList();

  private SketchesRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.exit(
        new CommandLine(new SketchesRun()).setCaseInsensitiveEnumValuesAllowed(true).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    AgedServer server = new AgedServer(launcher, ServerProcess.directory(data), "1g");
    server.cleanUpAtExit(keep);
    server.start();
    int span = Math.min(SPAN_DAYS, days);
    List<TopK.Item> before;
    try (TallyringClient client = connect(server)) {
      createMetric(server, client);
      send(server, client);
      before = top(client, days - span, days);
    }
    server.kill();
    System.out.printf("restart: %.1f s%n", server.start());
    try (TallyringClient client = connect(server)) {
      long differences = top(client, days - span, days).equals(before) ? 0 : 1;
      for (int end = days; end >= span; end -= 3 * SPAN_DAYS + 1) {
        if (end < days) {
          top(client, end - span, end);
        }
        differences += differences(client, end - span, end);
      }
      System.out.printf(
          "live heap %d MiB; %d differences%n", server.liveHeapMebibytes(), differences);
      return differences == 0 ? 0 : 1;
    }
  }

  private static TallyringClient connect(AgedServer server) {
    return TallyringClient.builder().servers(server.address()).namespace(NAMESPACE).build();
  }

  private void createMetric(AgedServer server, TallyringClient client)
      throws IOException, InterruptedException {
    client.namespaces().create(NAMESPACE, List.of(AgingCounts.METRIC));
    Process swap =
        new ProcessBuilder(
                launcher.tally().toString(),
                "metric",
                "swap",
                AgingCounts.METRIC,
                "--strategy=" + use.strategy,
                "--namespace=" + NAMESPACE,
                "--server=" + server.address())
            .inheritIO()
            .start();
    if (swap.waitFor() != 0) {
      throw new IOException("tally metric swap failed");
    }
    if (use == Use.BUYERS) {
      client.namespaces().addLabel(NAMESPACE, AgingCounts.METRIC, "country");
    }
  }

  private long startMillis(int day) {
    return (today - days + day) * AgingWorkload.Day.MILLIS;
  }

  private void generate(int day, Consumer<Event> events) {
    SplittableRandom random = new SplittableRandom(day);
    for (int i = 0; i < use.eventsPerDay; i++) {
      events.accept(
          new Event(
              random.nextInt(KEYS),
              random.nextInt(use.users),
              startMillis(day) + i * AgingWorkload.Day.MILLIS / use.eventsPerDay));
    }
  }

  private void send(AgedServer server, TallyringClient client) throws IOException {
    for (int day = 1; day <= days; day++) {
      generate(
          day - 1,
          event -> {
            Increment.Builder increment =
                Increment.builder(AgingCounts.METRIC, keys.get(event.key))
                    .user("u" + event.user)
                    .eventTimeMillis(event.timeMillis);
            if (use == Use.BUYERS) {
              increment.label("country", "c" + event.user % COUNTRIES);
            }
            client.record(increment.build());
          });
      if (day % 50 == 0 || day == days) {
        client.flush();
        System.out.printf(
            "day %d: live heap %d MiB, history files %.0f bytes%n",
            day, server.liveHeapMebibytes(), server.metric("tallyring_metric_disk_bytes"));
      }
    }
  }

  private WindowSelection between(int firstDay, int endDay) {
    return WindowSelection.between(
        Instant.ofEpochMilli(startMillis(firstDay)), Instant.ofEpochMilli(startMillis(endDay)));
  }

  private List<TopK.Item> top(TallyringClient client, int firstDay, int endDay) {
    long started = System.nanoTime();
    TopK top = client.topK(AgingCounts.METRIC, between(firstDay, endDay), 100);
    System.out.printf(
        "top 100 of days %d to %d: %.0f ms%n",
        firstDay + 1, endDay, (System.nanoTime() - started) / 1e6);
    return top.items();
  }

  /** The number of keys whose estimate is too far from the generator's count. */
  private long differences(TallyringClient client, int firstDay, int endDay) {
    long[] events = new long[KEYS];
    BitSet[] users = Stream.generate(BitSet::new).limit(KEYS).toArray(BitSet[]::new);
    for (int day = firstDay; day < endDay; day++) {
      generate(
          day,
          event -> {
            events[event.key]++;
            users[event.key].set(event.user);
          });
    }
    Map<String, Long> counted = new HashMap<>();
    for (List<String> some : Lists.partition(keys, 1_000)) {
      counted.putAll(client.count(AgingCounts.METRIC, some, between(firstDay, endDay)).byKey());
    }
    // A range's keys fit into one sketch of heavy hitters, so those counts are exact.
    double tolerance = use == Use.HEAVY_HITTERS ? 0 : TOLERANCE;
    return IntStream.range(0, KEYS)
        .filter(
            key -> {
              long expected = use.users > 1 ? users[key].cardinality() : events[key];
              return Math.abs(counted.getOrDefault(keys.get(key), 0L) - expected)
                  > tolerance * expected;
            })
        .count();
  }
}
