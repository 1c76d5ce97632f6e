package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.UID;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.apply.HistoryDiscards;
import org.tallyring.shardserver.engine.apply.StoredPart;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Flushes, queries and discards when a history file cannot be read. */
class DamagedHistoryTest {

  private static final long HOUR = 3_600_000;

  private final ModelCluster cluster = new ModelCluster(1, StorageFormat.LATEST, 1);
  private final FlushingEngine owner = cluster.owner(0);
  private final NamespaceDefinition.Builder definition =
      NamespaceDefinition.newBuilder()
          .setRevision(1)
          .addMetrics(MetricDefinition.newBuilder().setName("sales").addLabels("country"));

  DamagedHistoryTest() {
    cluster.applyEverywhere(Rows.defined(definition), NOON);
  }

  private List<Integer> sell(String key, int hoursAgo, String id) {
    return cluster.record(
        0,
        Batches.batch()
            .row("sales", key, 1, NOON - hoursAgo * HOUR)
            .labels("country", "DE")
            .eventId(id)
            .accepted());
  }

  private static Interval hours(int fromHoursAgo, int toHoursAgo) {
    return new Interval(
        WindowLevel.HOUR, BucketWidth.MINUTE, NOON - fromHoursAgo * HOUR, NOON - toHoursAgo * HOUR);
  }

  private long count(Interval time) {
    return owner.engine.reads().count(UID, "sales", time, Batches.bytes("lamp"));
  }

  private List<StoredPart> damage(Predicate<StoredPart> which) {
    List<StoredPart> parts =
        owner.engine.history().storedParts().get().stream().filter(which).toList();
    parts.forEach(part -> owner.files.damage(part.file()));
    return parts;
  }

  private void discard(List<StoredPart> parts) {
    cluster.apply(
        0,
        JournalEntry.newBuilder().setHistoryDiscarded(HistoryDiscards.entryFor(parts)).build(),
        NOON);
  }

  @Test
  void aFlushAfterADeletionLeavesUnreadableLayersInPlace() {
    sell("spam", 5, "");
    sell("lamp", 5, "");
    sell("lamp", 0, "");
    owner.flush();
    List<StoredPart> damaged = damage(part -> true);
    cluster.apply(0, Rows.deleted(NOON, "spam", false), NOON);
    sell("lamp", 5, "");
    sell("lamp", 3, "");

    owner.flush();

    assertThat(owner.engine.history().storedParts().get()).containsAll(damaged);
    assertThat(owner.engine.history().headBytes()).isZero();
    assertThat(count(hours(3, 2))).isEqualTo(1);
    assertThatThrownBy(() -> count(hours(5, 4))).isInstanceOf(HistoryException.class);
  }

  @Test
  void runsOfEventIdsAreMergedAroundAnUnreadableOne() {
    sell("lamp", 0, "first");
    owner.flush();
    // The filter is loaded, so only a lookup of this id reads the file.
    assertThat(sell("lamp", 0, "first")).containsExactly(0);
    List<StoredPart> damaged = damage(part -> part.bucket() == null);

    for (int i = 0; i < 8; i++) {
      sell("lamp", 0, "id-" + i);
      owner.flush();
    }

    assertThat(
            owner.engine.history().storedParts().get().stream()
                .filter(part -> part.bucket() == null))
        .hasSize(2)
        .containsAll(damaged);
    assertThat(sell("lamp", 0, "id-0")).containsExactly(0);
  }

  /** A span of most of a day is computed as the day minus the hours outside of it. */
  @Test
  void aDiscardedBucketIsReportedAsInexactAndNeverSubtracted() {
    IntStream.rangeClosed(0, 12).forEach(hoursAgo -> sell("lamp", hoursAgo, ""));
    owner.flush();

    discard(
        owner.engine.history().storedParts().get().stream()
            .filter(part -> hours(12, 11).equals(part.bucket()))
            .toList());

    for (ModelCluster each : List.of(cluster, cluster.restored(2, definition, NOON))) {
      RangeEngine engine = each.engineOf("lamp");
      assertThat(engine.reads().quality(UID, "sales", hours(12, 11)).maxError()).isEqualTo(13);
      assertThat(engine.reads().quality(UID, "sales", hours(11, -1))).isEqualTo(CountQuality.EXACT);
      assertThat(Scans.of(engine).total(UID, "sales", hours(12, 11))).hasValue(0);
      assertThat(Scans.of(engine).total(UID, "sales", hours(11, -1), Map.of("country", "DE")))
          .hasValue(12);
    }
    cluster.assertOwnersEqualReplicas();
  }
}
