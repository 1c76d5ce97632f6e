package org.tallyring.shardserver.coordination;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a starting shard out of a cluster that has {@linkplain ClusterView#outdated old} ones. */
final class OutdatedShards {
  private static final Logger log = LoggerFactory.getLogger(OutdatedShards.class);

  private OutdatedShards() {}

  /**
   * Blocks while outdated shards are registered, for at most two session timeouts. By then the
   * registration of a killed process has expired. A probe would be faster, but could not tell a
   * dead shard from an unreachable one.
   *
   * @throws IllegalStateException if an outdated shard is still registered
   */
  static void requireNone(ClusterWatch watch, Duration sessionTimeout) throws InterruptedException {
    List<String> outdated = watch.view().outdated();
    if (outdated.isEmpty()) {
      return;
    }
    log.info("Waiting for the ZooKeeper sessions of the outdated shards {} to expire", outdated);
    CountDownLatch gone = new CountDownLatch(1);
    watch.listen(
        view -> {
          if (view.outdated().isEmpty()) {
            gone.countDown();
          }
        });
    if (!gone.await(2 * sessionTimeout.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IllegalStateException(
          "cannot join the cluster: the live shards "
              + watch.view().outdated()
              + " are too old for a rolling upgrade. Stop all shards and then start the new ones,"
              + " or upgrade one release at a time."
              + " See docs/guides/upgrades.md");
    }
  }
}
