package org.apache.zookeeper;

import java.io.IOException;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.bookkeeper.zookeeper.BoundExponentialBackoffRetryPolicy;
import org.apache.bookkeeper.zookeeper.RetryPolicy;
import org.apache.bookkeeper.zookeeper.ZooKeeperClient;
import org.apache.bookkeeper.zookeeper.ZooKeeperWatcherBase;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.coordination.curator.ServerSelector;

/**
 * BookKeeper's retrying ZooKeeper client, with a {@link ServerSelector}. It is in ZooKeeper's
 * package because only a package-private method can give the first session a selector.
 */
@NullMarked
@SuppressWarnings("try")
public final class FailoverZooKeeperClient extends ZooKeeperClient {

  private final String servers;
  private final ZooKeeperWatcherBase watcher;

  /** Assigned before the superclass's constructor, which calls {@link #createConnection}. */
  private final ServerSelector firstSelector;

  /** The latest session after the first. Confined to the reconnecting thread. */
  private @Nullable ZooKeeper replacement;

  /** Starts to connect; see {@link #waitForConnection}. */
  public FailoverZooKeeperClient(String servers, ZooKeeperWatcherBase watcher, RetryPolicy retries)
      throws IOException {
    firstSelector = new ServerSelector(ServerSelector.serversOf(servers));
    super(
        servers,
        watcher.getZkSessionTimeOut(),
        watcher,
        new BoundExponentialBackoffRetryPolicy(0, 0, Integer.MAX_VALUE),
        retries,
        NullStatsLogger.INSTANCE,
        /* retryExecThreadCount= */ 1,
        /* rate= */ 0,
        /* allowReadOnlyMode= */ false);
    this.servers = servers;
    this.watcher = watcher;
    firstSelector.monitor(this, () -> cnxn.getState().isAlive());
  }

  @Override
  ClientCnxn createConnection(
      HostProvider hosts,
      int sessionTimeout,
      long newSessionTimeout,
      ZKClientConfig config,
      Watcher events,
      ClientCnxnSocket socket,
      long sessionId,
      byte[] password,
      boolean readOnly)
      throws IOException {
    return new ClientCnxn(
        firstSelector,
        sessionTimeout,
        newSessionTimeout,
        config,
        events,
        socket,
        sessionId,
        password,
        readOnly);
  }

  /**
   * During an outage, the superclass calls this once per timeout and closes none of the results.
   */
  @Override
  protected ZooKeeper createZooKeeper() throws IOException {
    if (replacement == null || !replacement.getState().isAlive()) {
      replacement =
          ServerSelector.connect(
              servers, watcher.getZkSessionTimeOut(), watcher, new ZKClientConfig());
    }
    return replacement;
  }
}
