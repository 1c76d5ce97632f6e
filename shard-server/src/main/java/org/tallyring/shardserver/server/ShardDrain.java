package org.tallyring.shardserver.server;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.access.LoadMeters;
import org.tallyring.access.SecurityMeters;
import org.tallyring.access.ServerSecurity;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.alert.Alerts;
import org.tallyring.shardserver.controller.Controller;
import org.tallyring.shardserver.controller.ControllerSettings;
import org.tallyring.shardserver.controller.Drains;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.grpc.RangeListing;
import org.tallyring.shardserver.grpc.ShardEndpoint;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.grpc.peer.PeerHandOffs;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.ownership.EventSource;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.RangeLoops;
import org.tallyring.shardserver.ownership.RangeState;
import org.tallyring.shardserver.ownership.ShardMeters;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.UsageSampler;
import org.tallyring.topology.range.RangeTable;

/** Drains this shard on its own initiative: before it stops, or when its clock is skewed. */
final class ShardDrain {

private static final Logger log = LoggerFactory.getLogger(ShardDrain.class);

  /** The timeout for registering a drain request. */
  private static final long DRAIN_REQUEST_SECONDS = 5;

private final String shardId;
private final Coordination coordination;

ShardDrain(String shardId, Coordination coordination) { this.shardId = shardId; this.coordination = coordination; }

  /** Requests a drain. Like an operator's request, it lasts until this process exits. */
  void request() {
    var unused = new Drains(coordination)
        .add(shardId)
        .exceptionally(
            failure -> {
              log.warn(
                  "{}: cannot drain its ranges: {}",
                  shardId,
                  Errors.unwrap(failure).getMessage());
              return 0;
            });
  }

/** See {@link ShardServer#drain}. */
void await(Duration timeout) {
    CountDownLatch done = new CountDownLatch(1);
    try {
      new Drains(coordination).add(shardId).get(DRAIN_REQUEST_SECONDS, TimeUnit.SECONDS);
      log.info("{}: handing off its ranges before stopping", shardId);
      coordination.listenToSession(
          state -> {
            if (state == SessionState.LOST) {
              done.countDown();
            }
          });
      coordination
          .watch()
          .listen(
              view -> {
                if (view.rangesOwnedOrAssigned(shardId) == 0
                    || view.otherEligibleShards(shardId).isEmpty()) {
                  done.countDown();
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
      log.info(
          "{}: stopping without a drain: {}", shardId, String.valueOf(e.getCause()));
    } catch (TimeoutException e) {
      log.warn("{}: stopping without a drain: ZooKeeper did not respond", shardId);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

}
