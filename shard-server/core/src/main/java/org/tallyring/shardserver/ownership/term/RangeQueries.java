package org.tallyring.shardserver.ownership.term;

import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.limit.Limits;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.query.PublishedRankings;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.ownership.intake.HistoryQueries;
import org.tallyring.shardserver.ownership.intake.ReadLease;
import org.tallyring.topology.window.Elapsed;

/**
 * Serves queries from a range's applied state until {@link #end}. Confined to the range's loop.
 *
 * <p>It outlives its ownership term if the journal rejects appends but no other shard has taken the
 * range: see {@link OwnershipTerm#reopen}.
 */
public final class RangeQueries {

  /** The maximum length of a published ranking. */
  private static final int PUBLISHED_K = Limits.RANKED_KEYS;

  /** The minimum interval between recomputations, however many collectors poll. */
  static final Duration PUBLISH_EVERY = Duration.ofMillis(200);

  /**
   * The interval while no query reads the rankings. It keeps the floors useful for the next one,
   * and removes deleted keys from the heap.
   */
  static final Duration PUBLISH_UNREAD_EVERY = Duration.ofMinutes(1);

  private final RangeEngine engine;
  private final long epoch;
  private final InstantSource clock;

  private final HistoryQueries queries;
  private final long publishedBytes;
  private final ReadLease lease;

  private @Nullable PublishedRankings latest;
  private RankingFloors latestFloors = RankingFloors.NO_FLOORS;
  private Set<Long> latestCovered = Set.of();
  private long latestRedefinitions;
  private boolean ended;

  /**
   * Creates the queries of a term that starts serving.
   *
   * @param publishedBytes the memory limit for published rankings
   */
  RangeQueries(
      RangeEngine engine,
      long epoch,
      InstantSource clock,
      Executor loop,
      Executor historyReader,
      long publishedBytes,
      ReadLease lease) {
    this.engine = engine;
    this.epoch = epoch;
    this.lease = lease;
    this.clock = clock;
    this.publishedBytes = publishedBytes;
    this.queries = new HistoryQueries(engine, loop, historyReader, () -> !ended);
  }

  /**
   * Ranks the open windows of an engine that is not serving yet. The first ranking scans all
   * counts; later ones read a few thousand.
   */
  static void prepare(RangeEngine engine, InstantSource clock) {
    engine.reads().prepareRankings(clock.millis(), PUBLISHED_K);
  }

  /** The epoch of the term that built this state. */
  long epoch() {
    return epoch;
  }

  ReadLease lease() {
    return lease;
  }

  /**
   * Withholds a result, as null, if another shard may have served the range before now. Any thread.
   */
  <T> CompletableFuture<@Nullable T> unlessStale(@Nullable T result) {
    return result == null
        ? CompletableFuture.completedFuture(result)
        : lease.confirm().thenApply(current -> current ? result : null);
  }

  /** Runs a query, which may be retried; null if this ends first. */
  <T> CompletableFuture<@Nullable T> query(Function<RangeEngine, T> query) {
    return queries.run(() -> query.apply(engine));
  }

  /**
   * See {@link RangeHandle#published}. If a namespace cannot be loaded, the result covers none, so
   * aggregators scan. An error would remove all ranges of the shard from every ranking.
   */
  CompletableFuture<RangeHandle.@Nullable Publication> publish(
      RankingFloors floors, Set<Long> namespaceUids) {
    return query(engine -> published(floors, namespaceUids))
        .exceptionally(unreadable ->
            new RangeHandle.Publication(
                epoch, rankings(new RankingFloors(Map.of(), Set.of())), Set.of()));
  }

  /** Confirms the last rankings without ranking any key. So the result covers no namespace. */
  CompletableFuture<RangeHandle.@Nullable Publication> publishUnread(RankingFloors floors) {
    long now = clock.millis();
    PublishedRankings known = latest;
    return known == null
            || Elapsed.atLeast(PUBLISH_UNREAD_EVERY.toMillis(), known.publishedAtMillis(), now)
        ? publish(floors, Set.of())
        : CompletableFuture.completedFuture(
            new RangeHandle.Publication(epoch, known.asOf(now), Set.of()));
  }

  private RangeHandle.Publication published(RankingFloors floors, Set<Long> namespaceUids) {
    long now = clock.millis();
    Set<Long> covered =
        namespaceUids.stream()
            .filter(engine.reads()::isCurrent)
            .filter(uid -> !engine.reads().hasExpiredOpenWindow(uid, now))
            .collect(Collectors.toSet());
    if (!latestCovered.containsAll(covered)
        || latestRedefinitions != engine.reads().redefinitions()) {
      // The last publication may be older than a restore, or than the deletion of a metric.
      latest = null;
    }
    latestRedefinitions = engine.reads().redefinitions();
    latestCovered = covered;
    return new RangeHandle.Publication(epoch, rankings(floors), covered);
  }

  private PublishedRankings rankings(RankingFloors floors) {
    long now = clock.millis();

    PublishedRankings known = latest;
    if (known != null
        && !Elapsed.atLeast(PUBLISH_EVERY.toMillis(), known.publishedAtMillis(), now)
        && floors.isServedBy(latestFloors)) {
      return known;
    }

    PublishedRankings fresh =
        engine.reads().publish(now, PUBLISHED_K, floors, publishedBytes).asOf(now);
    latestFloors = floors;
    latest = fresh;
    return fresh;
  }

  boolean isEnded() {
    return ended;
  }

  /** Stops serving. Queries in progress complete with null. */
  void end() {
    ended = true;
  }
}
