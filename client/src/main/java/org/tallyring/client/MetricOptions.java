package org.tallyring.client;

import java.math.RoundingMode;
import java.util.List;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.KeptValue;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Rounding;
import org.tallyring.proto.v1.WhenFull;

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

  /**
   * Rounds decimal amounts that have more digits than the scale, instead of rejecting them.
   *
   * @param mode {@code HALF_EVEN} or {@code HALF_UP}
   */
  public MetricOptions round(RoundingMode mode) {
    boolean supported = mode == RoundingMode.HALF_EVEN || mode == RoundingMode.HALF_UP;
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        supported ? null : "round: " + mode + " (expected: HALF_EVEN or HALF_UP)");
    return new MetricOptions(
        definition.toBuilder().setRound(Rounding.valueOf("ROUNDING_" + mode.name())).build());
  }

  /** Keeps each key's highest value instead of a sum. */
  public MetricOptions max() {
    return new MetricOptions(definition.toBuilder().setMax(KeptValue.getDefaultInstance()).build());
  }

  /** Keeps each key's lowest value. Rankings start with the lowest. */
  public MetricOptions min() {
    return new MetricOptions(definition.toBuilder().setMin(KeptValue.getDefaultInstance()).build());
  }

  /** Keeps each key's latest value, by event time and then by order of arrival. */
  public MetricOptions last() {
    return new MetricOptions(
        definition.toBuilder().setLast(KeptValue.getDefaultInstance()).build());
  }

  /** Lets increments have a {@linkplain Increment.Builder#sampleWeight sample weight}. */
  public MetricOptions sampled() {
    return new MetricOptions(definition.toBuilder().setSampled(true).build());
  }

  /** Swaps to approximate heavy hitters before the namespace reaches a key or memory limit. */
  public MetricOptions heavyHittersWhenFull() {
    return new MetricOptions(
        definition.toBuilder().setWhenFull(WhenFull.WHEN_FULL_HEAVY_HITTERS).build());
  }

  MetricDefinition toProto(String name) {
    return definition.toBuilder().setName(name).build();
  }
}
