package org.tallyring.benchmarks.aging;

import com.google.common.collect.Comparators;
import com.google.common.math.Quantiles;
import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.ServerProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures what idle namespaces cost, and prints a table with a column for each number of them. */
@Command(
    name = "benchmarks/run idle-tenants",
    showDefaultValues = true,
    description = {
      "Adds namespaces with 3 metrics and 50 keys to a standalone, and compares it with an empty",
      "one. Then runs separate processes on its data, and kills a shard. Fails if a count differs."
    })
public final class IdleTenantsRun implements Callable<Integer> {

  private static final String HEAP = "1g";
  static final String METER_CAP = "--metrics-max-metrics=200";
  private static final int CREATORS = 8;
  private static final int CALLERS = 50;
  private static final int BUSY_KEYS = 20_000;
  private static final int ROUNDS = 3;
  private static final int ROUND_SECONDS = 3;
  private static final int SECONDS = 10;
  private static final int QUERIES = 1_000;

  @Option(
      names = "--tenants",
      split = ",",
      paramLabel = "N",
      description = "The numbers of tenants, ascending and comma-separated.")
  private List<Integer> sizes = List.of(100, 1_000, 10_000);

  @Option(
      names = "--watchers",
      paramLabel = "N",
      description = "Topology watchers in the failover. 0 skips the failover.")
  private int watchers = 1_000;

  @Option(names = "--warm-up", paramLabel = "N", description = "Seconds of load after each start.")
  private int warmUp = 30;

  @Option(names = "--data", description = "Where to create the servers' temporary directories.")
  private @Nullable Path data;

  @Option(names = "--keep", description = "Keep the data and the logs.")
  private boolean keep;

  @Mixin private LauncherOptions launcher = new LauncherOptions();

  private final Map<String, List<String>> table = new LinkedHashMap<>();
  private final Random random = new Random(1);

  private IdleTenantsRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    System.exit(new CommandLine(new IdleTenantsRun()).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (sizes.get(0) < 2 || !Comparators.isInStrictOrder(sizes, Comparator.naturalOrder())) {
      System.err.println("--tenants: " + sizes + " (expected: ascending numbers, at least 2)");
      return 2;
    }
    Path directory = ServerProcess.directory(data);
    AgedServer server = new AgedServer(launcher, directory, HEAP, METER_CAP);
    server.cleanUpAtExit(keep);
    server.start();
    AgedServer empty =
        new AgedServer(launcher.withFreePorts(), ServerProcess.directory(data), HEAP, METER_CAP);
    empty.cleanUpAtExit(false);
    empty.start();
    try (IdleTenants tenants = new IdleTenants(server.address(), Collections.max(sizes));
        TallyringClient neighbour = busyNamespace(server);
        TallyringClient alone = busyNamespace(empty)) {
      // The other server is also warmed up by creating its tenants.
      writeRate(alone, 2 * warmUp);
      int existing = 0;
      for (int size : sizes) {
        cell("Tenants", "%,d", size);
        cell("---", "--:");
        create(tenants, existing, size);
        existing = size;
        compareWrites(neighbour, alone);
        measure(server, tenants, size);
      }
    }
    table.forEach(
        (row, cells) -> System.out.println("| " + row + " | " + String.join(" | ", cells) + " |"));
    empty.kill();
    server.kill();
    if (watchers > 0) {
      failOver(directory);
    }
    return 0;
  }

  private static TallyringClient busyNamespace(AgedServer server) {
    TallyringClient client =
        TallyringClient.builder().servers(server.address()).namespace(AgingRun.NAMESPACE).build();
    client.namespaces().create(AgingRun.NAMESPACE, List.of(AgingRun.PROBE_METRIC));
    return client;
  }

  private void create(IdleTenants tenants, int from, int to) {
    try (ProgressBar progress = AgingRun.progress("tenants", to - from)) {
      int middle = (from + to) / 2;
      cell(
          "creating and filling the new ones: first half",
          "%.1f s",
          create(tenants, from, middle, progress));
      cell(
          "creating and filling the new ones: second half",
          "%.1f s",
          create(tenants, middle, to, progress));
    }
  }

  private static double create(IdleTenants tenants, int from, int to, ProgressBar progress) {
    AtomicInteger next = new AtomicInteger(from);
    return timeOnThreads(
        CREATORS,
        () -> {
          for (int tenant = next.getAndIncrement(); tenant < to; tenant = next.getAndIncrement()) {
            tenants.create(tenant);
            progress.step();
          }
        });
  }

  /** The servers alternate, so that a change in the host's speed affects both. */
  private void compareWrites(TallyringClient neighbour, TallyringClient alone) {
    writeRate(neighbour, warmUp);
    double withTenants = 0;
    double without = 0;
    for (int round = 0; round < ROUNDS; round++) {
      without += writeRate(alone, ROUND_SECONDS);
      withTenants += writeRate(neighbour, ROUND_SECONDS);
    }
    cell("50 waiting callers in another namespace", "%,.0f/s", withTenants / ROUNDS);
    cell("the same, relative to a server without tenants", "%.0f%%", 100 * withTenants / without);
  }

  private void measure(AgedServer server, IdleTenants tenants, int size)
      throws IOException, InterruptedException {
    double cpu = server.cpuSeconds();
    TimeUnit.SECONDS.sleep(SECONDS);
    cell("idle CPU", "%.2f cores", (server.cpuSeconds() - cpu) / SECONDS);
    cell("top 10 of a random tenant, p99", "%.0f ms", queryMillis(tenants, size));
    rate(() -> tenants.writeToAny(size), SECONDS);
    cell(
        "50 callers of unary `Record`, each call to a random tenant",
        "%,.0f/s",
        rate(() -> tenants.writeToAny(size), SECONDS));
    cell("lines of `/metrics`, with the cap", "%,d", server.metricLines().size());
    cell("live heap", "%d MiB", server.liveHeapMebibytes());
    server.warnings().forEach(System.err::println);
    server.kill();
    cell("restart after `kill -9`", "%.1f s", server.start());
    for (int i = 0; i < QUERIES / 10; i++) {
      tenants.checkTop(random.nextInt(size));
    }
  }

  private double queryMillis(IdleTenants tenants, int size) throws IOException {
    double[] millis = new double[QUERIES];
    for (int i = 0; i < QUERIES; i++) {
      long started = System.nanoTime();
      tenants.checkTop(random.nextInt(size));
      millis[i] = (System.nanoTime() - started) / 1e6;
    }
    return Quantiles.percentiles().index(99).computeInPlace(millis);
  }

  private void failOver(Path directory) throws IOException, InterruptedException {
    try (AgedCluster cluster = new AgedCluster(launcher, directory);
        TallyringClient client = cluster.start();
        TopologyWatchers clients = new TopologyWatchers(cluster.shardAddresses())) {
      cluster.awaitBalanced();
      clients.start(watchers);
      for (int second = 0; second < warmUp; second++) {
        AgedCluster.writeToAllRanges(client, /* withEventIds= */ false);
        TimeUnit.SECONDS.sleep(1);
      }
      AgingRun.report(
          "%nwrite gap of a failover with %,d topology watchers: %.1f s",
          watchers, cluster.failOver(client, /* withEventIds= */ false));
    }
  }

  private static double writeRate(TallyringClient client, int seconds) {
    return rate(
        () -> {
          String key = ZipfKeys.key(ThreadLocalRandom.current().nextInt(BUSY_KEYS));
          client.recordAsync(Increment.of(AgingRun.PROBE_METRIC, key)).join();
        },
        seconds);
  }

  /** Returns the calls per second of callers that each wait for their call. */
  private static double rate(Runnable call, int seconds) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    LongAdder calls = new LongAdder();
    double elapsed =
        timeOnThreads(
            CALLERS,
            () -> {
              while (System.nanoTime() - end < 0) {
                call.run();
                calls.increment();
              }
            });
    return calls.doubleValue() / elapsed;
  }

  /** Runs the task once on each thread, and returns the seconds until all have finished. */
  static double timeOnThreads(int threads, Runnable task) {
    long started = System.nanoTime();
    Stream.generate(() -> CompletableFuture.runAsync(task, run -> new Thread(run).start()))
        .limit(threads)
        .toList()
        .forEach(CompletableFuture::join);
    return (System.nanoTime() - started) / 1e9;
  }

  @FormatMethod
  private void cell(String row, @FormatString String format, Object... values) {
    String text = String.format(Locale.ROOT, format, values);
    table.computeIfAbsent(row, unused -> new ArrayList<>()).add(text);
    System.err.println(row + ": " + text);
  }
}
