package org.tallyring.shardserver.coordination.curator;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.NamedSnapshot;
import org.tallyring.shardserver.coordination.SnapshotStore;
import org.tallyring.shardserver.coordination.Versioned;

/** Stores each named snapshot's metadata in a ZooKeeper node. */
record CuratorSnapshotStore(ProtoNodes nodes, Paths paths) implements SnapshotStore {

  @Override
  public CompletableFuture<List<String>> names() {
    return nodes.children(paths.snapshots());
  }

  @Override
  public CompletableFuture<Versioned<NamedSnapshot>> read(String name) {
    return node(name).read();
  }

  @Override
  public CompletableFuture<Versioned<NamedSnapshot>> compareAndSet(
      Versioned<NamedSnapshot> stored, NamedSnapshot snapshot) {
    return node(snapshot.getName())
        .compareAndSet(
            stored.version(), current -> current.getId() == stored.value().getId(), snapshot);
  }

  @Override
  public CompletableFuture<Void> delete(Versioned<NamedSnapshot> stored) {
    return node(stored.value().getName())
        .delete(stored.version(), current -> current.getId() == stored.value().getId());
  }

  private ProtoNode<NamedSnapshot> node(String name) {
    return new ProtoNode<>(nodes, paths.snapshot(name), NamedSnapshot.getDefaultInstance());
  }
}
