package org.tallyring.shardserver.ownership;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.ownership.term.RangeHarness.RANGE;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.engine.snapshot.StateDifferences;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalReplay;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.memory.HeapMonitor;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.ErasureSchedule;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.testkit.ManualScheduler;
import org.tallyring.testkit.Tier;

/** The standby of a range that its owner flushes after a few batches. */
final class StandbysTest {

  private static final String OWNER = "shard-1";
  private static final String STANDBY = "shard-2";
  private static final int RANGES = 32;
  private static final long HEAP = 1L << 30;
  private static final int CHUNK_BYTES = 1 << 20;

  private final RangeHarness harness = new RangeHarness();
  private final HeapMonitor heap = new HeapMonitor(HEAP, HEAP, () -> {}, () -> 0);
  private final StateMemory memory = new StateMemory(heap);
  private final ManualScheduler scheduler = new ManualScheduler.Direct();
  private final Object otherRanges = new Object();
  private final ObservedJournals journals = new ObservedJournals();
  private final Set<Integer> recovering = new HashSet<>();
  private final Standbys standbys;
  private RangeHandle owner;

  /** Records what the standby reads and caches. */
  private final class ObservedJournals implements RangeJournals, HistoryStore {
    final Set<Long> cached = new HashSet<>();
    int loads;
    int polls;
    int replayed;
    int mostConcurrentReads;
    CompletableFuture<Void> pollGate = CompletableFuture.completedFuture(null);

    @Override
    public JournalFollower follow(
        int rangeId, String shard, JournalReplay replay, Executor executor) {
      loads++;
      JournalFollower follower = harness.journals.follow(rangeId, shard, replay, executor);
      return Reflection.newProxy(
          JournalFollower.class,
          (proxy, method, arguments) -> {
            if (!method.getName().equals("advance")) {
              return method.invoke(follower, arguments);
            }
            polls++;
            return pollGate
                .thenCompose(open -> follower.advance())
                .whenComplete((entries, failure) -> count(entries));
          });
    }

    private void count(@Nullable Long entries) {
      replayed += entries == null ? 0 : Math.toIntExact(entries);
    }

    @Override
    public HistoryStore history() {
      return this;
    }

    @Override
    public byte[] read(long file, long offset, int length) {
      cached.add(file);
      return harness.journals.history().read(file, offset, length);
    }

    @Override
    public <T> void readEach(List<T> items, Consumer<T> read) {
      mostConcurrentReads = Math.max(mostConcurrentReads, items.size());
      items.forEach(read);
    }

    @Override
    public void evict(Set<Long> files) {
      cached.removeAll(files);
    }

    @Override
    public CompletableFuture<RangeJournal> open(
        int rangeId, String shard, JournalReplay replay, Executor executor) {
      throw new UnsupportedOperationException("open");
    }

    @Override
    public CompletableFuture<StoredJournal> stored(int rangeId) {
      throw new UnsupportedOperationException("stored");
    }

    @Override
    public void close() {}
  }

  StandbysTest() {
    harness.memory = memory;
    harness.settings = new RangeSettings(400, Long.MAX_VALUE, Long.MAX_VALUE, 4_096);
    standbys =
        new Standbys(
            harness.context(STANDBY),
            journals,
            rangeId -> harness.newRange(),
            recovering::contains,
            harness.loop,
            scheduler);
    owner = harness.open();
  }

  private RangeRecord record() {
    return harness.store.record(RANGE);
  }

  private ClusterView view(String... members) {
    TreeMap<String, Member> live = new TreeMap<>();
    for (String id : members) {
      live.put(id, Member.newBuilder().setId(id).setStorageFormat(StorageFormat.LATEST).build());
    }
    return ClusterView.of(
        ClusterConfig.newBuilder().setRangeCount(1).build(),
        live,
        List.of(),
        new Versioned<>(0, AssignmentTarget.newBuilder().addOwners(OWNER).build()),
        List.of(record()),
        new TreeMap<>());
  }

  private void reconcile() throws InterruptedException {
    standbys.reconcile(view(OWNER, STANDBY));
    settle();
  }

  private void settle() throws InterruptedException {
    harness.settle();
    while (!scheduler.isIdle()) {
      scheduler.take().task().run();
      harness.settle();
    }
  }

  private void retry() throws InterruptedException {
    harness.now += Standby.RETRY_MILLIS;
    standbys.maintain();
    settle();
  }

  private void write(int key, int id) {
    ByteString bytes = ByteString.copyFromUtf8("id-" + id);
    harness.submit(
        owner,
        0,
        RangeHarness.batch(0, "key-" + key).toBuilder()
            .setEventIds(bytes)
            .addEventIdLengths(bytes.size())
            .build());
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("0:APPLIED");
  }

  private void writeIds(int first, int last) {
    IntStream.rangeClosed(first, last).forEach(id -> write(0, id));
  }

  private void delete(int key) {
    KeysDeleted.Builder keys =
        KeysDeleted.newBuilder()
            .setNamespaceUid(RangeHarness.UID)
            .addKeys(ByteString.copyFromUtf8("key-" + key))
            .setAcceptedAtMillis(harness.now);
    var _ = owner.append(JournalEntry.newBuilder().setKeysDeleted(keys).build(), engine -> true);
    harness.settle();
  }

  private int gauge(String state) {
    return (int)
        harness.registry.get("tallyring.standby.ranges").tag("state", state).gauge().value();
  }

  private void useMemory(int percentOfLimit) {
    // The largest state counts twice.
    memory.hold(otherRanges, new StateSize(memory.limitBytes() / 200 * percentOfLimit, 0));
  }

  @Test
  void aTakeoverGivesTheStateOfAColdOpen() throws InterruptedException {
    Random random = new Random(57);
    Set<String> outcomes = new HashSet<>();
    for (int round = 0; round < 60; round++) {
      work(random, 10);
      retry();
      reconcile();
      RangeRecord seen = record();
      if (random.nextInt(8) == 0) {
        useMemory(95);
        useMemory(0);
      }
      // The views of this work never arrive, so the standby can fall behind by many snapshots.
      work(random, 1 << random.nextInt(6));
      if (random.nextBoolean()) {
        retry();
      }
      outcomes.add(failOver(seen));
    }

    assertThat(outcomes)
        .containsExactlyInAnyOrder("current", "behind", "too far behind", "evicted");
  }

  private void work(Random random, int steps) {
    for (int step = 0; step < steps; step++) {
      harness.now += random.nextInt(300_000);
      if (random.nextInt(12) == 0) {
        delete(random.nextInt(8));
      } else {
        write(random.nextInt(8), random.nextInt(60));
      }
      owner.term().maintain();
      harness.settle();
    }
  }

  /** Makes the standby the owner if it can serve, and otherwise a range that was opened cold. */
  private String failOver(RangeRecord seen) {
    boolean current = record().getSnapshot().equals(seen.getSnapshot());
    var unusedRelease = owner.term().release();
    harness.settle();
    owner = harness.open();
    RangeHandle standby = standbys.take(RANGE, seen).orElse(null);
    if (standby == null) {
      return "evicted";
    }
    List<byte[]> cold =
        Objects.requireNonNull(harness.ask(owner, engine -> engine.snapshots().write(CHUNK_BYTES)));
    unusedRelease = owner.term().release();
    assertThat(standby.term().reserve(0)).isTrue();
    assertThat(memory.standbyBytes()).isZero();
    var unusedTake = standby.term().take(Optional.empty());
    harness.settle();
    if (!current && standby.state() == RangeState.LOST) {
      owner = harness.open();
      return "too far behind";
    }
    owner = standby;
    assertThat(
            harness.<StateDifferences>ask(
                standby, engine -> engine.snapshots().differencesOf(cold, CHUNK_BYTES, 3)))
        .isEqualTo(StateDifferences.NONE);
    return current ? "current" : "behind";
  }

  @Test
  void loadsOncePerFlushAndCachesOnlyRetainedFiles() throws InterruptedException {
    reconcile();
    assertThat(journals.loads).as("without a snapshot").isOne();

    for (int round = 1; round <= 3; round++) {
      writeIds(round * 100, round * 100 + 60);
      reconcile();
      retry();
      reconcile();

      assertThat(journals.loads).isEqualTo(1 + round);
      assertThat(gauge("ready")).isOne();
      assertThat(journals.cached)
          .isNotEmpty()
          .containsAll(record().getSnapshot().getHistoryLedgerIdsList())
          .isSubsetOf(JournalLayout.historyFiles(record()));
    }

    standbys.reconcile(view(OWNER));
    settle();
    assertThat(journals.cached).isEmpty();
    assertThat(memory.standbyBytes()).isZero();
  }

  @Test
  void tailsTheJournal() throws InterruptedException {
    reconcile();
    int replayed = journals.replayed;
    write(0, 1);
    pass(Standby.MIN_POLL_MILLIS);
    assertThat(journals.replayed).isGreaterThan(replayed);
    assertThat(journals.loads).isOne();
    assertThat(memory.standbyBytes()).as("measured without a snapshot").isPositive();
  }

  @ParameterizedTest
  @ValueSource(ints = {16, 128})
  void anIdleShardPollsOneRangePerRoundAndAllAfterABurst(int ranges) throws InterruptedException {
    reopen(Long.MAX_VALUE, 1 << 30);
    standBy(ranges);

    journals.polls = 0;
    pass(20 * Standby.MIN_POLL_MILLIS);
    assertThat(journals.polls).isEqualTo(20);

    for (long bytes = 0; bytes < 2 * Standby.BYTES_PER_POLL; bytes += 500) {
      harness.submit(owner, 0, RangeHarness.batch(0, "k".repeat(500)));
    }
    harness.settle();
    journals.polls = 0;
    pass(2 * Standby.MIN_POLL_MILLIS);
    assertThat(journals.polls).isGreaterThanOrEqualTo(ranges);
  }

  @Test
  void pollsFollowTheTraffic() throws InterruptedException {
    reopen(Long.MAX_VALUE, 1 << 30);
    standBy(RANGES);
    pollsUnderLoad(32);
    int busy = pollsUnderLoad(32);
    pollsUnderLoad(8);

    // With four times as many ranges, each has 25% of the traffic.
    assertThat(4 * pollsUnderLoad(8)).isCloseTo(busy, within(4));
    assertThat(busy).isBetween(12, 20);
  }

  /** Writes a number of long keys every 5 s, 64 times, and returns the polls per range. */
  private int pollsUnderLoad(int keys) throws InterruptedException {
    int before = journals.polls;
    for (int step = 0; step < 64; step++) {
      for (int key = 0; key < keys; key++) {
        harness.submit(owner, 0, RangeHarness.batch(0, "k".repeat(500)));
      }
      harness.settle();
      pass(Standby.MIN_POLL_MILLIS);
    }
    return (journals.polls - before) / RANGES;
  }

  /** Loads standbys, which all follow the harness's only range. */
  private void standBy(int ranges) throws InterruptedException {
    standbys.reconcile(
        ClusterView.of(
            ClusterConfig.newBuilder().setRangeCount(ranges).build(),
            new TreeMap<>(view(OWNER, STANDBY).members()),
            List.of(),
            new Versioned<>(
                0, AssignmentTarget.newBuilder().addAllOwners(nCopies(ranges, OWNER)).build()),
            nCopies(ranges, record()),
            new TreeMap<>()));
    settle();
    assertThat(gauge("ready")).isEqualTo(ranges);
  }

  private void reopen(long snapshotBytes, long headBytes) {
    var _ = owner.term().release();
    harness.settle();
    harness.settings = new RangeSettings(snapshotBytes, Long.MAX_VALUE, Long.MAX_VALUE, headBytes);
    owner = harness.open();
  }

  /** Writes new ids, and returns the next unused one. */
  private int writeUntilSnapshot(int firstId) {
    SnapshotReference before = record().getSnapshot();
    int id = firstId;
    while (record().getSnapshot().equals(before)) {
      write(0, id++);
    }
    return id;
  }

  @Test
  void aSnapshotWithoutAFlushCausesNoLoad() throws InterruptedException {
    reopen(400, 1 << 30);
    reconcile();
    int id = 0;
    for (int snapshots = 0; snapshots < 5; snapshots++) {
      id = writeUntilSnapshot(id);
      reconcile();
    }

    assertThat(journals.loads).isOne();
    assertThat(failOver(record())).isEqualTo("current");
  }

  @Test
  void staysReadyWhileItsReplacementLoads() throws InterruptedException {
    reopen(Long.MAX_VALUE, 4_096);
    int id = writeUntilSnapshot(0);
    reconcile();
    journals.pollGate = new CompletableFuture<>();
    writeUntilSnapshot(id);
    reconcile();

    assertThat(journals.loads).isEqualTo(2);
    assertThat(failOver(record())).isEqualTo("current");
  }

  @Test
  void cachesTheFiltersOfAStateThatDoesNotFit() throws InterruptedException {
    writeIds(1, 60);
    useMemory(85);
    reconcile();

    assertThat(journals.loads).isZero();
    assertThat(journals.cached)
        .isNotEmpty()
        .isEqualTo(Set.copyOf(record().getSnapshot().getHistoryLedgerIdsList()));
  }

  @Test
  void aRangeWithoutASnapshotIsExpectedToBeAsLargeAsTheOthers() throws InterruptedException {
    useMemory(70);
    reconcile();
    retry();

    assertThat(journals.loads).isZero();
  }

  @Test
  void aReplayReadsTheIdsOfManyEntriesConcurrently() throws InterruptedException {
    writeIds(1, 60);
    writeUntilSnapshot(61);
    reopen(Long.MAX_VALUE, 1 << 30);
    writeIds(1, 30);
    reconcile();

    assertThat(journals.mostConcurrentReads).isEqualTo(30);
    assertThat(failOver(record())).isEqualTo("current");
  }

  @Test
  void aTakeoverWaitsForAPollInProgress() throws InterruptedException {
    reconcile();
    write(0, 1);
    journals.pollGate = new CompletableFuture<>();
    pass(Standby.MIN_POLL_MILLIS);
    long epoch = record().getEpoch();

    RangeHandle standby = standbys.take(RANGE, record()).orElseThrow();
    var _ = standby.term().take(Optional.empty());
    settle();
    assertThat(record().getEpoch()).isEqualTo(epoch);

    journals.pollGate.complete(null);
    settle();
    assertThat(standby.state()).isEqualTo(RangeState.SERVING);
    assertThat(harness.<Long>ask(standby, engine -> engine.stats().increments())).isOne();
  }

  @Test
  @Tag(Tier.EXTENDED)
  void aTakeoverFailsIfAPollNeverEnds() throws InterruptedException {
    reconcile();
    journals.pollGate = new CompletableFuture<>();
    pass(Standby.MIN_POLL_MILLIS);

    RangeHandle standby = standbys.take(RANGE, record()).orElseThrow();
    var _ = standby.term().take(Optional.empty());

    await()
        .pollInSameThread()
        .until(() -> {
          settle();
          return standby.state() == RangeState.LOST;
        });
  }

  private void pass(long millis) throws InterruptedException {
    for (long end = harness.now + millis; harness.now < end; ) {
      harness.now += Standby.MIN_POLL_MILLIS;
      standbys.maintain();
      settle();
    }
  }

  @Test
  void outlivesItsOwnerButNotAnErasure() throws InterruptedException {
    writeIds(1, 20);
    reconcile();
    standbys.reconcile(view(STANDBY));
    settle();
    assertThat(gauge("ready")).isOne();

    harness.now += 15_000;
    delete(0);
    standbys.reconcile(view(STANDBY));
    settle();
    assertThat(gauge("ready")).as("a deletion alone takes no snapshot").isOne();

    harness.now += ErasureSchedule.DELAY_MILLIS;
    for (int step = 0; step < 3; step++) {
      harness.now += 30_000;
      owner.term().maintain();
      harness.settle();
    }
    standbys.reconcile(view(STANDBY));
    settle();

    assertThat(memory.standbyBytes()).isZero();
    assertThat(gauge("pending")).as("no load starts during a failover").isOne();
  }

  @Test
  void yieldsMemoryAndReturnsWhenThereIsRoom() throws InterruptedException {
    writeIds(1, 20);
    long used = memory.usedBytes();
    reconcile();
    assertThat(memory.usedBytes()).isEqualTo(used);

    useMemory(85);
    assertThat(gauge("ready")).isOne();
    useMemory(95);
    assertThat(gauge("ready")).isZero();
    useMemory(85);
    retry();
    assertThat(gauge("ready")).isZero();
    useMemory(0);
    retry();
    assertThat(gauge("ready")).isOne();

    heap.collected(HEAP);
    retry();
    assertThat(memory.standbyBytes()).isZero();
    assertThat(memory.warning().orElseThrow()).doesNotContain("closed");
  }

  @Test
  void aFailedLoadIsRetriedLater() throws InterruptedException {
    writeIds(1, 20);
    harness.journals.historyFiles().setUnavailable(true);
    reconcile();
    harness.journals.historyFiles().setUnavailable(false);
    reconcile();
    assertThat(standbys.take(RANGE, record())).isEmpty();
    assertThat(harness.lost).isEmpty();

    retry();
    assertThat(gauge("ready")).isOne();
  }

  @Test
  void aRestartedShardRecoversItsOwnRangeFirst() throws InterruptedException {
    ClusterView restarted =
        ClusterView.of(
            ClusterConfig.newBuilder().setRangeCount(2).build(),
            new TreeMap<>(view(OWNER, STANDBY).members()),
            List.of(),
            new Versioned<>(
                0, AssignmentTarget.newBuilder().addOwners(OWNER).addOwners(STANDBY).build()),
            List.of(record(), record().toBuilder().setOwner(STANDBY).build()),
            new TreeMap<>());
    recovering.add(1);
    standbys.reconcile(restarted);
    settle();
    assertThat(journals.loads).isEqualTo(0);

    recovering.clear();
    standbys.maintain();
    settle();
    assertThat(journals.loads).isEqualTo(1);
  }
}
