package org.tallyring.shardserver.engine.event;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.tallyring.proto.internal.v1.SnapshotCompleted;
import org.tallyring.proto.internal.v1.SnapshotEvents;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.MetricsUpdated;
import org.tallyring.proto.v1.Pruned;
import org.tallyring.proto.v1.SnapshotRestored;
import org.tallyring.proto.v1.SnapshotTaken;
import org.tallyring.proto.v1.StrategyReset;
import org.tallyring.proto.v1.StrategySwapped;
import org.tallyring.proto.v1.ThresholdExceeded;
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
 * <p><b>Retention.</b> The log retains {@value #MAX_EVENTS} events and {@value #MAX_BYTES} bytes,
 * and evicts the oldest first. Threshold events are rare and drive alerts, so they have a separate
 * buffer of {@value #MAX_THRESHOLD_EVENTS} and are stored in the snapshot. Beyond that buffer,
 * {@link AlertBacklogs} retains them for readers of one namespace. Other events are lost on
 * restart, unless the replay emits them again.
 */
public final class EventLog {

  private static final int MAX_EVENTS = 4096;
  private static final int MAX_BYTES = 1 << 20;
  private static final int MAX_THRESHOLD_EVENTS = 1024;
  private static final int MAX_THRESHOLD_BYTES = 1 << 19;

  /** The heap size of a retained event beyond its serialized size. */
  private static final int EVENT_BYTES = 160;

  /** A FIFO buffer of events, bounded by count and size. */
  private static final class BoundedBuffer {
    private final int maxEvents;
    private final int maxBytes;
    private final ArrayDeque<Event> events = new ArrayDeque<>();
    private int bytes;

    /** The number of the last evicted event; 0 for none. */
    private long droppedNumber;

    BoundedBuffer(int maxEvents, int maxBytes) {
      this.maxEvents = maxEvents;
      this.maxBytes = maxBytes;
    }

    void add(Event event, Map<Long, Event> retained, Consumer<Event> dropped) {
      events.add(event);
      bytes += event.getSerializedSize();
      retained.put(event.getNumber(), event);
      while (events.size() > maxEvents || bytes > maxBytes) {
        Event oldest = events.remove();
        bytes -= oldest.getSerializedSize();
        retained.remove(oldest.getNumber());
        droppedNumber = oldest.getNumber();
        dropped.accept(oldest);
      }
    }
  }

  private final int rangeId;
  private final HitSample hits;

  /** The events of both buffers, by number. */
  private final TreeMap<Long, Event> retained = new TreeMap<>();

  private final BoundedBuffer thresholds =
      new BoundedBuffer(MAX_THRESHOLD_EVENTS, MAX_THRESHOLD_BYTES);
  private final BoundedBuffer others = new BoundedBuffer(MAX_EVENTS, MAX_BYTES);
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
    return (long) EVENT_BYTES * (retained.size() + thresholds.events.size())
        + 2L * thresholds.bytes
        + others.bytes
        + backlogs.bytes();
  }

  /** Sets the journal time of subsequent events. */
  public void journalTime(long millis) {
    journalTimeMillis = millis;
  }

  /** Logs that a metric dropped entries to stay within its bounds. */
  public void pruned(String namespace, String metric, long entries) {
    add(
        event(EventKind.EVENT_KIND_PRUNED, namespace)
            .setMetric(metric)
            .setPruned(Pruned.newBuilder().setEntries(entries)));
  }

  public void strategySwapped(String namespace, String metric, String from, String to) {
    add(
        event(EventKind.EVENT_KIND_STRATEGY_SWAPPED, namespace)
            .setMetric(metric)
            .setStrategySwapped(StrategySwapped.newBuilder().setFrom(from).setTo(to)));
  }

  /** Logs that a metric's strategy restarted with empty state. */
  public void strategyReset(String namespace, String metric, String strategy) {
    add(
        event(EventKind.EVENT_KIND_STRATEGY_RESET, namespace)
            .setMetric(metric)
            .setStrategyReset(StrategyReset.newBuilder().setStrategy(strategy)));
  }

  /** Logs that a window with counts became final. */
  public void windowSealed(String namespace, String metric, Interval window) {
    add(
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
    add(
        event(EventKind.EVENT_KIND_WINDOW_CORRECTED, namespace)
            .setMetric(metric)
            .setWindowCorrected(
                WindowCorrected.newBuilder()
                    .setWindowValue(SnapshotFormat.numberOf(window.level()))
                    .setStartMillis(window.startMillis())
                    .setEndMillis(window.endMillis())
                    .setRevision(revision)));
  }

  /**
   * Logs that a count reached the limit of a rule.
   *
   * @param time the window or span of the count
   * @param usual the baseline count, if the rule compares with one
   */
  public void thresholdExceeded(
      String namespace,
      ThresholdRule rule,
      byte[] key,
      Interval time,
      long count,
      OptionalLong usual,
      long eventTimeMillis) {
    ThresholdExceeded.Builder exceeded = ThresholdExceeded.newBuilder();
    usual.ifPresent(exceeded::setUsualCount);
    lastNumber++;
    addThreshold(
        event(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED, namespace)
            .setNumber(lastNumber)
            .setMetric(rule.getMetric())
            .setKey(ByteString.copyFrom(key))
            .setThresholdExceeded(
                exceeded
                    .setRule(rule.getName())
                    .setWindow(rule.getWindow())
                    .setStartMillis(time.startMillis())
                    .setEndMillis(rule.getSpanMillis() == 0 ? 0 : time.endMillis())
                    .setLimit(rule.getLimit())
                    .addAllWhere(rule.getWhereList())
                    .setCount(count)
                    .setEventTimeMillis(eventTimeMillis))
            .build());
  }

  private void addThreshold(Event event) {
    backlogs.add(event);
    thresholds.add(event, retained, dropped -> backlogs.displace(dropped, journalTimeMillis));
  }

  /** Logs that a definition took effect. */
  public void metricsUpdated(String namespace, long revision) {
    add(
        event(EventKind.EVENT_KIND_METRICS_UPDATED, namespace)
            .setMetricsUpdated(MetricsUpdated.newBuilder().setRevision(revision)));
  }

  /** Logs that a namespace was restored from a named snapshot. */
  public void snapshotRestored(String namespace, String snapshot, long keys) {
    add(
        event(EventKind.EVENT_KIND_SNAPSHOT_RESTORED, namespace)
            .setSnapshotRestored(
                SnapshotRestored.newBuilder().setSnapshot(snapshot).setKeys(keys)));
  }

  /** Logs that a named snapshot is complete. */
  public void snapshotTaken(SnapshotCompleted snapshot) {
    add(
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
    for (Iterator<Event> events = thresholds.events.iterator(); events.hasNext(); ) {
      Event event = events.next();
      if (event.getNamespace().equals(namespace) && erased.test(event)) {
        events.remove();
        thresholds.bytes -= event.getSerializedSize();
        retained.remove(event.getNumber());
      }
    }
  }

  /** Removes the threshold events of a deleted namespace, and their counters. */
  public void removeNamespace(String namespace) {
    removeThresholdEvents(namespace, metric -> true, key -> true);
    backlogs.remove(namespace);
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

  private void add(Event.Builder event) {
    lastNumber++;
    others.add(event.setNumber(lastNumber).build(), retained, dropped -> {});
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
            ? thresholds.droppedNumber
            : backlogs.evictedNumber(query.namespace());
    boolean wantedDropped =
        !query.startsWithBacklog()
            && ((query.wantsThresholds() && droppedThreshold > after)
                || (query.wantsOthers() && others.droppedNumber > after));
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
    parts.add(retained.tailMap(after, false));
    NamespaceAlerts own = backlogs.find(query.namespace());
    if (own != null && after < thresholds.droppedNumber) {
      parts.add(own.events().subMap(after, false, thresholds.droppedNumber, true));
    }
    Comparator<Event> order = Comparator.comparingLong(Event::getNumber);
    return Iterables.mergeSorted(
        Iterables.transform(parts, part -> (newestFirst ? part.descendingMap() : part).values()),
        newestFirst ? order.reversed() : order);
  }

  /** The namespaces with threshold events after an event number. */
  public AlertedNamespaces alertedAfter(long number) {
    return new AlertedNamespaces(
        number < thresholds.droppedNumber
            ? backlogs.alertedAfter(number)
            : retained.tailMap(number, false).values().stream()
                .filter(Event::hasThresholdExceeded)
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
    return thresholds.events;
  }

  /** The number of the last threshold event that is no longer recent; 0 for none. */
  public long droppedThresholdNumber() {
    return thresholds.droppedNumber;
  }

  /** Restores the numbering from a snapshot. Events that it does not contain count as evicted. */
  public void restoreNumbers(long last, long droppedThreshold) {
    lastNumber = last;
    others.droppedNumber = last;
    thresholds.droppedNumber = droppedThreshold;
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
    backlogs = new AlertBacklogs(thresholds.droppedNumber);
    thresholds.events.forEach(backlogs::add);
  }

  /** The backlogs as small parts of snapshot pieces, to follow the recent threshold events. */
  public Iterable<SnapshotEvents> captureBacklogs() {
    return backlogs.capture(thresholds.droppedNumber);
  }

  /** Restores the parts of {@link #captureBacklogs} that a piece has. */
  public void restoreBacklogs(SnapshotEvents piece) {
    backlogs.restore(piece, thresholds.droppedNumber);
  }
}
