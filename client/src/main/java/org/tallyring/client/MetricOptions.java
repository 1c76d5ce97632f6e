package org.tallyring.client;

import java.util.List;
import org.tallyring.proto.v1.MetricDefinition;

/**
 * The options of a new metric, for {@link Namespaces#createMetric(String, String, MetricOptions)}.
 * Immutable.
 */
public final class MetricOptions {

  private static final MetricOptions DEFAULTS =
      new MetricOptions(MetricDefinition.getDefaultInstance());

  private final MetricDefinition definition;

  private MetricOptions(MetricDefinition definition) {
    this.definition = definition;
  }

  /** Exact integer counts, without labels or a minimum. */
  public static MetricOptions defaults() {
    return DEFAULTS;
  }

  /** Sets the labels to filter and group by, at most 4. */
  public MetricOptions labels(String... labels) {
    return new MetricOptions(
        definition.toBuilder().clearLabels().addAllLabels(List.of(labels)).build());
  }

  /**
   * Sets the number of digits after the decimal point, 0 to 6. Deltas and counts are then in minor
   * units: with 2, 1999 means 19.99.
   */
  public MetricOptions scale(int scale) {
    return new MetricOptions(definition.toBuilder().setScale(scale).build());
  }

  /**
   * Sets the lowest all-time count of a key, in minor units and at most 0. An increment that would
   * take the count below it fails with BELOW_MINIMUM.
   */
  public MetricOptions minimum(long minimum) {
    return new MetricOptions(definition.toBuilder().setMinimum(minimum).build());
  }

  MetricDefinition toProto(String name) {
    return definition.toBuilder().setName(name).build();
  }
}
