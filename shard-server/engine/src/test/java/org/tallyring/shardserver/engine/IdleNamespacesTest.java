package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.snapshot.NamespaceCodec;
import org.tallyring.shardserver.engine.state.CountsVersion;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.testkit.Seed;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Tests a range with many small namespaces in storage format 5, which packs them on the heap. */
final class IdleNamespacesTest {

  private static final long HOUR = 3_600_000;
  private static final int TENANTS = 100;

  private final FlushingEngine range = new FlushingEngine(Seed.get());

  /** A tenant's share of one range: 6 keys in 3 metrics. */
  static Batches filled(int uid) {
    Batches batch = tenant(uid);
    for (int i = 0; i < 18; i++) {
      batch.row("m" + i / 6, "key-" + i % 6, i + 1, NOON);
    }
    return batch;
  }

  private static Batches tenant(int uid) {
    return Batches.batch().namespace(uid, "t" + uid);
  }

  private void apply(JournalEntry entry) {
    range.apply(inFormat5(entry));
  }

  private static JournalEntry inFormat5(JournalEntry entry) {
    return entry.toBuilder().setStorageFormat(5).build();
  }

  @Test
  void packingChangesNoSnapshotAndNoEvent() {
    Random random = new Random(Seed.get());
    RangeEngine unpacked =
        new RangeEngine(FlushingEngine.RANGE, HistoryFiles.NONE, StorageFormat.INITIAL);
    unpacked.evict(1L << 40, 1L << 40, 0);
    long now = NOON;
    for (int i = 0; i < 1_500; i++) {
      int uid = 1 + random.nextInt(TENANTS);
      now += random.nextLong(2 * HOUR);
      JournalEntry entry =
          random.nextInt(8) == 0
              ? Batches.definition(
                  NamespaceDefinition.newBuilder()
                      .setUid(uid)
                      .setName("t" + uid)
                      .setRevision(i)
                      .setLatenessMillis(random.nextLong(5 * HOUR)))
              : tenant(uid)
                  .acceptedAt(now)
                  .row("m", "k" + random.nextInt(5), 1, now - random.nextLong(3 * HOUR))
                  .eventId("id" + i)
                  .entry();
      apply(entry);
      unpacked.apply(inFormat5(entry));
      if (i % 400 == 0) {
        range.engine =
            RangeEngine.restore(
                FlushingEngine.RANGE, range.engine.history().view(4_096).cut().write());
      }
      range.evictIdle();
      assertThat(range.engine.reads().eventCount()).isEqualTo(unpacked.reads().eventCount());
    }

    assertThat(unpacked.stats().evictedBytes()).isZero();
    assertThat(range.engine.stats().size(1).bytes())
        .isLessThan(unpacked.stats().size(1).bytes() / 4);
    assertThat(range.engine.stats().keys()).isEqualTo(unpacked.stats().keys());
    assertThat(range.engine.history().view(4_096).cut().write())
        .containsExactlyElementsOf(unpacked.history().view(4_096).cut().write());
    assertThat(range.engine.snapshots().write(4_096))
        .containsExactlyElementsOf(unpacked.snapshots().write(4_096));
  }

  @Test
  void aCachedResultIsOutdatedByAWriteThatWasPackedSince() {
    EngineState state = new EngineState(0, range.files, new NamespaceCodec());
    state.history.upgrade(StorageFormat.LATEST);
    List<CountsVersion> versions = new ArrayList<>();
    for (int round = 1; round <= 3; round++) {
      for (int uid = 1; uid <= TENANTS; uid++) {
        state.namespaces.forWriting(uid, "t" + uid).metricTable().forWriting("m");
      }
      state.namespaces.evictor().evict(0, 0, round * HOUR);
      versions.add(
          state.namespace(1).metrics().get(0).reads().version(Interval.window(WindowLevel.ALL, 0)));
    }

    assertThat(versions).doesNotHaveDuplicates();
  }

  @Test
  void eventIdsTakeNoFileAndOneClockEntry() {
    for (int uid = 1; uid <= TENANTS; uid++) {
      apply(filled(uid).eventId("id").entry());
    }
    range.flush();
    range.evictIdle();

    assertThat(range.files.files()).isEmpty();
    assertThat(range.engine.clockEntry(NOON + 60_000, 0)).isNull();
    JournalEntry expiry = Objects.requireNonNull(range.engine.clockEntry(NOON + 48 * HOUR, 0));
    assertThat(expiry.getBatches().getBatchesCount()).isEqualTo(TENANTS);
    apply(expiry);
    assertThat(range.engine.clockEntry(NOON + 96 * HOUR, 0)).isNull();
  }

  @Test
  void deletedNamespacesLeaveABoundedRest() {
    long halfway = 0;
    for (int uid = 1; uid <= 10_000; uid++) {
      apply(tenant(uid).row("k", 1).entry());
      apply(Batches.deletion(uid));
      halfway = uid == 5_000 ? range.engine.stats().size().bytes() : halfway;
    }
    apply(filled(6_000).entry());

    assertThat(range.engine.stats().size().bytes()).isEqualTo(halfway);
  }

  @Test
  void aRestoreSerializesNothing() {
    for (int uid = 1; uid <= 1_000; uid++) {
      apply(filled(uid).entry());
    }
    List<byte[]> stored = range.engine.history().view(1 << 16).cut().write();

    RangeEngine restored = RangeEngine.restore(FlushingEngine.RANGE, stored);

    assertThat(restored.stats().evictedBytes()).isZero();
    assertThat(restored.stats().size().bytes()).isLessThan(1_000 * 2_400);
    assertThat(restored.history().view(1 << 16).cut().write()).containsExactlyElementsOf(stored);
  }
}
