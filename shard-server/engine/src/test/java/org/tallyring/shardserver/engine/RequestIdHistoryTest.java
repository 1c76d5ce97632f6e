package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.UID;
import static org.tallyring.shardserver.engine.Batches.session;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.HistoryDiscarded;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.TimeReturned;
import org.tallyring.shardserver.engine.apply.HistoryDiscards;
import org.tallyring.shardserver.engine.apply.StoredPart;
import org.tallyring.shardserver.engine.deduplication.RequestIdentity;
import org.tallyring.shardserver.engine.dryrun.DryRun;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;

/** Request ids that a flush has moved to history files. */
class RequestIdHistoryTest {

  private static final long MINUTE = 60_000;
  private static final long UNKNOWN = -1;

  private static JournalEntry request(Batches batch, ByteString id, long sequence, long millis) {
    return FlushingEngine.withHistory(
        Batches.entry(
            Batches.changed(
                batch.session(id, sequence).acceptedAt(millis).row("lamp", 1).accepted(),
                inside -> Batches.ofRequest(inside, 1 + (id.hashCode() & 0xffff)))));
  }

  private static JournalEntry request(ByteString id, long millis) {
    return request(Batches.batch(), id, 1, millis);
  }

  private static JournalEntry stamped(JournalEntry.Builder entry, long millis) {
    return FlushingEngine.withHistory(entry.setAcceptedAtMillis(millis).build());
  }

  /** All that admission can learn about a request id. */
  private static List<Object> known(RangeEngine engine, ByteString id) {
    DryRun state = engine.dryRun();
    long sequence = state.lastSequence(id);
    return sequence == UNKNOWN
        ? List.of()
        : Arrays.asList(sequence, state.request(id), state.results(id, sequence));
  }

  @Property(tries = 30)
  void anEngineThatFlushesKnowsTheSameRequestsAsOneThatDoesNot(@ForAll long seed) {
    Random random = new Random(seed);
    FlushingEngine owner = new FlushingEngine(seed);
    RangeEngine replica =
        new RangeEngine(FlushingEngine.RANGE, HistoryFiles.NONE, StorageFormat.INITIAL);
    int ids = 60;
    long[] uids = {UID, UID + 1};
    long now = NOON;
    for (int step = 0; step < 600; step++) {
      now += random.nextInt(40) == 0 ? random.nextLong(50 * MINUTE) : random.nextLong(MINUTE / 2);
      int namespace = random.nextInt(uids.length);
      JournalEntry.Builder entry = JournalEntry.newBuilder();
      switch (random.nextInt(100)) {
        case 0 -> {
          entry = Batches.deletion(uids[namespace]).toBuilder();
          uids[namespace] += uids.length;
        }
        case 1 -> {
          now -= random.nextLong(90 * MINUTE);
          entry.setTimeReturned(TimeReturned.newBuilder().setMillis(now).setRepair(true));
        }
        case 2 ->
            entry.setHistoryDiscarded(
                HistoryDiscarded.newBuilder()
                    .setRequestIdsUntilMillis(now - random.nextLong(30 * MINUTE)));
        default -> {
          ByteString id = session(random.nextInt(ids) * uids.length + namespace);
          Batches batch = Batches.batch().namespace(uids[namespace], "shop-" + uids[namespace]);
          long sequence = Math.max(0, replica.dryRun().lastSequence(id)) + 1;
          entry =
              request(random.nextBoolean() ? batch.returningCounts() : batch, id, sequence, now)
                  .toBuilder();
        }
      }
      owner.apply(stamped(entry, now));
      replica.apply(stamped(entry, now));
      if (random.nextInt(4) == 0) {
        owner.step();
      }
      for (int i = step % 4; i < ids * uids.length; i += 4) {
        assertThat(known(owner.engine, session(i)))
            .as("request %d after step %d", i, step)
            .isEqualTo(known(replica, session(i)));
      }
    }
  }

  /**
   * One of 64 ranges gets 156 of 10,000 calls a second, and 1/512 of a heap of 1 GiB as its head.
   */
  @Test
  void twoHoursOfCallsLeaveTheHeapFlatAndTheLastHourKnown() {
    int perMinute = 156 * 60;
    long headBytes = 2 << 20;
    FlushingEngine owner = new FlushingEngine(1);
    for (int minute = 0; minute < 120; minute++) {
      for (int i = 0; i < perMinute; i++) {
        owner.apply(request(randomId(minute * perMinute + i), NOON + minute * MINUTE + i * 6L));
      }
      if (owner.engine.history().headBytes() >= headBytes) {
        owner.flush();
      }
      assertThat(owner.engine.stats().size().bytes()).isLessThan(headBytes + (1 << 20));
    }
    owner.restart();

    assertThat(owner.engine.stats().size().bytes()).isLessThan(1 << 20);
    for (int minute = 0; minute < 120; minute++) {
      if (minute < 58 || minute >= 60) {
        assertThat(owner.engine.dryRun().lastSequence(randomId(minute * perMinute + minute)))
            .as("a request of minute %d", minute)
            .isEqualTo(minute < 58 ? UNKNOWN : 1);
      }
    }
  }

  private static ByteString randomId(int number) {
    return ByteString.copyFrom(Hashing.murmur3_128().hashInt(number).asBytes());
  }

  @Test
  void filesAreDroppedWhenTheirLastRequestHasExpired() {
    FlushingEngine owner = new FlushingEngine(1);
    storeRequests(owner, 0, NOON);
    assertThat(requestFiles(owner)).hasSize(1);

    owner.apply(request(session(-1), NOON + 61 * MINUTE));
    owner.apply(request(session(-2), NOON + 62 * MINUTE));

    assertThat(requestFiles(owner)).isEmpty();
  }

  @Test
  void theWriterReadsNoFileToFindARequest() {
    FlushingEngine owner = new FlushingEngine(1);
    storeRequests(owner, 0, NOON);
    owner.restart();
    Prefetch prefetch = owner.engine.history().prefetch();
    List<ByteString> ids = List.of(session(7), session(-1));

    owner.files.setUnavailable(true);
    assertThat(prefetch.findSessions(ids)).isFalse();
    owner.files.setUnavailable(false);
    prefetch.run();
    owner.files.setUnavailable(true);

    assertThat(prefetch.findSessions(ids)).isTrue();
    assertThat(owner.engine.dryRun().request(session(7)))
        .extracting(RequestIdentity::namespaceUid)
        .isEqualTo(UID);
    assertThat(owner.engine.dryRun().lastSequence(session(-1))).isEqualTo(UNKNOWN);
  }

  @Test
  void aRequestInAnUnreadableFileIsNotTakenForNewUntilItIsDiscarded() {
    FlushingEngine owner = new FlushingEngine(1);
    storeRequests(owner, 0, NOON);
    List<StoredPart> damaged = requestFiles(owner);
    storeRequests(owner, 1000, NOON + MINUTE);
    owner.files.damage(damaged.getFirst().file());
    assertThatThrownBy(() -> owner.engine.dryRun().lastSequence(session(7)))
        .isInstanceOf(HistoryException.class);

    owner.apply(
        stamped(
            JournalEntry.newBuilder().setHistoryDiscarded(HistoryDiscards.entryFor(damaged)),
            NOON + MINUTE));
    owner.restart();

    assertThat(owner.engine.dryRun().lastSequence(session(7))).isEqualTo(UNKNOWN);
    assertThat(owner.engine.dryRun().lastSequence(session(1007))).isEqualTo(1);
  }

  @Test
  void aDiscardSparesTheRequestsThatFollowAReturnOfTime() {
    FlushingEngine owner = new FlushingEngine(1);
    storeRequests(owner, 0, NOON + 30 * MINUTE);
    owner.apply(
        stamped(
            JournalEntry.newBuilder()
                .setTimeReturned(TimeReturned.newBuilder().setMillis(NOON).setRepair(true)),
            NOON));
    List<StoredPart> damaged = requestFiles(owner);
    owner.apply(request(session(-1), NOON + MINUTE));

    owner.apply(
        stamped(
            JournalEntry.newBuilder().setHistoryDiscarded(HistoryDiscards.entryFor(damaged)),
            NOON + MINUTE));

    assertThat(requestFiles(owner)).isEmpty();
    assertThat(owner.engine.dryRun().lastSequence(session(-1))).isEqualTo(1);
  }

  @Test
  void theUsageOfANamespaceIncludesItsShareOfTheFiles() {
    FlushingEngine owner = new FlushingEngine(1);
    for (int i = 0; i < 1000; i++) {
      long uid = i % 4 == 0 ? UID + 1 : UID;
      owner.apply(request(Batches.batch().namespace(uid, "shop-" + uid), session(i), 1, NOON));
    }
    owner.restart();
    long fileBytes = owner.files.content(requestFiles(owner).getFirst().file()).length;

    assertThat(owner.engine.stats().usage(UID))
        .contains(new StateUsage("", StateKind.REQUESTS, 0, fileBytes * 3 / 4));
    assertThat(owner.engine.stats().usage(UID + 1))
        .contains(new StateUsage("", StateKind.REQUESTS, 0, fileBytes / 4));
  }

  @Test
  void thePreviousFormatKeepsRequestsInTheSnapshot() {
    FlushingEngine owner = new FlushingEngine(1);
    for (int i = 0; i < 1000; i++) {
      owner.apply(request(session(i), NOON).toBuilder().setStorageFormat(10).build());
    }

    owner.restart();

    assertThat(requestFiles(owner)).isEmpty();
    assertThat(owner.engine.dryRun().lastSequence(session(7))).isEqualTo(1);
  }

  private static void storeRequests(FlushingEngine owner, int first, long millis) {
    for (int i = 0; i < 1000; i++) {
      owner.apply(request(session(first + i), millis));
    }
    owner.flush();
  }

  private static List<StoredPart> requestFiles(FlushingEngine owner) {
    return owner.engine.history().storedParts().get().stream()
        .filter(part -> part.kind() == StoredPart.Kind.REQUEST_IDS)
        .toList();
  }
}
