package org.tallyring.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.UsualScoring;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Trend;
import org.tallyring.query.scan.Scorer;

class ScaledTrendTest {

  @Test
  void growthIsTheSameInMajorAndMinorUnits() {
    assertThat(scorer(2, Trend.getDefaultInstance()).value(new long[] {4_000, 900}))
        .isEqualTo(scorer(0, Trend.getDefaultInstance()).value(new long[] {40, 9}));
  }

  @ParameterizedTest
  @CsvSource({"'', 1000", "0.5, 50", "3, 300"})
  void theMinimumCountIsInMajorUnits(String minCount, long lowestRanked) {
    Scorer scorer = scorer(2, Trend.newBuilder().setDecimalMinCount(minCount).build());

    assertThat(scorer.isRanked(new long[] {lowestRanked, 0}, 1)).isTrue();
    assertThat(scorer.isRanked(new long[] {lowestRanked - 1, 0}, 1)).isFalse();
  }

  private static Scorer scorer(int scale, Trend trend) {
    NamespaceDefinition namespace =
        NamespaceDefinition.newBuilder()
            .addMetrics(MetricDefinition.newBuilder().setName("revenue").setScale(scale))
            .build();
    ScanPlan.Builder scan =
        QueryValidator.validate(QueryRequest.newBuilder().setTrend(trend).build(), namespace)
            .scan()
            .toBuilder();
    scan.getScoringBuilder()
        .addColumns(1)
        .setBaselineMillis(1)
        .setUsual(UsualScoring.newBuilder().addNoise(0));
    return new Scorer(scan);
  }
}
