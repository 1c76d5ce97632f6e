package org.tallyring.shardserver.engine.event;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.tallyring.proto.internal.v1.SnapshotAlert;
import org.tallyring.proto.internal.v1.SnapshotAlerts;
import org.tallyring.proto.internal.v1.SnapshotEvents;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.Webhook;

/**
 * Holds one namespace's threshold events in a range, and counts the evicted ones.
 *
 * <p>Event numbers are shared with other namespaces, so each alert also has an <i>ordinal</i>,
 * which counts from 1. A webhook's loss is the difference of two ordinals.
 */
final class NamespaceAlerts {

  /** The heap size of an instance, with its name and map entries. */
  static final int BYTES = 300;

  /** A serialized event, which takes less than half the heap of a parsed one. */
  private static final class Alert {
    private static final int OVERHEAD_BYTES = 120;

    final long ordinal;
    final long millis;
    final String rule;
    final byte[] serialized;

    Alert(long ordinal, Event event) {
      this.ordinal = ordinal;
      millis = event.getJournalTimeMillis();
      rule = event.getThresholdExceeded().getRule().intern();
      serialized = event.toByteArray();
    }

    int bytes() {
      return OVERHEAD_BYTES + serialized.length;
    }

    boolean isFor(Webhook webhook) {
      return millis >= webhook.getSinceMillis()
          && (webhook.getRulesCount() == 0 || webhook.getRulesList().contains(rule));
    }

    Event event() {
      try {
        return Event.parseFrom(serialized);
      } catch (InvalidProtocolBufferException impossible) {
        throw new IllegalStateException("cannot parse a retained event", impossible);
      }
    }
  }

  private final SnapshotAlerts.Builder counters;
  private final TreeMap<Long, Alert> byNumber = new TreeMap<>();

  // The displaced alerts are the oldest; see AlertBacklogs.
  private int displaced;
  private int displacedBytes;

  NamespaceAlerts(SnapshotAlerts counters) {
    this.counters = counters.toBuilder();
  }

  void add(Event event) {
    counters.setLastOrdinal(counters.getLastOrdinal() + 1);
    put(counters.getLastOrdinal(), event);
  }

  void put(long ordinal, Event event) {
    byNumber.put(event.getNumber(), new Alert(ordinal, event));
  }

  void displace(long number) {
    displaced++;
    displacedBytes += Objects.requireNonNull(byNumber.get(number)).bytes();
  }

  /** Evicts the oldest alert, which must be displaced. */
  void evict() {
    Map.Entry<Long, Alert> oldest = byNumber.pollFirstEntry();
    displaced--;
    displacedBytes -= oldest.getValue().bytes();
    counters
        .setEvictedNumber(oldest.getKey())
        .setEvictedOrdinal(oldest.getValue().ordinal)
        .setEvictedMillis(oldest.getValue().millis);
  }

  void erase(Predicate<Event> erased) {
    int kept = 0;
    for (Iterator<Alert> each = byNumber.values().iterator(); each.hasNext(); ) {
      Alert alert = each.next();
      if (!erased.test(alert.event())) {
        kept++;
        continue;
      }
      each.remove();
      if (kept < displaced) {
        displaced--;
        displacedBytes -= alert.bytes();
      }
    }
  }

  int displaced() {
    return displaced;
  }

  int displacedBytes() {
    return displacedBytes;
  }

  long oldestNumber() {
    return byNumber.firstKey();
  }

  long oldestMillis() {
    return byNumber.firstEntry().getValue().millis;
  }

  long evictedNumber() {
    return counters.getEvictedNumber();
  }

  long lastNumber() {
    return byNumber.isEmpty() ? evictedNumber() : byNumber.lastKey();
  }

  /** A view that parses each event when it is read. */
  NavigableMap<Long, Event> events() {
    return Maps.transformValues(byNumber, Alert::event);
  }

  NextAlert next(Webhook webhook, WebhookDelivery progress, long lastNumber) {
    long lost = lost(webhook, progress);
    WebhookDelivery.Builder moved = progress.toBuilder().setFirstNumber(counters.getFirstNumber());
    Collection<Alert> unread = byNumber.tailMap(progress.getNumber(), false).values();
    Iterable<Alert> wanted = Iterables.filter(unread, alert -> alert.isFor(webhook));
    Alert next = Iterables.getFirst(wanted, null);
    if (next == null) {
      moved.setNumber(lastNumber).setOrdinal(counters.getLastOrdinal());
      return new NextAlert(null, moved.build(), lost, 0);
    }
    Event event = next.event();
    moved.setNumber(event.getNumber() - 1).setOrdinal(next.ordinal - 1);
    // The difference avoids a scan per message, but includes erased alerts.
    long backlog =
        webhook.getRulesCount() == 0
            ? Math.min(byNumber.size(), counters.getLastOrdinal() - moved.getOrdinal())
            : Iterables.size(wanted);
    return new NextAlert(event, moved.build(), lost, (int) backlog);
  }

  private long lost(Webhook webhook, WebhookDelivery progress) {
    long since = webhook.getSinceMillis();
    if (evictedNumber() <= progress.getNumber() || counters.getEvictedMillis() < since) {
      return 0;
    }
    if (progress.getFirstNumber() == counters.getFirstNumber()) {
      return Math.max(1, counters.getEvictedOrdinal() - progress.getOrdinal());
    }
    // The webhook has not read these ordinals yet. Unless it precedes them all, only the last
    // evicted alert is known to be lost.
    boolean precedesAll =
        progress.getNumber() < counters.getFirstNumber() && since <= counters.getFirstMillis();
    return precedesAll ? counters.getEvictedOrdinal() : 1;
  }

  /** The counters, then each alert. Another thread may iterate over the result. */
  Iterable<SnapshotEvents> capture() {
    return Iterables.concat(
        List.of(SnapshotEvents.newBuilder().addAlertCounters(counters).build()),
        Iterables.transform(
            List.copyOf(byNumber.values()),
            alert ->
                SnapshotEvents.newBuilder()
                    .addAlerts(
                        SnapshotAlert.newBuilder()
                            .setOrdinal(alert.ordinal)
                            .setEvent(alert.event()))
                    .build()));
  }
}
