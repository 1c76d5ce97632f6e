package org.tallyring.shardserver.rule;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.IncidentChange;
import org.tallyring.proto.internal.v1.RuleChecked;
import org.tallyring.proto.internal.v1.RuleProgress;
import org.tallyring.proto.internal.v1.RuleState;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.query.usual.IncidentTracker;
import org.tallyring.query.usual.WindowCounts;
import org.tallyring.shardserver.engine.event.Downtime;
import org.tallyring.topology.window.Interval;

/*
 * A high count proves itself at any time. A low one counts only if nothing else explains it: the window
 * is final, the metric was counted before it began, no source still delivers increments for it or for
 * earlier times, and the cluster was available.
 */
/**
 * Checks a rule for drops, or for an unusual total or span, window by window. A key has at most one
 * incident.
 */
final class FinalWindowCheck implements RuleCheck {

  private static final Logger log = LoggerFactory.getLogger(FinalWindowCheck.class);

  /** The windows that a rule for drops evaluates after it has fallen behind. */
  private static final int MAX_DROP_WINDOWS = 24;

  private static final long LAG_WARNING_MILLIS = 15 * 60_000;

  private final int rangeId;

  /** By the end of a window; a single one for spans, whose boundary moves. */
  private final TreeMap<Long, LateArrivals> arrivals = new TreeMap<>();

  private long spanCheckedUntilMillis = Long.MIN_VALUE;
  private long warningMillis = Long.MAX_VALUE;

  FinalWindowCheck(int rangeId) {
    this.rangeId = rangeId;
  }

  @Override
  public void run(
      RuleCounts counts, RuleState state, Downtime downtime, RuleChecked.Builder outcome) {
    Round round = new Round(counts, state, downtime, outcome);
    long now = counts.windows().nowMillis();
    boolean progresses = counts.windows().slides() ? round.checkSpan() : round.checkWindows();
    if (now >= warningMillis) {
      log.warn(
          "rule {} of namespace {} is waiting for a source whose event times lag; raise the lateness if that is normal",
          state.getRule().getName(),
          state.getNamespace());
    }
    warningMillis =
        progresses || now >= warningMillis
            ? Long.MAX_VALUE
            : Math.min(warningMillis, now + LAG_WARNING_MILLIS);
  }

  /** One run of the check. */
  private final class Round {
    private final RuleCounts counts;
    private final RuleWindows windows;
    private final ThresholdRule rule;
    private final RuleProgress progress;
    private final Downtime downtime;
    private final RuleChecked.Builder outcome;
    private final Map<ByteString, Incident> open = new LinkedHashMap<>();
    private final Map<ByteString, Long> levels = new HashMap<>();
    private final Map<ByteString, Incident> recovered = new HashMap<>();

    Round(RuleCounts counts, RuleState state, Downtime downtime, RuleChecked.Builder outcome) {
      this.counts = counts;
      this.downtime = downtime;
      this.outcome = outcome;
      windows = counts.windows();
      rule = state.getRule();
      progress = state.getProgress();
      state.getIncidentsList().forEach(this::note);
    }

    private void note(Incident incident) {
      if (incident.getStatus() == Incident.Status.STATUS_LEVEL) {
        levels.put(incident.getKey(), incident.getStartMillis());
      } else if (incident.getStatus() == Incident.Status.STATUS_CLOSED) {
        recovered.put(incident.getKey(), incident);
      } else {
        open.put(incident.getKey(), incident);
      }
    }

    /** Returns false while it waits for late increments. */
    boolean checkSpan() {
      Interval span = windows.latestFinal();
      boolean settled = isSettled(span);
      if (span.endMillis() > spanCheckedUntilMillis) {
        // The first bucket with counts may be incomplete.
        evaluate(span, settled && span.startMillis() > observedFrom());
        spanCheckedUntilMillis = settled ? span.endMillis() : spanCheckedUntilMillis;
      }
      return settled;
    }

    /** Returns false while it waits for late increments. */
    boolean checkWindows() {
      Interval latest = windows.latestFinal();
      long until =
          progress.hasCheckedUntilMillis() ? progress.getCheckedUntilMillis() : Long.MIN_VALUE;
      if (!progress.hasStartedMillis() && observedFrom() < latest.endMillis()) {
        until = latest.startMillis();
        outcome.getProgressBuilder().setCheckedUntilMillis(until);
      }
      List<Interval> due = until >= latest.endMillis() ? List.of() : due(latest, until);
      // A source that always lags has passed the oldest window, but never the latest.
      int settled =
          due.isEmpty() || isSettled(latest)
              ? due.size()
              : due.size() > 1 && isSettled(due.get(0)) ? 1 : 0;
      if (rule.getTotal()) {
        var _ = counts.totals(due.subList(0, settled));
      }
      for (Interval window : due.subList(0, settled)) {
        evaluate(window, /* settled= */ true);
        outcome.getProgressBuilder().setCheckedUntilMillis(window.endMillis());
      }
      arrivals
          .keySet()
          .removeIf(
              end -> due.isEmpty() || (end != latest.endMillis() && end != due.get(0).endMillis()));
      Interval next = settled < due.size() ? due.get(settled) : windows.at(latest.endMillis());
      if (Rules.isDrop(rule)) {
        // After a recovery in any later window, this one could fire again.
        evaluate(next, /* settled= */ false);
      } else if (next.endMillis() >= latest.endMillis()) {
        windows
            .upTo(
                windows.current(),
                MAX_DROP_WINDOWS,
                window -> window.endMillis() >= next.endMillis())
            .forEach(window -> evaluate(window, /* settled= */ false));
      }
      return due.isEmpty() || settled > 0;
    }

    private List<Interval> due(Interval latest, long checkedUntil) {
      long from =
          Math.max(
              Math.max(checkedUntil, observedFrom()), counts.extent().kept().from(latest.level()));
      return windows.upTo(
          latest,
          Rules.isDrop(rule) ? MAX_DROP_WINDOWS : TotalLimitCheck.MAX_WINDOWS,
          window -> window.startMillis() >= from);
    }

    private long startedMillis() {
      return progress.hasStartedMillis() ? progress.getStartedMillis() : windows.nowMillis();
    }

    private long observedFrom() {
      return counts.hasAny() ? counts.extent().startMillis() : startedMillis();
    }

    private boolean isSettled(Interval window) {
      // An import, unlike a lagging source, is never silent for long.
      boolean precedesRule = !windows.slides() && window.endMillis() <= startedMillis();
      LateArrivals late =
          arrivals.computeIfAbsent(
              windows.slides() ? 0 : window.endMillis(),
              end ->
                  new LateArrivals(
                      window, precedesRule ? Downtime.MARGIN_MILLIS : windows.quietMillis()));
      late.sample(counts, window);
      return late.isSettled();
    }

    private void evaluate(Interval window, boolean settled) {
      boolean mayBeLow = settled && !downtime.spoils(window);
      boolean drop = Rules.isDrop(rule);
      // The course of an incident takes each window once, so that must be final.
      boolean mayEnd = Rules.isAnomaly(rule) ? settled : (drop || mayBeLow);
      Set<ByteString> keys = new LinkedHashSet<>(mayEnd ? open.keySet() : Set.of());
      if (drop ? mayBeLow : open.isEmpty()) {
        keys.addAll(candidates(window));
      }
      counts.forEach(
          rangeId,
          keys,
          downtime,
          key -> levels.getOrDefault(key, Long.MIN_VALUE),
          (key, ofKey) -> {
            Incident incident = open.get(key);
            if (incident == null) {
              begin(key, ofKey, window).ifPresent(this::apply);
            } else if (window.endMillis() > incident.getEndMillis()) {
              advance(incident, ofKey, window).ifPresent(this::apply);
            }
          });
    }

    private void apply(IncidentChange change) {
      outcome.addChanges(change);
      if (change.hasRemoved()) {
        open.remove(change.getRemoved().getKey());
      }
      if (change.hasAdded()) {
        note(change.getAdded());
      }
    }

    private List<ByteString> candidates(Interval window) {
      if (rule.getTotal() || !rule.getKey().isEmpty()) {
        return List.of(rule.getKey());
      }
      if (Rules.isAnomaly(rule)) {
        return counts.falling(rangeId, window);
      }
      // Most keys are always low, so only those count that were not before.
      boolean skipped =
          spanCheckedUntilMillis != Long.MIN_VALUE && spanCheckedUntilMillis < window.startMillis();
      return Stream.iterate(
              skipped ? windows.at(spanCheckedUntilMillis - 1) : window.before(),
              counts.extent().kept()::keeps,
              Interval::before)
          .limit(MAX_DROP_WINDOWS)
          .filter(earlier -> !downtime.spoils(earlier))
          .findFirst()
          .map(earlier -> counts.fallenBelow(rangeId, earlier, window))
          .orElse(List.of());
    }

    private Optional<IncidentChange> begin(ByteString key, WindowCounts ofKey, Interval window) {
      WindowReading reading = new WindowReading(key, window, ofKey.count(window));
      if (reading.isTooOld(windows)) {
        return Optional.empty();
      }
      if (rule.hasBelow()) {
        return ofKey.atMost(window) < (double) rule.getBelow()
            ? Optional.of(reading.begin(windows, /* silent= */ false))
            : Optional.empty();
      }
      Incident previous = recovered.getOrDefault(key, Incident.getDefaultInstance());
      Incident incident = counts.usualRule().begin(ofKey, window, previous.getEndMillis());
      if (incident == null) {
        return Optional.empty();
      }
      IncidentChange change =
          new WindowReading(key, window, reading.count(), OptionalLong.of(incident.getUsualCount()))
              .begin(windows, /* silent= */ false);
      return Optional.of(
          change.toBuilder()
              .setRemoved(previous)
              .setAdded(incident.toBuilder().setKey(key))
              .build());
    }

    private Optional<IncidentChange> advance(
        Incident incident, WindowCounts ofKey, Interval window) {
      if (rule.hasBelow()) {
        return Optional.of(new WindowReading(incident.getKey(), window, ofKey.count(window)))
            .filter(reading -> reading.count() >= rule.getBelow())
            .map(reading -> reading.end(windows, incident).build());
      }
      IncidentChange.Builder change =
          IncidentTracker.advance(counts.usualRule(), ofKey, incident, window).toBuilder();
      if (change.hasAlert()) {
        change
            .getAlertBuilder()
            .setEventTimeMillis(Math.min(windows.nowMillis(), window.endMillis() - 1));
      }
      return Optional.of(change.build()).filter(each -> !each.getAdded().equals(incident));
    }
  }
}
