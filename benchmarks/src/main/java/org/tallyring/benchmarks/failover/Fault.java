package org.tallyring.benchmarks.failover;

import java.io.IOException;
import java.time.Duration;

/** A row of the failover table. */
enum Fault {
  KILL_SHARD("`kill -9` of a shard"),
  STOP_SHARD("`SIGSTOP` of a shard"),
  STOP_BOOKIE("`SIGSTOP` of a bookie"),
  KILL_BOOKIE("`kill -9` of a bookie"),
  STOP_ZOOKEEPER("`SIGSTOP` of the only ZooKeeper"),
  STOP_ZOOKEEPER_AFTER_BOOKIE("`SIGSTOP` of ZooKeeper soon after a bookie fault");

  final String title;

  Fault(String title) {
    this.title = title;
  }

  /** Injects the earlier fault that this one follows, if any. It is not measured. */
  void prepare(GeneratedCluster cluster, int run, Duration duration)
      throws IOException, InterruptedException {
    if (this == STOP_ZOOKEEPER_AFTER_BOOKIE) {
      STOP_BOOKIE.inject(cluster, run, duration);
    }
  }

  /** Injects the fault, and ends it after the duration. */
  void inject(GeneratedCluster cluster, int run, Duration duration)
      throws IOException, InterruptedException {
    String victim = victim(run);
    if (this == KILL_SHARD || this == KILL_BOOKIE) {
      cluster.kill(victim);
      Thread.sleep(duration.toMillis());
      cluster.start(victim);
    } else {
      cluster.signal(victim, "STOP");
      Thread.sleep(duration.toMillis());
      cluster.signal(victim, "CONT");
    }
  }

  /** Victims rotate, so three runs hit the controller and every client's topology source. */
  String victim(int run) {
    int number = run % GeneratedCluster.SERVERS + 1;
    return switch (this) {
      case KILL_SHARD, STOP_SHARD -> "shard-" + number;
      case STOP_BOOKIE, KILL_BOOKIE -> "bookie-" + number;
      case STOP_ZOOKEEPER, STOP_ZOOKEEPER_AFTER_BOOKIE -> "zookeeper-1";
    };
  }
}
