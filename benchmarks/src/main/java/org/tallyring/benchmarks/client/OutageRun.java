package org.tallyring.benchmarks.client;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.load.process.StandaloneProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the latency of {@code record} during an outage, until the buffer is full. One client
 * loses its standalone, and another starts while it is down.
 */
@Command(
    name = "benchmarks/run outage",
    mixinStandardHelpOptions = true,
    description = "Measures the latency of record during an outage, until the buffer is full.")
public final class OutageRun implements Callable<Integer> {

  private static final String METRIC = "clicks";
  private static final int WARM_UP_CALLS = 200_000;
  private static final int WARM_UP_BURST = 5_000;
  private static final long TARGET_P99_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final double NANOS_PER_MILLI = 1e6;

  @Option(names = "--jar", required = true, paramLabel = "FILE", description = "Path of tally.jar.")
  private Path jar = Path.of("");

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Calls per second. Default: ${DEFAULT-VALUE}.")
  private int rate = 50_000;

  @Option(
      names = "--ranges",
      paramLabel = "N",
      description = "Number of ranges. Default: ${DEFAULT-VALUE}.")
  private int ranges = 16;

  public static void main(String[] args) {
    System.exit(new CommandLine(new OutageRun()).execute(args));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    String address;
    TallyringClient connected;
    try (StandaloneProcess cluster =
        StandaloneProcess.start(
            new StandaloneProcess.Settings(jar, "1g", List.of(), 1, ranges, false, null))) {
      address = cluster.address();
      connected = connect(address);
      for (int i = 0; i < WARM_UP_CALLS; i++) {
        connected.record(METRIC, ZipfKeys.key(i));
        // The client does not block, so the warm-up must not fill its buffer.
        if (i % WARM_UP_BURST == 0) {
          connected.flush();
        }
      }
      connected.flush();
    }
    System.out.println(
        "| outage | calls | seconds | p50 ms | p99 ms | p99.9 ms | max ms |\n|---|--:|--:|--:|--:|--:|--:|");
    long p99 =
        Math.max(
            measure("after connecting", connected), measure("from the start", connect(address)));
    return p99 < TARGET_P99_NANOS ? 0 : 1;
  }

  /** The clients are never closed, because that would wait for their deadline. */
  private static TallyringClient connect(String address) {
    return TallyringClient.builder()
        .servers(address)
        .deadline(Duration.ofDays(1))
        .maxBlock(Duration.ZERO)
        .exitTimeout(Duration.ZERO)
        .onFailure(failure -> {})
        .build();
  }

  /**
   * Records distinct keys, which are not merged. Prints a row, and returns the p99 in nanoseconds.
   */
  private long measure(String outage, TallyringClient client) {
    Histogram latencies = new Histogram(3);
    long begin = System.nanoTime();
    try {
      for (long call = 0; ; call++) {
        String key = ZipfKeys.key(call);
        LockSupport.parkNanos(begin + TimeUnit.SECONDS.toNanos(call) / rate - System.nanoTime());
        long start = System.nanoTime();
        client.record(METRIC, key);
        latencies.recordValue(System.nanoTime() - start);
      }
    } catch (TallyringException full) {
      System.out.printf(
          Locale.ROOT,
          "| %s | %,d | %.1f | %.4f | %.4f | %.4f | %.1f |%n",
          outage,
          latencies.getTotalCount(),
          (System.nanoTime() - begin) / 1e9,
          latencies.getValueAtPercentile(50) / NANOS_PER_MILLI,
          latencies.getValueAtPercentile(99) / NANOS_PER_MILLI,
          latencies.getValueAtPercentile(99.9) / NANOS_PER_MILLI,
          latencies.getMaxValue() / NANOS_PER_MILLI);
      return latencies.getValueAtPercentile(99);
    }
  }
}
