package org.tallyring.shardserver.engine.event;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.tallyring.proto.internal.v1.RuleAlert;
import org.tallyring.proto.internal.v1.SnapshotCompleted;
import org.tallyring.proto.internal.v1.SnapshotEvents;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.MetricsUpdated;
import org.tallyring.proto.v1.Pruned;
import org.tallyring.proto.v1.SnapshotRestored;
import org.tallyring.proto.v1.SnapshotTaken;
import org.tallyring.proto.v1.StrategyReset;
import org.tallyring.proto.v1.StrategySwapped;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.proto.v1.WindowCorrected;
import org.tallyring.proto.v1.WindowSealed;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.topology.window.Interval;

/**
 * A bounded log of a range's most recent events, and the engine's only channel for notifications.
 * Only {@link RangeEngine#apply} emits events; queries never do.
 *
 * <p><b>Numbering.</b> Events are numbered from 1 over the range's lifetime, and the snapshot
 * stores the last number. An event therefore has the same number on every owner, so a subscriber
 * can resume at a new owner and compute how many events it missed.
 *
 * <p><b>Retention.</b> The log retains {@value #MAX_EVENTS} events, and evicts the oldest first.
 * Threshold events are rare and drive alerts, so they have a separate buffer of {@value
 * #MAX_THRESHOLD_EVENTS} and are stored in the snapshot. Beyond that buffer, {@link AlertBacklogs}
 * retains them for readers of one namespace. Other events are lost on restart, unless the replay
 * emits them again.
 */
public final class EventLog {

  private static final int MAX_EVENTS = 4096;
  private static final int MAX_THRESHOLD_EVENTS = 1024;
  private static final int MAX_THRESHOLD_BYTES = 1 << 19;

  /** The heap size of a retained event beyond its serialized size. */
  private static final int EVENT_BYTES = 160;

  /** The heap size of another event. */
  private static final int OTHER_BYTES = 150;

  /**
   * An event other than a threshold event. An import logs one per window, so it is built when it is
   * read.
   */
  private record Other(long number, long journalTimeMillis, Supplier<Event.Builder> content) {
    Event toEvent() {
      return content.get().setNumber(number).setJournalTimeMillis(journalTimeMillis).build();
    }
  }

  private final int rangeId;
  private final HitSample hits;
  private final RuleStates rules = new RuleStates();

  /** By number. */
  private final TreeMap<Long, Event> thresholds = new TreeMap<>();

  private final ArrayDeque<Other> others = new ArrayDeque<>();
  private int thresholdBytes;

  // The numbers of the last evicted events; 0 for none.
  private long droppedThresholdNumber;
  private long droppedOtherNumber;

  private AlertBacklogs backlogs = new AlertBacklogs(0);
  private long lastNumber;
  private long journalTimeMillis;

  public EventLog(int rangeId) {
    this.rangeId = rangeId;
    this.hits = new HitSample(rangeId);
  }

  /** The approximate heap size. */
  public long bytes() {
    // The backlogs have a copy of each recent threshold event.
    return 2 * ((long) EVENT_BYTES * thresholds.size() + thresholdBytes)
        + (long) OTHER_BYTES * others.size()
        + backlogs.bytes()
        + rules.bytes();
  }

  /** Sets the journal time of subsequent events. */
  public void journalTime(long millis) {
    journalTimeMillis = millis;
  }

  /** Logs that a metric dropped entries to stay within its bounds. */
  public void pruned(String namespace, String metric, long entries) {
    add(() ->
        event(EventKind.EVENT_KIND_PRUNED, namespace)
            .setMetric(metric)
            .setPruned(Pruned.newBuilder().setEntries(entries)));
  }

  public void strategySwapped(String namespace, String metric, String from, String to) {
    if (Sampling.isDigitMetric(metric)) {
      return;
    }
    add(() ->
        event(EventKind.EVENT_KIND_STRATEGY_SWAPPED, namespace)
            .setMetric(metric)
            .setStrategySwapped(StrategySwapped.newBuilder().setFrom(from).setTo(to)));
  }

  /** Logs that a metric's strategy restarted with empty state. */
  public void strategyReset(String namespace, String metric, String strategy) {
    add(() ->
        event(EventKind.EVENT_KIND_STRATEGY_RESET, namespace)
            .setMetric(metric)
            .setStrategyReset(StrategyReset.newBuilder().setStrategy(strategy)));
  }

  /** Logs that a window with counts became final. */
  public void windowSealed(String namespace, String metric, Interval window) {
    if (Sampling.isDigitMetric(metric)) {
      return;
    }
    add(() ->
        event(EventKind.EVENT_KIND_WINDOW_SEALED, namespace)
            .setMetric(metric)
            .setWindowSealed(
                WindowSealed.newBuilder()
                    .setWindowValue(SnapshotFormat.numberOf(window.level()))
                    .setStartMillis(window.startMillis())
                    .setEndMillis(window.endMillis())));
  }

  /** Logs that a late batch changed a final window. */
  public void windowCorrected(String namespace, String metric, Interval window, long revision) {
    if (Sampling.isDigitMetric(metric)) {
      return;
    }
    add(() ->
        event(EventKind.EVENT_KIND_WINDOW_CORRECTED, namespace)
            .setMetric(metric)
            .setWindowCorrected(
                WindowCorrected.newBuilder()
                    .setWindowValue(SnapshotFormat.numberOf(window.level()))
                    .setStartMillis(window.startMillis())
                    .setEndMillis(window.endMillis())
                    .setRevision(revision)));
  }

  /** Logs that a rule fired, or that its incident has ended. */
  public void alert(String namespace, ThresholdRule rule, RuleAlert alert) {
    lastNumber++;
    addThreshold(
        event(ThresholdEvents.kind(alert), namespace)
            .setNumber(lastNumber)
            .setMetric(rule.getMetric())
            .setKey(alert.getKey())
            .setThresholdExceeded(ThresholdEvents.payload(rule, alert))
            .build());
  }

  private void addThreshold(Event event) {
    backlogs.add(event);
    thresholds.put(event.getNumber(), event);
    thresholdBytes += event.getSerializedSize();
    while (thresholds.size() > MAX_THRESHOLD_EVENTS || thresholdBytes > MAX_THRESHOLD_BYTES) {
      Event oldest = thresholds.pollFirstEntry().getValue();
      thresholdBytes -= oldest.getSerializedSize();
      droppedThresholdNumber = oldest.getNumber();
      backlogs.displace(oldest, journalTimeMillis);
    }
  }

  /** Logs that a definition took effect. */
  public void metricsUpdated(String namespace, long revision) {
    add(() ->
        event(EventKind.EVENT_KIND_METRICS_UPDATED, namespace)
            .setMetricsUpdated(MetricsUpdated.newBuilder().setRevision(revision)));
  }

  /** Logs that a namespace was restored from a named snapshot. */
  public void snapshotRestored(String namespace, String snapshot, long keys) {
    add(() ->
        event(EventKind.EVENT_KIND_SNAPSHOT_RESTORED, namespace)
            .setSnapshotRestored(
                SnapshotRestored.newBuilder().setSnapshot(snapshot).setKeys(keys)));
  }

  /** Logs that a named snapshot is complete. */
  public void snapshotTaken(SnapshotCompleted snapshot) {
    add(() ->
        event(EventKind.EVENT_KIND_SNAPSHOT_TAKEN, snapshot.getNamespace())
            .setSnapshotTaken(
                SnapshotTaken.newBuilder()
                    .setSnapshot(snapshot.getSnapshot())
                    .setKeys(snapshot.getKeys())));
  }

  /** Removes the threshold events of deleted keys, which snapshots would otherwise retain. */
  public void removeThresholdEvents(
      String namespace, Predicate<String> metrics, Predicate<ByteString> keys) {
    Predicate<Event> erased = event -> metrics.test(event.getMetric()) && keys.test(event.getKey());
    backlogs.erase(namespace, erased);
    rules.erase(namespace, metrics, keys);
    for (Iterator<Event> events = thresholds.values().iterator(); events.hasNext(); ) {
      Event event = events.next();
      if (event.getNamespace().equals(namespace) && erased.test(event)) {
        events.remove();
        thresholdBytes -= event.getSerializedSize();
      }
    }
  }

  /** Removes the threshold events of a deleted namespace, and their counters. */
  public void removeNamespace(String namespace) {
    removeThresholdEvents(namespace, metric -> true, key -> true);
    backlogs.remove(namespace);
    rules.retain(namespace, List.of());
  }

  public RuleStates rules() {
    return rules;
  }

  public long journalTimeMillis() {
    return journalTimeMillis;
  }

  public HitSample hits() {
    return hits;
  }

  private Event.Builder event(EventKind kind, String namespace) {
    return Event.newBuilder()
        .setKind(kind)
        .setRangeId(rangeId)
        .setJournalTimeMillis(journalTimeMillis)
        .setNamespace(namespace);
  }

  private void add(Supplier<Event.Builder> content) {
    lastNumber++;
    others.add(new Other(lastNumber, journalTimeMillis, content));
    if (others.size() > MAX_EVENTS) {
      droppedOtherNumber = others.remove().number;
    }
  }

  /** The number of the newest event; 0 before the first. */
  public long lastNumber() {
    return lastNumber;
  }

  /**
   * Returns the events that a subscriber has not seen yet and that match its filter. Evicted events
   * count as missed only if they may include a requested kind.
   */
  public EventPage read(EventQuery query) {
    long after =
        query.startsWithBacklog()
            ? numberBeforeBacklog(query)
            : Math.min(query.afterNumber(), lastNumber);
    long afterHit = Math.min(query.afterHit(), hits.taken());
    List<Event> events = new ArrayList<>();
    long scanned = 0;
    long upTo = after;
    boolean more = false;
    for (Event event : visible(query, after, false)) {
      if (events.size() == query.limit()) {
        more = true;
        break;
      }
      scanned++;
      upTo = event.getNumber();
      if (query.wants(event)) {
        events.add(event);
      }
    }
    if (!more) {
      upTo = lastNumber;
    }
    long upToHit = afterHit;
    if (query.hitRate() > 0) {
      upToHit = hits.taken();
      for (Map.Entry<Long, Event> hit : hits.after(afterHit).entrySet()) {
        if (events.size() == query.limit()) {
          more = true;
          upToHit = hit.getKey() - 1;
          break;
        }
        if (query.wants(hit.getValue()) && hits.isSampled(hit.getValue(), query.hitRate())) {
          events.add(hit.getValue());
        }
      }
    }
    long droppedThreshold =
        query.namespace().isEmpty()
            ? droppedThresholdNumber
            : backlogs.evictedNumber(query.namespace());
    boolean wantedDropped =
        !query.startsWithBacklog()
            && ((query.wantsThresholds() && droppedThreshold > after)
                || (query.wantsOthers() && droppedOtherNumber > after));
    return new EventPage(
        events,
        wantedDropped ? upTo - after - scanned : 0,
        hits.missed(afterHit, upToHit),
        upTo,
        upToHit,
        more);
  }

  /**
   * The events of both buffers after a number, with the displaced alerts of the query's namespace.
   */
  private Iterable<Event> visible(EventQuery query, long after, boolean newestFirst) {
    List<NavigableMap<Long, Event>> parts = new ArrayList<>();
    parts.add(thresholds.tailMap(after, false));
    NamespaceAlerts own = backlogs.find(query.namespace());
    if (own != null && after < droppedThresholdNumber) {
      parts.add(own.events().subMap(after, false, droppedThresholdNumber, true));
    }
    Comparator<Event> order = Comparator.comparingLong(Event::getNumber);
    List<Iterable<Event>> sorted = new ArrayList<>();
    parts.forEach(part -> sorted.add((newestFirst ? part.descendingMap() : part).values()));
    List<Other> unread =
        Streams.stream(others.descendingIterator())
            .takeWhile(other -> other.number > after)
            .toList();
    sorted.add(Lists.transform(newestFirst ? unread : Lists.reverse(unread), Other::toEvent));
    return Iterables.mergeSorted(sorted, newestFirst ? order.reversed() : order);
  }

  /** The namespaces with threshold events after an event number. */
  public AlertedNamespaces alertedAfter(long number) {
    return new AlertedNamespaces(
        number < droppedThresholdNumber
            ? backlogs.alertedAfter(number)
            : thresholds.tailMap(number, false).values().stream()
                .map(Event::getNamespace)
                .distinct()
                .toList(),
        lastNumber);
  }

  /** The first threshold event after a webhook's progress that matches its start time and rules. */
  public NextAlert nextAlert(String namespace, Webhook webhook, WebhookDelivery progress) {
    NamespaceAlerts own = backlogs.find(namespace);
    return own == null
        ? new NextAlert(null, progress, 0, 0)
        : own.next(webhook, progress, lastNumber);
  }

  /** The number just before the backlog that a new subscriber requested. */
  private long numberBeforeBacklog(EventQuery query) {
    long before = lastNumber;
    int found = 0;
    for (Event event : visible(query, 0, true)) {
      if (query.wants(event)) {
        before = event.getNumber() - 1;
        if (++found == query.kept()) {
          break;
        }
      }
    }
    return before;
  }

  /** The recent threshold events, in order. */
  public Collection<Event> thresholdEvents() {
    return thresholds.values();
  }

  /** The number of the last threshold event that is no longer recent; 0 for none. */
  public long droppedThresholdNumber() {
    return droppedThresholdNumber;
  }

  /** Restores the numbering from a snapshot. Events that it does not contain count as evicted. */
  public void restoreNumbers(long last, long droppedThreshold) {
    lastNumber = last;
    droppedOtherNumber = last;
    droppedThresholdNumber = droppedThreshold;
    resetBacklogs();
  }

  /** Restores a threshold event from a snapshot. */
  public void restoreThreshold(Event event) {
    addThreshold(event);
  }

  /**
   * Rebuilds the backlogs from the recent threshold events, as a restart does before storage format
   * 6. At the switch to that format, this gives every replica the same backlogs.
   */
  public void resetBacklogs() {
    backlogs = new AlertBacklogs(droppedThresholdNumber);
    thresholds.values().forEach(backlogs::add);
  }

  /** The backlogs as small parts of snapshot pieces, to follow the recent threshold events. */
  public Iterable<SnapshotEvents> captureBacklogs() {
    return backlogs.capture(droppedThresholdNumber);
  }

  /** Restores the parts of {@link #captureBacklogs} that a piece has. */
  public void restoreBacklogs(SnapshotEvents piece) {
    backlogs.restore(piece, droppedThresholdNumber);
  }
}
