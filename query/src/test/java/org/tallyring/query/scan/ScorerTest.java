package org.tallyring.query.scan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.query.Fixtures;

/** Compares scores of all magnitudes with arbitrary-precision arithmetic. */
final class ScorerTest {

  private final Random random = new Random(55);

  @Test
  void aWeightedSumIsExactOrOverflows() {
    for (int i = 0; i < 1_000; i++) {
      ScanPlan.Builder plan = ScanPlan.newBuilder();
      long[] counts = {number(), number(), number()};
      BigInteger expected = BigInteger.ZERO;
      for (int column = 0; column < counts.length; column++) {
        long weight = number() >> 24;
        plan.getScoringBuilder().addColumns(column).addWeightsMicros(weight);
        expected =
            expected.add(BigInteger.valueOf(weight).multiply(BigInteger.valueOf(counts[column])));
      }
      assertValue(new Scorer(plan), counts, expected);
    }
  }

  @Test
  void termsBeyond64BitsMayCancelOut() {
    Scorer scorer = new Scorer(Fixtures.plan("score=1000*views+-1000*sales").scan());

    assertThat(scorer.value(new long[] {Long.MAX_VALUE, Long.MAX_VALUE - 1}))
        .isEqualTo(1_000_000_000);
  }

  @ParameterizedTest
  @CsvSource({"sales, 0", "revenue, 2"})
  void aRatioOfMajorUnitsIsRoundedHalfAwayFromZero(String numerator, int scale) {
    Scorer scorer = new Scorer(Fixtures.plan("score=" + numerator + "/views").scan());
    for (int i = 0; i < 500; i++) {
      long[] counts = {number(), number()};
      assertThat(scorer.isDefined(counts)).isEqualTo(counts[0] != 0);
      if (counts[0] != 0) {
        assertValue(
            scorer,
            counts,
            BigDecimal.valueOf(counts[1], scale)
                .divide(BigDecimal.valueOf(counts[0]), 6, RoundingMode.HALF_UP)
                .unscaledValue());
      }
    }
  }

  private long number() {
    return random.nextLong() >> random.nextInt(Long.SIZE);
  }

  private static void assertValue(Scorer scorer, long[] counts, BigInteger expected) {
    if (expected.bitLength() < Long.SIZE) {
      assertThat(scorer.value(counts)).isEqualTo(expected.longValueExact());
    } else {
      assertThatThrownBy(() -> scorer.value(counts))
          .extracting(Errors::reasonOf)
          .isEqualTo(ErrorReason.ERROR_REASON_COUNT_OVERFLOW);
    }
  }
}
