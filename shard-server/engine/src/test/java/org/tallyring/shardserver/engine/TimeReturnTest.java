package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.TimeReturned;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.testkit.Seed;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Tests the state that {@link AllOperationsModelTest} does not model: hits, rules and sealed
 * windows.
 */
final class TimeReturnTest {

  private static final long SECOND = 1_000;
  private static final long HOUR = 3_600_000;
  private static final long YEAR = 8_760 * HOUR;
  private static final ThresholdRule BUSY =
      ThresholdRule.newBuilder()
          .setName("busy")
          .setMetric("views")
          .setSpanMillis(60 * SECOND)
          .setLimit(1)
          .build();

  private final ModelCluster cluster = new ModelCluster(1, StorageFormat.LATEST, Seed.get());
  private long now = Batches.NOON;

  TimeReturnTest() {
    NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder().setRevision(1).addRules(BUSY);
    definition.addMetricsBuilder().setName("views");
    definition
        .addMetricsBuilder()
        .setName("wide")
        .getFixedWindowBuilder()
        .setBucketMillis(HOUR / 4);
    definition
        .addMetricsBuilder()
        .setName("calls")
        .getSlidingWindowBuilder()
        .setHorizonMillis(60 * SECOND);
    cluster.apply(0, Rows.defined(definition), now);
  }

  @AfterEach
  void compareWithAReplay() {
    cluster.assertOwnersEqualReplicas();
  }

  private void write(String metric) {
    cluster.record(0, Batches.batch().acceptedAt(now).row(metric, "a", 1, now).accepted());
    cluster.owner(0).flush();
    cluster.owner(0).restart();
  }

  private void jump(boolean confirmed) {
    now += YEAR;
    cluster.unconfirmedMillis = confirmed ? 0 : YEAR;
  }

  private void returnTime(boolean repair) {
    now -= YEAR;
    cluster.unconfirmedMillis = 0;
    cluster.apply(0, returned(repair), now);
  }

  private JournalEntry returned(boolean repair) {
    return JournalEntry.newBuilder()
        .setTimeReturned(TimeReturned.newBuilder().setMillis(now).setRepair(repair))
        .build();
  }

  private EngineReads reads() {
    return cluster.owner(0).engine.reads();
  }

  private long events(EventKind kind) {
    return reads().events(new EventQuery(0, 0, "", EnumSet.of(kind), 0, 1_000)).events().stream()
        .filter(event -> event.getJournalTimeMillis() == now)
        .count();
  }

  @ParameterizedTest
  @CsvSource({"8,2,true", "900,1,false"})
  void aSlidingWindowKeepsItsHitsOrReportsTheirLoss(int seconds, int count, boolean exact) {
    write("calls");
    jump(false);
    write("calls");
    now += seconds * SECOND;
    write("calls");
    returnTime(false);
    write("calls");

    Interval span =
        new Interval(WindowLevel.MINUTE, BucketWidth.MILLISECOND, now - 30 * SECOND, now + 1);
    assertThat(reads().count(Batches.UID, "calls", span, Batches.bytes("a"))).isEqualTo(count);
    assertThat(reads().quality(Batches.UID, "calls", span).equals(CountQuality.EXACT))
        .isEqualTo(exact);
  }

  @Test
  void aRestoreAfterARepairKeepsNewEventIdsAlthoughAnotherRangeWasIdle() {
    ModelCluster two = new ModelCluster(2, StorageFormat.LATEST, Seed.get());
    NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder().setRevision(1);
    definition.addMetricsBuilder().setName("views");
    two.applyEverywhere(Rows.defined(definition), now);
    for (char key = 'a'; key <= 'z'; key++) {
      send(two, String.valueOf(key), "misdated", now + YEAR);
    }
    two.applyEverywhere(returned(/* repair= */ true), now);
    assertThat(send(two, "a", "order-1", now)).isEmpty();

    assertThat(send(two.restored(2, definition, now), "a", "order-1", now)).containsExactly(0);
  }

  @Test
  void aReturnInTheHourOfARepairKeepsTheWideBucketsBetweenThem() {
    jump(/* confirmed= */ true);
    write("wide");
    returnTime(/* repair= */ true);
    now += HOUR / 4;
    Interval between =
        new Interval(WindowLevel.MINUTE, new BucketWidth(HOUR / 4), now, now + HOUR / 4);
    write("wide");
    now += HOUR / 4;
    jump(/* confirmed= */ false);
    write("wide");
    returnTime(/* repair= */ false);
    write("wide");

    assertThat(reads().kept(Batches.UID, "wide", between).keeps(between)).isTrue();
  }

  /** Returns the duplicate rows. */
  private static List<Integer> send(ModelCluster to, String key, String id, long millis) {
    return to.record(
        to.rangeOf(key),
        Batches.batch().acceptedAt(millis).row("views", key, 1, millis).eventId(id).accepted());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rulesFireAndWindowsAreSealedAgain(boolean repair) {
    jump(repair);
    write("views");
    JournalEntry.Builder check = JournalEntry.newBuilder();
    check
        .getRuleCheckedBuilder()
        .setNamespaceUid(Batches.UID)
        .setRule(BUSY)
        .getProgressBuilder()
        .setCheckedUntilMillis(now);
    cluster.apply(0, check.build(), now);
    returnTime(repair);
    now += HOUR;
    write("views");
    assertThat(reads().rules().of(Batches.NAMESPACE, BUSY).hasProgress()).isFalse();

    now += 2 * HOUR;
    cluster.record(0, Batches.batch().acceptedAt(now).row("views", "a", 1, now).accepted());
    assertThat(events(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED)).isEqualTo(1);
    assertThat(events(EventKind.EVENT_KIND_WINDOW_SEALED)).isEqualTo(1);
  }
}
