package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.WhenFull;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Swaps of a metric that {@code when_full} has turned into heavy hitters. */
final class SketchSwapsTest {

  private static final long DAY = 86_400_000;

  private final FlushingEngine range = new FlushingEngine(1);
  private final NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder();
  private final MetricDefinition.Builder metric =
      definition.addMetricsBuilder().setName("m").setWhenFull(WhenFull.WHEN_FULL_HEAVY_HITTERS);
  private int format = StorageFormat.LATEST;

  private void define() {
    range.apply(
        Rows.defined(definition.setRevision(definition.getRevision() + 1)).toBuilder()
            .setStorageFormat(format)
            .build());
  }

  /** Day 0 is exact, day 1 a closed sketch, and day 2 an open one. */
  private void countThreeDays() {
    for (int day = 0; day < 3; day++) {
      define();
      long time = Batches.NOON + day * DAY;
      Batches batch = Batches.batch().acceptedAt(time).row("m", "k", 7, time);
      IntStream.range(0, 40).forEach(i -> batch.row("m", "rare" + i, 1, time));
      range.apply(batch.entry());
      metric.getHeavyHittersBuilder().setMaxMapSize(64);
    }
    range.flush();
  }

  private static Interval day(int number) {
    return Interval.window(WindowLevel.DAY, WindowLevel.DAY.start(Batches.NOON + number * DAY));
  }

  private long count(String key, int day) {
    return range.engine.reads().count(Batches.UID, "m", day(day), Batches.bytes(key));
  }

  private CountQuality quality(int day) {
    return range.engine.reads().quality(Batches.UID, "m", day(day));
  }

  private void swapBack() {
    countThreeDays();
    metric.clearWhenFull().getFixedWindowBuilder();
    define();
    range.restart();
  }

  @Test
  void aSwapBackKeepsExactAndOpenWindows() {
    swapBack();

    assertThat(List.of(count("k", 0), count("k", 1), count("k", 2))).containsExactly(7L, 0L, 7L);
    assertThat(List.of(quality(0), quality(1), quality(2)))
        .containsExactly(CountQuality.EXACT, CountQuality.withMaxError(21), CountQuality.EXACT);
  }

  @Test
  void aSwapBackOfFormat6ReplaysAsItWasApplied() {
    format = 6;
    swapBack();

    assertThat(count("k", 0)).isZero();
    assertThat(quality(0).sinceMillis()).isEqualTo(Batches.NOON + 2 * DAY + 1);
  }

  @Test
  void aSmallerMapLoadsNoClosedWindow() {
    countThreeDays();
    metric.getHeavyHittersBuilder().setMaxMapSize(8);
    range.files.setUnavailable(true);
    define();
    range.files.setUnavailable(false);
    range.restart();

    assertThat(IntStream.range(0, 80).mapToObj(i -> count("rare" + i / 2, i % 2))).containsOnly(1L);
    assertThat(quality(1)).isEqualTo(CountQuality.EXACT);
    assertThat(quality(2).maxError()).isPositive();
  }
}
