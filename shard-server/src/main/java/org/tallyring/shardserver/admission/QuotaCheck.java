package org.tallyring.shardserver.admission;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.v1.Quota;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.topology.window.Elapsed;

/** Logs a sample of the quotas that are imprecise. */
final class QuotaCheck implements Check {
  private static final Logger log = LoggerFactory.getLogger(QuotaCheck.class);
  private static final long SAMPLE_INTERVAL_MILLIS = 10_000;

  private long sampledAtMillis = Elapsed.LONG_AGO;

  @Override
  public @Nullable Verdict check(Candidate batch) {
    BatchColumns columns = batch.columns;
    if (!columns.hasQuotas()) {
      return null;
    }
    for (int row = 0; row < columns.rows(); row++) {
      Quota quota = columns.quota(row);
      if (quota != null
          && Elapsed.atLeast(SAMPLE_INTERVAL_MILLIS, sampledAtMillis, batch.nowMillis)) {
        sampledAtMillis = batch.nowMillis;
        Namespaces.metric(batch.inEffect, columns.metric(columns.metricIndex(row)))
            .map(metric -> QuotaText.warning(quota, metric))
            .filter(warning -> !warning.isEmpty())
            .ifPresent(warning -> log.warn("namespace {}: {}", batch.inEffect.getName(), warning));
      }
    }
    return null;
  }
}
