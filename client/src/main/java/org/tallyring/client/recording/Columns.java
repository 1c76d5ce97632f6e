package org.tallyring.client.recording;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.RecordBatch;

/**
 * Stores the rows of a batch in growable column arrays, without an allocation per row.
 *
 * <p>As in the wire format, a column with only default values (one metric, deltas of 1) is omitted.
 * Either all rows have an event time or none has, because a message either has one base time or
 * lets the shard assign all times. Identical increments are merged into one row with a repeat
 * count, unless they have an event id or a user. A superseded value is merged too, but only the
 * client counts it. Not thread-safe.
 */
final class Columns {

  /** At least twice the longest event id, so that doubling always makes room for one. */
  private static final int INITIAL_EVENT_ID_BYTES = 256;

  private static final byte[] NO_BYTES = {};
  private static final int[] NO_INTS = {};
  private static final long[] NO_LONGS = {};

  private final boolean timed;
  private final List<String> metrics = new ArrayList<>(1);

  /** The {@link Row#conversion} of each metric; empty while no row has one. */
  private int[] conversions = NO_INTS;

  private final KeyColumn keys;
  private int rows;

  /** Each row's number of increments, minus 1; empty while no row is merged or joined. */
  private int[] repeats = NO_INTS;

  /** The total number of increments in all rows. */
  private int increments;

  private int[] metricIndexes = NO_INTS;
  private long[] deltas = NO_LONGS;
  private long[] times = NO_LONGS;
  private byte[] users = {};
  private int userBytes;
  private int[] userLengths = NO_INTS;
  private byte[] eventIds = NO_BYTES;
  private int eventIdBytes;
  private int[] eventIdLengths = NO_INTS;

  /** Null until a row has a value, a quota or a sample weight. */
  private @Nullable AmountColumn amounts;

  private boolean returnsCounts;

  /** Null until a row has labels. */
  private @Nullable LabelEncoder labels;

  /** The source positions of the rows; null if they are not from a source. */
  private @Nullable SourceColumn locations;

  /** Creates empty columns; {@code timed} is whether the rows will have event times. */
  Columns(boolean timed) {
    this(timed, 0, 0);
  }

  /**
   * Creates empty columns with an initial capacity for rows and key bytes.
   *
   * @param timed whether the rows will have event times
   */
  Columns(boolean timed, int rows, int keyBytes) {
    this.timed = timed;
    keys = new KeyColumn(rows, keyBytes);
  }

  int rows() {
    return rows;
  }

  int increments() {
    return increments;
  }

  /** The number of increments that are merged into a row. */
  int increments(int row) {
    return row < repeats.length ? repeats[row] + 1 : 1;
  }

  /**
   * Whether a row has the same delta as an increment or supersedes its value, and has no event id,
   * user or other amount.
   */
  boolean covers(int row, Row other) {
    boolean amountFits =
        switch (other.kind()) {
          case MAX_VALUE -> delta(row) >= other.delta();
          case MIN_VALUE -> delta(row) <= other.delta();
          default -> delta(row) == other.delta();
        };
    return amountFits
        && kind(row) == other.kind()
        && other.weight() == 1
        && weight(row) == 1
        && (row >= eventIdLengths.length || eventIdLengths[row] == 0)
        && userLength(row) == 0
        && !isJoined(row)
        && !isJoined(row + 1)
        && time(row) == other.time()
        && metric(row).equals(other.metric())
        && (other.conversion() == 0 || other.conversion() == conversion(other.metric()))
        && keys.has(row, other.key());
  }

  /**
   * Merges one more increment into a row that {@link #covers} it.
   *
   * @return the row's new number of increments
   */
  int repeat(int row) {
    if (repeats.length < rows) {
      repeats = Arrays.copyOf(repeats, keys.capacity());
    }
    increments++;
    return ++repeats[row] + 1;
  }

  /** The bytes of keys and users. */
  int rowBytes() {
    return keys.bytes() + userBytes;
  }

  /** Whether a row has this key and stores it itself, instead of sharing it. */
  boolean ownsKey(int row, byte[] key) {
    return keys.owns(row, key);
  }

  boolean isTimed() {
    return timed;
  }

  /**
   * Adds a row.
   *
   * @param time {@link Row#UNTIMED} if and only if the rows have no event times
   * @param eventId null for none
   */
  void append(
      String metric,
      byte[] key,
      int offset,
      int length,
      long delta,
      long time,
      byte @Nullable [] eventId) {
    keys.append(key, offset, length);
    appendRest(metric, delta, time, eventId);
  }

  /**
   * Adds a row that shares the key of an earlier row.
   *
   * @param keyRow the row that {@linkplain #ownsKey owns} the key
   */
  void appendWithSharedKey(
      int keyRow, String metric, long delta, long time, byte @Nullable [] eventId) {
    keys.appendShared(keyRow);
    appendRest(metric, delta, time, eventId);
  }

  private void appendRest(String metric, long delta, long time, byte @Nullable [] eventId) {
    appendMetric(metric);
    appendDelta(delta);
    if (timed) {
      times = grown(times);
      times[rows] = time;
    }
    if (eventId != null || eventIdLengths.length > 0) {
      appendEventId(eventId == null ? NO_BYTES : eventId);
    }
    increments++;
    rows++;
  }

  /** Sets the user, labels, kind, quota and conversion of the last row. */
  void complete(Row row) {
    if (row.conversion() != 0 && conversion(row.metric()) == 0) {
      conversions = Arrays.copyOf(conversions, metrics.size());
      conversions[metrics.indexOf(row.metric())] = row.conversion();
    }
    setUser(row.user(), 0, row.user().length);
    setLabels(row.labels());
    if (row.kind() != Row.Kind.DELTA || row.quota() != null || row.weight() != 1) {
      amounts = amounts == null ? new AmountColumn() : amounts;
      amounts.set(rows - 1, row.kind(), row.quota(), row.weight());
    }
  }

  /** Whether an amount of the row relies on another definition of its metric than the batch. */
  boolean conflictsWith(Row row) {
    int known = row.conversion() == 0 ? 0 : conversion(row.metric());
    return (known != 0 && known != row.conversion())
        || (row.next() != null && conflictsWith(row.next()));
  }

  private int conversion(String metric) {
    int index = metrics.indexOf(metric);
    return index >= 0 && index < conversions.length ? conversions[index] : 0;
  }

  /** Makes the last row a further amount of the previous row's increment. */
  void join() {
    if (repeats.length < rows) {
      repeats = Arrays.copyOf(repeats, keys.capacity());
    }
    repeats[rows - 1] = -1;
    increments--;
  }

  boolean isJoined(int row) {
    return row < rows && increments(row) == 0;
  }

  void returnCounts() {
    returnsCounts = true;
  }

  boolean hasQuotas() {
    return amounts != null && amounts.hasQuotas();
  }

  @Nullable RowQuota quota(int row) {
    return amounts == null ? null : amounts.quota(row);
  }

  boolean hasUntimedValues() {
    return !timed && amounts != null && amounts.hasValues();
  }

  /** Sets the user of the last row. A length of 0 means none. */
  void setUser(byte[] user, int offset, int length) {
    if (length == 0) {
      return;
    }
    if (userLengths.length < rows) {
      userLengths = Arrays.copyOf(userLengths, keys.capacity());
    }
    if (userBytes + length > users.length) {
      users = Arrays.copyOf(users, Math.max(users.length * 2, userBytes + length));
    }
    System.arraycopy(user, offset, users, userBytes, length);
    userBytes += length;
    userLengths[rows - 1] = length;
  }

  /** Sets the labels of the last row. */
  void setLabels(Labels labelSet) {
    LabelEncoder column = labels;
    if (column == null && !labelSet.isEmpty()) {
      column = new LabelEncoder();
      labels = column;
    }
    if (column != null) {
      column.set(rows - 1, labelSet);
    }
  }

  boolean hasLabels(int row, Labels labelSet) {
    return labels(row).equals(labelSet);
  }

  private Labels labels(int row) {
    return labels == null ? Labels.NONE : labels.get(row);
  }

  /** Sets the source position of the last row. A recorder sets it for all rows or for none. */
  void setLocation(SourceLocation location) {
    SourceColumn column = locations;
    if (column == null) {
      column = new SourceColumn();
      locations = column;
    }
    column.set(rows - 1, location);
  }

  /** Reports the last source position of each part and metric as acknowledged. */
  void acknowledgeTo(CountedPositions counted) {
    BitSet seen = new BitSet();
    for (int row = rows - 1; locations != null && row >= 0; row--) {
      int pair = locations.partIndex(row) * metrics.size() + metrics.indexOf(metric(row));
      if (!seen.get(pair)) {
        seen.set(pair);
        counted.acknowledged(locations.get(row), metric(row));
      }
    }
  }

  boolean hasSourcePositions() {
    return locations != null;
  }

  /** Whether a row from this location can be appended: positions must increase within a part. */
  boolean canAppend(@Nullable SourceLocation location) {
    return locations == null || location == null || locations.canAppend(location);
  }

  private void appendMetric(String metric) {
    // A batch has very few metrics, and usually the same string instance as in the previous row.
    int index = metrics.indexOf(metric);
    if (index < 0) {
      index = metrics.size();
      metrics.add(metric);
    }
    if (index > 0 || metricIndexes.length > 0) {
      if (metricIndexes.length <= rows) {
        metricIndexes = Arrays.copyOf(metricIndexes, keys.capacity());
      }
      metricIndexes[rows] = index;
    }
  }

  private void appendDelta(long delta) {
    if (delta == 1 && deltas.length == 0) {
      return;
    }
    if (deltas.length == 0) {
      deltas = new long[keys.capacity()];
      Arrays.fill(deltas, 0, rows, 1);
    }
    deltas = grown(deltas);
    deltas[rows] = delta;
  }

  private void appendEventId(byte[] eventId) {
    if (eventIdLengths.length <= rows) {
      eventIdLengths = Arrays.copyOf(eventIdLengths, keys.capacity());
    }
    if (eventIdBytes + eventId.length > eventIds.length) {
      eventIds = Arrays.copyOf(eventIds, Math.max(eventIds.length * 2, INITIAL_EVENT_ID_BYTES));
    }
    System.arraycopy(eventId, 0, eventIds, eventIdBytes, eventId.length);
    eventIdBytes += eventId.length;
    eventIdLengths[rows] = eventId.length;
  }

  private long[] grown(long[] column) {
    return column.length > rows ? column : Arrays.copyOf(column, keys.capacity());
  }

  /**
   * Serializes the rows as a {@link RecordBatch}.
   *
   * @param ageMillis how long ago the rows without an event time were recorded; 0 to omit it
   */
  ByteString encode(
      String namespace,
      int rangeId,
      long sequence,
      boolean rejectionIsFinal,
      long ageMillis,
      CountedPositions counted) {
    LabelDictionary dictionary = labels != null ? labels.dictionary() : null;
    WireFields.Message keyColumns = keys.encoded();
    return WireFields.encode(batch -> {
      batch.text(RecordBatch.NAMESPACE_FIELD_NUMBER, namespace);
      batch.uint64(RecordBatch.RANGE_ID_FIELD_NUMBER, rangeId);
      batch.uint64(RecordBatch.SEQUENCE_FIELD_NUMBER, sequence);
      batch.uint64(RecordBatch.REJECTION_IS_FINAL_FIELD_NUMBER, rejectionIsFinal ? 1 : 0);
      batch.uint64(RecordBatch.AGE_MILLIS_FIELD_NUMBER, ageMillis);
      batch.uint64(RecordBatch.RETURN_COUNTS_FIELD_NUMBER, returnsCounts ? 1 : 0);
      for (String metric : metrics) {
        batch.element(RecordBatch.METRICS_FIELD_NUMBER, metric);
      }
      keyColumns.writeTo(batch);
      writeTo(batch);
      if (locations != null) {
        locations.writeTo(
            batch, rows, (part, base) -> counted.describe(part, base, rangeId, metrics));
      }
      if (labels != null) {
        writeLabels(batch, labels, dictionary);
      }
    });
  }

  private void writeLabels(
      WireFields batch, LabelEncoder column, @Nullable LabelDictionary dictionary)
      throws IOException {
    if (dictionary == null) {
      column.writeSets(batch);
    } else {
      dictionary.writeTo(batch);
    }
    column.writeSetIndexes(batch, rows);
  }

  private void writeTo(WireFields batch) throws IOException {
    if (metricIndexes.length > 0) {
      batch.uint32s(RecordBatch.METRIC_INDEXES_FIELD_NUMBER, metricIndexes, rows, 0);
    }
    if (conversions.length > 0) {
      batch.uint32s(RecordBatch.CONVERSIONS_FIELD_NUMBER, conversions, metrics.size(), 0);
    }
    if (amounts != null) {
      amounts.writeTo(batch, this::delta, rows);
    } else if (deltas.length > 0) {
      batch.sint64s(RecordBatch.DELTAS_FIELD_NUMBER, deltas, rows, 0);
    }
    if (timed) {
      long base = times[0];
      batch.present(RecordBatch.BASE_TIME_MILLIS_FIELD_NUMBER, base);
      batch.sint64s(RecordBatch.TIME_OFFSETS_MILLIS_FIELD_NUMBER, times, rows, base);
    }
    if (eventIdLengths.length > 0) {
      batch.bytes(RecordBatch.EVENT_IDS_FIELD_NUMBER, eventIds, eventIdBytes);
      batch.uint32s(RecordBatch.EVENT_ID_LENGTHS_FIELD_NUMBER, eventIdLengths, rows, 0);
    }
    if (userBytes > 0) {
      batch.bytes(RecordBatch.USERS_FIELD_NUMBER, users, userBytes);
      batch.uint32s(RecordBatch.USER_LENGTHS_FIELD_NUMBER, userLengths, rows, 0);
    }
    if (repeats.length > 0) {
      int[] sent = repeats;
      if (amounts != null) {
        sent = new int[Math.min(rows, repeats.length)];
        Arrays.setAll(sent, row -> kind(row).isValue() ? Math.min(0, repeats[row]) : repeats[row]);
      }
      batch.uint32s(RecordBatch.REPEATS_FIELD_NUMBER, sent, rows, 1);
    }
  }

  /** The rows of the increments that have an event id. */
  BitSet rowsWithEventId() {
    BitSet found = new BitSet();
    for (int i = 0; i < Math.min(rows, eventIdLengths.length); i++) {
      found.set(i, isJoined(i) ? found.get(i - 1) : eventIdLengths[i] > 0);
    }
    return found;
  }

  /** Returns a copy without the given rows, in the same order. */
  Columns without(BitSet dropped) {
    Columns rest = new Columns(timed);
    rest.returnsCounts = returnsCounts;
    List<Row> all = toRows();
    for (int i = dropped.nextClearBit(0); i < rows; i = dropped.nextClearBit(i + 1)) {
      Row row = all.get(i);
      rest.append(
          row.metric(), row.key(), 0, row.key().length, row.delta(), row.time(), row.eventId());
      rest.complete(row);
      if (locations != null) {
        rest.setLocation(locations.get(i));
      }
      if (isJoined(i)) {
        rest.join();
      }
      for (int repeat = 1; repeat < increments(i); repeat++) {
        rest.repeat(rest.rows - 1);
      }
    }
    return rest;
  }

  /** Rebuilds the rows, each linked to the one that is joined to it. */
  List<Row> toRows() {
    Row[] all = new Row[rows];
    int userEnd = userBytes;
    int idEnd = eventIdBytes;
    for (int i = rows - 1; i >= 0; i--) {
      byte[] user = Arrays.copyOfRange(users, userEnd - userLength(i), userEnd);
      int idLength = i < eventIdLengths.length ? eventIdLengths[i] : 0;
      byte[] eventId = idLength == 0 ? null : Arrays.copyOfRange(eventIds, idEnd - idLength, idEnd);
      all[i] =
          new Row(
              metric(i),
              keys.get(i),
              user,
              delta(i),
              null,
              time(i),
              eventId,
              labels(i),
              kind(i),
              quota(i),
              weight(i),
              conversion(metric(i)),
              isJoined(i + 1) ? all[i + 1] : null);
      userEnd -= user.length;
      idEnd -= idLength;
    }
    return List.of(all);
  }

  private String metric(int row) {
    return metrics.get(metricIndexes.length == 0 ? 0 : metricIndexes[row]);
  }

  private Row.Kind kind(int row) {
    return amounts == null ? Row.Kind.DELTA : amounts.kind(row);
  }

  private double weight(int row) {
    return amounts == null ? 1 : amounts.weight(row);
  }

  private long delta(int row) {
    return deltas.length == 0 ? 1 : deltas[row];
  }

  private int userLength(int row) {
    return row < userLengths.length ? userLengths[row] : 0;
  }

  private long time(int row) {
    return timed ? times[row] : Row.UNTIMED;
  }
}
