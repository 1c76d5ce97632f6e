package org.tallyring.shardserver.engine.state;

import java.util.BitSet;
import java.util.function.LongSupplier;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * Deletes keys from everything that a namespace has counted, on request or when their TTL ends. It
 * reads no history file. Event ids and source positions stay.
 */
public final class KeyRemoval {

  private final EngineState state;
  private final LongSupplier nextBatch;
  private long deletions;

  /**
   * Deletes from a state.
   *
   * @param nextBatch returns a new number among those of the batches
   */
  public KeyRemoval(EngineState state, LongSupplier nextBatch) {
    this.state = state;
    this.nextBatch = nextBatch;
  }

  /** The number of deletions in this process that took any key. */
  public long deletions() {
    return deletions;
  }

  /**
   * The day before which keys have expired, by the watermark and the TTL. Keys expire when it
   * rises, which is once a day of event time.
   */
  public static int expiryDay(NamespaceCounts namespace) {
    return namespace.activity() == null || namespace.watermarkMillis() == Long.MIN_VALUE
        ? Integer.MIN_VALUE
        : KeyActivity.dayOf(namespace.watermarkMillis() - namespace.definition().getKeyTtlMillis());
  }

  /**
   * Deletes the idle keys, if the expiry day has risen. It runs after a batch and not before it,
   * because the batch that moves the watermark may also hold what keeps a key alive.
   */
  public void expire(NamespaceCounts namespace, int expiryDayBefore) {
    KeyActivity activity = namespace.activity();
    int day = expiryDay(namespace);
    if (activity != null && day > expiryDayBefore && state.history.isEnabled()) {
      delete(namespace, KeySelection.idleBefore(day, activity, namespace.keys()));
    }
  }

  /** Deletes keys. */
  public void delete(NamespaceCounts namespace, KeySelection keys) {
    if (keys.size() == 0) {
      return;
    }
    deletions++;
    long batch = nextBatch.getAsLong();
    long latenessMillis = Namespaces.latenessMillis(namespace.definition());
    state.events.removeThresholdEvents(namespace.name(), keys.matches());
    for (MetricCounts metric : namespace.metrics()) {
      metric.buckets().sorted().forEach(bucket -> bucket.removeFrequent(keys.matches()));
      metric.revise(
          batch, keys.beforeMillis(), state.journalTimeMillis, latenessMillis, state.events);
    }
    if (!keys.slots().isEmpty()) {
      free(namespace, keys.slots());
    }
  }

  private void free(NamespaceCounts namespace, BitSet slots) {
    state.head.freezeCompressed(namespace);
    EventIds ids = namespace.eventIds();
    int tick = EventIdTable.tickOf(state.journalTimeMillis);
    if (ids != null && state.history.isAtLeast(StorageFormat.V4)) {
      // Restored ids carry the times of another journal, which can be ahead of this one.
      tick = Math.max(tick, ids.latestTick());
    }
    Deletions all = namespace.deletedKeys().delete(slots, ids != null, tick);
    for (MetricCounts metric : namespace.metrics()) {
      metric.remove(slots, all);
      LabelledCounts labelled = namespace.labelled(metric.name());
      if (labelled != null) {
        labelled.remove(slots, all);
      }
    }
    namespace.thresholds().forget(slots);
    KeyActivity activity = namespace.activity();
    if (activity != null) {
      activity.forget(slots);
    }
  }
}
