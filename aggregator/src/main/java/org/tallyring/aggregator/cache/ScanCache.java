package org.tallyring.aggregator.cache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Expiry;
import com.github.benmanes.caffeine.cache.Ticker;
import com.google.common.collect.Comparators;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.collect.ClusterScans;

/**
 * Caches scan results, and lets concurrent queries share one scan. Thread-safe.
 *
 * <p>A final window changes only through a late correction, which increments a counter that the
 * collector receives within one period. These counters and the number of ownership changes are part
 * of the key, so an outdated result is never looked up again. They are read before the scan, so a
 * concurrent correction costs an extra scan but is never missed.
 */
public final class ScanCache {

  /** How long a result with missing ranges is cached, at most. */
  private static final Duration INCOMPLETE_LIFETIME = Duration.ofSeconds(1);

  private static final long MAX_BYTES = 64L << 20;
  private static final int BYTES_PER_ENTRY = 500;

  /** Approximate ratio of a message's heap size to its encoded size. */
  private static final int HEAP_FACTOR = 6;

  /**
   * A scan, and everything that can change its result.
   *
   * @param request the encoded {@code ScanRequest}
   * @param lifetime how long a complete result is served
   */
  public record Key(
      long namespaceUid,
      long definitionRevision,
      ByteString request,
      Duration lifetime,
      long lateCorrections,
      long ownershipChanges) {}

  /** A scan in progress. */
  private static final class PendingScan {
    final CompletableFuture<ClusterScans.Result> result = new CompletableFuture<>();
    final CompletableFuture<Void> abandoned = new CompletableFuture<>();
    int waiters;
  }

  private final Cache<Key, ClusterScans.Result> results;
  private final Map<Key, PendingScan> inFlight = new HashMap<>();
  private final Counter hits;
  private final Counter misses;

  /** Creates a cache whose entries expire by {@code ticker}, a monotonic nanosecond clock. */
  public ScanCache(Ticker ticker, MeterRegistry registry) {
    results =
        Caffeine.newBuilder()
            .ticker(ticker)
            .maximumWeight(MAX_BYTES)
            .weigher((Key key, ClusterScans.Result result) ->
                Ints.saturatedCast(
                    BYTES_PER_ENTRY
                        + key.request().size()
                        + (long) HEAP_FACTOR * result.response().getSerializedSize()))
            .expireAfter(
                Expiry.writing((Key key, ClusterScans.Result result) ->
                    result.isComplete()
                        ? key.lifetime()
                        : Comparators.min(key.lifetime(), INCOMPLETE_LIFETIME)))
            // Cache maintenance takes microseconds; a thread pool would cost more.
            .executor(Runnable::run)
            .build();
    hits = requests(registry, "hit");
    misses = requests(registry, "miss");
  }

  private static Counter requests(MeterRegistry registry, String outcome) {
    return Counter.builder("tallyring.answer.cache.requests")
        .description("Lookups in the cache of scan results")
        .tag("outcome", outcome)
        .register(registry);
  }

  /**
   * Returns the cached result, joins a scan in flight, or starts one.
   *
   * @param abandoned completes when the caller stops waiting
   * @param scan starts the scan; its argument completes when all callers have stopped waiting
   */
  public CompletableFuture<ClusterScans.Result> get(
      Key key,
      CompletableFuture<?> abandoned,
      Function<CompletableFuture<?>, CompletableFuture<ClusterScans.Result>> scan) {
    PendingScan pending;
    boolean first;
    synchronized (this) {
      ClusterScans.Result cached = results.getIfPresent(key);
      first = cached == null && !inFlight.containsKey(key);
      (first ? misses : hits).increment();
      if (cached != null) {
        return CompletableFuture.completedFuture(cached);
      }
      pending = inFlight.computeIfAbsent(key, added -> new PendingScan());
      pending.waiters++;
    }
    var _ = abandoned.thenRun(() -> removeWaiter(key, pending));
    if (first) {
      var unusedScan =
          CompletableFuture.completedFuture(pending.abandoned)
              .thenCompose(scan)
              .whenComplete((result, failure) -> finish(key, pending, result, failure));
    }
    return pending.result.copy();
  }

  private void finish(
      Key key,
      PendingScan pending,
      ClusterScans.@Nullable Result result,
      @Nullable Throwable failure) {
    synchronized (this) {
      inFlight.remove(key, pending);
      if (result != null) {
        results.put(key, result);
      }
    }
    if (result == null) {
      pending.result.completeExceptionally(Objects.requireNonNull(failure));
    } else {
      pending.result.complete(result);
    }
  }

  private void removeWaiter(Key key, PendingScan pending) {
    synchronized (this) {
      if (--pending.waiters > 0 || !inFlight.remove(key, pending)) {
        return;
      }
    }
    pending.abandoned.complete(null);
  }
}
