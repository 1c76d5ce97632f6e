package org.tallyring.shardserver.rule;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.RuleChecked;
import org.tallyring.proto.internal.v1.RuleState;
import org.tallyring.shardserver.engine.event.Downtime;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Resolves the incidents that increments have begun: undecided anomalies, and recoveries. */
final class FollowUpCheck implements RuleCheck {

  /** An import reaches the ranges in parallel, so the first count may still be in flight. */
  private static final long DECISION_DELAY_MILLIS = 4_000;

  private final int rangeId;
  private long decisionMillis = Long.MAX_VALUE;
  private @Nullable LateArrivals arrivals;

  FollowUpCheck(int rangeId) {
    this.rangeId = rangeId;
  }

  @Override
  public void run(
      RuleCounts counts, RuleState state, Downtime downtime, RuleChecked.Builder outcome) {
    RuleWindows windows = counts.windows();
    Map<ByteString, List<Incident>> open = new LinkedHashMap<>();
    for (Incident incident : state.getIncidentsList()) {
      if (incident.getStatus() == Incident.Status.STATUS_OPEN) {
        open.computeIfAbsent(incident.getKey(), key -> new ArrayList<>()).add(incident);
      } else if (incident.getStatus() == Incident.Status.STATUS_UNDECIDED) {
        decisionMillis = Math.min(decisionMillis, windows.nowMillis() + DECISION_DELAY_MILLIS);
      }
    }
    if (windows.nowMillis() >= decisionMillis) {
      decisionMillis = Long.MAX_VALUE;
      outcome.getProgressBuilder().setObservedFromMillis(counts.firstUseMillis());
    }
    Interval latest = windows.latestFinal();
    boolean anomaly = Rules.isAnomaly(state.getRule());
    Map<Interval, List<ByteString>> due = new LinkedHashMap<>();
    open.forEach((key, incidents) -> {
      long end = incidents.stream().mapToLong(Incident::getEndMillis).max().orElseThrow();
      // Negative deltas can end an incident within its window.
      if (latest.endMillis() > end || (!anomaly && !windows.slides())) {
        due.computeIfAbsent(
                latest.endMillis() > end ? latest : windows.at(end - 1),
                window -> new ArrayList<>())
            .add(key);
      }
    });
    if (!due.containsKey(latest) || windows.level() == WindowLevel.ALL) {
      arrivals = null;
    } else if (!isSettled(counts, latest) || downtime.spoils(latest)) {
      due.remove(latest);
    }
    if (anomaly) {
      // The range follows these incidents itself, but has no clock.
      if (due.containsKey(latest)) {
        outcome.getProgressBuilder().setCheckedUntilMillis(latest.endMillis());
      }
      return;
    }
    due.forEach((window, keys) ->
        counts.forEach(
            rangeId,
            keys,
            downtime,
            key -> Long.MIN_VALUE,
            (key, ofKey) -> {
              WindowReading reading = new WindowReading(key, window, ofKey.count(window));
              if (reading.count() < Rules.rearmBelow(state.getRule())) {
                // The range reports only the end of a key's last open incident.
                open.getOrDefault(key, List.of())
                    .forEach(incident -> outcome.addChanges(reading.end(windows, incident)));
              }
            }));
  }

  private boolean isSettled(RuleCounts counts, Interval window) {
    if (arrivals == null) {
      arrivals = new LateArrivals(window, counts.windows().quietMillis());
    }
    arrivals.sample(counts, window);
    return arrivals.isSettled();
  }
}
