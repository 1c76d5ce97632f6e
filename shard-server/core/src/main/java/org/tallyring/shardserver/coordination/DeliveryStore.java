package org.tallyring.shardserver.coordination;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.RangeDeliveries;

/** Stores webhook delivery progress per range, and the cluster's signing key. Thread-safe. */
public interface DeliveryStore {

  /** The random key from which all webhook secrets are derived. It never changes. */
  CompletableFuture<ByteString> signingKey();

  /** Reads a range's progress; version {@link Versioned#ABSENT} if there is none. */
  CompletableFuture<Versioned<RangeDeliveries>> read(int rangeId);

  CompletableFuture<List<RangeDeliveries>> all();

  /** Stores a range's progress; fails like {@link RangeStore#compareAndSet}. */
  CompletableFuture<Versioned<RangeDeliveries>> compareAndSet(
      int rangeId, int expectedVersion, RangeDeliveries deliveries);
}
