package org.tallyring.shardserver.grpc;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ListRangesResponse;
import org.tallyring.shardserver.admin.LocalUsage;
import org.tallyring.shardserver.admin.RangeListing;
import org.tallyring.shardserver.admin.StorageCalls;
import org.tallyring.shardserver.admin.TimeRepairs;
import org.tallyring.shardserver.admin.UsageReports;
import org.tallyring.shardserver.audit.CountedReads;
import org.tallyring.shardserver.audit.HistoryRepairs;
import org.tallyring.shardserver.audit.JournalLogs;
import org.tallyring.shardserver.audit.RangeVerifications;
import org.tallyring.shardserver.controller.Drains;
import org.tallyring.shardserver.controller.Rebalancer;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.FormatSwitch;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.journal.record.JournalHolds;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.status.StatusReports;

/** Serves the admin methods that operate the cluster: placement, storage and audits of ranges. */
public final class ClusterAdmin {

  private final RangeListing listing;
  private final Rebalancer rebalancer;
  private final RegisteredBookies bookies;
  private final StatusReports.Observer observer;

  public ClusterAdmin(
      RangeListing listing,
      Rebalancer rebalancer,
      RegisteredBookies bookies,
      StatusReports.Observer observer) {
    this.observer = observer;
    this.listing = listing;
    this.rebalancer = rebalancer;
    this.bookies = bookies;
  }

  void bind(AdminEndpoint admin, ShardRouting routing, ExecutorService blocking) {
    String shardId = routing.shard.id();
    ClusterWatch watch = routing.watch;
    ShardRanges ranges = routing.ranges;
    PeerChannels peers = routing.peers;

    admin.unary(
        AdminServiceGrpc.getListRangesMethod(),
        request ->
            listing
                .list(request.getLocalOnly())
                .thenApply(all -> ListRangesResponse.newBuilder().addAllRanges(all).build()));
    var placement =
        new PlacementEndpoint(shardId, watch, new Drains(routing.coordination), rebalancer, peers);
    admin.guarded(AdminServiceGrpc.getDrainShardMethod(), placement::drain);
    admin.guarded(AdminServiceGrpc.getCancelDrainMethod(), placement::cancelDrain);
    admin.unary(AdminServiceGrpc.getRebalanceMethod(), placement::rebalance);

    var storage =
        new StorageCalls(bookies, routing.coordination.maintenance(), routing.clock(), blocking);
    admin.guarded(AdminServiceGrpc.getListBookiesMethod(), request -> storage.listBookies());
    admin.guarded(AdminServiceGrpc.getRemoveBookieMethod(), storage::removeBookie);
    admin.guarded(AdminServiceGrpc.getAcceptBookieLossMethod(), storage::acceptBookieLoss);
    admin.guarded(AdminServiceGrpc.getUpdateClusterMethod(), storage::updateCluster);
    admin.guarded(AdminServiceGrpc.getCountReplicasMethod(), request -> storage.countReplicas());
    admin.guarded(AdminServiceGrpc.getRecordTaskSuccessMethod(), storage::recordSuccess);
    admin.guarded(
        AdminServiceGrpc.getHoldUpgradeMethod(),
        request -> storage.changeFormat(stored -> stored.toBuilder().setHeld(true).build()));
    admin.guarded(
        AdminServiceGrpc.getFinalizeUpgradeMethod(),
        request ->
            storage.changeFormat(
                stored -> FormatSwitch.finalized(stored, watch.view().registered().values())));
    var local = new LocalUsage(shardId, ranges, routing.shard.meters(), routing.fanOut);
    var reports = new UsageReports(shardId, watch, local, peers, bookies, routing.clock());
    admin.unary(AdminServiceGrpc.getGetUsageMethod(), reports::read);
    var status = new StatusReports(observer, routing.coordination, peers, bookies, routing.clock());
    admin.unary(AdminServiceGrpc.getGetStatusMethod(), status::read);

    var verifications = new RangeVerifications(shardId, watch, ranges, peers);
    admin.observed(AdminServiceGrpc.getVerifyRangesMethod(), verifications::begin);
    var repairs = new HistoryRepairs(shardId, watch, ranges.repair(), peers, blocking);
    admin.observed(AdminServiceGrpc.getRepairHistoryMethod(), repairs::begin);
    var times = new TimeRepairs(routing.watch, routing.peers, routing.ranges, routing.clock());
    admin.guarded(AdminServiceGrpc.getRepairTimeMethod(), times::repair);
    var logs = new JournalLogs(routing.owners, watch, ranges, peers);
    admin.observed(AdminServiceGrpc.getReadLogMethod(), logs::begin);
    var counted =
        new CountedReads(
            routing.shard, ranges, routing.owners, peers, routing.namespaces, blocking);
    admin.guarded(AdminServiceGrpc.getListIncrementsMethod(), counted::list);
    admin.guarded(AdminServiceGrpc.getReadCountedMethod(), counted::read);
    admin.guarded(AdminServiceGrpc.getHoldJournalMethod(), counted::hold);
    admin.unary(
        AdminServiceGrpc.getListHoldsMethod(),
        request ->
            CompletableFuture.completedFuture(
                JournalHolds.list(watch.view().ranges(), routing.clock().millis())));
  }
}
