package org.tallyring.shardserver.ownership.intake;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Bounds how long no other shard can have served a range. Thread-safe.
 *
 * <p>A new owner raises the epoch, fences the journal, and serves {@link #TAKEOVER_WAIT} after
 * both. So an acknowledged append, or a read of the unchanged epoch, proves that no other owner
 * serves until {@link #DURATION} after it was <em>sent</em>.
 *
 * <p>Writes renew the lease at no cost. Otherwise queries renew it on demand: from the epoch, which
 * needs no bookies, or else with an empty append, which needs no ZooKeeper.
 */
public final class ReadLease {

  /** Part of the protocol between shards: a later release may only shorten it. */
  static final Duration DURATION = Duration.ofMillis(500);

  /** Allows the clocks of two shards to differ in speed by 10%. */
  static final Duration TAKEOVER_WAIT = Duration.ofMillis(550);

  private static final long RENEWAL_NANOS = DURATION.toNanos() / 2;

  /** How long a renewal waits for ZooKeeper before it also tries the journal. */
  private static final Duration HEDGE_DELAY = Duration.ofMillis(100);

  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final ReadLeases shard;
  private final int rangeId;
  private final Supplier<CompletableFuture<Void>> emptyAppend;

  private volatile long epoch;
  private long provenAt;
  private long renewalStartedAt;
  private CompletableFuture<Boolean> renewal = CompletableFuture.completedFuture(false);

  /**
   * Creates an expired lease.
   *
   * @param emptyAppend appends an entry without effect to the range's journal
   */
  public ReadLease(
      ReadLeases shard, int rangeId, long epoch, Supplier<CompletableFuture<Void>> emptyAppend) {
    this.shard = shard;
    this.rangeId = rangeId;
    this.epoch = epoch;
    this.emptyAppend = emptyAppend;
    provenAt = shard.nanos().getAsLong() - DURATION.toNanos();
    renewalStartedAt = provenAt;
  }

  /** The last epoch up to which this shard has owned the range without interruption. */
  public long epoch() {
    return epoch;
  }

  /** Continues the lease under an epoch that this shard has claimed, unless it skips one. */
  public synchronized void claimed(long claimedEpoch) {
    if (claimedEpoch == epoch + 1) {
      epoch = claimedEpoch;
    }
  }

  /** Call before sending a proof, and run the result when the proof has succeeded. */
  Runnable beginProof() {
    long sentAt = shard.nanos().getAsLong();
    return () -> proven(sentAt);
  }

  private synchronized void proven(long sentAt) {
    if (sentAt - provenAt > 0) {
      provenAt = sentAt;
    }
  }

  /**
   * Completes with true if no other shard had served the range when this was called, and with false
   * if that cannot be proven. Renews a half-expired lease, so that steady queries never wait.
   */
  public CompletableFuture<Boolean> confirm() {
    long age;
    boolean due;
    CompletableFuture<Boolean> latest;
    synchronized (this) {
      long now = shard.nanos().getAsLong();
      age = now - provenAt;
      due = age >= RENEWAL_NANOS && now - renewalStartedAt >= RENEWAL_NANOS;
      if (due) {
        renewalStartedAt = now;
        renewal = new CompletableFuture<>();
      }
      latest = renewal;
    }
    if (due) {
      renew(latest);
    }
    // The latest renewal started less than half a lease ago, so its success covers this call.
    return age < DURATION.toNanos() ? CompletableFuture.completedFuture(true) : latest;
  }

  private void renew(CompletableFuture<Boolean> result) {
    Runnable proof = beginProof();
    Runnable succeed =
        () -> {
          proof.run();
          result.complete(true);
        };
    var unused =
        shard
            .epochs()
            .apply(rangeId)
            .thenAccept(
                current -> {
                  if (current == epoch) {
                    succeed.run();
                  } else {
                    result.complete(false);
                  }
                });
    shard
        .timer()
        .accept(
            () -> {
              if (!result.isDone()) {
                shard.timer().accept(() -> result.complete(false), TIMEOUT);
                var unusedAppend = emptyAppend.get().thenRun(succeed);
              }
            },
            HEDGE_DELAY);
  }
}
