package org.tallyring.shardserver.ownership.term;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.ownership.term.RangeHarness.batch;

import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceRestored;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.WhenFull;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.memory.HeapMonitor;
import org.tallyring.shardserver.memory.InFlightBudget;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.memory.StateReservation;
import org.tallyring.shardserver.ownership.meter.RangeState;

/** Tests admission when there is no memory for new keys, or the heap is exhausted. */
final class FullMemoryTest {

  private static final int A = 1;
  private static final int B = 2;
  private static final long HEAP = 100L << 20;

  private int collections;
  private final HeapMonitor heap = new HeapMonitor(HEAP, HEAP, () -> collections++, () -> 0);
  private final StateMemory memory = new StateMemory(heap);
  private final RangeHarness harness = new RangeHarness();
  private final Object other = new Object();
  private final RangeHandle range = open();

  private RangeHandle open() {
    harness.memory = memory;
    return harness.open();
  }

  private void fill() {
    memory.hold(other, new StateSize(HEAP / 2, 0));
  }

  @Test
  void countsExistingKeysAndRejectsNewOnesPerRow() {
    harness.submit(range, A, batch(1, "known"));
    harness.settle();
    fill();
    harness.answers.clear();

    harness.submit(range, A, batch(2, "known", "new", "known", "newer"));
    harness.settle();
    RecordStreamResponse refusal = harness.answers.get(0);
    assertThat(harness.takeAnswers()).containsExactly("2:TOO_MANY_KEYS");
    assertThat(refusal.getInvalidRowsList()).containsExactly(1, 3);
    assertThat(refusal.getError().getCode()).isEqualTo(Code.RESOURCE_EXHAUSTED.value());
    assertThat(refusal.getError().getMessage())
        .startsWith("rows[1].key: cannot add a new key")
        .contains("-Xmx");
    assertThat(harness.count(range, "known")).isEqualTo(1);

    // The rejected batch has not consumed its sequence.
    harness.submit(range, A, batch(2, "known", "known"));
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("2:APPLIED");
    assertThat(harness.count(range, "known")).isEqualTo(3);
    assertThat(harness.count(range, "new")).isZero();
  }

  @Test
  void aKeyAdmittedBeforeTheShortageExistsForLaterBatches() {
    harness.submit(range, A, batch(1, "first"));
    fill();
    harness.submit(range, B, batch(1, "first"));
    assertThat(harness.takeAnswers()).isEmpty();

    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("1:APPLIED", "1:APPLIED");
    assertThat(harness.count(range, "first")).isEqualTo(2);
  }

  @Test
  void acceptsNewKeysAgainWhenMemoryIsFree() {
    fill();
    harness.submit(range, A, batch(1, "new"));
    memory.release(other);
    harness.submit(range, A, batch(1, "new"));
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("1:TOO_MANY_KEYS", "1:APPLIED");
  }

  @Test
  void anExhaustedHeapRejectsWritesAndRequestsOneGc() {
    harness.submit(range, A, batch(1, "known"));
    harness.settle();
    harness.answers.clear();
    heap.collected(HEAP);

    harness.submit(range, A, batch(2, "known"));
    harness.submit(range, A, batch(2, "known"));
    assertThat(harness.takeAnswers()).containsExactly("2:OVERLOADED", "2:OVERLOADED");
    assertThat(collections).isEqualTo(1);

    heap.collected(HEAP / 2);
    harness.submit(range, A, batch(2, "known"));
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("2:APPLIED");
    assertThat(harness.count(range, "known")).isEqualTo(2);
  }

  @Test
  void eventIdsExpireWhileWritesAreRejected() {
    RecordBatch.Builder identified = batch(1, "known").toBuilder();
    identified.setEventIds(ByteString.copyFromUtf8("id")).addEventIdLengths(2);
    harness.submit(range, A, identified.build());
    harness.settle();
    heap.collected(HEAP);

    harness.submit(range, A, batch(2, "known"));
    harness.settle();
    assertThat(harness.ask(range, this::remembersEventIds)).isTrue();

    harness.now += Duration.ofDays(2).toMillis();
    harness.submit(range, A, batch(2, "known"));
    harness.settle();
    assertThat(harness.ask(range, this::remembersEventIds)).isFalse();
    assertThat(harness.takeAnswers()).containsExactly("1:APPLIED", "2:OVERLOADED", "2:OVERLOADED");
    assertThat(harness.count(range, "known")).isEqualTo(1);
    assertThat(harness.<Long>ask(range, engine -> engine.reads().watermarkMillis(RangeHarness.UID)))
        .as("the newest event")
        .isLessThan(harness.now - Duration.ofDays(1).toMillis());
  }

  private static NamespaceDefinition.Builder shop() {
    return RangeHarness.NAMESPACE.toBuilder().setRevision(1);
  }

  private static RecordBatch.Builder keys(String prefix, int count) {
    return batch(0, IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new))
        .toBuilder();
  }

  /** Sends a batch outside a producer session, and returns its outcome and message. */
  private String send(NamespaceDefinition.Builder namespace, RecordBatch.Builder batch) {
    return send(namespace, 0, batch);
  }

  private String send(
      NamespaceDefinition.Builder namespace, int session, RecordBatch.Builder batch) {
    harness.submit(
        range, session, batch.setNamespace(namespace.getName()).build(), namespace.build());
    harness.settle();
    String message = harness.answers.get(0).getError().getMessage();
    return (harness.takeAnswers().get(0).substring(2) + " " + message).strip();
  }

  private void maintainAfter(Duration time) {
    harness.now += time.toMillis();
    range.term().maintain();
    harness.settle();
  }

  private long stateBytes() {
    return Objects.requireNonNull(
        harness.<Long>ask(range, engine -> engine.stats().size().bytes()));
  }

  /** Lets a larger range take the budget, and a part of the reserve of 13% of the heap. */
  private void fillReserve(double fraction) {
    maintainAfter(Duration.ZERO);
    memory.hold(
        other,
        new StateSize((long) (memory.limitBytes() + fraction * 0.13 * HEAP - stateBytes()) / 2, 0));
  }

  @Test
  void restrictsTheLargestNamespaceInStepsWhileASmallOneAddsKeys() {
    NamespaceDefinition.Builder small = shop().setUid(8).setName("small");
    RecordBatch.Builder request = Batches.ofRequest(keys("k", 1).setSequence(1), 5);
    send(shop(), keys("k", 40_000));

    fillReserve(0.1);
    assertThat(send(shop(), keys("new", 1)))
        .startsWith("TOO_MANY_KEYS")
        .contains("Namespace shop uses the most, mainly for keys. Delete keys");
    assertThat(send(shop(), Marks.blind(keys("new", 1).build()).toBuilder()))
        .startsWith("TOO_MANY_KEYS")
        .doesNotContain("mainly");
    assertThat(send(shop(), A, request)).isEqualTo("APPLIED");

    fillReserve(0.5);
    assertThat(send(shop(), A, request)).isEqualTo("DUPLICATE");
    assertThat(send(shop(), B, request)).startsWith("OVERLOADED");
    RecordBatch.Builder fromSource = keys("k", 1).addSourceIndexes(0).addPositionOffsets(1);
    fromSource.addSourcePartsBuilder().setSource("files").setPart("a");
    assertThat(send(shop(), fromSource)).startsWith("OVERLOADED");
    assertThat(send(shop(), keys("k", 1))).isEqualTo("APPLIED");

    fillReserve(0.8);
    assertThat(send(shop(), keys("k", 1))).startsWith("OVERLOADED");
    assertThat(send(small, keys("new", 10))).isEqualTo("APPLIED");

    fillReserve(1.1);
    assertThat(send(small, keys("newer", 1))).startsWith("TOO_MANY_KEYS").doesNotContain("shop");
    assertThat(send(small, keys("new", 10))).isEqualTo("APPLIED");
  }

  @Test
  void batchesInFlightAreChargedBeforeTheyAreApplied() {
    fillReserve(-0.1);
    for (int i = 0; i < 20; i++) {
      harness.submit(range, 0, keys(i + "-", 10_000).build());
    }
    harness.settle();

    assertThat(harness.takeAnswers())
        .hasSize(20)
        .startsWith("0:APPLIED")
        .endsWith("0:TOO_MANY_KEYS");
    assertThat(stateBytes()).isLessThan(3 << 20);
  }

  @Test
  void maxMemoryRejectsNewKeysUntilItIsRaised() {
    NamespaceDefinition.Builder limited = shop();
    limited.getLimitsBuilder().setMaxMemory(1 << 20);
    for (int i = 0; i < 50; i++) {
      harness.submit(range, 0, keys(i + "-", 1_000).build(), limited.build());
    }
    harness.settle();
    assertThat(harness.takeAnswers()).endsWith("0:NAMESPACE_FULL");
    assertThat(stateBytes()).isBetween(1L << 20, 5L << 18);
    assertThat(send(limited, keys("new", 1))).contains("mainly for keys", "raise max_memory");
    assertThat(send(limited, keys("0-", 1))).isEqualTo("APPLIED");

    limited.setRevision(2).getLimitsBuilder().setMaxMemory(2 << 20);
    assertThat(send(limited, keys("new", 1))).isEqualTo("APPLIED");

    harness
        .quotas
        .of(RangeHarness.UID)
        .setPeerUsage(harness.quotas.of(RangeHarness.UID).use().build());
    assertThat(send(limited, keys("newer", 1))).startsWith("NAMESPACE_FULL");
  }

  @Test
  void theRemedySaysThatEventIdsRetainDeletedKeys() {
    NamespaceDefinition.Builder limited = shop();
    limited.getLimitsBuilder().setMaxMemory(1 << 20);
    send(limited, keys("k", 30_000));
    assertThat(send(limited, keys("new", 1))).contains("Delete keys").doesNotContain("horizon");

    send(limited, keys("k", 1).addEventIdLengths(1).setEventIds(ByteString.copyFromUtf8("a")));
    maintainAfter(Duration.ofSeconds(10));

    assertThat(send(limited, keys("new", 1))).contains("Delete keys", "event id horizon");
  }

  @Test
  void eventIdsDoNotCountAgainstMaxMemoryAndAreFlushedUnderPressure() {
    NamespaceDefinition.Builder limited = shop();
    limited.getLimitsBuilder().setMaxMemory(1 << 18);
    for (int i = 0; i < 20; i++) {
      RecordBatch.Builder identified = keys("k", 1_000);
      for (int row = 0; row < 1_000; row++) {
        identified
            .addEventIdLengths(2)
            .setEventIds(identified.getEventIds().concat(ByteString.copyFromUtf8("" + (10 + i))));
      }
      assertThat(send(limited, identified)).isEqualTo("APPLIED");
    }
    maintainAfter(Duration.ofSeconds(10));
    assertThat(send(limited, keys("new", 1))).isEqualTo("APPLIED");
    assertThat(stateBytes()).isGreaterThan(1 << 19);

    fillReserve(-0.1);
    maintainAfter(Duration.ofSeconds(10));

    assertThat(stateBytes()).isLessThan(1 << 18);
  }

  /** The larger heap that a shortage advises has no pressure, but must be needed only once. */
  @Test
  void anIdleRangeFlushesTheSketchesOfFormat4WithoutPressure() {
    harness.journals.allowFormat(4);
    NamespaceDefinition.Builder sketched = shop();
    sketched.getMetricsBuilder(0).getHeavyHittersBuilder().setMaxMapSize(4_096);
    for (int hour = 0; hour < 20; hour++) {
      maintainAfter(Duration.ofHours(1));
      assertThat(send(sketched, keys("k", 2_000))).isEqualTo("APPLIED");
    }
    long before = stateBytes();
    assertThat(before).isGreaterThan(memory.headBytes());
    assertThat(memory.isUnderPressure()).isFalse();

    harness.journals.allowFormat(StorageFormat.LATEST);
    maintainAfter(Duration.ofSeconds(10));
    maintainAfter(Duration.ofSeconds(10));

    assertThat(stateBytes()).isLessThan(before / 4);
  }

  @Test
  void hitsExpireByTheEventTimeOfRejectedBatchesAndNotByTheClock() {
    NamespaceDefinition.Builder sliding = shop();
    sliding.getMetricsBuilder(0).getSlidingWindowBuilder().setHorizonMillis(60_000);
    send(sliding, keys("k", 20_000));
    fillReserve(0.3);

    for (int i = 0; i < 2; i++) {
      maintainAfter(Duration.ofMinutes(10));
      assertThat(send(sliding, keys("k", 1).setBaseTimeMillis(RangeHarness.NOON)))
          .startsWith("OVERLOADED")
          .contains("hits of metric clicks");
    }
    maintainAfter(Duration.ofSeconds(10));
    assertThat(send(sliding, keys("k", 1))).startsWith("OVERLOADED");
    maintainAfter(Duration.ofSeconds(10));

    assertThat(send(sliding, keys("k", 1))).isEqualTo("APPLIED");
    assertThat(harness.count(range, "k0")).isEqualTo(2);
  }

  @Test
  void idleKeysExpireAlthoughAllNewOnesAreRejected() {
    NamespaceDefinition.Builder expiring = shop().setKeyTtlMillis(Duration.ofDays(1).toMillis());
    send(expiring, keys("k", 1_000));
    fillReserve(0.1);
    maintainAfter(Duration.ofDays(3));

    assertThat(send(expiring, keys("new", 1_000))).startsWith("TOO_MANY_KEYS");
    assertThat(send(expiring, keys("new", 1_000))).isEqualTo("APPLIED");
    assertThat(send(expiring, keys("newer", 1))).startsWith("TOO_MANY_KEYS");
    assertThat(harness.count(range, "k0")).isZero();
  }

  private static RecordBatch.Builder onDay(int day, String... keys) {
    return batch(0, keys).toBuilder()
        .setBaseTimeMillis(RangeHarness.NOON + Duration.ofDays(day - 10L).toMillis());
  }

  @Test
  void theKeysOfRejectedBatchesDoNotExpire() {
    NamespaceDefinition.Builder expiring = shop().setKeyTtlMillis(Duration.ofDays(1).toMillis());
    expiring.getLimitsBuilder().setMaxMemory(1_000);
    send(expiring, onDay(0, "live", "idle").addDeltas(100).addDeltas(1));
    for (int day = 1; day <= 2; day++) {
      maintainAfter(Duration.ofSeconds(10));
      // Only the first rejection of a second advances the watermark.
      assertThat(send(expiring, onDay(day, "new"))).startsWith("NAMESPACE_BUSY");
      assertThat(send(expiring, onDay(day, "live"))).startsWith("NAMESPACE_BUSY");
    }

    expiring.setRevision(2).clearLimits();
    send(expiring, onDay(1, "live"));
    send(expiring, onDay(2, "live"));

    assertThat(harness.count(range, "live")).isEqualTo(102);
    assertThat(harness.count(range, "idle")).isZero();
    var _ = range.term().release();
    harness.settle();
    assertThat(harness.count(harness.open(), "live")).isEqualTo(102);
  }

  @Test
  void aKeyNextToARejectedRowIsJournaledOnceADay() {
    NamespaceDefinition.Builder expiring = shop().setKeyTtlMillis(Duration.ofDays(1).toMillis());
    send(expiring, onDay(0, "live", "other"));
    fillReserve(0.1);
    long entries = harness.entries();

    for (int attempt = 0; attempt < 4; attempt++) {
      harness.submit(range, 0, onDay(1, "live", "new").build(), expiring.build());
      if (attempt % 2 == 1) {
        harness.settle();
      }
    }

    assertThat(harness.takeAnswers()).containsOnly("0:TOO_MANY_KEYS");
    assertThat(harness.entries() - entries).isEqualTo(1);
    assertThat(send(expiring, onDay(2, "other"))).isEqualTo("APPLIED");
    assertThat(harness.count(range, "live")).isEqualTo(1);
  }

  private static RecordBatch.Builder acquire(String key) {
    return Batches.ofRequest(batch(1, key).toBuilder(), 5)
        .clearBaseTimeMillis()
        .addDeltas(0)
        .addValues(1)
        .addQuotas(Quota.newBuilder().setMaximum(2).setLastMillis(60_000))
        .addQuotaIndexes(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLimiterDecidesForItsKeysUpToTwiceMaxMemory(boolean sliding) {
    NamespaceDefinition.Builder limiter = shop();
    if (sliding) {
      limiter.getMetricsBuilder(0).getSlidingWindowBuilder().setHorizonMillis(60_000);
    } else {
      limiter.getMetricsBuilder(0).getFixedWindowBuilder().setHorizonMillis(60_000);
    }
    limiter.getLimitsBuilder().setMaxMemory(HEAP);
    send(limiter, keys("k", 1_000));
    maintainAfter(Duration.ofSeconds(10));
    long used = harness.quotas.of(RangeHarness.UID).memory();

    limiter.setRevision(2).getLimitsBuilder().setMaxMemory(used * 2 / 3);
    assertThat(send(limiter, 1, acquire("k0"))).isEqualTo("APPLIED");
    assertThat(send(limiter, 2, acquire("k0"))).isEqualTo("APPLIED");
    assertThat(harness.count(range, "k0")).as("the second call is denied").isEqualTo(2);
    assertThat(send(limiter, keys("k", 1).addDeltas(-1))).isEqualTo("APPLIED");
    assertThat(send(limiter, keys("k", 1))).startsWith(sliding ? "NAMESPACE_BUSY" : "APPLIED");
    assertThat(send(limiter, 3, acquire("new"))).startsWith("NAMESPACE_FULL");
    assertThat(send(limiter, 4, acquire("\n").setRejectionIsFinal(true))).startsWith("BAD_KEY");

    limiter.setRevision(3).getLimitsBuilder().setMaxMemory(used / 3);
    assertThat(send(limiter, 5, acquire("k0"))).startsWith("NAMESPACE_BUSY");
  }

  @Test
  void requestIdsExpireWithoutAnyWrite() {
    for (int id = 1; id <= 3_000; id++) {
      send(shop(), id, Batches.ofRequest(keys("k", 1).setSequence(1), id));
    }
    fillReserve(0.001);
    maintainAfter(Duration.ofMinutes(59));
    long before = memory.usedBytes();
    assertThat(send(shop(), 1, Batches.ofRequest(keys("k", 1).setSequence(1), 1)))
        .isEqualTo("DUPLICATE");

    for (int minute = 0; minute < 5; minute++) {
      maintainAfter(Duration.ofMinutes(1));
    }

    assertThat(memory.usedBytes()).isLessThan(before - 3_000 * 16);
  }

  @Test
  void aRangeThatHasShrunkRestartsInTheMemoryThatIsLeft() {
    for (int i = 0; i < 4; i++) {
      send(shop(), keys(i + "-", 40_000));
    }
    maintainAfter(Duration.ofSeconds(1));
    JournalEntry.Builder deletion = JournalEntry.newBuilder();
    deletion.getNamespaceDeletedBuilder().setNamespaceUid(RangeHarness.UID);
    var _ = range.append(deletion.build(), engine -> true);
    harness.settle();
    memory.hold(other, new StateSize(memory.limitBytes() + HEAP / 10, 0));
    maintainAfter(Duration.ofSeconds(20));
    var unusedRelease = range.term().release();
    harness.settle();

    assertThat(harness.open().state()).isEqualTo(RangeState.SERVING);
  }

  @Test
  void theAdvisedHeapHoldsTheRangesWithAYoungGeneration() {
    StateMemory small = withEightRanges(128L << 20);
    Matcher advice = Pattern.compile("-Xmx([0-9]+)m").matcher(small.warning().orElseThrow());
    assertThat(advice.find()).isTrue();

    assertThat(withEightRanges(Long.parseLong(advice.group(1)) << 20).warning()).isEmpty();
  }

  private static StateMemory withEightRanges(long heapBytes) {
    StateMemory serial =
        new StateMemory(new HeapMonitor(heapBytes / 3 * 2, heapBytes, () -> {}, () -> 0));
    IntStream.range(0, 8)
        .forEach(id -> new StateReservation(serial, "shard-1", id).reserve(12 << 20));
    return serial;
  }

  private boolean remembersEventIds(RangeEngine engine) {
    return engine.clockEntry(harness.now, 0) != null;
  }

  @Test
  void rejectsARestoreWhileNewKeysAreRejected() {
    fill();
    CompletableFuture<Long> restored =
        range.append(
            JournalEntry.newBuilder()
                .setNamespaceRestored(NamespaceRestored.newBuilder().setNamespaceUid(9))
                .build(),
            engine -> engine.stats().keys());
    assertThat(restored)
        .isCompletedExceptionally()
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .havingCause()
        .satisfies(cause ->
            assertThat(Errors.reasonOf(cause)).isEqualTo(ErrorReason.ERROR_REASON_TOO_MANY_KEYS));
    assertThat(harness.entries()).isZero();
  }

  @Test
  void batchesInFlightUseTheMemoryThatCountsLeave() {
    InFlightBudget ofOne = new InFlightBudget(HEAP, memory);
    InFlightBudget ofAnother = new InFlightBudget(HEAP, memory);
    int bytes = (int) HEAP / 32;
    assertThat(ofOne.tryTake(bytes, bytes)).isTrue();
    assertThat(ofAnother.tryTake(bytes, bytes)).isTrue();
    ofAnother.giveBack(bytes);

    fill();
    assertThat(ofAnother.tryTake(1, 1)).isFalse();
    ofOne.giveBack(bytes);
    assertThat(ofAnother.tryTake(bytes, bytes)).isTrue();
  }

  @Test
  void snapshotsWaitWhileTooManyBytesAwaitStorage() {
    SnapshotThrottle turns = new SnapshotThrottle(Runnable::run, () -> 0, memory);
    CompletableFuture<Void> stored = new CompletableFuture<>();
    turns.store(List.of(new byte[(int) HEAP / 32]), chunks -> stored);
    assertThat(turns.take()).isFalse();
    stored.complete(null);
    assertThat(turns.take()).isTrue();
  }

  @Test
  void shardsOfAProcessTakeConcurrentSnapshotsOnlyIfTheyFitInTheUnusedBudget() {
    SnapshotThrottle one = new SnapshotThrottle(Runnable::run, () -> 0, memory);
    SnapshotThrottle another = new SnapshotThrottle(Runnable::run, () -> 0, memory);
    memory.hold(other, new StateSize(memory.limitBytes() / 4, 0));
    assertThat(one.take()).isTrue();
    assertThat(another.take()).isTrue();
    another.pass();

    memory.hold(other, new StateSize(memory.limitBytes() * 2 / 5, 0));
    assertThat(another.take()).isFalse();
    one.write(() -> new RangeEngine(0).snapshots().capture(1 << 20)).join();
    assertThat(another.take()).as("serialized, but not stored").isFalse();
    assertThat(one.take()).as("serialized, but not stored").isFalse();
    one.finish();
    assertThat(another.take()).isTrue();
  }

  @Test
  void aRangeThatDoesNotFitStaysClosedAndReportsTheRequiredHeap() {
    assertThat(memory.warning()).isEmpty();
    assertThat(harness.newRange().term().reserve(HEAP)).isFalse();
    assertThat(memory.warning().orElseThrow())
        .startsWith("1 ranges are closed")
        .contains("-Xmx422m or more");

    memory.notWanted("shard-1", RangeHarness.RANGE);
    assertThat(memory.warning()).isEmpty();
    assertThat(harness.newRange().term().reserve(HEAP / 4)).isTrue();
  }

  @Test
  void whenFullSwapsOnlyIfEvictionsCannotMakeRoom() {
    NamespaceDefinition.Builder tenant = shop();
    tenant.getMetricsBuilder(0).setWhenFull(WhenFull.WHEN_FULL_HEAVY_HITTERS);
    for (int uid = 1; uid <= 30; uid++) {
      assertThat(send(tenant.setUid(uid).setName("t" + uid), keys("k", 8_000)))
          .as("tenant %d", uid)
          .isEqualTo("APPLIED");
      maintainAfter(Duration.ofSeconds(1));
      assertThat(send(tenant, keys("more", 1))).as("tenant %d", uid).isEqualTo("APPLIED");
    }
    assertThat(memory.usedBytes()).isGreaterThan(memory.limitBytes() / 100 * 80);

    fill();
    assertThat(send(tenant, keys("new", 1))).contains("heavy_hitters");
  }
}
