package org.tallyring.shardserver.coordination.curator;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.shardserver.coordination.MaintenanceStore;
import org.tallyring.shardserver.coordination.Versioned;

/** Stores the state of scheduled tasks and upgrades in one node. */
record CuratorMaintenanceStore(ProtoNodes nodes, Paths paths) implements MaintenanceStore {

  @Override
  public CompletableFuture<Versioned<Maintenance>> read() {
    return nodes.read(paths.maintenance(), Maintenance.getDefaultInstance(), Maintenance.parser());
  }

  @Override
  public CompletableFuture<Versioned<Maintenance>> compareAndSet(
      int expectedVersion, Maintenance maintenance) {
    return nodes.compareAndSet(paths.maintenance(), expectedVersion, maintenance);
  }
}
