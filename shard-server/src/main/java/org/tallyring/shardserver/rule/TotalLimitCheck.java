package org.tallyring.shardserver.rule;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.IncidentChange;
import org.tallyring.proto.internal.v1.RuleChecked;
import org.tallyring.proto.internal.v1.RuleState;
import org.tallyring.query.plan.Extent;
import org.tallyring.shardserver.engine.event.Downtime;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Checks a limit on a total. An incident is a window, or a run of overlapping spans. Incidents are
 * retained, so that late increments fire the same windows as punctual ones, and none twice.
 */
final class TotalLimitCheck implements RuleCheck {

  /** The windows that late increments can fire. It covers the default retention of hours. */
  static final int MAX_WINDOWS = 1_000;

  private @Nullable LateArrivals arrivals;

  @Override
  public void run(
      RuleCounts counts, RuleState state, Downtime downtime, RuleChecked.Builder outcome) {
    RuleWindows windows = counts.windows();
    Interval latest = windows.latestFinal();
    TreeMap<Long, Incident> incidents = new TreeMap<>();
    state
        .getIncidentsList()
        .forEach(incident -> incidents.put(incident.getStartMillis(), incident));
    Consumer<IncidentChange> apply =
        change -> {
          outcome.addChanges(change);
          incidents.remove(change.getRemoved().getStartMillis(), change.getRemoved());
          if (change.hasAdded()) {
            incidents.put(change.getAdded().getStartMillis(), change.getAdded());
          }
        };
    List<Interval> changed = changed(counts);
    ToLongFunction<Interval> totals = counts.totals(changed);
    for (Interval window : changed) {
      WindowReading reading =
          new WindowReading(ByteString.EMPTY, window, totals.applyAsLong(window));
      Map.Entry<Long, Incident> last = incidents.lowerEntry(window.endMillis());
      if (last != null && continues(last.getValue(), window, downtime)) {
        update(last.getValue(), reading, windows).ifPresent(apply);
      } else if (reading.count() >= state.getRule().getLimit()) {
        boolean precedesRule =
            !state.getProgress().hasStartedMillis() && window.endMillis() <= windows.nowMillis();
        apply.accept(reading.begin(windows, precedesRule));
      }
      if (incidents.size() > MAX_WINDOWS) {
        apply.accept(
            IncidentChange.newBuilder().setRemoved(incidents.firstEntry().getValue()).build());
      }
    }
    if (!incidents.isEmpty()
        && incidents.lastEntry().getValue().getEndMillis() <= latest.startMillis()
        && !downtime.spoils(latest)
        && Objects.requireNonNull(arrivals).isSettled()) {
      // The range reports only the end of the last open incident.
      incidents.values().stream()
          .filter(incident -> incident.getStatus() == Incident.Status.STATUS_OPEN)
          .forEach(incident ->
              outcome.addChanges(
                  new WindowReading(
                          ByteString.EMPTY,
                          latest,
                          counts.totals(List.of(latest)).applyAsLong(latest))
                      .end(windows, incident)
                      .setAdded(incident.toBuilder().setStatus(Incident.Status.STATUS_CLOSED))));
    }
  }

  /** An outage does not split a run of spans. */
  private static boolean continues(Incident incident, Interval window, Downtime downtime) {
    return incident.getEndMillis() > window.startMillis()
        || (window.level() == WindowLevel.MINUTE
            && incident.getStatus() == Incident.Status.STATUS_OPEN
            && downtime.share(incident.getEndMillis(), window.endMillis()) > 0);
  }

  private static Optional<IncidentChange> update(
      Incident incident, WindowReading reading, RuleWindows windows) {
    if (reading.count() < Rules.rearmBelow(windows.rule())) {
      return windows.slides()
          ? Optional.empty()
          : Optional.of(reading.end(windows, incident).build());
    }
    if (incident.getStatus() == Incident.Status.STATUS_CLOSED
        && reading.window().equals(windows.current())
        && reading.count() >= windows.rule().getLimit()) {
      // It began in silence, and still lasts.
      IncidentChange.Builder change =
          reading.begin(windows, /* silent= */ false).toBuilder().setRemoved(incident);
      change.getAddedBuilder().setStartMillis(incident.getStartMillis());
      return Optional.of(change.build());
    }
    return reading.window().endMillis() <= incident.getEndMillis()
        ? Optional.empty()
        : Optional.of(
            IncidentChange.newBuilder()
                .setRemoved(incident)
                .setAdded(incident.toBuilder().setEndMillis(reading.window().endMillis()))
                .build());
  }

  /** The windows whose totals may have changed since the last check, oldest first. */
  private List<Interval> changed(RuleCounts counts) {
    RuleWindows windows = counts.windows();
    if (windows.level() == WindowLevel.ALL) {
      return List.of(windows.current());
    }
    if (arrivals == null) {
      arrivals = new LateArrivals(windows.latestFinal(), windows.quietMillis());
    }
    long since = arrivals.boundaryMillis();
    if (!arrivals.sample(counts, windows.latestFinal())) {
      return windows.upTo(windows.current(), MAX_WINDOWS, window -> window.endMillis() > since);
    }
    Extent extent = counts.extent();
    return windows.upTo(
        windows.at(
            Math.min(windows.nowMillis(), extent.endMillis() - 1 + windows.rule().getSpanMillis())),
        MAX_WINDOWS,
        window -> window.endMillis() > extent.startMillis() && extent.kept().keeps(window));
  }
}
