package org.tallyring.shardserver.coordination.curator;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.shardserver.coordination.AssignmentStore;
import org.tallyring.shardserver.coordination.Versioned;

/** Stores the assignment in one node: 64 short ids are far below ZooKeeper's limit of 1 MiB. */
record CuratorAssignmentStore(ProtoNodes nodes, Paths paths) implements AssignmentStore {

  @Override
  public CompletableFuture<Versioned<AssignmentTarget>> read() {
    return nodes.read(
        paths.assignment(), AssignmentTarget.getDefaultInstance(), AssignmentTarget.parser());
  }

  @Override
  public CompletableFuture<Versioned<AssignmentTarget>> compareAndSet(
      int expectedVersion, AssignmentTarget target) {
    return nodes.compareAndSet(paths.assignment(), expectedVersion, target);
  }
}
