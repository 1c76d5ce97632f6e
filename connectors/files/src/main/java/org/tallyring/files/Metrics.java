package org.tallyring.files;

import org.jspecify.annotations.Nullable;

/** The metrics of the namespace that is written to. */
interface Metrics {

  /**
   * Makes sure that a metric is there.
   *
   * @param name the name, not yet checked
   * @return why nothing can be recorded under this name; null if something can
   */
  @Nullable String require(String name);

  /** Whether a metric was there before anything was required. */
  boolean existed(String name);

  /** The scale of a metric that was required. */
  int scale(String name);

  /** The name of the namespace's time zone; null if it is UTC or unknown. */
  default @Nullable String timeZone() {
    return null;
  }
}
