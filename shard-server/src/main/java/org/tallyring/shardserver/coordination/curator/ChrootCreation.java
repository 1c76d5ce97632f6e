package org.tallyring.shardserver.coordination.curator;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryUntilElapsed;
import org.apache.zookeeper.KeeperException;
import org.tallyring.shardserver.coordination.CoordinationException;

/** Creates a chroot, which a client that is confined to it cannot do. */
public final class ChrootCreation {

  /** How long to wait for ZooKeeper, which is often started together with its clients. */
  private static final int TIMEOUT_MILLIS = 30_000;

  private static final int RETRY_MILLIS = 200;

  private ChrootCreation() {}

  /**
   * Creates the path and its parents, unless it exists. Blocks.
   *
   * @param servers comma-separated {@code host:port}, without the chroot
   * @throws CoordinationException if ZooKeeper does not respond, or denies the creation
   */
  public static void ensure(String servers, String chroot) {
    try (CuratorFramework client =
        CuratorFrameworkFactory.builder()
            .connectString(servers)
            .retryPolicy(new RetryUntilElapsed(TIMEOUT_MILLIS, RETRY_MILLIS))
            .ensembleTracker(false)
            .build()) {
      client.start();
      // The operator of a shared ensemble may have created it, below a path that is read-only.
      if (client.checkExists().forPath(chroot) == null) {
        client.create().creatingParentsIfNeeded().forPath(chroot, new byte[0]);
      }
    } catch (KeeperException.NodeExistsException expected) {
      // Another process has created it meanwhile.
    } catch (Exception e) {
      throw CoordinationException.of(
          "cannot create the chroot %s at %s. Check zookeeper.connect, or create it yourself"
              .formatted(chroot, servers),
          e);
    }
  }
}
