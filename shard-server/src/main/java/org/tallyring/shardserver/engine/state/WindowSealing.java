package org.tallyring.shardserver.engine.state;

import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.WindowLevel;

/**
 * Tells the windows of one namespace as sealed when the journal's time passes their ends and the
 * lateness. A quiet range tells late: its time stands still between entries.
 */
public final class WindowSealing {

  private static final WindowLevel[] WINDOWS = {
    WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH
  };

  /** Nothing was told or passed over yet. */
  static final long NOTHING = Long.MIN_VALUE;

  /**
   * All windows that end here or before were told. Always the border of an hour, the finest window:
   * so it moves at the same entries whether or not a snapshot came between.
   */
  private long untilMillis = NOTHING;

  public long untilMillis() {
    return untilMillis;
  }

  /** Sets what a snapshot says. */
  public void restore(long restored) {
    untilMillis = restored;
  }

  /**
   * Tells what became final. Before the first call nothing can have been counted.
   *
   * @return when to call again, in journal time; before that it would do nothing
   */
  long advance(
      NamespaceCounts namespace, long journalTimeMillis, long latenessMillis, EventLog events) {
    BucketWidth width = BucketWidth.MINUTE.in(namespace.calendar());
    long until = width.start(WindowLevel.HOUR, journalTimeMillis - latenessMillis);
    if (untilMillis != NOTHING && until > untilMillis) {
      for (MetricCounts metric : namespace.metrics()) {
        for (WindowLevel level : WINDOWS) {
          logSealed(namespace, metric, level, until, events);
        }
      }
    }
    untilMillis = Math.max(untilMillis, until);
    return width.end(WindowLevel.HOUR, untilMillis) + latenessMillis;
  }

  private void logSealed(
      NamespaceCounts namespace,
      MetricCounts metric,
      WindowLevel level,
      long until,
      EventLog events) {
    BucketWidth width = metric.buckets().width();
    long start = width.start(level, untilMillis);
    for (long end = width.end(level, start); end <= until; end = width.end(level, start)) {
      BucketCounts bucket = metric.buckets().find(level, start);
      if (bucket != null) {
        events.windowSealed(namespace.name(), metric.name(), bucket.interval());
      }
      start = end;
    }
  }
}
