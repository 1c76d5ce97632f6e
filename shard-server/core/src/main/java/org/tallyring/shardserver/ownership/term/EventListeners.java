package org.tallyring.shardserver.ownership.term;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.RangeEngine;

/**
 * Wakes listeners when a range has new events, and sets the engine's hit sampling rate to the
 * highest that they request. Confined to the range's loop.
 */
final class EventListeners {

  private final Map<Runnable, Double> hitRates = new LinkedHashMap<>();
  private @Nullable RangeEngine engine;
  private long seen;

  /** Attaches the engine once the range serves. */
  void attend(RangeEngine served) {
    engine = served;
    sampleHits();
  }

  void add(Runnable listener, double hitRate) {
    hitRates.put(listener, hitRate);
    sampleHits();
  }

  void remove(Runnable listener) {
    hitRates.remove(listener);
    sampleHits();
  }

  private void sampleHits() {
    if (engine != null) {
      engine.sampleHits(
          hitRates.values().stream().mapToDouble(Double::doubleValue).max().orElse(0));
    }
  }

  /**
   * Wakes all listeners if there are new events.
   *
   * @param events the monotonic count of events, including hits
   */
  void wake(long events) {
    if (events != seen) {
      seen = events;
      wake();
    }
  }

  void wake() {
    List.copyOf(hitRates.keySet()).forEach(Runnable::run);
  }
}
