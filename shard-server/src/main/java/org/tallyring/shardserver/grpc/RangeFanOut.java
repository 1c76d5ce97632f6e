package org.tallyring.shardserver.grpc;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.ownership.OwnedRange;

/** Puts one question to several ranges held here. */
final class RangeFanOut {

  private RangeFanOut() {}

  /** Asks ranges held here, then hands the answers of those that serve over, one by one. */
  static <A, R> CompletableFuture<R> fromEach(
      Collection<OwnedRange> ranges,
      Function<OwnedRange, CompletableFuture<@Nullable A>> question,
      BiConsumer<OwnedRange, A> take,
      Supplier<R> result) {
    List<OwnedRange> asked = List.copyOf(ranges);
    List<CompletableFuture<@Nullable A>> answers = new ArrayList<>();
    asked.forEach(range -> answers.add(question.apply(range)));
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
        .thenApply(
            all -> {
              for (int i = 0; i < asked.size(); i++) {
                A answer = answers.get(i).join();
                if (answer != null) {
                  take.accept(asked.get(i), answer);
                }
              }
              return result.get();
            });
  }
}
