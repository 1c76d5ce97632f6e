package org.tallyring.shardserver.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the skew calculation. Each offset is how far this clock is ahead of another. */
final class ClockSkewMonitorTest {

  private static final long OFF = 600_000;

  @Test
  void aSingleShardHasNoSkew() {
    assertThat(ClockSkewMonitor.median(0, List.of())).isZero();
  }

  @Test
  void theControllersClockBreaksATie() {
    assertThat(ClockSkewMonitor.median(OFF, List.of(OFF))).isEqualTo(OFF);
    assertThat(ClockSkewMonitor.median(0, List.of(-OFF))).as("the controller's own").isZero();
  }

  @Test
  void rejectsAProbeThatSpansAPauseOrAClockChange() {
    assertThat(ClockSkewMonitor.ahead(1_000, 1_010, 1_020)).isZero();
    assertThat(ClockSkewMonitor.ahead(1_000, 1_500, 1_000)).isEqualTo(-500);
    // The machine was suspended during the probe.
    assertThatThrownBy(() -> ClockSkewMonitor.ahead(1_000, 1_010, OFF))
        .hasMessageContaining("expected: 0-1000");
    assertThatThrownBy(() -> ClockSkewMonitor.ahead(OFF, OFF, 1_000))
        .hasMessageContaining("expected: 0-1000");
  }

  @Test
  void theMajorityOfClocksDeterminesTheSkew() {
    assertThat(ClockSkewMonitor.median(OFF, List.of(OFF, OFF + 3)))
        .as("ours is wrong")
        .isEqualTo(OFF);
    assertThat(ClockSkewMonitor.median(2, List.of(2L, -OFF))).as("another one is").isEqualTo(0);
    assertThat(ClockSkewMonitor.median(-OFF, List.of(-OFF, 1L, 2L)))
        .as("the controller's is")
        .isZero();
    assertThat(ClockSkewMonitor.median(0, List.of(-OFF, -OFF, -OFF)))
        .as("ours is, and we are the controller")
        .isEqualTo(-OFF);
  }
}
