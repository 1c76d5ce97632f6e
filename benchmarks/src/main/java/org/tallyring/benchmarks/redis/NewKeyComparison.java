package org.tallyring.benchmarks.redis;

import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.LongAdder;
import org.tallyring.benchmarks.redis.RedisServer.Fsync;
import org.tallyring.client.TallyringClient;
import org.tallyring.load.LoadProgress;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.ServerProcess;
import org.tallyring.load.process.StandaloneProcess;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Measures throughput, CPU time and memory for many keys that are each incremented once. */
@Command(
    name = "new-keys",
    sortOptions = false,
    mixinStandardHelpOptions = true,
    description = {
      "Counts each of many keys once, in Tallyring and then in Redis, both on disk before the",
      "acknowledgement, and shows how fast that went and what a key takes in memory.",
      "Redis counts in one sorted set, where the other scenarios have four."
    })
final class NewKeyComparison implements Callable<Integer> {

  /** The number of keys sent between progress updates. */
  private static final int STEP = 1_000;

  /**
   * Enough to keep Redis busy while the driver writes to other connections, and to share each
   * fsync.
   */
  private static final int REDIS_CONNECTIONS = 50;

  private static final double SECOND = 1e9;

  @ParentCommand private RedisComparison comparison = new RedisComparison();

  @Option(
      names = "--keys",
      paramLabel = "N",
      defaultValue = "50000000",
      description = "How many keys of 16 bytes. Default: ${DEFAULT-VALUE}.")
  private long keys = 50_000_000;

  @Option(
      names = "--heap",
      paramLabel = "SIZE",
      defaultValue = "8g",
      description = "The heap of the cluster. Default: ${DEFAULT-VALUE}.")
  private String heap = "8g";

  @Option(
      names = "--ranges",
      paramLabel = "N",
      defaultValue = "8",
      description = "Into how many ranges its keys are cut. Default: ${DEFAULT-VALUE}.")
  private int ranges = 8;

  /** Sends the increments of one step, and returns the total acknowledged so far. */
  private interface Sender {
    long send(long from, long until) throws IOException;

    /** Waits for the increments in flight. */
    void finish() throws IOException;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    double ours = tallyring();
    double theirs = redis();
    System.out.printf(Locale.ROOT, "tallyring / redis: %.2f%n", ours / theirs);
    return 0;
  }

  private double tallyring() throws IOException, InterruptedException {
    StandaloneProcess.Settings settings = comparison.cluster(heap, ranges);
    LongAdder failures = new LongAdder();
    try (StandaloneProcess cluster = StandaloneProcess.start(settings);
        TallyringClient client =
            TallyringClient.builder()
                .servers(cluster.address())
                .onFailure(failure -> failures.increment())
                .build()) {
      Sender sender =
          new Sender() {
            @Override
            public long send(long from, long until) {
              for (long rank = from; rank < until; rank++) {
                client.record("clicks", ZipfKeys.key(rank));
              }
              return client.totals().applied();
            }

            @Override
            public void finish() {
              client.flush();
              if (failures.sum() > 0) {
                throw new IllegalStateException("increments: " + failures + " failed");
              }
            }
          };
      return measure("tallyring", cluster.process(), sender);
    }
  }

  private double redis() throws IOException, InterruptedException {
    try (RedisServer server = comparison.redis(Fsync.ALWAYS, 0)) {
      RespConnection[] connections = new RespConnection[REDIS_CONNECTIONS];
      int[] inFlight = new int[REDIS_CONNECTIONS];
      for (int i = 0; i < REDIS_CONNECTIONS; i++) {
        connections[i] = server.connect();
      }
      Sender sender =
          new Sender() {
            private long acknowledged;
            private int next;

            @Override
            public long send(long from, long until) throws IOException {
              readReplies(next);
              for (long rank = from; rank < until; rank++) {
                connections[next].write(
                    RespConnection.encode("ZINCRBY", "hits:all", "1", ZipfKeys.key(rank)));
              }
              connections[next].flush();
              inFlight[next] = (int) (until - from);
              next = (next + 1) % REDIS_CONNECTIONS;
              return acknowledged;
            }

            private void readReplies(int connection) throws IOException {
              for (; inFlight[connection] > 0; inFlight[connection]--) {
                String reply = connections[connection].reply();
                if (reply.startsWith("-")) {
                  throw new IOException("redis: " + reply.substring(1));
                }
                acknowledged++;
              }
            }

            @Override
            public void finish() throws IOException {
              for (int i = 0; i < REDIS_CONNECTIONS; i++) {
                readReplies(i);
                connections[i].close();
              }
            }
          };
      return measure("redis", server.process(), sender);
    }
  }

  /** Returns the throughput in keys per second. */
  private double measure(String system, ServerProcess server, Sender sender) throws IOException {
    LoadProgress progress = comparison.progress();
    progress.phase(system, Duration.ZERO);
    double memory = server.residentBytes();
    double cpu = server.cpuNanos();
    long start = System.nanoTime();
    for (long from = 0; from < keys; from += STEP) {
      long acknowledged = sender.send(from, Math.min(keys, from + STEP));
      progress.at(Duration.ofNanos(System.nanoTime() - start), acknowledged);
    }
    sender.finish();
    double seconds = (System.nanoTime() - start) / SECOND;
    progress.close();
    System.out.printf(
        Locale.ROOT,
        "%-10s %,d new keys in %.1f s: %,.0f/s, server CPU %,.0f ns and %.0f bytes of memory each%n",
        system,
        keys,
        seconds,
        keys / seconds,
        (server.cpuNanos() - cpu) / keys,
        (server.residentBytes() - memory) / keys);
    return keys / seconds;
  }
}
