package org.tallyring.topology.window;

import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What time a question is about, before a clock and what is kept decide which buckets that is: a
 * tumbling window of a kind, a sliding span of a length, or a date range. Immutable.
 */
public final class TimeSelection {

  /** The shortest span that any metric can have; each has at least one of its finest buckets. */
  public static final Duration MIN_SPAN = Duration.ofMillis(1);

  /** The longest span. */
  public static final Duration MAX_SPAN = Duration.ofDays(400);

  /** The rule for the length of a span, for messages. */
  public static final String SPAN_RULE = "1 ms to 400 days";

  /** How far a time may lie ahead: as far as events may. */
  static final Duration MAX_AHEAD = Duration.ofMinutes(5);

  /** The kind of window; all time, unused, for a span. */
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
   * One window of a kind; of all time there is only one, whatever the moment.
   *
   * @throws IllegalArgumentException if buckets of the level are no windows
   */
  public static TimeSelection window(WindowLevel level, Moment moment) {
    if (!level.isWindow()) {
      throw new IllegalArgumentException(
          "window: " + name(level) + " (expected: hour, day, month or all)");
    }
    return new TimeSelection(level, moment, null);
  }

  /** One week, quarter or year. */
  public static TimeSelection window(CalendarPeriod period, Moment moment) {
    return new TimeSelection(new DateRange(period, moment, null, false));
  }

  /**
   * A date range.
   *
   * @param end exclusive; null for now
   */
  public static TimeSelection between(Moment start, @Nullable Moment end) {
    return new TimeSelection(new DateRange(null, start, end, false));
  }

  /**
   * A span that ends at a moment.
   *
   * @throws IllegalArgumentException if it is shorter than {@link #MIN_SPAN} or longer than {@link
   *     #MAX_SPAN}
   */
  public static TimeSelection span(Duration length, Moment moment) {
    if (!isSpan(length)) {
      throw new IllegalArgumentException("last: " + length + " (expected: " + SPAN_RULE + ")");
    }
    // Up to a whole millisecond: a span is never shorter than asked for.
    Span span = new Span(length.plusNanos(999_999).toMillis(), moment, false);
    return new TimeSelection(WindowLevel.ALL, moment, span);
  }

  /**
   * The same span, but where its edges cannot be had the smallest one of whole buckets in which all
   * of it lies.
   *
   * @throws IllegalArgumentException if it is a window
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

  /** Whether a span can have a length. */
  public static boolean isSpan(Duration length) {
    return length.compareTo(MIN_SPAN) >= 0 && length.compareTo(MAX_SPAN) <= 0;
  }

  /**
   * The buckets meant at a moment.
   *
   * @param latenessMillis how long buckets wait for late events after their end
   * @param width how long the finest buckets of the metric are
   * @param kept what is kept everywhere, as far as it is known
   * @throws IllegalArgumentException if the time given lies ahead of {@code nowMillis} by more than
   *     {@link #MAX_AHEAD}, or the span is shorter than {@code width}
   * @throws NotKeptException if the window, or for a span buckets with its edges, are not kept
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
   * The buckets meant at a moment, and as many of the same kind right before them. A span is put
   * together of the finest that are kept for both, so that like is compared with like.
   *
   * @return without those before if they are not kept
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
   * The buckets meant at a moment, and those of an earlier time to compare them with. Of a window
   * that is under way only the part that has passed is taken, up to an edge of buckets that are
   * kept for both, and the same part of the earlier one. A span that goes on with the clock ends
   * with the latest full one of such buckets.
   *
   * @return without the earlier ones if they are not kept any more
   * @throws IllegalArgumentException as {@link #resolve}, and if there is no such earlier time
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
    long earlierEnd = isMonth ? oneBucket : earlier.endBeside(interval, end);
    if (span == null) {
      // An hour that came twice is two.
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
                      : earlier.endBeside(interval, partEnd));
      Interval before = kept(of, width, earlierStart, earlierPartEnd, kept);
      Interval part = kept(of, width, start, partEnd, kept);
      if (before != null && end <= nowMillis) {
        return new Comparison(present, before);
      }
      if (before != null && part != null) {
        return new Comparison(new Resolved(part, true, Resolved.State.CHANGING), before);
      }
    }
    // Across a change of the clock, whole days of real time do not start at midnight.
    Comparison days =
        span == null
            ? null
            : span.compareUntil(
                WindowLevel.DAY, end, earlier, new Now(nowMillis, latenessMillis), width, kept);
    return days == null ? new Comparison(present, null) : days;
  }

  /** The buckets of a level between two times; null if these are no edges, or some are not kept. */
  private static @Nullable Interval kept(
      WindowLevel level, BucketWidth width, long start, long end, KeptBuckets kept) {
    Interval interval = Interval.between(level, width, start, end);
    return interval != null && kept.keeps(interval) ? interval : null;
  }

  /**
   * Whether an interval that answers this is longer than asked for, which only a span {@link
   * #around} can be.
   *
   * @param width how long the finest buckets of the metric are
   */
  public boolean isExceededBy(Interval interval, BucketWidth width) {
    return span != null && span.isExceededBy(interval, width);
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
