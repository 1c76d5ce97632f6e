package org.tallyring.topology.window;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The time between two given moments, or a {@link CalendarPeriod}. It resolves to the coarsest
 * buckets that have its boundaries, so a past year needs only months.
 *
 * @param start the start; for a period, the moment that selects it
 * @param end the exclusive end; null for now, and for a period
 * @param isAround whether to widen the range where no retained buckets have its boundaries
 */
record DateRange(
    @Nullable CalendarPeriod period, Moment start, @Nullable Moment end, boolean isAround) {

  private static final List<WindowLevel> FINEST_FIRST =
      List.of(WindowLevel.MINUTE, WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH);

  /** Resolves this range to buckets. {@link KeptBuckets#cover} says which of them to read. */
  Resolved resolve(Now now, BucketWidth width, KeptBuckets kept) {
    Calendar calendar = width.calendar();
    if (period != null) {
      Interval interval = selected(period, now, calendar);
      TimeSelection.checkAhead(interval.startMillis(), now.millis(), calendar);
      if (kept.cover(interval) == null) {
        throw NotKeptException.tooOld(
            "window: from " + calendar.text(interval.startMillis()),
            interval.level(),
            calendar,
            kept.from(interval.level()));
      }
      return new Resolved(interval, false, false, true, now.stateOf(interval), period);
    }
    long from = start.by(calendar).timeMillis();
    long until =
        end == null
            ? width.end(WindowLevel.DAY, width.start(WindowLevel.DAY, now.millis()))
            : end.by(calendar).timeMillis();
    if (from >= until) {
      throw new IllegalArgumentException(
          "start: "
              + calendar.text(from)
              + " (expected: before the end, "
              + calendar.text(until)
              + ")");
    }
    Interval exact = coarsest(width, from, until);
    if (exact != null && kept.cover(exact) != null) {
      return new Resolved(exact, true, now.stateOf(exact));
    }
    for (WindowLevel level : isAround ? FINEST_FIRST : List.<WindowLevel>of()) {
      Interval wider =
          new Interval(level, width, width.start(level, from), width.endAtOrAfter(level, until));
      if (kept.cover(wider) != null) {
        return new Resolved(wider, true, true, now.stateOf(wider));
      }
    }
    String range = "start: " + calendar.text(from) + " until " + calendar.text(until);
    if (exact == null) {
      throw new IllegalArgumentException(
          range + " (expected: whole buckets of " + width + ", or align=around)");
    }
    throw new NotKeptException(
        range
            + " (expected: boundaries of longer buckets, or align=around; "
            + NotKeptException.plural(exact.level())
            + " are retained from "
            + calendar.text(kept.from(exact.level()))
            + ")",
        kept.from(exact.level()));
  }

  private Interval selected(CalendarPeriod kind, Now now, Calendar calendar) {
    long time =
        switch (start.kind()) {
          case CURRENT -> now.millis();
          case SEALED ->
              kind.containing(now.millis() - now.latenessMillis(), calendar).startMillis() - 1;
          case TIME, SHOWN -> start.by(calendar).timeMillis();
        };
    return kind.containing(time, calendar);
  }

  private static @Nullable Interval coarsest(BucketWidth width, long from, long until) {
    Interval found = null;
    for (WindowLevel level : FINEST_FIRST) {
      Interval whole = Interval.between(level, width, from, until);
      found = whole == null ? found : whole;
    }
    return found;
  }

  /**
   * Resolves this range and an earlier one.
   *
   * @param cutAtNow whether to compare only the elapsed part of a range that is in progress
   */
  Comparison compare(
      Earlier earlier, boolean cutAtNow, Now now, BucketWidth width, KeptBuckets kept) {
    Resolved present = resolve(now, width, kept);
    Interval whole = present.interval();
    if (earlier == Earlier.WEEK && whole.level() == WindowLevel.MONTH && period != null) {
      throw new IllegalArgumentException(
          "compare: week (expected: period or year for a quarter or a year)");
    }
    Shift shift = Shift.of(earlier, whole);
    long earlierStart = shift.start(whole.startMillis(), width);
    if (!cutAtNow || whole.endMillis() <= now.millis()) {
      Interval before = coarsest(width, earlierStart, shift.end(whole.endMillis(), width));
      return new Comparison(present, before == null || kept.cover(before) == null ? null : before);
    }
    for (WindowLevel level : FINEST_FIRST) {
      long cut = width.start(level, now.millis());
      Interval part = coarsest(width, whole.startMillis(), cut);
      Interval before = coarsest(width, earlierStart, shift.end(cut, width));
      if (part != null
          && before != null
          && kept.cover(part) != null
          && kept.cover(before) != null) {
        return new Comparison(
            new Resolved(part, true, present.isWider(), Resolved.State.CHANGING), before);
      }
    }
    return new Comparison(present, null);
  }
}
