package org.tallyring.shardserver.coordination.curator;

import java.util.List;
import java.util.Optional;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/**
 * Recognizes the ZooKeeper data that this process has worked with. Thread-safe.
 *
 * <p>A cluster is identified by the creation time and zxid of its configuration node. Every copy of
 * the data has the same, whichever release created the cluster. An older copy is recognized by the
 * most recently changed node that this process has seen, which is older there or missing.
 */
final class ClusterFingerprint {

  private record Change(String path, long zxid) {}

  private final Paths paths;
  private final List<String> permanentParents;
  private final Stat config;
  private volatile Change newest;

  /** Creates a fingerprint from the stat of the configuration node. */
  ClusterFingerprint(Paths paths, Stat config) {
    this.paths = paths;
    this.config = config;
    permanentParents = List.of(paths.root(), paths.ranges(), paths.namespaces(), paths.snapshots());
    newest = new Change(paths.config(), config.getMzxid());
  }

  /** Remembers a node if it is the most recently changed one. Called on one thread. */
  void observe(ChildData node) {
    long zxid = node.getStat().getMzxid();
    if (zxid > newest.zxid() && permanentParents.contains(Paths.parent(node.getPath()))) {
      newest = new Change(node.getPath(), zxid);
    }
  }

  /**
   * Returns how ZooKeeper's data differs, or nothing if it is the same cluster and not older.
   * Blocks.
   *
   * <p>A lagging follower causes no false alarm. It rejects a session that has seen a later zxid,
   * and it confirms a new session only after applying all earlier writes.
   */
  Optional<String> mismatch(ZooKeeper zooKeeper) throws KeeperException, InterruptedException {
    Change seen = newest;
    Stat stored = zooKeeper.exists(paths.config(), false);
    if (stored == null) {
      return Optional.of("has no cluster " + paths.clusterName());
    }
    if (stored.getCzxid() != config.getCzxid() || stored.getCtime() != config.getCtime()) {
      return Optional.of("has another cluster named " + paths.clusterName());
    }
    return includes(zooKeeper, seen)
        ? Optional.empty()
        : Optional.of("has an older copy of cluster " + paths.clusterName());
  }

  private static boolean includes(ZooKeeper zooKeeper, Change change)
      throws KeeperException, InterruptedException {
    Stat node = zooKeeper.exists(change.path(), false);
    if (node != null) {
      return node.getMzxid() >= change.zxid();
    }
    // A node that was deleted in the meantime has left the zxid of the deletion in its parent.
    Stat parent = zooKeeper.exists(Paths.parent(change.path()), false);
    return parent != null && parent.getPzxid() > change.zxid();
  }
}
