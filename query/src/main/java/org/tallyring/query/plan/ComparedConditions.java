package org.tallyring.query.plan;

import io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Condition;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Binds conditions on the compared time, such as {@code compared.sales>0}, to its buckets.
 *
 * <p>A query that has one selects the same keys in both of its scans: each condition reads the same
 * time in both. The compared values are therefore those of the keys in the result.
 */
final class ComparedConditions {

  private ComparedConditions() {}

  /**
   * A scan together with that of its compared time.
   *
   * @param earlier null without a comparison, and if its time has expired
   * @throws io.grpc.StatusRuntimeException WINDOW_NOT_RETAINED if a condition needs an expired time
   */
  static TimedScan bind(TimedScan present, @Nullable TimedScan earlier) {
    if (present.scan().getColumnsList().stream().noneMatch(ScanColumn::hasBaseline)) {
      return present.comparedWith(earlier);
    }
    if (earlier == null) {
      throw Errors.of(
          Status.Code.NOT_FOUND,
          ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED,
          "a condition needs the compared time, which has expired. Query a later time, or whole months");
    }
    Period before = earlier.scan().getPeriod();
    ScanPlan.Builder now = present.scan().toBuilder();
    now.getColumnsBuilderList().stream()
        .filter(ScanColumn.Builder::hasBaseline)
        .forEach(column -> column.setBaseline(before));
    ScanPlan.Builder then = now.clone().setPeriod(before);
    for (Condition.Builder condition : then.getConditionsBuilderList()) {
      ScanColumn column = then.getColumns(condition.getColumn());
      if (!column.hasBaseline()) {
        condition.setColumn(then.getColumnsCount());
        then.addColumns(column.toBuilder().setBaseline(now.getPeriod()));
      }
    }
    return present
        .withScan(now.build(), present.endMillis())
        .comparedWith(earlier.withScan(then.build(), present.endMillis()));
  }
}
