package org.tallyring.shardserver.ranking;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.shardserver.ownership.term.RangeHandle;

/** Runs one query on several local ranges. */
public final class RangeFanOut {

  private RangeFanOut() {}

  /** Queries all ranges, then passes the result of each serving range to the collector in turn. */
  public static <A, R> CompletableFuture<R> fromEach(
      Collection<RangeHandle> ranges,
      Function<RangeHandle, CompletableFuture<@Nullable A>> query,
      BiConsumer<RangeHandle, A> collector,
      Supplier<R> result) {
    List<RangeHandle> queried = List.copyOf(ranges);
    List<CompletableFuture<@Nullable A>> responses = new ArrayList<>();
    Loop.together(() -> queried.forEach(range -> responses.add(query.apply(range))));
    return CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
        .thenApply(all -> {
          for (int i = 0; i < queried.size(); i++) {
            A response = responses.get(i).resultNow();
            if (response != null) {
              collector.accept(queried.get(i), response);
            }
          }
          return result.get();
        });
  }
}
