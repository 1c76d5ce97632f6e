package org.tallyring.shardserver.admission;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Quota;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.Elapsed;

/** Rejects the quotas that need a newer storage format, and logs imprecise ones. */
final class QuotaCheck implements Check {
  private static final Logger log = LoggerFactory.getLogger(QuotaCheck.class);
  private static final long SAMPLE_INTERVAL_MILLIS = 10_000;
  private static final String UPGRADE =
      ": several limits, or a cost that rounds to 0, need storage format 5. Upgrade every shard, then retry";

  private final WritePipeline pipeline;
  private long sampledAtMillis = Elapsed.LONG_AGO;

  QuotaCheck(WritePipeline pipeline) {
    this.pipeline = pipeline;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    BatchColumns columns = batch.columns;
    if (!columns.hasQuotas()) {
      return null;
    }
    List<RowViolation> violations = new ArrayList<>();
    for (int row = 0; row < columns.rows(); row++) {
      Quota quota = columns.quota(row);
      if (quota == null) {
        continue;
      }
      if ((quota.getLimitsCount() > 0 || columns.amount(row) == 0)
          && pipeline.format() < StorageFormat.V5) {
        String field = "rows[" + row + "].limits";
        violations.add(
            new RowViolation(
                row, ErrorReason.ERROR_REASON_UPGRADE_REQUIRED, field, field + UPGRADE));
      } else if (Elapsed.atLeast(SAMPLE_INTERVAL_MILLIS, sampledAtMillis, batch.nowMillis)) {
        sampledAtMillis = batch.nowMillis;
        Namespaces.metric(batch.inEffect, columns.metric(columns.metricIndex(row)))
            .map(metric -> QuotaText.warning(quota, metric))
            .filter(warning -> !warning.isEmpty())
            .ifPresent(warning -> log.warn("namespace {}: {}", batch.inEffect.getName(), warning));
      }
    }
    return violations.isEmpty() ? null : batch.reject(BatchViolation.of(violations));
  }
}
