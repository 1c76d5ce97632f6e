package org.tallyring.shardserver.engine.event;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;
import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.RuleProgress;
import org.tallyring.proto.internal.v1.RuleState;
import org.tallyring.proto.internal.v1.SnapshotEvents;
import org.tallyring.proto.internal.v1.Uptime;
import org.tallyring.proto.v1.ThresholdRule;

/**
 * The incidents and the progress of a range's threshold rules, and the cluster's uptime as the
 * range's owners saw it. They are held outside the namespaces, so that a periodic check loads none.
 */
public final class RuleStates {

  /** The incidents of one rule. Beyond that, the oldest is dropped. */
  public static final int MAX_INCIDENTS = 1_024;

  private static final int MAX_UPTIMES = 64;

  /** The heap size of a rule's state, and of an incident, beyond their serialized size. */
  private static final int STATE_BYTES = 500;

  private static final int INCIDENT_BYTES = 260;

  private static final int COURSE_BYTES = 80;

  private static final class State {
    final RuleState.Builder head;
    final Set<Incident> incidents = new LinkedHashSet<>();
    final ListMultimap<ByteString, Incident> byKey = ArrayListMultimap.create(0, 1);

    State(String namespace, ThresholdRule rule) {
      head = RuleState.newBuilder().setNamespace(namespace).setRule(rule);
    }

    RuleState toProto() {
      return head.clone().addAllIncidents(incidents).build();
    }
  }

  /** By namespace and rule name. */
  private final Table<String, String, State> states = TreeBasedTable.create();

  private final Deque<Uptime> uptimes = new ArrayDeque<>();
  private long bytes;

  RuleStates() {}

  long bytes() {
    return bytes;
  }

  /**
   * The state of a rule, which is empty if it has none or the range knows another version of it.
   */
  public RuleState of(String namespace, ThresholdRule rule) {
    State state = states.get(namespace, rule.getName());
    return (state != null && state.head.getRule().equals(rule) ? state : new State(namespace, rule))
        .toProto();
  }

  /** The states with incidents that increments have begun. */
  public List<RuleState> unresolved() {
    return states.values().stream()
        .filter(state -> !Rules.isScheduled(state.head.getRule()))
        .filter(state ->
            state.incidents.stream()
                .anyMatch(each -> each.getStatus() != Incident.Status.STATUS_LEVEL))
        .map(State::toProto)
        .toList();
  }

  /** The earliest time from which another range is known to count a rule's metric. */
  public long observedFromMillis(String namespace, ThresholdRule rule) {
    State state = states.get(namespace, rule.getName());
    return state != null && state.head.getProgress().hasObservedFromMillis()
        ? state.head.getProgress().getObservedFromMillis()
        : Long.MAX_VALUE;
  }

  /** Whether a key has an open incident. */
  public boolean isOpen(String namespace, ThresholdRule rule, ByteString key) {
    return forWriting(namespace, rule).byKey.get(key).stream()
        .anyMatch(each -> each.getStatus() == Incident.Status.STATUS_OPEN);
  }

  /**
   * The incidents of a key in one stage, oldest first. The key is read only if the rule has any.
   */
  public List<Incident> ofKey(
      String namespace, ThresholdRule rule, Supplier<ByteString> key, Incident.Status status) {
    State state = states.get(namespace, rule.getName());
    return state == null || state.incidents.isEmpty()
        ? List.of()
        : state.byKey.get(key.get()).stream().filter(each -> each.getStatus() == status).toList();
  }

  /** Whether a rule has had its first check, and so keeps the uptimes current. */
  public boolean hasScheduledRule() {
    return states.values().stream().anyMatch(state -> state.head.getProgress().hasStartedMillis());
  }

  /**
   * Whether a rule needed the uptimes when the last one was recorded. The time since then is an
   * outage until another uptime covers it. Otherwise nothing has recorded that time.
   */
  public boolean awaitsUptime() {
    return !uptimes.isEmpty()
        && (hasScheduledRule()
            || states.values().stream()
                .flatMap(state -> state.incidents.stream())
                .anyMatch(each ->
                    each.getStatus() == Incident.Status.STATUS_OPEN
                        && each.getStartMillis() <= uptimes.getLast().getEndMillis()));
  }

  private State forWriting(String namespace, ThresholdRule rule) {
    State state = states.get(namespace, rule.getName());
    if (state == null) {
      state = new State(namespace, rule);
      states.put(namespace, rule.getName(), state);
      bytes += STATE_BYTES + rule.getSerializedSize();
    }
    return state;
  }

  /** Replaces the fields that are set. */
  public void advance(String namespace, ThresholdRule rule, RuleProgress progress) {
    forWriting(namespace, rule).head.mergeProgress(progress);
  }

  /** Adds an incident. A level replaces the key's earlier one. */
  public void add(String namespace, ThresholdRule rule, Incident incident) {
    State state = forWriting(namespace, rule);
    if (incident.getStatus() == Incident.Status.STATUS_LEVEL) {
      ofKey(namespace, rule, incident::getKey, Incident.Status.STATUS_LEVEL)
          .forEach(earlier -> remove(namespace, rule, earlier));
    }
    if (state.incidents.add(incident)) {
      state.byKey.put(incident.getKey(), incident);
      bytes += bytesOf(incident);
    }
    if (state.incidents.size() > MAX_INCIDENTS) {
      remove(namespace, rule, state.incidents.iterator().next());
    }
  }

  public void remove(String namespace, ThresholdRule rule, Incident incident) {
    State state = states.get(namespace, rule.getName());
    if (state != null && state.incidents.remove(incident)) {
      state.byKey.remove(incident.getKey(), incident);
      bytes -= bytesOf(incident);
    }
  }

  private static long bytesOf(Incident incident) {
    return INCIDENT_BYTES + (incident.hasCourse() ? COURSE_BYTES : 0L) + incident.getKey().size();
  }

  /** Drops the states of a namespace, except those of some rules. */
  public void retain(String namespace, List<ThresholdRule> rules) {
    for (State state : List.copyOf(states.row(namespace).values())) {
      ThresholdRule rule = state.head.getRule();
      if (!rules.contains(rule)) {
        states.remove(namespace, rule.getName());
        bytes -=
            STATE_BYTES
                + rule.getSerializedSize()
                + state.incidents.stream().mapToLong(RuleStates::bytesOf).sum();
      }
    }
  }

  /** Drops the incidents of deleted keys. */
  void erase(String namespace, Predicate<String> metrics, Predicate<ByteString> keys) {
    for (State state : states.row(namespace).values()) {
      ThresholdRule rule = state.head.getRule();
      if (!rule.getTotal() && metrics.test(rule.getMetric())) {
        state.incidents.stream()
            .filter(each -> keys.test(each.getKey()))
            .toList()
            .forEach(each -> remove(namespace, rule, each));
      }
    }
  }

  /** The times in which the cluster was available, in order. Those between them were outages. */
  public List<Uptime> uptimes() {
    return List.copyOf(uptimes);
  }

  public void addUptime(Uptime uptime) {
    Uptime last = uptimes.peekLast();
    if (last != null && uptime.getStartMillis() <= last.getEndMillis()) {
      uptimes.add(
          uptimes.removeLast().toBuilder()
              .setEndMillis(Math.max(last.getEndMillis(), uptime.getEndMillis()))
              .build());
      return;
    }
    uptimes.add(uptime);
    if (uptimes.size() > MAX_UPTIMES) {
      // The first stays, because the time before it counts as available.
      Uptime first = uptimes.removeFirst();
      uptimes.removeFirst();
      uptimes.addFirst(first);
    }
  }

  /** Drops what was observed after a time. A rule that was checked beyond it starts again. */
  public void rewind(long timeMillis) {
    uptimes.removeIf(uptime -> uptime.getStartMillis() > timeMillis);
    if (!uptimes.isEmpty() && uptimes.getLast().getEndMillis() > timeMillis) {
      uptimes.add(uptimes.removeLast().toBuilder().setEndMillis(timeMillis).build());
    }
    for (State state : states.values()) {
      RuleProgress progress = state.head.getProgress();
      if (Math.max(progress.getStartedMillis(), progress.getCheckedUntilMillis()) > timeMillis) {
        state.head.clearProgress();
      }
      state.incidents.stream()
          .filter(each -> Math.max(each.getStartMillis(), each.getEndMillis()) > timeMillis)
          .toList()
          .forEach(each -> rewind(state.head, each, timeMillis));
    }
  }

  private void rewind(RuleState.Builder head, Incident incident, long timeMillis) {
    if (incident.getStartMillis() > timeMillis
        || incident.getStatus() == Incident.Status.STATUS_LEVEL) {
      remove(head.getNamespace(), head.getRule(), incident);
    } else if (incident.hasCourse()) {
      remove(head.getNamespace(), head.getRule(), incident);
      Incident.Builder earlier = incident.toBuilder().setEndMillis(timeMillis);
      earlier.getCourseBuilder().clear().setOnsetMillis(incident.getCourse().getOnsetMillis());
      add(head.getNamespace(), head.getRule(), earlier.build());
    }
  }

  /** Everything as small parts of snapshot pieces. */
  public List<SnapshotEvents> capture() {
    List<SnapshotEvents> parts = new ArrayList<>();
    uptimes.forEach(uptime -> parts.add(SnapshotEvents.newBuilder().addUptimes(uptime).build()));
    for (State state : states.values()) {
      parts.add(SnapshotEvents.newBuilder().addRuleStates(state.head).build());
      RuleState named =
          RuleState.newBuilder()
              .setNamespace(state.head.getNamespace())
              .setRule(ThresholdRule.newBuilder().setName(state.head.getRule().getName()))
              .build();
      state.incidents.forEach(incident ->
          parts.add(
              SnapshotEvents.newBuilder()
                  .addRuleStates(named.toBuilder().addIncidents(incident))
                  .build()));
    }
    return parts;
  }

  /** Restores the parts of {@link #capture} that a piece has. */
  public void restore(SnapshotEvents piece) {
    uptimes.addAll(piece.getUptimesList());
    for (RuleState part : piece.getRuleStatesList()) {
      State state = forWriting(part.getNamespace(), part.getRule());
      if (part.hasProgress()) {
        state.head.setProgress(part.getProgress());
      }
      part.getIncidentsList()
          .forEach(incident -> add(part.getNamespace(), part.getRule(), incident));
    }
  }
}
