package org.tallyring.aggregator.collect;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/** Meters for the duration, staleness and coverage of collections. Thread-safe. */
public final class CollectorMetrics {

  enum Outcome {
    OK,
    /** The call failed or timed out. */
    FAILED
  }

  private final Map<Outcome, Timer> durations = new EnumMap<>(Outcome.class);

  public CollectorMetrics(
      MeterRegistry registry, CollectedRankings collected, InstantSource clock) {
    for (Outcome outcome : Outcome.values()) {
      durations.put(
          outcome,
          Timer.builder("tallyring.collection.duration")
              .description("Duration of one collection of rankings from one shard")
              .tag("outcome", outcome.name().toLowerCase(Locale.ROOT))
              .register(registry));
    }
    Gauge.builder("tallyring.collection.staleness", () -> stalenessSeconds(collected, clock))
        .description("Age of the oldest collected ranking in use; NaN if there is none")
        .baseUnit("seconds")
        .register(registry);
    Gauge.builder("tallyring.collection.ranges", () -> collected.coverage().rangesTotal())
        .description("Number of ranges in the cluster")
        .register(registry);
    Gauge.builder(
            "tallyring.collection.ranges.included", () -> collected.coverage().rangesIncluded())
        .description("Ranges with collected rankings from their current owner")
        .register(registry);
  }

  private static double stalenessSeconds(CollectedRankings collected, InstantSource clock) {
    Coverage coverage = collected.coverage();
    return coverage.rangesIncluded() == 0
        ? Double.NaN
        : (clock.millis() - coverage.asOfMillis()) / 1000.0;
  }

  Sample begin() {
    Timer.Sample started = Timer.start();
    return outcome -> {
      Timer timer = durations.get(outcome);
      if (timer != null) {
        started.stop(timer);
      }
    };
  }

  /** The running timer of one collection. */
  interface Sample {
    void end(Outcome outcome);
  }
}
