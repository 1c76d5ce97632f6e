package org.tallyring.mapping;

import org.jspecify.annotations.Nullable;

/**
 * The options that date rows, and select them by their event time. All are in epoch milliseconds.
 *
 * @param at the time of the rows that have none
 * @param start the first time to count
 * @param end only earlier times count
 * @param hasLocal whether one of them was given without an offset
 */
public record RowTimes(
    @Nullable Long at, @Nullable Long start, @Nullable Long end, boolean hasLocal) {

  public static final RowTimes NONE = new RowTimes(null, null, null, false);

  public boolean selects() {
    return start != null || end != null;
  }

  /** The option that excludes a time; null if none does. */
  public @Nullable String excluding(long millis) {
    if (start != null && millis < start) {
      return "--start";
    }
    return end != null && millis >= end ? "--end" : null;
  }
}
