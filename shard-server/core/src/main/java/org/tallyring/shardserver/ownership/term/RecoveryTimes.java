package org.tallyring.shardserver.ownership.term;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Times the phases of a range's takeover, for the log. Thread-safe.
 *
 * <p>The takeover starts after the range is reassigned. "Claimed" is when the epoch was raised, and
 * "restored" when the snapshot was loaded, which a standby skips. The replay's work is fetching
 * filters, looking up event ids and applying entries.
 */
final class RecoveryTimes {
  /** Phases overlap, so each is reported by the time at which it ended. */
  enum Milestone {
    CLAIMED,
    FENCED,
    RESTORED,
    REPLAYED
  }

  /** The work of the replay's thread. */
  enum Work {
    FILTERS,
    LOOKUPS,
    APPLY
  }

  private final LongSupplier nanoTime;
  private final long startNanos;
  private final Map<Milestone, Long> reached = new EnumMap<>(Milestone.class);
  private final Map<Work, Long> spent = new EnumMap<>(Work.class);
  private long entries;

  RecoveryTimes(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
  }

  synchronized void reach(Milestone milestone) {
    reached.put(milestone, nanoTime.getAsLong() - startNanos);
  }

  synchronized void replayed(int more) {
    entries += more;
    reach(Milestone.REPLAYED);
  }

  void time(Work work, Runnable task) {
    long before = nanoTime.getAsLong();
    task.run();
    synchronized (this) {
      spent.merge(work, nanoTime.getAsLong() - before, Long::sum);
    }
  }

  /** The time spent on history files, which is mostly waiting for bookies. */
  synchronized long historyMillis() {
    return TimeUnit.NANOSECONDS.toMillis(
        spent.getOrDefault(Work.FILTERS, 0L) + spent.getOrDefault(Work.LOOKUPS, 0L));
  }

  long elapsedMillis() {
    return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startNanos);
  }

  @Override
  public synchronized String toString() {
    StringJoiner parts = new StringJoiner(", ");
    reached.forEach((milestone, nanos) -> parts.add(describe(milestone, " at ", nanos)));
    parts.add(entries + " entries");
    spent.forEach((work, nanos) -> parts.add(describe(work, " took ", nanos)));
    return parts.toString();
  }

  private static String describe(Enum<?> phase, String separator, long nanos) {
    return phase.name().toLowerCase(Locale.ROOT)
        + separator
        + TimeUnit.NANOSECONDS.toMillis(nanos)
        + " ms";
  }
}
