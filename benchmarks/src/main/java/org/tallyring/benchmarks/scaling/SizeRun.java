package org.tallyring.benchmarks.scaling;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.IntConsumer;
import java.util.function.ToDoubleFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.tallyring.benchmarks.process.Runs;
import org.tallyring.benchmarks.process.ServerOptions;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Operates a cluster whose heap is nearly full of keys, and checks its rankings after each step.
 */
@Command(
    name = "benchmarks/run size",
    showDefaultValues = true,
    description = {
      "Loads keys into four shards. Under Zipf traffic, it drains, adds and kills a shard,",
      "restarts all, and takes a backup. Then it restores that into a new cluster.",
      "Exits with 1 if a step fails, or a ranking differs from the generator's."
    })
public final class SizeRun implements Callable<Integer> {

  private static final int SHARDS = 4;
  private static final int RATE = 10_000;
  private static final int MIN_KEYS = 100_000;

  /** The load sends this many keys of one range in a row, which fill several batches. */
  private static final int BURST = 3_584;

  private static final Pattern HAND_OFF =
      Pattern.compile("handed off by .*, unavailable for (\\d+) ms");
  private static final Pattern GC_PAUSE = Pattern.compile("GC\\(\\d+\\) Pause .* (\\d+)[.,]\\d+ms");
  private static final Pattern LOST_RANGE =
      Pattern.compile("range (\\d+): (?:lost in|taken over|cannot open)");

  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  @Option(names = "--keys", paramLabel = "N", description = "The number of keys, at least 100000.")
  private int keys = 100_000_000;

  @Option(
      names = "--heap",
      paramLabel = "SIZE",
      description = "The heap of each shard. Three of them must hold all keys.")
  private String heap = "4g";

  @Option(
      names = "--seconds",
      paramLabel = "N",
      description = "Seconds of undisturbed traffic, for the latency of rankings.")
  private int seconds = 20;

  @Option(names = "--ranges", paramLabel = "N", description = "The number of ranges.")
  private int rangeCount = 64;

  @Mixin private ServerOptions options = new ServerOptions();

  private final long startedNanos = System.nanoTime();

  /** The number of characters of each log that earlier steps have covered. */
  private final Map<Path, Integer> logPositions = new HashMap<>();

  private boolean failed;

  private SizeRun() {}

  /** Runs the benchmark. */
  public static void main(String[] args) {
    Runs.execute(new SizeRun(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (keys < MIN_KEYS || seconds < 1) {
      System.err.println("--keys must be at least " + MIN_KEYS + ", and --seconds at least 1");
      return 2;
    }
    try (ScalingCluster cluster = new ScalingCluster(options, rangeCount, this::environment)) {
      cluster.create(SHARDS);
      SizeTraffic traffic;
      try (TallyringClient client = client(cluster)) {
        long loadMillis = System.currentTimeMillis();
        if (!time(cluster, "load", () -> load(client, loadMillis))) {
          return 1;
        }
        traffic = new SizeTraffic(new SizeData(keys, loadMillis, System.currentTimeMillis(), RATE));
        try (traffic) {
          traffic.start(client);
          operate(cluster, client, traffic);
        }
      }
      cluster.create(SHARDS);
      if (time(
          cluster,
          "restore",
          () -> cluster.servers().tally("restore", cluster.backup().toString()))) {
        try (TallyringClient client = client(cluster)) {
          traffic.resend(client);
          compare(client, traffic);
        }
      }
    }
    return failed ? 1 : 0;
  }

  private List<String> environment(String role) {
    if (!role.equals("shard")) {
      return List.of("TALLY_HEAP=384m");
    }
    // Only _JAVA_OPTIONS overrides the launcher's logging flags without replacing its others.
    return List.of("TALLY_HEAP=" + heap, "_JAVA_OPTIONS=-Xlog:gc");
  }

  private static TallyringClient client(ScalingCluster cluster) {
    return cluster
        .servers()
        .endpoint()
        .client()
        .namespace(SizeData.NAMESPACE)
        .deadline(ScalingCluster.TIMEOUT)
        .maxBytesInFlight(64 << 20)
        .build();
  }

  private void load(TallyringClient client, long timeMillis) throws IOException {
    client.namespaces().create(SizeData.NAMESPACE, List.of(SizeData.METRIC));
    IntConsumer send =
        rank ->
            client.record(
                Increment.builder(SizeData.METRIC, ZipfKeys.key(rank))
                    .eventTimeMillis(timeMillis)
                    .build());
    KeyHash hash = new KeyHash(SizeData.NAMESPACE);
    RangeTable table = new RangeTable(rangeCount);
    int[][] ranks = new int[rangeCount][BURST];
    int[] sizes = new int[rangeCount];
    for (int rank = 0; rank < keys; rank++) {
      int range = table.rangeOf(hash.hash(ZipfKeys.key(rank).getBytes(UTF_8)));
      ranks[range][sizes[range]++] = rank;
      if (sizes[range] == BURST) {
        Arrays.stream(ranks[range]).forEach(send);
        sizes[range] = 0;
        if (client.totals().failed() > 0) {
          break;
        }
      }
      if ((rank + 1) % (keys / 10) == 0) {
        print("  %,d keys are acknowledged".formatted(client.totals().applied()));
      }
    }
    for (int range = 0; range < ranks.length; range++) {
      Arrays.stream(ranks[range], 0, sizes[range]).forEach(send);
    }
    client.flush();
    if (client.totals().applied() != keys) {
      throw new IOException(
          "only "
              + client.totals().applied()
              + " keys were accepted; raise --heap or lower --keys");
    }
  }

  /** The drain comes first, so that the run never needs the memory of a fifth shard. */
  private void operate(ScalingCluster cluster, TallyringClient client, SizeTraffic traffic)
      throws IOException, InterruptedException {
    List<String> survivors = ScalingCluster.shards(SHARDS).subList(1, SHARDS);
    Map<String, Step> steps = new LinkedHashMap<>();
    steps.put(
        "drain a shard",
        () -> {
          cluster
              .servers()
              .tally("drain", "shard-4", "--timeout=" + ScalingCluster.TIMEOUT.toSeconds() + "s");
          cluster.servers().stop("shard-4");
        });
    steps.put("add a shard", () -> cluster.servers().start(List.of("shard-4")));
    steps.put("undisturbed traffic", () -> Thread.sleep(seconds * 1_000L));
    steps.put("rank spans", () -> rankSpans(client, traffic));
    steps.put("kill a shard", () -> cluster.servers().kill(List.of("shard-1")));
    steps.put(
        "kill and restart the other three",
        () -> {
          cluster.servers().kill(survivors);
          cluster.servers().start(survivors);
        });
    steps.put(
        "backup",
        () -> {
          traffic.useEventIds(client);
          backUp(cluster);
        });
    for (Map.Entry<String, Step> step : steps.entrySet()) {
      time(
          cluster,
          step.getKey(),
          () -> {
            traffic.timeWrites(client);
            // Drops the figures of the comparison before, and of the writes that it held back.
            var _ = traffic.takeFigures();
            step.getValue().run();
            cluster.awaitBalanced();
            traffic.timeWrites(client);
          });
      print("  " + traffic.takeFigures());
      compare(client, traffic);
    }
  }

  private void rankSpans(TallyringClient client, SizeTraffic traffic) throws InterruptedException {
    for (int hours : List.of(2, 3, 24)) {
      String name = "uncached top 1,000 of the last " + hours + " hours";
      List<WindowSelection> span = List.of(WindowSelection.last(Duration.ofHours(hours)));
      attempt(name, () -> print("  " + name + ": " + traffic.compare(client, span).get(0) + " s"));
    }
  }

  private void backUp(ScalingCluster cluster) throws IOException, InterruptedException {
    cluster.servers().tally("backup", "--to=" + cluster.backup(), "--incremental");
    print("  the backup has %,d MB".formatted(Runs.bytes(cluster.backup()) / 1_000_000));
  }

  private void compare(TallyringClient client, SizeTraffic traffic) throws InterruptedException {
    if (attempt("comparison", () -> traffic.compare(client, SizeTraffic.WINDOWS))) {
      print("  the top 1,000 and the totals of all four windows equal the generator's");
    }
  }

  /** Runs a step, prints its time and what the shards report of it, and returns its success. */
  private boolean time(ScalingCluster cluster, String name, Step step) throws InterruptedException {
    print(name);
    long started = System.nanoTime();
    boolean succeeded = attempt(name, step);
    print("  took %.1f s".formatted((System.nanoTime() - started) / 1e9));
    attempt("reading the shards' figures", () -> printShards(cluster));
    return succeeded;
  }

  private void printShards(ScalingCluster cluster) throws IOException {
    StringBuilder logged = new StringBuilder();
    for (Path file : cluster.servers().logs()) {
      String log = Files.readString(file, ISO_8859_1);
      logged.append(log, logPositions.getOrDefault(file, 0), log.length());
      logPositions.put(file, log.length());
    }
    int[] pauses = numbers(HAND_OFF, logged).sorted().toArray();
    if (pauses.length > 0) {
      print(
          "  %d hand-offs: median pause %d ms, longest %d ms"
              .formatted(pauses.length, pauses[pauses.length / 2], pauses[pauses.length - 1]));
    }
    ToDoubleFunction<String> metrics = cluster.shardMetrics();
    print(
        "  longest GC pause %d ms; %d ranges lost by a live shard; memory budget: %,.0f of %,.0f MiB"
            .formatted(
                numbers(GC_PAUSE, logged).max().orElse(0),
                numbers(LOST_RANGE, logged).distinct().count(),
                metrics.applyAsDouble("tallyring_state_memory_used_bytes") / (1 << 20),
                metrics.applyAsDouble("tallyring_state_memory_limit_bytes") / (1 << 20)));
  }

  private static IntStream numbers(Pattern pattern, CharSequence text) {
    return pattern.matcher(text).results().mapToInt(match -> Integer.parseInt(match.group(1)));
  }

  /**
   * A failure does not end the run, because the later steps would need minutes of loading again.
   */
  private boolean attempt(String name, Step step) throws InterruptedException {
    try {
      step.run();
      return true;
    } catch (IOException | RuntimeException e) {
      print("  FAILED: " + name + ": " + e);
      failed = true;
      return false;
    }
  }

  private void print(String line) {
    System.out.printf("%4d s  %s%n", (System.nanoTime() - startedNanos) / 1_000_000_000, line);
  }
}
