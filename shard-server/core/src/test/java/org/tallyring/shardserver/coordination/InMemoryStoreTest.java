package org.tallyring.shardserver.coordination;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;

/** Runs the store contract against the in-memory implementation. */
final class InMemoryStoreTest extends StoreContractTest {

  private final Map<String, InMemoryCluster> clusters = new ConcurrentHashMap<>();

  @Override
  Coordination connectTo(String clusterName, int rangeCount) {
    return clusters.computeIfAbsent(clusterName, name -> new InMemoryCluster()).connect(rangeCount);
  }
}
