package org.tallyring.shardserver.server;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.controller.Drains;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.SessionState;

/** Drains this shard before it stops. */
final class ShardDrain {

  private static final Logger log = LoggerFactory.getLogger(ShardDrain.class);

  /** The timeout for registering a drain request. */
  private static final long DRAIN_REQUEST_SECONDS = 5;

  private final String shardId;
  private final Coordination coordination;

  ShardDrain(String shardId, Coordination coordination) {
    this.shardId = shardId;
    this.coordination = coordination;
  }

  /** See {@link ShardServer#drain}. */
  void await(Duration timeout) {
    CountDownLatch done = new CountDownLatch(1);
    try {
      Drains drains = new Drains(coordination);
      drains.add(shardId).get(DRAIN_REQUEST_SECONDS, TimeUnit.SECONDS);
      log.info("{}: handing off its ranges before stopping", shardId);
      coordination.listenToSession(state -> {
        if (state == SessionState.LOST) {
          done.countDown();
        }
      });
      coordination
          .watch()
          .listen(view -> {
            if (view.rangesOwnedOrAssigned(shardId) == 0
                || view.otherEligibleShards(shardId).isEmpty()) {
              done.countDown();
            } else if (!view.draining().contains(shardId)) {
              // An operator can cancel the drain, but not the shutdown. After a failure, the
              // next view retries.
              var _ = drains.add(shardId);
            }
          });
      if (!done.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        log.warn(
            "{}: stopping with {} ranges not handed off after"
                + " {} s; other shards will recover them",
            shardId,
            coordination.watch().view().rangesOwnedOrAssigned(shardId),
            timeout.toSeconds());
      }
    } catch (ExecutionException e) {
      // Expected for the last shard of a cluster, and for one without a ZooKeeper session.
      log.info("{}: stopping without a drain: {}", shardId, String.valueOf(e.getCause()));
    } catch (TimeoutException e) {
      log.warn("{}: stopping without a drain: ZooKeeper did not respond", shardId);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
