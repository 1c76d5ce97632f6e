package org.tallyring.shardserver.ownership;

import com.google.common.collect.Sets;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.controller.PlanningInput;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.topology.window.Elapsed;

/**
 * Keeps warm standbys of the ranges that this shard would get if their owner failed. Thread-safe.
 *
 * <p>A standby is a range in the state {@link RangeState#FOLLOWING} that has read the journal once
 * and has loaded its event id filters. So a takeover is that of a {@link HandOff} whose owner died,
 * and is equally safe however old the standby is.
 *
 * <p>Only a cluster view that names a new snapshot changes a standby: its state is dropped at once
 * and loaded again. It therefore never flushes, never polls, and retains a deleted key no longer
 * than the newest snapshot does. The filters of unchanged files stay mapped meanwhile.
 *
 * <p>One background task runs at a time, and none starts during a failover or while this shard has
 * ranges to acquire.
 */
final class Standbys {

  private static final Logger log = LoggerFactory.getLogger(Standbys.class);

  /**
   * A pause of this multiple of its duration follows a load, so loads use 25% of a core at most.
   */
  private static final int PAUSE_FACTOR = 3;

  private static final long MAX_PAUSE_MILLIS = 10_000;

  /** The retry delay for a standby that failed to load or was evicted. */
  static final long RETRY_MILLIS = 60_000;

  private static final class Standby {
    final int rangeId;

    /** The newest snapshot in the views; the default instance if there is none. */
    SnapshotReference snapshot = SnapshotReference.getDefaultInstance();

    /** Null unless it is loading or ready. */
    @Nullable OwnedRange range;

    boolean ready;
    long failedAtMillis = Elapsed.LONG_AGO;

    /** By file. The history store shares a filter for as long as it is referenced. */
    final Map<Long, ByteBuffer> filters = new HashMap<>();

    Standby(int rangeId) {
      this.rangeId = rangeId;
    }
  }

  private final String shardId;
  private final RangeJournals journals;
  private final IntFunction<OwnedRange> newRange;
  private final StateMemory memory;
  private final InstantSource clock;
  private final Executor background;
  private final ScheduledExecutorService scheduler;

  /** By range id, the least recently loaded first. */
  private final Map<Integer, Standby> wanted = new LinkedHashMap<>();

  private @Nullable ClusterView latest;

  /** The view from which {@link #wanted} was computed. */
  private @Nullable ClusterView placed;

  /** Whether a placement, a load or the pause after it is in progress. */
  private boolean busy;

  /**
   * Starts without standbys; {@link #reconcile} loads them.
   *
   * @param background computes the placement, which runs the planner once per shard
   */
  Standbys(
      String shardId,
      RangeJournals journals,
      IntFunction<OwnedRange> newRange,
      StateMemory memory,
      InstantSource clock,
      Executor background,
      ScheduledExecutorService scheduler,
      ShardMeters meters) {
    this.shardId = shardId;
    this.journals = journals;
    this.newRange = newRange;
    this.memory = memory;
    this.clock = clock;
    this.background = background;
    this.scheduler = scheduler;
    meters.standbys(() -> count(true), () -> count(false), memory::standbyBytes);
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

  /** Retries loads, and drops all standbys while the heap is exhausted. Call every few seconds. */
  synchronized void maintain() {
    if (!memory.takesIncrements()) {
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
      background.execute(() -> place(view, PlanningInput.of(view).standbys(shardId)));
      return;
    }
    for (Standby standby : wanted.values()) {
      RangeRecord record = view.ranges().get(standby.rangeId);
      if (isPending(standby)
          && record.getOwner().equals(view.assigned(standby.rangeId))
          && Elapsed.atLeast(RETRY_MILLIS, standby.failedAtMillis, clock.millis())
          && reserve(standby)) {
        load(standby);
        return;
      }
    }
  }

  /** Whether every range is assigned to a live shard, and this one serves its own. */
  private boolean isSettled(ClusterView view) {
    for (int rangeId = 0; rangeId < view.ranges().size(); rangeId++) {
      RangeRecord record = view.ranges().get(rangeId);
      String assigned = view.assigned(rangeId);
      boolean servedHere = record.getServing() && record.getOwner().equals(shardId);
      if (!view.members().containsKey(assigned) || (assigned.equals(shardId) && !servedHere)) {
        return false;
      }
    }
    return true;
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

  /** A range without a snapshot needs no standby, because its whole journal is short. */
  private static boolean isPending(Standby standby) {
    return !standby.ready && !standby.snapshot.equals(SnapshotReference.getDefaultInstance());
  }

  private boolean reserve(Standby standby) {
    OwnedRange range = newRange.apply(standby.rangeId);
    Runnable evicted = () -> scheduler.execute(() -> fail(standby, range));
    if (range.term().reserveStandby(JournalLayout.heapBytes(standby.snapshot), evicted)) {
      standby.range = range;
    }
    return standby.range != null;
  }

  private void load(Standby standby) {
    busy = true;
    wanted.remove(standby.rangeId);
    wanted.put(standby.rangeId, standby);
    OwnedRange range = Objects.requireNonNull(standby.range);
    List<Long> files = standby.snapshot.getHistoryLedgerIdsList();
    long startedAtMillis = clock.millis();
    var unused =
        range
            .term()
            .standBy(journals)
            .whenCompleteAsync(
                (filters, failure) -> {
                  if (failure == null) {
                    loaded(standby, range, filters);
                  } else if (fail(standby, range)) {
                    log.warn(
                        "range {}: cannot load its standby; retrying later: {}",
                        standby.rangeId,
                        Errors.unwrap(failure).toString());
                  }
                  // The load may have cached files that a view has outdated meanwhile.
                  evictUnneeded(standby, files);
                  long pause = PAUSE_FACTOR * (clock.millis() - startedAtMillis);
                  scheduler.schedule(
                      this::resume, Math.min(pause, MAX_PAUSE_MILLIS), TimeUnit.MILLISECONDS);
                },
                scheduler);
  }

  private synchronized void loaded(
      Standby standby, OwnedRange range, Map<Long, ByteBuffer> filters) {
    standby.filters.putAll(filters);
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
    return wanted.values().stream().filter(each -> ready ? each.ready : isPending(each)).count();
  }
}
