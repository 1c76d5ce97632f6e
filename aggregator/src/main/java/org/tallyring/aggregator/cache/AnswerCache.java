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
 * Caches the results of scans, and lets concurrent queries share one. Thread-safe.
 *
 * <p>A final window changes only through a late correction, which raises a counter that the
 * collector receives within a period. The counters and the ownership changes are part of the key,
 * so an outdated result is never found again. They are read before the scan: a correction in
 * between costs one scan too many, and never hides.
 */
public final class AnswerCache {

  /** The longest that a result which lacks a range is served. */
  private static final Duration INCOMPLETE_LIFETIME = Duration.ofSeconds(1);

  private static final long MAX_BYTES = 64L << 20;
  private static final int BYTES_PER_ENTRY = 500;

  /** Messages take about this many times their encoded size on the heap. */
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
  private static final class Flight {
    final CompletableFuture<ClusterScans.Result> result = new CompletableFuture<>();
    final CompletableFuture<Void> abandoned = new CompletableFuture<>();
    int waiters;
  }

  private final Cache<Key, ClusterScans.Result> results;
  private final Map<Key, Flight> flights = new HashMap<>();
  private final Counter hits;
  private final Counter misses;

  /**
   * An empty cache.
   *
   * @param ticker a monotonic clock, in nanoseconds
   */
  public AnswerCache(Ticker ticker, MeterRegistry registry) {
    results =
        Caffeine.newBuilder()
            .ticker(ticker)
            .maximumWeight(MAX_BYTES)
            .weigher(
                (Key key, ClusterScans.Result result) ->
                    Ints.saturatedCast(
                        BYTES_PER_ENTRY
                            + key.request().size()
                            + (long) HEAP_FACTOR * result.response().getSerializedSize()))
            .expireAfter(
                Expiry.writing(
                    (Key key, ClusterScans.Result result) ->
                        result.isComplete()
                            ? key.lifetime()
                            : Comparators.min(key.lifetime(), INCOMPLETE_LIFETIME)))
            // Its upkeep takes microseconds; a thread pool would cost more.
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
   * The cached result, or that of a scan.
   *
   * @param abandoned completes when the caller stops waiting
   * @param scan gets a future that completes when all callers have
   */
  public CompletableFuture<ClusterScans.Result> get(
      Key key,
      CompletableFuture<?> abandoned,
      Function<CompletableFuture<?>, CompletableFuture<ClusterScans.Result>> scan) {
    Flight flight;
    boolean first;
    synchronized (this) {
      ClusterScans.Result cached = results.getIfPresent(key);
      first = cached == null && !flights.containsKey(key);
      (first ? misses : hits).increment();
      if (cached != null) {
        return CompletableFuture.completedFuture(cached);
      }
      flight = flights.computeIfAbsent(key, added -> new Flight());
      flight.waiters++;
    }
    var unused = abandoned.thenRun(() -> leave(key, flight));
    if (first) {
      var unusedScan =
          CompletableFuture.completedFuture(flight.abandoned)
              .thenCompose(scan)
              .whenComplete((result, failure) -> land(key, flight, result, failure));
    }
    return flight.result.copy();
  }

  private void land(
      Key key, Flight flight, ClusterScans.@Nullable Result result, @Nullable Throwable failure) {
    synchronized (this) {
      flights.remove(key, flight);
      if (result != null) {
        results.put(key, result);
      }
    }
    if (result == null) {
      flight.result.completeExceptionally(Objects.requireNonNull(failure));
    } else {
      flight.result.complete(result);
    }
  }

  private void leave(Key key, Flight flight) {
    synchronized (this) {
      if (--flight.waiters > 0 || !flights.remove(key, flight)) {
        return;
      }
    }
    flight.abandoned.complete(null);
  }
}
