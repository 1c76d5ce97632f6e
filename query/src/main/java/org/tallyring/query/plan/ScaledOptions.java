package org.tallyring.query.plan;

import java.util.Arrays;
import java.util.List;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.ScoreTerm;
import org.tallyring.proto.v1.Trend;

/**
 * Converts the numbers of a query to the minor units that shards compute with. Nothing is rounded.
 */
final class ScaledOptions {

  private static final long DEFAULT_MIN_COUNT = 10;

  private ScaledOptions() {}

  /** A count condition whose values are integers in minor units. */
  static Filter condition(Filter filter, MetricDefinition metric) {
    int scale = filter.getMinorUnits() ? 0 : metric.getScale();
    Filter.Builder converted = filter.toBuilder().clearMinorUnits().clearValues();
    for (String value : filter.getValuesList()) {
      converted.addValues(
          Long.toString(
              Decimals.minorUnits(value, scale)
                  .orElseThrow(() ->
                      QueryErrors.invalid(
                          "where", FilterText.format(filter), Decimals.rule(scale)))));
    }
    return converted.build();
  }

  /** The weight of one minor unit, so that the score is in millionths of major units. */
  static long weightMicros(ScoreTerm term, MetricDefinition metric) {
    long unit = Decimals.unit(metric.getScale());
    if (term.getWeightMicros() % unit != 0) {
      throw QueryErrors.invalid(
          "score",
          CriterionText.decimal(term.getWeightMicros()).toPlainString() + "*" + metric.getName(),
          "a weight with at most "
              + (CriterionText.SCALE - metric.getScale())
              + " digits after the point, because "
              + metric.getName()
              + " has scale "
              + metric.getScale());
    }
    return term.getWeightMicros() / unit;
  }

  /** The scales of the inputs of a ratio or of growth; empty if all are 0. */
  static List<Integer> scales(MetricDefinition... inputs) {
    List<Integer> scales = Arrays.stream(inputs).map(MetricDefinition::getScale).toList();
    return scales.stream().allMatch(scale -> scale == 0) ? List.of() : scales;
  }

  /** The lowest count that a trend ranks. */
  static long minCount(Trend trend, MetricDefinition metric) {
    String decimal = trend.getDecimalMinCount();
    if (!decimal.isEmpty()) {
      return Decimals.minorUnits(decimal, metric.getScale())
          .orElseThrow(
              () -> QueryErrors.invalid("min_count", decimal, Decimals.rule(metric.getScale())));
    }
    return trend.hasMinCount()
        ? trend.getMinCount()
        : DEFAULT_MIN_COUNT * Decimals.unit(metric.getScale());
  }
}
