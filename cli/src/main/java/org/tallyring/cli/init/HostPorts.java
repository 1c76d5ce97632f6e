package org.tallyring.cli.init;

import java.util.HashSet;
import java.util.Set;
import org.tallyring.console.connection.HostPort;
import org.tallyring.console.failure.CliException;

/**
 * Gives processes their ports, counted from the port of the aggregators. A shard has its own number
 * everywhere, so that its port says which one it is; of the others the first of each host has the
 * same port as on all hosts. Not thread-safe.
 */
final class HostPorts {

  /** The highest number that a shard may have: others listen from the port after that on. */
  static final int MOST_SHARDS = 99;

  /** How far the highest port that may be needed is from the base. */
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

  /** Where an aggregator serves; {@code place} is its place among those of its host, from 0. */
  int aggregator(String host, int place) {
    return take(host, place == 0 ? 0 : MORE_AGGREGATORS + place);
  }

  /** Where the shard of this number serves. */
  int shard(String host, int number) {
    return take(host, number);
  }

  /** Where the shard of this number shows its metrics. */
  int shardMetrics(String host, int number) {
    return take(host, SHARD_METRICS + number);
  }

  /** Where a ZooKeeper server serves, by its place on its host. */
  int zookeeper(String host, int place) {
    return take(host, ZOOKEEPER + place);
  }

  /** Where a ZooKeeper server takes followers. */
  int zookeeperQuorum(String host, int place) {
    return take(host, ZOOKEEPER_QUORUM + place);
  }

  /** Where a ZooKeeper server takes votes. */
  int zookeeperElection(String host, int place) {
    return take(host, ZOOKEEPER_ELECTION + place);
  }

  /** Where a ZooKeeper server shows its metrics. */
  int zookeeperMetrics(String host, int place) {
    return take(host, ZOOKEEPER_METRICS + place);
  }

  /** Where a bookie shows its metrics. */
  int bookieMetrics(String host, int place) {
    return take(host, BOOKIE_METRICS + place);
  }

  /** Where a bookie serves, by its place on its host. */
  int bookie(String host, int place) {
    return take(host, BOOKIE + place);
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
