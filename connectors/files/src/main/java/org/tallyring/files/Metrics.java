package org.tallyring.files;

import org.jspecify.annotations.Nullable;

/** The metrics of the target namespace. */
interface Metrics {

  /**
   * Ensures that a metric exists.
   *
   * @param name not yet validated
   * @return why the metric is unusable; null if it is usable
   */
  @Nullable String require(String name);

  /** Whether a metric existed before the first {@link #require} call. */
  boolean existed(String name);

  /** The scale of a metric that was required. */
  int scale(String name);

  /** The name of the namespace's time zone; null if it is UTC or unknown. */
  default @Nullable String timeZone() {
    return null;
  }
}
