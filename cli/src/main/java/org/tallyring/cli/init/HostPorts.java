package org.tallyring.cli.init;

import java.util.HashSet;
import java.util.Set;
import org.tallyring.cli.console.CliException;
import org.tallyring.connection.HostPort;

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

  static final int ZOOKEEPER = 20;
  private static final int MORE_AGGREGATORS = 100;
  static final int ZOOKEEPER_QUORUM = 120;
  static final int ZOOKEEPER_ELECTION = 130;
  static final int BOOKIE = 200;
  static final int SHARD_METRICS = 300;
  static final int ZOOKEEPER_METRICS = 140;
  static final int BOOKIE_METRICS = 400;

  private final int base;
  private final Set<HostPort> taken = new HashSet<>();

  HostPorts(int base) {
    this.base = base;
  }

  int aggregator(String host, int indexOnHost) {
    return take(host, indexOnHost == 0 ? 0 : MORE_AGGREGATORS + indexOnHost);
  }

  /** Returns the port at an offset: that of a role, plus the index or number of its process. */
  int take(String host, int offset) {
    HostPort address = new HostPort(host, base + offset);
    if (!taken.add(address)) {
      throw CliException.usage(
          "--hosts", host, "more hosts for this many processes; two would share " + address);
    }
    return address.port();
  }
}
