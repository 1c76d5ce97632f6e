package org.tallyring.shardserver.ownership.term;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;

/**
 * Runs a range's queries on its loop. Any thread may submit a query; the query target is set and
 * cleared on the loop.
 */
final class QueryDispatcher {

  private final Executor loop;

  /** The query target; the previous term's until the current one serves. */
  private volatile @Nullable RangeQueries open;

  QueryDispatcher(Executor loop) {
    this.loop = loop;
  }

  /** Ends the current target and replaces it. */
  void begin(RangeQueries queries) {
    end();
    open = queries;
  }

  /** Uses a target that is shared with another term. */
  void borrow(RangeQueries queries) {
    open = queries;
  }

  /** Stops serving queries. */
  void end() {
    RangeQueries ended = open;
    if (ended != null) {
      ended.end();
      open = null;
    }
  }

  /** The query target; null if there is none. */
  @Nullable RangeQueries target() {
    return open;
  }

  /** Runs a query; null if the range is not readable, or the result may be stale. */
  <T> CompletableFuture<@Nullable T> dispatch(
      Function<RangeQueries, CompletableFuture<@Nullable T>> query) {
    return onLoop(() -> {
      RangeQueries target = open;
      // The next term ends a borrowed target, whose counts are stale from then on.
      return target == null || target.isEnded()
          ? CompletableFuture.completedFuture(null)
          : query.apply(target).thenCompose(target::unlessStale);
    });
  }

  /** Runs a query on the loop. An exception fails only that query's future. */
  <T> CompletableFuture<@Nullable T> onLoop(Supplier<CompletableFuture<@Nullable T>> query) {
    CompletableFuture<@Nullable T> response = new CompletableFuture<>();
    loop.execute(() -> {
      try {
        query
            .get()
            .whenComplete((result, failure) -> {
              if (failure == null) {
                response.complete(result);
              } else {
                response.completeExceptionally(Errors.unwrap(failure));
              }
            });
      } catch (RuntimeException | Error error) {
        response.completeExceptionally(error);
      }
    });
    return response;
  }
}
