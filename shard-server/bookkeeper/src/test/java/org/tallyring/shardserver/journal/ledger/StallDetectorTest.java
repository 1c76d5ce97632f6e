package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class StallDetectorTest {

  private final StallDetector silence = new StallDetector();

  @Test
  void countsOnlyChecksWithPendingAppendsAndNoProgress() {
    assertThat(silence.check(false)).isZero();
    assertThat(silence.check(false)).as("nothing waits").isZero();
    silence.end();
    assertThat(silence.check(true)).as("answered since").isZero();
    assertThat(silence.check(true)).isEqualTo(1);
    assertThat(silence.check(true)).isEqualTo(2);
    silence.end();
    assertThat(silence.check(true)).as("an answer ends it").isZero();
  }
}
