package org.tallyring.node;

import org.tallyring.node.zookeeper.EnsembleZooKeeper;
import org.tallyring.node.zookeeper.LocalZooKeeper;
import org.tallyring.shardserver.journal.bookie.BookieStatus;
import org.tallyring.shardserver.shard.Health;
import org.tallyring.shardserver.shard.ShardHealth;

/** Maps the state of bookies and ZooKeeper servers to what their health endpoints report. */
final class StorageHealth {

  private StorageHealth() {}

  static Health of(BookieStatus bookie) {
    if (bookie.problem().isEmpty()) {
      return ShardHealth.SERVING;
    }
    String problem = bookie.problem().get();
    return bookie.writable() ? new Health.Degraded(problem) : new Health.Failing(problem);
  }

  static Health of(LocalZooKeeper server) {
    return server.isServing()
        ? ShardHealth.SERVING
        : new Health.Failing("ZooKeeper has stopped; check its log and disk");
  }

  static Health of(EnsembleZooKeeper server) {
    return server.isInQuorum()
        ? ShardHealth.SERVING
        : new Health.Failing(
            "not in a quorum; check that the other ZooKeeper servers are reachable");
  }
}
