package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.ByteString;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.SnapshotEventIds;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.IdentifiedRow;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Event id deduplication in the engine: batches, snapshots, overflow and late events. */
class EventIdsInRangeTest {

  private static final int RANGE = 3;
  private static final long HOUR = 3_600_000;
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);

  private RangeEngine engine = new RangeEngine(RANGE);

  private long count(String key) {
    return engine.reads().count(Batches.UID, Batches.METRIC, ALL, Batches.bytes(key));
  }

  private int[] apply(Batches batch) {
    engine.apply(batch.entry());
    return engine.duplicateRows(0);
  }

  private int[] overflowingRows(AcceptedBatch batch) {
    return engine.dryRun().overflowingRows(batch, Batches.columns(batch), () -> 0);
  }

  @Test
  void anEventIdCountsOnceForItsKeyAndNamespace() {
    assertThat(apply(Batches.batch().row("a", 1).eventId("x"))).isEmpty();
    assertThat(apply(Batches.batch().row("a", 1).eventId("x").row("b", 1).eventId("x")))
        .containsExactly(0);
    assertThat(apply(Batches.batch().namespace(9, "other").row("a", 1).eventId("x"))).isEmpty();
    assertThat(count("a")).isEqualTo(1);
    assertThat(count("b")).isEqualTo(1);
    assertThat(engine.stats().increments()).isEqualTo(3);
  }

  @Test
  void duplicatesWithinABatchCountOnceAndAreReported() {
    assertThat(
            apply(
                Batches.batch()
                    .row("a", 5)
                    .eventId("x")
                    .row("a", 7)
                    .row("a", 5)
                    .eventId("x")
                    .row("b", 1)
                    .row("a", 5)
                    .eventId("x")))
        .containsExactly(2, 4);
    assertThat(count("a")).isEqualTo(12);
    assertThat(count("b")).isEqualTo(1);
  }

  @Test
  void eachBatchOfAnEntryHasItsOwnDuplicateRows() {
    engine.apply(
        Batches.entry(
            Batches.batch().row("a", 1).eventId("x").accepted(),
            Batches.batch().row("b", 1).row("a", 1).eventId("x").accepted(),
            Batches.batch().row("c", 1).accepted()));
    assertThat(engine.duplicateRows(0)).isEmpty();
    assertThat(engine.duplicateRows(1)).containsExactly(1);
    assertThat(engine.duplicateRows(2)).isEmpty();
  }

  @Test
  void detectsDuplicatesAcrossBlocksOfALargeBatch() {
    Batches batch = Batches.batch();
    for (int row = 0; row < 3 * RowBlock.CAPACITY; row++) {
      batch.row("key-" + row % 700, 1).eventId("e" + row % 700);
    }
    assertThat(apply(batch)).hasSize(3 * RowBlock.CAPACITY - 700).startsWith(700).endsWith(1535);
    assertThat(engine.stats().increments()).isEqualTo(700);
    assertThat(count("key-699")).isEqualTo(1);
  }

  @Test
  void aDuplicateChangesNoRevisionOrWatermark() {
    long late = Batches.NOON - 2 * HOUR;
    apply(Batches.batch().row(Batches.METRIC, "a", 1, late).eventId("x"));
    Interval hour = Interval.window(WindowLevel.HOUR, WindowLevel.HOUR.start(late));
    assertThat(engine.reads().revision(Batches.UID, Batches.METRIC, hour)).isEqualTo(1);
    assertThat(apply(Batches.batch().row(Batches.METRIC, "a", 1, late).eventId("x")))
        .containsExactly(0);
    assertThat(engine.reads().revision(Batches.UID, Batches.METRIC, hour)).isEqualTo(1);
    assertThat(engine.reads().watermarkMillis(Batches.UID)).isEqualTo(late);
  }

  @Test
  void anIdConflictsIfItsMetricDeltaOrTimeDiffers() {
    apply(Batches.batch().row("a", 1).eventId("x"));
    assertThat(conflicts(Batches.batch().row("a", 1).eventId("x"))).isFalse();
    assertThat(conflicts(Batches.batch().row("a", 2).eventId("x"))).isTrue();
    assertThat(conflicts(Batches.batch().row("views", "a", 1, Batches.NOON).eventId("x"))).isTrue();
    assertThat(
            conflicts(Batches.batch().row(Batches.METRIC, "a", 1, Batches.NOON + 1).eventId("x")))
        .isTrue();
    assertThat(conflicts(Batches.batch().row("b", 2).eventId("x"))).isFalse();
    assertThat(conflicts(Batches.batch().row("a", 2).eventId("y"))).isFalse();
  }

  private boolean conflicts(Batches batch) {
    AcceptedBatch accepted = batch.accepted();
    return engine
        .dryRun()
        .conflicts(
            Batches.UID,
            IdentifiedRow.of(Batches.columns(accepted)).get(0),
            accepted.getAcceptedAtMillis(),
            null);
  }

  @Test
  void aRetryWithoutAnEventTimeIsADuplicateAtAnyAcceptanceTime() {
    apply(Batches.batch().untimed().row(Batches.METRIC, "a", 1, 0).eventId("x"));
    Batches again =
        Batches.batch()
            .acceptedAt(Batches.NOON + 5_000)
            .untimed()
            .row(Batches.METRIC, "a", 1, 0)
            .eventId("x");
    assertThat(conflicts(again)).isFalse();
    assertThat(apply(again)).containsExactly(0);
    Batches timed = Batches.batch().row(Batches.METRIC, "a", 1, Batches.NOON).eventId("x");
    assertThat(conflicts(timed)).isTrue();
  }

  @Test
  void anIdExpiresAfterTheHorizonInJournalTime() {
    apply(Batches.batch().row("a", 1).eventId("x"));
    Batches within = Batches.batch().acceptedAt(Batches.NOON + HOUR).row("a", 2).eventId("x");
    assertThat(conflicts(within)).isTrue();
    assertThat(apply(Batches.batch().acceptedAt(Batches.NOON + HOUR).row("a", 1).eventId("x")))
        .containsExactly(0);
    Batches after =
        Batches.batch().acceptedAt(Batches.NOON + HOUR + 16_000).row("a", 2).eventId("x");
    assertThat(conflicts(after)).isFalse();
    assertThat(apply(after)).isEmpty();
    assertThat(count("a")).isEqualTo(3);
  }

  @Test
  void aDuplicateOfAHugeDeltaDoesNotOverflow() {
    long huge = Long.MAX_VALUE - 10;
    apply(Batches.batch().row("a", huge).eventId("x"));
    assertThat(engine.dryRun().couldOverflow(huge)).isTrue();
    assertThat(
            overflowingRows(
                Batches.batch()
                    .row("a", huge)
                    .eventId("x")
                    .row("a", huge)
                    .eventId("y")
                    .row("a", 10)
                    .eventId("z")
                    .row("a", 10)
                    .eventId("z")
                    .row("a", 1)
                    .accepted()))
        .containsExactly(1, 4);
  }

  @Property(tries = 30)
  void countsMatchAModelAcrossSnapshots(@ForAll long seed) {
    engine = new RangeEngine(RANGE);
    Random random = new Random(seed);
    Map<String, Long> counts = new HashMap<>();
    Map<String, Long> acceptedAt = new HashMap<>();
    RangeEngine straight = new RangeEngine(RANGE);
    long now = Batches.NOON;
    for (int i = 0; i < 40; i++) {
      // Ids are never near the horizon, where expiry may lag by two ticks.
      now += random.nextInt(8) == 0 ? 2 * HOUR : 10_000;
      Batches batch = Batches.batch().acceptedAt(now);
      int rows = 1 + random.nextInt(random.nextInt(5) == 0 ? 1_500 : 20);
      for (int row = 0; row < rows; row++) {
        String key = "key-" + random.nextInt(20);
        batch.row(key, 1);
        Long seen = null;
        if (random.nextBoolean()) {
          String id = "e" + random.nextInt(300);
          batch.eventId(id);
          seen = acceptedAt.get(key + "/" + id);
          if (seen == null || now - seen > HOUR) {
            seen = null;
            acceptedAt.put(key + "/" + id, now);
          }
        }
        if (seen == null) {
          counts.merge(key, 1L, Long::sum);
        }
      }
      straight.apply(batch.entry());
      engine.apply(batch.entry());
      if (random.nextInt(6) == 0) {
        engine = RangeEngine.restore(RANGE, engine.snapshots().write(4096 << random.nextInt(6)));
      }
    }
    counts.forEach((key, count) -> assertThat(count(key)).as(key).isEqualTo(count));
    assertThat(engine.stats().increments())
        .isEqualTo(counts.values().stream().mapToLong(Long::longValue).sum());
    assertThat(engine.snapshots().write(9_000))
        .containsExactlyElementsOf(straight.snapshots().write(9_000));
  }

  @Test
  void rejectsASnapshotWithCorruptEventIds() throws IOException {
    apply(Batches.batch().row("a", 1).eventId("x").row("a", 1).eventId("yy"));
    assertRejected(ids -> ids.setIdLengths(0, 17), "the snapshot's event ids are truncated");
    assertRejected(ids -> ids.setIdLengths(0, 0), "the snapshot's event ids are truncated");
    assertRejected(ids -> ids.setIdLengths(0, -1), "the snapshot's event ids are truncated");
    assertRejected(
        ids -> ids.setIds(ByteString.copyFromUtf8("xyyz")), "snapshot ids: 3 (expected: 4)");
    assertRejected(ids -> ids.setSlots(0, 1), "the snapshot has event ids of an unknown key");
    assertRejected(ids -> ids.setSlots(0, -1), "the snapshot has event ids of an unknown key");
    assertRejected(
        ids -> ids.setAcceptedAt(0, 1),
        "the snapshot has an event id outside the deduplication window");
    assertRejected(
        ids -> ids.setForgottenBefore(-1), "the snapshot has an invalid expiry time for event ids");
    assertRejected(ids -> ids.clearPayloads(), "snapshot payloads: 0 (expected: 2)");
    assertRejected(
        ids -> ids.setIds(ByteString.copyFromUtf8("xx")).setIdLengths(0, 1).setIdLengths(1, 1),
        "the snapshot has a duplicate event id");
  }

  private void assertRejected(Consumer<SnapshotEventIds.Builder> damage, String message)
      throws IOException {
    List<byte[]> damaged = new ArrayList<>();
    for (byte[] chunk : engine.snapshots().write(4096)) {
      ByteArrayInputStream in = new ByteArrayInputStream(chunk);
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      SnapshotPiece piece = SnapshotPiece.parseDelimitedFrom(in);
      while (piece != null) {
        SnapshotPiece.Builder changed = piece.toBuilder();
        if (changed.hasEventIds()) {
          damage.accept(changed.getEventIdsBuilder());
        }
        changed.build().writeDelimitedTo(out);
        piece = SnapshotPiece.parseDelimitedFrom(in);
      }
      damaged.add(out.toByteArray());
    }
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RangeEngine.restore(RANGE, damaged))
        .withMessage(message);
  }

  @Test
  void aBatchWithoutIdsHasNoIdentifiedRows() {
    assertThat(IdentifiedRow.of(new BatchColumns())).isEmpty();
    assertThat(
            IdentifiedRow.of(
                Batches.columns(Batches.batch().row("a", 1).row("bb", 1).eventId("x").accepted())))
        .singleElement()
        .satisfies(row -> {
          assertThat(row.row()).isEqualTo(1);
          assertThat(row.key().toStringUtf8()).isEqualTo("bb");
          assertThat(row.id().bytes().toStringUtf8()).isEqualTo("x");
        });
  }
}
