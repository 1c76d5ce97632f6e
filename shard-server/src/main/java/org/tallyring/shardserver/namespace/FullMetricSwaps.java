package org.tallyring.shardserver.namespace;

import com.google.common.primitives.Ints;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Swaps metrics with {@code when_full} to heavy hitters, when admission requests it. Thread-safe.
 */
public final class FullMetricSwaps {

  private static final Logger log = LoggerFactory.getLogger(FullMetricSwaps.class);

  private static final int MIN_MAP_SIZE = 8;
  private static final int MAX_MAP_SIZE = 4_096;

  /**
   * The heap per unit of map size: up to ten buckets that are not final, with keys of 100 bytes.
   */
  private static final int BYTES_PER_SLOT = 1_200;

  // The shares of max_memory and of the shard's budget that the sketches may take.
  private static final double NAMESPACE_SHARE = 0.4;
  private static final double SHARD_SHARE = 0.1;

  private final NamespaceEditor editor;
  private final int ranges;
  private final long shardBytes;
  private final Set<String> inProgress = ConcurrentHashMap.newKeySet();

  public FullMetricSwaps(NamespaceEditor editor, int ranges, long shardBytes) {
    this.editor = editor;
    this.ranges = ranges;
    this.shardBytes = shardBytes;
  }

  /** Does not block. After a failure, the retry of the waiting batch requests the swap again. */
  public void request(NamespaceDefinition namespace, String metric) {
    String name = namespace.getName() + "/" + metric;
    if (inProgress.add(name)) {
      // A later revision may have higher limits.
      var unused =
          editor
              .change(
                  namespace.getName(),
                  stored ->
                      stored.getUid() == namespace.getUid()
                              && stored.getRevision() == namespace.getRevision()
                          ? swapped(stored, metric)
                          : stored)
              .whenComplete(
                  (stored, failure) -> {
                    inProgress.remove(name);
                    if (failure != null) {
                      log.warn("Cannot swap {} to heavy_hitters: {}", name, failure.toString());
                    }
                  });
    }
  }

  private NamespaceDefinition swapped(NamespaceDefinition stored, String metric) {
    double bytes =
        Math.min(
            SHARD_SHARE * shardBytes,
            stored.getLimits().hasMaxMemory()
                ? NAMESPACE_SHARE * stored.getLimits().getMaxMemory()
                : Double.MAX_VALUE);
    long metrics =
        stored.getMetricsList().stream().filter(each -> each.getWhenFullValue() != 0).count();
    int slots =
        Ints.constrainToRange(
            (int) (bytes / metrics / ranges / BYTES_PER_SLOT), MIN_MAP_SIZE, MAX_MAP_SIZE);
    NamespaceDefinition.Builder changed = stored.toBuilder();
    changed
        .getMetricsBuilder(NamespaceEditor.metricIndex(stored, metric))
        .getHeavyHittersBuilder()
        .setMaxMapSize(Integer.highestOneBit(slots));
    return changed.build();
  }
}
