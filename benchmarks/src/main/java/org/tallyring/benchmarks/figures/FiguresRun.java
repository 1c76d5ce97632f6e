package org.tallyring.benchmarks.figures;

import com.google.common.base.Stopwatch;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.benchmarks.process.Endpoint;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.benchmarks.redis.RedisServer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures a standalone and then three nodes with TLS and tokens, each in turn with its Redis
 * counterpart. The two layouts never run together, because the background work of one would slow
 * the other.
 */
@Command(
    name = "benchmarks/run figures",
    sortOptions = false,
    showDefaultValues = true,
    description =
        "Measures the performance figures of the README. Needs wrk, and Redis 7.2 or later.")
public final class FiguresRun implements Callable<Integer> {

  private enum Output {
    TABLE,
    JSON
  }

  private static final ImmutableList<Load> LOADS =
      ImmutableList.<Load>builder()
          .add(WriteLoad.values())
          .add(ReadLoad.values())
          .add(RestTopLoad.values())
          .build();
  private static final double IDLE_CORES = 0.2;
  private static final int MAX_IDLE_WAIT_SECONDS = 10;

  @Option(names = "--root", required = true, hidden = true)
  private Path root = Path.of("");

  @Option(names = "--runs", paramLabel = "N", description = "The number of runs of each system.")
  private int runs = 3;

  @Option(names = "--seconds", paramLabel = "N", description = "The length of a sample.")
  private int seconds = 4;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      description = "Seconds of warm-up per workload and server JVM.")
  private int warmUp = 14;

  @Option(names = "--output", paramLabel = "FORMAT", description = "table (Markdown) or json.")
  private Output output = Output.TABLE;

  @Option(
      names = "--chart",
      paramLabel = "FILE",
      description = "The SVG file to write, relative to the checkout.")
  private Path chart = Path.of("docs/images/figures.svg");

  @Option(names = "--redis-server", paramLabel = "PROGRAM", description = "The Redis to start.")
  private String redisServer = "redis-server";

  @Mixin private ServerOptions options = new ServerOptions();

  private final Stopwatch elapsed = Stopwatch.createStarted();
  private final Samples standalone = new Samples();
  private final Samples nodes = new Samples();

  private FiguresRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    Runs.execute(new FiguresRun(), args);
  }

  @Override
  public Integer call() throws InterruptedException {
    if (runs < 1 || seconds < 1 || warmUp < 0) {
      System.err.println("--runs and --seconds must be at least 1, and --warm-up at least 0");
      return 2;
    }
    try {
      String setup = checkSetup();
      measureLayouts();
      Report report = new Report(setup, figures());
      System.out.println(output == Output.JSON ? report.json() : report.markdown());
      Files.writeString(root.resolve(chart), RatioChart.svg(report.figures()));
    } catch (IOException e) {
      System.err.println("the benchmark failed: " + e);
      return 1;
    }
    if (!standalone.areValid() || !nodes.areValid()) {
      System.err.println(
          "some samples above had failed calls, no throughput, or less than their fixed rate");
      return 1;
    }
    return 0;
  }

  /** Fails before the first measurement if a program is missing, and describes the setup. */
  private String checkSetup() throws IOException, InterruptedException {
    new ProcessBuilder("wrk", "--version").start().waitFor();
    String redis =
        ServerProcesses.run(List.of(redisServer, "--version"))
            .replaceAll("(?s).* v=(\\S+).*", "$1");
    if (redis.matches("([1-6]|7\\.[01])\\..*")) {
      throw new IOException("--redis-server: version " + redis + " (expected: 7.2 or later)");
    }
    return "Medians of %s alternating runs of %s s, on %s cores with Java %s and Redis %s."
        .formatted(
            runs,
            seconds,
            Runtime.getRuntime().availableProcessors(),
            System.getProperty("java.version"),
            redis);
  }

  private void measureLayouts() throws IOException, InterruptedException {
    Path directory = Runs.cleanUpAtExit(options.directory(), /* keep= */ false);
    try (GeneratedCluster single = options.nodes(directory, 1)) {
      single.startStandalone();
      measure("standalone", 1, single.endpoint(), standalone, directory);
    }
    try (GeneratedCluster cluster = options.nodes(directory, 3)) {
      cluster.start("--secure");
      cluster.awaitBalanced();
      measure("nodes", 3, cluster.endpoint(), nodes, directory);
    }
  }

  private void measure(String layout, int servers, Endpoint server, Samples samples, Path data)
      throws IOException, InterruptedException {
    progress(layout + ": loading the keys");
    WriteLoad.fill(server);
    Duration length = Duration.ofSeconds(seconds);
    try (RedisServer redis =
        RedisServer.start(redisServer, RedisServer.Fsync.ALWAYS, Load.KEYS, servers - 1, data)) {
      // Each JVM compiles the same code on the same cores, so three need three times as long.
      for (int pass = 1; pass <= servers && warmUp > 0; pass++) {
        for (Load load : LOADS) {
          show(
              layout + ", warm-up " + pass + "/" + servers,
              load,
              load.onTallyring(server, Duration.ofSeconds(warmUp)));
        }
      }
      for (int run = 1; run <= runs; run++) {
        String step = ", run " + run + "/" + runs;
        for (Load load : LOADS) {
          samples.tallyring.put(load, show(layout + step, load, load.onTallyring(server, length)));
        }
        awaitIdle();
        for (Load load : Iterables.filter(LOADS, each -> each != WriteLoad.READS)) {
          samples.redis.put(load, show("Redis" + step, load, load.onRedis(redis, length)));
        }
      }
    }
  }

  /** Keeps Tallyring's JIT compilation and snapshots from slowing Redis. */
  private void awaitIdle() throws InterruptedException {
    OperatingSystemMXBean machine =
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    for (int waited = 0;
        machine.getCpuLoad() * machine.getAvailableProcessors() > IDLE_CORES;
        waited++) {
      if (waited == MAX_IDLE_WAIT_SECONDS) {
        progress("warning: the machine is not idle, which slows Redis");
        return;
      }
      Thread.sleep(1_000);
    }
  }

  private List<Figure> figures() {
    return List.of(
        throughput("Writes of 50 waiting callers", WriteLoad.CALLERS),
        throughput("Writes of 1 waiting caller", WriteLoad.ONE_CALLER),
        throughput("gRPC, 1 increment per call", WriteLoad.GRPC_CALLS),
        throughput("REST, 1 event per request", WriteLoad.REST_EVENTS),
        throughput("REST, 1,000 events per request", WriteLoad.REST_BATCHES),
        throughput("Merged batches of the Java client", WriteLoad.BATCHES),
        throughput("Counts of 50 waiting callers", ReadLoad.COUNT),
        throughput("Ranks of 50 waiting callers", ReadLoad.RANK),
        throughput("Top 100 of 50 waiting callers", ReadLoad.TOP),
        throughput("gRPC, top 100 per call", ReadLoad.GRPC_TOP),
        throughput("REST, top 10 per request", RestTopLoad.REST_TOP),
        latency("Write latency of 1 waiting caller, p50", WriteLoad.ONE_CALLER, Sample::writeP50),
        latency("Write latency of 50 waiting callers, p99", WriteLoad.CALLERS, Sample::writeP99),
        latency("Top-100 latency during writes, p99", WriteLoad.READS, Sample::readP99));
  }

  private Figure throughput(String title, Load load) {
    return new Figure(
        title,
        Figure.PER_SECOND,
        standalone.select(load, Sample::perSecond),
        nodes.select(load, Sample::perSecond));
  }

  private Figure latency(String title, Load load, Function<Sample, @Nullable Double> millis) {
    return new Figure(title, "ms", standalone.select(load, millis), nodes.select(load, millis));
  }

  private Sample show(String step, Load load, Sample sample) {
    String failures = sample.failures() == 0 ? "" : ", " + sample.failures() + " failures";
    progress(
        "%-24s %-13s %9s/s%s".formatted(step, load, Figure.round(sample.perSecond(), 3), failures));
    return sample;
  }

  private void progress(String line) {
    Duration time = elapsed.elapsed();
    System.err.printf(Locale.ROOT, "%2d:%02d %s%n", time.toMinutes(), time.toSecondsPart(), line);
  }
}
