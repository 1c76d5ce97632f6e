package org.tallyring.shardserver.coordination;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.NamedSnapshot;

/**
 * Stores the metadata of named snapshots; their parts are stored elsewhere. Thread-safe.
 *
 * <p>Versions restart when a name is deleted and reused. The id distinguishes such snapshots, so a
 * write or deletion meant for an earlier one is a conflict.
 */
public interface SnapshotStore {

  /** All names, in ascending order. */
  CompletableFuture<List<String>> names();

  /** Reads a snapshot; version {@link Versioned#ABSENT} if there is none. */
  CompletableFuture<Versioned<NamedSnapshot>> read(String name);

  /**
   * Stores a snapshot if the entry for its name is unchanged since it was read; fails like {@link
   * NamespaceStore#compareAndSet}.
   *
   * @param stored the value that was read; version {@link Versioned#ABSENT} if there was none
   */
  CompletableFuture<Versioned<NamedSnapshot>> compareAndSet(
      Versioned<NamedSnapshot> stored, NamedSnapshot snapshot);

  /** Deletes a snapshot if it is unchanged since it was read; fails like {@link #compareAndSet}. */
  CompletableFuture<Void> delete(Versioned<NamedSnapshot> stored);
}
