package org.tallyring.client.recording;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.RecordTotals;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Counts how increments end and what it takes to bring them there. What is here happens to a batch
 * at a time, never to a single increment on its way in. Thread-safe.
 */
final class RecordingCounts {

  private static final Logger logger = LoggerFactory.getLogger(RecordingCounts.class);

  private final LongAdder applied = new LongAdder();
  private final LongAdder duplicate = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final LongAdder inDoubt = new LongAdder();
  private final LongAdder repeatedBatches = new LongAdder();
  private final List<LongConsumer> durationListeners = new CopyOnWriteArrayList<>();

  private final Map<ErrorReason, LongAdder> refused = new EnumMap<>(ErrorReason.class);
  private final List<BiConsumer<ErrorReason, LongAdder>> refusalListeners = new ArrayList<>();

  void applied(long increments) {
    applied.add(increments);
  }

  void duplicate(long increments) {
    duplicate.add(increments);
  }

  void failed(long increments) {
    failed.add(increments);
  }

  void inDoubt(long increments) {
    inDoubt.add(increments);
  }

  /** How the increments that were taken have ended. */
  RecordTotals totals() {
    return new RecordTotals(applied.sum(), duplicate.sum(), failed.sum(), inDoubt.sum());
  }

  /** A batch that was sent before leaves again. */
  void repeatedBatch() {
    repeatedBatches.increment();
  }

  long repeatedBatches() {
    return repeatedBatches.sum();
  }

  /** A batch counts, so long after its first increment was recorded. */
  void duration(long nanos) {
    durationListeners.forEach(listener -> tell(() -> listener.accept(nanos)));
  }

  /** Tells of each duration from now on, on the loop. */
  void onDuration(LongConsumer listener) {
    durationListeners.add(listener);
  }

  /** Increments were definitely not recorded, for this reason. */
  synchronized void refused(ErrorReason reason, long increments) {
    LongAdder count = refused.get(reason);
    if (count == null) {
      LongAdder first = new LongAdder();
      refused.put(reason, first);
      refusalListeners.forEach(listener -> tell(() -> listener.accept(reason, first)));
      count = first;
    }
    count.add(increments);
  }

  /** Tells of the count of each reason that there is, or when the first increment meets it. */
  synchronized void onNewReason(BiConsumer<ErrorReason, LongAdder> listener) {
    refused.forEach(listener);
    refusalListeners.add(listener);
  }

  /** Whoever counts along must not keep increments from their callers. */
  private static void tell(Runnable listener) {
    try {
      listener.run();
    } catch (RuntimeException broken) {
      logger.error("A metrics listener failed; recording is not affected.", broken);
    }
  }
}
