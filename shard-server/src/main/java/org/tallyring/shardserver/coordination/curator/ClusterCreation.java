package org.tallyring.shardserver.coordination.curator;

import com.google.protobuf.BytesValue;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.shardserver.coordination.NewCluster;

/**
 * Creates a cluster's nodes, if necessary, before this process joins. Processes may do so
 * concurrently: the first to create a node wins, and the others use its value.
 */
final class ClusterCreation {

  private static final Logger log = LoggerFactory.getLogger(ClusterCreation.class);

  private ClusterCreation() {}

  /**
   * Creates the missing nodes.
   *
   * @return the stored cluster configuration
   * @throws IllegalStateException if the cluster uses a different key hash, so that this process
   *     would count keys in the wrong ranges
   */
  static ClusterConfig ensure(CuratorFramework client, Paths paths, int wantedRangeCount)
      throws Exception {
    // Create the parents first, as persistent nodes. Curator's recipes would create container
    // nodes, which ZooKeeper deletes when they are empty.
    for (String parent : paths.parents()) {
      createIfAbsent(client, parent, new byte[0]);
    }
    createIfAbsent(
        client, paths.config(), NewCluster.configuration(wantedRangeCount).toByteArray());
    ClusterConfig config = readWithId(client, paths);
    createIfAbsent(
        client, paths.namespace(Namespaces.DEFAULT), NewCluster.defaultNamespace().toByteArray());
    createIfAbsent(
        client, paths.signingKey(), BytesValue.of(NewCluster.signingKey()).toByteArray());
    return config;
  }

  /** Assigns the id separately, because a cluster created before 0.5.0 needs one too. */
  private static ClusterConfig readWithId(CuratorFramework client, Paths paths) throws Exception {
    while (true) {
      Stat stat = new Stat();
      ClusterConfig config =
          ClusterConfig.parseFrom(client.getData().storingStatIn(stat).forPath(paths.config()));
      NewCluster.requireSameHash(paths.clusterName(), config);
      if (!config.getId().isEmpty()) {
        return config;
      }
      try {
        client
            .setData()
            .withVersion(stat.getVersion())
            .forPath(paths.config(), NewCluster.withId(config).toByteArray());
      } catch (KeeperException.BadVersionException e) {
        log.debug("The cluster id was assigned concurrently by another process.");
      }
    }
  }

  private static void createIfAbsent(CuratorFramework client, String path, byte[] data)
      throws Exception {
    if (client.checkExists().forPath(path) != null) {
      return;
    }
    try {
      client.create().creatingParentsIfNeeded().forPath(path, data);
    } catch (KeeperException.NodeExistsException e) {
      log.debug("{} was created concurrently by another process.", path);
    }
  }
}
