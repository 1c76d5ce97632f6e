package org.tallyring.query.plan;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Intervals;
import org.tallyring.proto.window.Selections;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.TimeSelection;
import org.tallyring.topology.window.WindowLevel;

/**
 * The inputs, other than the query, that determine which buckets it reads.
 *
 * @param kept the buckets that all ranges are known to retain
 * @param extent the time that has counts; only present if {@link TimePlanner#needsExtent}
 */
public record Timeline(
    long nowMillis,
    long latenessMillis,
    BucketWidth width,
    KeptBuckets kept,
    Optional<Extent> extent) {

  public static Timeline of(
      QueryPlan plan, long nowMillis, KeptBuckets kept, Optional<Extent> extent) {
    return new Timeline(
        nowMillis,
        Namespaces.latenessMillis(plan.namespace()),
        plan.width(),
        extent.map(Extent::kept).map(kept::and).orElse(kept),
        extent);
  }

  Calendar calendar() {
    return width.calendar();
  }

  /**
   * The buckets that a selector means. A missing window is all time, and a missing start the first
   * count.
   */
  Resolved resolve(WindowSelector selector) {
    return Selections.resolve(selection(selector), nowMillis, latenessMillis, width, kept);
  }

  TimeSelection selection(WindowSelector given) {
    WindowSelector selector = Selections.withExclusiveEnd(given, width);
    if (RequestChecks.isAllTime(selector)) {
      return Selections.of(selector.toBuilder().setWindow(Window.WINDOW_ALL).build());
    }
    if (selector.hasEndTime() && !selector.hasStartTime()) {
      long end = Selections.time(selector.getEndTime(), selector.getLocalEnd(), calendar());
      long start =
          width.start(WindowLevel.MONTH, Math.min(end - 1, extent.orElseThrow().startMillis()));
      return Selections.of(
          selector.toBuilder()
              .setStartTime(ProtoTimes.timestamp(start))
              .setLocalStart(false)
              .build());
    }
    return Selections.of(selector);
  }

  Resolved span(Interval interval) {
    return new Resolved(
        interval,
        true,
        interval.endMillis() + latenessMillis <= nowMillis
            ? Resolved.State.FINAL
            : Resolved.State.CHANGING);
  }

  /** Other buckets for the time of a selection, which are as wide and as exact as its own. */
  Resolved span(Interval interval, Resolved of) {
    return new Resolved(interval, true, of.isWider(), of.isExact(), span(interval).state(), null);
  }

  /** The retained buckets that add up to some intervals; null if a part has expired. */
  @Nullable Period period(List<Interval> intervals) {
    Period.Builder period = Period.newBuilder();
    for (Interval interval : intervals) {
      List<Interval> parts = kept.cover(interval);
      if (parts == null) {
        return null;
      }
      parts.forEach(part -> period.addAdded(Intervals.toProto(part)));
    }
    return period.build();
  }

  /** The buckets of an interval, which must be retained. */
  Period period(Interval interval) {
    Period period = period(List.of(interval));
    if (period == null) {
      throw QueryErrors.expired(
          "window: the time from " + calendar().text(interval.startMillis()),
          interval.level(),
          this);
    }
    return period;
  }

  /**
   * The note for a result that starts later than the query, because earlier buckets have expired.
   */
  String startsLater(long startMillis) {
    return "the result starts at "
        + calendar().text(startMillis)
        + ", because earlier buckets of this length have expired";
  }
}
