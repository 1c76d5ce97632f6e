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
        .read(paths.signingKey(), BytesValue.getDefaultInstance())
        .thenApply(stored -> stored.value().getValue());
  }

  @Override
  public CompletableFuture<Versioned<RangeDeliveries>> read(int rangeId) {
    return nodes.read(paths.deliveries(rangeId), RangeDeliveries.getDefaultInstance());
  }

  @Override
  public CompletableFuture<List<RangeDeliveries>> all() {
    return nodes.readChildren(paths.deliveries(), RangeDeliveries.getDefaultInstance());
  }

  @Override
  public CompletableFuture<Versioned<RangeDeliveries>> compareAndSet(
      int rangeId, int expectedVersion, RangeDeliveries deliveries) {
    return nodes.compareAndSet(paths.deliveries(rangeId), expectedVersion, deliveries);
  }
}
