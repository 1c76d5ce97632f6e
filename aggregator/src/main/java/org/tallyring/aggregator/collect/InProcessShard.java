package org.tallyring.aggregator.collect;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;

/** A shard in the aggregator's own process. */
@FunctionalInterface
public interface InProcessShard {

  /** Behaves like the {@code CollectTopK} RPC, including its errors. Must not block. */
  CompletableFuture<CollectTopKResponse> collectTopK(CollectTopKRequest request);
}
