package org.tallyring.shardserver.ownership.term;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.memory.StateMemory;

/**
 * Lets a shard's ranges serialize snapshots one at a time, with a pause after each. Thread-safe.
 *
 * <p>Evenly loaded ranges become due together. Back-to-back snapshots would saturate the CPU for
 * seconds with serialization, storage and copy-on-write, delaying all writes and reads. Pauses
 * spread that over about 10 s, and a range is captured only in its turn. The pause is capped so
 * that large ranges do not fall behind: the last of 20 waits 20 s plus the others' serialization
 * time. No turn is granted while the process has no memory for another snapshot. A free turn goes
 * to the first due range that applies an entry.
 *
 * <p>Flushes queue instead, have priority and skip the pause. They free heap, and a range whose
 * head is full applies no entries, so it would lose every race for a turn. The snapshots of an
 * erasure queue too, because the range may be idle.
 */
public final class SnapshotThrottle {

  /** The pause as a multiple of the serialization time. */
  private static final int PAUSE_FACTOR = 20;

  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Executor writer;
  private final LongSupplier nanoTime;
  private final StateMemory memory;
  private final Queue<Runnable> flushes = new ArrayDeque<>();
  private final Queue<Runnable> urgentFlushes = new ArrayDeque<>();
  private boolean taken;
  private long freeAtNanos;

  /**
   * Creates a throttle whose turn is free.
   *
   * @param writer serializes snapshots
   * @param nanoTime a monotonic clock
   */
  public SnapshotThrottle(Executor writer, LongSupplier nanoTime, StateMemory memory) {
    this.memory = memory;
    this.writer = writer;
    this.nanoTime = nanoTime;
    freeAtNanos = nanoTime.getAsLong();
  }

  /** Takes the turn, which {@link #write} ends; false if it is unavailable or during a pause. */
  synchronized boolean take() {
    if (taken
        || hasFlushes()
        || nanoTime.getAsLong() - freeAtNanos < 0
        || !memory.beginSnapshot()) {
      return false;
    }
    taken = true;
    return true;
  }

  /**
   * Queues a flush.
   *
   * @param onTurn runs on any thread with the turn taken, and must lead to {@link #write} or {@link
   *     #pass}
   */
  void queue(Runnable onTurn) {
    synchronized (this) {
      flushes.add(onTurn);
    }
    advance();
  }

  /**
   * Moves a queued flush ahead of those whose ranges still accept writes. Otherwise a hot range
   * would get one flush per round of all ranges, however large its backlog.
   */
  synchronized void prioritize(Runnable onTurn) {
    if (flushes.remove(onTurn)) {
      urgentFlushes.add(onTurn);
    }
  }

  /** Gives a free turn to the next flush. */
  void advance() {
    Runnable next;
    synchronized (this) {
      if (taken || !hasFlushes() || !memory.beginSnapshot()) {
        return;
      }
      taken = true;
      next = (urgentFlushes.isEmpty() ? flushes : urgentFlushes).remove();
    }
    next.run();
  }

  /** Ends the turn without writing. */
  void pass() {
    memory.endSnapshot();
    end(nanoTime.getAsLong(), 0);
  }

  private boolean hasFlushes() {
    return !flushes.isEmpty() || !urgentFlushes.isEmpty();
  }

  /**
   * Captures the state on the calling thread, and serializes it on the writer.
   *
   * @return the chunks for {@link #store}, which is not part of the turn. The caller must then call
   *     {@link #finish}, also after a failure
   */
  CompletableFuture<List<byte[]>> write(Supplier<CapturedSnapshot> capture) {
    CapturedSnapshot captured;
    try {
      captured = capture.get();
    } catch (RuntimeException | Error e) {
      pass();
      throw e;
    }
    return CompletableFuture.supplyAsync(() -> written(captured), writer);
  }

  /** Stores the chunks, counting them against the memory budget until that completes. */
  <T> CompletableFuture<T> store(
      List<byte[]> chunks, Function<List<byte[]>, CompletableFuture<T>> storing) {
    long bytes = chunks.stream().mapToLong(chunk -> chunk.length).sum();
    memory.holdSnapshot(bytes);
    return CompletableFuture.completedFuture(chunks)
        .thenCompose(storing)
        .whenComplete((stored, failure) -> memory.holdSnapshot(-bytes));
  }

  /** Releases the memory of a snapshot that was stored or has failed. */
  void finish() {
    memory.endSnapshot();
    advance();
  }

  private List<byte[]> written(CapturedSnapshot captured) {
    long started = nanoTime.getAsLong();
    try {
      return captured.write();
    } finally {
      long ended = nanoTime.getAsLong();
      end(ended, ended - started);
    }
  }

  private void end(long endedNanos, long writingNanos) {
    synchronized (this) {
      taken = false;
      freeAtNanos = endedNanos + Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * writingNanos);
    }
    advance();
  }
}
