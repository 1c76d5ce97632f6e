package org.tallyring.shardserver.ownership;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.tallyring.shardserver.engine.snapshot.SnapshotCut;
import org.tallyring.shardserver.ownership.memory.StateMemory;

/**
 * Whose turn it is to write a snapshot down, of all ranges of a shard: one at a time, with a rest
 * after each. Thread-safe.
 *
 * <p>Ranges that fill alike are due together. Written one after the other without much of a rest
 * they keep the cores busy for seconds, with the writing, with storing megabytes, and with copying
 * what is shared with the cut when it is next counted in, while everybody's increments and reads
 * wait. With the rest all of that is spread over some ten seconds, and a range is cut only when it
 * is written. The rest is bounded, so that ranges with large states do not fall behind: of twenty
 * that are due together the last has its turn after twenty seconds and what writing the others
 * takes. While much of what was written waits to be stored, there are no turns. A free turn goes to
 * the range that is due and applies an entry first.
 *
 * <p>Flushes queue instead, go first and skip the rest. They free heap, and a range whose head is
 * full applies no entries, so it would lose every race for a turn. The snapshots of an erasure
 * queue too, because the range may be idle.
 */
final class SnapshotThrottle {

  /** How many times as long as the writing the rest after it takes. */
  private static final int REST = 20;

  private static final long LONGEST_REST_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Executor writer;
  private final LongSupplier nanoTime;
  private final StateMemory memory;
  private final Queue<Runnable> flushes = new ArrayDeque<>();
  private final Queue<Runnable> urgentFlushes = new ArrayDeque<>();
  private boolean taken;
  private long freeAtNanos;

  /**
   * Nobody's turn, in this process.
   *
   * @param writer writes snapshots down
   * @param nanoTime a monotonic clock
   */
  SnapshotThrottle(Executor writer, LongSupplier nanoTime) {
    this(writer, nanoTime, StateMemory.ofProcess());
  }

  /** As above, in a process with so much memory. */
  SnapshotThrottle(Executor writer, LongSupplier nanoTime, StateMemory memory) {
    this.memory = memory;
    this.writer = writer;
    this.nanoTime = nanoTime;
    freeAtNanos = nanoTime.getAsLong();
  }

  /** Takes the turn, which {@link #write} ends; false if it is taken, or during a rest. */
  synchronized boolean take() {
    if (!isFree() || hasFlushes() || nanoTime.getAsLong() - freeAtNanos < 0) {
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
      if (!isFree() || !hasFlushes()) {
        return;
      }
      taken = true;
      next = (urgentFlushes.isEmpty() ? flushes : urgentFlushes).remove();
    }
    next.run();
  }

  /** Ends the turn without writing. */
  void pass() {
    end(nanoTime.getAsLong(), 0);
  }

  private boolean hasFlushes() {
    return !flushes.isEmpty() || !urgentFlushes.isEmpty();
  }

  private boolean isFree() {
    return !taken && memory.takesSnapshots();
  }

  /**
   * Cuts at once and writes down beside the caller.
   *
   * @return what is to be stored by {@link #store}, which is not part of the turn
   */
  CompletableFuture<List<byte[]>> write(Supplier<SnapshotCut> cutting) {
    SnapshotCut cut;
    try {
      cut = cutting.get();
    } catch (RuntimeException | Error defect) {
      pass();
      throw defect;
    }
    return CompletableFuture.supplyAsync(() -> written(cut), writer);
  }

  /** Stores what was written. */
  <T> CompletableFuture<T> store(
      List<byte[]> chunks, Function<List<byte[]>, CompletableFuture<T>> storing) {
    long bytes = chunks.stream().mapToLong(chunk -> chunk.length).sum();
    memory.holdSnapshot(bytes);
    return CompletableFuture.completedFuture(chunks)
        .thenCompose(storing)
        .whenComplete(
            (stored, failure) -> {
              memory.holdSnapshot(-bytes);
              advance();
            });
  }

  private List<byte[]> written(SnapshotCut cut) {
    long begun = nanoTime.getAsLong();
    try {
      return cut.write();
    } finally {
      long ended = nanoTime.getAsLong();
      end(ended, ended - begun);
    }
  }

  private void end(long endedNanos, long writingNanos) {
    synchronized (this) {
      taken = false;
      freeAtNanos = endedNanos + Math.min(LONGEST_REST_NANOS, REST * writingNanos);
    }
    advance();
  }
}
