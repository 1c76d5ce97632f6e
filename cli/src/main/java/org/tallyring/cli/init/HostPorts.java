package org.tallyring.cli.init;

import java.util.HashSet;
import java.util.Set;
import org.tallyring.connection.HostPort;
import org.tallyring.console.failure.CliException;

/**
 * Allocates ports as offsets from the aggregators' port. A shard's offset is its cluster-wide
 * number, so its port identifies it. Other roles use their 0-based index on the host, so the first
 * process of a role has the same port on every host. Not thread-safe.
 */
final class HostPorts {

  /** The highest shard number. The following offsets belong to other roles. */
  static final int MAX_SHARDS = 99;

  /** An upper bound of all offsets. */
  static final int SPAN = 500;

  private static final int ZOOKEEPER = 20;
  private static final int MORE_AGGREGATORS = 100;
  private static final int ZOOKEEPER_QUORUM = 120;
  private static final int ZOOKEEPER_ELECTION = 130;
  private static final int BOOKIE = 200;
  private static final int SHARD_METRICS = 300;
  private static final int ZOOKEEPER_METRICS = 140;
  private static final int BOOKIE_METRICS = 400;

  private final int base;
  private final Set<HostPort> taken = new HashSet<>();

  HostPorts(int base) {
    this.base = base;
  }

  int aggregator(String host, int indexOnHost) {
    return take(host, indexOnHost == 0 ? 0 : MORE_AGGREGATORS + indexOnHost);
  }

  int shard(String host, int number) {
    return take(host, number);
  }

  int shardMetrics(String host, int number) {
    return take(host, SHARD_METRICS + number);
  }

  int zookeeper(String host, int indexOnHost) {
    return take(host, ZOOKEEPER + indexOnHost);
  }

  int zookeeperQuorum(String host, int indexOnHost) {
    return take(host, ZOOKEEPER_QUORUM + indexOnHost);
  }

  int zookeeperElection(String host, int indexOnHost) {
    return take(host, ZOOKEEPER_ELECTION + indexOnHost);
  }

  int zookeeperMetrics(String host, int indexOnHost) {
    return take(host, ZOOKEEPER_METRICS + indexOnHost);
  }

  int bookieMetrics(String host, int indexOnHost) {
    return take(host, BOOKIE_METRICS + indexOnHost);
  }

  int bookie(String host, int indexOnHost) {
    return take(host, BOOKIE + indexOnHost);
  }

  private int take(String host, int offset) {
    HostPort address = new HostPort(host, base + offset);
    if (!taken.add(address)) {
      throw CliException.usage(
          "--hosts", host, "more hosts for this many processes; two would share " + address);
    }
    return address.port();
  }
}
