package org.tallyring.mapping;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A validated event and its location in the input. The arrays must not be modified.
 *
 * @param file the name of the input, as the user gave it
 * @param line the 1-based line number, or the offset of a message
 * @param span the row's last line; {@link LineSpan#NONE} if rows are not lines of text
 * @param key valid under the key rules
 * @param user valid under the key rules, or empty for none
 * @param amounts at least one
 * @param timeMillis the event time in epoch milliseconds; null if the input has none
 * @param eventId null for none
 * @param labels the label values, by name
 */
@SuppressWarnings("ArrayRecordComponent") // Rows are passed on, never compared.
public record InputRow(
    String file,
    long line,
    LineSpan span,
    byte[] key,
    byte[] user,
    List<Amount> amounts,
    double sampleWeight,
    @Nullable Long timeMillis,
    byte @Nullable [] eventId,
    Map<String, String> labels) {

  /**
   * A delta or a value.
   *
   * @param number has the scale of the metric, if its definition is known
   * @param isValue whether the metric is known to keep values
   * @param isMapped false if the row has no number for the metric, and so counts 1
   */
  public record Amount(String metric, BigDecimal number, boolean isValue, boolean isMapped) {

    /** The number in minor units, if the definition of the metric is known. */
    public long minorUnits() {
      return number.scale() == 0
          ? number.longValue()
          : number.scaleByPowerOfTen(number.scale()).longValue();
    }
  }

  /** The same row with an event time. */
  public InputRow at(long millis) {
    return new InputRow(
        file, line, span, key, user, amounts, sampleWeight, millis, eventId, labels);
  }

  /** The minor units of the first amount. */
  public long delta() {
    return amounts.get(0).minorUnits();
  }

  /** The location as {@code file:line}, for messages. */
  public String where() {
    return file + ":" + line;
  }
}
