package org.tallyring.client;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shares a result among equal queries, for as long as its server has said that it cannot change. A
 * query gets a result only if that time includes its own start, so the result is as fresh as that
 * of its own request would be. When it has expired, one query fetches the next for all. Queries
 * whose responses have no such time, such as counts, are never shared. Thread-safe.
 */
final class SharedResults {

  static final int MAX_RESULTS = 256;

  /** The longest that a slow request delays the queries that could share its result. */
  static final Duration MAX_WAIT = Duration.ofMillis(20);

  /** A query may wait twice before its timeout starts, which would distort a shorter one. */
  static final Duration MIN_TIMEOUT = MAX_WAIT.multipliedBy(5);

  /** After this time, a result no longer shows that its query is frequent. */
  private static final long UNUSED_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * A response.
   *
   * @param result converts it; unless it is shared, the thread of its caller does that
   * @param maxAge counts from the start of its request; null if the server has named none
   */
  record Response<A>(Supplier<A> result, @Nullable Duration maxAge) {}

  private record Shared(
      Supplier<?> result, long validUntil, AtomicBoolean fetching, CompletableFuture<?> replaced) {}

  private volatile Map<Object, Shared> results = new ConcurrentHashMap<>();
  private final LongSupplier nanos;
  private final BiConsumer<Runnable, Duration> timer;

  SharedResults(LongSupplier nanos, BiConsumer<Runnable, Duration> timer) {
    this.nanos = nanos;
    this.timer = timer;
  }

  /** Returns the result of a query. Equal queries must have the same type of result. */
  <A> CompletableFuture<Supplier<A>> get(
      Object query, Supplier<CompletableFuture<Response<A>>> request) {
    return get(query, request, nanos.getAsLong());
  }

  @SuppressWarnings("unchecked") // An equal query has stored the result.
  private <A> CompletableFuture<Supplier<A>> get(
      Object query, Supplier<CompletableFuture<Response<A>>> request, long startedAt) {
    Shared last = results.get(query);
    if (last == null) {
      return fetch(query, request);
    }
    if (last.validUntil() - startedAt >= 0) {
      return CompletableFuture.completedFuture((Supplier<A>) last.result());
    }
    if (last.fetching().getAndSet(true)) {
      return last.replaced().thenCompose(done -> get(query, request, startedAt));
    }
    Runnable release =
        () -> {
          results.remove(query, last);
          last.replaced().complete(null);
        };
    timer.accept(release, MAX_WAIT);
    return fetch(query, request).whenComplete((result, failure) -> release.run());
  }

  private <A> CompletableFuture<Supplier<A>> fetch(
      Object query, Supplier<CompletableFuture<Response<A>>> request) {
    long sentAt = nanos.getAsLong();
    Map<Object, Shared> atStart = results;
    return request
        .get()
        .thenApply(response -> {
          Duration maxAge = response.maxAge();
          if (maxAge == null) {
            return response.result();
          }
          A converted = response.result().get();
          Supplier<A> result = () -> converted;
          keep(atStart, query, result, sentAt + maxAge.toNanos());
          return result;
        });
  }

  private void keep(Map<Object, Shared> kept, Object query, Supplier<?> result, long validUntil) {
    long now = nanos.getAsLong();
    kept.values().removeIf(old -> now - old.validUntil() > UNUSED_NANOS);
    if (kept.size() < MAX_RESULTS) {
      kept.put(
          query, new Shared(result, validUntil, new AtomicBoolean(), new CompletableFuture<>()));
    }
  }

  /** Drops all results, also those in flight, so that the client adds no lag to a deletion. */
  void clear() {
    results = new ConcurrentHashMap<>();
  }
}
