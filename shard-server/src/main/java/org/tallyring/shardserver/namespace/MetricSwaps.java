package org.tallyring.shardserver.namespace;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.grpc.Status.Code;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.shardserver.engine.strategy.HeavyHittersStrategy;
import org.tallyring.shardserver.engine.strategy.Strategy;

/**
 * Keeps a swap from destroying what its request does not name: parameters and counts. The
 * definitions alone decide what is lost, because a metric that is empty now may not be at the swap.
 */
final class MetricSwaps {

  private MetricSwaps() {}

  /** Fills the unset parameters from the stored metric, if it has the same strategy. */
  static MetricDefinition withStoredParameters(MetricDefinition stored, MetricDefinition wanted) {
    // A merge replaces another member of the oneof, and merges the fields of the same one.
    MetricDefinition.Builder merged = stored.toBuilder().mergeFrom(wanted);
    if (merged.hasFixedWindow() && merged.getFixedWindow().getHorizonMillis() == 0) {
      merged.getFixedWindowBuilder().clearHorizonMillis();
    }
    FieldDescriptor strategy =
        MetricDefinition.getDescriptor().findFieldByNumber(wanted.getStrategyCase().getNumber());
    return wanted.toBuilder().setField(strategy, merged.getField(strategy)).build();
  }

  /** Rejects a swap that cannot convert all counts. */
  static void checkLossless(MetricDefinition stored, MetricDefinition swapped) {
    String lost = loss(stored, swapped);
    if (lost != null) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_DISCARD_REQUIRED,
          ("swapping metric %s from %s to %s would discard %s. Create a new metric instead, or"
                  + " accept the loss with --discard-counts (discard_counts=true)")
              .formatted(
                  stored.getName(),
                  MetricFields.summary(stored),
                  MetricFields.summary(swapped),
                  lost));
    }
  }

  /** Describes what the engine's {@code StrategySwap} drops; null if it converts everything. */
  private static @Nullable String loss(MetricDefinition stored, MetricDefinition swapped) {
    Strategy from = Strategy.of(stored);
    Strategy to = Strategy.of(swapped);
    if (!from.sumsDeltas() || !to.sumsDeltas()) {
      return "all its counts";
    }
    if (from.convertsLazily() && to.convertsLazily()) {
      // Only a request for fixed_window can have asked to merge them into wider ones.
      boolean merges = swapped.hasFixedWindow() && from.bucketWidth().divides(to.bucketWidth());
      return merges || from.bucketWidth().equals(to.bucketWidth()) ? null : "its base buckets";
    }
    if (from instanceof HeavyHittersStrategy before && to instanceof HeavyHittersStrategy after) {
      return after.mapSize() < before.mapSize()
          ? "the keys that the smaller map cannot hold"
          : null;
    }
    if (stored.hasSlidingWindow() && swapped.hasSlidingWindow()) {
      return swapped.getSlidingWindow().getHorizonMillis()
              < stored.getSlidingWindow().getHorizonMillis()
          ? "the hits beyond the shorter horizon"
          : null;
    }
    return stored.hasSlidingWindow() && to.convertsLazily() ? null : "the counts of past windows";
  }
}
