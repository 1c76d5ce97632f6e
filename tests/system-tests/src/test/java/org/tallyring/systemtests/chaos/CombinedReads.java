package org.tallyring.systemtests.chaos;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.tallyring.client.Query;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.WindowSelection;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;

/**
 * Makes concurrent counts and ranks through one client, which sends them in rounds. Every count,
 * also that of a ranked key, must include the increments acknowledged before its own call began.
 *
 * <p>This class also runs with the previous release's client, except for {@link #ranksOf}. Call its
 * methods from one thread.
 */
final class CombinedReads implements AutoCloseable {

  private static final int BLOCKING_CALLERS = 4;
  private static final int ASYNC_CALLERS = 6;
  private static final int RANKED_TOGETHER = 5;

  private final TallyringClient client;
  private final List<String> keys;
  private final IntUnaryOperator cellOfKey;
  private final ReadCheck counts;
  private final RankingCheck ranks;
  private final String metric;
  private final Random random;
  private final ExecutorService callers = Executors.newFixedThreadPool(BLOCKING_CALLERS);
  private final Differences wrong = new Differences();
  private final AtomicLong responses = new AtomicLong();

  /**
   * Prepares reads of the metric of {@code ranks}.
   *
   * @param cellOfKey maps an index of {@code keys} to its cell in {@code counts}
   */
  CombinedReads(
      TallyringClient client,
      List<String> keys,
      IntUnaryOperator cellOfKey,
      ReadCheck counts,
      RankingCheck ranks,
      long seed) {
    this.client = client;
    this.keys = keys;
    this.cellOfKey = cellOfKey;
    this.counts = counts;
    this.ranks = ranks;
    metric = ranks.metric;
    random = new Random(seed);
  }

  /**
   * Starts many reads at once, and waits for their ends.
   *
   * @param severalKeys whether one of them requests the ranks of several keys
   * @return the errors of the reads that failed
   */
  List<String> read(boolean severalKeys) {
    List<CompletableFuture<?>> reads = new ArrayList<>();
    for (int i = 0; i < BLOCKING_CALLERS / 2; i++) {
      String key = anyKey();
      reads.add(
          CompletableFuture.runAsync(
              () -> expect("count", key).accept(client.count(metric, key)), callers));
      reads.add(
          CompletableFuture.runAsync(
              () -> expectRank(key).accept(client.query(rankOf(key)).toProto()), callers));
    }
    for (int i = 0; i < ASYNC_CALLERS; i++) {
      String key = anyKey();
      LongConsumer count = expect("count", key);
      reads.add(
          client
              .async()
              .count(metric, List.of(key), WindowSelection.allTime())
              .thenAccept(found -> count.accept(found.byKey().getOrDefault(key, -1L))));
      Consumer<QueryResponse> rank = expectRank(key);
      reads.add(
          client.async().query(rankOf(key)).thenAccept(found -> rank.accept(found.toProto())));
    }
    if (severalKeys) {
      reads.add(ranksOf(Stream.generate(this::anyKey).limit(RANKED_TOGETHER).toList()));
    }
    List<String> failures = new ArrayList<>();
    for (CompletableFuture<?> read : reads) {
      try {
        read.join();
        responses.incrementAndGet();
      } catch (CompletionException failed) {
        failures.add(failed.toString());
        if (!(failed.getCause() instanceof TallyringException)) {
          wrong.add("combined read: " + failed);
        }
      }
    }
    return failures;
  }

  /** Checks each row as the response to its key's own query. */
  private CompletableFuture<?> ranksOf(List<String> wanted) {
    List<Consumer<QueryResponse>> checks = wanted.stream().map(this::expectRank).toList();
    return client
        .async()
        .query(Query.of(metric).ranksOf(wanted))
        .thenAccept(result -> {
          QueryResponse all = result.toProto();
          for (int i = 0; i < checks.size(); i++) {
            QueryRow.Builder root = QueryRow.newBuilder().addRows(all.getTotal().getRows(i));
            checks.get(i).accept(all.toBuilder().setTotal(root).build());
          }
        });
  }

  private String anyKey() {
    return keys.get(random.nextInt(keys.size()));
  }

  private Query rankOf(String key) {
    return Query.of(metric).rankOf(key, 0);
  }

  /** Returns the check of a count. Must be called before the read begins. */
  private LongConsumer expect(String read, String key) {
    int cell = cellOfKey.applyAsInt(keys.indexOf(key));
    long atLeast = counts.atLeast(cell);
    return count ->
        counts.verify("%s, %s (combined %s)".formatted(metric, key, read), cell, atLeast, count);
  }

  /** The same for a rank. */
  private Consumer<QueryResponse> expectRank(String key) {
    LongConsumer count = expect("rank", key);
    return response -> {
      QueryRow row = response.getTotal().getRows(0);
      count.accept(row.getCount());
      if (!row.getKey().toStringUtf8().equals(key)
          || (row.getRank() == 0) != (row.getCount() == 0)) {
        wrong.add("combined rank of " + key + ": " + row);
      }
      ranks
          .difference(rankOf(key).toProto(), response)
          .ifPresent(difference -> wrong.add("combined rank: " + difference));
    };
  }

  long responses() {
    return responses.get();
  }

  /** Describes the first wrong ranks. The {@link ReadCheck} has the wrong counts. */
  List<String> differences() {
    return wrong.first();
  }

  @Override
  public void close() {
    callers.shutdownNow();
  }
}
