package org.tallyring.topology.window;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The retention cutoff of each level: a bucket is retained if it starts at the cutoff or later.
 * Immutable.
 *
 * <p>Cutoffs only advance, so an outdated value for a namespace is still a valid lower bound.
 */
public final class KeptBuckets {

  /** No bucket has expired. */
  public static final KeptBuckets EVERYTHING = new KeptBuckets(everything());

  private final long[] fromMillis;

  private KeptBuckets(long[] fromMillis) {
    this.fromMillis = fromMillis;
  }

  private static long[] everything() {
    long[] from = new long[WindowLevel.values().length];
    Arrays.fill(from, Long.MIN_VALUE);
    return from;
  }

  /** Returns the cutoff of a level; {@code Long.MIN_VALUE} if none of its buckets has expired. */
  public long from(WindowLevel level) {
    return fromMillis[level.ordinal()];
  }

  /** Returns a copy in which a level's cutoff is at least {@code millis}. */
  public KeptBuckets butOf(WindowLevel level, long millis) {
    if (millis <= from(level)) {
      return this;
    }
    long[] later = fromMillis.clone();
    later[level.ordinal()] = millis;
    return new KeptBuckets(later);
  }

  /** Returns the intersection: the later cutoff at each level. */
  public KeptBuckets and(KeptBuckets other) {
    KeptBuckets both = this;
    for (WindowLevel level : WindowLevel.values()) {
      both = both.butOf(level, other.from(level));
    }
    return both;
  }

  /** Returns whether all buckets of an interval are retained. */
  public boolean keeps(Interval interval) {
    return interval.startMillis() >= from(interval.level());
  }

  /**
   * Retained intervals that add up to an interval: the interval itself, or coarser buckets for the
   * part whose own have expired.
   *
   * @return null if there are none
   */
  public @Nullable List<Interval> cover(Interval interval) {
    if (keeps(interval)) {
      return List.of(interval);
    }
    if (interval.level().compareTo(WindowLevel.MONTH) >= 0) {
      return null;
    }
    WindowLevel coarser = WindowLevel.values()[interval.level().ordinal() + 1];
    BucketWidth width = interval.width();
    long split = width.start(coarser, interval.endMillis());
    Interval head = Interval.between(coarser, width, interval.startMillis(), split);
    List<Interval> parts = head == null ? null : cover(head);
    Interval tail = Interval.between(interval.level(), width, split, interval.endMillis());
    if (parts == null || tail == null) {
      return parts;
    }
    return keeps(tail) ? Stream.concat(parts.stream(), Stream.of(tail)).toList() : null;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof KeptBuckets that && Arrays.equals(fromMillis, that.fromMillis);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(fromMillis);
  }

  @Override
  public String toString() {
    return "kept from " + Arrays.toString(fromMillis);
  }
}
