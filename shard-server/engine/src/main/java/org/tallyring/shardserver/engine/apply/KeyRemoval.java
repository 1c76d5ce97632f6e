package org.tallyring.shardserver.engine.apply;

import java.util.BitSet;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.shardserver.engine.attribute.KeyAttributes;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.state.DeletedKeys;
import org.tallyring.shardserver.engine.state.KeyActivity;
import org.tallyring.shardserver.engine.state.KeySelection;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Feature;

/**
 * Deletes keys from one or all metrics of a namespace, on request or when their TTL expires. It
 * reads no history file. Event ids and source positions are retained.
 */
public final class KeyRemoval {

  private final EngineState state;
  private final LongSupplier nextBatch;
  private long deletions;

  /** The supplier must return an unused batch number on each call. */
  public KeyRemoval(EngineState state, LongSupplier nextBatch) {
    this.state = state;
    this.nextBatch = nextBatch;
  }

  /** The number of deletions in this process that removed at least one key. */
  public long deletions() {
    return deletions;
  }

  /**
   * The day before which idle keys have expired, derived from the watermark and the TTL. It
   * advances once per day of event time, which triggers expiry.
   */
  public static int expiryDay(NamespaceCounts namespace) {
    return namespace.activity() == null || namespace.retention().expiryMillis() == Long.MIN_VALUE
        ? Integer.MIN_VALUE
        : KeyActivity.dayOf(
            namespace.retention().expiryMillis() - namespace.definition().getKeyTtlMillis());
  }

  /** Whether a batch with this highest event time would advance the {@link #expiryDay}. */
  public static boolean expiresKeysAt(NamespaceCounts namespace, long timeMillis) {
    return namespace.activity() != null
        && KeyActivity.dayOf(
                Math.max(timeMillis, namespace.retention().watermarkMillis())
                    - namespace.definition().getKeyTtlMillis())
            > expiryDay(namespace);
  }

  /**
   * Deletes the idle keys if the expiry day has advanced. Runs after a batch, because the batch
   * that moves the watermark may also keep a key alive.
   */
  public void expire(NamespaceCounts namespace, int expiryDayBefore) {
    KeyActivity activity = namespace.activity();
    int day = expiryDay(namespace);
    if (activity != null && day > expiryDayBefore && state.history.isEnabled()) {
      KeySelection idle = KeySelection.idleBefore(day, activity, namespace);
      if (idle.size() > 0) {
        // A product that sells again after a pause must still be in its category.
        KeyAttributes attributes = namespace.attributes();
        Runnable keepAttributes = attributes == null ? () -> {} : attributes.save(idle.slots());
        delete(namespace, idle, "");
        keepAttributes.run();
      }
    }
  }

  /**
   * Deletes keys.
   *
   * @param only the metric that loses them; empty to remove them from the namespace
   */
  public void delete(NamespaceCounts namespace, KeySelection keys, String only) {
    Predicate<String> affected = metric -> only.isEmpty() || only.equals(Sampling.ownerOf(metric));
    BitSet slots = keys.slots();
    // Only a file could show whether heavy hitters hold a key, so the deletion assumes that they
    // do.
    boolean byNameOnly = slots.isEmpty() && state.history.has(Feature.STORED_SKETCHES);
    List<MetricCounts> metrics =
        namespace.metrics().stream()
            .filter(metric -> affected.test(metric.name()))
            .filter(metric -> !byNameOnly || !metric.strategy().usesSlots())
            .toList();
    if (byNameOnly ? metrics.isEmpty() : keys.size() == 0) {
      return;
    }
    deletions++;
    boolean wasSettled = namespace.files().isSettled();
    long batch = nextBatch.getAsLong();
    long latenessMillis = Namespaces.latenessMillis(namespace.definition());
    state.events.removeThresholdEvents(
        namespace.name(), affected, key -> !key.isEmpty() && keys.matches().test(key));
    for (MetricCounts metric : metrics) {
      if (!metric.strategy().usesSlots() && state.history.has(Feature.STORED_SKETCHES)) {
        DeletedKeys deleted = namespace.deletedKeys();
        deleted.addNames(metric.name(), keys.names().get().setNumber(deleted.count() + 1).build());
      }
      metric.revise(batch, keys, state.time.millis(), latenessMillis, state.events);
    }
    if (slots.isEmpty() && !byNameOnly) {
      return;
    }
    state.head.freezeCompressed(namespace);
    if (only.isEmpty()) {
      free(namespace, slots);
    } else {
      namespace.deletedKeys().deleteFrom(only, slots, namespace.tickOf(state.time.millis()));
    }
    for (MetricCounts metric : metrics) {
      Deletions hidden = namespace.deletedKeys().of(metric.name());
      metric.remove(slots, slots, hidden);
      LabelledCounts labelled = namespace.labelled(metric.name());
      if (labelled != null) {
        labelled.remove(slots, hidden);
      }
    }
    namespace.thresholds().forget(affected, slots);
    if (wasSettled && namespace.files().awaitsPurge()) {
      // Only a flush lets it leave the heap, so it counts towards the next one.
      state.head.addFrozen(namespace.size().bytes());
    }
  }

  private void free(NamespaceCounts namespace, BitSet slots) {

    EventIds ids = namespace.eventIds();
    int tick = namespace.tickOf(state.time.millis());
    if (ids != null && state.history.has(Feature.RESERVED_SLOTS)) {
      // Restored ids carry the times of another journal, which can be ahead of this one.
      tick = Math.max(tick, ids.latestTick());
    }
    namespace.deletedKeys().delete(slots, ids != null, tick);
    KeyActivity activity = namespace.activity();
    if (activity != null) {
      activity.forget(slots);
    }
    KeyAttributes attributes = namespace.attributes();
    if (attributes != null) {
      attributes.remove(slots);
    }
  }
}
