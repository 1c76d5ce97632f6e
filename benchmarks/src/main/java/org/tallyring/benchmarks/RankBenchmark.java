package org.tallyring.benchmarks;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;
import org.tallyring.benchmarks.engine.JournalEntries;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.RankedView;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Measures ranks in one range: freezing the counts, building a view, and selecting rows from it.
 *
 * <p>Counts are those of Zipf(1.0): the key of rank {@code r} has {@code keys / r}, so that half of
 * all keys have the count 1 and are told apart by their bytes. Keys are 16 hexadecimal digits, or,
 * {@code prefixed}, eight equal bytes and eight digits, so that whole keys have to be compared.
 *
 * <pre>
 * mvn -q -pl benchmarks -am -DskipTests package
 * java -jar benchmarks/target/benchmarks/benchmarks.jar RankBenchmark
 * </pre>
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 3, time = 1)
@Fork(
    value = 1,
    jvmArgsAppend = {"-Xms1g", "-Xmx1g", "-XX:+UseParallelGC"})
public class RankBenchmark {

  private static final int ROWS = 1_000;
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);

  /** The number of distinct keys in the range; a cluster with 64 ranges has 64 times as many. */
  @Param({"16000", "156000"})
  public int keys;

  /** Whether the first eight bytes of all keys are the same. */
  @Param({"false", "true"})
  public boolean prefixed;

  private final Random random = new Random(1);
  private RangeEngine engine = new RangeEngine(0);
  private RankedView view = make();
  private byte[][] probeKeys = new byte[0][];
  private int next;

  /** Counts every key, in random order. */
  @Setup(Level.Trial)
  public void setUp() {
    List<Integer> order = new ArrayList<>();
    for (int rank = 1; rank <= keys; rank++) {
      order.add(rank);
    }
    Collections.shuffle(order, random);
    engine = new RangeEngine(0);
    for (int from = 0; from < keys; from += ROWS) {
      engine.apply(entry(order.subList(from, Math.min(keys, from + ROWS))));
    }
    view = make();
    probeKeys = new byte[1_000][];
    for (int i = 0; i < probeKeys.length; i++) {
      probeKeys[i] = key(1 + random.nextInt(keys)).getBytes(StandardCharsets.UTF_8);
    }
  }

  /** Freezes the counts: the only step that runs on the range's writer. */
  @Benchmark
  public RangeScan freeze() {
    return AllTimeScan.freeze(engine, ScanPlan.newBuilder().setRankKeys(true));
  }

  /** Builds a view, which is not sorted yet. */
  @Benchmark
  public RankedView make() {
    return freeze().view();
  }

  /** The rank of a key of this range. */
  @Benchmark
  public ScanResponse place() {
    return view.select(
        RowSelection.newBuilder().addProbes(Probe.newBuilder().setRow(nextRow())).build(),
        key -> true);
  }

  /** A page of 100 rows. */
  @Benchmark
  public ScanResponse page() {
    return view.select(
        RowSelection.newBuilder().setK(100).setAfter(nextRow()).build(), key -> true);
  }

  private KeyRow nextRow() {
    next = next + 1 == probeKeys.length ? 0 : next + 1;
    return KeyRow.newBuilder()
        .setKey(ByteString.copyFrom(probeKeys[next]))
        .setValue(engine.reads().count(1, "clicks", ALL, probeKeys[next]))
        .build();
  }

  private JournalEntry entry(List<Integer> ranks) {
    RecordBatch.Builder batch =
        RecordBatch.newBuilder().setNamespace("default").addMetrics("clicks");
    StringBuilder bytes = new StringBuilder();
    for (int rank : ranks) {
      bytes.append(key(rank));
      batch.addKeyLengths(16).addDeltas(Math.max(1, keys / rank));
    }
    return JournalEntries.of(
        batch.setKeys(ByteString.copyFromUtf8(bytes.toString())).build().toByteString(),
        1_709_208_000_000L);
  }

  private String key(int rank) {
    // Multiplying by an odd constant is a bijection, so each rank gets a unique, random-looking
    // key.
    return prefixed
        ? String.format("product-%08x", rank * 0x9E3779B9)
        : String.format("%016x", rank * 0x9E3779B97F4A7C15L);
  }
}
