package org.tallyring.mapping;

import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.MetricDefinition;

/** The metrics of the target namespace. */
public interface Metrics {

  /**
   * Ensures that a metric exists.
   *
   * @param name not yet validated
   * @return why the metric is unusable; null if it is usable
   */
  @Nullable String require(String name);

  /** Whether a metric existed before the first {@link #require} call. */
  boolean existed(String name);

  /** The definition of a metric that was required; null if only the shards know it. */
  @Nullable MetricDefinition definition(String name);

  /** Whether amounts are sent as given, and the shards scale and round them. */
  default boolean shardsConvertAmounts() {
    return false;
  }

  /** How often a metric of this name was deleted. */
  default int deletions(String name) {
    return 0;
  }

  /** The name of the namespace's time zone; null if it is UTC or unknown. */
  default @Nullable String timeZone() {
    return null;
  }
}
