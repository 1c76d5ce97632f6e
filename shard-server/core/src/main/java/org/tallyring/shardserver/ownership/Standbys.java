package org.tallyring.shardserver.ownership;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.FileRegion;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.controller.PlanningInput;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.ShardContext;
import org.tallyring.transport.call.Tasks;

/**
 * Keeps warm standbys of the ranges that this shard would get if their owner failed. Thread-safe.
 *
 * <p>A {@link Standby} has a range in the state {@code RangeState.FOLLOWING} that tails the journal
 * and has loaded its event id filters. So a takeover is that of a {@link HandOff} whose owner died,
 * and is equally safe however old the standby is.
 *
 * <p>One background task runs at a time, and none starts during a failover or while this shard has
 * ranges to acquire.
 */
final class Standbys {

  private static final Logger log = LoggerFactory.getLogger(Standbys.class);

  /**
   * A pause of this multiple of its duration follows each read, so reads use about 25% of a core.
   * Waiting for history files does not count, or standbys would take minutes to catch up after a
   * burst of event ids.
   */
  private static final int PAUSE_FACTOR = 3;

  private static final long MAX_PAUSE_MILLIS = 10_000;

  /**
   * A placement plans once per shard, and each step of a rebalancing outdates it. So it waits 1 s
   * for this many shards, and then covers all changes of that time.
   */
  private static final int SHARDS_PER_PLACEMENT_SECOND = 10;

  /** BookKeeper's client can lose a response, which must not stop all other standbys. */
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(5);

  private final String shardId;
  private final RangeJournals journals;
  private final IntFunction<RangeHandle> newRange;
  private final IntPredicate recovering;
  private final Environment environment;
  private final InstantSource clock;
  private final Executor background;
  private final ScheduledExecutorService scheduler;

  /** By range id, the least recently read first. */
  private final Map<Integer, Standby> wanted = new LinkedHashMap<>();

  private @Nullable ClusterView latest;

  /** The view from which {@link #wanted} was computed. */
  private @Nullable ClusterView placed;

  /** Whether a placement, a read or the pause after it is in progress. */
  private boolean busy;

  /** Each round polls one range that is not due, so quiet ranges cost the same in any number. */
  private boolean maySample;

  /**
   * Starts without standbys; {@link #reconcile} loads them.
   *
   * @param recovering whether this shard is opening a range. After a restart, the range's record
   *     still names it as serving
   * @param background computes the placement, which runs the planner once per shard
   */
  Standbys(
      ShardContext shard,
      RangeJournals journals,
      IntFunction<RangeHandle> newRange,
      IntPredicate recovering,
      Executor background,
      ScheduledExecutorService scheduler) {
    this.shardId = shard.id();
    this.journals = journals;
    this.newRange = newRange;
    this.recovering = recovering;
    this.environment = shard.environment();
    this.clock = environment.clock();
    this.background = background;
    this.scheduler = scheduler;
    shard
        .meters()
        .standbys(() -> count(true), () -> count(false), environment.memory()::standbyBytes);
  }

  /** Drops the standbys that a view outdates, and continues loading. */
  synchronized void reconcile(ClusterView view) {
    latest = view;
    for (Standby standby : wanted.values()) {
      standby.follow(view.ranges().get(standby.rangeId));
    }
    proceed();
  }

  /**
   * Removes a range's standby for a takeover. The caller must reserve its memory, or release it.
   *
   * @param record the range's record in the view that assigns it to this shard
   * @return empty unless the standby is ready, and at most one snapshot behind
   */
  synchronized Optional<RangeHandle> take(int rangeId, RangeRecord record) {
    Standby standby = wanted.get(rangeId);
    if (standby == null) {
      return Optional.empty();
    }
    standby.follow(record);
    return standby.take();
  }

  /** Polls, retries, and drops all standbys while the heap is exhausted. Call every few seconds. */
  synchronized void maintain() {
    if (!environment.memory().takesIncrements()) {
      wanted.values().forEach(standby -> standby.backOff(clock.millis()));
    }
    maySample = true;
    proceed();
  }

  /** Drops all standbys. {@link #reconcile} must not be called afterwards. */
  synchronized void close() {
    latest = null;
    wanted.values().forEach(Standby::drop);
  }

  /** Starts the next background task, if one is due. */
  private void proceed() {
    ClusterView view = latest;
    if (busy || view == null || !isSettled(view)) {
      return;
    }
    if (placed == null
        || !placed.members().equals(view.members())
        || !placed.assignment().equals(view.assignment())) {
      busy = true;
      int seconds = view.members().size() / SHARDS_PER_PLACEMENT_SECOND;
      if (seconds == 0) {
        startPlacement();
      } else {
        var _ = scheduler.schedule(this::startPlacement, seconds, TimeUnit.SECONDS);
      }
      return;
    }
    long now = clock.millis();
    // Filters come first: they shorten a failover most for their cost, and need no heap.
    for (Standby standby : wanted.values()) {
      if (standby.needsFilters(now)) {
        cacheFilters(standby);
        return;
      }
    }
    for (Standby standby : wanted.values()) {
      if (view.ranges().get(standby.rangeId).getOwner().equals(view.assigned(standby.rangeId))
          && (standby.needsLoad(now) ? load(standby) : poll(standby))) {
        return;
      }
    }
  }

  /** Whether every range is assigned to a live shard, and this one serves its own. */
  private boolean isSettled(ClusterView view) {
    for (int rangeId = 0; rangeId < view.ranges().size(); rangeId++) {
      RangeRecord record = view.ranges().get(rangeId);
      String assigned = view.assigned(rangeId);
      boolean servedHere =
          record.getServing() && record.getOwner().equals(shardId) && !recovering.test(rangeId);
      if (!view.members().containsKey(assigned) || (assigned.equals(shardId) && !servedHere)) {
        return false;
      }
    }
    return true;
  }

  private synchronized void startPlacement() {
    ClusterView view = latest;
    if (view != null && isSettled(view)) {
      background.execute(() ->
          Tasks.run(
              () -> place(view, PlanningInput.of(view).standbys(shardId)), this::resumeLater));
    } else {
      busy = false;
    }
  }

  private synchronized void place(ClusterView view, Set<Integer> rangeIds) {
    placed = view;
    for (Standby standby : List.copyOf(wanted.values())) {
      if (!rangeIds.contains(standby.rangeId)) {
        wanted.remove(standby.rangeId);
        standby.drop();
        if (!view.assigned(standby.rangeId).equals(shardId)) {
          journals.history().evict(standby.files());
        }
      }
    }
    rangeIds.forEach(
        rangeId -> wanted.computeIfAbsent(rangeId, id -> new Standby(id, journals.history())));
    resume();
  }

  private void resumeLater(Throwable unexpected) {
    var _ = scheduler.schedule(this::resume, MAX_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  private synchronized void resume() {
    busy = false;
    if (latest != null) {
      reconcile(latest);
    }
  }

  private void cacheFilters(Standby standby) {
    List<FileRegion> regions = standby.missingFilters();
    run(
        standby,
        () -> CompletableFuture.supplyAsync(() -> map(regions), background),
        () -> 0,
        standby::addFilters,
        () -> {
          standby.filtersFailed(clock.millis());
          return true;
        });
  }

  /** A filter that would take heap yields an empty buffer, so that it is not fetched again. */
  private Map<Long, ByteBuffer> map(List<FileRegion> regions) {
    HistoryStore history = journals.history();
    Map<Long, ByteBuffer> mapped = new ConcurrentHashMap<>();
    history.readEach(
        regions,
        region -> {
          ByteBuffer filter = history.map(region.getFile(), region.getOffset(), region.getLength());
          mapped.put(region.getFile(), filter.isDirect() ? filter : ByteBuffer.allocate(0));
        });
    return mapped;
  }

  /** Starts loading the newest snapshot, and returns false if its state does not fit. */
  private boolean load(Standby standby) {
    RangeHandle range = newRange.apply(standby.rangeId);
    Runnable evicted = () -> scheduler.execute(() -> fail(standby, range));
    if (!range.term().reserveStandby(loadingBytes(standby.snapshot()), evicted)) {
      if (standby.isReady()) {
        // The next attempt can use the memory of the outdated state.
        standby.drop();
      } else {
        standby.backOff(clock.millis());
      }
      return false;
    }
    standby.startLoading(range);
    moveToEnd(standby);
    run(
        standby,
        () -> range.term().standBy(journals),
        () -> workMillis(range),
        filters -> {
          standby.addFilters(filters);
          standby.loaded(range, clock.millis());
        },
        () -> fail(standby, range));
    return true;
  }

  /**
   * Estimates the heap that a load needs. A snapshot's bytes are held next to its state. The
   * journal after it has an unknown size, but hashing makes a range about as large as this shard's
   * own.
   */
  private long loadingBytes(SnapshotReference snapshot) {
    StateMemory memory = environment.memory();
    return Math.max(
        JournalLayout.heapBytes(snapshot) + snapshot.getByteSize(),
        memory.perRange(memory.usedBytes()));
  }

  /** Starts replaying the new entries, and returns false if that is not due. */
  private boolean poll(Standby standby) {
    long now = clock.millis();
    boolean sample = !standby.isDue(now);
    RangeHandle range = standby.readyRange();
    if (range == null || (sample && !maySample)) {
      return false;
    }
    maySample &= !sample;
    SnapshotReference passed = standby.snapshot();
    moveToEnd(standby);
    run(
        standby,
        range.term()::poll,
        () -> workMillis(range),
        bytes -> {
          if (sample && bytes >= 2 * Standby.BYTES_PER_POLL) {
            // Hashing spreads the keys, so the other ranges have probably become busy too.
            wanted.values().forEach(Standby::pollSoon);
          }
          standby.polled(passed, bytes, now);
        },
        () -> fail(standby, range));
    return true;
  }

  private long workMillis(RangeHandle range) {
    return clock.millis() - range.term().historyMillis();
  }

  private void moveToEnd(Standby standby) {
    wanted.remove(standby.rangeId);
    wanted.put(standby.rangeId, standby);
  }

  /**
   * Runs a read and the pause after it. The callbacks hold this object's lock.
   *
   * @param workMillis a clock for the part of the read that earns a pause
   * @param onFailure returns whether the result was still wanted
   */
  private <T> void run(
      Standby standby,
      Supplier<CompletableFuture<T>> read,
      LongSupplier workMillis,
      Consumer<T> onResult,
      BooleanSupplier onFailure) {
    busy = true;
    Set<Long> files = standby.files();
    long startedAtMillis = workMillis.getAsLong();
    var _ =
        environment
            .orTimeout(
                CompletableFuture.completedFuture(read).thenCompose(Supplier::get), READ_TIMEOUT)
            .whenCompleteAsync(
                Tasks.guarded(
                    (result, failure) -> {
                      synchronized (this) {
                        if (failure == null) {
                          onResult.accept(result);
                        } else if (onFailure.getAsBoolean()) {
                          log.info(
                              "range {}: cannot update its standby; retrying later: {}",
                              standby.rangeId,
                              Errors.unwrap(failure).toString());
                        }
                        // The read may have cached files that a view has outdated meanwhile.
                        standby.evictObsolete(files);
                      }
                      long pause =
                          PAUSE_FACTOR * Math.max(0, workMillis.getAsLong() - startedAtMillis);
                      scheduler.schedule(
                          this::resume, Math.min(pause, MAX_PAUSE_MILLIS), TimeUnit.MILLISECONDS);
                    },
                    this::resumeLater),
                scheduler);
  }

  private synchronized boolean fail(Standby standby, RangeHandle range) {
    return standby.fail(range, clock.millis());
  }

  private synchronized long count(boolean ready) {
    return wanted.values().stream().filter(each -> each.isReady() == ready).count();
  }
}
