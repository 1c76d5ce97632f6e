package org.tallyring.client.recording;

import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;

/**
 * A validated increment. The arrays are shared, and must not be modified.
 *
 * @param user {@link #NO_USER} for none
 * @param delta in minor units; ignored if {@code decimalDelta} is set
 * @param decimalDelta the delta in major units, until the metric's scale is known
 * @param time the event time in milliseconds since 1970-01-01T00:00:00Z, or {@link #UNTIMED}
 * @param eventId null for none
 */
@SuppressWarnings("ArrayRecordComponent") // Rows are never compared, and copies would be slow.
public record Row(
    String metric,
    byte[] key,
    byte[] user,
    long delta,
    @Nullable BigDecimal decimalDelta,
    long time,
    byte @Nullable [] eventId,
    Labels labels) {

  /** Sentinel for a missing event time. It is outside the valid years. */
  public static final long UNTIMED = Long.MIN_VALUE;

  /** Sentinel for a missing user. */
  public static final byte[] NO_USER = {};

  /** The estimated overhead in a batch: the fixed-size columns and spare array capacity. */
  private static final int OVERHEAD_BYTES = 32;

  /** Creates an increment of 1 without further fields. */
  public static Row of(String metric, byte[] key) {
    return new Row(metric, key, NO_USER, 1, null, UNTIMED, null, Labels.NONE);
  }

  /** Returns a copy with a delta in minor units. */
  public Row withDelta(long minorUnits) {
    return new Row(metric, key, user, minorUnits, null, time, eventId, labels);
  }

  /** The estimated size in a batch. */
  int bytes() {
    return key.length
        + user.length
        + (eventId == null ? 0 : eventId.length)
        + labels.bytes()
        + OVERHEAD_BYTES;
  }

  Increment toIncrement() {
    Increment.Builder increment = Increment.builder(metric, key).user(user).delta(delta);
    if (decimalDelta != null) {
      increment.delta(decimalDelta);
    }
    if (time != UNTIMED) {
      increment.eventTimeMillis(time);
    }
    if (eventId != null) {
      increment.eventId(eventId);
    }
    labels.toMap().forEach(increment::label);
    return increment.build();
  }
}
