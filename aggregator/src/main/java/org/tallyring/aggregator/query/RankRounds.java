package org.tallyring.aggregator.query;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.transport.round.Rounds;
import org.tallyring.transport.round.Scheduler;

/**
 * Runs concurrent queries for ranks in the same ranking as one query for several keys. They then
 * share their planning, their calls to each shard, and their visit to each range. Thread-safe.
 */
final class RankRounds {
  private record Rank(
      ByteString key, CompletableFuture<?> abandoned, CompletableFuture<QueryResponse> result) {}

  private final BiFunction<QueryRequest, CompletableFuture<?>, CompletableFuture<QueryResponse>>
      queries;

  /** By the query without its key. */
  private final Rounds<QueryRequest, Rank> rounds;

  /**
   * @param queries runs a query until a future reports that it is abandoned
   */
  RankRounds(
      Scheduler scheduler,
      BiFunction<QueryRequest, CompletableFuture<?>, CompletableFuture<QueryResponse>> queries) {
    this.queries = queries;
    rounds = new Rounds<>(scheduler, this::start);
  }

  /** Whether a query can be combined. One with {@code rank_keys} is measured, and runs alone. */
  static boolean accepts(QueryRequest request) {
    return !request.getRankOf().isEmpty()
        && request.getRanksOfCount() == 0
        && !request.getRankKeys()
        && RequestChecks.isFlat(request);
  }

  CompletableFuture<QueryResponse> run(QueryRequest request, CompletableFuture<?> abandoned) {
    // One caller's invalid key must not fail the others.
    RequestChecks.checkKey("key", request.getRankOf());
    Rank rank = new Rank(request.getRankOf(), abandoned, new CompletableFuture<>());
    rounds.add(request.toBuilder().clearRankOf().build(), rank);
    return rank.result();
  }

  private CompletableFuture<?> start(QueryRequest ranking, List<Rank> ranks) {
    if (ranks.size() == 1) {
      return alone(ranking, ranks.get(0));
    }
    QueryRequest.Builder all = ranking.toBuilder();
    ranks.forEach(rank -> all.addRanksOf(rank.key()));
    CompletableFuture<?> abandoned =
        CompletableFuture.allOf(
            ranks.stream().map(Rank::abandoned).toArray(CompletableFuture<?>[]::new));
    return queries
        .apply(all.build(), abandoned)
        .thenAccept(response -> split(response, ranks))
        .exceptionally(failure -> {
          for (Rank rank : ranks) {
            // Only this error concerns some keys and not the others.
            if (Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE) {
              var _ = alone(ranking, rank);
            } else {
              rank.result().completeExceptionally(failure);
            }
          }
          return null;
        });
  }

  private CompletableFuture<?> alone(QueryRequest ranking, Rank rank) {
    return queries
        .apply(ranking.toBuilder().setRankOf(rank.key()).build(), rank.abandoned())
        .thenApply(rank.result()::complete)
        .exceptionally(rank.result()::completeExceptionally);
  }

  private static void split(QueryResponse response, List<Rank> ranks) {
    QueryResponse.Builder own = response.toBuilder().clearRanksOf();
    QueryRow root = response.getTotal().toBuilder().clearRows().build();
    for (int i = 0; i < ranks.size(); i++) {
      own.setTotal(root.toBuilder().addRows(response.getTotal().getRows(i)));
      ranks.get(i).result().complete(own.build());
    }
  }
}
