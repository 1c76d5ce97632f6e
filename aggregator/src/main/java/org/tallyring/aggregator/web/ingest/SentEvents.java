package org.tallyring.aggregator.web.ingest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.rpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.topology.name.EventIdRules;

/**
 * The increments of a request. A malformed event is replaced by an increment that no shard accepts,
 * so that the shard still reports the other invalid ones.
 *
 * @param indexes for each increment, the zero-based index of its object in the request
 * @param malformed the errors of the malformed events, by the index of their increment
 * @param objects the number of objects in the request
 * @param requestId the field {@code request_id} of a single event; null if there is none
 */
record SentEvents(
    List<Increment> increments,
    List<Integer> indexes,
    SortedMap<Integer, Status> malformed,
    int objects,
    @Nullable JsonNode requestId) {

  private static final Increment MALFORMED = Increment.newBuilder().setDelta(0).build();

  /** The number of objects that have no increment. */
  int ignored() {
    BitSet used = new BitSet(objects);
    indexes.forEach(used::set);
    return objects - used.cardinality();
  }

  /** The same events, whose ids differ from those of any other scope. Ranges store the result. */
  SentEvents withIdsWithin(String scope) {
    List<Increment> scoped = new ArrayList<>(increments);
    for (int row = 0; row < scoped.size(); row++) {
      ByteString id = scoped.get(row).getEventId();
      if (!id.isEmpty()) {
        byte[] within = EventIdRules.within(scope, EventIdRules.format(id.toByteArray()));
        scoped.set(
            row, scoped.get(row).toBuilder().setEventId(ByteString.copyFrom(within)).build());
      } else if (!malformed.containsKey(row)) {
        throw Parameters.bad("event_id_scope", "needs events with an event_id");
      }
    }
    return new SentEvents(scoped, indexes, malformed, objects, requestId);
  }

  static final class Builder {
    private final List<Increment> increments = new ArrayList<>();
    private final List<Integer> indexes = new ArrayList<>();
    private final SortedMap<Integer, Status> malformed = new TreeMap<>();

    /** Adds an increment, or the error that parsing it throws. */
    void add(int index, Supplier<Increment> parser) {
      if (increments.size() == EventsBody.MAX_EVENTS) {
        throw EventsDocument.bad(
            ErrorReason.ERROR_REASON_BAD_SIZE,
            "events",
            "more than "
                + EventsBody.MAX_EVENTS
                + " with their line items (expected: fewer per request)");
      }
      try {
        increments.add(parser.get());
      } catch (StatusRuntimeException invalid) {
        malformed.put(increments.size(), Errors.toProto(invalid));
        increments.add(MALFORMED);
      }
      indexes.add(index);
    }

    /** Removes the increments of the latest object, if it has this index. */
    void removeObject(int index) {
      for (int last = indexes.size() - 1; last >= 0 && indexes.get(last) == index; last--) {
        indexes.remove(last);
        increments.remove(last);
        malformed.remove(last);
      }
    }

    SentEvents build(int objects, @Nullable JsonNode requestId) {
      return new SentEvents(increments, indexes, malformed, objects, requestId);
    }
  }
}
