package org.tallyring.shardserver.namespace;

import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Rounding;
import org.tallyring.shardserver.engine.strategy.FixedWindowStrategy;
import org.tallyring.shardserver.engine.strategy.Strategy;

/** Validates the scale, the rounding and the minimum of a metric. */
final class AmountChecks {

  private AmountChecks() {}

  /** Rejects values out of bounds, and strategies whose counts are not exact enough for them. */
  static void check(MetricDefinition metric) {
    if (Integer.compareUnsigned(metric.getScale(), Decimals.MAX_SCALE) > 0) {
      throw invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "scale",
          metric.getScale(),
          "0 to " + Decimals.MAX_SCALE);
    }
    if (metric.getMinimum() > 0) {
      throw invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "minimum",
          minimum(metric),
          "at most 0, because every key starts at 0");
    }
    if (metric.getRound() == Rounding.UNRECOGNIZED) {
      throw invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "round",
          metric.getRoundValue(),
          "half-even or half-up");
    }
    Strategy strategy = Strategy.of(metric);
    if (strategy instanceof FixedWindowStrategy) {
      return;
    }
    if (metric.hasMinimum()) {
      throw invalid(
          ErrorReason.ERROR_REASON_BAD_STRATEGY,
          "strategy",
          strategy.name(),
          "fixed_window, because " + metric.getName() + " has a minimum");
    }
    if (metric.getScale() > 0 && !metric.hasSlidingWindow() && !Values.areKeptBy(metric)) {
      throw invalid(
          ErrorReason.ERROR_REASON_BAD_STRATEGY,
          "strategy",
          strategy.name(),
          "fixed_window, sliding_window, max, min or last, because "
              + metric.getName()
              + " has a scale");
    }
  }

  /**
   * Rejects another scale or minimum for an existing metric. A request without them keeps its own.
   */
  static void checkSame(MetricDefinition stored, MetricDefinition wanted) {
    if ((wanted.getScale() != 0 || wanted.hasMinimum()) && wanted.getScale() != stored.getScale()) {
      throw exists(stored, "scale " + stored.getScale());
    }
    if (wanted.getRoundValue() != 0 && wanted.getRound() != stored.getRound()) {
      throw exists(stored, stored.getRoundValue() == 0 ? "no rounding" : "another rounding mode");
    }
    if (wanted.hasMinimum()
        && (!stored.hasMinimum() || stored.getMinimum() != wanted.getMinimum())) {
      throw exists(stored, stored.hasMinimum() ? "minimum " + minimum(stored) : "no minimum");
    }
  }

  /** A metric's new strategy with its stored scale and minimum, which the strategy must support. */
  static MetricDefinition carryOver(MetricDefinition stored, MetricDefinition swapped) {
    checkSame(stored, swapped);
    MetricDefinition.Builder metric =
        swapped.toBuilder().setScale(stored.getScale()).setRound(stored.getRound());
    if (stored.hasMinimum()) {
      metric.setMinimum(stored.getMinimum());
    }
    check(metric.build());
    return metric.build();
  }

  private static Number minimum(MetricDefinition metric) {
    return Decimals.of(metric.getMinimum(), metric.getScale());
  }

  private static RuntimeException exists(MetricDefinition stored, String with) {
    return MetricChecks.exists(
        "metric "
            + stored.getName()
            + " exists with "
            + with
            + ", which cannot be changed. Create a metric with another name");
  }

  private static RuntimeException invalid(
      ErrorReason reason, String field, Object value, String expected) {
    return Errors.invalid(
        reason, "metrics." + field, field + ": " + value + " (expected: " + expected + ")");
  }
}
