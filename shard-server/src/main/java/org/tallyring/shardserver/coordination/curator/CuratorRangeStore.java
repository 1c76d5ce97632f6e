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
    return nodes.read(paths.range(rangeId), RangeRecord.getDefaultInstance(), RangeRecord.parser());
  }

  @Override
  public CompletableFuture<List<RangeRecord>> all() {
    return nodes
        .children(paths.ranges())
        .thenCompose(
            names -> {
              List<CompletableFuture<Versioned<RangeRecord>>> reads =
                  names.stream().map(name -> read(Integer.parseInt(name))).toList();
              return CompletableFuture.allOf(reads.toArray(CompletableFuture[]::new))
                  .thenApply(done -> reads.stream().map(read -> read.join().value()).toList());
            });
  }

  @Override
  public CompletableFuture<Versioned<RangeRecord>> compareAndSet(
      int rangeId, int expectedVersion, RangeRecord record) {
    return nodes.compareAndSet(paths.range(rangeId), expectedVersion, record);
  }
}
