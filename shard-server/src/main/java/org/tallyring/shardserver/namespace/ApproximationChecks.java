package org.tallyring.shardserver.namespace;

import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.WhenFull;
import org.tallyring.shardserver.engine.strategy.FixedWindowStrategy;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.topology.window.BucketWidth;

/**
 * Validates the options that make an exact strategy approximate: {@code sampled} and {@code
 * when_full}.
 */
final class ApproximationChecks {

  private ApproximationChecks() {}

  static void check(MetricDefinition metric) {
    Strategy strategy = Strategy.of(metric);
    boolean fixed = strategy instanceof FixedWindowStrategy;
    boolean adapts = metric.getWhenFullValue() != 0;
    if (!metric.getSampled() && !adapts) {
      return;
    }
    String option = metric.getSampled() ? "sampled" : "when_full";
    exclude(
        option, !fixed && !(adapts && metric.hasHeavyHitters()), "the strategy " + strategy.name());
    exclude(option, metric.hasMinimum(), "a minimum");
    exclude(option, Namespaces.horizonMillis(metric) > 0, "a horizon");
    exclude(option, metric.getSampled() && adapts, "when_full");
    if (adapts) {
      exclude(option, metric.getWhenFull() == WhenFull.UNRECOGNIZED, "an unknown strategy");
      exclude(option, metric.getLabelsCount() > 0, "labels");
      exclude(option, metric.getScale() > 0, "a scale");
      exclude(option, !strategy.bucketWidth().equals(BucketWidth.MINUTE), "another bucket than 1m");
    }
  }

  private static void exclude(String option, boolean present, String other) {
    if (present) {
      throw MetricChecks.badStrategy(
          option + ": cannot be used with " + other + ". Use a separate metric for that");
    }
  }

  /** Rejects an option that an existing metric lacks. */
  static void checkSame(MetricDefinition stored, MetricDefinition wanted) {
    boolean sampled = wanted.getSampled() && !stored.getSampled();
    if (sampled || (wanted.getWhenFullValue() != 0 && stored.getWhenFullValue() == 0)) {
      throw MetricChecks.exists(
          "metric %s exists without the option %s, which cannot be added. Create a metric with another name"
              .formatted(stored.getName(), sampled ? "sampled" : "when_full"));
    }
  }
}
