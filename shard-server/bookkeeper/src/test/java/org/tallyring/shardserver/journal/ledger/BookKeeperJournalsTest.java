package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.api.ListLedgersResult;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.internal.v1.JournalSegment;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.coordination.inmemory.InjectedFault;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalHealth;
import org.tallyring.shardserver.journal.JournalReplay;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.RangeJournalsContractTest;
import org.tallyring.shardserver.journal.RecordingReplay;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.journal.StoredJournal;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.testkit.Tier;

/** Runs the contract and BookKeeper-specific tests against real bookies. */
@Tag(Tier.EXTENDED)
final class BookKeeperJournalsTest extends RangeJournalsContractTest {

  @TempDir static Path directory;

  private LocalBookies cluster;
  private BookKeeperJournals journals;
  private BookKeeperJournals othersJournals;

  @BeforeAll
  void start() throws Exception {
    cluster = new LocalBookies(directory);
    for (int i = 1; i <= 3; i++) {
      cluster.startBookie("bookie-" + i);
    }
    journals = BookKeeperJournals.connect(cluster.settings(), store);
    othersJournals = BookKeeperJournals.connect(cluster.settings(), store);
  }

  @Override
  public long mostBehind() {
    // Small entries reach the segment as one joined entry.
    return 60;
  }

  @AfterAll
  void stop() throws Exception {
    journals.close();
    othersJournals.close();
    cluster.close();
  }

  @Override
  public RangeJournals journals() {
    return journals;
  }

  @Override
  public RangeJournals othersJournals() {
    return othersJournals;
  }

  @Override
  public SnapshotArchive archive() {
    return journals.archive();
  }

  @Override
  public <T> T inNewCluster(Function<RangeJournals, T> action) throws Exception {
    try (LocalBookies other = new LocalBookies(Files.createTempDirectory(directory, "cluster"))) {
      other.startBookie("only");
      try (RangeJournals connected =
          BookKeeperJournals.connect(
              other.settings().withSingleMachine(true), new InMemoryRangeStore())) {
        return action.apply(connected);
      }
    }
  }

  private Set<Long> ledgers() throws Exception {
    Set<Long> ids = new HashSet<>();
    try (BookKeeper client = BookKeeperClient.connect(cluster.settings());
        ListLedgersResult listed = client.newListLedgersOp().execute().get()) {
      listed.toIterable().forEach(ids::add);
    }
    return ids;
  }

  private static double appendedBytes(MeterRegistry registry) {
    return registry.get("tallyring.journal.appended.bytes").functionCounter().count();
  }

  @Test
  void countsAppendedBytes() {
    RangeJournal journal = open(newRange());
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    journals.register(registry);
    double before = appendedBytes(registry);

    append(journal, "entry");
    append(journal, "another");

    assertThat(appendedBytes(registry) - before).isEqualTo("entry".length() + "another".length());
  }

  @Test
  void rollsAFullSegment() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<String> entries = new ArrayList<>();
    for (int i = 0; store.record(range).getSegmentsCount() < 5; i++) {
      entries.addAll(appendMany(journal, i + "-" + "x".repeat(200), 10));
    }
    List<JournalSegment> segments = store.record(range).getSegmentsList();

    assertThat(segments).extracting(JournalSegment::getNumber).startsWith(1L, 2L, 3L, 4L, 5L);
    assertThat(journal.epoch()).isEqualTo(1);
    assertThat(reopened(range)).isEqualTo(entries);
  }

  @Test
  void ledgersOfDroppedSegmentsAndSnapshotsAreDeleted() throws Exception {
    int range = newRange();
    RangeJournal journal = open(range);
    Set<Long> seen = new HashSet<>();
    for (int i = 0; i < 6; i++) {
      appendMany(journal, "x".repeat(200), 50);
      Position upTo = append(journal, "mark");
      get(journal.snapshot(upTo, RecordingReplay.snapshotOf(List.of("state"))));
      RangeRecord record = store.record(range);
      record.getSegmentsList().forEach(segment -> seen.add(segment.getLedgerId()));
      seen.add(record.getSnapshot().getLedgerId());
    }
    RangeRecord record = store.record(range);
    Set<Long> left = ledgers();
    left.retainAll(seen);

    assertThat(seen).hasSizeGreaterThan(8);
    assertThat(left).allMatch(ledgerId -> JournalLayout.refersTo(record, ledgerId));
    assertThat(record.getGarbageLedgerIdsList()).isEmpty();
  }

  @Test
  void aFileThatIsReadJustBeforeItsDeletionDoesNotStayReadable() {
    int range = newRange();
    RangeJournal journal = open(range);
    long shared = write(open(newRange()), new byte[1]);
    // The collector deletes a shared ledger first, and updates the record before it continues.
    store.tamper(range, record -> record.toBuilder().addLeftSharedLedgerIds(shared).build());
    long file = write(journal, new byte[1]);
    CompletableFuture<Void> read = new CompletableFuture<>();
    store.happensBeforeNext(
        new Runnable() {
          @Override
          public void run() {
            if (store.record(range).getGarbageLedgerIdsList().contains(file)) {
              journal.history().check(file);
              read.complete(null);
            } else {
              store.happensBeforeNext(this);
            }
          }
        });

    journal.discardPending(Set.of());

    get(read);
    awaitDeleted(file);
  }

  @Test
  void retainsSegmentsUntilTheFirstSnapshotAfterExpiry() {
    AtomicLong now = new AtomicLong(1_000_000);
    JournalSettings settings = cluster.settings().withRetention(Duration.ofHours(1));
    try (BookKeeperJournals retaining =
        BookKeeperJournals.connect(
            settings, store, ShardClock.trusting(() -> Instant.ofEpochMilli(now.get())))) {
      int range = newRange();
      List<String> state = new ArrayList<>();
      List<Position> places = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        RangeJournal journal = open(retaining, range, new RecordingReplay());
        places.add(append(journal, "entry-" + i));
        state.add("entry-" + i);
        get(journal.snapshot(places.get(i), RecordingReplay.snapshotOf(state)));
      }
      assertThat(store.record(range).getSegments(0).getNumber()).isEqualTo(1);
      try (StoredJournal stored = get(retaining.stored(range))) {
        assertThat(stored.beginning()).isEqualTo(Position.START);
        assertThat(get(stored.after(Position.START, places.get(3)))).isNotEmpty();
      }
      RecordingReplay replay = new RecordingReplay();
      RangeJournal journal = open(retaining, range, replay);
      assertThat(replay.replayed).isEmpty();
      assertThat(replay.state).isEqualTo(state);

      now.addAndGet(Duration.ofHours(2).toMillis());
      Position last = append(journal, "last");
      get(journal.snapshot(last, RecordingReplay.snapshotOf(List.of("last"))));
      assertThat(store.record(range).getSegments(0).getNumber()).isEqualTo(places.get(3).segment());
      assertThat(store.record(range).getGarbageLedgerIdsList()).isEmpty();
    }
  }

  @Test
  void garbageOfAnOwnerThatDiedIsDeletedByTheNext() throws Exception {
    int range = newRange();
    RangeJournal journal = open(range);
    append(journal, "entry");
    int otherRange = newRange();
    open(otherRange);
    long orphan = store.record(otherRange).getSegments(0).getLedgerId();
    store.tamper(range, record -> record.toBuilder().addGarbageLedgerIds(orphan).build());

    assertThat(reopened(range)).containsExactly("entry");
    await().until(() -> store.record(range).getGarbageLedgerIdsCount() == 0);
    assertThat(ledgers()).doesNotContain(orphan);
  }

  @Test
  void anOpenThatLosesLeavesNoLedgerBehind() throws Exception {
    int range = newRange();
    // Too large for a shared ledger, which would be created in the background.
    append(open(range), "x".repeat(ROLL_BYTES / 8));
    Set<Long> before = ledgers();
    JournalReplay failing =
        new JournalReplay() {
          @Override
          public void restore(List<byte[]> chunks) {}

          @Override
          public void replay(Position position, byte[] entry) {
            throw new IllegalStateException("cannot apply");
          }
        };
    assertThatThrownBy(() -> open(journals, range, failing)).hasMessageContaining("cannot apply");

    await().untilAsserted(() -> assertThat(before).containsAll(ledgers()));
  }

  @Test
  void reopeningDoesNotGrowAnIdleJournal() {
    int range = newRange();
    append(open(range), "entry");
    for (int i = 0; i < 5; i++) {
      open(range);
    }
    RangeJournal journal = open(range);

    assertThat(store.record(range).getSegmentsList())
        .extracting(JournalSegment::getNumber)
        .containsExactly(1L, 2L);
    assertThat(append(journal, "later")).isEqualTo(new Position(2, 1));
    assertThat(reopened(range)).containsExactly("entry", "later");
  }

  @Test
  void aSegmentThatIsMissingFailsTheOpen() {
    int range = newRange();
    append(open(range), "entry");
    append(open(range), "entry");
    append(open(range), "entry");
    store.tamper(range, record -> record.toBuilder().removeSegments(1).build());

    assertThatThrownBy(() -> open(range)).hasMessageContaining("segment 3 follows 1");
  }

  @Test
  void twoReplicasOnThreeBookiesAreHealthy() {
    assertThat(open(newRange()).health()).isEqualTo(new JournalHealth(JournalHealth.State.OK, 2));
  }

  @Test
  void followerFailsAfterTruncationAndANewOneStartsAtTheSnapshot() {
    int range = newRange();
    RangeJournal journal = open(range);
    JournalFollower late =
        othersJournals.follow(range, "shard-2", new RecordingReplay(), Runnable::run);
    get(late.advance());
    List<String> entries = new ArrayList<>();
    while (store.record(range).getSegmentsList().isEmpty()
        || store.record(range).getSegments(0).getNumber() < 3) {
      entries.addAll(appendMany(journal, "x".repeat(200), 50));
      Position upTo = append(journal, "mark");
      entries.add("mark");
      get(journal.snapshot(upTo, RecordingReplay.snapshotOf(entries)));
    }
    assertThatThrownBy(() -> get(late.advance())).hasMessageContaining("is missing");

    RecordingReplay replay = new RecordingReplay();
    JournalFollower fresh = othersJournals.follow(range, "shard-2", replay, Runnable::run);
    get(fresh.advance());
    get(fresh.take());
    assertThat(replay.state).isEqualTo(entries);
  }

  /** A misleading update response must not delete a ledger that the record references. */
  @Test
  void handOffSurvivesAnAmbiguousClaim() {
    for (InjectedFault how : InjectedFault.values()) {
      int range = newRange();
      RangeJournal journal = open(range);
      List<String> entries = appendMany(journal, "entry-", 5);
      JournalFollower follower =
          othersJournals.follow(range, "shard-2", new RecordingReplay(), Runnable::run);
      get(follower.prepare());
      get(follower.advance());
      get(journal.close());
      store.failNext(how);
      follower.takeHandedOff().handle((taken, failure) -> null).join();

      assertThat(reopened(range)).as("%s", how).isEqualTo(entries);
    }
  }

  @Test
  void handOffSucceedsWithAStalePreparedEpoch() {
    int range = newRange();
    open(range);
    RecordingReplay replay = new RecordingReplay();
    JournalFollower follower = othersJournals.follow(range, "shard-2", replay, Runnable::run);
    get(follower.prepare());
    List<String> entries = appendMany(open(range), "entry-", 5);
    RangeJournal taken = get(follower.takeHandedOff());

    assertThat(taken.epoch()).isEqualTo(3);
    assertThat(replay.state).isEqualTo(entries);
    append(taken, "next");
    entries.add("next");
    assertThat(reopened(range)).isEqualTo(entries);
  }

  @Test
  void stoppingAFollowerDeletesItsPreparedSegment() throws Exception {
    int range = newRange();
    open(range);
    JournalFollower follower =
        othersJournals.follow(range, "shard-2", new RecordingReplay(), Runnable::run);
    Set<Long> before = ledgers();
    get(follower.prepare());
    // Ledgers of earlier tests may be deleted meanwhile.
    assertThat(ledgers()).filteredOn(id -> !before.contains(id)).hasSize(1);
    follower.stop();

    await().untilAsserted(() -> assertThat(before).containsAll(ledgers()));
  }

  @Test
  void aFollowerDoesNotSkipTheRestOfASegmentThatIsGone() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<String> entries = new ArrayList<>();
    List<JournalFollower> late = new ArrayList<>();
    // Too large to share a ledger; the second tells the bookies that the first is confirmed.
    for (int i = 0; i < 2; i++) {
      entries.addAll(appendMany(journal, i + "x".repeat(ROLL_BYTES / 8), 1));
    }
    for (int i = 0; i < 3; i++) {
      late.add(followed(range, new RecordingReplay()));
    }
    dropFirstSegment(range, journal, entries);

    assertThatThrownBy(() -> get(late.get(0).advance())).hasMessageContaining("1 is missing");
    assertThatThrownBy(() -> get(late.get(1).takeHandedOff())).hasMessageContaining("1 is missing");
    assertThatThrownBy(() -> get(late.get(2).take())).hasMessageContaining("1 is missing");
    assertThat(reopened(range)).isEqualTo(entries);
  }

  @Test
  void aReaderDoesNotSkipTheRestOfASegmentThatIsGone() {
    int range = newRange();
    RangeJournal journal = open(range);
    Position read = append(journal, "first");
    dropFirstSegment(range, journal, new ArrayList<>());

    try (StoredJournal stored = get(journals.stored(range))) {
      assertThatThrownBy(() -> get(stored.after(read, stored.snapshots().get(0))))
          .hasMessageContaining("segment 1 is no longer retained");
    }
  }

  @Test
  void historyFileIsReadableWhileASnapshotReferencesIt() throws Exception {
    RangeJournal journal = open(newRange());
    byte[] bytes = new byte[1_300_000];
    new Random(1).nextBytes(bytes);
    HistoryFileWriter named = journal.createHistoryFile();
    named.append(bytes, bytes.length);
    named.finish();
    HistoryFileWriter abandoned = journal.createHistoryFile();

    snapshotNaming(journal, Set.of(named.id()));

    assertThat(ledgers()).contains(named.id()).doesNotContain(abandoned.id());
    HistoryStore others = othersJournals.history();
    for (int cached = 0; cached < 2; cached++) {
      assertThat(others.read(named.id(), 65_000, 1_000))
          .isEqualTo(Arrays.copyOfRange(bytes, 65_000, 66_000));
      assertThat(others.map(named.id(), 0, bytes.length)).isEqualTo(ByteBuffer.wrap(bytes));
    }
    assertThat(others.map(named.id(), 0, 2_000))
        .as("a mapping is shared while it is in use")
        .isSameAs(others.map(named.id(), 0, 2_000));
    assertThatThrownBy(() -> others.read(named.id(), bytes.length - 1, 2))
        .isInstanceOf(HistoryException.class);

    snapshotNaming(journal, Set.of());
    assertThat(ledgers()).as("the previous snapshot needs it").contains(named.id());
    snapshotNaming(journal, Set.of());
    assertThat(ledgers()).doesNotContain(named.id());
    assertThatThrownBy(() -> journal.history().check(named.id()))
        .isInstanceOf(HistoryException.class);
  }

  @Test
  void failedSnapshotsLeaveNoLedger() throws Exception {
    int range = newRange();
    RangeJournal journal = open(range);
    // Too large to share a ledger.
    Position position = append(journal, "x".repeat(ROLL_BYTES / 8));
    HistoryFileWriter installed = journal.createHistoryFile();
    Set<Long> before = ledgers();

    journal.createHistoryFile();
    store.happensBeforeNext(() ->
        store.happensBeforeNext(() -> {
          throw new IllegalStateException("ZooKeeper is down");
        }));
    assertThatThrownBy(() -> get(journal.snapshot(position, List.of(new byte[] {1}))))
        .hasMessageContaining("ZooKeeper is down");
    journal.discardPending(Set.of(installed.id()));

    await().untilAsserted(() -> assertThat(ledgers()).isSubsetOf(before).contains(installed.id()));
  }

  @Test
  void obsoleteSegmentsAreDeletedWhenTheirPinIsClosed() throws Exception {
    int range = newRange();
    RangeJournal journal = open(range);
    Position first = append(journal, "x".repeat(ROLL_BYTES / 8));
    long segment = store.record(range).getSegments(0).getLedgerId();
    RangeJournal.Pin pin = journal.pin();
    journal.rollAfter(first);
    await().until(() -> append(journal, "next").segment() == 2);
    snapshotNaming(journal, Set.of());
    snapshotNaming(journal, Set.of());
    assertThat(ledgers()).contains(segment);

    pin.close();
    journal.cleanUp();

    await().until(() -> store.record(range).getGarbageLedgerIdsCount() == 0);
    assertThat(ledgers()).doesNotContain(segment);
  }

  @Test
  void followerHandlesAReusedSegmentNumber() {
    int range = newRange();
    RangeJournal journal = open(range);
    for (int i = 0; i < 3; i++) {
      JournalFollower next = followed(range, new RecordingReplay());
      get(journal.close());
      journal = get(next.takeHandedOff());
    }
    RecordingReplay replay = new RecordingReplay();
    JournalFollower follower = followed(range, replay);
    // A takeover without a hand-off drops trailing empty segments.
    RangeJournal reopened = open(range);
    assertThat(append(reopened, "entry").segment()).isEqualTo(1);
    get(reopened.close());

    get(follower.take());

    assertThat(replay.state).containsExactly("entry");
  }

  @Test
  void handOffFindsASegmentStartedAfterTheLastAdvance() {
    int range = newRange();
    RangeJournal journal = open(range);
    RecordingReplay replay = new RecordingReplay();
    JournalFollower follower = followed(range, replay);
    List<String> entries = new ArrayList<>();
    appendIntoSecondSegment(journal, entries);
    get(journal.close());

    get(follower.takeHandedOff());

    assertThat(replay.state).isEqualTo(entries);
  }

  @Test
  void handOffToleratesDeletionOfAReplayedSegment() {
    int range = newRange();
    RangeJournal journal = open(range);
    List<String> entries = new ArrayList<>();
    Position upTo = appendIntoSecondSegment(journal, entries);
    get(journal.snapshot(upTo, RecordingReplay.snapshotOf(entries)));
    RecordingReplay replay = new RecordingReplay();
    JournalFollower follower = followed(range, replay);
    dropFirstSegment(range, journal, entries);
    get(journal.close());

    get(follower.takeHandedOff());

    assertThat(replay.state).isEqualTo(entries);
  }

  private JournalFollower followed(int range, RecordingReplay replay) {
    JournalFollower follower = othersJournals.follow(range, "shard-2", replay, Runnable::run);
    get(follower.prepare());
    get(follower.advance());
    return follower;
  }

  private static Position appendIntoSecondSegment(RangeJournal journal, List<String> entries) {
    Position last;
    do {
      entries.add(entries.size() + "x".repeat(200));
      last = append(journal, entries.get(entries.size() - 1));
    } while (last.segment() < 2);
    return last;
  }

  private void dropFirstSegment(int range, RangeJournal journal, List<String> entries) {
    while (store.record(range).getSegments(0).getNumber() < 2) {
      Position upTo = appendIntoSecondSegment(journal, entries);
      get(journal.snapshot(upTo, RecordingReplay.snapshotOf(entries)));
    }
  }
}
