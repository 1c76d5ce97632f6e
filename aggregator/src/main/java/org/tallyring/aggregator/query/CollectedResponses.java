package org.tallyring.aggregator.query;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;

/**
 * Keeps each response that was built from the collected rankings, for as long as its query would
 * return the same. A repeated request then needs no admission, parsing or planning. The caller must
 * have authorized it. Thread-safe.
 *
 * @param <K> a request as it arrives, which includes its namespace
 * @param <R> a response
 */
public final class CollectedResponses<K, R> {

  private static final int MAX_RESPONSES = 1_000;

  private record Kept<R>(R response, QueryRequest query, AnswerLabel label, LongSupplier maxAge) {}

  private final Queries queries;

  /** Most responses are outdated within 250 ms, so none needs to survive a garbage collection. */
  private final Cache<K, Kept<R>> kept =
      Caffeine.newBuilder().weakValues().maximumSize(MAX_RESPONSES).executor(Runnable::run).build();

  public CollectedResponses(Queries queries) {
    this.queries = queries;
  }

  /**
   * Returns the response to a request; null if its query must run.
   *
   * @param maxAge learns for how many more nanoseconds the response cannot change
   */
  public @Nullable R find(K request, LongConsumer maxAge) {
    Kept<R> found = kept.policy().getIfPresentQuietly(request);
    long nanos = found == null ? -1 : found.maxAge().getAsLong();
    if (found == null || nanos < 0) {
      return null;
    }
    maxAge.accept(nanos);
    queries.measureReuse(found.query(), found.label());
    return found.response();
  }

  /**
   * Runs the query of a request as {@link Queries#run} does, and keeps the response if it can.
   *
   * @param maxAge as in {@link #find}; not called for the result of a scan or a lookup
   */
  public CompletableFuture<R> run(
      K request,
      QueryRequest query,
      Duration timeout,
      LongConsumer maxAge,
      Function<QueryResponse, R> conversion) {
    AtomicReference<@Nullable LongSupplier> collected = new AtomicReference<>();
    return queries.run(
        query,
        timeout,
        collected::set,
        result -> {
          R response = conversion.apply(result);
          LongSupplier nanos = collected.get();
          if (nanos != null) {
            kept.put(request, new Kept<>(response, query, result.getLabel(), nanos));
            maxAge.accept(Math.max(0, nanos.getAsLong()));
          }
          return response;
        });
  }
}
