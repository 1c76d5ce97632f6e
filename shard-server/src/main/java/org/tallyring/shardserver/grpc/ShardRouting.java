package org.tallyring.shardserver.grpc;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.PauseWebhookRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.alert.ClusterIdentity;
import org.tallyring.shardserver.alert.WebhookGateway;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.ShardContext;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.read.ShardFanOut;
import org.tallyring.shardserver.write.BatchRouter;
import org.tallyring.shardserver.write.Forwarding;

/**
 * Connects a shard's services to the ranges: resolves namespaces and owners, and reaches a range on
 * this shard or a peer.
 */
public final class ShardRouting {

  private static final long PAUSE_TIMEOUT_SECONDS = 5;

  final ShardContext shard;
  final ShardRanges ranges;
  final Coordination coordination;
  final ClusterWatch watch;
  final PeerChannels peers;
  final ScheduledExecutorService scheduler;
  final NamespaceDirectory namespaces;
  final RangeOwners owners;
  final ShardFanOut fanOut;
  final BatchRouter router;
  private final WebhookGateway webhooks;

  public ShardRouting(
      String cluster,
      ShardContext shard,
      ShardRanges ranges,
      Coordination coordination,
      PeerChannels peers,
      ScheduledExecutorService scheduler) {
    this.shard = shard;
    this.ranges = ranges;
    this.coordination = coordination;
    this.peers = peers;
    this.scheduler = scheduler;
    watch = coordination.watch();
    namespaces = new NamespaceDirectory(watch, coordination.namespaces());
    owners = new RangeOwners(shard.id(), watch);
    fanOut = new ShardFanOut(shard.table(), ranges, owners, peers, scheduler);
    var forwarding = new Forwarding(peers, scheduler);
    router =
        new BatchRouter(
            shard.table().rangeCount(), ranges, owners, forwarding, namespaces, shard.meters());
    var identity = new ClusterIdentity(cluster, watch.view().config().getId());
    webhooks =
        new WebhookGateway(
            identity, shard.id(), clock(), shard.environment()::nanos, this::pauseElsewhere);
  }

  /** See {@link NamespaceDirectory#find}. */
  public CompletableFuture<NamespaceDefinition> findNamespace(String name) {
    return namespaces.find(name, List.of());
  }

  /** Routes a request to the shard that serves its range. */
  <Q> ColdMethods.Owner<Q> ownerOf(ToIntFunction<Q> rangeOf) {
    return request -> owners.forwardTo(rangeOf.applyAsInt(request), ranges);
  }

  /** Sends this shard's webhook messages. */
  public WebhookGateway webhooks() {
    return webhooks;
  }

  private void pauseElsewhere(PauseWebhookRequest pause) {
    for (Member member : watch.view().members().values()) {
      if (!member.getId().equals(shard.id())) {
        var _ =
            peers
                .ranges(member.getAddress())
                .withDeadlineAfter(PAUSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .pauseWebhook(pause);
      }
    }
  }

  ShardClock clock() {
    return shard.environment().clock();
  }
}
