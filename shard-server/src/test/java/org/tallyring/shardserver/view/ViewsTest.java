package org.tallyring.shardserver.view;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.Scans;
import org.tallyring.shardserver.engine.query.RangeView;
import org.tallyring.shardserver.history.InMemoryHistory;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

final class ViewsTest {

  private static final long UID = 7;
  private static final long HOUR = 3_600_000;
  private static final NamespaceDefinition SHOP =
      NamespaceDefinition.newBuilder().setUid(UID).build();

  private long budget = Long.MAX_VALUE;
  private final Views views = new Views(() -> budget);

  private static Scan span(String metric, int firstHour) {
    return new Scan(
        Scans.plan(
                metric,
                new Interval(WindowLevel.HOUR, firstHour * HOUR, (firstHour + 24) * HOUR),
                Map.of())
            .setRankKeys(true)
            .build(),
        Calendar.UTC);
  }

  @Test
  void pinnedGroupsAreChargedUntilTheyExpire() {
    ScanResponse groups =
        ScanResponse.newBuilder().addGroups(ScanGroup.getDefaultInstance()).build();
    views.pinGroups(UID, 1, groups, 0);
    assertThat(views.pinnedGroups(UID, 1, 1)).containsExactly(groups);
    assertThat(views.bytes()).isPositive();

    views.expire(range -> true, 1 + Views.IDLE_MILLIS);
    assertThat(views.pinnedGroups(UID, 1, 1 + Views.IDLE_MILLIS)).isEmpty();
    assertThat(views.bytes()).isZero();
  }

  private static Views.Part part(int range, long frozenAt, long builtAt) {
    return part(new RangeEngine(range), range, frozenAt, builtAt);
  }

  /** A range with 1,000 keys in the first hour. */
  private static RangeEngine rangeWithKeys(int keyLength) {
    RangeEngine engine = new RangeEngine(0, new InMemoryHistory(), StorageFormat.LATEST);
    Batches batch = Batches.batch().namespace(UID, "shop").acceptedAt(HOUR);
    for (int i = 0; i < 1_000; i++) {
      batch.row("a", i + "x".repeat(keyLength), 1, 1);
    }
    engine.apply(batch.entry());
    return engine;
  }

  private static Views.Part part(RangeEngine engine, int range, long frozenAt, long builtAt) {
    RangeView view = engine.reads().scans().view(UID, span("a", 0), () -> {}).refresh(null).get();
    return Views.Part.after(
        view, RangeVersion.newBuilder().setRangeId(range).setEpoch(1).build(), frozenAt, builtAt);
  }

  private Views.View filled(String metric) {
    Views.View view = Objects.requireNonNull(views.demand(SHOP, span(metric, 0), true, 0));
    views.put(view, part(0, 0, 0));
    return view;
  }

  @Test
  void aTopKGetsItsViewWithTheSecondQuery() {
    assertThat(views.demand(SHOP, span("a", 0), false, 0)).isNull();
    assertThat(views.demand(SHOP, span("a", 0), false, 0)).isNotNull();
    assertThat(views.demand(SHOP.toBuilder().setRevision(1).build(), span("a", 0), false, 0))
        .isNull();
  }

  @Test
  void aSlowScanIsReusedForOneSecondAfterItsEnd() {
    Views.Part part = part(0, 100, 4_000);

    assertThat(part.isFresh(4_999)).isTrue();
    assertThat(part.isFresh(5_000)).isFalse();
    assertThat(part.isFresh(99)).as("after the clock was set back").isFalse();
  }

  @Test
  void aSpanContinuesFromItsPreviousViewWhichThenExpiresEarly() {
    Views.Part part = filled("a").part(0, 1);
    long bytes = views.bytes();

    Views.View slid = Objects.requireNonNull(views.demand(SHOP, span("a", 1), false, 0));
    views.expire(range -> true, Views.SUPERSEDED_MILLIS);

    assertThat(slid.part(0, 1)).isNotNull().isSameAs(part);
    assertThat(slid.part(0, 2)).as("another epoch").isNull();
    assertThat(views.bytes()).isCloseTo(bytes, Offset.offset(100L));
    assertThat(views.demand(SHOP, span("a", 30), false, 0)).isNull();
  }

  @Test
  void aPinOutlivesANewerRankingAndTheMoveOfItsRange() {
    Views.View view = filled("a");
    Views.Moment first = Objects.requireNonNull(view.part(0, 1)).moment();
    views.pin(UID, 42, first, 0);
    views.put(view, part(0, 5_000, 5_000));
    views.expire(range -> false, 5_000);

    assertThat(view.part(0, 1)).isNull();
    assertThat(views.pinned(UID, 42, 5_000)).containsExactly(first);
    assertThat(views.pinned(UID + 1, 42, 5_000)).isEmpty();
  }

  @Test
  void theLeastRecentlyUsedViewIsDroppedFirst() {
    Views.View first = filled("a");
    Views.View second = filled("b");
    budget = views.bytes();
    filled("a");
    filled("c");

    assertThat(first.part(0, 1)).isNotNull();
    assertThat(second.part(0, 1)).isNull();
    assertThat(views.bytes()).isEqualTo(budget);
  }

  @Test
  void aTopKViewOverTheBudgetIsNotBuiltAgainAndDisplacesNoOther() {
    Views.View small = filled("b");
    filled("c");
    budget = views.bytes() + 10_000;
    Views.Part large = part(rangeWithKeys(1), 0, 0, 0);
    int built = 0;
    for (int query = 0; query < 10; query++) {
      // The span slides once.
      Views.View view = views.demand(SHOP, span("a", query / 5), false, 0);
      if (view != null) {
        built++;
        views.put(view, large);
      }
    }

    assertThat(built).isEqualTo(1);
    assertThat(small.part(0, 1)).isNotNull();
    budget = Long.MAX_VALUE;
    assertThat(views.demand(SHOP, span("a", 1), false, 0)).isNotNull();
  }

  @Test
  void theKeysOfANamespaceThatCanBeEvictedAreChargedByTheirLength() {
    RangeEngine engine = rangeWithKeys(800);
    Views.View view = filled("a");
    views.put(view, part(engine, 0, 0, 0));
    assertThat(views.bytes()).isLessThan(100_000);

    engine.evictAll();
    views.put(view, part(engine, 0, 0, 0));
    assertThat(views.bytes()).isBetween(800_000L, 1_000_000L);
  }

  @Test
  void anEvictionDropsTheViewAndChargesThePinsForTheKeys() {
    RangeEngine engine = rangeWithKeys(800);
    Views.View view = filled("a");
    Views.Part part = part(engine, 0, 0, 0);
    views.put(view, part);
    views.pin(UID, 42, part.moment(), 0);

    engine.evictAll();
    views.expire(range -> true, 1);

    assertThat(view.part(0, 1)).isNull();
    assertThat(views.pinned(UID, 42, 1)).containsExactly(part.moment());
    assertThat(views.bytes()).isBetween(800_000L, 1_000_000L);
    views.expire(range -> true, 1 + Views.IDLE_MILLIS);
    assertThat(views.bytes()).isZero();
  }

  @Test
  void onlyTheLatestPinsStayWhateverTheirSize() {
    budget = 1;
    for (int reading = 41; reading <= 42; reading++) {
      for (int range : List.of(5, 20, 63)) {
        views.pin(UID, reading, part(range, 0, 0).moment(), 0);
      }
    }

    assertThat(views.pinned(UID, 41, 0)).isEmpty();
    assertThat(views.pinned(UID, 42, 0))
        .extracting(moment -> moment.range().getRangeId())
        .containsExactly(5, 20, 63);
  }

  @Test
  void eachPageDefersTheIdleExpiryWhichFreesEverything() {
    views.pin(UID, 42, Objects.requireNonNull(filled("a").part(0, 1)).moment(), 0);
    long now = 0;
    for (int page = 0; page < 3; page++) {
      now += Views.IDLE_MILLIS - 1;
      assertThat(views.pinned(UID, 42, now)).hasSize(1);
    }

    assertThat(views.pinned(UID, 42, now + Views.IDLE_MILLIS)).isEmpty();
    views.expire(range -> true, now + Views.IDLE_MILLIS);
    assertThat(views.bytes()).isZero();
  }
}
