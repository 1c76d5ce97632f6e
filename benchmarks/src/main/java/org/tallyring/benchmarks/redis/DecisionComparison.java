package org.tallyring.benchmarks.redis;

import com.google.common.io.Closer;
import com.google.common.util.concurrent.Futures;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.tallyring.client.Increment;
import org.tallyring.client.MetricOptions;
import org.tallyring.client.Quota;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.StandaloneProcess;
import org.tallyring.topology.window.WindowLevel;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Measures quotas and best scores. The keys and durations are those of the parent command. */
@Command(
    name = "decisions",
    mixinStandardHelpOptions = true,
    description = {
      "Compares quota checks with a Lua script, and best scores with ZADD GT, both with appendfsync always.",
      "In hot_key, every other caller uses one key that is over its limit."
    })
final class DecisionComparison implements Callable<Integer> {
  private static final long UNREACHED_MAXIMUM = 1_000_000_000;
  private static final long HOT_MAXIMUM = 10;
  private static final int SCORES_PER_STEP = 1_000;
  private static final int MAX_SCORE = 1_000_000;

  /** Only the small load generator needs JIT compilation. */
  private static final int REDIS_WARM_UP_SECONDS = 10;

  private static final String QUOTA_SCRIPT =
      """
      local count = tonumber(redis.call('GET', KEYS[1]) or '0')
      if count >= tonumber(ARGV[1]) then return 0 end
      count = redis.call('INCR', KEYS[1])
      if count == 1 then redis.call('EXPIRE', KEYS[1], 3600) end
      return count
      """;

  private enum Workload {
    QUOTA,
    HOT_KEY,
    SCORES
  }

  /** The work of one thread. */
  private interface Caller {
    /** Runs one step, and returns the number of operations that it completed. */
    int step(Random random) throws IOException;
  }

  @ParentCommand private RedisComparison comparison = new RedisComparison();

  @Option(
      names = "--workloads",
      paramLabel = "NAME,…",
      split = ",",
      defaultValue = "quota,hot_key,scores",
      description = "Of ${COMPLETION-CANDIDATES}. Default: all.")
  private List<Workload> workloads = List.of();

  @Override
  public Integer call() throws IOException, InterruptedException {
    for (Workload workload : workloads) {
      double[] ours = tallyring(workload);
      double[] theirs = redis(workload);
      comparison.progress().close();
      String name = workload.name().toLowerCase(Locale.ROOT);
      if (workload == Workload.HOT_KEY) {
        print(name + ", the hot key", ours[1], theirs[1]);
        print(name + ", the other keys", ours[0], theirs[0]);
      } else {
        print(name, ours[0] + ours[1], theirs[0] + theirs[1]);
      }
    }
    return 0;
  }

  private static void print(String name, double ours, double theirs) {
    System.out.printf(
        Locale.ROOT,
        "%s: tallyring / redis: %.2f (%,.0f / %,.0f per second)%n",
        name,
        ours / theirs,
        ours,
        theirs);
  }

  private double[] tallyring(Workload workload) throws IOException, InterruptedException {
    ZipfKeys keys = comparison.keys();
    try (StandaloneProcess cluster = StandaloneProcess.start(comparison.cluster());
        TallyringClient client = TallyringClient.builder().servers(cluster.address()).build()) {
      if (workload == Workload.SCORES) {
        client.namespaces().createMetric("default", "best", MetricOptions.defaults().max());
        // The client's bounded buffer limits the rate to that of the acknowledgements.
        return measure(
            List.of(
                random -> {
                  client.record(
                      Increment.builder("best", key(keys, random))
                          .value(random.nextInt(MAX_SCORE))
                          .build());
                  return 0;
                }),
            () -> client.totals().applied(),
            comparison.warmUpSeconds());
      }
      List<Caller> callers = new ArrayList<>();
      for (int index = 0; index < comparison.callers(); index++) {
        boolean isHot = isHot(workload, index);
        Quota quota =
            Quota.per(isHot ? HOT_MAXIMUM : UNREACHED_MAXIMUM, WindowLevel.HOUR)
                .timeout(Duration.ofMinutes(1));
        callers.add(
            random ->
                client
                        .tryAcquire("clicks", isHot ? "hot" : key(keys, random), quota)
                        .failure()
                        .isEmpty()
                    ? 1
                    : 0);
      }
      return measure(callers, () -> 0, comparison.warmUpSeconds());
    }
  }

  private double[] redis(Workload workload) throws IOException, InterruptedException {
    ZipfKeys keys = comparison.keys();
    int warmUp = Math.min(comparison.warmUpSeconds(), REDIS_WARM_UP_SECONDS);
    try (RedisServer server = comparison.redis(RedisServer.Fsync.ALWAYS, 0);
        Closer connections = Closer.create()) {
      if (workload == Workload.SCORES) {
        RespConnection connection = connections.register(server.connect());
        return measure(List.of(random -> addScores(connection, keys, random)), () -> 0, warmUp);
      }
      List<Caller> callers = new ArrayList<>();
      for (int index = 0; index < comparison.callers(); index++) {
        boolean isHot = isHot(workload, index);
        String maximum = Long.toString(isHot ? HOT_MAXIMUM : UNREACHED_MAXIMUM);
        RespConnection connection = connections.register(server.connect());
        String script = connection.call("SCRIPT", "LOAD", QUOTA_SCRIPT);
        callers.add(
            random -> {
              connection.call("EVALSHA", script, "1", isHot ? "hot" : key(keys, random), maximum);
              return 1;
            });
      }
      return measure(callers, () -> 0, warmUp);
    }
  }

  private static int addScores(RespConnection connection, ZipfKeys keys, Random random)
      throws IOException {
    for (int i = 0; i < SCORES_PER_STEP; i++) {
      connection.write(
          RespConnection.encode(
              "ZADD",
              "best",
              "GT",
              Integer.toString(random.nextInt(MAX_SCORE)),
              key(keys, random)));
    }
    connection.flush();
    int succeeded = 0;
    for (int i = 0; i < SCORES_PER_STEP; i++) {
      succeeded += connection.reply().startsWith("-") ? 0 : 1;
    }
    return succeeded;
  }

  private static boolean isHot(Workload workload, int caller) {
    return workload == Workload.HOT_KEY && caller % 2 == 1;
  }

  private static String key(ZipfKeys keys, Random random) {
    return ZipfKeys.key(keys.choose(random));
  }

  /**
   * Returns the operations per second of the even and of the odd callers.
   *
   * @param background counts the operations that complete after their step
   */
  private double[] measure(List<Caller> callers, LongSupplier background, int warmUpSeconds)
      throws IOException, InterruptedException {
    LongAdder[] done = {new LongAdder(), new LongAdder()};
    AtomicBoolean running = new AtomicBoolean(true);
    ExecutorService threads = Executors.newFixedThreadPool(callers.size());
    List<Future<?>> ends = new ArrayList<>();
    for (int index = 0; index < callers.size(); index++) {
      Caller caller = callers.get(index);
      LongAdder operations = done[index % 2];
      Random random = new Random(index);
      ends.add(
          threads.submit(
              () -> {
                while (running.get()) {
                  operations.add(caller.step(random));
                }
                return null;
              }));
    }
    threads.shutdown();
    pause("warm-up", warmUpSeconds);
    Stream.of(done).forEach(LongAdder::reset);
    long earlier = background.getAsLong();
    double seconds = pause("measure", comparison.seconds());
    double[] rates = {
      (done[0].sum() + background.getAsLong() - earlier) / seconds, done[1].sum() / seconds
    };
    running.set(false);
    for (Future<?> end : ends) {
      Futures.getChecked(end, IOException.class);
    }
    return rates;
  }

  /** Returns the seconds that passed. */
  private double pause(String phase, int seconds) throws InterruptedException {
    long start = System.nanoTime();
    comparison.progress().phase(phase, Duration.ofSeconds(seconds));
    TimeUnit.SECONDS.sleep(seconds);
    return (System.nanoTime() - start) / 1e9;
  }
}
