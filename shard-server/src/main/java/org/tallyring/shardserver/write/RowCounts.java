package org.tallyring.shardserver.write;

import com.google.common.collect.Iterables;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.recording.QuotaResults;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.RowResults;

/** Reports a range's row results as the counts and quota rejections of a request's increments. */
record RowCounts(RecordRequest request, NamespaceDefinition namespace, RowOutcomes outcomes) {

  /**
   * @param rows for each row of the batch, the index of its increment
   */
  void write(List<Integer> rows, RowResults results) {
    Set<Integer> rejected = Set.copyOf(results.getRejectedRowsList());
    boolean warned = false;
    for (int row = 0; row < rows.size(); row++) {
      int index = rows.get(row);
      Increment increment = request.getIncrements(index);
      if (increment.getAmountsCount() <= 1
          && (request.getReturnCounts() || increment.hasLimited())) {
        RowCount count =
            increment.hasLimited()
                ? decision(increment, results, row, !warned)
                : count(increment, results, row);
        warned |= !count.getWarning().isEmpty();
        outcomes.setCount(index, count);
        if (rejected.contains(row)) {
          reject(index, increment, count);
        }
      }
    }
  }

  private RowCount count(Increment increment, RowResults results, int row) {
    String metric = Iterables.getFirst(increment.getAmountsMap().keySet(), increment.getMetric());
    RowCount.Builder count =
        RowCount.newBuilder().setScale(Namespaces.scale(namespace, Objects.requireNonNull(metric)));
    // The retry of a value whose key has been deleted finds none.
    if (results.getCounts(row) != Values.ABSENT || !Values.areKeptBy(namespace, metric)) {
      count.setCount(results.getCounts(row));
    }
    return count.build();
  }

  /** Only one row of a batch warns, which bounds the size of the response. */
  private RowCount decision(Increment increment, RowResults results, int row, boolean warns) {
    MetricDefinition metric = Namespaces.metric(namespace, increment.getMetric()).orElseThrow();
    Quota quota = RowBatches.quotaOf(increment.getLimited());
    return QuotaResults.count(quota, results, row)
        .setScale(metric.getScale())
        .setWarning(warns ? QuotaText.warning(quota, metric) : "")
        .build();
  }

  private void reject(int index, Increment increment, RowCount count) {
    Map<String, String> metadata = new HashMap<>();
    metadata.put("count", Long.toString(count.getCount()));
    metadata.put("remaining", Long.toString(count.getRemaining()));
    List<Quota> limits = QuotaResults.limits(RowBatches.quotaOf(increment.getLimited()));
    String message =
        "increments["
            + index
            + "].delta: "
            + Decimals.of(increment.getLimited().getDelta().getInteger(), count.getScale())
            + " would take "
            + increment.getMetric()
            + " above its maximum of "
            + QuotaText.format(limits.get(count.getTightest()), count.getScale())
            + "; the key has "
            + Decimals.of(count.getCount(), count.getScale());
    if (count.hasResetTime()) {
      String reset = Instant.ofEpochMilli(ProtoTimes.millis(count.getResetTime())).toString();
      metadata.put("resetTime", reset);
    }
    long wait = count.getRetryAfterMillis();
    if (wait != 0) {
      boolean never = wait == QuotaResults.NEVER;
      metadata.put("retryAfterMillis", never ? "never" : Long.toString(wait));
      message += never ? ". This delta will never pass" : ". Retry after " + wait + " ms";
    }
    ErrorReason reason = ErrorReason.ERROR_REASON_ABOVE_MAXIMUM;
    outcomes.reject(index, reason, message);
    if (!request.getPartial() && outcomes.error() == null) {
      outcomes.fail(
          Errors.toProto(Errors.of(Errors.codeOfRejection(reason), reason, message, metadata)));
    }
  }
}
