package org.tallyring.shardserver.event;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.WatchRangeEventsRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.namespace.NameChecks;

/**
 * Selects the events that a watcher receives.
 *
 * @param namespace empty for all namespaces
 * @param kinds never empty
 * @param hitRate the fraction of increments that are sampled as hits, 0 to 1
 * @param kept how many of each range's most recent retained events a new watcher receives first
 */
public record EventFilter(String namespace, Set<EventKind> kinds, double hitRate, int kept) {

  /** The maximum number of events per message. */
  private static final int MAX_EVENTS_PER_MESSAGE = 256;

  private static final int MAX_KEPT = 1_000;

  /**
   * Builds a filter from the fields of a request.
   *
   * @param kinds empty for all
   * @throws io.grpc.StatusRuntimeException if a field is invalid
   */
  public static EventFilter of(String namespace, List<EventKind> kinds, double hitRate, int kept) {
    if (!namespace.isEmpty()) {
      NameChecks.check("namespace", namespace);
    }
    for (EventKind kind : kinds) {
      if (kind == EventKind.EVENT_KIND_UNSPECIFIED || kind == EventKind.UNRECOGNIZED) {
        throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_PARAMETER, "kinds", kind, "an EventKind");
      }
    }
    // Negated, so that NaN is rejected too.
    if (!(hitRate >= 0 && hitRate <= 1)) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, "hit_sample_rate", hitRate, "0..1");
    }
    if (kept < 0 || kept > MAX_KEPT) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "kept",
          Integer.toUnsignedString(kept),
          "0.." + MAX_KEPT);
    }
    Set<EventKind> wanted =
        EnumSet.complementOf(EnumSet.of(EventKind.EVENT_KIND_UNSPECIFIED, EventKind.UNRECOGNIZED));
    if (!kinds.isEmpty()) {
      wanted.retainAll(kinds);
    }
    return new EventFilter(
        namespace, wanted, wanted.contains(EventKind.EVENT_KIND_HIT_RECORDED) ? hitRate : 0, kept);
  }

  /** Reads the filter of {@link #toRequest}. */
  public static EventFilter of(WatchRangeEventsRequest request) {
    return of(
        request.getNamespace(),
        request.getKindsList(),
        request.getHitSampleRate(),
        request.getKept());
  }

  WatchRangeEventsRequest.Builder toRequest() {
    return WatchRangeEventsRequest.newBuilder()
        .setNamespace(namespace)
        .addAllKinds(kinds)
        .setHitSampleRate(hitRate)
        .setKept(kept);
  }

  /** The query for a range's events after the given number. Sampled hits start from now. */
  EventQuery after(long number) {
    return new EventQuery(
        number, EventQuery.NEWEST, namespace, kinds, hitRate, MAX_EVENTS_PER_MESSAGE, kept);
  }
}
