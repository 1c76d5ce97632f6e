package org.tallyring.cli.server;

import org.tallyring.cli.config.AggregatorRoleConfig;
import org.tallyring.cli.config.BookieConfig;
import org.tallyring.cli.config.NodeConfig;
import org.tallyring.cli.config.ShardConfig;
import org.tallyring.cli.config.ZooKeeperConfig;

/**
 * The server roles of {@code tally}. Each method starts a server, reports that on standard output,
 * and returns after the server has stopped on a shutdown signal. Each throws {@link
 * org.tallyring.cli.console.CliException} if the server does not start.
 */
public interface Roles {

  /** Runs a whole cluster in this process. */
  void standalone(StandaloneOptions options);

  void node(NodeConfig config);

  void zooKeeper(ZooKeeperConfig config);

  void bookie(BookieConfig config);

  void shardServer(ShardConfig config);

  void aggregator(AggregatorRoleConfig config);
}
