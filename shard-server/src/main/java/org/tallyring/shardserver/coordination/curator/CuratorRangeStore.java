package org.tallyring.shardserver.coordination.curator;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.coordination.RangeStore;
import org.tallyring.shardserver.coordination.Versioned;

/** Stores each range record in a ZooKeeper node. */
record CuratorRangeStore(ProtoNodes nodes, Paths paths) implements RangeStore {

  @Override
  public CompletableFuture<Versioned<RangeRecord>> read(int rangeId) {
    return nodes.read(paths.range(rangeId), RangeRecord.getDefaultInstance());
  }

  @Override
  public CompletableFuture<List<RangeRecord>> all() {
    return nodes.readChildren(paths.ranges(), RangeRecord.getDefaultInstance());
  }

  @Override
  public CompletableFuture<Versioned<RangeRecord>> compareAndSet(
      int rangeId, int expectedVersion, RangeRecord record) {
    return nodes.compareAndSet(paths.range(rangeId), expectedVersion, record);
  }
}
