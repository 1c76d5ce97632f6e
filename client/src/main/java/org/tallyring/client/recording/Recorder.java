package org.tallyring.client.recording;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.RecordResult;
import org.tallyring.client.RecordTotals;
import org.tallyring.client.TallyringException;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Records the increments of one namespace. A row acquires its share of the {@link ByteBudget}, and
 * enters the {@link Lanes}, directly or through the {@link Backlog}. Only a full budget blocks the
 * caller. Thread-safe.
 */
public final class Recorder {

  /** The estimated size of a future and its callbacks. */
  private static final int FUTURE_BYTES = 96;

  private final RecordingSettings settings;
  private final TopologyFeed feed;
  private final MetricCatalog catalog;
  private final EventLoop loop;
  private final ByteBudget budget;
  private final RecordingCounts counts = new RecordingCounts();
  private final Results results;
  final Backlog backlog;
  private final Function<ClusterTopology, Lanes> newLanes;
  private final Consumer<ClusterTopology> listener = this::topologyChanged;
  private final AtomicBoolean closing = new AtomicBoolean();
  private final CompletableFuture<Object> ended = new CompletableFuture<>();

  /** Null until the first topology snapshot gives the number of ranges. */
  private volatile @Nullable Lanes lanes;

  private volatile List<Integer> stalledRanges = List.of();

  /**
   * Creates a recorder that listens to the feed. The caller starts and closes the feed.
   *
   * @param callbacks completes futures
   * @param random generates the 16-byte session ids, which must never collide
   */
  public Recorder(
      RecordingSettings settings,
      TopologyFeed feed,
      MetricCatalog catalog,
      ShardChannels channels,
      EventLoop loop,
      Executor callbacks,
      RandomGenerator random) {
    this.settings = settings;
    this.feed = feed;
    this.catalog = catalog;
    this.loop = loop;
    budget = new ByteBudget(settings.maxBytesInFlight(), settings.maxBlock());
    results =
        new Results(
            callbacks,
            budget,
            settings.onFailure(),
            counts,
            () -> withLanes(Lanes::delivered),
            catalog::expire);
    backlog = new Backlog(catalog, results, loop, () -> lanes);
    newLanes =
        first -> new Lanes(first, settings, feed, channels, loop, budget, results, counts, random);
    feed.addListener(listener);
    loop.schedule(this::tick, settings.tick());
  }

  /**
   * Records an increment, fire-and-forget. Failures go to the failure listener.
   *
   * @throws TallyringException if the buffer stays full for {@code maxBlock}
   * @throws IllegalStateException if the recorder is closed
   */
  public void record(Row row) {
    append(row, null, null, true);
  }

  /** As {@link #record}, but returns false at once if the buffer is full. */
  public boolean tryRecord(Row row) {
    return append(row, null, null, false);
  }

  /** As {@link #record}, but returns the outcome as a future. */
  public CompletableFuture<RecordResult> recordAsync(Row row) {
    CompletableFuture<RecordResult> future = new CompletableFuture<>();
    append(row, null, future, true);
    return future;
  }

  /**
   * As {@link #record}, for an increment from a source. It is not sent if its range has already
   * counted it. If an increment fails, other than by the rejection of its own row, no later
   * increment is sent to its range, because the range would then treat the failed one as counted.
   *
   * @param part the part of the source that it was read from
   * @param position its position in the part
   * @throws TallyringException as in {@link #record}, and after such a failure
   */
  public void recordFrom(SourceSection part, long position, Row row) {
    recordFrom(part, position, 0, row);
  }

  /** As above, for one of several increments at a position, which are numbered from 1. */
  public void recordFrom(SourceSection part, long position, int ordinal, Row row) {
    append(row, new SourceLocation(part, position, ordinal), null, true);
  }

  /**
   * As {@link #recordAsync}, and returns the key's count. A row with a quota never blocks or
   * throws.
   */
  public CountedOutcome recordAndCount(Row row) {
    CountedOutcome outcome = new CountedOutcome(row);
    try {
      if (append(row, null, outcome, row.quota() == null)) {
        // A decision needs its scale. Without a topology, the lookup also reveals an invalid token.
        catalog.keepFresh();
      } else {
        outcome.completeExceptionally(
            TallyringException.definite(
                ErrorReason.ERROR_REASON_OVERLOADED, "the client's buffer is full. Retry later"));
      }
    } catch (IllegalStateException closed) {
      if (row.quota() == null) {
        throw closed;
      }
      outcome.completeExceptionally(
          TallyringException.definite(
              ErrorReason.ERROR_REASON_NOT_READY, "not sent, because the client is closed"));
    }
    return outcome;
  }

  /** The failure of a row with a quota whose outcome was cancelled. */
  public TallyringException timeout(Row row, CountedOutcome cancelled) {
    // A misspelled metric is retried for longer than the timeout, and must not fail open.
    TallyringException missing = catalog.missing(row);
    if (cancelled.maybeSent) {
      return TallyringException.inDoubt("no decision within the timeout of the quota");
    } else if (missing != null) {
      return missing;
    }
    return lanes == null ? notReady("before the timeout of its quota") : CountedOutcome.abandoned();
  }

  /** How often a shard has rejected a batch because of this namespace's load. */
  public long shedBatches() {
    return counts.shedBatches();
  }

  /** The failure that stopped recording from a source; null if there is none. */
  public @Nullable TallyringException broken() {
    return results.broken();
  }

  private boolean append(
      Row row,
      @Nullable SourceLocation location,
      @Nullable CompletableFuture<RecordResult> future,
      boolean mayBlock) {
    if (closing.get()) {
      throw new IllegalStateException("client: closed (expected: open)");
    }
    Lanes open = lanes;
    Row resolved = open == null ? null : backlog.bypass(row, location);
    // After the choice of the path, so that a row cannot bypass one that failed in the backlog.
    TallyringException broken = location == null ? null : broken();
    if (broken != null) {
      throw broken;
    }
    int bytes =
        row.bytes()
            + (future == null ? 0 : FUTURE_BYTES)
            + (resolved == null ? Backlog.ENTRY_BYTES : 0);
    if (mayBlock) {
      acquire(bytes);
    } else if (!budget.tryAcquire(bytes)) {
      countRejected(ErrorReason.ERROR_REASON_OVERLOADED);
      return false;
    }
    if (open != null && resolved != null) {
      try {
        open.append(resolved, bytes, location, future, Intake.NOW);
        return true;
      } catch (IllegalStateException laneClosed) {
        // The backlog passes the row to the lane's replacement, unless the recorder is closed.
      }
    }
    try {
      backlog.add(row, bytes, location, future);
    } catch (IllegalStateException closed) {
      budget.release(bytes);
      throw closed;
    }
    return true;
  }

  private void acquire(int bytes) {
    try {
      budget.acquire(bytes);
    } catch (TallyringException full) {
      countRejected(full.reason());
      throw full;
    }
  }

  private void withLanes(Consumer<Lanes> action) {
    Lanes open = lanes;
    if (open != null) {
      action.accept(open);
    }
  }

  /** Completes when every increment recorded so far has an outcome, and its report is queued. */
  public CompletableFuture<?> flush() {
    CompletableFuture<Void> settled =
        backlog
            .passed()
            .thenCompose(passed -> {
              Lanes open = lanes;
              return open == null ? CompletableFuture.completedFuture(null) : open.flush();
            });
    return unlessEnded(settled);
  }

  /** Completes after some work on the loop, or when the recorder has ended. It never fails. */
  private CompletableFuture<?> unlessEnded(CompletableFuture<?> work) {
    loop.supervise(work);
    return CompletableFuture.anyOf(work, ended).exceptionallyCompose(bug -> ended);
  }

  /** Seals all open batches without lingering. */
  void sendNow() {
    withLanes(Lanes::seal);
  }

  /**
   * Fails the increments that were recorded at or before a time, as at their deadline.
   *
   * @param limit completes "not sent" in the error message
   * @return completes when their reports are queued
   */
  public CompletableFuture<?> abort(long recordedBy, String limit) {
    sendNow();
    return unlessEnded(CompletableFuture.runAsync(() -> expire(recordedBy, limit), loop));
  }

  /** The cumulative outcomes of the increments. */
  public RecordTotals totals() {
    return counts.totals();
  }

  /** The number of increments accepted so far. */
  public long recorded() {
    Lanes open = lanes;
    return backlog.added() + (open == null ? 0 : open.increments());
  }

  /** The number of accepted increments without an outcome. */
  public long waiting() {
    // Read the outcomes first; otherwise concurrent increments could make the result negative.
    long ended = counts.ended();
    return recorded() - ended;
  }

  /** The number of connected shard streams. */
  public int streams() {
    Lanes open = lanes;
    return open == null ? 0 : open.connections();
  }

  /** The ids of the ranges whose batches waited without progress at the last timeout check. */
  public List<Integer> stalledRanges() {
    return stalledRanges;
  }

  /** The number of batch retries. */
  public long repeatedBatches() {
    return counts.repeatedBatches();
  }

  /**
   * Adds a listener for the latency of each acknowledged batch, in nanoseconds since its first
   * increment. It is called on the loop and must not block.
   */
  public void onDuration(LongConsumer listener) {
    counts.onDuration(listener);
  }

  /**
   * Adds a listener that is called once per reason of definite failures, with that reason's live
   * counter.
   */
  public void onNewReason(BiConsumer<ErrorReason, LongAdder> listener) {
    counts.onNewReason(listener);
  }

  /** Counts an increment that was rejected before it was buffered. */
  public void countRejected(ErrorReason reason) {
    counts.refused(reason, 1);
  }

  /** The size of the unacknowledged increments, in bytes. */
  public long bytesInFlight() {
    return budget.used();
  }

  /**
   * Stops accepting increments, flushes, and fails those that are unacknowledged at their deadline.
   *
   * @return completes when every increment has an outcome, and its report is queued
   */
  public CompletableFuture<?> close() {
    if (closing.compareAndSet(false, true)) {
      budget.close();
      backlog.close();
      loop.supervise(
          backlog
              .passed()
              .thenRun(() -> withLanes(Lanes::closeIntakes))
              .thenCompose(closed -> flush())
              .thenRunAsync(
                  () -> {
                    withLanes(Lanes::close);
                    feed.removeListener(listener);
                    ended.complete(null);
                  },
                  loop));
    }
    return ended.copy();
  }

  /** Fails all increments without an outcome, and all further ones, after the loop has stopped. */
  public synchronized void stop(TallyringException cause) {
    try {
      results.stopSource(cause);
      backlog.stop(cause);
      // Callers then add their rows to the backlog.
      withLanes(Lanes::closeIntakes);
      results.failAll(cause);
    } finally {
      ended.complete(null);
    }
  }

  private void topologyChanged(ClusterTopology topology) {
    Lanes open = lanes;
    if (ended.isDone()) {
      return;
    }
    if (open != null) {
      open.topologyChanged(topology);
    } else {
      lanes = newLanes.apply(topology);
      backlog.start();
    }
  }

  private void tick() {
    if (ended.isDone()) {
      return;
    }
    loop.schedule(this::tick, settings.tick());
    expire(loop.nanoTime() - settings.deadline().toNanos(), "within " + settings.deadline());
    Lanes open = lanes;
    if (open == null) {
      return;
    }
    if (open.tick()) {
      feed.resubscribe();
    }
    stalledRanges = open.stalledRanges();
  }

  private void expire(long recordedBy, String limit) {
    backlog.expire(recordedBy, () -> notReady(limit));
    withLanes(open -> open.expire(recordedBy, limit));
  }

  private TallyringException notReady(String limit) {
    String trouble = feed.trouble();
    return TallyringException.definite(
        ErrorReason.ERROR_REASON_NOT_READY,
        "not sent "
            + limit
            + ", because no server returned the "
            + (lanes == null ? "topology" : "metric's definition")
            + (trouble == null ? "" : "; " + trouble)
            + ". Check that servers has the address of a live shard or aggregator");
  }
}
