package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecoveredOrigins;
import org.tallyring.proto.v1.SourcePart;

/**
 * Decodes a {@link RecordBatch} into reusable arrays, avoiding the lists that the generated class
 * allocates per column and batch. Values and lengths are untrusted until {@link BatchValidator} has
 * accepted the batch.
 *
 * <p>Retains at most about 70 KiB between batches, or twice that with labels. Not thread-safe.
 */
public final class BatchColumns {

  /** The maximum number of increments in one row. */
  static final int MAX_REPEATS = 1_000_000;

  static final int INITIAL_ROWS = 64;

  /** The column capacity retained between batches. Typical batches are smaller. */
  static final int MAX_RETAINED_ROWS = 1024;

  private static final int MAX_RETAINED_BYTES = 32 << 10;

  final IntColumn keyLengths = new IntColumn();
  final IntColumn metricIndexes = new IntColumn();
  final LongColumn deltas = new LongColumn();
  final LongColumn timeOffsetsMillis = new LongColumn();
  public final IntColumn eventIdLengths = new IntColumn();
  final IntColumn userLengths = new IntColumn();

  /**
   * The number of increments in each row. A producer combines identical increments of a hot key
   * into one row, which updates the counts once but still counts as that many hits.
   */
  public final IntColumn repeats = new IntColumn();

  final Slice keys = new Slice();
  final Slice users = new Slice();
  final Slice eventIds = new Slice();

  /** The serialized message, which the slices point into. */
  public byte[] bytes = {};

  final IntColumn sourceIndexes = new IntColumn();
  final LongColumn positionOffsets = new LongColumn();

  final IntColumn positionOrdinals = new IntColumn();
  final IntColumn conversions = new IntColumn();
  final LongColumn values = new LongColumn();

  /** The bits of each row's sample weight. */
  final LongColumn sampleWeights = new LongColumn();

  /** For each row, a 1-based index into {@link #quotas}, or 0 for none. */
  final IntColumn quotaIndexes = new IntColumn();

  final List<Quota> quotas = new ArrayList<>();

  /** The rows whose number was in {@link #values}. Decoding moves it to {@link #deltas}. */
  private final BitSet fromValues = new BitSet();

  /** The rows that had 0 repeats. Decoding replaces that with 1. */
  private final BitSet joined = new BitSet();

  boolean returnsCounts;
  boolean blind;
  @Nullable RecoveredOrigins recovered;

  final LabelColumn labelColumn = new LabelColumn();

  /** For each row without its own key, the row whose key it shares; see {@link #keyRow}. */
  final IntColumn keyRows = new IntColumn();

  /** The offset of each row's own key. Computed on first use. */
  private final IntColumn keyStarts = new IntColumn();

  /** For each row, the row that holds its key. Empty if no keys are shared. */
  private final IntColumn keyOwners = new IntColumn();

  private final BatchParser parser = new BatchParser(this);

  final List<String> metrics = new ArrayList<>();
  final List<SourcePart> sourceParts = new ArrayList<>();

  String namespace = "";
  int rangeId;
  long sequence;
  long requestFingerprint;
  ByteString requestContext = ByteString.EMPTY;
  boolean hasBaseTime;
  long baseTimeMillis;

  /**
   * Replaces the contents with a decoded batch.
   *
   * @param batch a serialized {@link RecordBatch}
   * @throws InvalidProtocolBufferException if it is malformed; the contents are then undefined
   */
  public void read(ByteString batch) throws InvalidProtocolBufferException {
    clear();
    if (bytes.length < batch.size()) {
      bytes = new byte[batch.size()];
    }
    batch.copyTo(bytes, 0);
    parser.parse(batch.size());
    if (!keyRows.isEmpty()) {
      findKeyOwners();
    }
    for (int row = 0; row < values.size() && values.size() == deltas.size(); row++) {
      if (delta(row) == 0) {
        fromValues.set(row);
        deltas.set(row, values.get(row, 0));
      }
    }
    for (int row = 0; row < repeats.size(); row++) {
      if (repeats.get(row) == 0) {
        joined.set(row);
        repeats.set(row, 1);
      }
    }
  }

  /** Null unless the rows are recovered from an archive. */
  public @Nullable RecoveredOrigins recovered() {
    return recovered;
  }

  /** Skips the field {@code recovered}, as the shards of storage formats before 8 did. */
  public void ignoreRecovered() {
    recovered = null;
  }

  /** Resolves shared keys. A row with an invalid reference keeps its own empty key. */
  private void findKeyOwners() {
    int rows = keyLengths.size();
    int[] lengths = keyLengths.values();
    int[] shared = keyRows.values();
    int[] owners = keyOwners.resize(rows);
    int next = 0;
    for (int row = 0; row < rows; row++) {
      boolean isShared = lengths[row] == 0 && next < keyRows.size();
      int owner = isShared ? shared[next++] : row;
      boolean isValid = owner >= 0 && owner < row && lengths[owner] > 0;
      owners[row] = isValid ? owner : row;
    }
  }

  private void clear() {
    namespace = "";
    rangeId = 0;
    sequence = 0;
    requestFingerprint = 0;
    requestContext = ByteString.EMPTY;
    metrics.clear();
    hasBaseTime = false;
    baseTimeMillis = 0;
    keyLengths.clear();
    metricIndexes.clear();
    deltas.clear();
    timeOffsetsMillis.clear();
    eventIdLengths.clear();
    userLengths.clear();
    repeats.clear();
    sourceParts.clear();
    sourceIndexes.clear();
    positionOffsets.clear();
    positionOrdinals.clear();
    conversions.clear();
    values.clear();
    sampleWeights.clear();
    quotaIndexes.clear();
    quotas.clear();
    fromValues.clear();
    joined.clear();
    returnsCounts = false;
    blind = false;
    recovered = null;
    labelColumn.clear();
    keyRows.clear();
    keyStarts.clear();
    keyOwners.clear();
    keys.clear();
    users.clear();
    eventIds.clear();
    if (bytes.length > MAX_RETAINED_BYTES) {
      bytes = new byte[0];
    }
  }

  public int rows() {
    return keyLengths.size();
  }

  /** The row that holds this row's key: an earlier row, or the row itself. */
  int keyRow(int row) {
    return keyOwners.get(row, row);
  }

  /** The offset of a row's key in {@link #bytes}. */
  public int keyStart(int row) {
    if (keyStarts.isEmpty()) {
      keyStarts.setToPrefixSums(keyLengths, keys.start());
    }
    return keyStarts.get(keyRow(row));
  }

  public int keyLength(int row) {
    return keyLengths.get(keyRow(row));
  }

  public String namespace() {
    return namespace;
  }

  int rangeId() {
    return rangeId;
  }

  public long sequence() {
    return sequence;
  }

  /** See {@code RecordBatch.request_fingerprint}. */
  public long requestFingerprint() {
    return requestFingerprint;
  }

  public ByteString requestContext() {
    return requestContext;
  }

  public int metricCount() {
    return metrics.size();
  }

  public String metric(int index) {
    return metrics.get(index);
  }

  public int metricIndex(int row) {
    return metricIndexes.get(row, 0);
  }

  /** The delta of each increment in a row, or its value. */
  long delta(int row) {
    return deltas.get(row, 1);
  }

  /** A row's delta multiplied by its repeats. */
  public long amount(int row) {
    return delta(row) * repeats.get(row, 1);
  }

  public boolean hasSampleWeights() {
    return !sampleWeights.isEmpty();
  }

  double sampleWeight(int row) {
    return hasSampleWeights() ? Double.longBitsToDouble(sampleWeights.get(row, 0)) : 1;
  }

  /** The variance that a row adds to its count; negative if it undoes a row. */
  public double variance(int row) {
    double variance = Sampling.varianceOf(delta(row), sampleWeight(row));
    return PositionColumn.isUndo(this, row) ? -variance : variance;
  }

  /** Whether a row has a value instead of a delta. */
  public boolean hasValue(int row) {
    return fromValues.get(row) && quotaIndexes.get(row, 0) == 0;
  }

  /** Whether a row's number came in the column {@code values}. */
  boolean isFromValues(int row) {
    return fromValues.get(row);
  }

  public boolean hasValues() {
    return !fromValues.isEmpty();
  }

  /** A row's quota; null if it has none. */
  public @Nullable Quota quota(int row) {
    int index = quotaIndexes.get(row, 0);
    return index == 0 ? null : quotas.get(index - 1);
  }

  public boolean hasQuotas() {
    return !quotaIndexes.isEmpty();
  }

  /** Whether the response has {@code RowResults}. */
  public boolean hasResults() {
    return returnsCounts || hasQuotas();
  }

  /** Whether a row is a further amount of the previous row's event. */
  public boolean isJoined(int row) {
    return joined.get(row);
  }

  /** The length of a row's event id in bytes; 0 if it has none. */
  int eventIdLength(int row) {
    return eventIdLengths.get(row, 0);
  }

  /** The length of a row's user in bytes; 0 if it has none. */
  int userLength(int row) {
    return userLengths.get(row, 0);
  }

  /** The source parts that the rows were read from; empty if they have no positions. */
  public List<SourcePart> sourceParts() {
    return sourceParts;
  }

  /** A row's index into {@link #sourceParts}. */
  int sourceIndex(int row) {
    return sourceIndexes.get(row, 0);
  }

  /** The number of a row's labels in {@link #receivedLabels}. */
  public int labels(int row) {
    return labelColumn.labels(row);
  }

  /** The label sets of this and recent batches; null if none had labels. */
  public @Nullable ReceivedLabels receivedLabels() {
    return labelColumn.receivedLabels();
  }

  /** Whether the batch carries event times. Otherwise the acceptance time is the base time. */
  boolean hasBaseTime() {
    return hasBaseTime;
  }

  /** The origin of the time offsets: the batch's base time, or else the acceptance time. */
  long baseTimeMillis(long acceptedAtMillis) {
    return hasBaseTime ? baseTimeMillis : acceptedAtMillis;
  }

  /**
   * The origin of the time offsets: the batch's base time, or else the acceptance time minus the
   * batch's age.
   */
  public long baseTimeMillis(AcceptedBatch accepted) {
    // An increment that waited must not pass the quota of an earlier window.
    long ageMillis = hasQuotas() ? 0 : Integer.toUnsignedLong(accepted.getAgeMillis());
    return baseTimeMillis(accepted.getAcceptedAtMillis() - ageMillis);
  }

  /** As above, for one row. The rows of a batch with quotas can differ in age. */
  public long baseTimeMillis(AcceptedBatch accepted, int row) {
    return accepted.getAgesPlainRows() && quota(row) == null
        ? baseTimeMillis(
            accepted.getAcceptedAtMillis() - Integer.toUnsignedLong(accepted.getAgeMillis()))
        : baseTimeMillis(accepted);
  }

  /** A row's event time minus the base time. */
  public long timeOffsetMillis(int row) {
    return timeOffsetsMillis.get(row, 0);
  }

  /** The highest event time in the batch. */
  public long highestTimeMillis(AcceptedBatch accepted) {
    if (timeOffsetsMillis.isEmpty()) {
      return baseTimeMillis(accepted);
    }
    long highest = Long.MIN_VALUE;
    for (int row = 0; row < timeOffsetsMillis.size(); row++) {
      highest = Math.max(highest, timeOffsetMillis(row));
    }
    return baseTimeMillis(accepted) + highest;
  }

  /** The number of increments in a valid batch, including repeats. */
  public long increments() {
    return repeats.isEmpty() ? rows() : repeats.sum();
  }

  /** The saturated sum of the absolute amounts of a valid batch. Values add to nothing. */
  public long absoluteSum() {
    if (deltas.isEmpty()) {
      return increments();
    }
    long sum = 0;
    for (int row = 0; row < deltas.size(); row++) {
      sum = hasValue(row) ? sum : AbsoluteSum.add(sum, AbsoluteSum.of(amount(row)));
    }
    return sum;
  }

  /**
   * Copies the keys of the given rows of a valid batch.
   *
   * @param rows in ascending order
   */
  public List<ByteString> keys(int[] rows) {
    return Arrays.stream(rows).mapToObj(this::key).toList();
  }

  /** Copies the key of a row. */
  public ByteString key(int row) {
    return copy(keyStart(row), keyLength(row));
  }

  ByteString copy(int start, int size) {
    return ByteString.copyFrom(bytes, start, size);
  }
}
