package org.tallyring.shardserver.engine.range;

import com.google.common.primitives.ImmutableLongArray;
import java.util.Objects;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Emits an event when a window of a namespace is sealed, that is, when confirmed time passes its
 * end plus the lateness. An idle range emits it late, because journal time advances only with
 * entries.
 */
public final class WindowSealing {

  private static final WindowLevel[] WINDOWS = {
    WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH
  };

  private static final int LEVEL_BITS = 2;
  private static final int METRIC_BITS = 12;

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

  /** Reports the windows that end after a time again, once they are sealed. */
  public void rewind(NamespaceDefinition definition, long timeMillis) {
    if (untilMillis > timeMillis) {
      untilMillis =
          BucketWidth.MINUTE
              .in(Namespaces.calendar(definition))
              .start(WindowLevel.HOUR, timeMillis);
    }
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
    long until = width.start(WindowLevel.HOUR, state.time.confirmedMillis() - latenessMillis);
    if (untilMillis != NOT_STARTED && until > untilMillis) {
      logSealed(held, width, until, state.events);
    }
    untilMillis = Math.max(untilMillis, until);
    return width.end(WindowLevel.HOUR, untilMillis) + latenessMillis;
  }

  /**
   * Lists the windows with counts that end after a time, in the order of their events, so that
   * sealing loads no namespace. Each is its start, the index of its metric and that of its level.
   * Part of the storage format.
   */
  static ImmutableLongArray unsealed(NamespaceCounts namespace, long afterMillis) {
    ImmutableLongArray.Builder windows = ImmutableLongArray.builder();
    for (int metric = 0; metric < namespace.metrics().size(); metric++) {
      MetricBuckets buckets = namespace.metrics().get(metric).buckets();
      for (int level = 0; level < WINDOWS.length; level++) {
        long from =
            afterMillis == NOT_STARTED
                ? Long.MIN_VALUE
                : buckets.width().start(WINDOWS[level], afterMillis);
        for (BucketCounts bucket : buckets.between(WINDOWS[level], from, Long.MAX_VALUE)) {
          windows.add((((bucket.startMillis() << METRIC_BITS) | metric) << LEVEL_BITS) | level);
        }
      }
    }
    return windows.build().trimmed();
  }

  /** Removes the windows that have been reported from an entry. */
  DirectoryEntry withoutSealed(DirectoryEntry entry) {
    BucketWidth width =
        BucketWidth.MINUTE.in(
            Namespaces.calendar(
                Objects.requireNonNullElse(
                    entry.definition(), NamespaceDefinition.getDefaultInstance())));
    return entry.withUnsealed(
        ImmutableLongArray.copyOf(
            entry.unsealed().stream()
                .filter(window -> interval(window, width).endMillis() > untilMillis)));
  }

  private static Interval interval(long window, BucketWidth width) {
    return width.window(
        WINDOWS[(int) window & ((1 << LEVEL_BITS) - 1)], window >> (METRIC_BITS + LEVEL_BITS));
  }

  private void logSealed(HeldNamespace held, BucketWidth width, long until, EventLog events) {
    NamespaceCounts counts = held.counts();
    ImmutableLongArray windows =
        counts == null
            ? Objects.requireNonNull(held.entry()).unsealed()
            : unsealed(counts, untilMillis);
    windows.forEach(window -> {
      int metric = (int) (window >> LEVEL_BITS) & ((1 << METRIC_BITS) - 1);
      Interval interval =
          interval(window, counts == null ? width : counts.metrics().get(metric).buckets().width());
      if (interval.endMillis() > untilMillis && interval.endMillis() <= until) {
        events.windowSealed(
            held.name(),
            counts == null
                ? held.report().counters().get(metric).metric()
                : counts.metrics().get(metric).name(),
            interval);
      }
    });
  }
}
