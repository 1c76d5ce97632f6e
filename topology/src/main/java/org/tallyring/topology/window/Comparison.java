package org.tallyring.topology.window;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The buckets that a question is about, and those to compare them with.
 *
 * @param present what was asked for
 * @param before those of the earlier time; null if they are not kept any more
 */
public record Comparison(Resolved present, @Nullable Interval before) {

  /**
   * The earlier buckets as if they had been asked for.
   *
   * @throws NullPointerException if there are none
   */
  public Resolved earlier(long nowMillis, long latenessMillis) {
    Interval interval = Objects.requireNonNull(before);
    return new Resolved(
        interval,
        present.isSpan(),
        false,
        new Now(nowMillis, latenessMillis).stateOf(interval),
        present.period());
  }
}
