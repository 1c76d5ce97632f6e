package org.tallyring.shardserver.simulation;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The clients' knowledge of one key, which bounds its count. Each increment adds 1. */
final class KeyHistory {
  /** A closed minute, which a flush moves to a history file. */
  static final long LATE_MILLIS = Timeline.START_MILLIS - 3_600_000;

  final String name;
  final int rangeId;

  /** Whether all increments have the event time {@link #LATE_MILLIS}. */
  final boolean isLate;

  private final Timeline timeline;
  private final List<Long> acknowledgedAtMillis = new ArrayList<>();
  private final Set<Long> grantedCounts = new HashSet<>();
  private long inFlight;
  private long highestRead;

  KeyHistory(Timeline timeline, String name, int rangeId, boolean isLate) {
    this.timeline = timeline;
    this.name = name;
    this.rangeId = rangeId;
    this.isLate = isLate;
  }

  void sent() {
    inFlight++;
  }

  void acknowledged() {
    inFlight--;
    acknowledgedAtMillis.add(timeline.millis());
  }

  /** Checks a quota decision, given the count that came with it. */
  void decided(boolean granted, long count, long maximum) {
    if (granted) {
      acknowledged();
      timeline.trace.require(
          count <= maximum && grantedCounts.add(count),
          "quota exceeded: %s was granted unit %d of %d, or was granted it twice",
          name,
          count,
          maximum);
    } else {
      inFlight--;
      timeline.trace.require(
          count >= maximum, "wrong rejection: %s had used %d of %d", name, count, maximum);
    }
    check("a quota decision", count, 0);
  }

  /** The lowest count that a read may return if it begins now. */
  long atLeast() {
    return Math.max(acknowledgedAtMillis.size(), highestRead);
  }

  long acknowledgedBefore(long millis) {
    int count = acknowledgedAtMillis.size();
    while (count > 0 && acknowledgedAtMillis.get(count - 1) >= millis) {
      count--;
    }
    return count;
  }

  /** Checks a count that has just arrived. */
  void check(String source, long count, long atLeast) {
    long atMost = acknowledgedAtMillis.size() + inFlight;
    if (count < atLeast || count > atMost) {
      timeline.trace.violation(
          "%s: %s has %s of range %d at %d (expected: %d to %d)"
              .formatted(
                  count < atLeast ? "lost or stale" : "doubled",
                  source,
                  name,
                  rangeId,
                  count,
                  atLeast,
                  atMost),
          null);
    }
    highestRead = Math.max(highestRead, count);
  }
}
