package org.tallyring.aggregator.collect;

import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.tallyring.topology.window.RankingKey;

/**
 * Selects the rankings that are queried so often that collecting them is cheaper than scanning. A
 * script that visits each namespace once selects none. Thread-safe.
 */
public final class RankingDemand {

  /** Demand ends after this long without a query. */
  static final Duration LIFETIME = Duration.ofSeconds(10);

  /** Queries within this interval count as one. */
  static final Duration BURST = Duration.ofSeconds(1);

  static final int MIN_QUERIES = 3;

  /** Bounds the duration of a collection. The most queried rankings have priority. */
  static final int MAX_SELECTED = 2_000;

  private record Demand(long queries, long lastAtNanos) {}

  private final Map<RankingKey, Demand> demands = new ConcurrentHashMap<>();
  private final LongSupplier nanoClock;
  private volatile long activeAtNanos;

  RankingDemand(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    activeAtNanos = nanoClock.getAsLong();
  }

  /** Notes a query that depends on the collections. */
  void markActive() {
    activeAtNanos = nanoClock.getAsLong();
  }

  /** Whether no query has depended on the collections for {@link #LIFETIME}. */
  boolean isAbsent() {
    return nanoClock.getAsLong() - activeAtNanos > LIFETIME.toNanos();
  }

  public void recordQuery(RankingKey key) {
    long now = nanoClock.getAsLong();
    activeAtNanos = now;
    Demand before = demands.get(key);
    if (before == null || now - before.lastAtNanos() >= BURST.toNanos()) {
      demands.put(key, new Demand(before == null ? 1 : before.queries() + 1, now));
    }
  }

  /** Expires old demand, and returns the rankings to collect. */
  Set<RankingKey> select() {
    long now = nanoClock.getAsLong();
    demands.values().removeIf(demand -> now - demand.lastAtNanos() > LIFETIME.toNanos());
    return demands.entrySet().stream()
        .filter(entry -> entry.getValue().queries() >= MIN_QUERIES)
        .sorted(Comparator.comparingLong(entry -> -entry.getValue().queries()))
        .limit(MAX_SELECTED)
        .map(Map.Entry::getKey)
        .collect(Collectors.toUnmodifiableSet());
  }
}
