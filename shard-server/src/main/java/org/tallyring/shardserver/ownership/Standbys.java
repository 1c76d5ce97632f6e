package org.tallyring.shardserver.ownership;

import com.google.common.collect.Sets;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.controller.PlanningInput;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.environment.Environment;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.topology.window.Elapsed;

/**
 * Keeps warm standbys of the ranges that this shard would get if their owner failed. Thread-safe.
 *
 * <p>A standby is a range in the state {@link RangeState#FOLLOWING} that tails the journal and has
 * loaded its event id filters. So a takeover is that of a {@link HandOff} whose owner died, and is
 * equally safe however old the standby is.
 *
 * <p>When a cluster view names a new snapshot, the state is dropped at once and loaded again. A
 * standby therefore never flushes, and retains a deleted key no longer than the newest snapshot
 * does. The filters of unchanged files stay mapped meanwhile.
 *
 * <p>One background task runs at a time, and none starts during a failover or while this shard has
 * ranges to acquire.
 */
final class Standbys {

  private static final Logger log = LoggerFactory.getLogger(Standbys.class);

  /**
   * A pause of this multiple of its duration follows each read, so reads use about 25% of a core.
   */
  private static final int PAUSE_FACTOR = 3;

  private static final long MAX_PAUSE_MILLIS = 10_000;

  /**
   * A placement plans once per shard, and each step of a rebalancing outdates it. So it waits 1 s
   * for this many shards, and then covers all changes of that time.
   */
  private static final int SHARDS_PER_PLACEMENT_SECOND = 10;

  /** The retry delay for a standby that failed to load or was evicted. */
  static final long RETRY_MILLIS = 60_000;

  /** BookKeeper's client can lose a response, which must not stop all other standbys. */
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(5);

  /** The delay between reads of a journal. It doubles while they find nothing. */
  static final long MIN_POLL_MILLIS = 5_000;

  static final long MAX_POLL_MILLIS = 160_000;

  private static final class Standby {
    final int rangeId;

    /** The newest snapshot in the views; the default instance if there is none. */
    SnapshotReference snapshot = SnapshotReference.getDefaultInstance();

    /** Null unless it is loading or ready. */
    @Nullable OwnedRange range;

    boolean ready;
    long failedAtMillis = Elapsed.LONG_AGO;
    long readAtMillis = Elapsed.LONG_AGO;
    long pollMillis = MIN_POLL_MILLIS;

    /** By file. The history store shares a filter for as long as it is referenced. */
    final Map<Long, ByteBuffer> filters = new HashMap<>();

    Standby(int rangeId) {
      this.rangeId = rangeId;
    }
  }

  private final String shardId;
  private final RangeJournals journals;
  private final IntFunction<OwnedRange> newRange;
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
      IntFunction<OwnedRange> newRange,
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
      SnapshotReference snapshot = view.ranges().get(standby.rangeId).getSnapshot();
      if (!snapshot.equals(standby.snapshot)) {
        SnapshotReference before = standby.snapshot;
        standby.snapshot = snapshot;
        drop(standby);
        evictUnneeded(standby, before.getHistoryLedgerIdsList());
      }
    }
    proceed();
  }

  /**
   * Removes a range's standby for a takeover. The caller must reserve its memory, or release it.
   *
   * @param record the range's record in the view that assigns it to this shard
   * @return empty unless the standby is ready and has the newest snapshot
   */
  synchronized Optional<OwnedRange> take(int rangeId, RangeRecord record) {
    Standby standby = wanted.get(rangeId);
    if (standby == null) {
      return Optional.empty();
    }
    if (!standby.ready || !standby.snapshot.equals(record.getSnapshot())) {
      drop(standby);
      return Optional.empty();
    }
    OwnedRange range = standby.range;
    standby.range = null;
    standby.ready = false;
    return Optional.ofNullable(range);
  }

  /** Polls, retries, and drops all standbys while the heap is exhausted. Call every few seconds. */
  synchronized void maintain() {
    if (!environment.memory().takesIncrements()) {
      wanted.values().forEach(standby -> fail(standby, standby.range));
    }
    proceed();
  }

  /** Drops all standbys. {@link #reconcile} must not be called afterwards. */
  synchronized void close() {
    latest = null;
    wanted.values().forEach(Standbys::drop);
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
        var unused = scheduler.schedule(this::startPlacement, seconds, TimeUnit.SECONDS);
      }
      return;
    }
    for (Standby standby : wanted.values()) {
      RangeRecord record = view.ranges().get(standby.rangeId);
      if (record.getOwner().equals(view.assigned(standby.rangeId)) && isDue(standby)) {
        read(standby);
        return;
      }
    }
  }

  /** Whether to read a standby's journal now. Reserves the memory for one that is not loaded. */
  private boolean isDue(Standby standby) {
    return standby.ready
        ? Elapsed.atLeast(standby.pollMillis, standby.readAtMillis, clock.millis())
        : Elapsed.atLeast(RETRY_MILLIS, standby.failedAtMillis, clock.millis()) && reserve(standby);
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
      background.execute(() -> place(view, PlanningInput.of(view).standbys(shardId)));
    } else {
      busy = false;
    }
  }

  private synchronized void place(ClusterView view, Set<Integer> rangeIds) {
    placed = view;
    for (Standby standby : List.copyOf(wanted.values())) {
      if (!rangeIds.contains(standby.rangeId)) {
        wanted.remove(standby.rangeId);
        drop(standby);
        if (!view.assigned(standby.rangeId).equals(shardId)) {
          List<Long> files = standby.snapshot.getHistoryLedgerIdsList();
          standby.snapshot = SnapshotReference.getDefaultInstance();
          evictUnneeded(standby, files);
        }
      }
    }
    rangeIds.forEach(rangeId -> wanted.computeIfAbsent(rangeId, Standby::new));
    resume();
  }

  private synchronized void resume() {
    busy = false;
    if (latest != null) {
      reconcile(latest);
    }
  }

  private boolean reserve(Standby standby) {
    OwnedRange range = newRange.apply(standby.rangeId);
    Runnable evicted = () -> scheduler.execute(() -> fail(standby, range));
    if (range.term().reserveStandby(JournalLayout.heapBytes(standby.snapshot), evicted)) {
      standby.range = range;
    }
    return standby.range != null;
  }

  /** Loads a standby, or replays the new entries of its journal. */
  private void read(Standby standby) {
    busy = true;
    wanted.remove(standby.rangeId);
    wanted.put(standby.rangeId, standby);
    OwnedRange range = Objects.requireNonNull(standby.range);
    List<Long> files = standby.snapshot.getHistoryLedgerIdsList();
    long startedAtMillis = clock.millis();
    standby.readAtMillis = startedAtMillis;
    CompletableFuture<Void> read =
        standby.ready
            ? range.term().advance().thenAcceptAsync(entries -> polled(standby, entries), scheduler)
            : range
                .term()
                .standBy(journals)
                .thenAcceptAsync(filters -> loaded(standby, range, filters), scheduler);
    var unused =
        environment
            .orTimeout(read, READ_TIMEOUT)
            .whenCompleteAsync(
                (done, failure) -> {
                  if (failure != null && fail(standby, range)) {
                    log.info(
                        "range {}: cannot update its standby; retrying later: {}",
                        standby.rangeId,
                        Errors.unwrap(failure).toString());
                  }
                  // The read may have cached files that a view has outdated meanwhile.
                  evictUnneeded(standby, files);
                  long pause = PAUSE_FACTOR * (clock.millis() - startedAtMillis);
                  scheduler.schedule(
                      this::resume, Math.min(pause, MAX_PAUSE_MILLIS), TimeUnit.MILLISECONDS);
                },
                scheduler);
  }

  private synchronized void polled(Standby standby, long entries) {
    standby.pollMillis =
        entries > 0 ? MIN_POLL_MILLIS : Math.min(2 * standby.pollMillis, MAX_POLL_MILLIS);
  }

  private synchronized void loaded(
      Standby standby, OwnedRange range, Map<Long, ByteBuffer> filters) {
    standby.filters.putAll(filters);
    standby.pollMillis = MIN_POLL_MILLIS;
    standby.ready = standby.range == range;
  }

  /**
   * Drops a state and delays the next load. Returns false if the state is no longer the standby's.
   */
  private synchronized boolean fail(Standby standby, @Nullable OwnedRange range) {
    if (standby.range != range) {
      return false;
    }
    drop(standby);
    standby.failedAtMillis = clock.millis();
    return true;
  }

  private static void drop(Standby standby) {
    if (standby.range != null) {
      var unused = standby.range.term().release();
    }
    standby.range = null;
    standby.ready = false;
  }

  /**
   * Evicts those of the given files, and all filters, that the standby's snapshot does not name.
   */
  private synchronized void evictUnneeded(Standby standby, List<Long> files) {
    Set<Long> needed = Set.copyOf(standby.snapshot.getHistoryLedgerIdsList());
    standby.filters.keySet().retainAll(needed);
    journals.history().evict(Sets.difference(Set.copyOf(files), needed));
  }

  private synchronized long count(boolean ready) {
    return wanted.values().stream().filter(each -> each.ready == ready).count();
  }
}
