package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.environment.SystemEnvironment;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.EntryBytes;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalHealth;
import org.tallyring.shardserver.journal.JournalReplay;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.HandOffResult;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.ownership.term.ShardContext;
import org.tallyring.testkit.ManualScheduler;
import org.tallyring.testkit.Waits;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/** Tests the reconciliation of held ranges with the assignment. */
final class ShardRangesTest {

  private static final String ME = "shard-1";
  private static final String OTHER = "shard-2";
  private static final String OUTDATED = "shard-3";

  private static final JournalReplay NOTHING =
      new JournalReplay() {
        @Override
        public void restore(List<byte[]> chunks) {}

        @Override
        public void replay(Position position, byte[] entry) {}
      };

  private final InMemoryRangeStore store = new InMemoryRangeStore();
  private final RangeJournals journals = new InMemoryJournals(store);
  private final FakeNamespaceStore namespaces = new FakeNamespaceStore();
  private final Environment environment =
      new SystemEnvironment(
          ShardClock.trusting(() -> Instant.ofEpochMilli(RangeHarness.NOON)),
          StateMemory.ofProcess(),
          _ -> {});
  private final RangeLoops loops = new RangeLoops("test", 2, environment);
  private final ManualScheduler scheduler = new ManualScheduler.Direct();

  private final FakeHandOffRequests requests = new FakeHandOffRequests();

  /** Those of the ranges made last. */
  private SimpleMeterRegistry registry = new SimpleMeterRegistry();

  private ShardMeters meters = new ShardMeters(registry, ME);

  private RangeSettings settings = RangeSettings.DEFAULT;

  @AfterEach
  void stopLoops() {
    loops.close();
  }

  private ShardRanges ranges(int count, RangeJournals from) {
    registry = new SimpleMeterRegistry();
    meters = new ShardMeters(registry, ME);
    return new ShardRanges(
        new ShardContext(
            ME,
            new RangeTable(count),
            settings,
            environment,
            meters,
            RangeHarness.timelessLeases(store)),
        from,
        requests,
        namespaces,
        loops,
        scheduler);
  }

  private ClusterView view(List<String> owners, NamespaceDefinition... definitions) {
    return view(owners, List.of(), definitions);
  }

  private ClusterView view(
      List<String> owners, List<String> members, NamespaceDefinition... definitions) {
    TreeMap<String, Member> live = new TreeMap<>();
    members.forEach(id ->
        live.put(
            id,
            Member.newBuilder()
                .setId(id)
                .setStorageFormat(id.equals(OUTDATED) ? 0 : StorageFormat.LATEST)
                .build()));
    List<RangeRecord> records = new ArrayList<>();
    for (int i = 0; i < owners.size(); i++) {
      records.add(store.record(i));
    }
    TreeMap<String, NamespaceDefinition> byName = new TreeMap<>();
    for (NamespaceDefinition definition : definitions) {
      byName.put(definition.getName(), definition);
    }
    return ClusterView.of(
        ClusterConfig.newBuilder().setRangeCount(owners.size()).build(),
        live,
        List.of(),
        new Versioned<>(0, AssignmentTarget.newBuilder().addAllOwners(owners).build()),
        records,
        byName);
  }

  private static void awaitState(RangeHandle range, RangeState state) {
    await().until(() -> range.state() == state);
  }

  private static RangeHandle serving(ShardRanges ranges, int rangeId) {
    RangeHandle range = ranges.find(rangeId).orElseThrow();
    awaitState(range, RangeState.SERVING);
    return range;
  }

  @Test
  void opensAssignedRangesAndReleasesTheRest() {
    ShardRanges ranges = ranges(4, journals);
    ranges.reconcile(view(List.of(ME, OTHER, ME, "")));
    RangeHandle first = serving(ranges, 0);
    RangeHandle third = serving(ranges, 2);
    assertThat(ranges.all()).containsExactlyInAnyOrder(first, third);

    ranges.reconcile(view(List.of(ME, ME, "", "")));
    serving(ranges, 1);
    awaitState(third, RangeState.RELEASED);
    assertThat(ranges.find(0)).containsSame(first);
    assertThat(ranges.find(2)).isEmpty();
  }

  @Test
  void aRangeTakenByAnotherIsReleasedAndOpenedAgainIfItStaysAssigned() {
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME)));
    RangeHandle first = serving(ranges, 0);
    new InMemoryJournals(store).open(0, OTHER, NOTHING, Runnable::run).join();

    ranges.reconcile(view(List.of(ME)));
    awaitState(first, RangeState.RELEASED);
    ranges.reconcile(view(List.of(ME)));
    assertThat(serving(ranges, 0).epoch()).isEqualTo(3);
  }

  @Test
  void aStaleViewDoesNotTakeARangeFromItsNewOwner() {
    ShardRanges ranges = ranges(1, journals);
    ClusterView stale = view(List.of(ME));
    journals.open(0, OTHER, NOTHING, Runnable::run).join();
    RangeRecord taken = store.record(0);

    ranges.reconcile(stale);
    await()
        .until(() -> ranges.all().stream().allMatch(range -> range.state() == RangeState.SERVING));
    assertThat(store.record(0)).isEqualTo(taken);

    ranges.reconcile(view(List.of(ME)));
    assertThat(serving(ranges, 0).epoch()).isEqualTo(2);
  }

  /** Fails until it is told to open. */
  private final class StubbornJournals implements RangeJournals {
    private volatile boolean open;
    Runnable bookiesAvailable = () -> {};

    @Override
    public void onBookiesAvailable(Runnable listener) {
      bookiesAvailable = listener;
    }

    @Override
    public CompletableFuture<RangeJournal> open(
        int rangeId, String owner, JournalReplay replay, Executor executor) {
      return (open ? journals : new ClosedJournals()).open(rangeId, owner, replay, executor);
    }

    @Override
    public CompletableFuture<StoredJournal> stored(int rangeId) {
      return journals.stored(rangeId);
    }

    @Override
    public JournalFollower follow(
        int rangeId, String owner, JournalReplay replay, Executor executor) {
      throw new UnsupportedOperationException("follow");
    }

    @Override
    public void close() {}
  }

  @Test
  void reopensALostRangeWithBackoff() throws InterruptedException {
    StubbornJournals stubborn = new StubbornJournals();
    ShardRanges ranges = ranges(1, stubborn);
    ranges.reconcile(view(List.of(ME)));
    List<Long> delays = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      ManualScheduler.Scheduled retry = scheduler.take();
      delays.add(retry.delayMillis());
      assertThat(ranges.find(0)).isEmpty();
      stubborn.open = i == 7;
      retry.task().run();
    }
    assertThat(delays).containsExactly(100L, 200L, 400L, 800L, 1600L, 3200L, 5000L, 5000L);

    RangeHandle range = serving(ranges, 0);
    // The delay is reset after the state is set, in the same task of the loop.
    range.status().join();
    stubborn.open = false;
    loseOnAppend(range);
    assertThat(scheduler.take().delayMillis()).isEqualTo(100);
  }

  @Test
  void returningBookiesEndTheBackoff() throws InterruptedException {
    StubbornJournals stubborn = new StubbornJournals();
    ShardRanges ranges = ranges(1, stubborn);
    ranges.reconcile(view(List.of(ME)));
    for (int i = 0; i < 6; i++) {
      scheduler.take().task().run();
    }
    assertThat(scheduler.take().delayMillis()).isEqualTo(5_000);

    stubborn.open = true;
    stubborn.bookiesAvailable.run();

    ManualScheduler.Scheduled retry = scheduler.take();
    assertThat(retry.delayMillis()).isEqualTo(100);
    retry.task().run();
    serving(ranges, 0);
  }

  @Test
  void viewsOpenALostRangeNoSoonerThanTheRetry() throws InterruptedException {
    StubbornJournals stubborn = new StubbornJournals();
    ShardRanges ranges = ranges(2, stubborn);
    ranges.reconcile(view(List.of(ME, "")));
    ManualScheduler.Scheduled retry = scheduler.take();
    stubborn.open = true;
    ranges.reconcile(view(List.of(ME, ME)));
    serving(ranges, 1);
    assertThat(ranges.find(0)).isEmpty();
    retry.task().run();

    serving(ranges, 0);
  }

  private void loseOnAppend(RangeHandle range) {
    ((InMemoryJournals) journals).failNextAppend(0, false);
    CompletableFuture<RecordStreamResponse> answer = new CompletableFuture<>();
    range.submit(
        new Submission(
            RangeHarness.session(1),
            ReceivedBatch.of(RangeHarness.batch(1, "x")),
            RangeHarness.NAMESPACE,
            answer::complete));
    assertThat(answer.join().getOutcome()).isEqualTo(Outcome.OUTCOME_IN_DOUBT);
  }

  @Test
  void closingReleasesEverythingAndOpensNothingMore() throws Exception {
    ShardRanges ranges = ranges(2, journals);
    ranges.reconcile(view(List.of(ME, ME)));
    RangeHandle range = serving(ranges, 0);
    serving(ranges, 1);
    ranges.close().get(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS);

    assertThat(range.state()).isEqualTo(RangeState.RELEASED);
    ranges.reconcile(view(List.of(ME, ME)));
    assertThat(ranges.all()).isEmpty();
    assertThat(scheduler.isIdle()).isTrue();
  }

  /** Opens on demand, on the calling thread. */
  private final class SlowJournals implements RangeJournals {
    private final CompletableFuture<Void> go = new CompletableFuture<>();
    private final CompletableFuture<RangeJournal> opened = new CompletableFuture<>();

    @Override
    public CompletableFuture<RangeJournal> open(
        int rangeId, String owner, JournalReplay replay, Executor executor) {
      return go.thenCompose(now -> journals.open(rangeId, owner, replay, executor))
          .whenComplete((journal, failure) -> opened.complete(journal));
    }

    boolean isClosed() {
      return opened.join().health().state() == JournalHealth.State.LOST;
    }

    @Override
    public CompletableFuture<StoredJournal> stored(int rangeId) {
      return journals.stored(rangeId);
    }

    @Override
    public JournalFollower follow(
        int rangeId, String owner, JournalReplay replay, Executor executor) {
      throw new UnsupportedOperationException("follow");
    }

    @Override
    public void close() {}
  }

  @Test
  void closingWaitsForTheJournalOfARangeThatIsBeingOpened() {
    SlowJournals slow = new SlowJournals();
    ShardRanges ranges = ranges(1, slow);
    ranges.reconcile(view(List.of(ME)));
    RangeHandle range = ranges.find(0).orElseThrow();
    CompletableFuture<Void> closed = ranges.close();
    awaitState(range, RangeState.RELEASED);
    assertThat(closed).isNotDone();

    slow.go.complete(null);
    assertThat(closed).succeedsWithin(Waits.TIMEOUT);
    assertThat(slow.isClosed()).isTrue();
  }

  @Test
  void closingWaitsForARangeThatWasTakenAwayWhileItWasBeingOpened() {
    SlowJournals slow = new SlowJournals();
    ShardRanges ranges = ranges(1, slow);
    ranges.reconcile(view(List.of(ME)));
    RangeHandle range = ranges.find(0).orElseThrow();
    ranges.reconcile(view(List.of(OTHER)));
    awaitState(range, RangeState.RELEASED);
    CompletableFuture<Void> closed = ranges.close();
    assertThat(closed).isNotDone();

    slow.go.complete(null);
    assertThat(closed).succeedsWithin(Waits.TIMEOUT);
    assertThat(slow.isClosed()).isTrue();
  }

  private RangeHandle withOneClick(ShardRanges ranges) {
    ranges.reconcile(view(List.of(ME), RangeHarness.NAMESPACE));
    RangeHandle range = serving(ranges, 0);
    record(range, "x");
    return range;
  }

  /** One click, in no session. */
  private static void record(RangeHandle range, String key) {
    record(range, key, RangeHarness.NAMESPACE);
  }

  private static void record(RangeHandle range, String key, NamespaceDefinition namespace) {
    CompletableFuture<RecordStreamResponse> answer = new CompletableFuture<>();
    range.submit(
        new Submission(
            RangeHarness.session(0),
            ReceivedBatch.of(RangeHarness.batch(0, key)),
            namespace,
            answer::complete));
    assertThat(answer.join().getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
  }

  /**
   * Reads the clicks after the loop's pending work: the first read lets an entry be appended, and
   * the second lets it be applied.
   */
  private static @Nullable Long clicks(RangeHandle range) {
    range.status().join();
    return range.read(engine -> RangeHarness.count(engine, "x")).join();
  }

  @Test
  void samplesTheUsageOfAllRangesPeriodically() throws InterruptedException {
    ShardRanges ranges = ranges(2, journals);
    new UsageSampler(ranges, meters, 0, scheduler).start();
    ranges.reconcile(view(List.of(ME, ME), RangeHarness.NAMESPACE));
    RangeHandle first = serving(ranges, 0);
    String key = keyOfRange(0, new RangeTable(2));
    serving(ranges, 1);
    assertThat(inState("serving")).isEqualTo(2);
    ManualScheduler.Scheduled round = scheduler.take();
    assertThat(round.delayMillis()).isEqualTo(10_000);
    record(first, key);
    assertThat(Scraped.values(meters, "tallyring.metric.hits")).isEmpty();
    round.task().run();

    ManualScheduler.Scheduled next = scheduler.take();
    assertThat(Scraped.values(meters, "tallyring.metric.hits")).containsExactly(1.0);
    assertThat(Scraped.values(meters, "tallyring.metric.keys")).containsExactly(1.0);
    record(first, key);
    ranges.reconcile(view(List.of("", ME), RangeHarness.NAMESPACE));
    awaitState(first, RangeState.RELEASED);
    next.task().run();

    scheduler.take();
    assertThat(Scraped.values(meters, "tallyring.metric.hits")).containsExactly(2.0);
    assertThat(Scraped.values(meters, "tallyring.metric.keys")).isEmpty();
    assertThat(inState("serving")).isEqualTo(1);
  }

  private static String keyOfRange(int rangeId, RangeTable table) {
    KeyHash hash = new KeyHash("shop");
    return IntStream.range(0, 1_000)
        .mapToObj(i -> "key-" + i)
        .filter(key -> table.rangeOf(hash.hash(key.getBytes(StandardCharsets.UTF_8))) == rangeId)
        .findFirst()
        .orElseThrow();
  }

  private double inState(String state) {
    return registry.get("tallyring.ranges").tags("shard", ME, "state", state).gauge().value();
  }

  @Test
  void aDeletedNamespaceLosesItsCounts() {
    ShardRanges ranges = ranges(1, journals);
    RangeHandle range = withOneClick(ranges);
    ranges.reconcile(view(List.of(ME)));

    assertThat(clicks(range)).isZero();
  }

  @Test
  void aNamespaceDeletedWhileARangeIsBeingOpenedLosesItsCounts() throws Exception {
    ShardRanges before = ranges(1, journals);
    withOneClick(before);
    before.close().get(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    SlowJournals slow = new SlowJournals();
    ShardRanges ranges = ranges(1, slow);
    ranges.reconcile(view(List.of(ME), RangeHarness.NAMESPACE));
    ranges.reconcile(view(List.of(ME)));
    slow.go.complete(null);

    RangeHandle range = serving(ranges, 0);
    await().until(() -> Long.valueOf(0).equals(clicks(range)));
  }

  @Test
  void aNamespaceDeletedWhileARangeWasUnservedLosesItsCounts() throws Exception {
    ShardRanges before = ranges(1, journals);
    withOneClick(before);
    before.close().get(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME)));

    RangeHandle range = serving(ranges, 0);
    await().until(() -> Long.valueOf(0).equals(clicks(range)));
  }

  @Test
  void aRangeThatIsOpenedKeepsTheCountsOfANamespaceThatTheStoreStillHas() throws Exception {
    ShardRanges before = ranges(1, journals);
    withOneClick(before);
    before.close().get(Waits.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    namespaces.stored.put("shop", RangeHarness.NAMESPACE);
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME)));

    RangeHandle range = serving(ranges, 0);
    await().until(() -> namespaces.reads.contains("shop"));
    assertThat(clicks(range)).isEqualTo(1);
  }

  @Test
  void aNamespaceMissingFromAViewOnlyKeepsItsCounts() {
    ShardRanges ranges = ranges(1, journals);
    RangeHandle range = withOneClick(ranges);
    namespaces.stored.put("shop", RangeHarness.NAMESPACE);
    ranges.reconcile(view(List.of(ME)));

    assertThat(namespaces.reads).containsExactly("shop");
    assertThat(clicks(range)).isEqualTo(1);
  }

  @Test
  void aNamespaceDeletedAndCreatedAgainIsAnotherOne() {
    ShardRanges ranges = ranges(1, journals);
    RangeHandle range = withOneClick(ranges);
    NamespaceDefinition again = RangeHarness.NAMESPACE.toBuilder().setUid(8).build();
    namespaces.stored.put("shop", again);
    ranges.reconcile(view(List.of(ME), again));

    assertThat(clicks(range)).isZero();
  }

  @Test
  void retainsCountsAndRetriesWhileTheStoreIsUnavailable() {
    ShardRanges ranges = ranges(1, journals);
    RangeHandle range = withOneClick(ranges);
    namespaces.unreachable = true;
    ranges.reconcile(view(List.of(ME)));
    assertThat(clicks(range)).isEqualTo(1);

    namespaces.unreachable = false;
    ranges.reconcile(view(List.of(ME)));
    assertThat(clicks(range)).isZero();
  }

  @Test
  void aDefinitionIsOfferedWhenItChangesAndOnceMoreForBatchesInFlight() {
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME)));
    RangeHandle range = serving(ranges, 0);
    range.namespaces().join();
    NamespaceDefinition newer = RangeHarness.NAMESPACE.toBuilder().setRevision(99).build();
    ranges.reconcile(view(List.of(ME), newer));
    NamespaceDefinition older = newer.toBuilder().setRevision(98).build();
    record(range, "x", older);

    ranges.reconcile(view(List.of(ME), newer));
    assertThat(definition(range)).isEqualTo(older);

    ranges.maintain();
    assertThat(definition(range)).isEqualTo(newer);
  }

  private static @Nullable NamespaceDefinition definition(RangeHandle range) {
    range.status().join();
    return range.read(engine -> engine.reads().definition(RangeHarness.NAMESPACE.getUid())).join();
  }

  private static final List<String> BOTH = List.of(ME, OTHER);

  /** The other shard serves the given number of ranges. */
  private List<RangeJournal> servedByOther(int count) {
    return IntStream.range(0, count)
        .mapToObj(rangeId -> journals.open(rangeId, OTHER, NOTHING, Runnable::run).join())
        .toList();
  }

  private static boolean writes(RangeJournal journal) {
    return journal.health().state() == JournalHealth.State.OK;
  }

  @Test
  void requestsAHandOffFromALiveOwner() throws InterruptedException {
    RangeJournal theirs = servedByOther(1).get(0);
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME), BOTH));
    FakeHandOffRequests.Asked asked = requests.take();

    assertThat(asked.owner()).isEqualTo(OTHER);
    assertThat(ranges.find(0)).isEmpty();
    assertThat(inState("following")).isEqualTo(1);
    assertThat(writes(theirs)).isTrue();
    theirs.close().join();
    asked.answer().complete(Optional.of(new HandOffResult(1, 0, 0)));

    await().until(() -> ranges.find(0).isPresent());
    assertThat(serving(ranges, 0).epoch()).isEqualTo(2);
    assertThat(inState("following")).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailoverOrHandOffStartsFromTheStandby(boolean ownerLives) throws InterruptedException {
    RangeJournal theirs = servedByOther(1).get(0);
    JournalEntry empty =
        JournalEntry.newBuilder().setBatches(AcceptedBatches.getDefaultInstance()).build();
    Position applied = theirs.append(EntryBytes.of(empty)).join();
    theirs.snapshot(applied, new RangeEngine(0).snapshots().write(1 << 20)).join();
    settings = new RangeSettings(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, 0, true);
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(OTHER), BOTH));
    scheduler.take().task().run();
    assertThat(writes(theirs)).isTrue();
    ClusterView reassigned = view(List.of(ME), ownerLives ? BOTH : List.of(ME));
    // A range that is opened without the standby would now fail to read its snapshot.
    ((InMemoryJournals) journals).tamperSnapshot(store, 0, chunk -> new byte[] {1});

    ranges.reconcile(reassigned);
    if (ownerLives) {
      requests.take().answer().complete(Optional.of(new HandOffResult(1, 0, 0)));
    }

    await().until(() -> ranges.find(0).isPresent());
    assertThat(serving(ranges, 0).epoch()).isEqualTo(2);
    ranges.close().join();
  }

  @Test
  void stopsFollowingARangeThatIsAssignedBack() throws InterruptedException {
    RangeJournal theirs = servedByOther(1).get(0);
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME), BOTH));
    FakeHandOffRequests.Asked asked = requests.take();
    ranges.reconcile(view(List.of(OTHER), BOTH));
    await().until(() -> inState("following") == 0);
    asked.answer().complete(Optional.empty());
    ranges.close().join();

    assertThat(ranges.find(0)).isEmpty();
    assertThat(writes(theirs)).isTrue();
    assertThat(store.record(0).getEpoch()).isEqualTo(1);
  }

  @Test
  void takesOverAFollowedRangeWhenItsOwnerLeaves() throws InterruptedException {
    RangeJournal theirs = servedByOther(1).get(0);
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME), BOTH));
    requests.take();
    ranges.reconcile(view(List.of(ME), List.of(ME)));

    await().until(() -> ranges.find(0).isPresent());
    assertThat(serving(ranges, 0).epoch()).isEqualTo(2);
    assertThat(writes(theirs)).isFalse();
  }

  @Test
  void runsOneHandOffAtATime() throws InterruptedException {
    servedByOther(4);
    ShardRanges ranges = ranges(4, journals);
    ranges.reconcile(view(List.of(ME, ME, ME, ME), BOTH));
    FakeHandOffRequests.Asked first = requests.take();
    assertThat(inState("following")).isEqualTo(1);
    first.answer().complete(Optional.empty());

    assertThat(requests.take().rangeId()).isEqualTo(1);
    assertThat(requests.isEmpty()).isTrue();
  }

  @Test
  void anUnwritableRangeWaitsForNoOtherHandOff() throws InterruptedException {
    servedByOther(4);
    ShardRanges ranges = ranges(4, journals);
    ClusterView view = view(List.of(ME, ME, ME, ME), BOTH);
    ranges.reconcile(view);
    assertThat(requests.take().rangeId()).isZero();
    TreeMap<String, Member> members = new TreeMap<>(view.members());
    members.computeIfPresent(
        OTHER, (id, member) -> member.toBuilder().addUnwritableRanges(2).build());

    ranges.reconcile(
        ClusterView.of(
            view.config(), members, List.of(), view.assignment(), view.ranges(), new TreeMap<>()));

    assertThat(inState("following")).isEqualTo(2);
    assertThat(requests.take().rangeId()).isEqualTo(2);
  }

  @Test
  void aFailedFollowerRestartsWhileTheOwnerKeepsServing() throws InterruptedException {
    RangeJournal theirs = servedByOther(1).get(0);
    RangeRecord whole = store.record(0);
    ShardRanges ranges = ranges(1, journals);
    store.tamper(
        0,
        record ->
            record.toBuilder()
                .setSegments(0, record.getSegments(0).toBuilder().setNumber(3))
                .build());
    ranges.reconcile(view(List.of(ME), BOTH));
    ManualScheduler.Scheduled retry = scheduler.take();
    assertThat(requests.isEmpty()).isTrue();

    store.tamper(0, record -> whole);
    retry.task().run();

    assertThat(requests.take().rangeId()).isZero();
    assertThat(writes(theirs)).isTrue();
  }

  @Test
  void noViewBeginsTheNextHandOffWhileProducersWaitForOne() throws InterruptedException {
    servedByOther(2);
    ShardRanges ranges = ranges(2, journals);
    ranges.reconcile(view(List.of(ME, ME), BOTH));
    FakeHandOffRequests.Asked first = requests.take();
    CompletableFuture<Void> replayersGoOn = new CompletableFuture<>();
    for (int i = 0; i < RangeLoops.MIN_REPLAY_THREADS; i++) {
      loops.replayer().execute(replayersGoOn::join);
    }
    first.answer().complete(Optional.empty());
    await().until(() -> inState("recovering") == 1);

    ranges.reconcile(view(List.of(ME, ME), BOTH));
    double following = inState("following");
    replayersGoOn.complete(null);

    assertThat(following).isZero();
    assertThat(requests.take().rangeId()).isEqualTo(1);
  }

  @Test
  void servesAReassignedRangeUntilTheTargetRequestsIt() {
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME), BOTH));
    RangeHandle range = serving(ranges, 0);
    assertThat(ranges.handOff(0, 1, OTHER)).isCompletedExceptionally();
    ranges.reconcile(view(List.of(OTHER), BOTH));
    range.status().join();
    assertThat(range.state()).isEqualTo(RangeState.SERVING);
    assertThat(ranges.handOff(0, 2, OTHER)).isCompletedExceptionally();
    assertThat(ranges.handOff(0, 1, "shard-3")).isCompletedExceptionally();
    record(range, "x");
    CompletableFuture<Optional<HandOffResult>> handedOff = ranges.handOff(0, 1, OTHER);

    assertThat(handedOff).succeedsWithin(Waits.TIMEOUT);
    assertThat(handedOff.join().map(HandOffResult::epoch)).contains(1L);
    assertThat(handedOff.join().map(HandOffResult::increments)).contains(1L);
    assertThat(range.state()).isEqualTo(RangeState.RELEASED);
    await().until(() -> ranges.handOff(0, 1, OTHER).join().isEmpty());
  }

  @Test
  void aJournalExpectsAFollowerWhileItsRangeIsAssignedToAnotherShard() {
    InMemoryJournals told = new InMemoryJournals(store);
    ShardRanges ranges = ranges(1, told);
    ranges.reconcile(view(List.of(ME), BOTH));
    serving(ranges, 0);

    ranges.reconcile(view(List.of(OTHER), BOTH));
    assertThat(told.expectsFollower(0)).isTrue();

    ranges.reconcile(view(List.of(ME), BOTH));
    assertThat(told.expectsFollower(0)).isFalse();
  }

  @Test
  void keepsServingARangeWhoseTargetDiesBeforeTheHandOff() {
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME), List.of(ME)));
    RangeHandle range = serving(ranges, 0);

    ranges.reconcile(view(List.of(OTHER), BOTH));
    ranges.reconcile(view(List.of(OTHER), List.of(ME)));
    assertThat(ranges.all()).containsExactly(range);

    ranges.reconcile(view(List.of(ME), List.of(ME)));
    assertThat(serving(ranges, 0).epoch()).isEqualTo(1);
  }

  @Test
  void aFencedRangeIsNotFencedBack() throws InterruptedException {
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME), BOTH));
    RangeHandle range = serving(ranges, 0);
    RangeJournal theirs = servedByOther(1).get(0);
    CompletableFuture<RecordStreamResponse> answer = new CompletableFuture<>();
    range.submit(
        new Submission(
            RangeHarness.session(1),
            ReceivedBatch.of(RangeHarness.batch(1, "x")),
            RangeHarness.NAMESPACE,
            answer::complete));
    assertThat(answer.join().getOutcome()).isEqualTo(Outcome.OUTCOME_IN_DOUBT);
    awaitState(range, RangeState.FENCED);
    assertThat(scheduler.take().delayMillis()).isEqualTo(1_000);
    ranges.reconcile(view(List.of(ME), BOTH));

    assertThat(requests.take().owner()).isEqualTo(OTHER);
    assertThat(writes(theirs)).isTrue();
  }

  /** A range with one click, whose next append failed, with or without an entry of a second one. */
  private RangeHandle withoutBookies(ShardRanges ranges, boolean isInJournal) {
    RangeHandle range = withOneClick(ranges);
    ((InMemoryJournals) journals).setWithoutBookies(true);
    ((InMemoryJournals) journals).failNextAppend(0, isInJournal);
    assertThat(send(range, 1).getOutcome()).isEqualTo(Outcome.OUTCOME_IN_DOUBT);
    awaitState(range, RangeState.LOST);
    return range;
  }

  private static RecordStreamResponse send(RangeHandle range, long sequence) {
    CompletableFuture<RecordStreamResponse> answer = new CompletableFuture<>();
    range.submit(
        new Submission(
            RangeHarness.session(1),
            ReceivedBatch.of(RangeHarness.batch(sequence, "x")),
            RangeHarness.NAMESPACE,
            answer::complete));
    return answer.join();
  }

  @Test
  void aRangeWithoutBookiesServesReadsUntilItIsWritableAgain() throws InterruptedException {
    ShardRanges ranges = ranges(1, journals);
    withoutBookies(ranges, true);
    for (long delay : new long[] {100, 200}) {
      RangeHandle waiting = ranges.find(0).orElseThrow();
      assertThat(clicks(waiting)).isEqualTo(1);
      assertThat(waiting.published(RankingFloors.NO_FLOORS, Set.of()).join()).isNotNull();
      assertThat(send(waiting, 2).getOutcome()).isEqualTo(Outcome.OUTCOME_REFUSED);
      assertThat(waiting.status().join()).isNull();
      ManualScheduler.Scheduled retry = scheduler.take();
      assertThat(retry.delayMillis()).isEqualTo(delay);
      retry.task().run();
      await().until(() -> ranges.find(0).orElseThrow().state() == RangeState.LOST);
    }
    assertThat(store.record(0).getServing()).isTrue();
    RangeHandle before = ranges.find(0).orElseThrow();
    ((InMemoryJournals) journals).setWithoutBookies(false);
    scheduler.take().task().run();

    RangeHandle again = serving(ranges, 0);
    assertThat(clicks(again)).isEqualTo(2);
    assertThat(clicks(before)).as("asked of the tenure before").isNull();
    assertThat(send(again, 1).getOutcome()).isEqualTo(Outcome.OUTCOME_DUPLICATE);
    assertThat(again.epoch()).isEqualTo(2);
  }

  @Test
  void releasesAReadOnlyRangeWhenItIsReassigned() throws InterruptedException {
    ShardRanges ranges = ranges(1, journals);
    RangeHandle range = withoutBookies(ranges, false);
    ranges.reconcile(view(List.of(OTHER), BOTH, RangeHarness.NAMESPACE));

    awaitState(range, RangeState.RELEASED);
    assertThat(ranges.find(0)).isEmpty();
    assertThat(clicks(range)).isNull();
    assertThat(ranges.handOff(0, 1, OTHER).join()).isEmpty();
    scheduler.take().task().run();
    assertThat(ranges.find(0)).isEmpty();
  }

  @Test
  void aReadOnlyRangeStopsServingAfterATakeover() throws InterruptedException {
    ShardRanges ranges = ranges(1, journals);
    withoutBookies(ranges, false);
    scheduler.take().task().run();
    RangeHandle waiting = ranges.find(0).orElseThrow();
    awaitState(waiting, RangeState.LOST);
    new InMemoryJournals(store).open(0, OTHER, NOTHING, Runnable::run).join();
    ranges.reconcile(view(List.of(ME), BOTH, RangeHarness.NAMESPACE));

    awaitState(waiting, RangeState.RELEASED);
    assertThat(clicks(waiting)).isNull();
  }

  @Test
  void keepsServingARangeThatIsAssignedToAnOutdatedShard() {
    ShardRanges ranges = ranges(1, journals);
    ranges.reconcile(view(List.of(ME)));
    RangeHandle range = serving(ranges, 0);
    ranges.reconcile(view(List.of(OUTDATED), List.of(ME, OUTDATED)));

    assertThat(ranges.handOff(0, range.epoch(), OUTDATED))
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withCauseInstanceOf(HandOffRefusedException.class);
    assertThat(range.state()).isEqualTo(RangeState.SERVING);
  }
}
