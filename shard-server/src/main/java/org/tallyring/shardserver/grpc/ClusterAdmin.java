package org.tallyring.shardserver.grpc;

import static org.tallyring.rpc.call.Blocking.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.HoldJournalRequest;
import org.tallyring.proto.v1.ListRangesResponse;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.proto.v1.ReadCountedRequest;
import org.tallyring.proto.v1.ReadLogRequest;
import org.tallyring.shardserver.admin.LocalUsage;
import org.tallyring.shardserver.admin.StorageCalls;
import org.tallyring.shardserver.admin.TimeRepairs;
import org.tallyring.shardserver.admin.UsageReports;
import org.tallyring.shardserver.audit.CountedReads;
import org.tallyring.shardserver.audit.HistoryRepairs;
import org.tallyring.shardserver.audit.LogFeed;
import org.tallyring.shardserver.audit.RangeVerifications;
import org.tallyring.shardserver.controller.Drains;
import org.tallyring.shardserver.controller.Rebalancer;
import org.tallyring.shardserver.coordination.FormatSwitch;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.record.JournalHolds;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.shard.RangeListing;
import org.tallyring.shardserver.status.StatusReports;

/** Has the rows of the methods that operate the cluster: placement, storage, reports and audits. */
public final class ClusterAdmin {

  private final RangeListing listing;
  private final Rebalancer rebalancer;
  private final RangeJournals journals;
  private final StatusReports.Observer observer;

  public ClusterAdmin(
      RangeListing listing,
      Rebalancer rebalancer,
      RangeJournals journals,
      StatusReports.Observer observer) {
    this.observer = observer;
    this.listing = listing;
    this.rebalancer = rebalancer;
    this.journals = journals;
  }

  void addTo(ColdMethods methods, ShardRouting routing) {
    addPlacement(methods, routing);
    addStorage(methods, routing);
    addReports(methods, routing);
    addAudits(methods, routing);
  }

  private void addPlacement(ColdMethods methods, ShardRouting routing) {
    // The controller lists the ranges too, so the listing calls the peers itself.
    methods
        .row(AdminServiceGrpc.getListRangesMethod())
        .atEach(request -> listed(listing.own()), (request, parts) -> listed(listing.all()));
    var placement =
        new PlacementEndpoint(
            routing.shard.id(), routing.watch, new Drains(routing.coordination), rebalancer);
    methods.row(AdminServiceGrpc.getDrainShardMethod()).withSession().here(placement::drain);
    methods.row(AdminServiceGrpc.getCancelDrainMethod()).withSession().here(placement::cancelDrain);
    methods
        .row(AdminServiceGrpc.getRebalanceMethod())
        .atOwner(request -> placement.controller(), placement::rebalance);
  }

  private static ListRangesResponse listed(CompletableFuture<List<RangeStatus>> ranges) {
    return ListRangesResponse.newBuilder().addAllRanges(await(ranges)).build();
  }

  private void addStorage(ColdMethods methods, ShardRouting routing) {
    var storage =
        new StorageCalls(journals.bookies(), routing.coordination.maintenance(), routing.clock());
    methods
        .row(AdminServiceGrpc.getListBookiesMethod())
        .withSession()
        .here(request -> storage.listBookies());
    methods.row(AdminServiceGrpc.getRemoveBookieMethod()).withSession().here(storage::removeBookie);
    methods
        .row(AdminServiceGrpc.getAcceptBookieLossMethod())
        .withSession()
        .here(storage::acceptBookieLoss);
    methods
        .row(AdminServiceGrpc.getUpdateClusterMethod())
        .withSession()
        .here(storage::updateCluster);
    methods
        .row(AdminServiceGrpc.getCountReplicasMethod())
        .withSession()
        .here(request -> storage.countReplicas());
    methods
        .row(AdminServiceGrpc.getRecordTaskSuccessMethod())
        .withSession()
        .here(storage::recordSuccess);
    methods
        .row(AdminServiceGrpc.getHoldUpgradeMethod())
        .withSession()
        .here(request -> storage.changeFormat(stored -> stored.toBuilder().setHeld(true).build()));
    methods
        .row(AdminServiceGrpc.getFinalizeUpgradeMethod())
        .withSession()
        .here(request ->
            storage.changeFormat(stored ->
                FormatSwitch.finalized(stored, routing.watch.view().registered().values())));
  }

  private void addReports(ColdMethods methods, ShardRouting routing) {
    var local =
        new LocalUsage(routing.shard.id(), routing.ranges, routing.shard.meters(), routing.fanOut);
    var usage = new UsageReports(routing.watch, local, journals.bookies(), routing.clock());
    methods.row(AdminServiceGrpc.getGetUsageMethod()).atEach(usage::part, usage::merge);
    var status =
        new StatusReports(observer, routing.coordination, journals.bookies(), routing.clock());
    methods.row(AdminServiceGrpc.getGetStatusMethod()).atEach(status::part, status::merge);
  }

  private void addAudits(ColdMethods methods, ShardRouting routing) {
    ShardRanges ranges = routing.ranges;
    var verifications = new RangeVerifications(routing.shard.id(), routing.watch, ranges);
    methods
        .row(AdminServiceGrpc.getVerifyRangesMethod())
        .streamAtEach(verifications::part, verifications::merge);
    var repairs = new HistoryRepairs(routing.shard.id(), routing.watch, journals, ranges);
    methods
        .row(AdminServiceGrpc.getRepairHistoryMethod())
        .streamAtOwner(repairs::assignee, repairs::run);
    var times = new TimeRepairs(ranges, routing.clock());
    methods
        .row(AdminServiceGrpc.getRepairTimeMethod())
        .withSession()
        .atEach(times::part, times::merge);
    methods
        .row(AdminServiceGrpc.getReadLogMethod())
        .streamAtOwner(
            routing.ownerOf(ReadLogRequest::getRangeId),
            (request, responses) -> LogFeed.serve(ranges, request, responses));
    var counted = new CountedReads(routing.shard, ranges, routing.namespaces);
    methods
        .row(AdminServiceGrpc.getListIncrementsMethod())
        .withSession()
        .atOwner(routing.ownerOf(counted::rangeOf), counted::list);
    methods
        .row(AdminServiceGrpc.getReadCountedMethod())
        .withSession()
        .atOwner(routing.ownerOf(ReadCountedRequest::getRangeId), counted::read);
    methods
        .row(AdminServiceGrpc.getHoldJournalMethod())
        .withSession()
        .atOwner(routing.ownerOf(HoldJournalRequest::getRangeId), counted::hold);
    methods
        .row(AdminServiceGrpc.getListHoldsMethod())
        .here(
            request -> JournalHolds.list(routing.watch.view().ranges(), routing.clock().millis()));
  }
}
