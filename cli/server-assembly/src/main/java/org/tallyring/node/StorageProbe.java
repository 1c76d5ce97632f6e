package org.tallyring.node;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.client.ZKClientConfig;
import org.tallyring.shardserver.coordination.curator.CoordinationSettings;
import org.tallyring.shardserver.coordination.curator.ServerSelector;

/**
 * Reports whether ZooKeeper and the bookies run, before a node's shard starts and after it stops.
 */
final class StorageProbe implements AutoCloseable {

  private static final String REGISTERED = "/ledgers/cookies";
  private static final String WRITABLE = "/ledgers/available";

  private final CuratorFramework client;
  private final AtomicLong stateChanges = new AtomicLong();

  StorageProbe(CoordinationSettings settings) {
    client =
        CuratorFrameworkFactory.builder()
            .zookeeperFactory((servers, timeout, watcher, readOnly) ->
                ServerSelector.connect(servers, timeout, watcher, new ZKClientConfig()))
            .connectString(settings.connectString())
            .sessionTimeoutMs(settings.sessionTimeoutMillis())
            .connectionTimeoutMs(settings.sessionTimeoutMillis())
            .retryPolicy(new RetryNTimes(0, 0))
            .ensembleTracker(false)
            .build();
    client
        .getConnectionStateListenable()
        .addListener((same, state) -> stateChanges.incrementAndGet());
    client.start();
  }

  /** Returns a check that the connection to ZooKeeper has lasted ever since this call. */
  BooleanSupplier staysConnected() {
    long before = stateChanges.get();
    return () -> isConnected() && stateChanges.get() == before;
  }

  boolean isConnected() {
    return client.getZookeeperClient().isConnected();
  }

  /** Whether every known bookie is writable, and there are enough for two replicas. */
  boolean allBookiesRun() {
    return count(WRITABLE) >= Math.max(2, count(REGISTERED));
  }

  boolean noBookieRuns() {
    return count(WRITABLE) == 0;
  }

  private long count(String path) {
    try {
      List<String> children = isConnected() ? client.getChildren().forPath(path) : List.of();
      return children.stream().filter(child -> !child.equals("readonly")).count();
    } catch (Exception disconnected) {
      return 0;
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
