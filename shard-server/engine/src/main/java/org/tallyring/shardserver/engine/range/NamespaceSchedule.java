package org.tallyring.shardserver.engine.range;

import static org.tallyring.shardserver.engine.range.HeldNamespace.IN_ORDER;

import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.state.EvictionCost;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/**
 * Orders the namespaces of a range by when their windows become final and their event ids expire,
 * so that the passing of time visits only those that are due. The due times in {@link
 * HeldNamespace} are sort keys, so only this class may change them.
 */
final class NamespaceSchedule {

  private final EngineState state;
  private final NavigableSet<HeldNamespace> bySealDue =
      new TreeSet<>(
          Comparator.<HeldNamespace>comparingLong(each -> each.sealDueMillis)
              .thenComparing(IN_ORDER));

  /** The namespaces that have event ids. */
  private final NavigableSet<HeldNamespace> byExpiryDue =
      new TreeSet<>(
          Comparator.<HeldNamespace>comparingLong(each -> each.expiryDueMillis)
              .thenComparing(IN_ORDER));

  private long visits;

  NamespaceSchedule(EngineState state) {
    this.state = state;
  }

  void remove(HeldNamespace held) {
    bySealDue.remove(held);
    byExpiryDue.remove(held);
  }

  /** Schedules the expiry of the event ids of a namespace that has just been measured. */
  void rescheduleExpiry(HeldNamespace held, NamespaceCounts counts, EvictionCost cost) {
    EventIds ids = counts.eventIds();
    if (ids == null || ids.isEmpty()) {
      scheduleExpiry(held, DirectoryEntry.NO_EXPIRY);
    } else if (cost == EvictionCost.PROHIBITIVE) {
      scheduleExpiry(held, state.time.confirmedMillis());
    } else {
      // Expiring ids one by one would keep the namespace loaded.
      scheduleExpiry(
          held,
          (ids.latestTick() - ids.shift() + 2L) * EventIdTable.TICK_MILLIS
              + Namespaces.eventIdHorizonMillis(counts.definition()));
    }
  }

  void scheduleExpiry(HeldNamespace held, long dueMillis) {
    if (held.expiryDueMillis != dueMillis) {
      byExpiryDue.remove(held);
      held.expiryDueMillis = dueMillis;
      if (dueMillis != DirectoryEntry.NO_EXPIRY) {
        byExpiryDue.add(held);
      }
    }
  }

  Stream<HeldNamespace> dueForExpiry(long timeMillis) {
    return byExpiryDue.stream().takeWhile(held -> held.expiryDueMillis <= timeMillis);
  }

  void scheduleSealing(HeldNamespace held, long dueMillis) {
    visits++;
    bySealDue.remove(held);
    held.sealDueMillis = dueMillis;
    bySealDue.add(held);
  }

  void logSealed() {
    long time = state.time.confirmedMillis();
    if (!bySealDue.isEmpty() && bySealDue.first().sealDueMillis <= time) {
      for (HeldNamespace held :
          bySealDue.stream()
              .takeWhile(each -> each.sealDueMillis <= time)
              .sorted(IN_ORDER)
              .toList()) {
        scheduleSealing(held, held.sealing().advance(held, state));
      }
    }
  }

  long visits() {
    return visits;
  }
}
