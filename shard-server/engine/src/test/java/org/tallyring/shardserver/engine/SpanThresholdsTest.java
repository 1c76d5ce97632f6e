package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.UID;
import static org.tallyring.shardserver.engine.Batches.batch;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.FixedWindow;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SlidingWindow;
import org.tallyring.proto.v1.ThresholdExceeded;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.history.HistoryFiles;

/** Threshold rules on spans, and on sliding-window and distinct metrics. */
class SpanThresholdsTest {

  private static final long SECOND = 1_000;
  private static final long MINUTE = 60 * SECOND;
  private static final long HOUR = 60 * MINUTE;
  private static final MetricDefinition.Builder TEN_SECONDS =
      MetricDefinition.newBuilder()
          .setFixedWindow(FixedWindow.newBuilder().setBucketMillis(10 * SECOND));
  private static final MetricDefinition.Builder SLIDING =
      MetricDefinition.newBuilder()
          .setSlidingWindow(SlidingWindow.newBuilder().setHorizonMillis(HOUR));

  private RangeEngine engine = new RangeEngine(0);
  private int revision;
  private long seen;

  private void define(MetricDefinition.Builder metric, ThresholdRule.Builder... rules) {
    NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder()
            .setName(Batches.NAMESPACE)
            .setUid(UID)
            .setRevision(++revision)
            .addMetrics(metric.setName("m"));
    for (ThresholdRule.Builder rule : rules) {
      definition.addRules(rule.setName("r").setMetric("m"));
    }
    engine.apply(Batches.definition(definition));
  }

  private static ThresholdRule.Builder span(long millis, long limit) {
    return ThresholdRule.newBuilder().setSpanMillis(millis).setLimit(limit);
  }

  private void hit(long delta, long timeMillis) {
    engine.apply(batch().row("m", "a", delta, timeMillis).entry());
  }

  /** Restores the engine from a snapshot, and returns the counts that fired since the last call. */
  private List<Long> fired() {
    engine = RangeEngine.restore(0, engine.snapshots().write(4096));
    return firedEvents().stream().map(ThresholdExceeded::getCount).toList();
  }

  private List<ThresholdExceeded> firedEvents() {
    List<ThresholdExceeded> fired = new ArrayList<>();
    EventQuery query =
        new EventQuery(
            seen, 0, "", EnumSet.of(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED), 0, Integer.MAX_VALUE);
    for (Event event : engine.reads().events(query).events()) {
      seen = event.getNumber();
      fired.add(event.getThresholdExceeded());
    }
    return fired;
  }

  @Test
  void aCrossingFiresOnceForTheSpanEndingWithTheIncrementsBucket() {
    define(TEN_SECONDS, span(30 * SECOND, 3));
    hit(1, NOON + 1 * SECOND);
    hit(1, NOON + 29 * SECOND);
    assertThat(firedEvents()).isEmpty();
    hit(1, NOON + 29 * SECOND + 999);

    ThresholdExceeded fired = firedEvents().get(0);
    assertThat(fired.getWindow()).isEqualTo(Window.WINDOW_UNSPECIFIED);
    assertThat(fired.getStartMillis()).isEqualTo(NOON);
    assertThat(fired.getEndMillis()).isEqualTo(NOON + 30 * SECOND);
    assertThat(fired.getCount()).isEqualTo(3);
    hit(1, NOON + 29 * SECOND + 999);
    assertThat(fired()).isEmpty();
  }

  @Test
  void aRuleRearmsAsIncrementsLeaveTheSpan() {
    define(TEN_SECONDS, span(30 * SECOND, 3).setRearmBelow(2));
    hit(3, NOON);
    assertThat(fired()).containsExactly(3L);
    // At 12:00:30 the first 3 have left the span, so its count goes from 0 to 2.
    hit(2, NOON + 30 * SECOND);
    assertThat(fired()).isEmpty();
    hit(1, NOON + 31 * SECOND);
    assertThat(fired()).containsExactly(3L);
    // The count stays at 2 or more, so the rule does not re-arm.
    hit(-1, NOON + 31 * SECOND);
    hit(2, NOON + 50 * SECOND);
    assertThat(fired()).isEmpty();
  }

  @Test
  void anIncrementInAnEarlierSpanNeitherRearmsNorFires() {
    define(TEN_SECONDS, span(30 * SECOND, 3));
    hit(3, NOON + 60 * SECOND);
    assertThat(fired()).containsExactly(3L);
    // A late increment, which is alone in its span.
    hit(1, NOON);
    hit(1, NOON + 61 * SECOND);
    assertThat(fired()).isEmpty();
    // Another key can still cross the limit in an earlier span.
    engine.apply(batch().row("m", "b", 5, NOON).entry());
    assertThat(fired()).containsExactly(5L);
  }

  @Test
  void aNewRuleDoesNotFireForACountAlreadyOverTheLimit() {
    define(TEN_SECONDS);
    hit(5, NOON);
    define(TEN_SECONDS, span(30 * SECOND, 3));
    hit(1, NOON + 1);
    assertThat(fired()).isEmpty();
    hit(3, NOON + 30 * SECOND);
    assertThat(fired()).containsExactly(3L);
  }

  @Test
  void spansOfASlidingWindowAreExactToTheMillisecond() {
    define(SLIDING, span(1_500, 2));
    hit(1, NOON);
    hit(1, NOON + 1_500);
    assertThat(fired()).isEmpty();
    hit(1, NOON + 2_999);
    assertThat(fired()).containsExactly(2L);
    assertThat(
            engine
                .reads()
                .events(new EventQuery(0, 0, "", EnumSet.allOf(EventKind.class), 0, 99))
                .events())
        .last()
        .satisfies(event -> {
          assertThat(event.getThresholdExceeded().getStartMillis()).isEqualTo(NOON + 1_500);
          assertThat(event.getThresholdExceeded().getEndMillis()).isEqualTo(NOON + 3_000);
        });
  }

  @Test
  void anHourRuleOnASlidingWindowFiresOnlyWhileTheHourIsRetained() {
    define(SLIDING, ThresholdRule.newBuilder().setWindow(Window.WINDOW_HOUR).setLimit(2));
    hit(1, NOON);
    hit(1, NOON + 59 * MINUTE);
    assertThat(fired()).containsExactly(2L);
    hit(1, NOON + HOUR);
    hit(1, NOON + HOUR + 6 * MINUTE);
    assertThat(fired()).containsExactly(2L);
    engine.apply(batch().row("m", "b", 2, NOON + 59 * MINUTE).entry());
    assertThat(fired()).isEmpty();
  }

  @Test
  void aRuleOnDistinctUsersFiresOnceOnTheEstimate() {
    define(
        MetricDefinition.newBuilder().setDistinct(Distinct.getDefaultInstance()),
        ThresholdRule.newBuilder().setWindow(Window.WINDOW_DAY).setLimit(3));
    for (String user : new String[] {"x", "y", "x", "z", "z", "z", "x"}) {
      engine.apply(batch().row("m", "a", user, 1, NOON).entry());
    }
    assertThat(fired()).containsExactly(3L);
  }

  @ParameterizedTest
  @CsvSource({"false, 7, 1", "true, 7, 1", "false, 6, 0"})
  void aLateIncrementCompletesASpanNextToADecrement(boolean sliding, int format, int events) {
    engine = new RangeEngine(0, HistoryFiles.NONE, format);
    define(sliding ? SLIDING : TEN_SECONDS, span(30 * SECOND, 3));
    hit(-5, NOON);
    hit(2, NOON + 35 * SECOND);
    assertThat(fired()).isEmpty();

    hit(1, NOON + 15 * SECOND);

    assertThat(fired()).isEqualTo(Collections.nCopies(events, 3L));
  }
}
