package org.tallyring.shardserver.journal.record;

import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.ConflictException;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.journal.JournalLostException;

/**
 * Updates a range record on behalf of the owner of its epoch. Thread-safe.
 *
 * <p><b>Updates are serialized.</b> Segment rolls, snapshots and garbage collection run
 * concurrently and all update this record. Queueing them leaves another owner as the only source of
 * conflicts.
 *
 * <p><b>Ambiguous outcomes.</b> A compare-and-set whose response was lost may have been applied,
 * and the client's automatic retry then conflicts with its own write. Each epoch belongs to exactly
 * one {@link #claim}, and only its winner writes until the next claim. A stored record with this
 * epoch is therefore this owner's: it is adopted, and the change is reapplied. Changes must be
 * idempotent.
 */
public final class OwnedRecord {

  /** The maximum attempts of a claim that conflicts with updates by the previous owner. */
  private static final int CLAIM_ATTEMPTS = 8;

  /** The maximum attempts of a change whose outcome is ambiguous. */
  private static final int CHANGE_ATTEMPTS = 3;

  private final RangeStore store;
  private final int rangeId;
  private final long epoch;
  private CompletableFuture<?> tail = CompletableFuture.completedFuture(null);
  private volatile Versioned<RangeRecord> current;

  private OwnedRecord(RangeStore store, int rangeId, Versioned<RangeRecord> claimed) {
    this.store = store;
    this.rangeId = rangeId;
    this.epoch = claimed.value().getEpoch();
    this.current = claimed;
  }

  /**
   * Takes a range by raising its epoch, after which no earlier owner can change the record. Fails
   * with {@link JournalLostException} if a concurrent claim wins.
   */
  public static CompletableFuture<OwnedRecord> claim(
      RangeStore store, int rangeId, String owner, long knownEpoch) {
    return claim(store, rangeId, owner, knownEpoch, UnaryOperator.identity());
  }

  /**
   * Takes a range and changes the record in one atomic update.
   *
   * @param knownEpoch the claim fails if another shard owns the range at a later epoch
   * @param change applied to the record with the new epoch and owner
   */
  public static CompletableFuture<OwnedRecord> claim(
      RangeStore store,
      int rangeId,
      String owner,
      long knownEpoch,
      UnaryOperator<RangeRecord> change) {
    return store
        .read(rangeId)
        .thenCompose(base -> {
          RangeRecord stored = base.value();
          if (stored.getEpoch() > knownEpoch && !stored.getOwner().equals(owner)) {
            throw JournalLostException.fenced(
                "Range %d: %s has taken it since epoch %d"
                    .formatted(rangeId, stored.getOwner(), knownEpoch),
                null);
          }
          return claim(store, rangeId, owner, change, base, 1);
        });
  }

  private static CompletableFuture<OwnedRecord> claim(
      RangeStore store,
      int rangeId,
      String owner,
      UnaryOperator<RangeRecord> change,
      Versioned<RangeRecord> base,
      int attempt) {
    RangeRecord wanted =
        change.apply(
            base.value().toBuilder()
                .setEpoch(base.value().getEpoch() + 1)
                .setOwner(owner)
                .setServing(false)
                .build());
    return store
        .compareAndSet(rangeId, base.version(), wanted)
        .thenApply(claimed -> new OwnedRecord(store, rangeId, claimed))
        .exceptionallyCompose(failure -> {
          if (!(Errors.unwrap(failure) instanceof ConflictException)) {
            return CompletableFuture.failedFuture(failure);
          }
          return store
              .read(rangeId)
              .thenCompose(stored -> {
                boolean taken = stored.value().getEpoch() != base.value().getEpoch();
                if (taken || attempt == CLAIM_ATTEMPTS) {
                  return CompletableFuture.failedFuture(lost(rangeId, wanted, stored, failure));
                }
                return claim(store, rangeId, owner, change, stored, attempt + 1);
              });
        });
  }

  /** The epoch of the claim. */
  public long epoch() {
    return epoch;
  }

  /** The record as last stored by this owner. */
  public RangeRecord value() {
    return current.value();
  }

  /**
   * Updates the record after all previously queued changes.
   *
   * @param change must be idempotent, because it may be reapplied to its own result
   * @return the stored record; fails with {@link JournalLostException} if another owner has taken
   *     the range, or with another exception if the outcome is unknown
   */
  public synchronized CompletableFuture<RangeRecord> change(UnaryOperator<RangeRecord> change) {
    CompletableFuture<RangeRecord> changed =
        tail.handle((done, ignored) -> current).thenCompose(base -> apply(base, change, 1));
    tail = changed;
    return changed;
  }

  private CompletableFuture<RangeRecord> apply(
      Versioned<RangeRecord> base, UnaryOperator<RangeRecord> change, int attempt) {
    RangeRecord wanted = change.apply(base.value());
    if (wanted.equals(base.value())) {
      return CompletableFuture.completedFuture(wanted);
    }
    return store
        .compareAndSet(rangeId, base.version(), wanted)
        .thenApply(this::adopt)
        .exceptionallyCompose(failure ->
            store
                .read(rangeId)
                .thenCompose(stored -> {
                  if (stored.value().getEpoch() != epoch) {
                    return CompletableFuture.failedFuture(lost(rangeId, wanted, stored, failure));
                  }
                  adopt(stored);
                  return attempt == CHANGE_ATTEMPTS
                      ? CompletableFuture.failedFuture(failure)
                      : apply(stored, change, attempt + 1);
                }));
  }

  private RangeRecord adopt(Versioned<RangeRecord> stored) {
    current = stored;
    return stored.value();
  }

  private static JournalLostException lost(
      int rangeId, RangeRecord wanted, Versioned<RangeRecord> stored, Throwable conflict) {
    return JournalLostException.fenced(
        "Range %d: %s lost ownership at epoch %d to %s at epoch %d"
            .formatted(
                rangeId,
                wanted.getOwner(),
                wanted.getEpoch(),
                stored.value().getOwner(),
                stored.value().getEpoch()),
        conflict);
  }
}
