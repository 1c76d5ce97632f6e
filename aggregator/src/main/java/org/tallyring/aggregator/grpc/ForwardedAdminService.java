package org.tallyring.aggregator.grpc;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.tallyring.aggregator.collect.Cluster;
import org.tallyring.aggregator.collect.DefinitionChanges;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.AddLabelResponse;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceStub;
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

/**
 * Forwards admin calls to a live shard. Any shard accepts any call, and all calls are safe to
 * retry. Changed definitions are applied to the namespace directory, so that the caller's next
 * query sees them.
 */
public final class ForwardedAdminService extends AdminServiceGrpc.AdminServiceImplBase {

  private final Cluster cluster;
  private final ShardCalls calls;
  private final DefinitionChanges changes;
  private final QueryWatches watches;

  public ForwardedAdminService(
      Cluster cluster, ShardCalls calls, DefinitionChanges changes, QueryWatches watches) {
    this.cluster = cluster;
    this.calls = calls;
    this.changes = changes;
    this.watches = watches;
  }

  @Override
  public void createNamespace(
      CreateNamespaceRequest request, StreamObserver<CreateNamespaceResponse> observer) {
    change(
        AdminServiceGrpc.getCreateNamespaceMethod(),
        request,
        CreateNamespaceResponse::getNamespace,
        observer);
  }

  @Override
  public void listNamespaces(
      ListNamespacesRequest request, StreamObserver<ListNamespacesResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getListNamespacesMethod(), request), observer);
  }

  @Override
  public void getNamespace(
      GetNamespaceRequest request, StreamObserver<GetNamespaceResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getGetNamespaceMethod(), request), observer);
  }

  @Override
  public void deleteNamespace(
      DeleteNamespaceRequest request, StreamObserver<DeleteNamespaceResponse> observer) {
    UnaryReply.of(changes.delete(request, UnaryReply.timeout()), observer);
  }

  @Override
  public void setNamespaceLimits(
      SetNamespaceLimitsRequest request, StreamObserver<SetNamespaceLimitsResponse> observer) {
    change(
        AdminServiceGrpc.getSetNamespaceLimitsMethod(),
        request,
        SetNamespaceLimitsResponse::getNamespace,
        observer);
  }

  @Override
  public void getNamespaceUse(
      GetNamespaceUseRequest request, StreamObserver<GetNamespaceUseResponse> observer) {
    UnaryReply.of(
        forward(AdminServiceGrpc.getGetNamespaceUseMethod(), request)
            .thenApply(used -> watches.added(request.getNamespace(), used)),
        observer);
  }

  @Override
  public void createMetric(
      CreateMetricRequest request, StreamObserver<CreateMetricResponse> observer) {
    change(
        AdminServiceGrpc.getCreateMetricMethod(),
        request,
        CreateMetricResponse::getNamespace,
        observer);
  }

  @Override
  public void swapMetric(SwapMetricRequest request, StreamObserver<SwapMetricResponse> observer) {
    change(
        AdminServiceGrpc.getSwapMetricMethod(),
        request,
        SwapMetricResponse::getNamespace,
        observer);
  }

  @Override
  public void updateNamespace(
      UpdateNamespaceRequest request, StreamObserver<UpdateNamespaceResponse> observer) {
    UnaryReply.of(
        changes.change(
            AdminServiceGrpc.getUpdateNamespaceMethod(),
            request,
            request.getDryRun(),
            UpdateNamespaceResponse::getNamespace,
            UnaryReply.timeout()),
        observer);
  }

  @Override
  public void deleteMetric(
      DeleteMetricRequest request, StreamObserver<DeleteMetricResponse> observer) {
    UnaryReply.of(
        changes.change(
            AdminServiceGrpc.getDeleteMetricMethod(),
            request,
            request.getDryRun(),
            DeleteMetricResponse::getNamespace,
            UnaryReply.timeout()),
        observer);
  }

  @Override
  public void addLabel(AddLabelRequest request, StreamObserver<AddLabelResponse> observer) {
    change(AdminServiceGrpc.getAddLabelMethod(), request, AddLabelResponse::getNamespace, observer);
  }

  @Override
  public void deleteKeys(DeleteKeysRequest request, StreamObserver<DeleteKeysResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getDeleteKeysMethod(), request), observer);
  }

  @Override
  public void resetUndoneSource(
      ResetUndoneSourceRequest request, StreamObserver<ResetUndoneSourceResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getResetUndoneSourceMethod(), request), observer);
  }

  @Override
  public void setThreshold(
      SetThresholdRequest request, StreamObserver<SetThresholdResponse> observer) {
    change(
        AdminServiceGrpc.getSetThresholdMethod(),
        request,
        SetThresholdResponse::getNamespace,
        observer);
  }

  @Override
  public void getMetricStats(
      GetMetricStatsRequest request, StreamObserver<GetMetricStatsResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getGetMetricStatsMethod(), request), observer);
  }

  @Override
  public void deleteThreshold(
      DeleteThresholdRequest request, StreamObserver<DeleteThresholdResponse> observer) {
    change(
        AdminServiceGrpc.getDeleteThresholdMethod(),
        request,
        DeleteThresholdResponse::getNamespace,
        observer);
  }

  @Override
  public void setWebhook(SetWebhookRequest request, StreamObserver<SetWebhookResponse> observer) {
    change(
        AdminServiceGrpc.getSetWebhookMethod(),
        request,
        SetWebhookResponse::getNamespace,
        observer);
  }

  @Override
  public void deleteWebhook(
      DeleteWebhookRequest request, StreamObserver<DeleteWebhookResponse> observer) {
    change(
        AdminServiceGrpc.getDeleteWebhookMethod(),
        request,
        DeleteWebhookResponse::getNamespace,
        observer);
  }

  @Override
  public void listWebhooks(
      ListWebhooksRequest request, StreamObserver<ListWebhooksResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getListWebhooksMethod(), request), observer);
  }

  /**
   * If the shard ends the watch, the watcher can continue on another shard with its resume token.
   */
  @Override
  public void watchEvents(
      WatchEventsRequest request, StreamObserver<WatchEventsResponse> observer) {
    responses(observer, (shard, responses) -> shard.watchEvents(request, responses));
  }

  @Override
  public void verifyRanges(
      VerifyRangesRequest request, StreamObserver<VerifyRangesResponse> observer) {
    responses(observer, (shard, responses) -> shard.verifyRanges(request, responses));
  }

  @Override
  public void repairHistory(
      RepairHistoryRequest request, StreamObserver<RepairHistoryResponse> observer) {
    responses(observer, (shard, responses) -> shard.repairHistory(request, responses));
  }

  @Override
  public void readLog(ReadLogRequest request, StreamObserver<ReadLogResponse> observer) {
    responses(observer, (shard, responses) -> shard.readLog(request, responses));
  }

  @Override
  public void createSnapshot(
      CreateSnapshotRequest request, StreamObserver<CreateSnapshotResponse> observer) {
    responses(observer, (shard, responses) -> shard.createSnapshot(request, responses));
  }

  @Override
  public void listSnapshots(
      ListSnapshotsRequest request, StreamObserver<ListSnapshotsResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getListSnapshotsMethod(), request), observer);
  }

  @Override
  public void deleteSnapshot(
      DeleteSnapshotRequest request, StreamObserver<DeleteSnapshotResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getDeleteSnapshotMethod(), request), observer);
  }

  /** A restore replaces the namespace, so the directory must reload it. */
  @Override
  public void restoreSnapshot(
      RestoreSnapshotRequest request, StreamObserver<RestoreSnapshotResponse> observer) {
    responses(
        observer,
        (shard, responses) ->
            shard.restoreSnapshot(
                request,
                new ResponseInspector<>(
                    responses,
                    response -> {
                      if (!response.getNamespace().isEmpty()) {
                        changes.restored(response.getNamespace());
                      }
                    })));
  }

  @Override
  public void exportSnapshot(
      ExportSnapshotRequest request, StreamObserver<ExportSnapshotResponse> observer) {
    responses(observer, (shard, responses) -> shard.exportSnapshot(request, responses));
  }

  @Override
  public StreamObserver<ImportSnapshotRequest> importSnapshot(
      StreamObserver<ImportSnapshotResponse> observer) {
    ForwardedStream<ImportSnapshotRequest, ImportSnapshotResponse> stream =
        new ForwardedStream<>((ServerCallStreamObserver<ImportSnapshotResponse>) observer);
    connect(stream, shard -> shard.importSnapshot(stream.shardSide()));
    return stream.producerSide();
  }

  /** Forwards a server-streaming call. */
  private <Q, R> void responses(
      StreamObserver<R> observer, BiConsumer<AdminServiceStub, ClientResponseObserver<Q, R>> call) {
    ForwardedStream<Q, R> stream =
        ForwardedStream.serverStreamingCall((ServerCallStreamObserver<R>) observer);
    connect(stream, shard -> call.accept(shard, stream.shardSide()));
  }

  private <Q, R> void connect(ForwardedStream<Q, R> stream, Consumer<AdminServiceStub> call) {
    ServiceRequestContext context = ServiceRequestContext.currentOrNull();
    if (context != null) {
      // A streaming call stays open as long as its caller does.
      context.clearRequestTimeout();
    }
    String address = calls.anyAddress();
    if (address == null) {
      stream.refuse(ShardCalls.noShard());
      return;
    }
    try {
      call.accept(AdminServiceGrpc.newStub(cluster.channel(address)));
    } catch (IllegalStateException | IllegalArgumentException unreachable) {
      stream.refuse(ShardCalls.noShard());
    }
  }

  @Override
  public void listRanges(ListRangesRequest request, StreamObserver<ListRangesResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getListRangesMethod(), request), observer);
  }

  @Override
  public void drainShard(DrainShardRequest request, StreamObserver<DrainShardResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getDrainShardMethod(), request), observer);
  }

  @Override
  public void listBookies(
      ListBookiesRequest request, StreamObserver<ListBookiesResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getListBookiesMethod(), request), observer);
  }

  @Override
  public void removeBookie(
      RemoveBookieRequest request, StreamObserver<RemoveBookieResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getRemoveBookieMethod(), request), observer);
  }

  @Override
  public void rebalance(RebalanceRequest request, StreamObserver<RebalanceResponse> observer) {
    UnaryReply.of(forward(AdminServiceGrpc.getRebalanceMethod(), request), observer);
  }

  /**
   * Forwards a call that changes a namespace, and applies the stored definition to the directory.
   */
  private <Q, R> void change(
      MethodDescriptor<Q, R> method,
      Q request,
      Function<R, NamespaceDefinition> stored,
      StreamObserver<R> observer) {
    UnaryReply.of(changes.change(method, request, stored, UnaryReply.timeout()), observer);
  }

  private <Q, R> CompletableFuture<R> forward(MethodDescriptor<Q, R> method, Q request) {
    return calls.toAny(method, request, UnaryReply.timeout(), ShardCalls.Retry.SAFE);
  }
}
