package org.tallyring.shardserver.coordination.curator;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.RangeDeliveries;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.coordination.Versioned;

/** Stores webhook delivery progress in one ZooKeeper node per range. */
record CuratorDeliveryStore(ProtoNodes nodes, Paths paths) implements DeliveryStore {

  @Override
  public CompletableFuture<ByteString> signingKey() {
    return nodes
        .read(paths.signingKey(), BytesValue.getDefaultInstance(), BytesValue.parser())
        .thenApply(stored -> stored.value().getValue());
  }

  @Override
  public CompletableFuture<Versioned<RangeDeliveries>> read(int rangeId) {
    return nodes.read(
        paths.deliveries(rangeId), RangeDeliveries.getDefaultInstance(), RangeDeliveries.parser());
  }

  @Override
  public CompletableFuture<List<RangeDeliveries>> all() {
    return nodes
        .children(paths.deliveries())
        .thenCompose(
            names -> {
              List<CompletableFuture<Versioned<RangeDeliveries>>> reads =
                  names.stream().map(name -> read(Integer.parseInt(name))).toList();
              return CompletableFuture.allOf(reads.toArray(CompletableFuture[]::new))
                  .thenApply(done -> reads.stream().map(read -> read.join().value()).toList());
            });
  }

  @Override
  public CompletableFuture<Versioned<RangeDeliveries>> compareAndSet(
      int rangeId, int expectedVersion, RangeDeliveries deliveries) {
    return nodes.compareAndSet(paths.deliveries(rangeId), expectedVersion, deliveries);
  }
}
