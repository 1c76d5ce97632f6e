package org.tallyring.shardserver.engine.state;

import java.util.Objects;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.WindowLevel;

/**
 * Emits an event when a window of a namespace is sealed, that is, when journal time passes its end
 * plus the lateness. An idle range emits it late, because journal time advances only with entries.
 */
public final class WindowSealing {

  private static final WindowLevel[] WINDOWS = {
    WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH
  };

  /** The value of {@link #untilMillis} before the first {@link #advance}. */
  static final long NOT_STARTED = Long.MIN_VALUE;

  /**
   * All windows that end at or before this time have been reported. It is always an hour boundary,
   * the finest window, so it advances at the same entries with or without a restore from a
   * snapshot.
   */
  private long untilMillis = NOT_STARTED;

  public long untilMillis() {
    return untilMillis;
  }

  public void restore(long restored) {
    untilMillis = restored;
  }

  /**
   * Reports the windows that became final. The first call reports none, as nothing has been
   * counted.
   *
   * @return the journal time before which another call would do nothing
   */
  long advance(HeldNamespace held, EngineState state) {
    NamespaceDefinition definition =
        Objects.requireNonNullElse(held.definition(), NamespaceDefinition.getDefaultInstance());
    long latenessMillis = Namespaces.latenessMillis(definition);
    BucketWidth width = BucketWidth.MINUTE.in(Namespaces.calendar(definition));
    long until = width.start(WindowLevel.HOUR, state.journalTimeMillis - latenessMillis);
    if (untilMillis != NOT_STARTED
        && until > untilMillis
        && (held.counts() != null
            || mayHaveCounts(width, until, held.report().watermarkMillis()))) {
      NamespaceCounts namespace = state.namespaces.peek(held);
      for (MetricCounts metric : namespace.metrics()) {
        for (WindowLevel level : WINDOWS) {
          logSealed(namespace, metric, level, until, state.events);
        }
      }
    }
    untilMillis = Math.max(untilMillis, until);
    return width.end(WindowLevel.HOUR, untilMillis) + latenessMillis;
  }

  /** Whether a window that became final starts at or before the watermark. */
  private boolean mayHaveCounts(BucketWidth width, long until, long watermarkMillis) {
    for (WindowLevel level : WINDOWS) {
      long start = width.start(level, untilMillis);
      if (start <= watermarkMillis && width.end(level, start) <= until) {
        return true;
      }
    }
    return false;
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
