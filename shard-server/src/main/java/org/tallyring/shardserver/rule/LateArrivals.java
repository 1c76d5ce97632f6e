package org.tallyring.shardserver.rule;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Notices increments that arrive for the time up to a window's end, from the difference of two
 * sums. That tells a lagging source from one that has stopped.
 */
final class LateArrivals {

  /** A smaller share of the traffic, as from phones that were offline, is no lag. */
  private static final double LAGGING_SHARE = 0.1;

  /**
   * The sums at one moment.
   *
   * @param before of the time before the boundary
   * @param late of the late increments since the first sample
   * @param rate per millisecond in the window before, because nothing else arrives after a stop
   */
  private record Sample(long millis, long all, long before, double late, double rate) {}

  /** For the rule's key and filters, and for the whole metric, in which a rare key's lag shows. */
  private final Map<Boolean, Deque<Sample>> samples =
      Map.of(false, new ArrayDeque<>(), true, new ArrayDeque<>());

  private final long quietMillis;
  private long boundaryMillis;

  /**
   * Starts without samples.
   *
   * @param quietMillis for how long there must be no lag
   */
  LateArrivals(Interval window, long quietMillis) {
    this.quietMillis = quietMillis;
    boundaryMillis = window.endMillis();
  }

  long boundaryMillis() {
    return boundaryMillis;
  }

  /**
   * Reads the sums and moves the boundary. Returns whether the time before the old one may have
   * changed.
   */
  boolean sample(RuleCounts counts, Interval window) {
    RuleWindows windows = counts.windows();
    long now = windows.nowMillis();
    Interval earlier = counts.isRecent(window.before()) ? window.before() : window;
    List<Interval> intervals =
        List.of(
            windows.from(boundaryMillis),
            windows.from(window.endMillis()),
            windows.width().window(WindowLevel.ALL, 0),
            earlier);
    boolean changed = false;
    for (Map.Entry<Boolean, Deque<Sample>> scope : samples.entrySet()) {
      long[] sums = counts.sums(intervals, scope.getKey());
      Deque<Sample> recent = scope.getValue();
      Sample last = recent.peekLast();
      changed |= last == null || sums[2] - sums[0] != last.before;
      double late =
          last == null ? 0 : last.late + Math.abs((double) (sums[2] - sums[0] - last.before));
      recent.add(
          new Sample(
              now,
              sums[2],
              sums[2] - sums[1],
              late,
              (double) sums[3] / (earlier.endMillis() - earlier.startMillis())));
      while (recent.stream()
          .skip(1)
          .limit(1)
          .anyMatch(second -> second.millis <= now - quietMillis)) {
        recent.removeFirst();
      }
    }
    boundaryMillis = window.endMillis();
    return changed;
  }

  /** Whether the samples cover the quiet time, and show no lag in it. */
  boolean isSettled() {
    return samples.values().stream()
        .allMatch(recent -> {
          Sample first = recent.getFirst();
          Sample last = recent.getLast();
          long millis = last.millis - first.millis;
          return millis >= quietMillis
              && last.late - first.late
                  <= LAGGING_SHARE
                      * Math.max(Math.abs((double) (last.all - first.all)), last.rate * millis);
        });
  }
}
