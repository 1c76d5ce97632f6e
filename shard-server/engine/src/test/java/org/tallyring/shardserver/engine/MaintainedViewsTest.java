package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableMap;
import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.KeptValue;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.query.RangeView;
import org.tallyring.shardserver.engine.query.ViewReads;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Views follow their changes instead of scanning, and cost what changed. */
class MaintainedViewsTest {

  private static final long MINUTE = 60_000;
  private static final MetricDefinition CLICKS =
      MetricDefinition.newBuilder().setName("clicks").addLabels("country").build();
  private static final ImmutableMap<String, String> GERMANY = ImmutableMap.of("country", "DE");

  private final Random random = new Random(Seed.get());
  private final ViewChecks checks = new ViewChecks(Seed.get());
  private long now = Batches.NOON;

  private static FlushingEngine engine(MetricDefinition metric) {
    return engine(metric, StorageFormat.LATEST);
  }

  private static FlushingEngine engine(MetricDefinition metric, int format) {
    FlushingEngine owner = new FlushingEngine(1);
    owner.apply(
        Rows.defined(NamespaceDefinition.newBuilder().setRevision(1).addMetrics(metric)).toBuilder()
            .setStorageFormat(format)
            .build());
    return owner;
  }

  private void write(
      FlushingEngine owner, MetricDefinition metric, int rows, int keys, Supplier<String> country) {
    Batches batch = Batches.batch().acceptedAt(now);
    for (int i = 0; i < rows; i++) {
      long time = now + MINUTE * (random.nextBoolean() ? 0 : 2 - random.nextInt(100));
      batch
          .row(
              metric.getName(),
              key(random.nextInt(random.nextInt(4) == 0 ? 5 : keys)),
              random.nextInt(3) == 0 ? -1 : 1 + random.nextInt(2),
              time)
          .labels("country", country.get());
      if (Values.areKeptBy(metric)) {
        batch.asValue();
      }
    }
    owner.apply(batch.entry());
  }

  /** Keys of all lengths around the limit of inline keys, with long common prefixes. */
  private static String key(int number) {
    return "\u00e9".repeat(number % 14) + number;
  }

  private String country() {
    return random.nextBoolean() ? "DE" : "FR";
  }

  private Interval span() {
    return ViewChecks.last(WindowLevel.MINUTE, 90, now);
  }

  @Test
  void spansFollowLateAndNegativeIncrementsAndSlideOverFilesWithoutAScan() {
    FlushingEngine owner = engine(CLICKS);
    write(owner, CLICKS, 1_000, 1_000, this::country);
    for (int step = 0; step < (Tier.isSoak() ? 300 : 100); step++) {
      write(owner, CLICKS, 1 + random.nextInt(8), 1_200, this::country);
      now += MINUTE * new int[] {0, 0, 0, 0, -1, 1, 1, 2}[random.nextInt(8)];
      if (step % 40 == 0) {
        owner.flush();
      }
      checks.check(owner, ViewChecks.plan(CLICKS, span(), Map.of()));
      checks.check(owner, ViewChecks.plan(CLICKS, span(), GERMANY).setAscending(true));
    }
    assertThat(checks.refreshes.count(RangeView.Refresh.SCAN)).isEqualTo(2);
  }

  @Test
  void windowsOfValuesFollowTheirChangesWithoutAScan() {
    KeptValue kept = KeptValue.getDefaultInstance();
    for (MetricDefinition metric :
        List.of(
            CLICKS.toBuilder().setMax(kept).build(),
            CLICKS.toBuilder().setMin(kept).build(),
            CLICKS.toBuilder().setLast(kept).build())) {
      FlushingEngine owner = engine(metric);
      for (int step = 0; step < 150; step++) {
        now += random.nextInt(3) == 0 ? MINUTE : 0;
        write(owner, metric, 5, 200, this::country);
        checks.check(
            owner, ViewChecks.plan(metric, ViewChecks.last(WindowLevel.DAY, 1, now), GERMANY));
      }
    }
    assertThat(checks.refreshes.count(RangeView.Refresh.SCAN)).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 11})
  void incrementsOverTheLabelLimitsStayReported(int format) {
    for (MetricDefinition metric :
        List.of(CLICKS, CLICKS.toBuilder().setMax(KeptValue.getDefaultInstance()).build())) {
      FlushingEngine owner = engine(metric, format);
      Interval day = ViewChecks.last(WindowLevel.DAY, 1, now);
      for (int step = 0; step < 30; step++) {
        write(owner, metric, 500, 5_000, () -> "c" + random.nextInt());
        now += MINUTE;
        checks.check(owner, ViewChecks.plan(metric, metric.hasMax() ? day : span(), GERMANY));
      }
      assertThat(
              Scans.of(owner.engine)
                  .freeze(Batches.UID, day, ViewChecks.plan(metric, day, GERMANY))
                  .view()
                  .hasAllLabels())
          .isFalse();
    }
  }

  @Test
  void moreChangesThanTheLogHoldsAreScanned() {
    FlushingEngine owner = engine(CLICKS);
    for (int rows : List.of(10, 5_000, 10)) {
      write(owner, CLICKS, rows, 50, this::country);
      checks.check(owner, ViewChecks.plan(CLICKS, span(), GERMANY));
    }
    assertThat(checks.refreshes)
        .containsExactlyInAnyOrder(
            RangeView.Refresh.SCAN, RangeView.Refresh.SCAN, RangeView.Refresh.FEW_CHANGES);
  }

  /** A scan, a sort and a fold all allocate for each key that they visit. */
  @Test
  void tenTimesTheKeysAddLittleWorkToRefreshesAndRanks() {
    long few = allocatedByReads(10_000);
    assertThat(allocatedByReads(100_000)).isLessThan(2 * few);
  }

  private long allocatedByReads(int keys) {
    FlushingEngine owner = engine(CLICKS);
    for (int from = 0; from < keys; from += 1_000) {
      Batches batch = Batches.batch().acceptedAt(now);
      IntStream.range(from, from + 1_000)
          .forEach(key -> batch.row("clicks", key(key), 1, now).labels("country", "DE"));
      owner.apply(batch.entry());
    }
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    RangeView view = null;
    long allocated = 0;
    for (int step = -20; step < 60; step++) {
      write(owner, CLICKS, 10, keys, this::country);
      now += step % 10 == 0 ? MINUTE : 0;
      long before = threads.getCurrentThreadAllocatedBytes();
      ViewReads reads =
          owner
              .engine
              .reads()
              .scans()
              .view(
                  Batches.UID,
                  new Scan(ViewChecks.plan(CLICKS, span(), GERMANY).build(), Calendar.UTC),
                  () -> {});
      view = reads.refresh(view).get();
      RowSelection.Builder rows = RowSelection.newBuilder().setK(10).setNeighbors(1);
      Objects.requireNonNull(
              reads.rows(view, List.of(ByteString.copyFromUtf8(key(random.nextInt(keys))))))
          .forEach(row -> rows.addProbesBuilder().setRow(row));
      assertThat(view.ranking().select(rows.build(), any -> true).getGroups(0).getRowsCount())
          .isEqualTo(10);
      assertThat(step < 0 || view.ranking().isIndexed()).isTrue();
      allocated += step < 0 ? 0 : threads.getCurrentThreadAllocatedBytes() - before;
    }
    return allocated;
  }
}
