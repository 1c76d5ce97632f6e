package org.tallyring.shardserver.journal.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.apache.bookkeeper.client.api.BKException.Code;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.JournalSegment;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SegmentHeader;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RecordingReplay;
import org.tallyring.shardserver.journal.ledger.JournalRecovery.Recovered;
import org.tallyring.shardserver.memory.ConcurrencyLimiter;

/** Tests recovery with ledgers that cannot be opened or read. */
final class JournalRecoveryTest {

  private static final long FIRST_SEGMENT = 10;
  private static final long SECOND_SEGMENT = 11;
  private static final long OLD_SNAPSHOT = 20;
  private static final long NEW_SNAPSHOT = 21;

  private final FakeLedgers ledgers = new FakeLedgers();
  private final RecordingReplay replay = new RecordingReplay();
  private RangeRecord range = RangeRecord.getDefaultInstance();

  @BeforeEach
  void twoSegmentsAndTwoSnapshots() {
    ledgers.put(FIRST_SEGMENT, segment("a", "b"));
    ledgers.put(SECOND_SEGMENT, segment("c", "d"));
    range =
        RangeRecord.newBuilder()
            .addSegments(JournalSegment.newBuilder().setNumber(1).setLedgerId(FIRST_SEGMENT))
            .addSegments(JournalSegment.newBuilder().setNumber(2).setLedgerId(SECOND_SEGMENT))
            .setPreviousSnapshot(snapshot(OLD_SNAPSHOT, new Position(1, 1), "a"))
            .setSnapshot(snapshot(NEW_SNAPSHOT, new Position(2, 1), "a", "b", "c"))
            .build();
  }

  private static List<byte[]> segment(String... entries) {
    List<byte[]> segment = new ArrayList<>();
    segment.add(
        JournalEntry.newBuilder()
            .setHeader(SegmentHeader.newBuilder().setRangeId(1).setEpoch(1).setOwner("shard-1"))
            .build()
            .toByteArray());
    segment.addAll(RecordingReplay.snapshotOf(List.of(entries)));
    return segment;
  }

  private SnapshotReference snapshot(long ledgerId, Position upTo, String... state) {
    CRC32C checksum = new CRC32C();
    checksum.update(String.join("", state).getBytes(UTF_8));
    int bytes = String.join("", state).length();
    List<byte[]> entries = new ArrayList<>(RecordingReplay.snapshotOf(List.of(state)));
    entries.add(
        ByteBuffer.allocate(16)
            .putInt(state.length)
            .putLong(bytes)
            .putInt((int) checksum.getValue())
            .array());
    ledgers.put(ledgerId, entries);
    return SnapshotReference.newBuilder()
        .setLedgerId(ledgerId)
        .setSegment(upTo.segment())
        .setEntry(upTo.entry())
        .setByteSize(bytes)
        .setCrc32C((int) checksum.getValue())
        .build();
  }

  private JournalRecovery recovery() {
    return new JournalRecovery(
        ledgers.ledgers(), 1, replay, Runnable::run, new ConcurrencyLimiter(1));
  }

  private Recovered recover() {
    return get(recovery().run(range, CompletableFuture.completedFuture(null)));
  }

  @ParameterizedTest
  @ValueSource(
      ints = {
        Code.TimeoutException,
        Code.TooManyRequestsException,
        Code.BookieHandleNotAvailableException,
        Code.NotEnoughBookiesException,
        Code.ReadException,
        Code.DigestMatchException
      })
  void retainsATemporarilyUnreadableSnapshot(int code) {
    ledgers.readFailures.put(NEW_SNAPSHOT, code);

    assertThat(recover().cleaned(range)).isEqualTo(range);
    assertThat(replay.state).containsExactly("a", "b", "c", "d");
    assertThat(replay.replayed).hasSize(3);
  }

  @Test
  void dropsALostSnapshotButRetainsATemporarilyUnreadableOne() {
    ledgers.openFailures.put(NEW_SNAPSHOT, Code.NoSuchLedgerExistsOnMetadataServerException);
    ledgers.readFailures.put(OLD_SNAPSHOT, Code.TimeoutException);
    RangeRecord cleaned = recover().cleaned(range);

    assertThat(cleaned.getSnapshot()).isEqualTo(range.getPreviousSnapshot());
    assertThat(cleaned.hasPreviousSnapshot()).isFalse();
    assertThat(cleaned.getGarbageLedgerIdsList()).isEmpty();
    assertThat(replay.state).containsExactly("a", "b", "c", "d");
  }

  @ParameterizedTest
  @ValueSource(ints = {Code.NoSuchEntryException, Code.NoSuchLedgerExistsException})
  void dropsASnapshotThatNoBookieHas(int code) {
    ledgers.readFailures.put(NEW_SNAPSHOT, code);

    assertThat(recover().cleaned(range))
        .isEqualTo(
            range.toBuilder()
                .setSnapshot(range.getPreviousSnapshot())
                .clearPreviousSnapshot()
                .build());
  }

  @Test
  void dropsACorruptSnapshot() {
    ledgers.put(NEW_SNAPSHOT, segment("something", "else"));

    assertThat(recover().cleaned(range))
        .isEqualTo(
            range.toBuilder()
                .setSnapshot(range.getPreviousSnapshot())
                .clearPreviousSnapshot()
                .build());
  }

  @Test
  void closesAllLedgers() {
    recover();
    assertThat(ledgers.open).isEmpty();

    get(recovery().advance(range));
    assertThat(ledgers.open).isEmpty();
  }

  @Test
  void ledgersAreClosedWhenALaterOneCannotBeOpened() {
    ledgers.openFailures.put(SECOND_SEGMENT, Code.TimeoutException);

    assertThatThrownBy(this::recover).hasMessageContaining("Bookie operation timeout");
    assertThat(ledgers.open).isEmpty();

    // Follows both segments, the first of which it has opened when the second one fails.
    range = range.toBuilder().setSnapshot(range.getPreviousSnapshot()).build();
    assertThatThrownBy(() -> get(recovery().advance(range)))
        .hasMessageContaining("Bookie operation timeout");
    assertThat(ledgers.open).isEmpty();
  }
}
