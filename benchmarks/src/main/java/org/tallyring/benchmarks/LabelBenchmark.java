package org.tallyring.benchmarks;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.tallyring.benchmarks.engine.JournalEntries;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.engine.RangeEngine;

/**
 * Measures the engine's cost of labels, in nanoseconds per row, for batches of 1,000 rows over
 * 16,000 keys: without labels, and with 20 countries and 5 devices. Prints the range's memory use
 * and the batch size at the end.
 *
 * <pre>
 * mvn -q -pl benchmarks -am -DskipTests package
 * java -jar benchmarks/target/benchmarks/benchmarks.jar LabelBenchmark
 * </pre>
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@Warmup(iterations = 5, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(
    value = 1,
    jvmArgsAppend = {"-Xms2g", "-Xmx2g", "-XX:+UseParallelGC", "-XX:+UseTransparentHugePages"})
public class LabelBenchmark {

  private static final int ROWS = 1_000;
  private static final int BATCHES = 1_000;
  private static final int KEYS = 16_000;
  private static final int COUNTRIES = 20;
  private static final int DEVICES = 5;
  private static final long NOW = 1_709_208_000_000L;

  /** Whether increments have labels. */
  @Param({"false", "true"})
  public boolean labelled;

  private final Random random = new Random(1);
  private final RangeEngine engine = new RangeEngine(0);
  private final List<JournalEntry> entries = new ArrayList<>();
  private int next;

  /** Generates the stream and applies it once. */
  @Setup(Level.Trial)
  public void setUp() {
    MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName("clicks");
    if (labelled) {
      metric.addLabels("country").addLabels("device");
    }
    engine.apply(
        JournalEntry.newBuilder()
            .setNamespaceDefined(
                NamespaceDefined.newBuilder()
                    .setDefinition(
                        NamespaceDefinition.newBuilder()
                            .setUid(1)
                            .setName("default")
                            .setRevision(1)
                            .addMetrics(metric)))
            .build());
    for (int i = 0; i < BATCHES; i++) {
      JournalEntry entry = entry();
      entries.add(entry);
      engine.apply(entry);
    }
  }

  /** Prints the memory use and the batch size. */
  @TearDown(Level.Trial)
  public void printSizes() {
    System.out.println(
        "labelled "
            + labelled
            + ": "
            + engine.stats().size().bytes()
            + " bytes in memory, "
            + entries.get(0).getSerializedSize()
            + " bytes a batch");
  }

  /** Applies a batch. */
  @Benchmark
  @OperationsPerInvocation(ROWS)
  @OutputTimeUnit(TimeUnit.NANOSECONDS)
  public long apply() {
    next = next + 1 == BATCHES ? 0 : next + 1;
    engine.apply(entries.get(next));
    return engine.stats().increments();
  }

  /** Adds up the counts of all keys by country. */
  @Benchmark
  @OutputTimeUnit(TimeUnit.MILLISECONDS)
  public ScanResponse byCountry() {
    return AllTimeScan.freeze(engine, ScanPlan.newBuilder().setBy(labelled ? "country" : ""))
        .run(RowSelection.getDefaultInstance(), key -> true);
  }

  private JournalEntry entry() {
    RecordBatch.Builder batch =
        RecordBatch.newBuilder().setNamespace("default").addMetrics("clicks");
    StringBuilder keys = new StringBuilder();
    for (int row = 0; row < ROWS; row++) {
      keys.append(String.format("%016x", random.nextInt(KEYS) * 0x9E3779B97F4A7C15L));
      batch.addKeyLengths(16);
      if (labelled) {
        batch.addLabelSetIndexes(1 + random.nextInt(COUNTRIES * DEVICES));
      }
    }
    for (int set = 0; labelled && set < COUNTRIES * DEVICES; set++) {
      batch.addLabelSets(
          LabelSet.newBuilder()
              .putLabels("country", String.format("%c%c", 'A' + set % COUNTRIES, 'Z'))
              .putLabels("device", "device-" + set / COUNTRIES));
    }
    return JournalEntries.of(
        batch.setKeys(ByteString.copyFromUtf8(keys.toString())).build().toByteString(), NOW);
  }
}
