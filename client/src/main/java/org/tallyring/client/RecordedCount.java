package org.tallyring.client;

import java.math.BigDecimal;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ErrorReason;

/**
 * An acknowledged increment, and its key's all-time count right after it.
 *
 * @param count in minor units. For a {@code max}, {@code min} or {@code last} metric it is the kept
 *     value. For a duplicate event id it is the count when the duplicate arrived
 * @param scale the metric's scale; -1 if the call was in minor units and its lookup failed
 */
public record RecordedCount(RecordResult result, long count, int scale) {

  /** Creates a count with scale 0. */
  public RecordedCount(RecordResult result, long count) {
    this(result, count, 0);
  }

  /**
   * The count in major units, as in REST.
   *
   * @throws TallyringException if the scale is unknown (NOT_READY)
   */
  public BigDecimal decimalCount() {
    return decimal(count, scale);
  }

  /** Ignores the scale, which the shorter constructor cannot set. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof RecordedCount that && result == that.result && count == that.count;
  }

  @Override
  public int hashCode() {
    return Objects.hash(result, count);
  }

  static BigDecimal decimal(long minorUnits, int scale) {
    Arguments.reject(
        ErrorReason.ERROR_REASON_NOT_READY,
        scale < 0 ? "no server returned the metric's scale. Use the count in minor units" : null);
    return BigDecimal.valueOf(minorUnits, scale);
  }
}
