package org.tallyring.shardserver.coordination.inmemory;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.coordination.Versioned;

/**
 * The range records of an {@link InMemoryCluster}. Tests that need no other coordination can use it
 * alone. Calls complete synchronously.
 */
public final class InMemoryRangeStore implements RangeStore {

  private final InMemoryValues<Integer, RangeRecord> records;

  /** Creates a store that belongs to no cluster. */
  public InMemoryRangeStore() {
    this(() -> {});
  }

  InMemoryRangeStore(Runnable onChange) {
    records = new InMemoryValues<>(RangeRecord.getDefaultInstance(), onChange);
  }

  /** Injects a fault into the next compare-and-set whose version matches. */
  public void failNext(InjectedFault fault) {
    records.failNext(fault);
  }

  /** Runs an action just before the next compare-and-set. */
  public void happensBeforeNext(Runnable action) {
    records.happensBeforeNext(action);
  }

  /** The stored record, or the default instance if there is none. */
  public RangeRecord record(int rangeId) {
    return records.stored(rangeId).value();
  }

  /** Modifies a record, bypassing its owner. */
  public void tamper(int rangeId, UnaryOperator<RangeRecord> change) {
    records.tamper(rangeId, change);
  }

  @Override
  public CompletableFuture<Versioned<RangeRecord>> read(int rangeId) {
    return records.read(rangeId);
  }

  @Override
  public CompletableFuture<List<RangeRecord>> all() {
    return CompletableFuture.completedFuture(List.copyOf(records.all().values()));
  }

  @Override
  public CompletableFuture<Versioned<RangeRecord>> compareAndSet(
      int rangeId, int expectedVersion, RangeRecord record) {
    return records.compareAndSet(rangeId, expectedVersion, record);
  }
}
