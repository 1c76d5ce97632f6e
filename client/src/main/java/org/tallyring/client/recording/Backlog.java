package org.tallyring.client.recording;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringException;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Holds the rows that cannot enter a lane yet, because the topology or their metric is unknown, so
 * that callers never wait for the network. Callers add rows; everything else runs on the loop.
 *
 * <p>To preserve the order, all later rows queue behind a held row until one lookup has ended.
 * After that, only rows of the same metric do, so a misspelled metric does not delay the others.
 * The rows of a source never overtake each other.
 */
final class Backlog {

  /** The estimated size of an entry, beyond that of its row in a batch. */
  static final int ENTRY_BYTES = 128;

  private static final Duration LOOKUP_INTERVAL = MetricCatalog.GRACE.dividedBy(2);

  /**
   * A held row.
   *
   * @param number how many rows were added before it
   * @param bytes its share of the byte budget
   */
  record Entry(
      long number,
      Row row,
      int bytes,
      @Nullable SourceLocation location,
      @Nullable CompletableFuture<RecordResult> future,
      long recordedAt) {}

  /** Completes when the first {@code entries} rows have left. */
  private record Barrier(long entries, CompletableFuture<Void> passed) {}

  private final MetricCatalog catalog;
  private final Results results;
  private final EventLoop loop;
  private final Supplier<@Nullable Lanes> lanes;

  /** Written under the lock. A row is in its lane before these stop holding its successors. */
  private volatile boolean holdsAll;

  private final Set<String> heldMetrics = ConcurrentHashMap.newKeySet();

  // Guarded by this.
  private Deque<Entry> arrivals = new ArrayDeque<>();
  private long added;
  private boolean closed;
  private @Nullable TallyringException stopped;

  // Confined to the loop.
  private Deque<Entry> waiting = new ArrayDeque<>();

  /**
   * The rows that a drain has yet to release. A field, so that none is lost if the drain throws.
   */
  private Deque<Entry> draining = new ArrayDeque<>();

  private final List<Barrier> barriers = new ArrayList<>();
  private boolean polling;

  /**
   * @param lanes returns null until the topology is known; call {@link #start} then
   */
  Backlog(MetricCatalog catalog, Results results, EventLoop loop, Supplier<@Nullable Lanes> lanes) {
    this.catalog = catalog;
    this.results = results;
    this.loop = loop;
    this.lanes = lanes;
  }

  /** Returns the row for its lane; null if it must be {@linkplain #add added} instead. */
  @Nullable Row bypass(Row row, @Nullable SourceLocation location) {
    return holdsAll || heldMetrics.contains(row.metric()) ? null : resolve(row, location);
  }

  /** An importer may create metrics as it reads, so only the shards check those of a source. */
  private @Nullable Row resolve(Row row, @Nullable SourceLocation location) {
    return location != null && row.isResolved() ? row : catalog.resolve(row);
  }

  /**
   * Holds a row, unless the backlog has drained since {@link #bypass}.
   *
   * @throws IllegalStateException if the backlog is closed
   */
  synchronized void add(
      Row row,
      int bytes,
      @Nullable SourceLocation location,
      @Nullable CompletableFuture<RecordResult> future) {
    if (closed) {
      throw new IllegalStateException("client: closed (expected: open)");
    }
    if (stopped != null) {
      results.fail(new Entry(added++, row, bytes, location, future, 0), stopped);
      return;
    }
    if (heldMetrics.isEmpty()) {
      // A busy caller waits for the lock during each drain. Holding its row would hold the next
      // ones too, until another drain, and so on.
      if (appendToLane(row, bytes, location, future)) {
        return;
      }
      holdsAll = true;
      loop.execute(this::start);
    }
    heldMetrics.add(row.metric());
    arrivals.add(new Entry(added++, row, bytes, location, future, loop.nanoTime()));
  }

  private boolean appendToLane(
      Row row,
      int bytes,
      @Nullable SourceLocation location,
      @Nullable CompletableFuture<RecordResult> future) {
    Lanes open = lanes.get();
    Row resolved = resolve(row, location);
    if (open == null || resolved == null || (location != null && results.broken() != null)) {
      return false;
    }
    try {
      open.append(resolved, bytes, location, future, Intake.NOW);
      return true;
    } catch (IllegalStateException laneClosed) {
      return false;
    }
  }

  /** The number of rows held so far. */
  synchronized long added() {
    return added;
  }

  /** Rejects further rows. */
  synchronized void close() {
    closed = true;
  }

  /** Fails the held rows and all further ones, after the loop has stopped. */
  synchronized void stop(TallyringException cause) {
    stopped = cause;
    for (Deque<Entry> entries : List.of(waiting, draining, arrivals)) {
      for (; !entries.isEmpty(); entries.remove()) {
        results.fail(entries.element(), cause);
      }
    }
  }

  /** Completes on the loop when the rows added so far are in their lanes or have failed. */
  CompletableFuture<Void> passed() {
    Barrier barrier = new Barrier(added(), new CompletableFuture<>());
    loop.execute(() -> {
      barriers.add(barrier);
      completeBarriers();
    });
    return barrier.passed;
  }

  /** Releases rows and repeats the lookup until none is held. */
  void start() {
    if (!polling && lanes.get() != null && drain(false)) {
      polling = true;
      poll();
    }
  }

  private void poll() {
    loop.supervise(
        catalog
            .refresh()
            .thenRunAsync(
                () -> {
                  polling = drain(true);
                  if (polling) {
                    loop.schedule(this::poll, LOOKUP_INTERVAL);
                  }
                },
                loop));
  }

  /**
   * Routes or fails the rows that need not wait, and returns whether any remain. Callers are locked
   * out only for the rows that arrive in the meantime.
   */
  private boolean drain(boolean afterLookup) {
    takeArrivals();
    draining = waiting;
    waiting = new ArrayDeque<>();
    Set<String> blocked = new HashSet<>();
    releaseAll(draining, blocked, afterLookup);
    boolean remaining;
    synchronized (this) {
      releaseAll(arrivals, blocked, afterLookup);
      remaining = !waiting.isEmpty();
      holdsAll = remaining && blocksAll(waiting.element(), afterLookup);
      heldMetrics.retainAll(blocked);
    }
    completeBarriers();
    return remaining;
  }

  private static boolean blocksAll(Entry entry, boolean afterLookup) {
    return !afterLookup || entry.location != null;
  }

  private void releaseAll(Deque<Entry> entries, Set<String> blocked, boolean afterLookup) {
    while (!entries.isEmpty()) {
      release(entries.element(), blocked, afterLookup);
      entries.remove();
    }
  }

  private void release(Entry entry, Set<String> blocked, boolean afterLookup) {
    TallyringException failure = entry.location == null ? null : results.broken();
    if (entry.future instanceof CountedOutcome outcome && outcome.isCancelled()) {
      failure = CountedOutcome.abandoned();
    }
    boolean isNext =
        waiting.isEmpty()
            || !(blocksAll(entry, afterLookup) || blocked.contains(entry.row.metric()));
    if (failure == null && isNext) {
      Row resolved = resolve(entry.row, entry.location);
      if (resolved != null) {
        Objects.requireNonNull(lanes.get())
            .append(resolved, entry.bytes, entry.location, entry.future, entry.recordedAt);
        return;
      }
      failure = catalog.rejection(entry.row, entry.recordedAt);
    }
    if (failure == null) {
      blocked.add(entry.row.metric());
      waiting.add(entry);
    } else {
      fail(entry, failure);
    }
  }

  /** Fails the rows that were recorded at or before a time. */
  void expire(long recordedBy, Supplier<TallyringException> timeout) {
    takeArrivals();
    TallyringException cause = null;
    while (!waiting.isEmpty() && waiting.element().recordedAt - recordedBy <= 0) {
      cause = cause == null ? timeout.get() : cause;
      Entry entry = waiting.element();
      fail(
          entry,
          Objects.requireNonNullElse(
              entry.location == null ? catalog.missing(entry.row) : null, cause));
      waiting.remove();
    }
    completeBarriers();
  }

  /** A source skips an invalid row, but no later row may overtake one that could be reread. */
  private void fail(Entry entry, TallyringException cause) {
    if (entry.location != null
        && cause.reason() != ErrorReason.ERROR_REASON_BAD_DELTA
        && cause.reason() != ErrorReason.ERROR_REASON_METRIC_NOT_FOUND) {
      results.stopSource(cause);
    }
    results.fail(entry, cause);
  }

  private void takeArrivals() {
    Deque<Entry> taken;
    synchronized (this) {
      taken = arrivals;
      arrivals = new ArrayDeque<>();
    }
    waiting.addAll(taken);
  }

  private void completeBarriers() {
    takeArrivals();
    long left = waiting.isEmpty() ? Long.MAX_VALUE : waiting.element().number;
    barriers.removeIf(barrier -> barrier.entries <= left && barrier.passed.complete(null));
  }
}
