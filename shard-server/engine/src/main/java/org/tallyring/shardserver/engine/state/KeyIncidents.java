package org.tallyring.shardserver.engine.state;

import com.google.common.collect.Range;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.IncidentChange;
import org.tallyring.proto.internal.v1.Uptime;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.query.usual.IncidentTracker;
import org.tallyring.query.usual.WindowCounts;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.event.Downtime;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.event.RuleStates;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/*
 * The incidents advance by event time, so that an import fires what live traffic would have: up to a
 * key's next crossing, and up to the final window that the owner's periodic check has journaled.
 */
/** Follows the incidents of a {@link BaselineEvaluator}'s keys, while one entry is applied. */
record KeyIncidents(BaselineEvaluator evaluator, MetricCounts metric, EventLog events) {

  private static final long DAY_MILLIS = 24 * 3_600_000L;

  /** Bounds the pause of the range's writer. The next check continues. */
  private static final int WINDOWS_PER_CHECK = 256;

  private ThresholdRule rule() {
    return evaluator.rule();
  }

  private String namespace() {
    return evaluator.namespace().name();
  }

  /** Whether an unusual window of a key begins an incident, instead of continuing one. */
  boolean begins(int keySlot, Interval window) {
    RuleStates states = events.rules();
    advance(keySlot, window.startMillis(), Integer.MAX_VALUE);
    List<Incident> open = evaluator.incidents(keySlot, Incident.Status.STATUS_OPEN, states);
    if (open.isEmpty()) {
      // The key may have reached a new level just now.
      return isUnusual(keySlot, window);
    }
    // Late increments can show an earlier incident, of which only the first window fires.
    return window.endMillis() + DAY_MILLIS <= open.get(0).getStartMillis()
        && Stream.iterate(
                window.before(),
                earlier -> earlier.startMillis() >= window.startMillis() - DAY_MILLIS,
                Interval::before)
            .noneMatch(earlier -> metric.reads().keeps(earlier) && isUnusual(keySlot, earlier));
  }

  private boolean isUnusual(int keySlot, Interval window) {
    return evaluator.isUnusual(
        metric, window, keySlot, evaluator.count(metric, window, keySlot), events.rules());
  }

  /** Keeps up with an import, before it expires the windows. Recent ones may be incomplete. */
  void keepUp(int keySlot, Interval window) {
    advance(keySlot, window.startMillis() - 2 * DAY_MILLIS, Integer.MAX_VALUE);
  }

  /** Advances the incidents of all keys through the windows that are final. */
  void advanceAll(long untilMillis) {
    int budget = WINDOWS_PER_CHECK;
    for (Incident incident : events.rules().of(namespace(), rule()).getIncidentsList()) {
      int slot = evaluator.namespace().keys().slotOf(incident.getKey().toByteArray());
      if (slot == KeyTable.NO_SLOT) {
        events.rules().remove(namespace(), rule(), incident);
      } else if (budget > 0) {
        budget -= advance(slot, untilMillis, budget);
      }
    }
  }

  /** Returns the number of windows that it has evaluated. */
  private int advance(int keySlot, long untilMillis, int maxWindows) {
    RuleStates states = events.rules();
    List<Incident> open = evaluator.incidents(keySlot, Incident.Status.STATUS_OPEN, states);
    if (open.isEmpty()) {
      return 0;
    }
    // Storage format 6 has one for each unusual window.
    open.subList(0, open.size() - 1).forEach(each -> states.remove(namespace(), rule(), each));
    Incident incident = open.get(open.size() - 1);
    WindowLevel level = SnapshotFormat.levelOf(rule().getWindowValue());
    BucketWidth width = metric.buckets().width();
    long from = Math.max(incident.getEndMillis(), metric.buckets().edge(level));
    WindowCounts counts = counts(keySlot, downtime(states));
    int windows = 0;
    for (Interval window = width.window(level, width.endAtOrAfter(level, from));
        window.endMillis() <= untilMillis && windows < maxWindows;
        window = window.bucket(window.endMillis())) {
      windows++;
      IncidentChange change =
          IncidentTracker.advance(evaluator.usualRule(), counts, incident, window);
      states.remove(namespace(), rule(), incident);
      if (change.hasAdded()) {
        states.add(namespace(), rule(), change.getAdded());
      }
      if (change.hasAlert()) {
        events.alert(namespace(), rule(), change.getAlert());
      }
      incident = change.getAdded();
      if (!change.hasAdded() || incident.getStatus() != Incident.Status.STATUS_OPEN) {
        break;
      }
    }
    return windows;
  }

  /** After a restart, an increment can arrive before the owner has journaled its uptime. */
  private Downtime downtime(RuleStates states) {
    List<Uptime> uptimes = states.uptimes();
    return new Downtime(
        uptimes,
        evaluator.namespace().history().has(Feature.PENDING_OUTAGES) && states.awaitsUptime()
            ? List.of(Range.closed(uptimes.get(uptimes.size() - 1).getEndMillis(), Long.MAX_VALUE))
            : List.of());
  }

  private WindowCounts counts(int keySlot, Downtime downtime) {
    return new WindowCounts() {
      @Override
      public long historyFromMillis(Interval window) {
        return Math.max(
            evaluator.historyFromMillis(metric, window, events.rules()),
            evaluator.levelFromMillis(keySlot, events.rules()));
      }

      @Override
      public boolean retains(Interval window) {
        return metric.reads().keeps(window);
      }

      @Override
      public long count(Interval window) {
        return evaluator.count(metric, window, keySlot);
      }

      @Override
      public double variance(Interval window) {
        return evaluator.variance(window, keySlot);
      }

      @Override
      public double atMost(Interval window) {
        return downtime.atMost(window, count(window));
      }
    };
  }
}
