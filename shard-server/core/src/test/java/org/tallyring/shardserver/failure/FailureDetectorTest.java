package org.tallyring.shardserver.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class FailureDetectorTest {

  private static final long INTERVAL_MILLIS = 150;

  private final FailureDetector detector = new FailureDetector(Duration.ofMillis(600), 0);
  private long millis;

  private void respondAfter(long delayMillis) {
    millis += delayMillis;
    detector.responded(Duration.ofMillis(millis).toNanos());
  }

  private void respondPromptlyFor(long seconds) {
    for (long end = millis + 1_000 * seconds; millis < end; ) {
      assertThat(detector.check(false)).isFalse();
      respondAfter(INTERVAL_MILLIS);
    }
  }

  private long millisUntilSuspected() {
    long silence = INTERVAL_MILLIS;
    while (!detector.check(false)) {
      silence += INTERVAL_MILLIS;
    }
    return silence;
  }

  @Test
  void suspectsAfterTheTimeoutUntilThePeerResponds() {
    respondPromptlyFor(11);
    assertThat(millisUntilSuspected()).isEqualTo(750);

    respondAfter(800);
    assertThat(detector.check(false)).isFalse();
  }

  @Test
  void noSuspicionStartsWhileAllPeersAreLate() {
    respondPromptlyFor(11);
    assertThat(detector.isLate()).isFalse();
    for (int i = 0; i < 20; i++) {
      assertThat(detector.check(true)).isFalse();
    }
    assertThat(detector.isLate()).isTrue();

    assertThat(detector.check(false)).as("another peer has responded").isTrue();
    assertThat(detector.check(true)).as("only a response ends it").isTrue();
  }

  @Test
  void suspectsAtOnceAPeerThatStopsAcceptingConnections() {
    detector.refused();
    assertThat(detector.check(false)).as("it has not started yet").isFalse();

    respondAfter(INTERVAL_MILLIS);
    detector.refused();
    assertThat(detector.check(false)).isTrue();

    respondAfter(INTERVAL_MILLIS);
    assertThat(detector.check(false)).isFalse();
  }

  @Test
  void aDelayExtendsTheTimeoutForAWhile() {
    respondPromptlyFor(11);
    respondAfter(INTERVAL_MILLIS + 1_000);
    assertThat(millisUntilSuspected()).isEqualTo(3_150);

    respondAfter(INTERVAL_MILLIS);
    respondPromptlyFor(50);
    assertThat(millisUntilSuspected()).isEqualTo(750);
  }

  @Test
  void aPeerThatHasStartedOrResumedGetsTheLongestTimeout() {
    respondPromptlyFor(9);
    assertThat(millisUntilSuspected()).isEqualTo(6_150);

    respondAfter(15_000);
    respondPromptlyFor(9);
    assertThat(millisUntilSuspected()).isEqualTo(6_150);

    respondAfter(15_000);
    respondPromptlyFor(11);
    assertThat(millisUntilSuspected()).isEqualTo(750);
  }

  @Test
  void aSlowStartExtendsTheWarmUpForALimitedTime() {
    respondPromptlyFor(9);
    respondAfter(500);
    respondPromptlyFor(9);
    assertThat(millisUntilSuspected()).isEqualTo(6_150);

    while (millis < 29_000) {
      respondAfter(500);
    }
    respondPromptlyFor(2);
    assertThat(millisUntilSuspected()).isEqualTo(750);
  }
}
