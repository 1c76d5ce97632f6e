package org.tallyring.shardserver.grpc.namespace;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.shardserver.engine.strategy.Strategy;

/** Refuses metrics that a namespace cannot have. */
final class MetricChecks {

  private static final int MAX_METRICS = 64;

  private MetricChecks() {}

  /** Checks all metrics of a namespace. */
  static void check(List<MetricDefinition> metrics) {
    Set<String> names = new HashSet<>();
    for (MetricDefinition metric : metrics) {
      NameChecks.check("metrics.name", metric.getName());
      checkStrategy(metric);
      AmountChecks.check(metric);
      if (!names.add(metric.getName())) {
        throw Errors.invalid(
            ErrorReason.ERROR_REASON_BAD_NAME,
            "metrics.name",
            "metrics.name: " + metric.getName() + " twice (expected: distinct names)");
      }
    }
    LabelChecks.check(metrics);
    if (metrics.size() > MAX_METRICS) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "metrics",
          "metrics: " + metrics.size() + " (expected: at most " + MAX_METRICS + ")");
    }
  }

  /** Refuses a way of counting that there is not, or not here. */
  static void checkStrategy(MetricDefinition metric) {
    if (!metric.getUnknownFields().asMap().isEmpty()) {
      // A strategy of a later version is such a field; counting by another one would be no answer.
      throw badStrategy(
          "strategy: unknown (expected: a strategy that this server version supports)");
    }
    String violation = Strategy.violation(metric);
    if (violation != null) {
      throw badStrategy(violation);
    }
  }

  /** Says what is wrong with a strategy. */
  static StatusRuntimeException badStrategy(String violation) {
    String field = "metrics." + violation.substring(0, violation.indexOf(':'));
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_STRATEGY, field, violation);
  }

  /** Refuses another strategy, or other labels, for a metric that is there. */
  static void checkSame(MetricDefinition stored, MetricDefinition wanted) {
    boolean unsaid = wanted.getStrategyCase() == MetricDefinition.StrategyCase.STRATEGY_NOT_SET;
    if (!unsaid && !Strategy.of(stored).equals(Strategy.of(wanted))) {
      throw Errors.of(
          Code.ALREADY_EXISTS,
          ErrorReason.ERROR_REASON_NAMESPACE_EXISTS,
          "metric "
              + wanted.getName()
              + " already exists with another strategy. Use another name, or"
              + " change the strategy with `tally metric swap`");
    }
    LabelChecks.checkSame(stored, wanted);
    AmountChecks.checkSame(stored, wanted);
  }
}
