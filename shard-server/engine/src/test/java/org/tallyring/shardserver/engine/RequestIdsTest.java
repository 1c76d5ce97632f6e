package org.tallyring.shardserver.engine;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.UID;
import static org.tallyring.shardserver.engine.Batches.batch;
import static org.tallyring.shardserver.engine.Batches.session;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.BatchRejected;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.snapshot.SnapshotReader;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;

/** The size, snapshots and expiry of request ids, producer sessions and final rejections. */
final class RequestIdsTest {

  private static final int REQUESTS = 5_000;
  private static final int CHUNK_BYTES = 4096;
  private static final long MINUTE = 60_000;
  private static final long OTHER_UID = UID + 1;

  private final RangeEngine engine = new RangeEngine(0, HistoryFiles.NONE, StorageFormat.INITIAL);

  private void useFormat(int format) {
    engine.apply(
        JournalEntry.newBuilder()
            .setStorageFormat(format)
            .setBatches(AcceptedBatches.getDefaultInstance())
            .build());
  }

  private void request(Batches batch, int id, long sequence) {
    batch.acceptedAt(NOON).session(session(id), sequence).row("a", 1).returningCounts();
    engine.apply(
        Batches.entry(
            Batches.changed(batch.accepted(), each -> Batches.ofRequest(each, 2L * id + 1))));
  }

  private void fill() {
    for (int id = 1; id <= REQUESTS; id++) {
      request(batch(), id, 1);
    }
  }

  private void reject(long uid, int id) {
    BatchRejected.Builder rejection =
        BatchRejected.newBuilder()
            .setSessionId(session(id))
            .setSequence(1)
            .setRequestFingerprint(1)
            .setNamespaceUid(uid);
    engine.apply(
        JournalEntry.newBuilder().setAcceptedAtMillis(NOON).setBatchRejected(rejection).build());
  }

  private EngineState restored() {
    return SnapshotReader.read(0, engine.snapshots().write(CHUNK_BYTES), HistoryFiles.NONE);
  }

  private void tick(int firstMinute, int lastMinute) {
    for (int minute = firstMinute; minute <= lastMinute; minute++) {
      JournalEntry entry = engine.clockEntry(NOON + minute * MINUTE, 0);
      if (entry != null) {
        engine.apply(entry);
      }
    }
  }

  @Test
  void aRequestTakesLessThan40BytesOnTheHeapAndInASnapshot() {
    useFormat(StorageFormat.LATEST);
    fill();

    assertThat(restored().sessions.bytes(UID)).isBetween(24L * REQUESTS, 34L * REQUESTS);
    assertThat(engine.snapshots().write(CHUNK_BYTES).stream().mapToInt(chunk -> chunk.length).sum())
        .isLessThan(40 * REQUESTS);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5, StorageFormat.LATEST})
  void aSnapshotKeepsEveryResult(int format) {
    useFormat(format);
    fill();
    Batches large =
        batch().namespace(OTHER_UID, "other").acceptedAt(NOON + MINUTE).returningCounts();
    for (int row = 0; row < REQUESTS; row++) {
      large.row("b", 1);
    }
    engine.apply(large.session(session(-1), 1).entry());

    List<byte[]> chunks = engine.snapshots().write(CHUNK_BYTES);
    assertThat(
            SnapshotReader.isSame(
                chunks, RangeEngine.restore(0, chunks).snapshots().write(CHUNK_BYTES)))
        .isTrue();
    EngineState state = restored();
    for (int id = 1; id <= REQUESTS; id++) {
      assertThat(requireNonNull(state.sessions.results(session(id), 1)).getCountsList())
          .containsExactly((long) id);
    }
    assertThat(requireNonNull(state.sessions.results(session(-1), 1)).getCountsList())
        .isEqualTo(LongStream.rangeClosed(1, REQUESTS).boxed().toList());
    assertThat(state.sessions.bytes(UID) + state.sessions.bytes(format >= 5 ? OTHER_UID : 0))
        .isEqualTo(state.sessions.bytes());
  }

  @ParameterizedTest
  @CsvSource({"4,false", "4,true", "5,false", StorageFormat.LATEST + ",false"})
  void clockEntriesFreeRequestIdsAfterTheirHour(int format, boolean deleted) {
    useFormat(format);
    fill();
    if (deleted) {
      engine.apply(Batches.deletion(UID));
    }
    long freeable = restored().sessions.bytes();
    long before = engine.stats().size().bytes();

    assertThat(engine.clockEntry(NOON + 58 * MINUTE, 0)).isNull();
    tick(1, 60);
    assertThat(engine.dryRun().lastSequence(session(1))).isEqualTo(1);
    tick(61, 62);
    assertThat(engine.stats().size().bytes()).isCloseTo(before - freeable, within(1_000L));
    assertThat(engine.clockEntry(NOON + 70 * MINUTE, 0)).isNull();
  }

  @Test
  void clockEntriesFreeTheRejectionsOfARangeWithoutNamespaces() {
    useFormat(StorageFormat.LATEST);
    reject(UID, 1);

    tick(1, 60);
    assertThat(restored().rejections.bytes(UID)).isPositive();
    tick(61, 62);
    assertThat(restored().rejections.bytes()).isZero();
  }

  @Test
  void aDeletionFreesOnlyTheRequestIdsOfItsNamespace() {
    useFormat(StorageFormat.LATEST);
    fill();
    request(batch().namespace(OTHER_UID, "other"), -1, 1);
    reject(UID, -2);
    reject(OTHER_UID, -3);

    engine.apply(Batches.deletion(UID));
    // The second batch of a request was admitted while the deletion was in flight.
    request(batch(), 1, 2);

    EngineState state = restored();
    assertThat(state.sessions.bytes()).isPositive().isEqualTo(state.sessions.bytes(OTHER_UID));
    assertThat(state.rejections.bytes()).isPositive().isEqualTo(state.rejections.bytes(OTHER_UID));
  }
}
