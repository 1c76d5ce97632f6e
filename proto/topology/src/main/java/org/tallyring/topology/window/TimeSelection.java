package org.tallyring.topology.window;

import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The time that a query selects: a tumbling window, a sliding span or a date range. It is resolved
 * to buckets later, by the current time and the retention. Immutable.
 */
public final class TimeSelection {

  /** The shortest span of any metric. A span must also be at least one base bucket long. */
  public static final Duration MIN_SPAN = Duration.ofMillis(1);

  /** The longest span. */
  public static final Duration MAX_SPAN = Duration.ofDays(400);

  /** The rule for a span's length, for error messages. */
  public static final String SPAN_RULE = "1 ms to 400 days";

  /** How far in the future a time may be; the same limit as for event times. */
  static final Duration MAX_AHEAD = Duration.ofMinutes(5);

  /** The window's level; unused for a span. */
  private final WindowLevel level;

  private final Moment moment;

  /** Null for a window. */
  private final @Nullable Span span;

  /** Set for a date range or a calendar period, which ignore the other fields. */
  private final @Nullable DateRange range;

  private TimeSelection(DateRange range) {
    this.level = WindowLevel.ALL;
    this.moment = range.start();
    this.span = null;
    this.range = range;
  }

  private TimeSelection(WindowLevel level, Moment moment, @Nullable Span span) {
    this.range = null;
    this.level = level;
    this.moment = moment;
    this.span = span;
  }

  /**
   * Selects one window of a level. For all time, the moment is irrelevant.
   *
   * @throws IllegalArgumentException if the level cannot be queried as a window
   */
  public static TimeSelection window(WindowLevel level, Moment moment) {
    if (!level.isWindow()) {
      throw new IllegalArgumentException(
          "window: " + name(level) + " (expected: hour, day, month or all)");
    }
    return new TimeSelection(level, moment, null);
  }

  /** Selects one week, quarter or year. */
  public static TimeSelection window(CalendarPeriod period, Moment moment) {
    return new TimeSelection(new DateRange(period, moment, null, false));
  }

  /**
   * Selects a date range.
   *
   * @param end exclusive; null for now
   */
  public static TimeSelection between(Moment start, @Nullable Moment end) {
    return new TimeSelection(new DateRange(null, start, end, false));
  }

  /**
   * Selects a span that ends at a moment.
   *
   * @throws IllegalArgumentException if it is shorter than {@link #MIN_SPAN} or longer than {@link
   *     #MAX_SPAN}
   */
  public static TimeSelection span(Duration length, Moment moment) {
    if (!isSpan(length)) {
      throw new IllegalArgumentException("last: " + length + " (expected: " + SPAN_RULE + ")");
    }
    // Rounded up to a millisecond, because a span is never shorter than requested.
    Span span = new Span(length.plusNanos(999_999).toMillis(), moment, false);
    return new TimeSelection(WindowLevel.ALL, moment, span);
  }

  /**
   * Returns a copy that is widened to the smallest enclosing buckets if no retained buckets have
   * its boundaries.
   *
   * @throws IllegalArgumentException if this is a window
   */
  public TimeSelection around() {
    if (range != null && range.period() == null) {
      return new TimeSelection(new DateRange(null, range.start(), range.end(), true));
    }
    if (span == null) {
      throw new IllegalArgumentException("align: around requires last or start");
    }
    return new TimeSelection(level, moment, span.around());
  }

  /** Returns whether a length is valid for a span. */
  public static boolean isSpan(Duration length) {
    return length.compareTo(MIN_SPAN) >= 0 && length.compareTo(MAX_SPAN) <= 0;
  }

  /**
   * Resolves this selection to buckets.
   *
   * @param latenessMillis how long after their end buckets accept late events
   * @param width the metric's base resolution
   * @param kept the buckets that all ranges are known to retain
   * @throws IllegalArgumentException if the time is more than {@link #MAX_AHEAD} after {@code
   *     nowMillis}, or the span is shorter than {@code width}
   * @throws NotKeptException if the window, or all buckets with the span's boundaries, have expired
   */
  public Resolved resolve(
      long nowMillis, long latenessMillis, BucketWidth width, KeptBuckets kept) {
    if (range != null) {
      return range.resolve(new Now(nowMillis, latenessMillis), width, kept);
    }
    return span == null
        ? window(nowMillis, latenessMillis, width, kept)
        : span.by(width.calendar()).resolve(new Now(nowMillis, latenessMillis), width, kept);
  }

  /**
   * Resolves this selection and the same number of buckets immediately before it. A span uses the
   * finest level that is retained for both, so that the two are comparable.
   *
   * @return a comparison, without the earlier buckets if they have expired
   * @throws IllegalArgumentException as {@link #resolve}
   * @throws NotKeptException as {@link #resolve}
   */
  public Comparison compare(
      long nowMillis, long latenessMillis, BucketWidth width, KeptBuckets kept) {
    if (range != null) {
      return range.compare(Earlier.PERIOD, false, new Now(nowMillis, latenessMillis), width, kept);
    }
    Resolved present = resolve(nowMillis, latenessMillis, width, kept);
    if (kept.keeps(present.interval().before())) {
      return new Comparison(present, present.interval().before());
    }
    Resolved coarser =
        span == null
            ? null
            : span.by(width.calendar())
                .resolveWithBefore(new Now(nowMillis, latenessMillis), width, kept);
    return coarser == null
        ? new Comparison(present, null)
        : new Comparison(coarser, coarser.interval().before());
  }

  /**
   * Resolves this selection and an earlier period to compare it with. A window in progress is
   * truncated to its elapsed part, at a bucket boundary that is retained for both, and so is the
   * earlier window. A span that follows the current time ends with the latest complete such bucket.
   *
   * @return a comparison, without the earlier buckets if they have expired
   * @throws IllegalArgumentException as {@link #resolve}, and if there is no such earlier period
   * @throws NotKeptException as {@link #resolve}
   */
  public Comparison compare(
      Earlier earlier, long nowMillis, long latenessMillis, BucketWidth width, KeptBuckets kept) {
    if (range != null) {
      return range.compare(earlier, true, new Now(nowMillis, latenessMillis), width, kept);
    }
    if (span == null && level == WindowLevel.ALL) {
      throw new IllegalArgumentException(
          "compare: cannot be used with all time; select a window, span or date range");
    }
    Resolved present = resolve(nowMillis, latenessMillis, width, kept);
    Interval interval = present.interval();
    if (span != null && (moment.isMoving() || interval.endMillis() > nowMillis)) {
      Now now = new Now(nowMillis, latenessMillis);
      Comparison full = span.compareFull(earlier, now, width, kept);
      return full == null ? new Comparison(present, null) : full;
    }
    long start = interval.startMillis();
    long end = interval.endMillis();
    boolean isMonth = span == null && level == WindowLevel.MONTH;
    long earlierStart = earlier.startOf(interval, isMonth);
    long oneBucket = width.end(interval.level(), earlierStart);
    long earlierEnd = isMonth ? oneBucket : earlier.shiftedEnd(interval, end);
    if (span == null) {
      // A local hour that was repeated is two buckets; use only the first.
      earlierEnd = Math.min(earlierEnd, oneBucket);
    }
    for (WindowLevel of : WindowLevel.values()) {
      if (of == WindowLevel.ALL || (end <= nowMillis && of.compareTo(interval.level()) < 0)) {
        continue;
      }
      long partEnd = end <= nowMillis ? end : width.start(of, nowMillis);
      long earlierPartEnd =
          end <= nowMillis
              ? earlierEnd
              : Math.min(
                  earlierEnd,
                  isMonth
                      ? width.calendar().sameTime(earlierStart, start, partEnd)
                      : earlier.shiftedEnd(interval, partEnd));
      Interval before = kept(of, width, earlierStart, earlierPartEnd, kept);
      Interval part = kept(of, width, start, partEnd, kept);
      if (before != null && end <= nowMillis) {
        return new Comparison(present, before);
      }
      if (before != null && part != null) {
        return new Comparison(new Resolved(part, true, Resolved.State.CHANGING), before);
      }
    }
    // Across an offset transition, multiples of 24 hours do not start at midnight.
    Comparison days =
        span == null
            ? null
            : span.compareUntil(
                WindowLevel.DAY, end, earlier, new Now(nowMillis, latenessMillis), width, kept);
    return days == null ? new Comparison(present, null) : days;
  }

  /** The buckets of a level between two times; null unless they are aligned and retained. */
  private static @Nullable Interval kept(
      WindowLevel level, BucketWidth width, long start, long end, KeptBuckets kept) {
    Interval interval = Interval.between(level, width, start, end);
    return interval != null && kept.keeps(interval) ? interval : null;
  }

  private Resolved window(
      long nowMillis, long latenessMillis, BucketWidth width, KeptBuckets kept) {
    long start =
        switch (moment.kind()) {
          case CURRENT -> width.start(level, nowMillis);
          case SEALED ->
              level == WindowLevel.ALL ? 0 : width.latestFinal(level, nowMillis, latenessMillis);
          case TIME, SHOWN -> width.start(level, moment.by(width.calendar()).timeMillis());
        };
    checkAhead(start, nowMillis, width.calendar());
    Interval interval = width.window(level, start);
    if (!kept.keeps(interval)) {
      throw NotKeptException.tooOld(
          "window: " + name(level) + " of " + width.calendar().text(start),
          level,
          width.calendar(),
          kept.from(level));
    }
    if (start == width.start(level, nowMillis)) {
      return new Resolved(interval, false, Resolved.State.OPEN);
    }
    return new Resolved(interval, false, new Now(nowMillis, latenessMillis).stateOf(interval));
  }

  static void checkAhead(long timeMillis, long nowMillis, Calendar calendar) {
    if (timeMillis - nowMillis > MAX_AHEAD.toMillis()) {
      throw new IllegalArgumentException(
          "window.time: "
              + calendar.text(timeMillis)
              + " (expected: at most 5 minutes in the future)");
    }
  }

  private static String name(WindowLevel level) {
    return level.name().toLowerCase(Locale.ROOT);
  }
}
