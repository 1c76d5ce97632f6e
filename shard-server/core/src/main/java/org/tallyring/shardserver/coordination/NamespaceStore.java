package org.tallyring.shardserver.coordination;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Stores namespace definitions. Thread-safe.
 *
 * <p>Versions restart when a name is deleted and recreated. The uid distinguishes such namespaces,
 * so a write or deletion meant for an earlier one is a conflict.
 */
public interface NamespaceStore {

  /** Reads a definition, bypassing any cache; version {@link Versioned#ABSENT} if there is none. */
  CompletableFuture<Versioned<NamespaceDefinition>> read(String name);

  /**
   * Stores a definition if the stored one still has the expected version ({@link Versioned#ABSENT}
   * to create it) and belongs to the same namespace (see {@link #follows}).
   *
   * @return the new value; fails with {@link ConflictException} on a mismatch, and with {@link
   *     CoordinationException} if the outcome is unknown, in which case the caller must read again
   */
  CompletableFuture<Versioned<NamespaceDefinition>> compareAndSet(
      int expectedVersion, NamespaceDefinition definition);

  /**
   * Deletes a definition if it is unchanged since it was read; fails like {@link #compareAndSet}.
   */
  CompletableFuture<Void> delete(Versioned<NamespaceDefinition> stored);

  /** Whether {@code next} may succeed {@code stored}: it has or replaces the stored uid. */
  static boolean follows(NamespaceDefinition stored, NamespaceDefinition next) {
    return stored.getUid() == next.getUid() || stored.getUid() == next.getReplacesUid();
  }
}
