package org.tallyring.shardserver.grpc.namespace;

import io.grpc.Status.Code;
import java.util.function.IntSupplier;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * Rejects definitions that need storage format 3 while some live shard cannot read it. Such a shard
 * would replay the journal to a different state: without sketches by label, and with unfiltered
 * rules. It would also ignore a scale and a minimum.
 */
public final class FormatGate {

  private final IntSupplier readableFormat;

  /** Creates a gate from a supplier of the newest storage format that every live shard reads. */
  public FormatGate(IntSupplier readableFormat) {
    this.readableFormat = readableFormat;
  }

  /**
   * Checks the features that a change adds.
   *
   * @param stored the default instance for a new namespace
   */
  public void check(NamespaceDefinition stored, NamespaceDefinition changed) {
    if (readableFormat.getAsInt() >= StorageFormat.V3) {
      return;
    }
    if (changed.hasKeyTtlMillis() && !stored.hasKeyTtlMillis()) {
      require("a key TTL");
    }
    if (!stored.getMetricsList().isEmpty()
        && !changed.getDeletedMetricsMap().equals(stored.getDeletedMetricsMap())) {
      require("deleting a metric");
    }
    for (MetricDefinition metric : changed.getMetricsList()) {
      int index = NamespaceEditor.metricIndex(stored, metric.getName());
      if (index >= 0 && stored.getMetrics(index).getLabelsCount() < metric.getLabelsCount()) {
        require("adding a label");
      }
      if (metric.hasDistinct()
          && metric.getLabelsCount() > 0
          && !stored.getMetricsList().contains(metric)) {
        throw rejection(
            ErrorReason.ERROR_REASON_BAD_LABEL,
            "the labels of distinct metric " + metric.getName());
      }
      if ((metric.getScale() > 0 || metric.hasMinimum())
          && !stored.getMetricsList().contains(metric)) {
        throw rejection(
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            "the scale and minimum of metric " + metric.getName());
      }
    }
    for (ThresholdRule rule : changed.getRulesList()) {
      if (rule.getWhereCount() > 0 && !stored.getRulesList().contains(rule)) {
        throw rejection(
            ErrorReason.ERROR_REASON_BAD_RULE, "the label filters of rule " + rule.getName());
      }
    }
  }

  /** Rejects an operation unless every live shard reads storage format 3. */
  public void require(String operation) {
    require(StorageFormat.V3, operation);
  }

  /** Rejects an operation unless every live shard reads a storage format. */
  public void require(int format, String operation) {
    if (readableFormat.getAsInt() < format) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_UPGRADE_REQUIRED,
          operation
              + " needs storage format "
              + format
              + ", which some live shard cannot read. Upgrade every shard, then retry");
    }
  }

  private static RuntimeException rejection(ErrorReason reason, String feature) {
    return Errors.of(
        Code.FAILED_PRECONDITION,
        reason,
        feature
            + " need storage format 3, which some live shard cannot read. Upgrade every shard, then retry");
  }
}
