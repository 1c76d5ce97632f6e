package org.tallyring.client.recording;

import java.math.BigDecimal;
import java.util.List;
import java.util.OptionalLong;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.LimitedDelta;
import org.tallyring.proto.v1.Quota;

/**
 * The limits of a row.
 *
 * @param decimals the maximum of each limit in major units, until the metric's scale is known;
 *     otherwise empty
 */
public record RowQuota(List<Quota> limits, List<BigDecimal> decimals) {

  RowQuota inMinorUnits(int scale) {
    Quota[] scaled = limits.toArray(Quota[]::new);
    for (int i = 0; i < decimals.size(); i++) {
      OptionalLong maximum = Decimals.minorUnits(decimals.get(i).toString(), scale);
      if (maximum.isEmpty()) {
        throw TallyringException.definite(
            ErrorReason.ERROR_REASON_BAD_QUOTA,
            "maximum: " + decimals.get(i) + " (expected: " + Decimals.rule(scale) + ")");
      }
      scaled[i] = scaled[i].toBuilder().setMaximum(maximum.getAsLong()).build();
    }
    return new RowQuota(List.of(scaled), List.of());
  }

  /**
   * The form of a unary request, with a delta of 0. Its maximums are in major units if there are
   * decimals.
   */
  public LimitedDelta toRead() {
    LimitedDelta.Builder read =
        LimitedDelta.newBuilder().setDelta(Amount.newBuilder().setInteger(0));
    for (int i = 0; i < limits.size(); i++) {
      Quota limit = limits.get(i);
      read.addLimitsBuilder()
          .setMaximum(
              decimals.isEmpty()
                  ? Amount.newBuilder().setInteger(limit.getMaximum()).build()
                  : Decimals.amount(decimals.get(i)))
          .setPer(limit.getPer())
          .setLastMillis(limit.getLastMillis())
          .setStartDate(limit.getStartDate())
          .setEndDate(limit.getEndDate());
    }
    return read.build();
  }

  /** A single limit is not nested, which spares each allowed row a {@code QuotaDecision}. */
  Quota toProto() {
    return limits.size() == 1 ? limits.get(0) : Quota.newBuilder().addAllLimits(limits).build();
  }
}
