package org.tallyring.shardserver.ownership.intake;

import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.Coordination.Epochs;
import org.tallyring.shardserver.environment.Environment;

/**
 * Provides what the {@link ReadLease}s of a shard share: the clocks, a timer, and the proofs from
 * ZooKeeper, of which one renews any number of leases. Thread-safe.
 */
public final class ReadLeases {

  /** A moment on the monotonic clock and on the wall clock. */
  record Moment(long nanos, long wallMillis) {}

  /** A request for the epochs. They reflect every claim that completed before it was sent. */
  record Proof(Moment sentAt, CompletableFuture<Epochs> epochs) {}

  private final LongSupplier nanos;
  private final InstantSource wall;
  private final BiConsumer<Runnable, Duration> timer;
  private final Supplier<CompletableFuture<Epochs>> epochs;
  private final IntToLongFunction endedEpochs;

  private @Nullable Proof sent;
  private volatile @Nullable Proof succeeded;

  /**
   * Sends no proof before a lease needs one.
   *
   * @param nanos a monotonic clock that keeps running while the process is paused
   * @param wall this machine's own time of day
   * @param timer runs a task after a delay by the monotonic clock
   * @param epochs see {@link Coordination#currentEpochs}
   * @param endedEpochs see {@link #endedEpoch}
   */
  public ReadLeases(
      LongSupplier nanos,
      InstantSource wall,
      BiConsumer<Runnable, Duration> timer,
      Supplier<CompletableFuture<Epochs>> epochs,
      IntToLongFunction endedEpochs) {
    this.nanos = nanos;
    this.wall = wall;
    this.timer = timer;
    this.epochs = epochs;
    this.endedEpochs = endedEpochs;
  }

  /** Leases on the clocks of an environment. */
  public static ReadLeases of(
      Coordination coordination,
      Environment environment,
      ScheduledExecutorService scheduler,
      IntToLongFunction endedEpochs) {
    return new ReadLeases(
        environment::nanos,
        environment.clock().wall(),
        (task, delay) -> {
          var _ = scheduler.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
        },
        coordination::currentEpochs,
        endedEpochs);
  }

  /** An epoch up to which all owners of a range have exited; 0 if none is known. */
  public long endedEpoch(int rangeId) {
    return endedEpochs.applyAsLong(rangeId);
  }

  Moment now() {
    return new Moment(nanos.getAsLong(), wall.millis());
  }

  /**
   * The time since a moment, by the clock that has advanced more. The monotonic clock stops while
   * the machine is suspended, and the wall clock can be set back.
   */
  long nanosSince(Moment moment) {
    return Math.max(
        nanos.getAsLong() - moment.nanos,
        TimeUnit.MILLISECONDS.toNanos(wall.millis() - moment.wallMillis));
  }

  void schedule(Runnable task, Duration delay) {
    timer.accept(task, delay);
  }

  /** The proof that succeeded last; null before the first. */
  @Nullable Proof succeeded() {
    return succeeded;
  }

  /** Returns a proof that is less than half a lease old, and sends one if there is none. */
  synchronized Proof recentProof() {
    if (sent == null || nanosSince(sent.sentAt) >= ReadLease.RENEWAL_NANOS) {
      Proof proof = new Proof(now(), epochs.get());
      sent = proof;
      var _ = proof.epochs.thenRun(() -> succeeded = proof);
    }
    return sent;
  }

  /** Completes when every lease that another shard holds now has expired. */
  public CompletableFuture<Void> awaitExpiry() {
    CompletableFuture<Void> expired = new CompletableFuture<>();
    timer.accept(() -> expired.complete(null), ReadLease.TAKEOVER_WAIT);
    return expired;
  }
}
