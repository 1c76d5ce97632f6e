package org.tallyring.shardserver.coordination;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.RangeRecord;

/** Stores each range's record: epoch, owner, journal segments and snapshots. Thread-safe. */
public interface RangeStore {

  /** Reads a record, bypassing any cache; version {@link Versioned#ABSENT} if there is none. */
  CompletableFuture<Versioned<RangeRecord>> read(int rangeId);

  /** Reads all existing records, bypassing any cache. */
  CompletableFuture<List<RangeRecord>> all();

  /**
   * Stores a record if the stored one still has the expected version ({@link Versioned#ABSENT} to
   * create the first).
   *
   * @return the new value; fails with {@link ConflictException} on a version mismatch, and with
   *     {@link CoordinationException} if the outcome is unknown, in which case the caller must read
   *     again
   */
  CompletableFuture<Versioned<RangeRecord>> compareAndSet(
      int rangeId, int expectedVersion, RangeRecord record);
}
