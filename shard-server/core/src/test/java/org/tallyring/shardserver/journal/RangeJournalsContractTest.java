package org.tallyring.shardserver.journal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SegmentHeader;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.proto.v1.HistoryFile;
import org.tallyring.shardserver.coordination.CoordinationFixture;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.coordination.inmemory.InjectedFault;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.inmemory.StoredBytes;
import org.tallyring.testkit.Seed;

/** The contract of every {@link RangeJournals} implementation. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class RangeJournalsContractTest {

  public static final int ROLL_BYTES = 4 << 10;

  private static final AtomicInteger RANGES = new AtomicInteger();

  public final InMemoryRangeStore store = new InMemoryRangeStore();
  private final ExecutorService loop = Executors.newSingleThreadExecutor();

  /** Journals as one process sees them, with segments of {@link #ROLL_BYTES} if it rolls at all. */
  public abstract RangeJournals journals();

  /** How many of the last entries a follower may not see yet. */
  public long mostBehind() {
    return 1;
  }

  /** The same journals as another process sees them. */
  public abstract RangeJournals othersJournals();

  /** The archive that belongs to {@link #journals}. */
  public abstract SnapshotArchive archive();

  /** Runs an action on the journals of a new cluster, which has assigned no ledger id yet. */
  public abstract <T> T inNewCluster(Function<RangeJournals, T> action) throws Exception;

  @AfterAll
  void stopLoop() {
    loop.shutdownNow();
  }

  public static int newRange() {
    return RANGES.incrementAndGet();
  }

  public RangeJournal open(RangeJournals journals, int range, JournalReplay replay) {
    return get(journals.open(range, "shard-1", replay, loop));
  }

  public RangeJournal open(int range) {
    return open(journals(), range, new RecordingReplay());
  }

  public List<String> reopened(int range) {
    RecordingReplay replay = new RecordingReplay();
    open(othersJournals(), range, replay);
    return replay.state;
  }

  public static Position append(RangeJournal journal, String entry) {
    return get(journal.append(new StoredBytes(entry.getBytes(UTF_8))));
  }

  public static List<String> appendMany(RangeJournal journal, String prefix, int count) {
    List<String> entries = new ArrayList<>();
    List<CompletableFuture<Position>> appends = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      entries.add(prefix + i);
      appends.add(journal.append(new StoredBytes(entries.get(i).getBytes(UTF_8))));
    }
    appends.forEach(CoordinationFixture::get);
    return entries;
  }

  @Test
  void replaysAcknowledgedEntriesInOrder() {
    int range = newRange();
    List<String> entries = appendMany(open(range), "entry-", 500);

    assertThat(reopened(range)).isEqualTo(entries);
  }

  @Test
  void aTakeoverReportsTheFenceAndWaitsForConsent() {
    int range = newRange();
    RangeJournal old = open(range);
    appendMany(old, "entry-", 50);
    CompletableFuture<Long> fenced = new CompletableFuture<>();
    CompletableFuture<Void> consent = new CompletableFuture<>();
    JournalReplay replay =
        new JournalReplay() {
          @Override
          public void restore(List<byte[]> chunks) {}

          @Override
          public void replay(Position position, byte[] entry) {}

          @Override
          public CompletableFuture<Void> fenced(long epoch) {
            fenced.complete(epoch);
            return consent;
          }
        };

    CompletableFuture<RangeJournal> taken = othersJournals().open(range, "shard-2", replay, loop);

    assertThat(get(fenced)).isEqualTo(old.epoch() + 1);
    assertThatThrownBy(() -> append(old, "late")).isInstanceOf(JournalLostException.class);
    assertThat(store.record(range).getServing()).isFalse();
    consent.complete(null);
    get(taken);
    assertThat(store.record(range).getServing()).isTrue();
  }

  @Test
  void aFreshRangeHasNothingToReplay() {
    assertThat(reopened(newRange())).isEmpty();
  }

  @Test
  void positionsIncreaseAndMatchOnReplay() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<Position> appended = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      appended.add(append(journal, "entry-" + i));
    }
    get(journal.close());
    RecordingReplay replay = new RecordingReplay();
    open(othersJournals(), range, replay);

    assertThat(appended).isSorted().doesNotHaveDuplicates();
    assertThat(replay.replayed).isEqualTo(appended);
  }

  @Test
  void openIncrementsTheEpochAndRecordsTheOwner() {
    int range = newRange();
    RangeJournal first = open(range);
    RangeJournal second =
        get(othersJournals().open(range, "shard-2", new RecordingReplay(), Runnable::run));

    assertThat(first.epoch()).isEqualTo(1);
    assertThat(second.epoch()).isEqualTo(2);
    RangeRecord record = store.record(range);
    assertThat(record.getEpoch()).isEqualTo(2);
    assertThat(record.getOwner()).isEqualTo("shard-2");
    assertThat(record.getServing()).isTrue();
  }

  @Test
  void fencedOwnerCannotAppend() {
    int range = newRange();
    RangeJournal earlier = open(range);
    append(earlier, "before");
    open(othersJournals(), range, new RecordingReplay());

    for (int i = 0; i < 5; i++) {
      assertThatThrownBy(() -> append(earlier, "after")).isInstanceOf(JournalLostException.class);
    }
    assertThat(earlier.health().state()).isEqualTo(JournalHealth.State.LOST);
    assertThat(reopened(range)).containsExactly("before");
  }

  @Test
  void anEarlierOwnerCannotStoreASnapshot() {
    int range = newRange();
    RangeJournal earlier = open(range);
    Position position = append(earlier, "before");
    open(othersJournals(), range, new RecordingReplay());

    assertThatThrownBy(
            () -> get(earlier.snapshot(position, RecordingReplay.snapshotOf(List.of("wrong")))))
        .isInstanceOf(JournalLostException.class);
    assertThat(reopened(range)).containsExactly("before");
  }

  @Test
  void nothingAcknowledgedIsMissingWhenFencedInFlight() {
    long seed = Seed.get();
    Random random = new Random(seed);
    for (int round = 0; round < 10; round++) {
      int range = newRange();
      RangeJournal journal = open(range);
      List<String> sent = new ArrayList<>();
      List<CompletableFuture<Position>> appends = new ArrayList<>();
      int before = random.nextInt(300);
      int after = random.nextInt(300);
      CompletableFuture<RangeJournal> takeover = null;
      RecordingReplay replay = new RecordingReplay();
      for (int i = 0; i < before + after; i++) {
        if (i == before) {
          takeover = othersJournals().open(range, "shard-2", replay, loop);
        }
        sent.add("entry-" + i + "x".repeat(random.nextInt(100)));
        appends.add(journal.append(new StoredBytes(sent.get(i).getBytes(UTF_8))));
      }
      if (takeover == null) {
        takeover = othersJournals().open(range, "shard-2", replay, loop);
      }
      get(takeover);
      appends.forEach(append -> append.handle((done, failure) -> null).join());
      long acknowledged = appends.stream().filter(a -> !a.isCompletedExceptionally()).count();

      assertThat(replay.state)
          .as("seed %d, round %d", seed, round)
          .hasSizeGreaterThanOrEqualTo((int) acknowledged)
          .isEqualTo(sent.subList(0, replay.state.size()));
      assertThat(appends.subList(0, (int) acknowledged))
          .as("seed %d, round %d: after one failure all fail", seed, round)
          .noneMatch(CompletableFuture::isCompletedExceptionally);
    }
  }

  @Test
  void acknowledgesInAppendOrder() {
    RangeJournal journal = open(newRange());
    List<Integer> order = new ArrayList<>();
    List<CompletableFuture<?>> noted = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      int number = i;
      noted.add(journal.append(new StoredBytes(new byte[50])).thenRun(() -> order.add(number)));
    }
    noted.forEach(CoordinationFixture::get);

    assertThat(order).isSorted().hasSize(1000);
  }

  @Test
  void skipsEntriesCoveredByTheSnapshot() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<String> state = new ArrayList<>(appendMany(journal, "a", 20));
    Position upTo = append(journal, "last in the snapshot");
    state.add("last in the snapshot");
    get(journal.snapshot(upTo, RecordingReplay.snapshotOf(state)));
    long bytes = journal.bytesSinceSnapshot();
    state.addAll(appendMany(journal, "b", 3));

    RecordingReplay replay = new RecordingReplay();
    RangeJournal next = open(othersJournals(), range, replay);

    assertThat(replay.state).isEqualTo(state);
    assertThat(replay.restores).isEqualTo(1);
    assertThat(replay.replayed).hasSize(3).allMatch(position -> position.compareTo(upTo) > 0);
    assertThat(bytes).isZero();
    assertThat(next.bytesSinceSnapshot()).isBetween(6L, 100L);
  }

  @Test
  void retainsTwoSnapshotsAndDropsOlderData() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<String> state = new ArrayList<>();
    List<Long> ledgers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      store.record(range).getSegmentsList().forEach(segment -> ledgers.add(segment.getLedgerId()));
      state.addAll(appendMany(journal, i + "-" + "x".repeat(100), 100));
      Position upTo = append(journal, "mark");
      state.add("mark");
      get(journal.snapshot(upTo, RecordingReplay.snapshotOf(state)));
    }
    journal.close();
    journal = open(range);
    Position upTo = append(journal, "end");
    state.add("end");
    get(journal.snapshot(upTo, RecordingReplay.snapshotOf(state)));
    get(journal.snapshot(upTo, RecordingReplay.snapshotOf(state)));

    RangeRecord record = store.record(range);
    assertThat(record.getGarbageLedgerIdsList()).isEmpty();
    assertThat(record.hasSnapshot() && record.hasPreviousSnapshot()).isTrue();
    assertThat(record.getSegments(0).getNumber()).isEqualTo(upTo.segment());
    assertThat(record.getSegmentsList())
        .noneMatch(segment -> ledgers.contains(segment.getLedgerId()));
    assertThat(reopened(range)).isEqualTo(state);
  }

  @Test
  void aDamagedNewestSnapshotFallsBackToTheOneBefore() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<String> state = new ArrayList<>(appendMany(journal, "a", 10));
    get(journal.snapshot(append(journal, "a10"), RecordingReplay.snapshotOf(with(state, "a10"))));
    state.add("a10");
    state.addAll(appendMany(journal, "b", 10));
    get(journal.snapshot(append(journal, "b10"), RecordingReplay.snapshotOf(with(state, "b10"))));
    state.add("b10");
    state.addAll(appendMany(journal, "c", 10));
    long damaged = store.record(range).getSnapshot().getLedgerId();
    long good = store.record(range).getPreviousSnapshot().getLedgerId();
    store.tamper(range, RangeJournalsContractTest::withDamagedSnapshot);

    assertThat(reopened(range)).isEqualTo(state);
    assertThat(store.record(range).getSnapshot().getLedgerId()).isEqualTo(good);
    assertThat(store.record(range).hasPreviousSnapshot()).isFalse();
    assertThat(store.record(range).getSegmentsList())
        .noneMatch(segment -> segment.getLedgerId() == damaged);
    assertThat(reopened(range)).isEqualTo(state);
  }

  @Test
  void aDamagedOnlySnapshotFallsBackToTheWholeJournal() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<String> state = new ArrayList<>(appendMany(journal, "a", 10));
    get(journal.snapshot(append(journal, "a10"), RecordingReplay.snapshotOf(with(state, "a10"))));
    state.add("a10");
    store.tamper(range, RangeJournalsContractTest::withDamagedSnapshot);

    assertThat(reopened(range)).isEqualTo(state);
  }

  private static List<String> with(List<String> state, String entry) {
    List<String> more = new ArrayList<>(state);
    more.add(entry);
    return more;
  }

  private static RangeRecord withDamagedSnapshot(RangeRecord range) {
    RangeRecord.Builder changed = range.toBuilder();
    changed.getSnapshotBuilder().setCrc32C(range.getSnapshot().getCrc32C() + 1);
    return changed.build();
  }

  @Test
  void closingLosesNothingAndEndsTheJournal() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<CompletableFuture<Position>> appends = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      appends.add(journal.append(new StoredBytes(("entry-" + i).getBytes(UTF_8))));
    }
    get(journal.close());

    assertThat(appends).allMatch(append -> append.isDone() && !append.isCompletedExceptionally());
    assertThatThrownBy(() -> append(journal, "late")).isInstanceOf(JournalLostException.class);
    assertThat(reopened(range)).hasSize(100).endsWith("entry-99");
  }

  @Test
  void closingALostJournalDoesNothing() {
    int range = newRange();
    RangeJournal earlier = open(range);
    RangeJournal owner = open(othersJournals(), range, new RecordingReplay());
    assertThatThrownBy(() -> append(earlier, "x")).isInstanceOf(JournalLostException.class);
    get(earlier.close());
    append(owner, "y");

    assertThat(reopened(range)).containsExactly("y");
  }

  @Test
  void rejectsAnOversizedEntryAndStaysWritable() {
    int range = newRange();
    RangeJournal journal = open(range);
    byte[] large = new byte[journal.maxEntryBytes() + 1];

    assertThatThrownBy(() -> journal.append(new StoredBytes(large)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("expected: at most");
    append(journal, "small");
    assertThat(reopened(range)).containsExactly("small");
  }

  @Test
  void acceptsAnEntryOfMaximumSize() {
    int range = newRange();
    RangeJournal journal = open(range);
    append(journal, "x".repeat(journal.maxEntryBytes()));

    assertThat(reopened(range)).hasSize(1).first().asString().hasSize(journal.maxEntryBytes());
  }

  @Test
  void manySegmentsAndOwnersKeepTheOrder() {
    int range = newRange();
    List<String> entries = new ArrayList<>();
    for (int owner = 0; owner < 5; owner++) {
      RecordingReplay replay = new RecordingReplay();
      RangeJournal journal = open(owner % 2 == 0 ? journals() : othersJournals(), range, replay);
      assertThat(replay.state).isEqualTo(entries);
      entries.addAll(appendMany(journal, owner + "x".repeat(100) + "-", 300));
    }
    assertThat(reopened(range)).isEqualTo(entries);
  }

  @Test
  void openCanBeRetriedAfterAFailedReplay() {
    int range = newRange();
    List<String> entries = appendMany(open(range), "entry-", 5);
    JournalReplay failing =
        new JournalReplay() {
          @Override
          public void restore(List<byte[]> chunks) {}

          @Override
          public void replay(Position position, byte[] entry) {
            throw new IllegalStateException("cannot apply");
          }
        };

    assertThatThrownBy(() -> open(journals(), range, failing)).hasMessageContaining("cannot apply");
    assertThat(store.record(range).getServing()).isFalse();
    assertThat(reopened(range)).isEqualTo(entries);
  }

  @Test
  void concurrentOpensLeaveOneOwner() {
    int range = newRange();
    append(open(range), "first");
    List<CompletableFuture<RangeJournal>> opens = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      RangeJournals from = i % 2 == 0 ? journals() : othersJournals();
      opens.add(from.open(range, "shard-" + i, new RecordingReplay(), Runnable::run));
    }
    // Otherwise an append could succeed before a later open has claimed the range.
    opens.forEach(open -> get(open.handle((journal, failure) -> true)));
    int owners = 0;
    for (CompletableFuture<RangeJournal> open : opens) {
      try {
        append(get(open), "entry");
        owners++;
      } catch (JournalLostException expected) {
        assertThat(expected).hasMessageNotContaining("null");
      }
    }
    assertThat(owners).isEqualTo(1);
    assertThat(reopened(range)).containsExactly("first", "entry");
  }

  @Test
  void survivesALostRecordUpdateResponse() {
    for (InjectedFault mishap : InjectedFault.values()) {
      int range = newRange();
      RangeJournal journal = open(range);
      Position position = append(journal, "entry");
      store.failNext(mishap);
      get(journal.snapshot(position, RecordingReplay.snapshotOf(List.of("entry"))));
      append(journal, "later");

      assertThat(reopened(range)).as(mishap.name()).containsExactly("entry", "later");
    }
  }

  private static List<String> read(StoredJournal stored, Position after, Position upTo) {
    List<String> entries = new ArrayList<>();
    Position at = after;
    while (true) {
      List<StoredEntry> page = get(stored.after(at, upTo));
      if (page.isEmpty()) {
        return entries;
      }
      for (StoredEntry entry : page) {
        assertThat(entry.position()).isGreaterThan(at).isLessThanOrEqualTo(upTo);
        at = entry.position();
        if (at.entry() > 0) {
          entries.add(new String(entry.bytes(), UTF_8));
        }
      }
    }
  }

  @Test
  void readsToTheLastEntryWithoutFencingTheOwner() {
    int range = newRange();
    List<String> entries = appendMany(open(range), "a" + "x".repeat(100), 60);
    RangeJournal owner = open(range);
    entries.addAll(appendMany(owner, "b" + "x".repeat(100), 60));
    Position last = append(owner, "last");
    entries.add("last");
    get(owner.settle());

    try (StoredJournal stored = get(othersJournals().stored(range))) {
      assertThat(stored.beginning()).isEqualTo(Position.START);
      assertThat(stored.snapshots()).isEmpty();
      assertThat(read(stored, stored.beginning(), last)).isEqualTo(entries);
      append(owner, "later");
      assertThat(read(stored, stored.beginning(), last)).isEqualTo(entries);
      assertThat(get(stored.after(last, last))).isEmpty();
    }
    assertThat(owner.health().state()).isNotEqualTo(JournalHealth.State.LOST);
    assertThat(store.record(range).getEpoch()).isEqualTo(owner.epoch());
    entries.add("later");
    assertThat(reopened(range)).isEqualTo(entries);
  }

  @Test
  void readsOnlyTheRequestedPositions() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<Position> places = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      places.add(append(journal, "entry-" + i));
    }
    get(journal.settle());
    try (StoredJournal stored = get(journals().stored(range))) {
      assertThat(read(stored, places.get(10), places.get(12)))
          .containsExactly("entry-11", "entry-12");
      long segment = places.get(0).segment();
      List<StoredEntry> header =
          get(stored.after(new Position(segment, -1), new Position(segment, 0)));
      assertThat(header)
          .extracting(StoredEntry::position)
          .containsExactly(new Position(segment, 0));
    }
  }

  @Test
  void readsSnapshotsButNotTruncatedEntries() {
    int range = newRange();
    List<String> state = new ArrayList<>();
    List<Position> places = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      RangeJournal journal = open(range);
      places.add(append(journal, "mark-" + i));
      state.add("mark-" + i);
      get(journal.snapshot(places.get(i), RecordingReplay.snapshotOf(state)));
    }
    Position last = append(open(range), "end");

    try (StoredJournal stored = get(othersJournals().stored(range))) {
      assertThat(stored.snapshots()).containsExactly(places.get(2), places.get(1));
      assertThat(get(stored.snapshot(places.get(1))))
          .extracting(chunk -> new String(chunk, UTF_8))
          .containsExactly("mark-0", "mark-1");
      assertThat(read(stored, places.get(1), last)).containsExactly("mark-2", "end");
      assertThat(stored.beginning()).isGreaterThan(places.get(0)).isLessThan(places.get(1));
      assertThatThrownBy(() -> get(stored.after(Position.START, last)))
          .hasMessageContaining("no longer retained");
    }
  }

  @Test
  void sixtyFourRangesOpenAtOnce() {
    List<Integer> ranges = new ArrayList<>();
    List<CompletableFuture<RangeJournal>> opens = new ArrayList<>();
    for (int i = 0; i < 64; i++) {
      ranges.add(newRange());
      opens.add(journals().open(ranges.get(i), "shard-1", new RecordingReplay(), loop));
    }
    List<CompletableFuture<Position>> appends = new ArrayList<>();
    for (int i = 0; i < 64; i++) {
      appends.add(get(opens.get(i)).append(new StoredBytes(("range-" + i).getBytes(UTF_8))));
    }
    appends.forEach(CoordinationFixture::get);
    for (int i = 0; i < 64; i += 9) {
      assertThat(reopened(ranges.get(i))).containsExactly("range-" + i);
    }
  }

  /**
   * Appends sequentially, so that the bookies' last add confirmed covers all but the last entry.
   */
  private static List<String> appendEach(RangeJournal journal, String prefix, int count) {
    List<String> entries = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      entries.add(prefix + i);
      append(journal, prefix + i);
    }
    return entries;
  }

  private static void assertBegins(List<String> entries, List<String> beginning) {
    assertThat(beginning).isEqualTo(entries.subList(0, beginning.size()));
  }

  private JournalFollower follow(int range, JournalReplay replay) {
    return othersJournals().follow(range, "shard-2", replay, loop);
  }

  @Test
  void followerReplaysEachEntryOnceWithoutFencing() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<String> entries = appendEach(journal, "first-", 60);
    RecordingReplay replay = new RecordingReplay();
    JournalFollower follower = follow(range, replay);

    assertThat(get(follower.advance())).isBetween(60 - mostBehind(), 60L);
    assertBegins(entries, replay.state);
    entries.addAll(appendEach(journal, "second-", 60));
    get(follower.prepare());
    assertThat(get(follower.advance())).isBetween(60 - mostBehind(), 60 + mostBehind());
    entries.addAll(appendEach(journal, "third-", 3));
    get(journal.close());
    RangeJournal taken = get(follower.takeHandedOff());

    assertThat(replay.state).isEqualTo(entries);
    assertThat(taken.epoch()).isEqualTo(2);
    assertThat(store.record(range).getServing()).isTrue();
    append(taken, "next");
    entries.add("next");
    assertThat(reopened(range)).isEqualTo(entries);
  }

  @Test
  void followerTakesOverFromAnActiveOwner() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<String> entries = appendEach(journal, "entry-", 5);
    RecordingReplay replay = new RecordingReplay();
    JournalFollower follower = follow(range, replay);
    get(follower.advance());
    get(follower.take());

    assertThat(replay.state).isEqualTo(entries);
    assertThatThrownBy(() -> append(journal, "late"))
        .isInstanceOfSatisfying(
            JournalLostException.class, lost -> assertThat(lost.isFenced()).isTrue());
    assertThat(reopened(range)).isEqualTo(entries);
  }

  @Test
  void aFollowerPassesThroughSegmentsAndLeavesTheOwnersSnapshots() {
    int range = newRange();
    RangeJournal journal = open(range);
    RecordingReplay replay = new RecordingReplay();
    JournalFollower follower = follow(range, replay);
    List<String> entries = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      entries.addAll(appendEach(journal, i + "-" + "x".repeat(200), 10));
      if (i == 6) {
        Position upTo = append(journal, "mark");
        entries.add("mark");
        get(journal.snapshot(upTo, RecordingReplay.snapshotOf(entries)));
      }
      get(follower.advance());
      assertBegins(entries, replay.state);
    }
    assertThat(replay.state).hasSizeGreaterThan(entries.size() / 2);
    RangeRecord before = store.record(range);
    get(journal.close());
    get(follower.take());

    assertThat(replay.state).isEqualTo(entries);
    assertThat(replay.restores).isZero();
    assertThat(store.record(range).getSnapshot()).isEqualTo(before.getSnapshot());
    assertThat(reopened(range)).isEqualTo(entries);
  }

  @Test
  void followerReplaysOnlyEntriesAfterItsSnapshot() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<String> entries = appendEach(journal, "entry-", 20);
    Position upTo = append(journal, "mark");
    entries.add("mark");
    get(journal.snapshot(upTo, RecordingReplay.snapshotOf(entries)));
    entries.addAll(appendEach(journal, "after-", 5));
    RecordingReplay replay = new RecordingReplay();
    JournalFollower follower = follow(range, replay);

    assertThat(get(follower.advance())).isBetween(Math.max(0, 5 - mostBehind()), 5L);
    get(follower.take());
    assertThat(replay.restores).isEqualTo(1);
    assertThat(replay.state).isEqualTo(entries);
  }

  @Test
  void aTruncatedFollowerFailsAndAStoppedOneLeavesTheOwner() {
    int range = newRange();
    append(open(range), "first");
    JournalFollower follower = follow(range, new RecordingReplay());
    get(follower.advance());
    append(open(range), "missed");
    RangeJournal owner = open(range);
    snapshotNaming(owner, Set.of());
    snapshotNaming(owner, Set.of());

    get(follower.prepare());
    assertThatThrownBy(() -> get(follower.advance())).isInstanceOf(IllegalStateException.class);
    follower.stop();
    append(owner, "last");
    assertThat(reopened(range)).containsExactly("state", "last");
  }

  @Test
  void hintsOfAHandOffLoseNothing() {
    int range = newRange();
    RangeJournal journal = open(range);
    journal.expectFollower(true);
    append(journal, "followed");
    journal.expectClose();
    append(journal, "last");
    assertThat(journal.health().state()).isEqualTo(JournalHealth.State.OK);
    get(journal.close());

    assertThat(journal.health().state()).isEqualTo(JournalHealth.State.LOST);
    assertThat(reopened(range)).containsExactly("followed", "last");
  }

  @Test
  void theCallerMayReuseAnEntrysBytesAtOnce() {
    int range = newRange();
    byte[] entry = {'a'};
    CompletableFuture<Position> appended = open(range).append(new StoredBytes(entry));
    entry[0] = 'b';
    get(appended);

    assertThat(reopened(range)).containsExactly("a");
  }

  @Test
  void aTakeoverReportsItsEpochToTheReplayAndInTheSegmentHeader() throws Exception {
    int range = newRange();
    append(open(range), "first");
    List<String> calls = new CopyOnWriteArrayList<>();
    JournalReplay replay =
        new JournalReplay() {
          @Override
          public void claimed(long epoch) {
            calls.add("claimed " + epoch);
          }

          @Override
          public void restore(List<byte[]> chunks) {}

          @Override
          public void replay(Position position, byte[] entry) {
            calls.add("replay");
          }
        };
    RangeJournal journal = open(othersJournals(), range, replay);
    Position last = append(journal, "second");
    get(journal.settle());

    assertThat(calls).containsExactly("claimed 2", "replay");
    try (StoredJournal stored = get(journals().stored(range))) {
      byte[] first = get(stored.after(new Position(last.segment(), -1), last)).get(0).bytes();
      assertThat(JournalEntry.parseFrom(first).getHeader())
          .extracting(SegmentHeader::getRangeId, SegmentHeader::getEpoch, SegmentHeader::getOwner)
          .containsExactly(range, 2L, "shard-1");
    }
  }

  @Test
  void aTruncatedJournalWithoutAnIntactSnapshotCannotBeOpened() {
    int range = newRange();
    append(open(range), "truncated");
    RangeJournal journal = open(range);
    snapshotNaming(journal, Set.of());
    snapshotNaming(journal, Set.of());
    store.tamper(
        range, record -> withDamagedSnapshot(record).toBuilder().clearPreviousSnapshot().build());

    try (StoredJournal stored = get(journals().stored(range))) {
      assertThatThrownBy(() -> get(stored.snapshot(stored.snapshots().get(0))))
          .isInstanceOf(RuntimeException.class);
    }
    assertThatThrownBy(() -> reopened(range)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void rejectsAnOversizedSnapshotChunk() {
    int range = newRange();
    RangeJournal journal = open(range);
    Position upTo = append(journal, "entry");

    assertThatThrownBy(
            () -> get(journal.snapshot(upTo, List.of(new byte[journal.maxEntryBytes() + 1]))))
        .isInstanceOf(IllegalArgumentException.class);
    assertThat(reopened(range)).containsExactly("entry");
  }

  @Test
  void theNextOwnerFindsTheFootprintOfTheSnapshot() {
    int range = newRange();
    RangeJournal journal = open(range);
    long file = write(journal, new byte[1]);
    assertThat(journal.historyFiles()).isEmpty();
    get(
        journal.snapshot(
            append(journal, "entry"),
            List.of(new byte[5]),
            new SnapshotFootprint(Set.of(file), 77, true)));

    RangeJournal next = open(othersJournals(), range, new RecordingReplay());

    assertThat(store.record(range).getSnapshot().getByteSize()).isEqualTo(5);
    assertThat(store.record(range).getSnapshot().getHeapBytes()).isEqualTo(77);
    assertThat(next.historyFiles()).containsExactly(file);
    assertThat(next.record().getSnapshot().getErasurePending()).isTrue();
    snapshotNaming(next, Set.of());
    assertThat(next.record().getSnapshot().getErasurePending()).isFalse();
  }

  @Test
  void anOpenJournalFollowsTheAllowedFormat() {
    RangeJournal journal = open(newRange());
    for (int format : List.of(StorageFormat.OLDEST_WRITTEN, StorageFormat.LATEST)) {
      journals().allowFormat(format);
      assertThat(journal.allowedFormat()).isEqualTo(format);
    }
  }

  /** Stores a snapshot that needs these history files. */
  public static void snapshotNaming(RangeJournal journal, Set<Long> files) {
    get(
        journal.snapshot(
            append(journal, "mark"),
            RecordingReplay.snapshotOf(List.of("state")),
            new SnapshotFootprint(files, 1, false)));
  }

  protected static long write(RangeJournal journal, byte[] content) {
    HistoryFileWriter file = journal.createHistoryFile();
    file.append(Arrays.copyOf(content, content.length + 1), content.length);
    assertThat(file.size()).isEqualTo(content.length);
    file.finish();
    return file.id();
  }

  protected void awaitDeleted(long file) {
    HistoryStore history = journals().history();
    await()
        .untilAsserted(() ->
            assertThatThrownBy(() -> history.check(file)).isInstanceOf(HistoryException.class));
    assertThatThrownBy(() -> history.describe(file)).isInstanceOf(HistoryException.class);
  }

  @Test
  void everyProcessReadsAndDescribesAHistoryFileAlike() {
    RangeJournal journal = open(newRange());
    byte[] content = new byte[200_000];
    new Random(Seed.get()).nextBytes(content);
    long file = write(journal, content);
    HistoryFile identity = journals().history().describe(file);

    assertThat(identity.getId()).isEqualTo(file);
    assertThat(identity.getBytes()).isEqualTo(content.length);
    assertThat(identity.getToken()).isNotZero();
    for (HistoryStore history : List.of(journal.history(), othersJournals().history())) {
      history.evict(Set.of(file));
      history.check(file);
      history.check(file, 65_000, 1_000);
      ByteArrayOutputStream copy = new ByteArrayOutputStream();
      history.copy(file, copy::writeBytes);
      assertThat(copy.toByteArray()).isEqualTo(content);
      assertThat(history.read(file, 65_000, 1_000))
          .isEqualTo(Arrays.copyOfRange(content, 65_000, 66_000));
      assertThat(history.map(file, 9, 2_000)).isEqualTo(ByteBuffer.wrap(content, 9, 2_000));
      assertThat(history.describe(file)).isEqualTo(identity);
      assertThatThrownBy(() -> history.read(file, content.length - 1, 2))
          .isInstanceOf(HistoryException.class);
      assertThatThrownBy(() -> history.check(file, content.length - 1, 2))
          .isInstanceOf(HistoryException.class);
    }
  }

  @Test
  void filesOfTwoClustersDifferEvenWithEqualContent() throws Exception {
    Function<RangeJournals, HistoryFile> firstFile =
        cluster ->
            cluster.history().describe(write(open(cluster, 0, new RecordingReplay()), new byte[9]));

    assertThat(inNewCluster(firstFile).getToken()).isNotEqualTo(inNewCluster(firstFile).getToken());
  }

  @Test
  void concurrentProcessesAgreeOnAFilesIdentity() {
    RangeJournal journal = open(newRange());
    for (int round = 0; round < 10; round++) {
      long file = write(journal, new byte[1]);
      CompletableFuture<HistoryFile> others =
          CompletableFuture.supplyAsync(() -> othersJournals().history().describe(file), loop);

      assertThat(journals().history().describe(file)).isEqualTo(get(others));
    }
  }

  @Test
  void anUnfinishedFileHasNoIdentity() {
    long file = open(newRange()).createHistoryFile().id();

    assertThatThrownBy(() -> journals().history().describe(file))
        .isInstanceOf(HistoryException.class);
  }

  @Test
  void anEarlierOwnerCannotCreateAHistoryFile() {
    int range = newRange();
    RangeJournal earlier = open(range);
    reopened(range);

    assertThatThrownBy(earlier::createHistoryFile).isInstanceOf(HistoryException.class);
  }

  @Test
  void aHistoryFileIsDeletedOnceNoSnapshotNeedsIt() {
    RangeJournal journal = open(newRange());
    long named = write(journal, new byte[1]);
    long unnamed = write(journal, new byte[1]);
    long discarded = write(journal, new byte[1]);

    journal.discardPending(Set.of(named, unnamed));
    awaitDeleted(discarded);
    journal.history().check(unnamed);
    snapshotNaming(journal, Set.of(named));
    awaitDeleted(unnamed);
    snapshotNaming(journal, Set.of());
    journal.history().check(named);
    snapshotNaming(journal, Set.of());
    awaitDeleted(named);
  }

  @Test
  void aPinProtectsSegmentsSnapshotsAndFilesUntilItIsClosed() {
    int range = newRange();
    RangeJournal journal = open(range);
    long file = write(journal, new byte[1]);
    snapshotNaming(journal, Set.of(file));
    get(journal.settle());

    RangeJournal.Pin pin = journal.pin();
    try (StoredJournal stored = get(othersJournals().stored(range))) {
      Position first = stored.snapshots().get(0);
      journal.rollAfter(first);
      await().until(() -> append(journal, "").segment() == 2);
      snapshotNaming(journal, Set.of());
      snapshotNaming(journal, Set.of());

      assertThat(store.record(range).getSegments(0).getNumber()).isEqualTo(2);
      assertThat(read(stored, Position.START, first)).containsExactly("mark");
      assertThat(get(stored.snapshot(first))).containsExactly("state".getBytes(UTF_8));
      journal.history().check(file);
    }
    pin.close();
    journal.cleanUp();

    awaitDeleted(file);
    await().until(() -> store.record(range).getGarbageLedgerIdsCount() == 0);
  }

  @Test
  void anArchivedPartIsReadableUntilItIsDeletedOrAbandoned() {
    for (boolean abandon : new boolean[] {false, true}) {
      SnapshotArchive.PartWriter part = archive().create(newRange(), 1);
      RecordingReplay.snapshotOf(List.of("one", "three")).forEach(part::append);
      SnapshotReference reference = part.finish(new Position(3, 4));
      List<String> chunks = new ArrayList<>();
      archive().read(reference, chunk -> chunks.add(new String(chunk, UTF_8)));

      assertThat(chunks).containsExactly("one", "three");
      assertThat(reference)
          .extracting(
              SnapshotReference::getLedgerId,
              SnapshotReference::getSegment,
              SnapshotReference::getEntry,
              SnapshotReference::getByteSize)
          .containsExactly(part.ledgerId(), 3L, 4L, 8L);
      if (abandon) {
        part.abandon();
      } else {
        get(archive().delete(part.ledgerId()));
      }
      await()
          .untilAsserted(() ->
              assertThatThrownBy(() -> archive().read(reference, chunk -> {}))
                  .isInstanceOf(RuntimeException.class));
      get(archive().delete(part.ledgerId()));
    }
  }
}
