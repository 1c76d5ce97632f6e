package org.tallyring.shardserver.engine.batch;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.time.EpochUnits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.name.EventIdRules;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.WindowLevel;

/**
 * Validates a batch before it enters the journal. Checks that depend on state are part of
 * admission. Every later version must be able to apply a valid batch, because applying it does not
 * validate again.
 *
 * <p>Input is untrusted: any sum may overflow. Reusable, not thread-safe.
 */
public final class BatchValidator {

  public static final int MAX_ROWS = 100_000;

  /** A range retains the results of recent batches, so those are smaller. */
  static final int MAX_ROWS_WITH_RESULTS = 10_000;

  public static final int SESSION_ID_BYTES = 16;

  /**
   * Limits event times ahead of the shard's clock, so that clock skew cannot push the watermark
   * far.
   */
  public static final long MAX_AHEAD_MILLIS = 5 * 60_000;

  private final RangeTable table;

  /**
   * The definition behind {@link #hash} and {@link #metrics}. Consecutive batches usually share it.
   */
  private NamespaceDefinition cachedDefinition = NamespaceDefinition.getDefaultInstance();

  private KeyHash hash = new KeyHash("");
  private Map<String, MetricDefinition> metrics = Map.of();

  /** Label names by metric, for metrics that have labels. */
  private Map<String, List<String>> labels = Map.of();

  /** By metric, the label set numbers in {@link #checkedLabels} that have passed validation. */
  private final Map<String, BitSet> validLabels = new HashMap<>();

  private @Nullable ReceivedLabels checkedLabels;

  public BatchValidator(RangeTable table) {
    this.table = table;
  }

  /**
   * Returns the batch's violation, or null if it is valid.
   *
   * @param batch untrusted bytes of a {@link org.tallyring.proto.v1.RecordBatch}
   * @param columns receives the decoded batch
   * @param nowMillis the shard's clock, which must also become the acceptance time
   */
  public @Nullable BatchViolation validate(
      ByteString batch, BatchColumns columns, NamespaceDefinition namespace, long nowMillis) {
    try {
      columns.read(batch);
    } catch (InvalidProtocolBufferException malformed) {
      return ColumnShapes.badBatch(
          "batch", batch.size() + " bytes", "a RecordBatch; " + malformed.getMessage());
    }
    BatchViolation structural = structuralViolation(columns, namespace);
    if (structural != null) {
      return structural;
    }
    List<RowViolation> rows = rowViolations(columns, namespace, nowMillis);
    for (RowViolation row : rows) {
      // A source would skip a rejected row for good, although a new reader can count it.
      if (!columns.sourceParts().isEmpty()
          && isRedefined(columns, columns.metricIndex(row.row()))) {
        return BatchViolation.of(row.reason(), "conversions", row.message());
      }
    }
    return rows.isEmpty() ? null : BatchViolation.of(rows);
  }

  /**
   * Returns the violation of a session id and sequence, or null if they are valid. An empty id
   * means no session, and the sequence is ignored. Sequences of 2^63 or more are rejected, so that
   * signed comparison works.
   */
  public static @Nullable BatchViolation validateSession(ByteString sessionId, long sequence) {
    if (sessionId.isEmpty()) {
      return null;
    }
    if (sessionId.size() != SESSION_ID_BYTES) {
      return badSession("session_id", sessionId.size() + " bytes", SESSION_ID_BYTES + " bytes");
    }
    return sequence >= 1
        ? null
        : badSession("sequence", Long.toUnsignedString(sequence), "1.." + Long.MAX_VALUE);
  }

  private static BatchViolation badSession(String field, String value, String rule) {
    return BatchViolation.of(
        ErrorReason.ERROR_REASON_BAD_SESSION,
        field,
        field + ": " + value + " (expected: " + rule + ")");
  }

  private @Nullable BatchViolation structuralViolation(
      BatchColumns columns, NamespaceDefinition namespace) {
    if (!columns.namespace().equals(namespace.getName())) {
      return BatchViolation.of(
          ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND,
          "namespace",
          "namespace: " + columns.namespace() + " (expected: " + namespace.getName() + ")");
    }
    if (columns.rangeId() < 0 || columns.rangeId() >= table.rangeCount()) {
      return BatchViolation.of(
          ErrorReason.ERROR_REASON_RANGE_NOT_FOUND,
          "range_id",
          "range_id: "
              + Integer.toUnsignedString(columns.rangeId())
              + " (expected: 0.."
              + (table.rangeCount() - 1)
              + ")");
    }
    BatchViolation denied = BlindRules.violation(columns);
    return denied == null ? ColumnShapes.violation(columns) : denied;
  }

  private List<RowViolation> rowViolations(
      BatchColumns columns, NamespaceDefinition namespace, long nowMillis) {
    cacheDefinition(namespace);
    @Nullable MetricDefinition[] batchMetrics = metrics(columns);
    BitSet[] valid = validLabels(columns);
    List<RowViolation> violations = new ArrayList<>();
    int start = columns.keys.start();
    int userStart = columns.users.start();
    for (int row = 0; row < columns.rows(); row++) {
      int userLength = columns.userLength(row);
      int index = columns.metricIndex(row);
      MetricDefinition metric = batchMetrics[index];
      RowViolation violation =
          metric == null
              ? unknownMetric(row, columns, index)
              : keyViolation(columns, start, row, violations);
      if (violation == null && metric != null) {
        violation = AmountRules.violation(columns, row, metric, namespace, nowMillis);
      }
      if (violation == null && metric != null) {
        violation = BlindRules.violation(columns, row, metric);
      }
      if (violation == null && metric != null) {
        violation = userViolation(columns.bytes, userStart, userLength, row, metric);
      }
      if (violation == null) {
        violation = timeViolation(columns, row, nowMillis);
      }
      if (violation == null) {
        violation = eventIdViolation(columns, row);
      }
      if (violation == null && valid.length > 0 && !valid[index].get(columns.labels(row))) {
        violation = labelViolation(columns, row, valid[index]);
      }
      if (violation != null) {
        violations.add(violation);
      }
      start += columns.keyLengths.get(row);
      userStart += userLength;
    }
    return violations;
  }

  private void cacheDefinition(NamespaceDefinition namespace) {
    if (cachedDefinition.equals(namespace)) {
      return;
    }
    cachedDefinition = namespace;
    hash = new KeyHash(namespace.getName());
    metrics = new HashMap<>();
    labels = new HashMap<>();
    validLabels.clear();
    for (MetricDefinition metric : namespace.getMetricsList()) {
      metrics.put(metric.getName(), metric);
      if (metric.getLabelsCount() > 0) {
        labels.put(metric.getName(), metric.getLabelsList());
      }
    }
  }

  /** The definition of each of the batch's metrics, or null if it is unknown or redefined. */
  private @Nullable MetricDefinition[] metrics(BatchColumns columns) {
    @Nullable MetricDefinition[] found = new MetricDefinition[columns.metricCount()];
    for (int i = 0; i < found.length; i++) {
      found[i] = isRedefined(columns, i) ? null : metrics.get(columns.metric(i));
    }
    return found;
  }

  /** Whether the producer converted the amounts of a metric by another definition of it. */
  private boolean isRedefined(BatchColumns columns, int index) {
    MetricDefinition metric = metrics.get(columns.metric(index));
    int assumed = index < columns.conversions.size() ? columns.conversions.get(index) : 0;
    return metric != null && assumed != 0 && assumed != Decimals.conversion(metric);
  }

  /**
   * For each of the batch's metrics, the label sets known to be valid. Empty if no row has labels.
   */
  private BitSet[] validLabels(BatchColumns columns) {
    if (columns.labelColumn.labelSets() == 0) {
      return new BitSet[0];
    }
    if (checkedLabels != columns.receivedLabels()) {
      checkedLabels = columns.receivedLabels();
      validLabels.clear();
    }
    BitSet[] valid = new BitSet[columns.metricCount()];
    for (int i = 0; i < valid.length; i++) {
      String metric = columns.metric(i);
      valid[i] =
          labels.containsKey(metric)
              ? validLabels.computeIfAbsent(metric, none -> new BitSet())
              : new BitSet();
    }
    return valid;
  }

  private RowViolation unknownMetric(int row, BatchColumns columns, int index) {
    String metric = columns.metric(index);
    return violation(
        row,
        ErrorReason.ERROR_REASON_METRIC_NOT_FOUND,
        "metric",
        isRedefined(columns, index)
            ? "metric "
                + metric
                + " now has another scale, rounding or strategy. Record the amount again, or restart its import"
            : "metric: " + metric + " (expected: a metric of the namespace)");
  }

  /**
   * Validates a row's key.
   *
   * @param ownStart the offset of the row's own key, if it has one
   * @param earlier the violations of earlier rows. If there are none, a shared key is already
   *     validated
   */
  private @Nullable RowViolation keyViolation(
      BatchColumns columns, int ownStart, int row, List<RowViolation> earlier) {
    boolean isShared = columns.keyRow(row) != row;
    if (isShared && earlier.isEmpty()) {
      return null;
    }
    int start = isShared ? columns.keyStart(row) : ownStart;
    int length = columns.keyLength(row);
    String badKey = KeyRules.violation(columns.bytes, start, length);
    if (badKey != null) {
      return violation(row, ErrorReason.ERROR_REASON_BAD_KEY, "key", badKey);
    }
    int range = table.rangeOf(hash.hash(columns.bytes, start, length));
    return range == columns.rangeId()
        ? null
        : violation(
            row,
            ErrorReason.ERROR_REASON_KEY_NOT_IN_RANGE,
            "key",
            "key: in range " + range + " (expected: a key in range " + columns.rangeId() + ")");
  }

  private static @Nullable RowViolation userViolation(
      byte[] users, int start, int length, int row, MetricDefinition metric) {
    if (length > 0) {
      String badUser = KeyRules.violation("user", users, start, length);
      return badUser == null
          ? null
          : violation(row, ErrorReason.ERROR_REASON_BAD_USER, "user", badUser);
    }
    return metric.hasDistinct()
        ? violation(
            row,
            ErrorReason.ERROR_REASON_USER_REQUIRED,
            "user",
            "user: none (expected: a user id, because the metric counts distinct users)")
        : null;
  }

  private static @Nullable RowViolation timeViolation(
      BatchColumns columns, int row, long nowMillis) {
    long base = columns.baseTimeMillis(nowMillis);
    long offset = columns.timeOffsetMillis(row);
    long time = base + offset;
    boolean overflows = ((base ^ time) & (offset ^ time)) < 0;
    // A recovery restores what an archive has, even if it would be rejected today.
    if (!overflows && EpochUnits.isZeroTime(time) && columns.recovered == null) {
      return violation(
          row,
          ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
          "event_time_millis",
          "event_time_millis: " + time + " " + EpochUnits.ZERO_TIME);
    }
    if (!overflows
        && time >= WindowLevel.MIN_TIME_MILLIS
        && time < WindowLevel.MAX_TIME_MILLIS
        && (time <= nowMillis + MAX_AHEAD_MILLIS || columns.recovered != null)) {
      return null;
    }
    String unit = overflows ? null : EpochUnits.mistaken(time);
    return violation(
        row,
        ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
        "event_time_millis",
        "event_time_millis: "
            + (overflows ? base + " + " + offset : String.valueOf(time))
            + (unit == null ? "" : " " + unit)
            + " (expected: from the year 1 to 5 minutes after the shard's clock, "
            + nowMillis
            + ")");
  }

  private static @Nullable RowViolation eventIdViolation(BatchColumns columns, int row) {
    int length = columns.eventIdLength(row);
    String badId = length == 0 ? null : EventIdRules.violation(length);
    return badId == null
        ? null
        : violation(row, ErrorReason.ERROR_REASON_BAD_EVENT_ID, "event_id", badId);
  }

  /**
   * Validates a row's labels.
   *
   * @param valid receives the number of the label set if it is valid
   */
  private @Nullable RowViolation labelViolation(BatchColumns columns, int row, BitSet valid) {
    List<String> allowedNames =
        labels.getOrDefault(columns.metric(columns.metricIndex(row)), List.of());
    for (Map.Entry<String, String> label : columns.labelColumn.labelValues(row).entrySet()) {
      String field = "labels." + label.getKey();
      String bad =
          allowedNames.contains(label.getKey())
              ? LabelRules.violation(field, label.getValue())
              : field
                  + ": unknown label (expected: "
                  + (allowedNames.isEmpty()
                      ? "no labels, because the metric has none"
                      : String.join(", ", allowedNames))
                  + ")";
      if (bad != null) {
        return violation(row, ErrorReason.ERROR_REASON_BAD_LABEL, field, bad);
      }
    }
    valid.set(columns.labels(row));
    return null;
  }

  static RowViolation violation(int row, ErrorReason reason, String field, String message) {
    return new RowViolation(row, reason, "rows[" + row + "]." + field, message);
  }
}
