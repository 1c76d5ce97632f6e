package org.tallyring.shardserver.admission;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.IdentifiedRow;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.dryrun.DryRun;
import org.tallyring.shardserver.engine.time.JournalTime;

/**
 * Rejects rows whose event id was used for another increment. A duplicate is not a conflict; it is
 * detected when applied.
 *
 * <p>A batch is checked against both the in-flight ids, which the engine lacks, and the engine. The
 * engine's ids may expire before the batch is applied, but never earlier than at its acceptance
 * time.
 */
final class EventIdCheck implements Check {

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
  private static final class InFlight {
    final long payload;
    int rows;

    InFlight(long payload) {
      this.payload = payload;
    }
  }

  private final Map<Event, InFlight> inFlight = new HashMap<>();
  private final IdentityHashMap<Candidate, List<Event>> batches = new IdentityHashMap<>();
  private final DryRun dryRun;

  EventIdCheck(DryRun dryRun) {
    this.dryRun = dryRun;
  }

  /** Reserves all event ids of a batch, or none if a row conflicts. */
  @Override
  public @Nullable Verdict check(Candidate batch) {
    List<IdentifiedRow> rows = IdentifiedRow.of(batch.columns);
    if (rows.isEmpty()) {
      return null;
    }
    AcceptedBatch accepted = batch.accepted();
    long uid = accepted.getNamespaceUid();
    List<RowViolation> conflicts = new ArrayList<>();
    List<Event> admitted = new ArrayList<>(rows.size());
    for (IdentifiedRow row : rows) {
      Event event = new Event(uid, row);
      InFlight known = inFlight.get(event);
      boolean conflicting =
          known == null
              ? dryRun.conflicts(
                  uid, row, JournalTime.confirmedMillisOf(accepted), batch.prefetch.lookup())
              : known.payload != row.payload();
      if (conflicting) {
        conflicts.add(conflict(row.row()));
      } else {
        inFlight.computeIfAbsent(event, absent -> new InFlight(row.payload())).rows++;
        admitted.add(event);
      }
    }
    if (conflicts.isEmpty()) {
      batches.put(batch, admitted);
      return null;
    }
    admitted.forEach(this::release);
    return batch.reject(BatchViolation.of(conflicts));
  }

  @Override
  public void withdrawn(Candidate batch) {
    release(batch);
  }

  @Override
  public void applied(Candidate batch) {
    release(batch);
  }

  private void release(Candidate batch) {
    List<Event> admitted = batches.isEmpty() ? null : batches.remove(batch);
    if (admitted != null) {
      admitted.forEach(this::release);
    }
  }

  private void release(Event event) {
    inFlight.computeIfPresent(event, (same, known) -> --known.rows == 0 ? null : known);
  }

  private static RowViolation conflict(int row) {
    String field = "rows[" + row + "].event_id";
    return new RowViolation(
        row,
        ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT,
        field,
        field
            + ": already used with another metric, delta or event time."
            + " Use a new id, or resend the same increment. To count one event in several metrics, use amounts");
  }
}
