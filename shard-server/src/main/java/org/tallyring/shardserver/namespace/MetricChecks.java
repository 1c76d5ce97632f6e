package org.tallyring.shardserver.namespace;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.shardserver.engine.strategy.Strategy;

/** Validates metric definitions. */
final class MetricChecks {

  private static final int MAX_METRICS = 64;

  private MetricChecks() {}

  static void check(List<MetricDefinition> metrics) {
    Set<String> names = new HashSet<>();
    for (MetricDefinition metric : metrics) {
      NameChecks.check("metrics.name", metric.getName());
      checkStrategy(metric);
      AmountChecks.check(metric);
      ApproximationChecks.check(metric);
      if (!names.add(metric.getName())) {
        throw Errors.invalid(
            ErrorReason.ERROR_REASON_BAD_NAME,
            "metrics.name",
            metric.getName() + " twice",
            "distinct names");
      }
    }
    LabelChecks.check(metrics);
    if (metrics.size() > MAX_METRICS) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE, "metrics", metrics.size(), "at most " + MAX_METRICS);
    }
  }

  /** Rejects a strategy that is invalid or unknown to this release. */
  static void checkStrategy(MetricDefinition metric) {
    if (!metric.getUnknownFields().asMap().isEmpty()) {
      // A later release's strategy arrives as an unknown field, and must not fall back to the
      // default.
      throw badStrategy(
          "strategy: unknown (expected: a strategy that this server version supports)");
    }
    String violation = Strategy.violation(metric);
    if (violation != null) {
      throw badStrategy(violation);
    }
  }

  /** Converts a {@code field: problem} violation into a BAD_STRATEGY error. */
  static StatusRuntimeException badStrategy(String violation) {
    String field = "metrics." + violation.substring(0, violation.indexOf(':'));
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_STRATEGY, field, violation);
  }

  /** The error for a metric that exists with another definition. */
  static StatusRuntimeException exists(String message) {
    return Errors.of(Code.ALREADY_EXISTS, ErrorReason.ERROR_REASON_METRIC_EXISTS, message);
  }

  /** Rejects a different strategy, labels, scale or minimum for an existing metric. */
  static void checkSame(MetricDefinition stored, MetricDefinition wanted) {
    boolean strategyOmitted =
        wanted.getStrategyCase() == MetricDefinition.StrategyCase.STRATEGY_NOT_SET;
    // A service that creates its metric at every start must still start after the swap.
    boolean swapped = Namespaces.swapsWhenFull(wanted) && stored.hasHeavyHitters();
    if (!strategyOmitted && !swapped && !Strategy.of(stored).equals(Strategy.of(wanted))) {
      throw exists(
          "metric "
              + wanted.getName()
              + " already exists with another strategy. Use another name, or"
              + " change the strategy with `tally metric swap`");
    }
    LabelChecks.checkSame(stored, wanted);
    AmountChecks.checkSame(stored, wanted);
    ApproximationChecks.checkSame(stored, wanted);
  }

  /** Rejects a swap from or to values, because neither sums nor other values can be derived. */
  static void checkSwap(MetricDefinition stored, MetricDefinition swapped) {
    if (Values.areKeptBy(stored) || Values.areKeptBy(swapped)) {
      throw badStrategy(
          "strategy: "
              + stored.getName()
              + " cannot be swapped from "
              + Strategy.of(stored).name()
              + " to "
              + Strategy.of(swapped).name()
              + ", because its data cannot be converted. Create a new metric instead");
    }
  }
}
