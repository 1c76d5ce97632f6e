package org.tallyring.topology.window;

import java.time.Duration;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/*
 * How a span maps to buckets
 * --------------------------
 * A span of length D that ends at T is aligned to the metric's base resolution. Its end is T
 * rounded up to a bucket boundary, so that "the last hour" includes what just happened. It starts
 * with the bucket that contains the *rounded* end minus D. So it is never shorter than D, and
 * longer by less than one bucket; it need not reach back to T - D. Measured from T instead, an hour
 * would have 61 minute buckets at 10:30:20 and 60 at 10:30:00, and a steady key's count would
 * fluctuate by 1/60 with the time of the query.
 *
 * A span of a few buckets would lose most of its time that way: at 10:30:05, one minute would be
 * five seconds. So a short span also reaches back to T - D, and is not exact unless both T and
 * T - D are bucket boundaries.
 *
 * Base buckets expire first, then hours, then days. Coarser buckets serve a span only if both of
 * its boundaries are also theirs. Rounding the boundaries would count time that was not requested:
 * a day in Los Angeles is not a UTC day, unless the namespace has that time zone. The exception is
 * a span that ends now. The future is empty, so such a span ends with the open bucket of any level,
 * and its start is measured back from there. A caller that prefers a wider result to an error
 * requests the enclosing buckets (align=around).
 *
 * The base resolution is a property of the metric. A metric that stores each hit's time has 1 ms
 * buckets, so the same rule makes its spans exact.
 *
 * Each range expires buckets by its own watermark, so minutes may cover a span in one range and not
 * in another. All ranges of one response must use the same interval, so the caller takes the latest
 * of their cutoffs; see {@link KeptBuckets#and}.
 */

/**
 * A sliding span.
 *
 * @param moment where it ends
 * @param isAround whether the result may be widened to enclosing buckets
 */
record Span(long lengthMillis, Moment moment, boolean isAround) {

  /** Finest first. All time is omitted, because it has no boundaries. */
  private static final WindowLevel[] LEVELS = {
    WindowLevel.MINUTE, WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH
  };

  /** A span of fewer buckets is short. */
  private static final int LONG_SPAN_BUCKETS = 10;

  private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

  /** Returns a copy whose local end time is converted to an instant. */
  Span by(Calendar calendar) {
    return new Span(lengthMillis, moment.by(calendar), isAround);
  }

  /** Returns a copy that may be widened to enclosing buckets. */
  Span around() {
    return new Span(lengthMillis, moment, true);
  }

  /**
   * Resolves this span to the finest retained buckets.
   *
   * @throws IllegalArgumentException if it ends too far in the future, or is shorter than {@code
   *     width}
   * @throws NotKeptException if no retained buckets have its boundaries
   */
  Resolved resolve(Now now, BucketWidth width, KeptBuckets kept) {
    if (lengthMillis < width.millis()) {
      throw new IllegalArgumentException(
          "last: "
              + Duration.ofMillis(lengthMillis)
              + " (expected: "
              + width
              + ", the metric's base resolution, to 400 days)");
    }
    if (moment.kind() == Moment.Kind.TIME) {
      TimeSelection.checkAhead(moment.timeMillis(), now.millis(), width.calendar());
    }
    Interval found = find(now, width, kept::keeps);
    if (found == null) {
      throw expiredError(now, width, kept);
    }
    return resolved(found, now, width);
  }

  /**
   * Resolves to the finest buckets that are retained for both this span and the preceding one.
   * Returns null if there are none, or only an open bucket and at most one more, which are too
   * incomplete to compare with full ones.
   */
  @Nullable Resolved resolveWithBefore(Now now, BucketWidth width, KeptBuckets kept) {
    Interval found =
        find(
            now,
            width,
            interval ->
                kept.keeps(interval)
                    && kept.keeps(interval.before())
                    && (interval.endMillis() <= now.millis() || interval.size() > 2));
    return found == null ? null : resolved(found, now, width);
  }

  /**
   * Compares the latest complete buckets with the earlier period, at the finest level that is
   * retained for both. For example, the last 24 hours and the same hours a week ago are compared by
   * hour, because the earlier minutes have expired.
   *
   * @return null if no retained level has the boundaries of both
   */
  @Nullable Comparison compareFull(Earlier earlier, Now now, BucketWidth width, KeptBuckets kept) {
    long until =
        moment.kind() == Moment.Kind.SEALED ? now.millis() - now.latenessMillis() : now.millis();
    for (WindowLevel level : LEVELS) {
      long end = width.start(level, until);
      Comparison both = compareUntil(level, end, earlier, now, width, kept);
      if (both != null) {
        return both;
      }
    }
    return null;
  }

  /** Compares at one level, with a given end; null unless both periods have retained buckets. */
  @Nullable Comparison compareUntil(
      WindowLevel level,
      long endMillis,
      Earlier earlier,
      Now now,
      BucketWidth width,
      KeptBuckets kept) {
    Interval present = Interval.between(level, width, start(level, endMillis, width), endMillis);
    if (present == null || !kept.keeps(present)) {
      return null;
    }
    Interval before =
        Interval.between(
            level, width, earlier.startOf(present, false), earlier.shiftedEnd(present, endMillis));
    return before == null || !kept.keeps(before)
        ? null
        : new Comparison(new Resolved(present, true, now.stateOf(present)), before);
  }

  /** Whole days are counted in local time, because the offset may change within the span. */
  private long start(WindowLevel level, long endMillis, BucketWidth width) {
    Calendar calendar = width.calendar();
    return level.compareTo(WindowLevel.DAY) >= 0
            && lengthMillis % DAY_MILLIS == 0
            && width.start(WindowLevel.DAY, endMillis) == endMillis
        ? calendar.startOf(calendar.dateOf(endMillis).minusDays(lengthMillis / DAY_MILLIS))
        : width.start(WindowLevel.MINUTE, endMillis - lengthMillis);
  }

  private Resolved resolved(Interval found, Now now, BucketWidth width) {
    boolean isExact =
        !isShort(found.level(), width)
            || (found.endMillis() == unroundedEnd(found.endMillis(), now) && isWhole(found, width));
    boolean isWider = !isExact || isExceededBy(found, width);
    return new Resolved(found, true, isWider, isExact, now.stateOf(found), null);
  }

  private boolean isShort(WindowLevel level, BucketWidth width) {
    long bucketMillis =
        switch (level) {
          case MINUTE -> width.millis();
          case HOUR -> HOUR_MILLIS;
          case DAY -> DAY_MILLIS;
          case MONTH, ALL -> 31 * DAY_MILLIS;
        };
    return lengthMillis < LONG_SPAN_BUCKETS * bucketMillis;
  }

  private long unroundedEnd(long endMillis, Now now) {
    return switch (moment.kind()) {
      case CURRENT -> now.millis();
      case SEALED -> endMillis;
      case TIME, SHOWN -> moment.timeMillis();
    };
  }

  /** Returns whether an interval has exactly the length of this span. */
  private boolean isWhole(Interval interval, BucketWidth width) {
    return lengthMillis % width.millis() == 0
        && interval.startMillis() == start(interval.level(), interval.endMillis(), width);
  }

  /** Returns whether an interval that contains this span is longer than it. */
  private boolean isExceededBy(Interval interval, BucketWidth width) {
    long wholeBuckets = -Math.floorDiv(-lengthMillis, width.millis()) * width.millis();
    return interval.endMillis() - interval.startMillis() > wholeBuckets
        && interval.startMillis() != start(interval.level(), interval.endMillis(), width);
  }

  private @Nullable Interval find(Now now, BucketWidth width, Predicate<Interval> isRetained) {
    for (WindowLevel level : LEVELS) {
      Bounds requested = requested(level, now, width);
      Interval whole = requested.enclosing(level, width);
      if (!isAround && !requested.matches(whole)) {
        continue;
      }
      long end = unroundedEnd(whole.endMillis(), now);
      if (isShort(level, width) && end < whole.endMillis()) {
        long start = Math.min(whole.startMillis(), end - lengthMillis);
        whole = new Bounds(start, whole.endMillis()).enclosing(level, width);
      }
      if (isRetained.test(whole)) {
        return whole;
      }
    }
    return null;
  }

  /** Returns the boundaries of this span if it is served from buckets of a level. */
  private Bounds requested(WindowLevel level, Now now, BucketWidth width) {
    long end =
        switch (moment.kind()) {
          case CURRENT -> endingNow(level, now.millis(), width);
          case SEALED -> width.start(level, now.millis() - now.latenessMillis());
          // Allows for request latency: a time less than one base bucket ago counts as now.
          case TIME, SHOWN ->
              moment.timeMillis() > now.millis() - width.millis()
                  ? endingNow(level, moment.timeMillis(), width)
                  : width.endAtOrAfter(WindowLevel.MINUTE, moment.timeMillis());
        };
    return new Bounds(start(level, end, width), end);
  }

  /**
   * A widened span must contain the whole span, so its start is not measured from a coarser end.
   */
  private long endingNow(WindowLevel level, long timeMillis, BucketWidth width) {
    return width.endAtOrAfter(isAround ? WindowLevel.MINUTE : level, timeMillis);
  }

  /** A start and an end, not necessarily on bucket boundaries. */
  private record Bounds(long startMillis, long endMillis) {

    /** Returns the smallest enclosing interval of whole buckets. */
    Interval enclosing(WindowLevel level, BucketWidth width) {
      return new Interval(
          level, width, width.start(level, startMillis), width.endAtOrAfter(level, endMillis));
    }

    boolean matches(Interval interval) {
      return interval.startMillis() == startMillis && interval.endMillis() == endMillis;
    }
  }

  /** Builds an error that suggests the nearest available spans, in the syntax of a query. */
  private NotKeptException expiredError(Now now, BucketWidth width, KeptBuckets kept) {
    String requested =
        "last: "
            + Duration.ofMillis(lengthMillis)
            + (moment.kind() == Moment.Kind.TIME
                ? " until " + width.calendar().text(moment.timeMillis())
                : "");
    long keptFrom = kept.from(WindowLevel.MINUTE);
    Interval around = around().find(now, width, kept::keeps);
    if (around == null) {
      return NotKeptException.tooOld(requested, WindowLevel.MINUTE, width.calendar(), keptFrom);
    }
    WindowLevel level = around.level();
    Bounds bounds = requested(level, now, width);
    Bounds earlier =
        new Bounds(
            width.start(level, bounds.startMillis()), width.start(level, bounds.endMillis()));
    Bounds later =
        new Bounds(
            width.endAtOrAfter(level, bounds.startMillis()),
            width.endAtOrAfter(level, bounds.endMillis()));
    String nearest =
        Stream.of(earlier, later)
            .filter(each -> isResolvable(each, now, width, kept))
            .map(each -> text(each, now, width.calendar()) + ", ")
            .collect(Collectors.joining());
    return new NotKeptException(
        requested
            + " (expected: whole "
            + wholeBuckets(level, width.calendar())
            + ", because finer buckets of that time have expired; nearest: "
            + nearest
            + "align=around for "
            + width.calendar().text(around.startMillis())
            + " to "
            + width.calendar().text(around.endMillis())
            + ")",
        keptFrom);
  }

  private static String wholeBuckets(WindowLevel level, Calendar calendar) {
    String buckets = NotKeptException.plural(level);
    return calendar.isUtc() ? "UTC " + buckets : buckets + " of " + calendar.zone();
  }

  private static boolean isResolvable(Bounds bounds, Now now, BucketWidth width, KeptBuckets kept) {
    Duration length = Duration.ofMillis(bounds.endMillis() - bounds.startMillis());
    if (!TimeSelection.isSpan(length) || bounds.endMillis() < WindowLevel.MIN_TIME_MILLIS) {
      return false;
    }
    Interval found =
        new Span(length.toMillis(), end(bounds, now), false).find(now, width, kept::keeps);
    // A short span that ends now starts a bucket earlier.
    return found != null
        && found.endMillis() == bounds.endMillis()
        && found.startMillis() <= bounds.startMillis();
  }

  /** A span cannot end at the future end of an open bucket, but it can end now. */
  private static Moment end(Bounds bounds, Now now) {
    return bounds.endMillis() > now.millis() ? Moment.CURRENT : Moment.at(bounds.endMillis());
  }

  /**
   * Formats a suggestion. Lengths are whole hours, because base buckets always fit the requested
   * boundaries; the exception is a day with an offset change of less than an hour.
   */
  private static String text(Bounds bounds, Now now, Calendar calendar) {
    long length = bounds.endMillis() - bounds.startMillis();
    Moment end = end(bounds, now);
    String last =
        length % DAY_MILLIS == 0
            ? length / DAY_MILLIS + "d"
            : length % HOUR_MILLIS == 0 ? length / HOUR_MILLIS + "h" : length / 1_000 + "s";
    return "last="
        + last
        + " at="
        + (end.kind() == Moment.Kind.TIME ? calendar.text(end.timeMillis()) : "current");
  }
}
