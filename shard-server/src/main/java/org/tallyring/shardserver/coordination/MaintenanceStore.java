package org.tallyring.shardserver.coordination;

import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Maintenance;

/** Stores the state of scheduled tasks and upgrades. Thread-safe. */
public interface MaintenanceStore {

  CompletableFuture<Versioned<Maintenance>> read();

  /** Fails like {@link AssignmentStore#compareAndSet}. */
  CompletableFuture<Versioned<Maintenance>> compareAndSet(
      int expectedVersion, Maintenance maintenance);

  /** Changes the stored state, and retries after a conflict. */
  default CompletableFuture<Versioned<Maintenance>> update(UnaryOperator<Maintenance> change) {
    return read()
        .thenCompose(stored -> compareAndSet(stored.version(), change.apply(stored.value())))
        .exceptionallyCompose(
            failure ->
                Errors.unwrap(failure) instanceof ConflictException
                    ? update(change)
                    : CompletableFuture.failedFuture(failure));
  }
}
