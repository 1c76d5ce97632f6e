package org.tallyring.topology.window;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The buckets of a query, and the earlier buckets to compare them with.
 *
 * @param present the requested buckets
 * @param before the earlier buckets; null if they have expired or do not exist
 */
public record Comparison(Resolved present, @Nullable Interval before) {

  /**
   * Returns the earlier buckets as a selection of their own.
   *
   * @throws NullPointerException if there are none
   */
  public Resolved earlier(long nowMillis, long latenessMillis) {
    Interval interval = Objects.requireNonNull(before);
    return new Resolved(
        interval,
        present.isSpan(),
        false,
        true,
        new Now(nowMillis, latenessMillis).stateOf(interval),
        present.period());
  }
}
