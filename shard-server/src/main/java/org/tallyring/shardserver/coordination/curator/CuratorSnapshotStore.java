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
    return nodes.read(
        paths.snapshot(name), NamedSnapshot.getDefaultInstance(), NamedSnapshot.parser());
  }

  @Override
  public CompletableFuture<Versioned<NamedSnapshot>> compareAndSet(
      Versioned<NamedSnapshot> stored, NamedSnapshot snapshot) {
    String name = snapshot.getName();
    return stored.version() == Versioned.ABSENT
        ? nodes.compareAndSet(paths.snapshot(name), stored.version(), snapshot)
        : new DeletableNodes(nodes)
            .compareAndSet(
                paths.snapshot(name),
                () -> read(name),
                stored.version(),
                current -> current.getId() == stored.value().getId(),
                snapshot);
  }

  @Override
  public CompletableFuture<Void> delete(Versioned<NamedSnapshot> stored) {
    String name = stored.value().getName();
    return new DeletableNodes(nodes)
        .delete(
            paths.snapshot(name),
            () -> read(name),
            stored.version(),
            current -> current.getId() == stored.value().getId());
  }
}
