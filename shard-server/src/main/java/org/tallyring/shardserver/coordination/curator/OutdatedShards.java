package org.tallyring.shardserver.coordination.curator;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.FormatSwitch;
import org.tallyring.shardserver.history.StorageFormat;

/** Keeps a starting shard out of a cluster that has shards from before the previous release. */
final class OutdatedShards {
  private static final Logger log = LoggerFactory.getLogger(OutdatedShards.class);

  private OutdatedShards() {}

  /** A shard of the previous release only gets no ranges once the format has switched. */
  private static List<String> tooOld(ClusterView view) {
    return view.members().values().stream()
        .filter(member -> FormatSwitch.readBy(member) < StorageFormat.OLDEST_WRITTEN)
        .map(Member::getId)
        .toList();
  }

  /**
   * Blocks while outdated shards are registered, for at most two session timeouts. By then the
   * registration of a killed process has expired. A probe would be faster, but could not tell a
   * dead shard from an unreachable one.
   *
   * @throws IllegalStateException if an outdated shard is still registered
   */
  static void requireNone(ClusterWatch watch, Duration sessionTimeout) throws InterruptedException {
    List<String> outdated = tooOld(watch.view());
    if (outdated.isEmpty()) {
      return;
    }
    log.info("Waiting for the ZooKeeper sessions of the outdated shards {} to expire", outdated);
    CountDownLatch gone = new CountDownLatch(1);
    watch.listen(view -> {
      if (tooOld(view).isEmpty()) {
        gone.countDown();
      }
    });
    if (!gone.await(2 * sessionTimeout.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IllegalStateException(
          "cannot join the cluster: the live shards "
              + tooOld(watch.view())
              + " are too old for a rolling upgrade. Stop all shards and then start the new ones,"
              + " or upgrade one release at a time."
              + " See docs/guides/upgrades.md");
    }
  }
}
