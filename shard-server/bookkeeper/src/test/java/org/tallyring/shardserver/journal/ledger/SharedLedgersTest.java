package org.tallyring.shardserver.journal.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.journal.RangeJournalsContractTest.append;
import static org.tallyring.shardserver.journal.RangeJournalsContractTest.newRange;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.api.ListLedgersResult;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.CoordinationFixture;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.JournalFollower;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.RecordingReplay;
import org.tallyring.shardserver.journal.inmemory.StoredBytes;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Tests takeovers of ranges that share a ledger. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag(Tier.EXTENDED)
final class SharedLedgersTest {

  @TempDir static Path directory;

  private final InMemoryRangeStore store = new InMemoryRangeStore();
  private final ExecutorService executor = Executors.newSingleThreadExecutor();
  private LocalBookies cluster;

  /** All tests share two processes, because startup and shutdown take longer than a test. */
  private BookKeeperJournals owner;

  private BookKeeperJournals heir;

  @BeforeAll
  void start() throws Exception {
    cluster = new LocalBookies(directory);
    cluster.startBookie("bookie");
    owner = process();
    heir = process();
  }

  @AfterAll
  void stop() throws Exception {
    owner.close();
    heir.close();
    executor.shutdownNow();
    cluster.close();
  }

  /** A process of its own. */
  private BookKeeperJournals process() {
    return BookKeeperJournals.connect(
        cluster.settings().withSingleMachine(true).withRollBytes(64 << 10), store);
  }

  private RangeJournal open(RangeJournals journals, int range, RecordingReplay replay) {
    return get(journals.open(range, "shard", replay, executor));
  }

  /** Opens a range and appends until its entries go to the shared ledger. */
  private RangeJournal sharing(RangeJournals journals, int range, List<String> entries) {
    RangeJournal journal = open(journals, range, new RecordingReplay());
    await()
        .until(() -> {
          entries.add("first-" + entries.size());
          append(journal, entries.get(entries.size() - 1));
          return store.record(range).getSharedLedger().getInUse();
        });
    return journal;
  }

  private List<String> taken(RangeJournals journals, int range) {
    RecordingReplay replay = new RecordingReplay();
    open(journals, range, replay);
    return replay.state;
  }

  private boolean exists(long ledgerId) throws Exception {
    List<Long> ids = new ArrayList<>();
    try (BookKeeper client = BookKeeperClient.connect(cluster.settings());
        ListLedgersResult listed = client.newListLedgersOp().execute().get()) {
      listed.toIterable().forEach(ids::add);
    }
    return ids.contains(ledgerId);
  }

  private static void appendTo(RangeJournal journal, List<String> entries, String entry) {
    append(journal, entry);
    entries.add(entry);
  }

  @Test
  void recoversADeadOwnersEntriesAndDeletesTheLedgerAfterTheLastRange() throws Exception {
    int one = newRange();
    int other = newRange();
    List<String> ofOne = new ArrayList<>();
    List<String> ofOther = new ArrayList<>();
    RangeJournal first = sharing(owner, one, ofOne);
    RangeJournal second = sharing(owner, other, ofOther);
    for (int i = 0; i < 20; i++) {
      appendTo(first, ofOne, "one-" + i);
      appendTo(second, ofOther, "other-" + i);
    }
    long shared = store.record(one).getSharedLedger().getLedgerId();
    assertThat(store.record(other).getSharedLedger().getLedgerId()).isEqualTo(shared);

    assertThat(taken(heir, one)).isEqualTo(ofOne);
    assertThat(exists(shared)).as("the other range needs it").isTrue();
    assertThat(taken(heir, other)).isEqualTo(ofOther);
    await().until(() -> !exists(shared));
    assertThat(taken(heir, one)).as("taken again").isEqualTo(ofOne);
  }

  @Test
  void aTakeoverReadsOnlyFromTheLastCheckpoint() throws Exception {
    int busy = newRange();
    int idle = newRange();
    List<String> ofBusy = new ArrayList<>();
    List<String> ofIdle = new ArrayList<>();
    try (BookKeeperJournals process = process();
        BookKeeper client = BookKeeperClient.connect(cluster.settings())) {
      RangeJournal journal = sharing(process, busy, ofBusy);
      appendTo(sharing(process, idle, ofIdle), ofIdle, "before the checkpoints");
      appendPastCheckpoints(journal, ofBusy);

      SharedLedgerReader reader = new SharedLedgerReader(new Ledgers(client, "test"));
      assertThat(get(reader.begin(busy, store.record(busy), executor).entries()))
          .hasSizeBetween(1, SharedLedgers.MIN_BUNDLES_PER_CHECKPOINT);
      assertThat(taken(heir, busy)).isEqualTo(ofBusy);
      assertThat(taken(heir, idle)).isEqualTo(ofIdle);
    }
  }

  @Test
  void noCheckpointPassesTheTailOfALostJournal() throws Exception {
    int busy = newRange();
    int lost = newRange();
    List<String> ofLost = new ArrayList<>();
    try (BookKeeperJournals process = process();
        BookKeeper client = BookKeeperClient.connect(cluster.settings())) {
      RangeJournal journal = sharing(process, busy, new ArrayList<>());
      appendTo(sharing(process, lost, ofLost), ofLost, "only in the shared ledger");
      // Fences the segment but not the shared ledger, like a takeover that crashed halfway.
      get(new Ledgers(client, "test").recover(store.record(lost).getSegments(0).getLedgerId()));
      appendPastCheckpoints(journal, new ArrayList<>());

      assertThat(taken(heir, lost)).isEqualTo(ofLost);
    }
  }

  private static void appendPastCheckpoints(RangeJournal journal, List<String> entries) {
    for (int i = 0; i < SharedLedgers.MIN_BUNDLES_PER_CHECKPOINT * 5 / 2; i++) {
      appendTo(journal, entries, "entry-" + i);
    }
  }

  @Test
  void closingOneRangeLeavesTheLedgerToTheOthers() {
    int leaving = newRange();
    int staying = newRange();
    List<String> entries = new ArrayList<>();
    RangeJournal left = sharing(owner, leaving, entries);
    RangeJournal stayed = sharing(owner, staying, new ArrayList<>());
    appendTo(left, entries, "last");
    get(left.close());

    assertThat(store.record(leaving).hasSharedLedger()).isFalse();
    assertThat(taken(heir, leaving)).isEqualTo(entries);
    RangeRecord before = store.record(staying);
    append(stayed, "next");
    assertThat(store.record(staying)).isEqualTo(before);
  }

  @Test
  void cleanShutdownLeaksNoLedger() throws Exception {
    int range = newRange();
    BookKeeperJournals stopping = process();
    RangeJournal journal = sharing(stopping, range, new ArrayList<>());
    long shared = store.record(range).getSharedLedger().getLedgerId();
    assertThat(exists(shared)).isTrue();

    get(journal.close());
    stopping.close();

    assertThat(exists(shared)).isFalse();
  }

  @Test
  void takeoverFromALiveOwnerDoesNotFailOtherRanges() {
    int stolen = newRange();
    int kept = newRange();
    List<String> ofStolen = new ArrayList<>();
    List<String> ofKept = new ArrayList<>();
    RangeJournal lost = sharing(owner, stolen, ofStolen);
    RangeJournal going = sharing(owner, kept, ofKept);
    appendTo(lost, ofStolen, "last");
    appendTo(going, ofKept, "before");

    assertThat(taken(heir, stolen)).isEqualTo(ofStolen);
    assertThatThrownBy(() -> append(lost, "late")).isInstanceOf(JournalLostException.class);
    for (int i = 0; i < 20; i++) {
      appendTo(going, ofKept, "after-" + i);
    }
    assertThat(going.epoch()).isEqualTo(store.record(kept).getEpoch());
    assertThat(taken(heir, kept)).isEqualTo(ofKept);
  }

  @Test
  void replacesAndDeletesAFullLedger() throws Exception {
    int busy = newRange();
    int idle = newRange();
    List<String> entries = new ArrayList<>();
    List<String> ofIdle = new ArrayList<>();
    RangeJournal journal = sharing(owner, busy, entries);
    appendTo(sharing(owner, idle, ofIdle), ofIdle, "only here");
    long first = store.record(busy).getSharedLedger().getLedgerId();
    for (int i = 0; i < 64; i++) {
      appendTo(journal, entries, "x".repeat(1024));
    }
    await()
        .until(() -> {
          appendTo(journal, entries, "next");
          long present = store.record(busy).getSharedLedger().getLedgerId();
          return present != 0 && present != first;
        });
    await().until(() -> !exists(first));

    assertThat(taken(heir, busy)).isEqualTo(entries);
    assertThat(taken(heir, idle)).isEqualTo(ofIdle);
  }

  @Test
  void snapshotsCanEndAtAnyEntry() {
    int range = newRange();
    List<String> entries = new ArrayList<>();
    RangeJournal journal = sharing(owner, range, entries);
    appendTo(journal, entries, "a");
    Position upTo = append(journal, "b");
    entries.add("b");
    List<byte[]> state = RecordingReplay.snapshotOf(entries);
    appendTo(journal, entries, "c");
    get(journal.snapshot(upTo, state));
    appendTo(journal, entries, "d");
    RecordingReplay replay = new RecordingReplay();
    open(heir, range, replay);

    assertThat(replay.restores).isEqualTo(1);
    assertThat(replay.replayed).hasSize(2);
    assertThat(replay.state).isEqualTo(entries);
  }

  /** No mix of sizes, rolls, takeovers and closes loses an acknowledged entry. */
  @Test
  void acknowledgedEntriesSurviveAnyMixOfOperations() {
    long seed = Seed.get();
    Random random = new Random(seed);
    int ranges = 4;
    List<BookKeeperJournals> processes = List.of(owner, heir);
    List<Integer> ids = new ArrayList<>();
    List<List<String>> expected = new ArrayList<>();
    List<RangeJournal> owners = new ArrayList<>();
    for (int i = 0; i < ranges; i++) {
      ids.add(newRange());
      expected.add(new ArrayList<>());
      owners.add(open(processes.get(0), ids.get(i), new RecordingReplay()));
    }
    for (int step = 0; step < 2_000; step++) {
      int i = random.nextInt(ranges);
      if (random.nextInt(60) == 0) {
        if (random.nextBoolean()) {
          get(owners.get(i).close());
        }
        RecordingReplay replay = new RecordingReplay();
        owners.set(i, open(processes.get(random.nextInt(2)), ids.get(i), replay));
        assertThat(replay.state).as("seed %d, step %d", seed, step).isEqualTo(expected.get(i));
      }
      List<CompletableFuture<Position>> appends = new ArrayList<>();
      for (int together = random.nextInt(3); together >= 0; together--) {
        int size = random.nextInt(20) == 0 ? 5_000 : random.nextInt(100);
        String entry = step + "-" + together + "x".repeat(size);
        appends.add(owners.get(i).append(new StoredBytes(entry.getBytes(UTF_8))));
        expected.get(i).add(entry);
      }
      appends.forEach(CoordinationFixture::get);
    }
    for (int i = 0; i < ranges; i++) {
      assertThat(taken(processes.get(1), ids.get(i)))
          .as("seed %d", seed)
          .isEqualTo(expected.get(i));
    }
  }

  @Test
  void expectedFollowerLagsByAtMostTwoShortTails() {
    int range = newRange();
    List<String> entries = new ArrayList<>();
    RangeJournal journal = sharing(owner, range, entries);
    journal.expectFollower(true);
    for (int i = 0; i < 100; i++) {
      appendTo(journal, entries, "entry-" + i);
    }
    RecordingReplay replay = new RecordingReplay();
    JournalFollower follower = heir.follow(range, "heir", replay, executor);

    await()
        .untilAsserted(() -> {
          get(follower.advance());
          assertThat(replay.state).hasSizeGreaterThanOrEqualTo(entries.size() - 32);
        });

    get(follower.take());
    assertThat(replay.state).isEqualTo(entries);
  }

  @Test
  void appendsJustBeforeCloseFollowTheTailInTheSegment() {
    int range = newRange();
    List<String> entries = new ArrayList<>();
    RangeJournal journal = sharing(owner, range, entries);
    Position shared;
    do {
      entries.add("shared-" + entries.size());
      shared = append(journal, entries.get(entries.size() - 1));
    } while (shared.part() == 0);

    journal.expectClose();
    entries.add("last");

    assertThat(append(journal, "last"))
        .isEqualTo(new Position(shared.segment(), shared.entry() + 1));
    get(journal.close());
    assertThat(store.record(range).hasSharedLedger()).isFalse();
    assertThat(taken(heir, range)).isEqualTo(entries);
  }
}
