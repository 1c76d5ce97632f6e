package org.tallyring.benchmarks;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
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
import org.openjdk.jmh.annotations.Warmup;
import org.tallyring.benchmarks.engine.JournalEntries;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.IdentifiedRow;

/**
 * Measures the engine's per-row cost of deduplication: the same batches of 1,000 rows over 16,000
 * keys, without event ids and with 16-byte ids.
 *
 * <p>Journal time advances by one deduplication window per {@code liveIds} rows, so the table holds
 * that many live ids and each new id expires an old one. The results with new ids include
 * generating them; {@code makingIds} measures that overhead.
 *
 * <pre>
 * mvn -q -pl benchmarks -am -DskipTests package
 * java -jar benchmarks/target/benchmarks/benchmarks.jar EventIdBenchmark
 * </pre>
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 5, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(
    value = 1,
    jvmArgsAppend = {"-Xms2g", "-Xmx2g", "-XX:+UseParallelGC", "-XX:+UseTransparentHugePages"})
public class EventIdBenchmark {

  private static final int ROWS = 1_000;
  private static final int KEYS = 16_000;
  private static final int ID_BYTES = 16;
  private static final long START = 1_709_208_000_000L;
  private static final long HORIZON_MILLIS = 3_600_000;

  /** The number of ids in the deduplication window. */
  @Param({"150000", "2000000"})
  public int liveIds;

  private final Random random = new Random(1);
  private final RangeEngine engine = new RangeEngine(0);
  private final BatchColumns columns = new BatchColumns();
  private final byte[] ids = new byte[ROWS * ID_BYTES];
  private RecordBatch plain = RecordBatch.getDefaultInstance();
  private JournalEntry duplicates = JournalEntry.getDefaultInstance();
  private double nowMillis = START;

  /** Fills the table. */
  @Setup(Level.Trial)
  public void setUp() {
    RecordBatch.Builder batch =
        RecordBatch.newBuilder().setNamespace("default").addMetrics("clicks");
    batch.setBaseTimeMillis(START);
    StringBuilder keys = new StringBuilder();
    for (int row = 0; row < ROWS; row++) {
      keys.append(String.format("%016x", random.nextInt(KEYS) * 0x9E3779B97F4A7C15L));
      batch.addKeyLengths(16);
    }
    plain = batch.setKeys(ByteString.copyFromUtf8(keys.toString())).build();
    for (int i = 0; i < 2 * liveIds / ROWS; i++) {
      engine.apply(entryWithNewIds());
    }
    duplicates = entryWithNewIds();
    engine.apply(duplicates);
  }

  /** Applies a batch without ids. */
  @Benchmark
  @OperationsPerInvocation(ROWS)
  public long withoutIds() {
    engine.apply(entry(plain));
    return engine.stats().increments();
  }

  /** Applies a batch whose ids are all new. */
  @Benchmark
  @OperationsPerInvocation(ROWS)
  public long newIds() {
    engine.apply(entryWithNewIds());
    return engine.stats().increments();
  }

  /** Applies a batch whose ids are all duplicates. */
  @Benchmark
  @OperationsPerInvocation(ROWS)
  public long repeatedIds() {
    engine.apply(duplicates);
    return engine.stats().increments();
  }

  /** Checks for event id conflicts, as admission does, with no batch in flight. */
  @Benchmark
  @OperationsPerInvocation(ROWS)
  public int admission() throws InvalidProtocolBufferException {
    int conflicts = 0;
    AcceptedBatch accepted = duplicates.getBatches().getBatches(0);
    columns.read(accepted.getBatch());
    for (IdentifiedRow row : IdentifiedRow.of(columns)) {
      conflicts += engine.dryRun().conflicts(1, row, accepted.getAcceptedAtMillis(), null) ? 1 : 0;
    }
    return conflicts;
  }

  /** Only builds a batch with new ids, as a baseline. */
  @Benchmark
  @OperationsPerInvocation(ROWS)
  public JournalEntry makingIds() {
    return entryWithNewIds();
  }

  private JournalEntry entryWithNewIds() {
    random.nextBytes(ids);
    RecordBatch.Builder batch = plain.toBuilder().setEventIds(ByteString.copyFrom(ids));
    for (int row = 0; row < ROWS; row++) {
      batch.addEventIdLengths(ID_BYTES);
    }
    nowMillis += (double) HORIZON_MILLIS * ROWS / liveIds;
    return entry(batch.build());
  }

  private JournalEntry entry(RecordBatch batch) {
    return JournalEntries.of(batch.toByteString(), (long) nowMillis);
  }
}
