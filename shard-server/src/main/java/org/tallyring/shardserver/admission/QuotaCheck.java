package org.tallyring.shardserver.admission;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.recording.QuotaDates;
import org.tallyring.proto.recording.QuotaResults;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Quota;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.Elapsed;

/**
 * Rejects the quotas that the previous release could not replay, and logs a sample of the imprecise
 * ones.
 */
final class QuotaCheck implements Check {
  private static final Logger log = LoggerFactory.getLogger(QuotaCheck.class);
  private static final long SAMPLE_INTERVAL_MILLIS = 10_000;

  private final IntSupplier format;
  private long sampledAtMillis = Elapsed.LONG_AGO;

  QuotaCheck(IntSupplier format) {
    this.format = format;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    BatchColumns columns = batch.columns;
    if (!columns.hasQuotas()) {
      return null;
    }
    boolean takesDates = Feature.DATED_QUOTAS.isIn(format.getAsInt());
    List<RowViolation> tooNew = new ArrayList<>();
    for (int row = 0; row < columns.rows(); row++) {
      Quota quota = columns.quota(row);
      if (quota != null
          && !takesDates
          && QuotaResults.limits(quota).stream().anyMatch(QuotaDates::areIn)) {
        String field = "rows[" + row + "].start";
        tooNew.add(
            new RowViolation(
                row,
                ErrorReason.ERROR_REASON_UPGRADE_REQUIRED,
                field,
                "%s: a quota between dates needs storage format %d. Upgrade every shard, and run `tally upgrade finalize`"
                    .formatted(field, Feature.DATED_QUOTAS.format())));
      }
      if (quota != null
          && Elapsed.atLeast(SAMPLE_INTERVAL_MILLIS, sampledAtMillis, batch.nowMillis)) {
        sampledAtMillis = batch.nowMillis;
        Namespaces.metric(batch.inEffect, columns.metric(columns.metricIndex(row)))
            .map(metric -> QuotaText.warning(quota, metric))
            .filter(warning -> !warning.isEmpty())
            .ifPresent(warning -> log.warn("namespace {}: {}", batch.inEffect.getName(), warning));
      }
    }
    return tooNew.isEmpty() ? null : batch.reject(BatchViolation.of(tooNew));
  }
}
