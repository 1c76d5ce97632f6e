package org.tallyring.shardserver.engine.deduplication;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.tallyring.proto.v1.RowResults;

/**
 * Packs the results of a session's batches. Snapshots store the bytes, so the encoding must not
 * change.
 *
 * <p>The low two bits of the first varint are the form. A list continues with the sequence, length
 * and {@link RowResults} of each batch. The other forms hold a single row, typically in 3 bytes
 * instead of 14: the first varint also has the decision and the count, and a second one has the
 * reset time, relative to the batch. A third one has the retry time, relative to the reset.
 */
public final class RetainedResults {

  private static final int LIST = 0;
  private static final int NO_RESET = 1;
  private static final int RESET_IN_MINUTES = 2;
  private static final int RESET_IN_MILLIS = 3;
  private static final int FORM_MASK = 3;
  private static final int REJECTED = 4;
  private static final int COUNT_SHIFT = 3;
  private static final int MAX_ROW_BYTES = 32;
  private static final long MINUTE_MILLIS = 60_000;

  private RetainedResults() {}

  /** Returns a session's serialized results by sequence, in a new map. */
  public static NavigableMap<Long, ByteString> unpack(Session session) {
    NavigableMap<Long, ByteString> results = new TreeMap<>();
    if (session.results().isEmpty()) {
      return results;
    }
    ByteBuffer in = session.results().asReadOnlyByteBuffer().slice();
    long first = Varints.get(in);
    if (first != LIST) {
      RowResults.Builder row = RowResults.newBuilder().addCounts(first >>> COUNT_SHIFT);
      if ((first & FORM_MASK) != NO_RESET) {
        long unit = (first & FORM_MASK) == RESET_IN_MINUTES ? MINUTE_MILLIS : 1;
        row.addResetTimesMillis((session.appliedAtMillis() / unit + Varints.get(in)) * unit);
      }
      if ((first & REJECTED) != 0) {
        row.addRejectedRows(0);
      }
      if (in.hasRemaining()) {
        long untilReset = row.getResetTimesMillis(0) - session.appliedAtMillis();
        row.addDecisionsBuilder().setRetryAfterMillis(untilReset - Varints.get(in));
      }
      results.put(session.sequence(), row.build().toByteString());
    }
    while (in.hasRemaining()) {
      long sequence = Varints.get(in);
      int end = (int) Varints.get(in) + in.position();
      results.put(sequence, session.results().substring(in.position(), end));
      in.position(end);
    }
    return results;
  }

  /** Returns the session with these results instead of its own. */
  static Session pack(Session session, NavigableMap<Long, ByteString> results) {
    ByteString packed = results.isEmpty() ? ByteString.EMPTY : varints(LIST);
    for (var batch : results.entrySet()) {
      ByteString rows = batch.getValue();
      packed = packed.concat(varints(batch.getKey(), rows.size())).concat(rows);
    }
    ByteString last = results.get(session.sequence());
    if (results.size() == 1 && last != null && last.size() <= MAX_ROW_BYTES) {
      Session row = session.withResults(packFirstRow(parse(last), session.appliedAtMillis()));
      if (row.results().size() < packed.size() && unpack(row).equals(results)) {
        return row;
      }
    }
    return session.withResults(packed);
  }

  private static ByteString packFirstRow(RowResults rows, long appliedAtMillis) {
    long count = rows.getCountsCount() == 0 ? 0 : rows.getCounts(0);
    long first = count << COUNT_SHIFT | (rows.getRejectedRowsCount() == 0 ? 0 : REJECTED);
    if (rows.getResetTimesMillisCount() == 0) {
      return varints(first | NO_RESET);
    }
    long reset = rows.getResetTimesMillis(0);
    ByteString row =
        reset % MINUTE_MILLIS == 0
            ? varints(
                first | RESET_IN_MINUTES, reset / MINUTE_MILLIS - appliedAtMillis / MINUTE_MILLIS)
            : varints(first | RESET_IN_MILLIS, reset - appliedAtMillis);
    return rows.getDecisionsCount() == 0
        ? row
        : row.concat(varints(reset - appliedAtMillis - rows.getDecisions(0).getRetryAfterMillis()));
  }

  private static ByteString varints(long... values) {
    ByteBuffer out = ByteBuffer.allocate(values.length * Varints.MAX_BYTES);
    for (long value : values) {
      Varints.put(out, value);
    }
    return ByteString.copyFrom(out.flip());
  }

  static RowResults parse(ByteString serialized) {
    try {
      return RowResults.parseFrom(serialized);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("the retained results of a batch cannot be read", e);
    }
  }
}
