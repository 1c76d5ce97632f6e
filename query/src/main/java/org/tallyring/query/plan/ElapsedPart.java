package org.tallyring.query.plan;

import java.util.List;
import java.util.stream.Stream;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * The part of a window that has passed, in buckets that earlier weeks retain too.
 *
 * @param whole the buckets that have ended
 * @param partial the buckets of which only a share counts
 */
record ElapsedPart(List<Interval> whole, List<Interval> partial) {

  /** Splits a window in progress at the hour or day that contains a time. */
  static ElapsedPart of(Interval window, WindowLevel level, long nowMillis) {
    BucketWidth width = window.width();
    long current = width.start(level, nowMillis);
    long today = Math.max(window.startMillis(), width.start(WindowLevel.DAY, nowMillis));
    return new ElapsedPart(
        Stream.concat(
                Stream.ofNullable(
                    Interval.between(WindowLevel.DAY, width, window.startMillis(), today)),
                Stream.ofNullable(Interval.between(level, width, today, current)))
            .toList(),
        List.of(width.window(level, current)));
  }

  /** The same local times some days earlier. */
  ElapsedPart daysBefore(int days) {
    return new ElapsedPart(
        whole.stream().map(each -> each.daysBefore(days)).toList(),
        partial.stream().map(each -> each.daysBefore(days)).toList());
  }

  List<Interval> intervals() {
    return Stream.concat(whole.stream(), partial.stream()).toList();
  }

  long startMillis() {
    return intervals().stream().mapToLong(Interval::startMillis).min().orElseThrow();
  }

  long endMillis() {
    return intervals().stream().mapToLong(Interval::endMillis).max().orElseThrow();
  }

  /** The length of its buckets from a time on. */
  long millisFrom(long fromMillis) {
    return intervals().stream()
        .mapToLong(each -> Math.max(0, each.endMillis() - Math.max(fromMillis, each.startMillis())))
        .sum();
  }
}
