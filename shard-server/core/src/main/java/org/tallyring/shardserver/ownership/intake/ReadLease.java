package org.tallyring.shardserver.ownership.intake;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.ownership.intake.ReadLeases.Moment;
import org.tallyring.shardserver.ownership.intake.ReadLeases.Proof;

/**
 * Bounds how long no other shard can have served a range. Thread-safe.
 *
 * <p>A new owner raises the epoch, fences the journal, and serves {@link #TAKEOVER_WAIT} after
 * both. So an acknowledged append, or a read of the unchanged epoch, proves that no other owner
 * serves until {@link #DURATION} after it was <em>sent</em>.
 *
 * <p>Writes renew the lease at no cost. Otherwise queries renew it on demand: from the epoch, which
 * needs no bookies, or else with an empty append, which needs no ZooKeeper. All ranges of a shard
 * take their epochs from the same {@link Proof}, and count from the moment at which that was sent.
 */
public final class ReadLease {

  /** Part of the protocol between shards: a later release may only shorten it. */
  static final Duration DURATION = Duration.ofMillis(500);

  /** Allows the clocks of two shards to differ in speed by 10%. */
  static final Duration TAKEOVER_WAIT = Duration.ofMillis(550);

  static final long RENEWAL_NANOS = DURATION.toNanos() / 2;

  /** How long a renewal waits for ZooKeeper before it also tries the journal. */
  private static final Duration HEDGE_DELAY = Duration.ofMillis(100);

  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private static final CompletableFuture<Boolean> HELD = CompletableFuture.completedFuture(true);

  private final ReadLeases shard;
  private final int rangeId;
  private final Supplier<CompletableFuture<Void>> emptyAppend;

  private volatile long epoch;
  private volatile @Nullable Moment provenAt;
  private @Nullable Proof renewedBy;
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
    Moment sentAt = shard.now();
    return () -> proven(sentAt);
  }

  private synchronized void proven(Moment sentAt) {
    Moment known = provenAt;
    if (known == null || sentAt.nanos() - known.nanos() >= 0) {
      provenAt = sentAt;
    }
  }

  private long ageNanos() {
    Moment known = provenAt;
    return known == null ? Long.MAX_VALUE : shard.nanosSince(known);
  }

  /**
   * Completes with true if no other shard had served the range when this was called, and with false
   * if that cannot be proven. Renews a half-expired lease, so that steady queries of a shard never
   * wait, however they are spread over its ranges. A fresh lease costs no lock and no allocation.
   */
  public CompletableFuture<Boolean> confirm() {
    if (ageNanos() < RENEWAL_NANOS) {
      return HELD;
    }
    Proof last = shard.succeeded();
    if (last != null && shard.nanosSince(last.sentAt()) < DURATION.toNanos()) {
      // This completes at once, unless the range's record has changed.
      var _ = check(last);
    }
    // The proof is less than half a lease old, so the success of its renewal covers this call.
    CompletableFuture<Boolean> latest = renew(shard.recentProof());
    return ageNanos() < DURATION.toNanos() ? HELD : latest;
  }

  /** Extends the lease if the epoch is unchanged, and completes with whether it is. */
  private CompletableFuture<Boolean> check(Proof proof) {
    return proof
        .epochs()
        .thenCompose(epochs -> epochs.of(rangeId))
        .thenApply(current -> {
          boolean unchanged = current == epoch;
          if (unchanged) {
            proven(proof.sentAt());
          }
          return unchanged;
        });
  }

  private CompletableFuture<Boolean> renew(Proof proof) {
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    synchronized (this) {
      if (proof.equals(renewedBy)) {
        return renewal;
      }
      renewedBy = proof;
      renewal = result;
    }
    var _ = check(proof).thenAccept(result::complete);
    if (!result.isDone()) {
      shard.schedule(() -> hedge(result), HEDGE_DELAY);
    }
    return result;
  }

  /** The append extends the lease as any other does. */
  private void hedge(CompletableFuture<Boolean> result) {
    if (!result.isDone()) {
      shard.schedule(() -> result.complete(false), TIMEOUT);
      var _ = emptyAppend.get().thenRun(() -> result.complete(true));
    }
  }
}
