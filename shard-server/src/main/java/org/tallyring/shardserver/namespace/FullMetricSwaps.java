package org.tallyring.shardserver.namespace;

import com.google.common.primitives.Ints;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.rpc.call.Blocking;

/**
 * Swaps metrics with {@code when_full} to heavy hitters, when admission requests it. Thread-safe.
 */
public final class FullMetricSwaps {

  private static final Logger log = LoggerFactory.getLogger(FullMetricSwaps.class);

  private static final int MIN_MAP_SIZE = 8;
  private static final int MAX_MAP_SIZE = 4_096;

  /** The keys per unit of map size: up to ten buckets are not final, and a map is 75% full. */
  private static final double KEYS_PER_SLOT = 7.5;

  /** Later keys may be longer than those so far. */
  private static final int MIN_KEY_BYTES = 100;

  private static final int KEY_OVERHEAD_BYTES = 60;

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
  public void request(NamespaceDefinition namespace, String metric, int keyBytes) {
    String name = namespace.getName() + "/" + metric;
    if (inProgress.add(name)) {
      Blocking.THREADS.execute(() -> {
        try {
          // A later revision may have higher limits.
          editor.change(
              namespace.getName(),
              stored ->
                  stored.getUid() == namespace.getUid()
                          && stored.getRevision() == namespace.getRevision()
                      ? swapped(stored, metric, keyBytes)
                      : stored);
        } catch (RuntimeException failure) {
          log.warn("Cannot swap {} to heavy_hitters: {}", name, failure.toString());
        } finally {
          inProgress.remove(name);
        }
      });
    }
  }

  private NamespaceDefinition swapped(NamespaceDefinition stored, String metric, int keyBytes) {
    double bytes =
        Math.min(
            SHARD_SHARE * shardBytes,
            stored.getLimits().hasMaxMemory()
                ? NAMESPACE_SHARE * stored.getLimits().getMaxMemory()
                : Double.MAX_VALUE);
    long metrics =
        stored.getMetricsList().stream().filter(each -> each.getWhenFullValue() != 0).count();
    double slotBytes = KEYS_PER_SLOT * (Math.max(keyBytes, MIN_KEY_BYTES) + KEY_OVERHEAD_BYTES);
    int slots =
        Ints.constrainToRange(
            (int) (bytes / metrics / ranges / slotBytes), MIN_MAP_SIZE, MAX_MAP_SIZE);
    NamespaceDefinition.Builder changed = stored.toBuilder();
    changed
        .getMetricsBuilder(NamespaceEditor.metricIndex(stored, metric))
        .getHeavyHittersBuilder()
        .setMaxMapSize(Integer.highestOneBit(slots));
    return changed.build();
  }
}
