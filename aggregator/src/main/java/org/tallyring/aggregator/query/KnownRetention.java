package org.tallyring.aggregator.query;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.topology.window.KeptBuckets;

/**
 * Caches the retention cutoffs that ranges report when a scan requests expired buckets.
 * Thread-safe.
 *
 * <p>The cache avoids scans that would fail; a stale entry costs one extra scan. Cutoffs only
 * advance while a metric's strategy is unchanged. A swap can bring older buckets back, and each
 * range swaps at its own time, so a cutoff reported just after a swap may predate it. Entries
 * therefore expire.
 *
 * <p>Holds one entry of about 100 bytes per set of metrics whose expired buckets were requested, at
 * most {@value #MAX_ENTRIES}.
 */
final class KnownRetention {

  /** Time to live of an entry. */
  static final Duration LIFETIME = Duration.ofSeconds(10);

  private static final long MAX_ENTRIES = 10_000;

  /** The cache key. It holds whole definitions because retention depends on the strategy. */
  private record Metrics(long namespaceUid, List<MetricDefinition> definitions) {
    Metrics(QueryPlan plan) {
      this(plan.namespace().getUid(), plan.metrics());
    }
  }

  private final Cache<Metrics, KeptBuckets> known;

  /**
   * Creates an empty cache.
   *
   * @param ticker a monotonic clock, in nanoseconds
   */
  KnownRetention(Ticker ticker) {
    known =
        Caffeine.newBuilder()
            .ticker(ticker)
            .expireAfterWrite(LIFETIME)
            .maximumSize(MAX_ENTRIES)
            .executor(Runnable::run)
            .build();
  }

  /** Returns the cached retention of the plan's metrics; assumes full retention on a miss. */
  KeptBuckets of(QueryPlan plan) {
    @Nullable KeptBuckets kept = known.getIfPresent(new Metrics(plan));
    return kept == null ? KeptBuckets.EVERYTHING : kept;
  }

  /** Merges cutoffs reported by ranges into the cache. */
  void learn(QueryPlan plan, KeptBuckets kept) {
    known.asMap().merge(new Metrics(plan), kept, KeptBuckets::and);
  }
}
