package org.tallyring.shardserver.ownership;

import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.limit.Limits;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.query.PublishedRankings;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.topology.window.Elapsed;

/**
 * What a range's applied state answers, until it is ended. Belongs to the range's loop.
 *
 * <p>It outlives the tenure that made it when the journal took no more appends though nobody else
 * has the range: see {@link OwnershipTerm#reopen}.
 */
final class RangeQueries {

  /** The longest rankings that are published. */
  private static final int PUBLISHED_K = Limits.RANKED_KEYS;

  /** Rankings are not computed anew more often than this, however many collectors ask. */
  static final Duration PUBLISH_EVERY = Duration.ofMillis(200);

  private final RangeEngine engine;
  private final long epoch;
  private final InstantSource clock;

  private final HistoryQueries queries;
  private final long publishedBytes;

  private @Nullable PublishedRankings latest;
  private RankingFloors latestFloors = RankingFloors.OF_NOTHING;
  private boolean ended;

  /**
   * The questions to the state of a tenure that begins to serve.
   *
   * @param publishedBytes how much the published rankings may take
   */
  RangeQueries(
      RangeEngine engine,
      long epoch,
      InstantSource clock,
      Executor loop,
      Executor historyReader,
      long publishedBytes) {
    this.engine = engine;
    this.epoch = epoch;
    this.clock = clock;
    this.publishedBytes = publishedBytes;
    this.queries = new HistoryQueries(engine, loop, historyReader, () -> !ended);
  }

  /**
   * Ranks the open windows of an engine that nobody asks yet. The first time that takes a scan of
   * all counts, from then on a few thousand are looked at.
   */
  static void prepare(RangeEngine engine, InstantSource clock) {
    engine.publish(clock.millis(), PUBLISHED_K);
  }

  /** The epoch of the tenure that counted what is asked for. */
  long epoch() {
    return epoch;
  }

  /** Runs a query, which may be repeated; null if this ends first. */
  <T> CompletableFuture<@Nullable T> ask(Function<RangeEngine, T> question) {
    return queries.run(() -> question.apply(engine));
  }

  /** See {@link OwnedRange#published}. */
  PublishedRankings published(RankingFloors floors) {
    long now = clock.millis();

    PublishedRankings known = latest;
    if (known != null
        && !Elapsed.atLeast(PUBLISH_EVERY.toMillis(), known.publishedAtMillis(), now)
        && floors.isServedBy(latestFloors)) {
      return known;
    }
    latestFloors = floors;
    PublishedRankings fresh = engine.publish(now, PUBLISHED_K, floors, publishedBytes).asOf(now);
    latest = fresh;
    return fresh;
  }

  /** Whether nothing may be asked any more. */
  boolean isEnded() {
    return ended;
  }

  /** From now on nothing may be asked; what is being made answers null. */
  void end() {
    ended = true;
  }
}
