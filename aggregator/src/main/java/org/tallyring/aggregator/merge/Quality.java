package org.tallyring.aggregator.merge;

import java.util.OptionalLong;

/**
 * The error bounds and completeness of counts.
 *
 * @param maxError the maximum absolute error of a count, in addition to {@code standardError}
 * @param standardError the relative standard error of large counts; 0 unless they are approximate
 * @param sinceMillis increments with earlier event times are missing; empty if none are
 */
public record Quality(long maxError, double standardError, OptionalLong sinceMillis) {

  /** Exact and complete. */
  public static final Quality EXACT = new Quality(0, 0, OptionalLong.empty());

  /** Whether the counts have no error. They may still be incomplete. */
  public boolean isExact() {
    return maxError == 0 && standardError == 0;
  }

  /** Returns the worse value of each component, which holds for counts from either source. */
  public Quality or(Quality other) {
    return new Quality(
        Math.max(maxError, other.maxError),
        Math.max(standardError, other.standardError),
        sinceMillis.isPresent() && other.sinceMillis.isPresent()
            ? OptionalLong.of(Math.max(sinceMillis.getAsLong(), other.sinceMillis.getAsLong()))
            : sinceMillis.isPresent() ? sinceMillis : other.sinceMillis);
  }
}
