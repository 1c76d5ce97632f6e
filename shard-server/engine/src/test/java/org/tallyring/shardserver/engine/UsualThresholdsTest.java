package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.UID;
import static org.tallyring.shardserver.engine.Batches.batch;

import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdExceeded;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.history.HistoryFiles;

/** Anomaly rules before storage format 6, whose journals must replay unchanged. */
class UsualThresholdsTest {

  private static final long HOUR = 3_600_000L;
  private static final long WEEK = 7 * 24 * HOUR;

  private RangeEngine engine = new RangeEngine(0, HistoryFiles.NONE, 5);

  private void define(long limit, double aboveUsual) {
    engine.apply(
        Batches.definition(
            NamespaceDefinition.newBuilder()
                .setName(Batches.NAMESPACE)
                .setUid(UID)
                .setRevision(1)
                .addMetrics(MetricDefinition.newBuilder().setName("m"))
                .addRules(
                    ThresholdRule.newBuilder()
                        .setName("surge")
                        .setMetric("m")
                        .setWindow(Window.WINDOW_HOUR)
                        .setLimit(limit)
                        .setAboveUsual(aboveUsual))));
  }

  private void hit(String key, long delta, long timeMillis) {
    engine.apply(batch().row("m", key, delta, timeMillis).entry());
  }

  /** Records a key's noon counts for earlier weeks, oldest first, plus a much busier other hour. */
  private void weeks(String key, long... counts) {
    for (int i = 0; i < counts.length; i++) {
      long noon = NOON - (counts.length - i) * WEEK;
      if (counts[i] > 0) {
        hit(key, counts[i], noon);
      }
      hit(key, 5_000, noon + 2 * HOUR);
    }
  }

  private List<ThresholdExceeded> fired() {
    engine = RangeEngine.restore(0, engine.snapshots().write(4096));
    return engine
        .reads()
        .events(
            new EventQuery(0, 0, "", EnumSet.of(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED), 0, 1_000))
        .events()
        .stream()
        .map(Event::getThresholdExceeded)
        .toList();
  }

  @Test
  void comparesAnHourWithTheSameHourOfEarlierWeeks() {
    define(50, 3);
    weeks("a", 100, 110, 90, 105);
    // The median is 102.5. Its square root, 10.1, exceeds the median deviation, so the bound is
    // 132.9.
    hit("a", 132, NOON);
    assertThat(fired()).isEmpty();
    hit("a", 1, NOON + 1);
    hit("a", 100, NOON + 2);

    assertThat(fired()).hasSize(1);
    assertThat(fired().get(0).getCount()).isEqualTo(133);
    assertThat(fired().get(0).getUsualCount()).isEqualTo(103);
  }

  @Test
  void doesNotFireForSmallCountsOrKeysWithoutHistory() {
    define(50, 3);
    weeks("small", 1, 1, 2, 1);
    hit("small", 49, NOON);
    hit("new", 900, NOON);
    weeks("once", 0, 0, 0, 3);
    hit("once", 900, NOON);
    assertThat(fired()).isEmpty();

    hit("small", 1, NOON);
    assertThat(fired()).extracting(ThresholdExceeded::getCount).containsExactly(50L);
  }

  @Test
  void aVolatileBaselineRaisesTheThreshold() {
    define(50, 2);
    weeks("a", 300, 100, 300, 100);
    // The median is 200, and the deviation 100 times 1.4826.
    hit("a", 496, NOON);
    assertThat(fired()).isEmpty();
    hit("a", 1, NOON);
    assertThat(fired()).hasSize(1);
  }
}
