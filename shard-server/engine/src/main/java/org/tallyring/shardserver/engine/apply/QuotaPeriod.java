package org.tallyring.shardserver.engine.apply;

import com.google.common.math.LongMath;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.recording.QuotaDates;
import org.tallyring.proto.recording.QuotaResults;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Windows;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.state.KeyActivity;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Reads what keys have used of a quota's window, dates or span, at one time.
 *
 * <p>The usage of a span is the highest sum from any of its points to its end. So a refund cancels
 * earlier charges, but makes no room for later ones once those have left the span. In a calendar
 * window, and before storage format 5, usage is the plain sum.
 */
final class QuotaPeriod {
  private static final WindowLevel BASE = WindowLevel.MINUTE;

  private final MetricCounts metric;
  private final BucketWidth width;
  private final long nowMillis;
  private final boolean strict;

  /** Whether hits that are dated after {@link #nowMillis} are excluded. */
  private final boolean endsNow;

  /** When a period between dates begins, if that is still ahead; otherwise 0. */
  private final long beginsMillis;

  /** 0 for a calendar window. */
  private final long spanMillis;

  private final long startMillis;

  /** The calendar window or days, or the base buckets that the span overlaps. */
  private final Interval period;

  /** See {@link #endMillis}. */
  private final long endMillis;

  /** Null without a horizon, and for a span beyond it. */
  private final @Nullable HitLog hits;

  QuotaPeriod(MetricCounts metric, Quota limit, long nowMillis, int format) {
    this.metric = metric;
    this.width = metric.bucketWidth();
    this.spanMillis = limit.getLastMillis();
    this.nowMillis = nowMillis;
    strict = Feature.STRICT_QUOTAS.isIn(format);
    endsNow = spanMillis > 0 && Feature.SPANS_UNTIL_NOW.isIn(format);
    long begins = QuotaDates.areIn(limit) ? QuotaDates.of(limit).startMillis(width.calendar()) : 0;
    beginsMillis = begins > nowMillis && Feature.EARLY_QUOTA_DATES.isIn(format) ? begins : 0;
    period = buckets(limit, width, nowMillis);
    endMillis = endMillis(limit, width, nowMillis);
    startMillis = spanMillis > 0 ? nowMillis - spanMillis + 1 : period.startMillis();
    HitLog log = metric.retainedHits();
    hits = log != null && spanMillis <= log.horizonMillis() ? log : metric.log();
  }

  /** When a window or a period between dates resets; 0 for all time and for a span. */
  static long endMillis(Quota limit, BucketWidth width, long nowMillis) {
    if (QuotaDates.areIn(limit)) {
      return Math.max(nowMillis + 1, QuotaDates.of(limit).endMillis(width.calendar()));
    }
    return limit.getLastMillis() > 0 || limit.getPer() == Window.WINDOW_ALL
        ? 0
        : buckets(limit, width, nowMillis).endMillis();
  }

  /** The buckets that a limit reads. */
  static Interval buckets(Quota limit, BucketWidth width, long nowMillis) {
    if (limit.getLastMillis() > 0) {
      return between(BASE, width, nowMillis - limit.getLastMillis() + 1, nowMillis);
    }
    if (QuotaDates.areIn(limit)) {
      // With today, or a caller whose clock differs at the reset would add to no period that it
      // reads.
      QuotaDates dates = QuotaDates.of(limit);
      long today = width.start(WindowLevel.DAY, nowMillis);
      return new Interval(
          WindowLevel.DAY,
          width,
          Math.min(today, dates.startMillis(width.calendar())),
          Math.max(width.end(WindowLevel.DAY, today), dates.endMillis(width.calendar())));
    }
    Window per = limit.getPer();
    if (per == Window.WINDOW_WEEK) {
      return CalendarPeriod.WEEK.containing(nowMillis, width.calendar());
    }
    WindowLevel level = Windows.level(per).orElseThrow();
    BucketWidth minutes = BucketWidth.MINUTE.in(width.calendar());
    long start = minutes.start(level, nowMillis);
    return new Interval(level, width, start, minutes.end(level, start));
  }

  /** From the bucket of one time to that of now, or to its own if it is later. */
  private static Interval between(
      WindowLevel level, BucketWidth width, long fromMillis, long nowMillis) {
    long end = width.end(level, width.start(level, Math.max(fromMillis, nowMillis)));
    return new Interval(level, width, width.start(level, fromMillis), end);
  }

  long usage(int slot) {
    if (slot == KeyTable.NO_SLOT) {
      return 0;
    }
    return strict && (spanMillis > 0 || isDropped(startMillis))
        ? usageFrom(slot, startMillis)
        : metric.reads().countWithin(period, slot);
  }

  /**
   * The plain sum of a span, which is less than its usage if a refund has outlasted its charge.
   * Increments from before the horizon was set have no hits, so they may lie outside the span.
   */
  QuotaReader.SpanCount sum(int slot) {
    boolean dropped = isDropped(startMillis);
    Interval read = dropped ? between(WindowLevel.HOUR, width, startMillis, nowMillis) : period;
    long withoutHits =
        metric.reads().countWithin(read, slot)
            - (hits == null ? 0 : hits.sum(slot, read.startMillis(), read.endMillis()));
    return new QuotaReader.SpanCount(
        (hits == null ? 0 : hits.sum(slot, startMillis, nowMillis + 1))
            + (dropped ? 0 : withoutHits),
        metric.reads().quality(read).plus(CountQuality.withMaxError(AbsoluteSum.of(withoutHits))));
  }

  private long usageFrom(int slot, long fromMillis) {
    if (hits != null && metric.log() != null) {
      return hits.usage(slot, fromMillis, period.endMillis());
    }
    boolean dropped = isDropped(fromMillis);
    Interval read =
        dropped || fromMillis > startMillis
            ? between(dropped ? WindowLevel.HOUR : BASE, width, fromMillis, nowMillis)
            : period;
    long sum = 0;
    long usage = 0;
    for (BucketCounts bucket : metric.buckets().covering(read)) {
      long count = bucket.get(slot);
      sum += count;
      usage = Math.max(0, LongMath.saturatedAdd(usage, count));
    }
    if (hits == null || dropped) {
      return usage;
    }
    long until = endOfHits(fromMillis, read.endMillis());
    // Only the buckets have the increments from before the horizon was set.
    return Math.max(
        hits.usage(slot, fromMillis, until),
        sum
            - hits.sum(slot, read.startMillis(), fromMillis)
            - hits.sum(slot, until, read.endMillis()));
  }

  private long endOfHits(long fromMillis, long endOfBuckets) {
    return endsNow ? Math.max(fromMillis, nowMillis + 1) : endOfBuckets;
  }

  /** Whether a swap has dropped the base bucket of a time, so that only its hour has the counts. */
  private boolean isDropped(long timeMillis) {
    return period.level() == BASE && timeMillis < metric.buckets().finestFromMillis();
  }

  /** When a key's usage next falls; 0 if never. */
  long resetMillis(int slot, long usage) {
    if (spanMillis == 0) {
      return endMillis;
    }
    if (usage <= 0) {
      return 0;
    }
    if (strict && (hits != null || isDropped(startMillis))) {
      return firstStart(slot, usage - 1) + spanMillis;
    }
    BiPredicate<Long, Long> hasCount =
        (from, to) -> metric.reads().countWithin(new Interval(BASE, width, from, to), slot) > 0;
    return search(width, period.endMillis(), hasCount) + spanMillis;
  }

  /** The time until a key's usage has fallen to {@code target}, or {@link QuotaResults#NEVER}. */
  long waitMillis(int slot, long target) {
    if (target < 0 || period.level() == WindowLevel.ALL) {
      return QuotaResults.NEVER;
    }
    if (beginsMillis > 0) {
      // Until then the period includes today, whose counts belong to the previous one.
      Interval dates = new Interval(WindowLevel.DAY, width, beginsMillis, period.endMillis());
      if (metric.reads().countWithin(dates, slot) <= target) {
        return beginsMillis - nowMillis;
      }
    }
    return spanMillis == 0 ? endMillis - nowMillis : firstStart(slot, target) - startMillis;
  }

  /** The length of the window or the days. */
  long lengthMillis() {
    return period.endMillis() - period.startMillis();
  }

  /** The last UTC day on which a quota reads an increment that counts now. */
  int lastDay() {
    return lastDay(period, spanMillis);
  }

  static int lastDay(Interval period, long spanMillis) {
    return period.level() == WindowLevel.ALL
        ? Integer.MAX_VALUE
        : KeyActivity.dayOf(period.endMillis() - 1 + spanMillis);
  }

  /** The earliest start of the span at which a key's usage is at most {@code target}. */
  private long firstStart(int slot, long target) {
    HitLog log = hits;
    long end = Math.max(period.endMillis(), metric.buckets().finestFromMillis());
    // Hits are much cheaper to search than buckets.
    if (log != null
        && !isDropped(startMillis)
        && log.sum(slot, period.startMillis(), end) == metric.reads().countWithin(period, slot)) {
      return search(
          BucketWidth.MILLISECOND,
          end,
          (from, to) -> log.usage(slot, to, endOfHits(to, end)) <= target);
    }
    BucketWidth step = log == null ? width : BucketWidth.MILLISECOND;
    return search(step, end, (from, to) -> usageFrom(slot, to) <= target);
  }

  /**
   * Finds the first boundary after the span's start that passes a test, by binary search.
   *
   * @param passes gets the last boundary that failed, and the one to test
   */
  private long search(BucketWidth step, long endMillis, BiPredicate<Long, Long> passes) {
    long low = step.start(BASE, startMillis);
    long high = endMillis;
    while (step.end(BASE, low) < high) {
      long middle = Math.max(step.end(BASE, low), step.start(BASE, low + (high - low) / 2));
      if (passes.test(low, middle)) {
        high = middle;
      } else {
        low = middle;
      }
    }
    return high;
  }
}
