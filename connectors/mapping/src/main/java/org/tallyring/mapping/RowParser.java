package org.tallyring.mapping;

import com.google.common.primitives.Bytes;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.time.TimeFormat;
import org.tallyring.proto.time.EpochUnits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.name.EventIdRules;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;

/**
 * Converts the strings of a reader to events: validates keys, parses times, amounts and event ids,
 * and resolves metric names. It rejects invalid rows here, where the line number is known, so that
 * the cluster rarely has to. Not thread-safe.
 */
public final class RowParser implements RowHandler {

  private static final byte[] NO_USER = {};

  /** Receives the outcomes of rows. */
  public interface Sink {

    /** Receives a valid row, and returns false to stop. */
    boolean accept(InputRow row);

    /** Receives an invalid row. */
    void reject(long line, ErrorReason reason, String message);
  }

  /** Ends the parsing of a row. */
  private static final class InvalidRow extends Exception {
    private final ErrorReason reason;

    InvalidRow(ErrorReason reason, @Nullable String message) {
      super(message, null, false, false);
      this.reason = reason;
    }
  }

  private final String file;
  private final Supplier<LineSpan> span;
  private final @Nullable TimeFormat timeFormat;
  private final AmountParser amounts;
  private final TextNormalizer normalizer;
  private final Sink sink;

  private Map<String, String> state = new HashMap<>();
  private boolean stopped;
  private long leftOut;

  /**
   * Creates a parser.
   *
   * @param file the name of the input, for messages
   * @param span locates the current line
   * @param timeFormat null if the rows have no times
   * @param normalizer normalizes keys, users, labels and metric names
   */
  public RowParser(
      String file,
      Supplier<LineSpan> span,
      @Nullable TimeFormat timeFormat,
      AmountParser amounts,
      TextNormalizer normalizer,
      Sink sink) {
    this.file = file;
    this.span = span;
    this.timeFormat = timeFormat;
    this.amounts = amounts;
    this.normalizer = normalizer;
    this.sink = sink;
  }

  /** The number of valid lines with nothing to count. */
  public long leftOut() {
    return leftOut;
  }

  /** Whether the sink has stopped accepting rows. */
  public boolean stopped() {
    return stopped;
  }

  /** Continues from the state of earlier input. */
  public void resume(Map<String, String> earlier) {
    state = earlier;
  }

  @Override
  public Map<String, String> state() {
    return state;
  }

  @Override
  public void row(RawRow row) {
    try {
      byte[] keyBytes = text(ErrorReason.ERROR_REASON_BAD_KEY, "key", normalizer.ofKey(row));
      String userText = row.user() == null ? "" : normalizer.of(row.user());
      byte[] userBytes =
          userText.isEmpty() ? NO_USER : text(ErrorReason.ERROR_REASON_BAD_USER, "user", userText);
      Long timeMillis = time(row.time());
      List<InputRow.Amount> parsed = amounts(row.amounts());
      if (parsed.isEmpty()) {
        leftOut(row.line());
      } else {
        stopped |=
            !sink.accept(
                new InputRow(
                    file,
                    row.line(),
                    span.get(),
                    keyBytes,
                    userBytes,
                    parsed,
                    weight(row.amounts()),
                    timeMillis,
                    eventId(row.eventId(), parsed),
                    labels(row.labels())));
      }
    } catch (InvalidRow invalid) {
      sink.reject(row.line(), invalid.reason, String.valueOf(invalid.getMessage()));
    }
  }

  private static byte[] text(ErrorReason reason, String field, String text) throws InvalidRow {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    // Encoding turns an unpaired surrogate into a question mark, which would be another key.
    if (text.length() != bytes.length || Bytes.contains(bytes, (byte) '?')) {
      require(
          reason,
          text.equals(new String(bytes, StandardCharsets.UTF_8))
              ? null
              : field + ": " + text + " (expected: a valid Unicode string)");
    }
    require(reason, KeyRules.violation(field, bytes, 0, bytes.length));
    return bytes;
  }

  private @Nullable Long time(@Nullable String time) throws InvalidRow {
    try {
      if (timeFormat == null
          || time == null
          || (time.isBlank() && amounts.columns().isTimeOptional())) {
        return null;
      }
      long millis = timeFormat.millis(time);
      if (EpochUnits.isZeroTime(millis)) {
        throw new DateTimeException("time: " + time + " " + EpochUnits.ZERO_TIME);
      }
      return millis;
    } catch (DateTimeException e) {
      throw new InvalidRow(ErrorReason.ERROR_REASON_BAD_EVENT_TIME, e.getMessage());
    }
  }

  private List<InputRow.Amount> amounts(RawRow.Amounts cells) throws InvalidRow {
    String metric = cells.metric();
    MetricNames.Resolution resolved = amounts.metric(metric == null ? null : normalizer.of(metric));
    require(ErrorReason.ERROR_REASON_BAD_NAME, resolved.violation());
    try {
      return amounts.parse(resolved.metric(), cells);
    } catch (IllegalArgumentException e) {
      throw new InvalidRow(ErrorReason.ERROR_REASON_BAD_DELTA, e.getMessage());
    }
  }

  private double weight(RawRow.Amounts cells) throws InvalidRow {
    try {
      return amounts.weight(cells);
    } catch (IllegalArgumentException e) {
      throw new InvalidRow(ErrorReason.ERROR_REASON_BAD_DELTA, e.getMessage());
    }
  }

  private byte @Nullable [] eventId(@Nullable String text, List<InputRow.Amount> parsed)
      throws InvalidRow {
    if (text != null && text.startsWith(ChangeEvents.DERIVED_ID)) {
      return amounts.scopedId(text, parsed);
    }
    byte[] id = text == null ? null : EventIdRules.parse(text);
    if (text != null && id == null) {
      throw new InvalidRow(
          ErrorReason.ERROR_REASON_BAD_EVENT_ID,
          "event id: " + text + " (expected: " + EventIdRules.TEXT_RULE + ")");
    }
    return id;
  }

  private Map<String, String> labels(Map<String, String> cells) throws InvalidRow {
    if (cells.isEmpty()) {
      return Map.of();
    }
    Map<String, String> labels = new HashMap<>();
    cells.forEach((name, value) -> labels.put(name, normalizer.of(value)));
    for (Map.Entry<String, String> label : labels.entrySet()) {
      require(
          ErrorReason.ERROR_REASON_BAD_LABEL,
          LabelRules.violation("label " + label.getKey(), label.getValue()));
    }
    return labels;
  }

  private static void require(ErrorReason reason, @Nullable String violation) throws InvalidRow {
    if (violation != null) {
      throw new InvalidRow(reason, violation);
    }
  }

  @Override
  public void rejected(long line, String reason) {
    rejected(line, ErrorReason.ERROR_REASON_BAD_PARAMETER, reason);
  }

  @Override
  public void rejected(long line, ErrorReason reason, String message) {
    sink.reject(line, reason, message);
  }

  @Override
  public void leftOut(long line) {
    leftOut++;
  }
}
