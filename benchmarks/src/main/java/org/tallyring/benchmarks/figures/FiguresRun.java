package org.tallyring.benchmarks.figures;

import com.google.common.base.Stopwatch;
import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.tallyring.benchmarks.figures.Report.Server;
import org.tallyring.benchmarks.process.GeneratedCluster;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.benchmarks.process.ServerProcesses;
import org.tallyring.benchmarks.redis.RedisServer;
import org.tallyring.client.TallyringClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;

/**
 * Measures a standalone in turns with Redis, and then three nodes. The two layouts never run
 * together, because the background work of one would slow the other.
 */
@Command(
    name = "benchmarks/run figures",
    sortOptions = false,
    showDefaultValues = true,
    description =
        "Measures the performance figures of the README. Needs Redis, a C compiler and libnghttp2.")
public final class FiguresRun implements Callable<Integer> {

  private static final int NODES = 3;
  private static final double IDLE_CORES = 0.2;
  private static final int MAX_IDLE_WAIT_SECONDS = 10;

  @Option(names = "--root", required = true, hidden = true)
  private Path root = Path.of("");

  @Option(names = "--runs", paramLabel = "N", description = "The number of runs of each system.")
  private int runs = 5;

  @Option(names = "--seconds", paramLabel = "N", description = "The length of a sample.")
  private int seconds = 3;

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      description = "Seconds of warm-up per call and server JVM.")
  private int warmUp = 20;

  @Option(names = "--redis-server", paramLabel = "PROGRAM", description = "The Redis to start.")
  private String redisServer = "redis-server";

  @Mixin private ServerOptions options = new ServerOptions();

  private final Stopwatch elapsed = Stopwatch.createStarted();
  private final Report report = new Report();

  private FiguresRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    Runs.execute(new FiguresRun(), args);
  }

  @Override
  public Integer call() throws InterruptedException {
    if (runs < 1 || seconds < 1 || warmUp < 1) {
      System.err.println("--runs, --seconds and --warm-up must be at least 1");
      return 2;
    }
    try {
      String redis =
          ServerProcesses.run(List.of(redisServer, "--version"))
              .replaceAll("(?s).* v=(\\S+).*", "$1");
      Path directory = Runs.cleanUpAtExit(options.directory(), /* keep= */ false);
      Generators generators = new Generators(root, directory);
      measureStandalone(generators, directory);
      measureNodes(generators, directory);
      System.out.printf(
          "%s%nMedians of %s runs of %s s, on %s cores with Java %s and Redis %s.%n",
          report.markdown(),
          runs,
          seconds,
          Runtime.getRuntime().availableProcessors(),
          System.getProperty("java.version"),
          redis);
    } catch (IOException e) {
      System.err.println("the benchmark failed: " + e);
      return 1;
    }
    if (report.hasFailures()) {
      System.err.println("some samples above had failed calls");
      return 1;
    }
    return 0;
  }

  private void measureStandalone(Generators generators, Path directory)
      throws IOException, InterruptedException {
    try (GeneratedCluster single = options.nodes(directory, 1);
        RedisServer redis = RedisServer.start(redisServer, RedisServer.Fsync.ALWAYS, directory)) {
      single.startStandalone();
      try (TallyringClient client = single.endpoint().client().namespace(Shop.NAMESPACE).build();
          Jedis connection = redis.connect()) {
        Shop.fill(client);
        Shop.fill(connection);
        for (Call call : Call.values()) {
          show("warm-up", call, generators.onTallyring(call, single.endpoint(), client, warmUp));
          show("warm-up of Redis", call, generators.onRedis(call, redis, seconds));
          for (int run = 0; run < runs; run++) {
            add(
                Server.STANDALONE,
                call,
                generators.onTallyring(call, single.endpoint(), client, seconds));
            awaitIdle();
            add(Server.REDIS, call, generators.onRedis(call, redis, seconds));
          }
        }
      }
    }
  }

  private void measureNodes(Generators generators, Path directory)
      throws IOException, InterruptedException {
    try (GeneratedCluster cluster = options.nodes(directory, NODES)) {
      cluster.start();
      cluster.awaitBalanced();
      try (TallyringClient client = cluster.endpoint().client().namespace(Shop.NAMESPACE).build()) {
        Shop.fill(client);
        for (Call call : Call.values()) {
          // Each JVM compiles the same code on the same cores.
          show(
              "warm-up",
              call,
              generators.onTallyring(call, cluster.endpoint(), client, NODES * warmUp));
          for (int run = 0; run < runs; run++) {
            add(
                Server.NODES,
                call,
                generators.onTallyring(call, cluster.endpoint(), client, seconds));
          }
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

  private void add(Server server, Call call, Sample sample) {
    show(server.name(), call, sample);
    report.add(server, call, sample);
  }

  private void show(String step, Call call, Sample sample) {
    progress(
        String.format(
            Locale.ROOT,
            "%-17s %-9s %,9.0f/s, p99 %.1f ms, %d failures",
            step,
            call,
            sample.perSecond(),
            sample.p99Millis(),
            sample.failures()));
  }

  private void progress(String line) {
    Duration time = elapsed.elapsed();
    System.err.printf(Locale.ROOT, "%2d:%02d %s%n", time.toMinutes(), time.toSecondsPart(), line);
  }
}
