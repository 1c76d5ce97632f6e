package org.tallyring.benchmarks.failover;

import java.util.List;

/** A way in which {@code tally init cluster} distributes the servers. */
enum Layout {
  ONE_HOST,
  HOSTS,
  NODES;

  /** The kinds of process, in their start order. */
  List<String> roles() {
    return this == NODES ? List.of("node") : List.of("zookeeper", "bookie", "shard", "aggregator");
  }

  /** The numbers of the machines. Each has a ZooKeeper server and an aggregator. */
  List<Integer> machines() {
    return this == ONE_HOST ? List.of(1) : List.of(1, 2, 3);
  }

  static String host(int machine) {
    return "127.0.0." + machine;
  }
}
