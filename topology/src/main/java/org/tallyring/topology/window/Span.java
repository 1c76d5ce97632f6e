package org.tallyring.topology.window;

import java.time.Duration;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/*
 * How a span is put together
 * --------------------------
 * The finest buckets of a metric are the resolution of its times. A span of length D that ends at T ends
 * with the one that T lies in, unless T is an edge: what happened just now belongs to "the last hour".
 * It starts with the one in which D before *that* end lies. So it is never shorter than D, and longer by
 * less than one bucket; it need not reach back to T - D. Taken from T instead, an hour of minutes asked
 * for at 10:30:20 would have 61 of them and the one asked for at 10:30:00 only 60: the count of a steady
 * key would swing by a sixtieth with the second at which it is asked for.
 *
 * Retention gives the finest buckets up first, then hours, then days. Coarser buckets answer a span only
 * if both of its edges are edges of theirs too. Moved to the next edges it would cover time that nobody
 * asked for: the day of somebody in Los Angeles is no day of the UTC calendar, unless the namespace has
 * the time zone. There is one exception.
 * After the present moment there is nothing to cover, so a span that ends now ends with the bucket of any
 * level that is filling, and its start is measured back from there.
 *
 * Who would rather have more than nothing asks for the buckets that lie around the span.
 *
 * How long the finest buckets are belongs to the metric. One that keeps every hit's millisecond has
 * buckets of a millisecond, so that its spans are exactly as long as asked for, by the same rule.
 *
 * Ranges retire buckets by their own watermarks, so that the same span may be answerable from minutes in
 * one range and not in another. All ranges of one answer must rest on the same interval: whoever asks
 * takes the latest of what the ranges keep, see {@link KeptBuckets#and}.
 */

/**
 * A sliding span.
 *
 * @param lengthMillis how long it is
 * @param moment where it ends
 * @param isAround whether buckets that hold more than it will do
 */
record Span(long lengthMillis, Moment moment, boolean isAround) {

  /** Finest first. All time has no edges. */
  private static final WindowLevel[] LEVELS = {
    WindowLevel.MINUTE, WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH
  };

  private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

  /** The same by a calendar. */
  Span by(Calendar calendar) {
    return new Span(lengthMillis, moment.by(calendar), isAround);
  }

  /** The same, for which buckets that hold more will do. */
  Span around() {
    return new Span(lengthMillis, moment, true);
  }

  /**
   * The buckets meant at a moment.
   *
   * @throws IllegalArgumentException if it ends too far ahead, or is shorter than {@code width}
   * @throws NotKeptException if there are none with its edges any more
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
      throw notKept(now, width, kept);
    }
    return resolved(found, now, width);
  }

  /**
   * The finest buckets that are kept for this and for as long before; null if there are none, or
   * only one that is filling, which holds too little yet to be compared with a whole one.
   */
  @Nullable Resolved resolveWithBefore(Now now, BucketWidth width, KeptBuckets kept) {
    Interval found =
        find(
            now,
            width,
            interval ->
                kept.keeps(interval)
                    && kept.keeps(interval.before())
                    && (interval.endMillis() <= now.millis() || !interval.isWindow()));
    return found == null ? null : resolved(found, now, width);
  }

  /**
   * The latest buckets that are full, and those of an earlier time beside them: the finest that are
   * kept for both. The minutes of the last 24 hours have none of a week ago beside them, but the
   * hours have.
   *
   * @return null if there are none with the edges of both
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

  /** This span, ending at a time, and the earlier one; null unless both have buckets of a level. */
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
            level, width, earlier.startOf(present, false), earlier.endBeside(present, endMillis));
    return before == null || !kept.keeps(before)
        ? null
        : new Comparison(new Resolved(present, true, now.stateOf(present)), before);
  }

  /** Days are counted on the face of the clock, which may have been moved in between. */
  private long start(WindowLevel level, long endMillis, BucketWidth width) {
    Calendar calendar = width.calendar();
    return level.compareTo(WindowLevel.DAY) >= 0
            && lengthMillis % DAY_MILLIS == 0
            && width.start(WindowLevel.DAY, endMillis) == endMillis
        ? calendar.startOf(calendar.dateOf(endMillis).minusDays(lengthMillis / DAY_MILLIS))
        : width.start(WindowLevel.MINUTE, endMillis - lengthMillis);
  }

  private Resolved resolved(Interval found, Now now, BucketWidth width) {
    return new Resolved(found, true, isExceededBy(found, width), now.stateOf(found));
  }

  /** Whether an interval in which this lies is longer. */
  boolean isExceededBy(Interval interval, BucketWidth width) {
    long wholeBuckets = -Math.floorDiv(-lengthMillis, width.millis()) * width.millis();
    return interval.endMillis() - interval.startMillis() > wholeBuckets
        && interval.startMillis() != start(interval.level(), interval.endMillis(), width);
  }

  private @Nullable Interval find(Now now, BucketWidth width, Predicate<Interval> isKept) {
    for (WindowLevel level : LEVELS) {
      Edges asked = asked(level, now, width);
      Interval whole = asked.outward(level, width);
      if ((isAround || asked.areOf(whole)) && isKept.test(whole)) {
        return whole;
      }
    }
    return null;
  }

  /** From when to when this is, if it is to be answered from buckets of a level. */
  private Edges asked(WindowLevel level, Now now, BucketWidth width) {
    long end =
        switch (moment.kind()) {
          case CURRENT -> endingNow(level, now.millis(), width);
          case SEALED -> width.start(level, now.millis() - now.latenessMillis());
          // A question is on its way for a while: a time less than a finest bucket ago is now.
          case TIME, SHOWN ->
              moment.timeMillis() > now.millis() - width.millis()
                  ? endingNow(level, moment.timeMillis(), width)
                  : width.endAtOrAfter(WindowLevel.MINUTE, moment.timeMillis());
        };
    return new Edges(start(level, end, width), end);
  }

  /** Around a span lies all of it, also what a start measured back from a later end leaves out. */
  private long endingNow(WindowLevel level, long timeMillis, BucketWidth width) {
    return width.endAtOrAfter(isAround ? WindowLevel.MINUTE : level, timeMillis);
  }

  /** Two moments, not necessarily edges of buckets. */
  private record Edges(long startMillis, long endMillis) {

    /** The whole buckets that lie around. */
    Interval outward(WindowLevel level, BucketWidth width) {
      return new Interval(
          level, width, width.start(level, startMillis), width.endAtOrAfter(level, endMillis));
    }

    boolean areOf(Interval interval) {
      return interval.startMillis() == startMillis && interval.endMillis() == endMillis;
    }
  }

  /** Says what can be had instead, in the words in which one asks for it. */
  private NotKeptException notKept(Now now, BucketWidth width, KeptBuckets kept) {
    String asked =
        "last: "
            + Duration.ofMillis(lengthMillis)
            + (moment.kind() == Moment.Kind.TIME
                ? " until " + width.calendar().text(moment.timeMillis())
                : "");
    long keptFrom = kept.from(WindowLevel.MINUTE);
    Interval around = around().find(now, width, kept::keeps);
    if (around == null) {
      return NotKeptException.tooOld(asked, WindowLevel.MINUTE, width.calendar(), keptFrom);
    }
    WindowLevel level = around.level();
    Edges edges = asked(level, now, width);
    Edges earlier =
        new Edges(width.start(level, edges.startMillis()), width.start(level, edges.endMillis()));
    Edges later =
        new Edges(
            width.endAtOrAfter(level, edges.startMillis()),
            width.endAtOrAfter(level, edges.endMillis()));
    String nearest =
        Stream.of(earlier, later)
            .filter(each -> canBeHad(each, now, width, kept))
            .map(each -> text(each, now, width.calendar()) + ", ")
            .collect(Collectors.joining());
    return new NotKeptException(
        asked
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

  private static boolean canBeHad(Edges edges, Now now, BucketWidth width, KeptBuckets kept) {
    Duration length = Duration.ofMillis(edges.endMillis() - edges.startMillis());
    if (!TimeSelection.isSpan(length) || edges.endMillis() < WindowLevel.MIN_TIME_MILLIS) {
      return false;
    }
    Interval found =
        new Span(length.toMillis(), end(edges, now), false).find(now, width, kept::keeps);
    return found != null && edges.areOf(found);
  }

  /** A bucket that is filling is no time at which a span can end, but it is now. */
  private static Moment end(Edges edges, Now now) {
    return edges.endMillis() > now.millis() ? Moment.CURRENT : Moment.at(edges.endMillis());
  }

  /**
   * Lengths are whole hours here, as finer buckets always have the edges asked for; but for days on
   * which a clock was moved by less.
   */
  private static String text(Edges edges, Now now, Calendar calendar) {
    long length = edges.endMillis() - edges.startMillis();
    Moment end = end(edges, now);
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
