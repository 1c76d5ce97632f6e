package org.tallyring.shardserver.clock;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ShardClockTest {

  private static final long START = 1_709_208_000_000L;
  private static final long HOUR = 3_600_000;
  private static final long YEAR = 8_760 * HOUR;

  private long elapsed;
  private long error;
  private ShardClock clock = start(0, 0);

  private ShardClock start(long initialError, long downtime) {
    error = initialError;
    ShardClock started =
        new ShardClock(
            () -> Instant.ofEpochMilli(START + elapsed + error), () -> elapsed * 1_000_000);
    started.witness(START + elapsed - downtime);
    return started;
  }

  private void vote(long... errors) {
    clock.setPeers(Set.copyOf(List.of("0", "1", "2").subList(0, errors.length)));
    for (int i = 0; i < errors.length; i++) {
      clock.vote(Integer.toString(i), START + elapsed + errors[i]);
    }
  }

  private void assertReads(long ahead, long unconfirmed) {
    assertThat(clock.read())
        .isEqualTo(new ShardClock.Reading(START + elapsed + ahead, unconfirmed));
  }

  @Test
  void aJumpIsFollowedAtOnceAndConfirmedAfterTheGraceTime() {
    error = YEAR;
    assertReads(YEAR, YEAR);
    elapsed += HOUR - 1;
    assertReads(YEAR, YEAR);
    elapsed++;
    assertReads(YEAR, 0);
  }

  @Test
  void anUnconfirmedJumpCanOnlyBeUndoneAsAWhole() {
    error = YEAR;
    assertThat(clock.jumpMillis()).isEqualTo(YEAR);
    error = YEAR - HOUR;
    assertReads(YEAR, YEAR);
    elapsed += 2 * HOUR;
    assertReads(YEAR, YEAR);
    error = YEAR + HOUR;
    assertReads(YEAR + HOUR, YEAR + HOUR);
    error = YEAR;
    assertReads(YEAR, YEAR);
    error = -HOUR;
    assertReads(0, 0);
    assertThat(clock.jumpMillis()).isZero();
  }

  @Test
  void aStepBackIsIgnoredUntilItIsAccepted() {
    error = -HOUR;
    elapsed += 5 * HOUR;
    assertReads(0, 0);
    assertThat(clock.ignoredMillis()).isEqualTo(HOUR);
    clock.accept();
    assertReads(-HOUR, 0);
  }

  @Test
  void aClockThatIsWrongAtTheStartCanBeCorrected() {
    clock = start(2 * HOUR, YEAR);
    assertReads(2 * HOUR, YEAR + 2 * HOUR);
    error = 0;
    assertReads(0, YEAR);
    elapsed += HOUR;
    assertReads(0, 0);
  }

  @ParameterizedTest
  @ValueSource(longs = {YEAR, 5_000, -5_000, -YEAR})
  void oneClockDecidesNothing(long wrong) {
    for (int peers = 1; peers <= 3; peers++) {
      long[] errors = new long[peers];
      clock = start(wrong, 0);
      vote(errors);
      assertThat(clock.millis()).as("started wrong").isEqualTo(START + elapsed);
      assertThat(clock.errorMillis()).isEqualTo(wrong);

      clock = start(0, 0);
      errors[0] = wrong;
      vote(errors);
      assertReads(0, 0);
      assertThat(clock.errorMillis()).isZero();

      // The vote of a silent peer expires, so this is still only one wrong clock.
      elapsed += 2 * HOUR;
      error = wrong;
      assertReads(0, 0);
    }
  }

  @Test
  void aRangeThatIsAheadDoesNotDecideBetweenTwoClocks() {
    vote(0);
    clock.witness(START + YEAR);
    vote(YEAR);
    assertReads(0, 0);
  }

  @Test
  void clocksThatStepTogetherGetTheGraceTime() {
    error = YEAR;
    vote(YEAR, YEAR);
    assertReads(YEAR, YEAR);
    vote(0, 0);
    assertReads(0, 0);
  }
}
