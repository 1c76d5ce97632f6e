package org.tallyring.shardserver.coordination.curator;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.Versioned;

/** Stores each namespace definition in a ZooKeeper node. */
record CuratorNamespaceStore(ProtoNodes nodes, Paths paths) implements NamespaceStore {

  @Override
  public CompletableFuture<Versioned<NamespaceDefinition>> read(String name) {
    return nodes.read(
        paths.namespace(name),
        NamespaceDefinition.getDefaultInstance(),
        NamespaceDefinition.parser());
  }

  @Override
  public CompletableFuture<Versioned<NamespaceDefinition>> compareAndSet(
      int expectedVersion, NamespaceDefinition definition) {
    String name = definition.getName();
    return expectedVersion == Versioned.ABSENT
        ? nodes.compareAndSet(paths.namespace(name), expectedVersion, definition)
        : new DeletableNodes(nodes)
            .compareAndSet(
                paths.namespace(name),
                () -> read(name),
                expectedVersion,
                stored -> NamespaceStore.follows(stored, definition),
                definition);
  }

  @Override
  public CompletableFuture<Void> delete(Versioned<NamespaceDefinition> stored) {
    String name = stored.value().getName();
    return new DeletableNodes(nodes)
        .delete(
            paths.namespace(name),
            () -> read(name),
            stored.version(),
            current -> current.getUid() == stored.value().getUid());
  }
}
