package org.tallyring.shardserver.engine.event;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotAlert;
import org.tallyring.proto.internal.v1.SnapshotAlerts;
import org.tallyring.proto.internal.v1.SnapshotEvents;
import org.tallyring.proto.v1.Event;

/**
 * Retains a range's threshold events per namespace, so that one namespace's burst does not evict
 * another's alerts. It needs no state of the namespaces themselves.
 *
 * <p>An alert is <i>displaced</i> once it has left the range's buffer of recent threshold events.
 * Only displaced alerts are evicted, so a new burst has room although old alerts fill the budget.
 * They share the budget by max-min fairness: the namespace with the most bytes loses its oldest.
 * Delivery is not journaled, so retention does not depend on it.
 */
final class AlertBacklogs {

  private static final int MAX_DISPLACED_PER_NAMESPACE = 1024;
  private static final int MAX_DISPLACED_BYTES = 2 << 20;

  /** Webhooks retry for 24 hours, and then wait at most an hour for their last attempt. */
  private static final long MAX_AGE_MILLIS = 25 * 3_600_000L;

  private final Map<String, NamespaceAlerts> byName = new TreeMap<>();

  // Both have only the namespaces with displaced alerts. Modify those through change().
  private final TreeSet<NamespaceAlerts> oldestFirst =
      new TreeSet<>(Comparator.comparingLong(NamespaceAlerts::oldestNumber));
  private final TreeSet<NamespaceAlerts> largestFirst =
      new TreeSet<>(
          Comparator.comparingInt(NamespaceAlerts::displacedBytes)
              .reversed()
              .thenComparingLong(NamespaceAlerts::oldestNumber));

  private long displacedBytes;

  /** The number of the last evicted event whose namespace is unknown; 0 for none. */
  private long unattributedNumber;

  AlertBacklogs(long unattributedNumber) {
    this.unattributedNumber = unattributedNumber;
  }

  /** The approximate heap size, without the alerts that are not displaced. */
  long bytes() {
    return displacedBytes + (long) NamespaceAlerts.BYTES * byName.size();
  }

  @Nullable NamespaceAlerts find(String namespace) {
    return byName.get(namespace);
  }

  /** The namespaces with an alert after an event number. */
  List<String> alertedAfter(long number) {
    return List.copyOf(Maps.filterValues(byName, alerts -> alerts.lastNumber() > number).keySet());
  }

  /** The number of the last evicted event that may have been of the namespace. */
  long evictedNumber(String namespace) {
    NamespaceAlerts alerts = byName.get(namespace);
    return Math.max(unattributedNumber, alerts == null ? 0 : alerts.evictedNumber());
  }

  void add(Event event) {
    byName
        .computeIfAbsent(
            event.getNamespace(),
            name ->
                new NamespaceAlerts(
                    SnapshotAlerts.newBuilder()
                        .setNamespace(name)
                        .setFirstNumber(event.getNumber())
                        .setFirstMillis(event.getJournalTimeMillis())
                        .build()))
        .add(event);
  }

  /** Charges an alert to the budget, and evicts those beyond the limits. */
  void displace(Event event, long nowMillis) {
    NamespaceAlerts own = of(event);
    change(own, alerts -> alerts.displace(event.getNumber()));
    if (own.displaced() > MAX_DISPLACED_PER_NAMESPACE) {
      change(own, NamespaceAlerts::evict);
    }
    while (!oldestFirst.isEmpty()
        && oldestFirst.first().oldestMillis() < nowMillis - MAX_AGE_MILLIS) {
      change(oldestFirst.first(), NamespaceAlerts::evict);
    }
    while (displacedBytes > MAX_DISPLACED_BYTES) {
      change(largestFirst.first(), NamespaceAlerts::evict);
    }
  }

  void erase(String namespace, Predicate<Event> erased) {
    NamespaceAlerts own = byName.get(namespace);
    if (own != null) {
      change(own, alerts -> alerts.erase(erased));
    }
  }

  /** Removes the counters of a namespace whose alerts were erased. */
  void remove(String namespace) {
    byName.remove(namespace);
  }

  private NamespaceAlerts of(Event event) {
    NamespaceAlerts alerts = byName.get(event.getNamespace());
    if (alerts == null) {
      throw new IllegalArgumentException(
          "an alert has the unknown namespace " + event.getNamespace());
    }
    return alerts;
  }

  private void change(NamespaceAlerts alerts, Consumer<NamespaceAlerts> change) {
    if (alerts.displaced() > 0) {
      oldestFirst.remove(alerts);
      largestFirst.remove(alerts);
      displacedBytes -= alerts.displacedBytes();
    }
    change.accept(alerts);
    if (alerts.displaced() > 0) {
      oldestFirst.add(alerts);
      largestFirst.add(alerts);
      displacedBytes += alerts.displacedBytes();
    }
  }

  Iterable<SnapshotEvents> capture(long droppedNumber) {
    List<Iterable<SnapshotEvents>> parts = new ArrayList<>();
    if (unattributedNumber != droppedNumber) {
      parts.add(
          List.of(SnapshotEvents.newBuilder().setUnattributedNumber(unattributedNumber).build()));
    }
    byName.values().forEach(alerts -> parts.add(alerts.capture()));
    return Iterables.concat(parts);
  }

  /**
   * Restores a piece. Stored counters replace those derived from the recent threshold events.
   *
   * @param droppedNumber the number of the last displaced event
   */
  void restore(SnapshotEvents piece, long droppedNumber) {
    if (piece.hasUnattributedNumber()) {
      unattributedNumber = piece.getUnattributedNumber();
    }
    for (SnapshotAlerts counters : piece.getAlertCountersList()) {
      byName.put(counters.getNamespace(), new NamespaceAlerts(counters));
    }
    for (SnapshotAlert alert : piece.getAlertsList()) {
      Event event = alert.getEvent();
      of(event).put(alert.getOrdinal(), event);
      if (event.getNumber() <= droppedNumber) {
        change(of(event), alerts -> alerts.displace(event.getNumber()));
      }
    }
  }
}
