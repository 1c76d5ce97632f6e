package org.tallyring.client.recording;

import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.ErrorReason;

/**
 * A validated increment. The arrays are shared, and must not be modified.
 *
 * @param user {@link #NO_USER} for none
 * @param delta in minor units; ignored if {@code decimalDelta} is set
 * @param decimalDelta the delta in major units, until the metric's scale is known
 * @param time the event time in milliseconds since 1970-01-01T00:00:00Z, or {@link #UNTIMED}
 * @param eventId null for none
 * @param kind the meaning of {@code delta} and {@code decimalDelta}
 * @param weight the sample weight, by which {@code delta} is not multiplied yet
 * @param conversion identifies the definition that the row relies on; 0 for none
 * @param next the next amount of the same event, which has no event id; null for none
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
    Labels labels,
    Kind kind,
    @Nullable RowQuota quota,
    double weight,
    int conversion,
    @Nullable Row next) {

  /** The meaning of a row's number. */
  public enum Kind {
    DELTA,
    VALUE,
    /** A value of a {@code max} metric, which a higher or equal one supersedes. */
    MAX_VALUE,
    /** A value of a {@code min} metric, which a lower or equal one supersedes. */
    MIN_VALUE,
    /** A delta or a value, until the metric's strategy is known. */
    AMOUNT,
    /** Its amounts are 0, so the row is not sent. */
    SKIPPED;

    boolean isValue() {
      return this == VALUE || this == MAX_VALUE || this == MIN_VALUE;
    }
  }

  /** Sentinel for a missing event time. It is outside the valid years. */
  public static final long UNTIMED = Long.MIN_VALUE;

  /** Sentinel for a missing user. */
  public static final byte[] NO_USER = {};

  /** The estimated overhead in a batch: the fixed-size columns and spare array capacity. */
  private static final int OVERHEAD_BYTES = 32;

  /** Creates a single delta. */
  public Row(
      String metric,
      byte[] key,
      byte[] user,
      long delta,
      @Nullable BigDecimal decimalDelta,
      long time,
      byte @Nullable [] eventId,
      Labels labels) {
    this(
        metric,
        key,
        user,
        delta,
        decimalDelta,
        time,
        eventId,
        labels,
        Kind.DELTA,
        null,
        1,
        0,
        null);
  }

  /** Creates an increment of 1 without further fields. */
  public static Row of(String metric, byte[] key) {
    return new Row(metric, key, NO_USER, 1, null, UNTIMED, null, Labels.NONE);
  }

  /** Returns a copy with a delta in minor units. */
  public Row withDelta(long minorUnits) {
    return with(minorUnits, null, kind, quota, conversion, next);
  }

  Row withKind(Kind other, int relied) {
    return with(delta, decimalDelta, other, quota, conversion == 0 ? relied : conversion, next);
  }

  /** Returns a copy with a quota. */
  public Row withQuota(RowQuota limit) {
    return with(delta, decimalDelta, kind, limit, conversion, next);
  }

  /** Returns a copy whose amounts are all negated. They must be in minor units. */
  public Row negated() {
    return with(-delta, null, kind, quota, conversion, next == null ? null : next.negated());
  }

  private Row with(
      long units,
      @Nullable BigDecimal decimal,
      Kind as,
      @Nullable RowQuota limit,
      int relied,
      @Nullable Row rest) {
    return new Row(
        metric, key, user, units, decimal, time, eventId, labels, as, limit, weight, relied, rest);
  }

  /** Rejects an invalid weight, or one whose product with the delta cannot be counted. */
  public void checkWeight() {
    boolean valid = Sampling.isWeight(weight);
    if (!valid || Sampling.weighted(delta, weight).isEmpty()) {
      throw TallyringException.definite(
          ErrorReason.ERROR_REASON_BAD_DELTA,
          "sample_weight: "
              + weight
              + " (expected: "
              + (valid ? Sampling.PRODUCT_RULE : Sampling.WEIGHT_RULE)
              + ")");
    }
  }

  /** The number that the row adds to its count. */
  public long weightedDelta() {
    return weight == 1 ? delta : Sampling.weighted(delta, weight).orElseThrow();
  }

  /** Whether the row can be sent without the definition of its metric. */
  public boolean isResolved() {
    return decimalDelta == null
        && kind != Kind.AMOUNT
        && (quota == null || quota.decimals().isEmpty());
  }

  /** The estimated size in a batch. */
  int bytes() {
    return key.length
        + user.length
        + (eventId == null ? 0 : eventId.length)
        + labels.bytes()
        + OVERHEAD_BYTES
        + (next == null ? 0 : next.bytes());
  }

  /** Rebuilds the increment, for a failure report. */
  public Increment toIncrement() {
    boolean single = next == null && kind != Kind.AMOUNT;
    Increment.Builder increment =
        (single ? Increment.builder(metric, key) : Increment.forKey(key))
            .user(user)
            .sampleWeight(weight);
    for (Row amount = this; amount != null; amount = amount.next) {
      amount.addTo(increment, single);
      amount.labels.toMap().forEach(increment::label);
    }
    if (time != UNTIMED) {
      increment.eventTimeMillis(time);
    }
    if (eventId != null) {
      increment.eventId(eventId);
    }
    return increment.build();
  }

  private void addTo(Increment.Builder increment, boolean single) {
    if (!single) {
      var _ =
          decimalDelta == null
              ? increment.amount(metric, delta)
              : increment.amount(metric, decimalDelta);
    } else if (kind.isValue()) {
      var _ = decimalDelta == null ? increment.value(delta) : increment.value(decimalDelta);
    } else {
      var _ = decimalDelta == null ? increment.delta(delta) : increment.delta(decimalDelta);
    }
  }
}
