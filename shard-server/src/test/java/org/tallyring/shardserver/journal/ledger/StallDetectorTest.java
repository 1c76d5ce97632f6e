package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class StallDetectorTest {

  private final StallDetector silence = new StallDetector();

  @Test
  void onlyWhatWaitsInVainIsSilence() {
    assertThat(silence.look(false)).isZero();
    assertThat(silence.look(false)).as("nothing waits").isZero();
    silence.end();
    assertThat(silence.look(true)).as("answered since").isZero();
    assertThat(silence.look(true)).isEqualTo(1);
    assertThat(silence.look(true)).isEqualTo(2);
    silence.end();
    assertThat(silence.look(true)).as("an answer ends it").isZero();
  }
}
