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
import org.tallyring.shardserver.engine.EngineReads;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.topology.window.Elapsed;

/** Rejects the quotas whose counts have expired, and logs a sample of the imprecise ones. */
final class QuotaCheck implements Check {
  private static final Logger log = LoggerFactory.getLogger(QuotaCheck.class);
  private static final long SAMPLE_INTERVAL_MILLIS = 10_000;

  private final EngineReads reads;
  private long sampledAtMillis = Elapsed.LONG_AGO;

  QuotaCheck(EngineReads reads) {
    this.reads = reads;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    BatchColumns columns = batch.columns;
    if (!columns.hasQuotas()) {
      return null;
    }
    List<RowViolation> expired = new ArrayList<>();
    for (int row = 0; row < columns.rows(); row++) {
      Quota quota = columns.quota(row);
      String name = columns.metric(columns.metricIndex(row));
      if (quota != null
          && reads.needsExpired(batch.namespace.getUid(), name, quota, batch.nowMillis)) {
        String field = "rows[" + row + "].maximum";
        expired.add(
            new RowViolation(
                row,
                ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED,
                field,
                field + ": " + QuotaText.NOT_RETAINED));
      }
      if (quota != null
          && Elapsed.atLeast(SAMPLE_INTERVAL_MILLIS, sampledAtMillis, batch.nowMillis)) {
        sampledAtMillis = batch.nowMillis;
        Namespaces.metric(batch.inEffect, name)
            .map(metric -> QuotaText.warning(quota, metric))
            .filter(warning -> !warning.isEmpty())
            .ifPresent(warning -> log.warn("namespace {}: {}", batch.inEffect.getName(), warning));
      }
    }
    return expired.isEmpty() ? null : batch.reject(BatchViolation.of(expired));
  }
}
