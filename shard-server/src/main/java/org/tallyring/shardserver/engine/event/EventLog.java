package org.tallyring.shardserver.engine.event;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.MetricsUpdated;
import org.tallyring.proto.v1.Pruned;
import org.tallyring.proto.v1.SnapshotRestored;
import org.tallyring.proto.v1.StrategyReset;
import org.tallyring.proto.v1.StrategySwapped;
import org.tallyring.proto.v1.ThresholdExceeded;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.WindowCorrected;
import org.tallyring.proto.v1.WindowSealed;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.topology.window.Interval;

/**
 * What happened in a range, newest events only. The one door through which the engine tells
 * anything: a product of {@link RangeEngine#apply} and never of a question.
 *
 * <p><b>Numbers.</b> Events are numbered from 1 for the range's whole life, and the last number is
 * in the snapshot. So an event has the same number whoever applied the entry, a watcher can go on
 * at another owner, and how many events are missing between two numbers is a subtraction.
 *
 * <p><b>Bounds.</b> {@value #MAX_EVENTS} events and {@value #MAX_BYTES} bytes are kept, the oldest
 * go first. Threshold events have {@value #MAX_THRESHOLD_EVENTS} places of their own, which others
 * cannot take, and are in the snapshot: they are what somebody waits for, and rare. The others are
 * gone with the process, but for those that replay tells again.
 */
public final class EventLog {

  private static final int MAX_EVENTS = 4096;
  private static final int MAX_BYTES = 1 << 20;
  private static final int MAX_THRESHOLD_EVENTS = 1024;
  private static final int MAX_THRESHOLD_BYTES = 1 << 19;

  /** Events that compete for the same room, oldest first. */
  private static final class Shelf {
    private final int maxEvents;
    private final int maxBytes;
    private final ArrayDeque<Event> events = new ArrayDeque<>();
    private int bytes;

    /** The highest number of an event that had to go; 0 for none. */
    private long droppedNumber;

    Shelf(int maxEvents, int maxBytes) {
      this.maxEvents = maxEvents;
      this.maxBytes = maxBytes;
    }

    void add(Event event, Map<Long, Event> kept) {
      events.add(event);
      bytes += event.getSerializedSize();
      kept.put(event.getNumber(), event);
      while (events.size() > maxEvents || bytes > maxBytes) {
        Event oldest = events.remove();
        bytes -= oldest.getSerializedSize();
        kept.remove(oldest.getNumber());
        droppedNumber = oldest.getNumber();
      }
    }
  }

  private final int rangeId;
  private final HitSample hits;

  /** All that are kept, by number. */
  private final TreeMap<Long, Event> kept = new TreeMap<>();

  private final Shelf thresholds = new Shelf(MAX_THRESHOLD_EVENTS, MAX_THRESHOLD_BYTES);
  private final Shelf others = new Shelf(MAX_EVENTS, MAX_BYTES);
  private long lastNumber;
  private long journalTimeMillis;

  /** No events yet. */
  public EventLog(int rangeId) {
    this.rangeId = rangeId;
    this.hits = new HitSample(rangeId);
  }

  /** Sets the journal time of the events to come. */
  public void journalTime(long millis) {
    journalTimeMillis = millis;
  }

  /** Entries of a metric were given up to keep it within its bounds. */
  public void pruned(String namespace, String metric, long entries) {
    add(
        event(EventKind.EVENT_KIND_PRUNED, namespace)
            .setMetric(metric)
            .setPruned(Pruned.newBuilder().setEntries(entries)));
  }

  /** A metric counts with another strategy from here on. */
  public void strategySwapped(String namespace, String metric, String from, String to) {
    add(
        event(EventKind.EVENT_KIND_STRATEGY_SWAPPED, namespace)
            .setMetric(metric)
            .setStrategySwapped(StrategySwapped.newBuilder().setFrom(from).setTo(to)));
  }

  /** A metric's strategy started afresh. */
  public void strategyReset(String namespace, String metric, String strategy) {
    add(
        event(EventKind.EVENT_KIND_STRATEGY_RESET, namespace)
            .setMetric(metric)
            .setStrategyReset(StrategyReset.newBuilder().setStrategy(strategy)));
  }

  /** A window in which something was counted became final. */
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

  /** A late batch changed a final window. */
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
   * A count reached the limit of a rule.
   *
   * @param time the window or span that it is the count of
   * @param usual what the count usually is there, if the rule is about that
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
    thresholds.add(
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
            .build(),
        kept);
  }

  /** A definition took effect. */
  public void metricsUpdated(String namespace, long revision) {
    add(
        event(EventKind.EVENT_KIND_METRICS_UPDATED, namespace)
            .setMetricsUpdated(MetricsUpdated.newBuilder().setRevision(revision)));
  }

  /** A namespace is from here on what a snapshot says. */
  public void snapshotRestored(String namespace, String snapshot, long keys) {
    add(
        event(EventKind.EVENT_KIND_SNAPSHOT_RESTORED, namespace)
            .setSnapshotRestored(
                SnapshotRestored.newBuilder().setSnapshot(snapshot).setKeys(keys)));
  }

  /** Removes the threshold events of deleted keys, which snapshots would otherwise retain. */
  public void removeThresholdEvents(String namespace, Predicate<ByteString> keys) {
    for (Iterator<Event> events = thresholds.events.iterator(); events.hasNext(); ) {
      Event event = events.next();
      if (event.getNamespace().equals(namespace) && keys.test(event.getKey())) {
        events.remove();
        thresholds.bytes -= event.getSerializedSize();
        kept.remove(event.getNumber());
      }
    }
  }

  /** The sample of the increments. */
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
    others.add(event.setNumber(lastNumber).build(), kept);
  }

  /** The number of the newest event; 0 before the first. */
  public long lastNumber() {
    return lastNumber;
  }

  /**
   * What a watcher has not seen yet. Events that it does not want are passed over. Those that are
   * gone count as missed only if some of a kind that it wants may be among them.
   */
  public EventPage read(EventQuery query) {
    long after =
        query.beginsWithKept() ? beforeNewest(query) : Math.min(query.afterNumber(), lastNumber);
    long afterHit = Math.min(query.afterHit(), hits.taken());
    List<Event> events = new ArrayList<>();
    long passed = 0;
    long upTo = after;
    boolean more = false;
    for (Event event : kept.tailMap(after, false).values()) {
      if (events.size() == query.limit()) {
        more = true;
        break;
      }
      passed++;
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
    boolean wantedDropped =
        !query.beginsWithKept()
            && ((query.wantsThresholds() && thresholds.droppedNumber > after)
                || (query.wantsOthers() && others.droppedNumber > after));
    return new EventPage(
        events,
        wantedDropped ? upTo - after - passed : 0,
        hits.missed(afterHit, upToHit),
        upTo,
        upToHit,
        more);
  }

  /** The number before the first of the newest events that a watcher wants to begin with. */
  private long beforeNewest(EventQuery query) {
    long before = lastNumber;
    int found = 0;
    for (Event event : kept.descendingMap().values()) {
      if (query.wants(event)) {
        before = event.getNumber() - 1;
        if (++found == query.kept()) {
          break;
        }
      }
    }
    return before;
  }

  /** The threshold events that are kept, by number. */
  public Collection<Event> thresholdEvents() {
    return thresholds.events;
  }

  /** The highest number of a threshold event that is not kept any more; 0 for none. */
  public long droppedThresholdNumber() {
    return thresholds.droppedNumber;
  }

  /** Sets what a snapshot says. Events that are not in it count as dropped. */
  public void restoreNumbers(long last, long droppedThreshold) {
    lastNumber = last;
    others.droppedNumber = last;
    thresholds.droppedNumber = droppedThreshold;
  }

  /** Adds a threshold event that a snapshot holds. */
  public void restoreThreshold(Event event) {
    thresholds.add(event, kept);
  }
}
