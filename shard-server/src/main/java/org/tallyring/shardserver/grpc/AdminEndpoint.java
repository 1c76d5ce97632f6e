package org.tallyring.shardserver.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.AddLabelResponse;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceImplBase;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateMetricResponse;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.CreateNamespaceResponse;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.CreateSnapshotResponse;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteKeysResponse;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.DeleteMetricResponse;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.DeleteNamespaceResponse;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.DeleteSnapshotResponse;
import org.tallyring.proto.v1.DeleteThresholdRequest;
import org.tallyring.proto.v1.DeleteThresholdResponse;
import org.tallyring.proto.v1.DeleteWebhookRequest;
import org.tallyring.proto.v1.DeleteWebhookResponse;
import org.tallyring.proto.v1.DrainShardRequest;
import org.tallyring.proto.v1.DrainShardResponse;
import org.tallyring.proto.v1.ExportSnapshotRequest;
import org.tallyring.proto.v1.ExportSnapshotResponse;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.GetNamespaceUseRequest;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.ImportSnapshotRequest;
import org.tallyring.proto.v1.ImportSnapshotResponse;
import org.tallyring.proto.v1.ListBookiesRequest;
import org.tallyring.proto.v1.ListBookiesResponse;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.ListNamespacesResponse;
import org.tallyring.proto.v1.ListRangesRequest;
import org.tallyring.proto.v1.ListRangesResponse;
import org.tallyring.proto.v1.ListSnapshotsRequest;
import org.tallyring.proto.v1.ListSnapshotsResponse;
import org.tallyring.proto.v1.ListWebhooksRequest;
import org.tallyring.proto.v1.ListWebhooksResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ReadLogRequest;
import org.tallyring.proto.v1.ReadLogResponse;
import org.tallyring.proto.v1.RebalanceRequest;
import org.tallyring.proto.v1.RebalanceResponse;
import org.tallyring.proto.v1.RemoveBookieRequest;
import org.tallyring.proto.v1.RemoveBookieResponse;
import org.tallyring.proto.v1.RepairHistoryRequest;
import org.tallyring.proto.v1.RepairHistoryResponse;
import org.tallyring.proto.v1.ResetUndoneSourceRequest;
import org.tallyring.proto.v1.ResetUndoneSourceResponse;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.RestoreSnapshotResponse;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.SetNamespaceLimitsResponse;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.SetThresholdResponse;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.SetWebhookResponse;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.SwapMetricResponse;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.proto.v1.UpdateNamespaceResponse;
import org.tallyring.proto.v1.VerifyRangesRequest;
import org.tallyring.proto.v1.VerifyRangesResponse;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.grpc.audit.HistoryRepairs;
import org.tallyring.shardserver.grpc.audit.JournalLogs;
import org.tallyring.shardserver.grpc.audit.RangeVerifications;
import org.tallyring.shardserver.grpc.correction.Corrections;
import org.tallyring.shardserver.grpc.event.EventWatches;
import org.tallyring.shardserver.grpc.namespace.DefinitionEdits;
import org.tallyring.shardserver.grpc.namespace.NamespaceDirectory;
import org.tallyring.shardserver.grpc.namespace.NamespaceEditor;
import org.tallyring.shardserver.grpc.namespace.NamespaceUsageReader;
import org.tallyring.shardserver.grpc.namespace.WebhookEditor;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.grpc.peer.RangeOwners;
import org.tallyring.shardserver.grpc.snapshot.SnapshotCalls;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.ownership.ShardRanges;

/** AdminService on a shard. */
final class AdminEndpoint extends AdminServiceImplBase {

  private final ClusterWatch watch;
  private final NamespaceDirectory namespaces;
  private final NamespaceEditor editor;
  private final Corrections corrections;
  private final WebhookEditor webhooks;
  private final RangeListing listing;
  private final PlacementEndpoint placement;
  private final MetricStatsReader stats;
  private final NamespaceUsageReader uses;
  private final EventWatches events;
  private final RangeVerifications verifications;
  private final JournalLogs logs;
  private final HistoryRepairs repairs;
  private final SnapshotCalls snapshots;
  private final RegisteredBookies bookies;

  /** Fails fast without ZooKeeper; some calls would otherwise block past their deadline. */
  private final ReadGuard guard;

  AdminEndpoint(
      String shardId,
      ClusterWatch watch,
      NamespaceDirectory namespaces,
      NamespaceEditor editor,
      Corrections corrections,
      WebhookEditor webhooks,
      ShardRanges ranges,
      PeerChannels peers,
      EventWatches events,
      RangeListing listing,
      PlacementEndpoint placement,
      HistoryRepairs repairs,
      SnapshotCalls snapshots,
      RegisteredBookies bookies,
      ReadGuard guard,
      ShardFanOut fanOut) {
    this.watch = watch;
    this.guard = guard;
    this.namespaces = namespaces;
    this.editor = editor;
    this.corrections = corrections;
    this.webhooks = webhooks;
    this.events = events;
    this.listing = listing;
    this.placement = placement;
    this.verifications = new RangeVerifications(shardId, watch, ranges, peers);
    this.logs = new JournalLogs(new RangeOwners(shardId, watch), watch, ranges, peers);
    this.repairs = repairs;
    this.snapshots = snapshots;
    this.bookies = bookies;
    this.uses = new NamespaceUsageReader(shardId, watch, namespaces, ranges, peers);
    this.stats = new MetricStatsReader(fanOut, namespaces);
  }

  @Override
  public void createNamespace(
      CreateNamespaceRequest request, StreamObserver<CreateNamespaceResponse> call) {
    Calls.respond(
        call,
        editor
            .create(request.getNamespace())
            .thenApply(
                stored -> CreateNamespaceResponse.newBuilder().setNamespace(stored).build()));
  }

  @Override
  public void listNamespaces(
      ListNamespacesRequest request, StreamObserver<ListNamespacesResponse> call) {
    call.onNext(
        ListNamespacesResponse.newBuilder()
            .addAllNamespaces(watch.view().namespaces().values())
            .build());
    call.onCompleted();
  }

  @Override
  public void getNamespace(GetNamespaceRequest request, StreamObserver<GetNamespaceResponse> call) {
    Calls.respond(
        call,
        namespaces
            .find(request.getName(), List.of())
            .thenApply(found -> GetNamespaceResponse.newBuilder().setNamespace(found).build()));
  }

  @Override
  public void deleteNamespace(
      DeleteNamespaceRequest request, StreamObserver<DeleteNamespaceResponse> call) {
    Calls.respond(
        call,
        editor
            .delete(request.getName())
            .thenApply(deleted -> DeleteNamespaceResponse.getDefaultInstance()));
  }

  @Override
  public void updateNamespace(
      UpdateNamespaceRequest request, StreamObserver<UpdateNamespaceResponse> call) {
    Calls.respond(
        call,
        edit(
                request.getNamespace(),
                request.getDryRun(),
                stored -> DefinitionEdits.update(stored, request))
            .thenApply(
                stored -> UpdateNamespaceResponse.newBuilder().setNamespace(stored).build()));
  }

  @Override
  public void deleteKeys(DeleteKeysRequest request, StreamObserver<DeleteKeysResponse> call) {
    guard.check();
    Calls.respond(call, corrections.deleteKeys(request));
  }

  @Override
  public void resetUndoneSource(
      ResetUndoneSourceRequest request, StreamObserver<ResetUndoneSourceResponse> call) {
    guard.check();
    Calls.respond(call, corrections.reset(request));
  }

  @Override
  public void deleteMetric(DeleteMetricRequest request, StreamObserver<DeleteMetricResponse> call) {
    Calls.respond(
        call,
        edit(
                request.getNamespace(),
                request.getDryRun(),
                stored -> DefinitionEdits.deleteMetric(stored, request.getMetric()))
            .thenApply(stored -> DeleteMetricResponse.newBuilder().setNamespace(stored).build()));
  }

  @Override
  public void addLabel(AddLabelRequest request, StreamObserver<AddLabelResponse> call) {
    Calls.respond(
        call,
        edit(
                request.getNamespace(),
                false,
                stored -> DefinitionEdits.addLabel(stored, request.getMetric(), request.getLabel()))
            .thenApply(stored -> AddLabelResponse.newBuilder().setNamespace(stored).build()));
  }

  private CompletableFuture<NamespaceDefinition> edit(
      String namespace, boolean dryRun, UnaryOperator<NamespaceDefinition> edit) {
    CompletableFuture<NamespaceDefinition> edited = editor.edit(namespace, dryRun, edit);
    return dryRun ? edited : edited.thenCompose(corrections::rollOut);
  }

  @Override
  public void setNamespaceLimits(
      SetNamespaceLimitsRequest request, StreamObserver<SetNamespaceLimitsResponse> call) {
    Calls.respond(
        call,
        editor
            .setLimits(request.getNamespace(), request.getLimits(), request.getRemovedList())
            .thenApply(
                stored -> SetNamespaceLimitsResponse.newBuilder().setNamespace(stored).build()));
  }

  @Override
  public void getNamespaceUse(
      GetNamespaceUseRequest request, StreamObserver<GetNamespaceUseResponse> call) {
    Calls.respond(call, uses.of(request.getNamespace()));
  }

  @Override
  public void createMetric(CreateMetricRequest request, StreamObserver<CreateMetricResponse> call) {
    Calls.respond(
        call,
        editor
            .addMetric(request.getNamespace(), request.getMetric())
            .thenApply(stored -> CreateMetricResponse.newBuilder().setNamespace(stored).build()));
  }

  @Override
  public void swapMetric(SwapMetricRequest request, StreamObserver<SwapMetricResponse> call) {
    Calls.respond(
        call,
        editor
            .swapMetric(request.getNamespace(), request.getMetric())
            .thenApply(stored -> SwapMetricResponse.newBuilder().setNamespace(stored).build()));
  }

  @Override
  public void setWebhook(SetWebhookRequest request, StreamObserver<SetWebhookResponse> call) {
    Calls.respond(call, webhooks.set(request));
  }

  @Override
  public void deleteWebhook(
      DeleteWebhookRequest request, StreamObserver<DeleteWebhookResponse> call) {
    Calls.respond(call, webhooks.delete(request.getNamespace(), request.getName()));
  }

  @Override
  public void listWebhooks(ListWebhooksRequest request, StreamObserver<ListWebhooksResponse> call) {
    Calls.respond(call, webhooks.list(request.getNamespace()));
  }

  @Override
  public void getMetricStats(
      GetMetricStatsRequest request, StreamObserver<GetMetricStatsResponse> call) {
    Calls.respond(call, stats.stats(request));
  }

  @Override
  public void setThreshold(SetThresholdRequest request, StreamObserver<SetThresholdResponse> call) {
    Calls.respond(
        call,
        editor
            .setRule(request.getNamespace(), request.getRule())
            .thenApply(stored -> SetThresholdResponse.newBuilder().setNamespace(stored).build()));
  }

  @Override
  public void deleteThreshold(
      DeleteThresholdRequest request, StreamObserver<DeleteThresholdResponse> call) {
    Calls.respond(
        call,
        editor
            .deleteRule(request.getNamespace(), request.getName())
            .thenApply(
                stored -> DeleteThresholdResponse.newBuilder().setNamespace(stored).build()));
  }

  @Override
  public void watchEvents(WatchEventsRequest request, StreamObserver<WatchEventsResponse> call) {
    events.begin(request, (ServerCallStreamObserver<WatchEventsResponse>) call);
  }

  @Override
  public void verifyRanges(VerifyRangesRequest request, StreamObserver<VerifyRangesResponse> call) {
    verifications.begin(request, (ServerCallStreamObserver<VerifyRangesResponse>) call);
  }

  @Override
  public void repairHistory(
      RepairHistoryRequest request, StreamObserver<RepairHistoryResponse> call) {
    repairs.begin(request, (ServerCallStreamObserver<RepairHistoryResponse>) call);
  }

  @Override
  public void readLog(ReadLogRequest request, StreamObserver<ReadLogResponse> call) {
    logs.begin(request, (ServerCallStreamObserver<ReadLogResponse>) call);
  }

  @Override
  public void createSnapshot(
      CreateSnapshotRequest request, StreamObserver<CreateSnapshotResponse> call) {
    snapshots.create(request, call);
  }

  @Override
  public void listSnapshots(
      ListSnapshotsRequest request, StreamObserver<ListSnapshotsResponse> call) {
    snapshots.list(call);
  }

  @Override
  public void deleteSnapshot(
      DeleteSnapshotRequest request, StreamObserver<DeleteSnapshotResponse> call) {
    snapshots.delete(request, call);
  }

  @Override
  public void restoreSnapshot(
      RestoreSnapshotRequest request, StreamObserver<RestoreSnapshotResponse> call) {
    snapshots.restore(request, call);
  }

  @Override
  public void exportSnapshot(
      ExportSnapshotRequest request, StreamObserver<ExportSnapshotResponse> call) {
    snapshots.export(request, call);
  }

  @Override
  public StreamObserver<ImportSnapshotRequest> importSnapshot(
      StreamObserver<ImportSnapshotResponse> call) {
    return snapshots.importBlocks(call);
  }

  @Override
  public void listRanges(ListRangesRequest request, StreamObserver<ListRangesResponse> call) {
    Calls.respond(
        call,
        listing
            .list(request.getLocalOnly())
            .thenApply(ranges -> ListRangesResponse.newBuilder().addAllRanges(ranges).build()));
  }

  @Override
  public void drainShard(DrainShardRequest request, StreamObserver<DrainShardResponse> call) {
    guard.check();
    Calls.respond(call, placement.drain(request));
  }

  @Override
  public void listBookies(ListBookiesRequest request, StreamObserver<ListBookiesResponse> call) {
    guard.check();
    Calls.respond(
        call,
        Calls.mapStoreFailure(bookies.list())
            .thenApply(all -> ListBookiesResponse.newBuilder().addAllBookies(all).build()));
  }

  @Override
  public void removeBookie(RemoveBookieRequest request, StreamObserver<RemoveBookieResponse> call) {
    guard.check();
    Calls.respond(
        call,
        Calls.mapStoreFailure(bookies.remove(request.getBookieId()))
            .thenApply(left -> RemoveBookieResponse.newBuilder().setLedgersLeft(left).build()));
  }

  @Override
  public void rebalance(RebalanceRequest request, StreamObserver<RebalanceResponse> call) {
    Calls.respond(call, placement.rebalance(request));
  }
}
