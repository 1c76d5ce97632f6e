package org.tallyring.shardserver.namespace;

import io.grpc.Status.Code;
import java.util.function.IntSupplier;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.history.StorageFormat;

/** Rejects operations that need a storage format which some live shard cannot read. */
public final class FormatGate {

  private final IntSupplier readableFormat;

  /** Creates a gate from a supplier of the newest storage format that every live shard reads. */
  public FormatGate(IntSupplier readableFormat) {
    this.readableFormat = readableFormat;
  }

  /** Whether every live shard reads a storage format. */
  public boolean allows(int format) {
    return readableFormat.getAsInt() >= format;
  }

  /** Rejects an operation unless every live shard reads a storage format. */
  public void require(int format, String operation) {
    if (!allows(format)) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_UPGRADE_REQUIRED,
          operation
              + " needs storage format "
              + format
              + ", which some live shard cannot read. Upgrade every shard and remove storage.max-format, then retry");
    }
  }

  /** Rejects a definition that a live shard would misread. */
  public void require(NamespaceDefinition definition) {
    require(definition.getLimits());
    definition.getRulesList().forEach(this::require);
    for (MetricDefinition metric : definition.getMetricsList()) {
      if (metric.getSampled() || metric.getWhenFullValue() != 0) {
        require(StorageFormat.V6, "metric " + metric.getName());
      }
      if (metric.getFixedWindow().hasHorizonMillis()) {
        require(StorageFormat.V5, "the horizon of metric " + metric.getName());
      }
    }
  }

  /** Rejects a rule that a live shard would evaluate differently. */
  void require(ThresholdRule rule) {
    if (Rules.isScheduled(rule)
        || rule.getRecovery()
        || rule.getMaxAgeMillis() != 0
        || (rule.hasAboveUsual()
            && (rule.getWindow() != Window.WINDOW_HOUR || rule.getLimit() == 0))) {
      require(StorageFormat.V6, "rule " + rule.getName());
    }
  }

  /** Rejects limits that a live shard would not enforce. */
  void require(NamespaceLimits limits) {
    if (limits.hasMaxMemory()) {
      require(StorageFormat.V5, "max_memory");
    }
  }
}
