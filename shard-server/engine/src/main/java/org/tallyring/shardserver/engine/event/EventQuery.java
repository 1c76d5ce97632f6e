package org.tallyring.shardserver.engine.event;

import java.util.Collections;
import java.util.Set;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;

/**
 * A subscriber's request for the events of a range.
 *
 * @param afterNumber the number of the last event that it has seen, or {@link #NEWEST}
 * @param afterHit its position among the sampled hits of this ownership term, or {@link #NEWEST}
 * @param namespace the namespace to filter by; empty for all
 * @param kinds the event kinds to return
 * @param hitRate the fraction of increments to return as hits, 0 to 1
 * @param limit the maximum number of events per page
 * @param kept with {@link #NEWEST}, how many retained events to return first as a backlog
 */
public record EventQuery(
    long afterNumber,
    long afterHit,
    String namespace,
    Set<EventKind> kinds,
    double hitRate,
    int limit,
    int kept) {

  /** The position for subscribing to future events. */
  public static final long NEWEST = Long.MAX_VALUE;

  /** Creates a query without a backlog. */
  public EventQuery(
      long afterNumber,
      long afterHit,
      String namespace,
      Set<EventKind> kinds,
      double hitRate,
      int limit) {
    this(afterNumber, afterHit, namespace, kinds, hitRate, limit, 0);
  }

  /** The same query at a later position. */
  public EventQuery after(long number, long hit) {
    return new EventQuery(number, hit, namespace, kinds, hitRate, limit, kept);
  }

  boolean startsWithBacklog() {
    return afterNumber == NEWEST && kept > 0;
  }

  boolean wants(Event event) {
    return kinds.contains(event.getKind())
        && (namespace.isEmpty() || namespace.equals(event.getNamespace()));
  }

  boolean wantsThresholds() {
    return !Collections.disjoint(kinds, ThresholdEvents.KINDS);
  }

  boolean wantsOthers() {
    return kinds.stream()
        .anyMatch(kind ->
            !ThresholdEvents.KINDS.contains(kind) && kind != EventKind.EVENT_KIND_HIT_RECORDED);
  }
}
