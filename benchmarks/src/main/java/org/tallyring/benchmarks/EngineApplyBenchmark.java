package org.tallyring.benchmarks;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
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
import org.openjdk.jmh.annotations.Warmup;
import org.tallyring.benchmarks.engine.JournalEntries;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.query.PublishedRankings;
import org.tallyring.topology.range.RangeTable;

/**
 * Measures the engine's cost per increment: validation, four windows, and ranking of changed keys.
 *
 * <p>The stream is Zipf(1.0) over keys of 16 hexadecimal digits. All keys are counted beforehand in
 * random order, so that hot keys are far apart in memory. Batches have 1,000 rows of one metric.
 * One engine holds all keys; a cluster with 64 ranges and 1,000,000 keys has about 16,000 per
 * engine, which fit the CPU caches better.
 *
 * <pre>
 * mvn -q -pl benchmarks -am -DskipTests package
 * java -jar benchmarks/target/benchmarks/benchmarks.jar EngineApplyBenchmark -prof gc
 * </pre>
 *
 * <p>All results are in nanoseconds per row. {@code applyAndPublish} also scans the top 1,000 of
 * the four windows once per batch, so one publication costs 1,000 times its difference from {@code
 * apply}.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 5, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(
    value = 1,
    jvmArgsAppend = {"-Xms2g", "-Xmx2g", "-XX:+UseParallelGC", "-XX:+UseTransparentHugePages"})
public class EngineApplyBenchmark {

  private static final int ROWS = 1_000;
  private static final int BATCHES = 1_000;
  private static final int K = 1_000;
  private static final long NOW = 1_709_208_000_000L;
  private static final NamespaceDefinition NAMESPACE =
      NamespaceDefinition.newBuilder()
          .setName("default")
          .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
          .build();

  /** How many distinct keys the engine holds. */
  @Param({"16000", "100000", "1000000"})
  public int keys;

  private final BatchValidator validator = new BatchValidator(new RangeTable(1));
  private final BatchColumns columns = new BatchColumns();
  private final List<JournalEntry> entries = new ArrayList<>();
  private RangeEngine engine = new RangeEngine(0);
  private int next;

  /** Generates the stream and counts every key once. */
  @Setup(Level.Trial)
  public void setUp() {
    Random random = new Random(1);
    double[] cumulative = new double[keys];
    double sum = 0;
    for (int rank = 0; rank < keys; rank++) {
      sum += 1.0 / (rank + 1);
      cumulative[rank] = sum;
    }
    for (int i = 0; i < BATCHES; i++) {
      int[] ranks = new int[ROWS];
      for (int row = 0; row < ROWS; row++) {
        int found = Arrays.binarySearch(cumulative, random.nextDouble() * sum);
        ranks[row] = Math.min(keys - 1, found < 0 ? -found - 1 : found);
      }
      entries.add(entry(ranks));
    }
    engine = new RangeEngine(0);
    List<Integer> order = new ArrayList<>();
    for (int rank = 0; rank < keys; rank++) {
      order.add(rank);
    }
    Collections.shuffle(order, random);
    for (int from = 0; from < keys; from += ROWS) {
      List<Integer> some = order.subList(from, Math.min(keys, from + ROWS));
      engine.apply(entry(some.stream().mapToInt(Integer::intValue).toArray()));
    }
  }

  /** Applies one batch. */
  @Benchmark
  @OperationsPerInvocation(ROWS)
  public long apply() {
    engine.apply(nextEntry());
    return engine.stats().increments();
  }

  /** Applies one batch and publishes. */
  @Benchmark
  @OperationsPerInvocation(ROWS)
  public PublishedRankings applyAndPublish() {
    engine.apply(nextEntry());
    return engine.reads().publish(NOW, K);
  }

  /** Validates one batch. */
  @Benchmark
  @OperationsPerInvocation(ROWS)
  public @Nullable BatchViolation validate() {
    return validator.validate(
        nextEntry().getBatches().getBatches(0).getBatch(), columns, NAMESPACE, NOW);
  }

  private JournalEntry nextEntry() {
    next = next + 1 == BATCHES ? 0 : next + 1;
    return entries.get(next);
  }

  private static JournalEntry entry(int[] ranks) {
    RecordBatch.Builder batch =
        RecordBatch.newBuilder().setNamespace(NAMESPACE.getName()).addMetrics("clicks");
    StringBuilder keys = new StringBuilder();
    for (int rank : ranks) {
      // Multiplying by an odd constant is a bijection, so each rank gets a unique, random-looking
      // key.
      keys.append(String.format("%016x", rank * 0x9E3779B97F4A7C15L));
      batch.addKeyLengths(16);
    }
    return JournalEntries.of(
        batch.setKeys(ByteString.copyFromUtf8(keys.toString())).build().toByteString(), NOW);
  }
}
