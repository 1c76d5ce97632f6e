package org.tallyring.client.fake;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.SourcePart;

/**
 * The state of one range: the last sequence number of each session, the last position of each
 * source part, and the applied rows in order.
 */
public final class FakeLedger {

  /** The result of the sequence check. */
  enum Verdict {
    APPLIED,
    DUPLICATE,
    GAP,
    EXPIRED
  }

  /** A row as applied; {@code time} is null if it had none. */
  public record Row(String metric, String key, long delta, @Nullable Long time) {}

  private final Map<ByteString, Long> sessions = new HashMap<>();
  private final Set<ByteString> ended = new HashSet<>();
  private final Map<ByteString, Long> firstAckedAt = new HashMap<>();
  private final List<Row> rows = new ArrayList<>();
  private final Map<Event, Row> events = new HashMap<>();

  private final Map<Part, Long> positions = new HashMap<>();

  private record Event(String key, ByteString id) {}

  private record Part(String source, String part) {}

  /** The verdict of {@link #apply}, without applying anything. */
  Verdict check(ByteString session, long sequence) {
    Long last = sessions.get(session);
    if (last == null) {
      Verdict ofFirst = ended.contains(session) ? Verdict.DUPLICATE : Verdict.APPLIED;
      return sequence == 1 ? ofFirst : Verdict.EXPIRED;
    }
    if (sequence <= last) {
      return Verdict.DUPLICATE;
    }
    return sequence == last + 1 ? Verdict.APPLIED : Verdict.GAP;
  }

  /** Applies the batch if it is the next of its session. */
  Verdict apply(ByteString session, RecordBatch batch) {
    Verdict verdict = check(session, batch.getSequence());
    if (verdict == Verdict.APPLIED) {
      sessions.put(session, batch.getSequence());
      List<Row> decoded = rows(batch);
      List<@Nullable Event> ids = events(batch, decoded);
      List<Integer> counted = rowsOfKnownPositions(batch);
      for (int i = 0; i < decoded.size(); i++) {
        Event event = ids.get(i);
        if (counted.contains(i)) {
          continue;
        }
        if (batch.getSourcePartsCount() > 0) {
          positions.put(part(batch, i), position(batch, i));
        }
        if (event == null || events.put(event, decoded.get(i)) == null) {
          int repeats = batch.getRepeatsCount() == 0 ? 1 : batch.getRepeats(i);
          rows.addAll(Collections.nCopies(repeats, decoded.get(i)));
        }
      }
    }
    return verdict;
  }

  /**
   * The rows that are duplicates by source position, or by an event id that is known or occurs
   * earlier in the batch.
   */
  List<Integer> duplicateRows(RecordBatch batch) {
    return batch.getSourcePartsCount() > 0
        ? rowsOfKnownPositions(batch)
        : rowsOfKnownEvents(batch, false);
  }

  /** The rows at or below the last applied position of their part. */
  private List<Integer> rowsOfKnownPositions(RecordBatch batch) {
    List<Integer> found = new ArrayList<>();
    for (int i = 0; i < batch.getPositionOffsetsCount(); i++) {
      if (position(batch, i) <= positions.getOrDefault(part(batch, i), -1L)) {
        found.add(i);
      }
    }
    return found;
  }

  private static SourcePart sourcePart(RecordBatch batch, int row) {
    return batch.getSourceParts(
        batch.getSourceIndexesCount() == 0 ? 0 : batch.getSourceIndexes(row));
  }

  private static Part part(RecordBatch batch, int row) {
    SourcePart part = sourcePart(batch, row);
    return new Part(part.getSource(), part.getPart());
  }

  private static long position(RecordBatch batch, int row) {
    return sourcePart(batch, row).getBasePosition() + batch.getPositionOffsets(row);
  }

  /** The last applied position of each part of a source. */
  Map<String, Long> positions(String source) {
    Map<String, Long> found = new HashMap<>();
    positions.forEach((part, position) -> {
      if (part.source.equals(source)) {
        found.put(part.part, position);
      }
    });
    return found;
  }

  /** The rows that reuse an event id with different content. */
  List<Integer> conflicts(RecordBatch batch) {
    return rowsOfKnownEvents(batch, true);
  }

  private List<Integer> rowsOfKnownEvents(RecordBatch batch, boolean onlyConflicts) {
    Map<Event, Row> known = new HashMap<>(events);
    List<Row> decoded = rows(batch);
    List<@Nullable Event> ids = events(batch, decoded);
    List<Integer> found = new ArrayList<>();
    for (int i = 0; i < decoded.size(); i++) {
      Event event = ids.get(i);
      Row first = event == null ? null : known.putIfAbsent(event, decoded.get(i));
      if (first != null && !(onlyConflicts && first.equals(decoded.get(i)))) {
        found.add(i);
      }
    }
    return found;
  }

  private static List<@Nullable Event> events(RecordBatch batch, List<Row> rows) {
    List<@Nullable Event> events = new ArrayList<>();
    int offset = 0;
    for (int i = 0; i < rows.size(); i++) {
      int length = batch.getEventIdLengthsCount() == 0 ? 0 : batch.getEventIdLengths(i);
      events.add(
          length == 0
              ? null
              : new Event(
                  rows.get(i).key(), batch.getEventIds().substring(offset, offset + length)));
      offset += length;
    }
    return events;
  }

  /** Copies the rows and event ids to the ledgers of their keys. */
  void copyTo(Function<String, FakeLedger> byKey) {
    rows.forEach(row -> byKey.apply(row.key).rows.add(row));
    events.forEach((event, row) -> byKey.apply(event.key).events.put(event, row));
  }

  /** Makes each session expect its last batch again, as an older copy of the range would. */
  public void rewindSessions() {
    sessions.replaceAll((session, last) -> last - 1);
  }

  /** Becomes a copy from before the first session and source position. */
  public void rollBack() {
    sessions.clear();
    positions.clear();
  }

  boolean lacksCountedPosition(SourcePart part) {
    long stored = positions.getOrDefault(new Part(part.getSource(), part.getPart()), -1L);
    return part.getCountedPositionsMap().values().stream().anyMatch(counted -> counted > stored);
  }

  /**
   * Expires all sessions, but lets no retry of a first batch reopen one, which would look like a
   * restore. A client abandons that retry long before a real session expires.
   */
  public void endAllSessions() {
    ended.addAll(sessions.keySet());
    forgetAllSessions();
  }

  /** Expires all sessions. */
  public void forgetAllSessions() {
    sessions.clear();
  }

  /** Notes when the first batch of a session was acknowledged to its client. */
  void firstAcked(ByteString session, long nanoTime) {
    firstAckedAt.putIfAbsent(session, nanoTime);
  }

  /**
   * Expires sessions, as a range does after 1 idle hour. A session is kept while its first batch
   * may still be retried, because that would look like a new session; in a real range, the hour
   * rules this out. A retry may arrive until {@code maxDelay} after the acknowledgement.
   */
  public void forgetSessions(long nanoTime, Duration maxDelay) {
    sessions
        .keySet()
        .removeIf(session -> {
          Long ackedAt = firstAckedAt.get(session);
          return ackedAt != null && nanoTime - ackedAt > maxDelay.toNanos();
        });
  }

  /** The applied rows, in order. */
  public List<Row> rows() {
    return List.copyOf(rows);
  }

  /** The number of live sessions. */
  public int sessions() {
    return sessions.size();
  }

  /** Decodes the rows of a batch, ignoring their repeat counts. */
  public static List<Row> rows(RecordBatch batch) {
    List<Row> rows = new ArrayList<>();
    int offset = 0;
    for (int i = 0; i < batch.getKeyLengthsCount(); i++) {
      int length = batch.getKeyLengths(i);
      Row row =
          new Row(
              batch.getMetrics(batch.getMetricIndexesCount() == 0 ? 0 : batch.getMetricIndexes(i)),
              batch.getKeys().substring(offset, offset + length).toStringUtf8(),
              batch.getDeltasCount() == 0 ? 1 : batch.getDeltas(i),
              batch.hasBaseTimeMillis()
                  ? Long.valueOf(
                      batch.getBaseTimeMillis()
                          + (batch.getTimeOffsetsMillisCount() == 0
                              ? 0
                              : batch.getTimeOffsetsMillis(i)))
                  : null);
      rows.add(row);
      offset += length;
    }
    return rows;
  }
}
