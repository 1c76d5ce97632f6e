package org.tallyring.shardserver.ownership.term;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.Coordination.Epochs;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.engine.EngineReads;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.environment.SystemEnvironment;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.shardserver.memory.HeapMonitor;
import org.tallyring.shardserver.memory.InFlightBudget;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.intake.ReadLease;
import org.tallyring.shardserver.ownership.intake.ReadLeases;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.quota.Quotas;
import org.tallyring.testkit.ManualScheduler;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * A single-range ring with a manual loop, acknowledgements and clock: {@link #loop} runs submitted
 * tasks, {@link #acks} acknowledges appends one by one, and {@link #settle} runs both until idle.
 */
public final class RangeHarness {

  public static final int RANGE = 0;
  public static final long UID = 7;

  /**
   * Its revision is no newer than that of a range without definitions, so only batches are
   * journaled.
   */
  public static final NamespaceDefinition NAMESPACE =
      NamespaceDefinition.newBuilder()
          .setName("shop")
          .setUid(UID)
          .setRevision(EngineReads.UNDEFINED)
          .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
          .build();

  /** 2024-02-29T12:00:00Z. */
  public static final long NOON = 1_709_208_000_000L;

  public final InMemoryRangeStore store = new InMemoryRangeStore();
  public final ManualScheduler acks = new ManualScheduler();
  public final ManualScheduler loop = new ManualScheduler();

  /** Rebuilds ranges; the loop by default. */
  public ManualScheduler replayer = loop;

  public final InMemoryJournals journals = new InMemoryJournals(store, acks);

  /** The responses in arrival order. */
  public final List<RecordStreamResponse> answers = new ArrayList<>();

  public final MockClock meterTime = new MockClock();
  public final SimpleMeterRegistry registry =
      new SimpleMeterRegistry(SimpleConfig.DEFAULT, meterTime);
  public final ShardMeters meters = new ShardMeters(registry, "shard-1");
  public final List<RangeHandle> lost = new ArrayList<>();
  public RangeSettings settings = RangeSettings.DEFAULT;
  public StateMemory memory = newMemory();
  SnapshotThrottle snapshotThrottle = new SnapshotThrottle(Runnable::run, () -> 0, memory);
  public InFlightBudget budget = new InFlightBudget(Long.MAX_VALUE, memory);

  public Optional<DiskShortage> shortage = Optional.empty();
  public long nanos;
  public final Quotas quotas = new Quotas(() -> nanos, 1);
  final ChangeNotifier notifier = new ChangeNotifier(() -> nanos, new ManualScheduler());
  public long now = NOON;
  public ShardClock clock = ShardClock.trusting(() -> Instant.ofEpochMilli(now));
  public ReadLeases leases = timelessLeases(store);

  /** Leases that never expire once they are proven, and for which no takeover waits. */
  public static ReadLeases timelessLeases(InMemoryRangeStore store) {
    return new ReadLeases(
        () -> 0,
        InstantSource.fixed(Instant.EPOCH),
        (task, delay) -> task.run(),
        () -> CompletableFuture.completedFuture(epochs(store)),
        rangeId -> 0);
  }

  /** The epochs as they are at each lookup. */
  public static Epochs epochs(InMemoryRangeStore store) {
    return rangeId -> CompletableFuture.completedFuture(store.record(rangeId).getEpoch());
  }

  /** A lease for a write path that is tested without queries. */
  public static ReadLease unusedLease() {
    return new ReadLease(
        timelessLeases(new InMemoryRangeStore()), RANGE, 1, CompletableFuture::new);
  }

  /** A shared budget would shrink with each range that an earlier test has left open. */
  private static StateMemory newMemory() {
    return new StateMemory(new HeapMonitor(1L << 30, 1L << 30, () -> {}, () -> 0));
  }

  public ShardContext context(String shardId) {
    return new ShardContext(
        shardId,
        new RangeTable(1),
        settings,
        new SystemEnvironment(clock, memory, _ -> {}),
        meters,
        leases,
        notifier,
        () -> shortage);
  }

  public RangeHandle newRange() {
    return new RangeHandle(
        RANGE,
        context("shard-1"),
        new RangeExecutors(loop, replayer, snapshotThrottle),
        new WriteBudgets(budget, quotas),
        lost::add);
  }

  /** The range on a shard of its own, which does all its work on one executor. */
  public static RangeHandle newRange(
      String shardId, long snapshotBytes, InstantSource clock, Executor loop, ReadLeases leases) {
    Environment environment =
        new SystemEnvironment(ShardClock.trusting(clock), newMemory(), _ -> {});
    return new RangeHandle(
        RANGE,
        new ShardContext(
            shardId,
            new RangeTable(1),
            new RangeSettings(snapshotBytes, Long.MAX_VALUE, Long.MAX_VALUE),
            environment,
            new ShardMeters(new SimpleMeterRegistry(), shardId),
            leases),
        new RangeExecutors(
            loop, loop, new SnapshotThrottle(Runnable::run, () -> 0, environment.memory())),
        new WriteBudgets(
            new InFlightBudget(Long.MAX_VALUE, environment.memory()), new Quotas(() -> 0, 1)),
        lost -> {});
  }

  /** The range, serving. */
  public RangeHandle open() {
    RangeHandle range = newRange();
    range.term().open(journals, List.of());
    loop.runAll();
    return range;
  }

  /** Submits a batch and runs the loop, without acknowledging the append. */
  public void submit(RangeHandle range, int session, RecordBatch batch) {
    submit(range, session, batch, NAMESPACE);
  }

  /** The same, under another definition. */
  public void submit(
      RangeHandle range, int session, RecordBatch batch, NamespaceDefinition namespace) {
    range.submit(
        new Submission(session(session), ReceivedBatch.of(batch), namespace, answers::add));
    loop.runAll();
  }

  /** Acknowledges one append. */
  public void acknowledgeOne() {
    acks.runOne();
    loop.runAll();
  }

  public void settle() {
    loop.runAll();
    while (!acks.isIdle()) {
      acknowledgeOne();
    }
  }

  public int entries() {
    return journals.entryCount(RANGE);
  }

  /** Removes and returns the responses as {@code sequence:OUTCOME} or {@code sequence:REASON}. */
  public List<String> takeAnswers() {
    List<String> words = answers.stream().map(RangeHarness::word).toList();
    answers.clear();
    return words;
  }

  private static String word(RecordStreamResponse answer) {
    String word = answer.getOutcome().name().substring("OUTCOME_".length());
    if (answer.getOutcome() == Outcome.OUTCOME_REFUSED) {
      word = Errors.reasonOf(answer.getError()).name().substring("ERROR_REASON_".length());
    }
    return answer.getSequence() + ":" + word;
  }

  /** The all-time count of a key; null if the range does not serve. */
  public @Nullable Long count(RangeHandle range, String key) {
    return ask(range, engine -> count(engine, key));
  }

  public <T> @Nullable T ask(RangeHandle range, Function<RangeEngine, T> question) {
    CompletableFuture<@Nullable T> answer = range.read(question);
    loop.runAll();
    assertThat(answer).isDone();
    return answer.join();
  }

  public static long count(RangeEngine engine, String key) {
    return engine
        .reads()
        .count(
            UID,
            "clicks",
            Interval.window(WindowLevel.ALL, 0),
            ByteString.copyFromUtf8(key).toByteArray());
  }

  public static ByteString session(int number) {
    return number == 0
        ? ByteString.EMPTY
        : ByteString.copyFrom(ByteBuffer.allocate(16).putInt(number).array());
  }

  /** A batch that adds 1 to each key. */
  public static RecordBatch batch(long sequence, String... keys) {
    RecordBatch.Builder batch = empty(sequence);
    ByteString.Output bytes = ByteString.newOutput();
    for (String key : keys) {
      ByteString utf8 = ByteString.copyFromUtf8(key);
      bytes.write(utf8.toByteArray(), 0, utf8.size());
      batch.addKeyLengths(utf8.size());
    }
    return batch.setKeys(bytes.toByteString()).build();
  }

  /** A batch with a row for each delta, all of one key. */
  public static RecordBatch deltas(long sequence, String key, long... deltas) {
    RecordBatch.Builder batch = empty(sequence);
    ByteString utf8 = ByteString.copyFromUtf8(key);
    ByteString keys = ByteString.EMPTY;
    for (long delta : deltas) {
      keys = keys.concat(utf8);
      batch.addKeyLengths(utf8.size()).addDeltas(delta);
    }
    return batch.setKeys(keys).build();
  }

  /** A batch of about the given size. */
  public static RecordBatch large(long sequence, int bytes) {
    String[] keys = new String[bytes / 500];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = String.format("%0498d", i);
    }
    return batch(sequence, keys);
  }

  private static RecordBatch.Builder empty(long sequence) {
    return RecordBatch.newBuilder()
        .setNamespace(NAMESPACE.getName())
        .setRangeId(RANGE)
        .setSequence(sequence)
        .addMetrics("clicks");
  }
}
