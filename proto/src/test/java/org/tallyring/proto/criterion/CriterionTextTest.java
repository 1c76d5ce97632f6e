package org.tallyring.proto.criterion;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.ScoreTerm;

final class CriterionTextTest {

  @Test
  void weightsAreExact() {
    assertThat(CriterionText.score("0.1*views+1*clicks+-10.000001*a-b"))
        .isEqualTo(
            List.of(term("views", 100_000), term("clicks", 1_000_000), term("a-b", -10_000_001)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "views",
        "1*",
        "*views",
        "1*views+",
        "+1*views",
        "1.*views",
        ".5*views",
        "0.1234567*views",
        "1e3*views",
        "12345678901*views",
        "1*views 1*clicks",
        "1*Views",
        "0x1*views",
        "NaN*views",
        "views*1"
      })
  void rejectsAMalformedScore(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> CriterionText.score(text))
        .withMessageStartingWith("score: ")
        .withMessageContaining(" (expected: ");
  }

  @Test
  void formatsAScoreWithoutRoundingOrExponent() {
    assertThat(CriterionText.decimal(1_500_000)).hasToString("1.5");
    assertThat(CriterionText.decimal(-1)).hasToString("-0.000001");
    assertThat(CriterionText.decimal(100_000_000)).hasToString("100");
    assertThat(CriterionText.decimal(0)).hasToString("0");
    assertThat(CriterionText.decimal(Long.MIN_VALUE)).hasToString("-9223372036854.775808");
  }

  private static ScoreTerm term(String metric, long weightMicros) {
    return ScoreTerm.newBuilder().setMetric(metric).setWeightMicros(weightMicros).build();
  }
}
