package org.tallyring.query.plan;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.Fixtures;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.WindowLevel;

/** The buckets that levels read in a comparison. */
final class LevelsTest {

  private static final long NOW = Fixtures.NOW + 5_000;

  private static final Period ALL_TIME =
      Period.newBuilder().addAdded(Intervals.toProto(Interval.window(WindowLevel.ALL, 0))).build();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "last=7d&compare=period",
        "window=month&at=current&compare=year",
        "start=2024-03-10&compare=week"
      })
  void aTimeInProgressHasTheAllTimeLevel(String time) {
    TimedScan present = plan(time + "&where=sales@all>0");

    assertThat(lastLevel(present)).isEqualTo(ALL_TIME);
    assertThat(present.state()).isEqualTo(Resolved.State.CHANGING);
    assertThat(lastLevel(requireNonNull(present.earlier()))).isNotEqualTo(ALL_TIME);
  }

  @ParameterizedTest
  @ValueSource(strings = {"last=7d&at=sealed", "window=month&at=2024-02"})
  void aTimeThatHasEndedHasTheLevelAtItsEnd(String time) {
    assertThat(lastLevel(plan(time + "&compare=period&where=sales@all>0"))).isNotEqualTo(ALL_TIME);
  }

  @Test
  void bothScansSelectTheSameKeysWithAComparedCondition() {
    TimedScan present = plan("last=7d&compare=period&where=compared.views>0&where=sales@all>0");

    assertThat(lastLevel(requireNonNull(present.earlier()))).isEqualTo(ALL_TIME);
  }

  private static Period lastLevel(TimedScan timed) {
    return timed.scan().getColumnsList().stream()
        .filter(ScanColumn::getLevel)
        .toList()
        .getLast()
        .getBaseline();
  }

  private static TimedScan plan(String query) {
    QueryPlan plan = Fixtures.plan(query);
    KeptBuckets kept =
        KeptBuckets.EVERYTHING.butOf(WindowLevel.MINUTE, Fixtures.millis("2024-03-12T10:30:00Z"));
    return TimePlanner.plan(plan, Timeline.of(plan, NOW, kept, Optional.empty()));
  }
}
