package org.tallyring.shardserver.coordination;

import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** Stores one value of the cluster. Thread-safe. */
public interface ValueStore<T> {

  /** Reads the value, bypassing any cache; version {@link Versioned#ABSENT} if there is none. */
  CompletableFuture<Versioned<T>> read();

  /**
   * Stores a value if the stored one still has the expected version ({@link Versioned#ABSENT} to
   * create the first).
   *
   * @return the new value; fails with {@link ConflictException} on a version mismatch, and with
   *     {@link CoordinationException} if the outcome is unknown, in which case the caller must read
   *     again
   */
  CompletableFuture<Versioned<T>> compareAndSet(int expectedVersion, T value);

  /** Changes the stored value, and retries after a conflict. */
  default CompletableFuture<Versioned<T>> update(UnaryOperator<T> change) {
    return read()
        .thenCompose(stored -> compareAndSet(stored.version(), change.apply(stored.value())))
        .exceptionallyCompose(ConflictException.recover(() -> update(change)));
  }
}
