package org.tallyring.shardserver.coordination;

import com.google.protobuf.BytesValue;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.KeeperException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.namespace.Namespaces;

/**
 * Makes sure that a cluster exists before this process takes part in it. Any number of processes
 * may do so at once: each node is created by whoever comes first, and the others take what they
 * find.
 */
final class ClusterCreation {

  private static final Logger log = LoggerFactory.getLogger(ClusterCreation.class);

  private ClusterCreation() {}

  /**
   * Creates what is missing.
   *
   * @return the cluster's configuration as stored
   * @throws IllegalStateException if the cluster places keys with another hash than this process,
   *     which would then count where nobody looks
   */
  static ClusterConfig ensure(CuratorFramework client, Paths paths, int wantedRangeCount)
      throws Exception {
    // Parents are created first and for ever. Curator's recipes would create containers, which
    // ZooKeeper collects when they are empty.
    for (String parent : paths.parents()) {
      createIfAbsent(client, parent, new byte[0]);
    }
    createIfAbsent(
        client, paths.config(), NewCluster.configuration(wantedRangeCount).toByteArray());
    ClusterConfig config = ClusterConfig.parseFrom(client.getData().forPath(paths.config()));
    NewCluster.requireSameHash(paths.clusterName(), config);
    if (config.getRangeCount() != wantedRangeCount) {
      log.warn(
          "Cluster {} was created with {} ranges; the configured number {} is ignored.",
          paths.clusterName(),
          config.getRangeCount(),
          wantedRangeCount);
    }
    createIfAbsent(
        client, paths.namespace(Namespaces.DEFAULT), NewCluster.defaultNamespace().toByteArray());
    createIfAbsent(
        client, paths.signingKey(), BytesValue.of(NewCluster.signingKey()).toByteArray());
    return config;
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
