package org.tallyring.shardserver.ownership;

import com.google.common.collect.Sets;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.FileRegion;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.shardserver.journal.HistoryStore;
import org.tallyring.shardserver.journal.record.JournalLayout;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.topology.window.Elapsed;

/**
 * The standby of one range: its event id filters, and its state if that fits the heap. Guarded by
 * the lock of {@link Standbys}, which runs its tasks.
 *
 * <p>A state never flushes, so it is replaced when a snapshot names other files or is part of an
 * erasure. It stays usable until the owner drops the snapshot that it is based on, and with it the
 * files and the deleted keys.
 */
final class Standby {
  /** The retry delay for a standby that failed, did not fit or was evicted. */
  static final long RETRY_MILLIS = 60_000;

  /** Polls are spaced to find this much, so that their number follows the traffic. */
  static final long BYTES_PER_POLL = 64 << 10;

  static final long MIN_POLL_MILLIS = 5_000;

  /** A following range, and the newest snapshot that restoring would not improve on. */
  private record State(RangeHandle range, SnapshotReference base) {}

  final int rangeId;
  private final HistoryStore history;

  /** By file. The history store shares a filter for as long as it is referenced. */
  private final Map<Long, ByteBuffer> filters = new HashMap<>();

  private RangeRecord record = RangeRecord.getDefaultInstance();
  private @Nullable State ready;
  private @Nullable State loading;
  private boolean lacksFilters;
  private long filtersFailedAtMillis = Elapsed.LONG_AGO;
  private long failedAtMillis = Elapsed.LONG_AGO;
  private long readAtMillis;
  private long pollMillis = Long.MAX_VALUE;

  Standby(int rangeId, HistoryStore history) {
    this.rangeId = rangeId;
    this.history = history;
  }

  /** The newest snapshot; the default instance if there is none. */
  SnapshotReference snapshot() {
    return record.getSnapshot();
  }

  /** The history files that the owner retains. */
  Set<Long> files() {
    return JournalLayout.historyFiles(record);
  }

  boolean isReady() {
    return ready != null;
  }

  /** Drops the states and the cached files that a new record no longer supports. */
  void follow(RangeRecord newest) {
    if (!newest.getSnapshot().equals(snapshot())) {
      Set<Long> before = files();
      record = newest;
      dropIf(state ->
          !state.base.equals(snapshot()) && !state.base.equals(record.getPreviousSnapshot()));
      evictObsolete(before);
      lacksFilters = !missingFilters().isEmpty();
    }
  }

  /** Evicts those of the given files, and all filters, that the owner no longer retains. */
  void evictObsolete(Set<Long> cached) {
    Set<Long> retained = files();
    filters.keySet().retainAll(Set.copyOf(snapshot().getHistoryLedgerIdsList()));
    history.evict(Sets.difference(cached, retained));
  }

  boolean needsFilters(long nowMillis) {
    return lacksFilters && Elapsed.atLeast(RETRY_MILLIS, filtersFailedAtMillis, nowMillis);
  }

  List<FileRegion> missingFilters() {
    Set<Long> named = Set.copyOf(snapshot().getHistoryLedgerIdsList());
    return snapshot().getFiltersList().stream()
        .filter(
            region -> named.contains(region.getFile()) && !filters.containsKey(region.getFile()))
        .toList();
  }

  void addFilters(Map<Long, ByteBuffer> mapped) {
    filters.putAll(mapped);
    lacksFilters = !missingFilters().isEmpty();
  }

  void filtersFailed(long nowMillis) {
    filtersFailedAtMillis = nowMillis;
  }

  boolean needsLoad(long nowMillis) {
    return (ready == null || !leadsTo(ready.base, snapshot()))
        && Elapsed.atLeast(RETRY_MILLIS, failedAtMillis, nowMillis);
  }

  /** Whether a replay from one snapshot holds no more on the heap than the other does. */
  private static boolean leadsTo(SnapshotReference base, SnapshotReference next) {
    return base.equals(next)
        || (!next.getErasurePending()
            && Set.copyOf(base.getHistoryLedgerIdsList())
                .equals(Set.copyOf(next.getHistoryLedgerIdsList())));
  }

  void startLoading(RangeHandle range) {
    loading = new State(range, snapshot());
  }

  /** Replaces the ready state, unless the new one was dropped meanwhile. */
  void loaded(RangeHandle range, long nowMillis) {
    if (loading != null && loading.range == range) {
      dropIf(state -> state.range != range);
      ready = loading;
      loading = null;
      readAtMillis = nowMillis;
    }
  }

  @Nullable RangeHandle readyRange() {
    return ready == null ? null : ready.range;
  }

  /** Whether a poll is due. After a snapshot it is, or its segments could be deleted. */
  boolean isDue(long nowMillis) {
    return Elapsed.atLeast(pollMillis, readAtMillis, nowMillis)
        || (ready != null && !ready.base.equals(snapshot()) && leadsTo(ready.base, snapshot()));
  }

  /** Schedules the next poll, after one that began when {@code passed} was the newest snapshot. */
  void polled(SnapshotReference passed, long bytes, long startedAtMillis) {
    if (ready != null && leadsTo(ready.base, passed)) {
      ready = new State(ready.range, passed);
    }
    long elapsed = startedAtMillis - readAtMillis;
    pollMillis =
        bytes == 0 ? Long.MAX_VALUE : Math.max(MIN_POLL_MILLIS, elapsed * BYTES_PER_POLL / bytes);
    readAtMillis = startedAtMillis;
  }

  /** Makes the next poll due, whatever the last known rate. */
  void pollSoon() {
    pollMillis = 0;
  }

  /** Gives the ready state away, and abandons a load. */
  Optional<RangeHandle> take() {
    Optional<RangeHandle> taken = Optional.ofNullable(ready).map(State::range);
    ready = null;
    drop();
    return taken;
  }

  /** Drops a state and delays the next load. Returns false if it is no longer this standby's. */
  boolean fail(RangeHandle range, long nowMillis) {
    boolean dropped = dropIf(state -> state.range == range);
    if (dropped) {
      failedAtMillis = nowMillis;
    }
    return dropped;
  }

  /** Drops all states and delays the next load. */
  void backOff(long nowMillis) {
    drop();
    failedAtMillis = nowMillis;
  }

  void drop() {
    dropIf(state -> true);
  }

  private boolean dropIf(Predicate<State> obsolete) {
    boolean dropped = false;
    if (ready != null && obsolete.test(ready)) {
      var _ = ready.range.term().release();
      ready = null;
      dropped = true;
    }
    if (loading != null && obsolete.test(loading)) {
      var _ = loading.range.term().release();
      loading = null;
      dropped = true;
    }
    return dropped;
  }
}
