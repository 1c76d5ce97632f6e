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
 * Counts outcomes, retries and latencies for metrics. The counters are updated per batch, which
 * keeps them off the per-increment hot path. Thread-safe.
 */
final class RecordingCounts {

  private static final Logger logger = LoggerFactory.getLogger(RecordingCounts.class);

  private final LongAdder applied = new LongAdder();
  private final LongAdder duplicate = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final LongAdder inDoubt = new LongAdder();
  private final LongAdder aboveMaximum = new LongAdder();
  private final LongAdder repeatedBatches = new LongAdder();
  private final LongAdder shedBatches = new LongAdder();
  private final List<LongConsumer> durationListeners = new CopyOnWriteArrayList<>();

  private final Map<ErrorReason, LongAdder> refused = new EnumMap<>(ErrorReason.class);
  private final List<BiConsumer<ErrorReason, LongAdder>> reasonListeners = new ArrayList<>();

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

  /** Counts increments that their quotas rejected, which is no failure. */
  void aboveMaximum(long increments) {
    aboveMaximum.add(increments);
  }

  /** The number of increments that have an outcome. */
  long ended() {
    return applied.sum() + duplicate.sum() + failed.sum() + inDoubt.sum() + aboveMaximum.sum();
  }

  RecordTotals totals() {
    return new RecordTotals(applied.sum(), duplicate.sum(), failed.sum(), inDoubt.sum());
  }

  void shedBatch() {
    shedBatches.increment();
  }

  long shedBatches() {
    return shedBatches.sum();
  }

  void repeatedBatch() {
    repeatedBatches.increment();
  }

  long repeatedBatches() {
    return repeatedBatches.sum();
  }

  /** Reports the latency of an acknowledged batch, measured from its first increment. */
  void duration(long nanos) {
    durationListeners.forEach(listener -> notifySafely(() -> listener.accept(nanos)));
  }

  /** Adds a latency listener, which is called on the loop. */
  void onDuration(LongConsumer listener) {
    durationListeners.add(listener);
  }

  /** Counts increments that definitely failed for a reason. */
  synchronized void refused(ErrorReason reason, long increments) {
    LongAdder count = refused.get(reason);
    if (count == null) {
      LongAdder first = new LongAdder();
      refused.put(reason, first);
      reasonListeners.forEach(listener -> notifySafely(() -> listener.accept(reason, first)));
      count = first;
    }
    count.add(increments);
  }

  /** Passes each reason's counter to a listener: existing ones now, and new ones on first use. */
  synchronized void onNewReason(BiConsumer<ErrorReason, LongAdder> listener) {
    refused.forEach(listener);
    reasonListeners.add(listener);
  }

  /** A failing metrics listener must not affect recording. */
  private static void notifySafely(Runnable listener) {
    try {
      listener.run();
    } catch (Throwable failure) {
      logger.error("A metrics listener failed; recording is not affected.", failure);
    }
  }
}
