package org.tallyring.shardserver.coordination.curator;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.Versioned;

/** Stores each namespace definition in a ZooKeeper node. */
record CuratorNamespaceStore(ProtoNodes nodes, Paths paths) implements NamespaceStore {

  @Override
  public CompletableFuture<Versioned<NamespaceDefinition>> read(String name) {
    return node(name).read();
  }

  @Override
  public CompletableFuture<Versioned<NamespaceDefinition>> compareAndSet(
      int expectedVersion, NamespaceDefinition definition) {
    return node(definition.getName())
        .compareAndSet(
            expectedVersion, stored -> NamespaceStore.follows(stored, definition), definition);
  }

  @Override
  public CompletableFuture<Void> delete(Versioned<NamespaceDefinition> stored) {
    return node(stored.value().getName())
        .delete(stored.version(), current -> current.getUid() == stored.value().getUid());
  }

  private ProtoNode<NamespaceDefinition> node(String name) {
    return new ProtoNode<>(nodes, paths.namespace(name), NamespaceDefinition.getDefaultInstance());
  }
}
