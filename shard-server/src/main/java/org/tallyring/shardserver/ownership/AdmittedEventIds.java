package org.tallyring.shardserver.ownership;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.IdentifiedRow;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;

/**
 * Tracks the event ids of admitted but unapplied batches, to detect conflicts between concurrent
 * increments. A duplicate is not a conflict; it is detected when applied.
 *
 * <p>A batch is checked against both the in-flight ids, which the engine lacks, and the engine. The
 * engine's ids may expire before the batch is applied, but never earlier than at its acceptance
 * time. Not thread-safe.
 */
final class AdmittedEventIds {

  private record Event(long namespaceUid, ByteString key, EventId id, int hash) {

    Event(long namespaceUid, IdentifiedRow row) {
      this(namespaceUid, row.key(), row.id(), 31 * row.id().hashCode() + row.key().hashCode());
    }

    // Computed once: by the time a batch is released, its keys have left the CPU's caches.
    @Override
    public int hashCode() {
      return hash;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Event event
          && namespaceUid == event.namespaceUid
          && id.equals(event.id)
          && key.equals(event.key);
    }
  }

  /** The payload and the number of in-flight rows of one event id. */
  private static final class Admission {
    final long payload;
    int rows;

    Admission(long payload) {
      this.payload = payload;
    }
  }

  private final Map<Event, Admission> admissions = new HashMap<>();
  private final IdentityHashMap<AcceptedBatch, List<Event>> batches = new IdentityHashMap<>();
  private final BatchColumns columns = new BatchColumns();

  /**
   * Admits all event ids of a batch, or none if a row conflicts.
   *
   * @return the rows that conflict with the engine, an in-flight batch or an earlier row
   */
  List<RowViolation> admit(
      RangeEngine engine, AcceptedBatch accepted, @Nullable EventIdLookup lookup) {
    List<IdentifiedRow> rows = rows(accepted);
    if (rows.isEmpty()) {
      return List.of();
    }
    long uid = accepted.getNamespaceUid();
    List<RowViolation> conflicts = new ArrayList<>();
    List<Event> admitted = new ArrayList<>(rows.size());
    for (IdentifiedRow row : rows) {
      Event event = new Event(uid, row);
      Admission admission = admissions.get(event);
      boolean contradicts =
          admission == null
              ? engine.contradicts(uid, row, accepted.getAcceptedAtMillis(), lookup)
              : admission.payload != row.payload();
      if (contradicts) {
        conflicts.add(conflict(row.row()));
      } else {
        admissions.computeIfAbsent(event, absent -> new Admission(row.payload())).rows++;
        admitted.add(event);
      }
    }
    if (conflicts.isEmpty()) {
      batches.put(accepted, admitted);
    } else {
      admitted.forEach(this::release);
    }
    return conflicts;
  }

  /** Releases the ids of a batch that is no longer in flight. */
  void release(AcceptedBatch accepted) {
    List<Event> admitted = batches.remove(accepted);
    if (admitted != null) {
      admitted.forEach(this::release);
    }
  }

  private List<IdentifiedRow> rows(AcceptedBatch accepted) {
    try {
      columns.read(accepted.getBatch());
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException("a malformed batch was accepted", malformed);
    }
    return IdentifiedRow.of(columns);
  }

  void clear() {
    admissions.clear();
    batches.clear();
  }

  private void release(Event event) {
    admissions.computeIfPresent(
        event, (same, admission) -> --admission.rows == 0 ? null : admission);
  }

  private static RowViolation conflict(int row) {
    String field = "rows[" + row + "].event_id";
    return new RowViolation(
        row,
        ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT,
        field,
        field
            + ": already used with another metric, delta or event time."
            + " Use a new id, or resend the same increment");
  }
}
