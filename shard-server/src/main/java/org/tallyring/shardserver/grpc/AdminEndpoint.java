package org.tallyring.shardserver.grpc;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status.Code;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteNamespaceResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ListRangesResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.grpc.audit.HistoryRepairs;
import org.tallyring.shardserver.grpc.audit.JournalLogs;
import org.tallyring.shardserver.grpc.audit.RangeVerifications;
import org.tallyring.shardserver.grpc.correction.Corrections;
import org.tallyring.shardserver.grpc.event.EventWatches;
import org.tallyring.shardserver.grpc.namespace.DefinitionEdits;
import org.tallyring.shardserver.grpc.namespace.NamespaceDirectory;
import org.tallyring.shardserver.grpc.namespace.NamespaceEditor;
import org.tallyring.shardserver.grpc.namespace.NamespaceListing;
import org.tallyring.shardserver.grpc.namespace.NamespaceUsageReader;
import org.tallyring.shardserver.grpc.namespace.WebhookEditor;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.grpc.peer.RangeOwners;
import org.tallyring.shardserver.grpc.snapshot.RangeBackups;
import org.tallyring.shardserver.grpc.snapshot.SnapshotCalls;
import org.tallyring.shardserver.ownership.ShardRanges;

/**
 * Binds each method of AdminService to its implementation. A shard does not start if one is
 * unbound.
 */
final class AdminEndpoint implements BindableService {

  private final ServerServiceDefinition.Builder service =
      ServerServiceDefinition.builder(AdminServiceGrpc.getServiceDescriptor());
  private final NamespaceEditor editor;
  private final Corrections corrections;

  /** Fails fast without ZooKeeper; some calls would otherwise block past their deadline. */
  private final Supplier<SessionState> session;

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
      RangeBackups backups,
      StorageCalls storage,
      UsageReports reports,
      Supplier<SessionState> session,
      ShardFanOut fanOut) {
    this.editor = editor;
    this.corrections = corrections;
    this.session = session;

    bindDefinitionChanges();
    returningDefinition(
        AdminServiceGrpc.getGetNamespaceMethod(),
        request -> namespaces.find(request.getName(), List.of()));
    unary(
        AdminServiceGrpc.getListNamespacesMethod(),
        request ->
            CompletableFuture.completedFuture(
                NamespaceListing.of(watch.view().namespaces(), request)));
    var usage = new NamespaceUsageReader(shardId, watch, namespaces, ranges, peers);
    unary(AdminServiceGrpc.getGetNamespaceUseMethod(), request -> usage.of(request.getNamespace()));
    unary(AdminServiceGrpc.getGetUsageMethod(), reports::read);
    var stats = new MetricStatsReader(fanOut, namespaces);
    unary(AdminServiceGrpc.getGetMetricStatsMethod(), stats::stats);
    guarded(AdminServiceGrpc.getDeleteKeysMethod(), corrections::deleteKeys);
    guarded(AdminServiceGrpc.getDeleteMetricKeysMethod(), corrections::deleteMetricKeys);
    guarded(AdminServiceGrpc.getResetUndoneSourceMethod(), corrections::reset);

    unary(AdminServiceGrpc.getSetWebhookMethod(), webhooks::set);
    unary(
        AdminServiceGrpc.getDeleteWebhookMethod(),
        request -> webhooks.delete(request.getNamespace(), request.getName()));
    unary(AdminServiceGrpc.getListWebhooksMethod(), webhooks::list);
    observed(AdminServiceGrpc.getWatchEventsMethod(), events::begin);

    var verifications = new RangeVerifications(shardId, watch, ranges, peers);
    observed(AdminServiceGrpc.getVerifyRangesMethod(), verifications::begin);
    observed(AdminServiceGrpc.getRepairHistoryMethod(), repairs::begin);
    var logs = new JournalLogs(new RangeOwners(shardId, watch), watch, ranges, peers);
    observed(AdminServiceGrpc.getReadLogMethod(), logs::begin);

    observed(AdminServiceGrpc.getCreateSnapshotMethod(), snapshots::create);
    observed(AdminServiceGrpc.getListSnapshotsMethod(), (request, call) -> snapshots.list(call));
    observed(AdminServiceGrpc.getDeleteSnapshotMethod(), snapshots::delete);
    observed(AdminServiceGrpc.getRestoreSnapshotMethod(), snapshots::restore);
    observed(AdminServiceGrpc.getExportSnapshotMethod(), snapshots::export);
    observed(AdminServiceGrpc.getBackUpRangeMethod(), backups::begin);
    service.addMethod(
        AdminServiceGrpc.getImportSnapshotMethod(),
        ServerCalls.asyncBidiStreamingCall(snapshots::importBlocks));

    unary(
        AdminServiceGrpc.getListRangesMethod(),
        request ->
            listing
                .list(request.getLocalOnly())
                .thenApply(all -> ListRangesResponse.newBuilder().addAllRanges(all).build()));
    guarded(AdminServiceGrpc.getDrainShardMethod(), placement::drain);
    unary(AdminServiceGrpc.getRebalanceMethod(), placement::rebalance);
    guarded(AdminServiceGrpc.getListBookiesMethod(), request -> storage.listBookies());
    guarded(AdminServiceGrpc.getRemoveBookieMethod(), storage::removeBookie);
    guarded(AdminServiceGrpc.getCountReplicasMethod(), request -> storage.countReplicas());
    guarded(AdminServiceGrpc.getRecordTaskSuccessMethod(), storage::recordSuccess);
  }

  private void bindDefinitionChanges() {
    returningDefinition(
        AdminServiceGrpc.getCreateNamespaceMethod(),
        request -> editor.create(request.getNamespace()));
    unary(
        AdminServiceGrpc.getDeleteNamespaceMethod(),
        request ->
            editor
                .delete(request.getName())
                .thenApply(deleted -> DeleteNamespaceResponse.getDefaultInstance()));
    returningDefinition(
        AdminServiceGrpc.getUpdateNamespaceMethod(),
        request ->
            edit(
                request.getNamespace(),
                request.getDryRun(),
                stored -> DefinitionEdits.update(stored, request)));
    returningDefinition(
        AdminServiceGrpc.getSetNamespaceLimitsMethod(),
        request ->
            editor.setLimits(
                request.getNamespace(), request.getLimits(), request.getRemovedList()));
    returningDefinition(
        AdminServiceGrpc.getCreateMetricMethod(),
        request -> editor.addMetric(request.getNamespace(), request.getMetric()));
    returningDefinition(
        AdminServiceGrpc.getSwapMetricMethod(),
        request -> editor.swapMetric(request.getNamespace(), request.getMetric()));
    returningDefinition(
        AdminServiceGrpc.getDeleteMetricMethod(),
        request ->
            edit(
                request.getNamespace(),
                request.getDryRun(),
                stored -> DefinitionEdits.deleteMetric(stored, request.getMetric())));
    returningDefinition(
        AdminServiceGrpc.getAddLabelMethod(),
        request ->
            edit(
                request.getNamespace(),
                false,
                stored ->
                    DefinitionEdits.addLabel(stored, request.getMetric(), request.getLabel())));
    returningDefinition(
        AdminServiceGrpc.getSetThresholdMethod(),
        request -> editor.setRule(request.getNamespace(), request.getRule()));
    returningDefinition(
        AdminServiceGrpc.getDeleteThresholdMethod(),
        request -> editor.deleteRule(request.getNamespace(), request.getName()));
  }

  private CompletableFuture<NamespaceDefinition> edit(
      String namespace, boolean dryRun, UnaryOperator<NamespaceDefinition> edit) {
    CompletableFuture<NamespaceDefinition> edited = editor.edit(namespace, dryRun, edit);
    return dryRun ? edited : edited.thenCompose(corrections::rollOut);
  }

  @Override
  public ServerServiceDefinition bindService() {
    return service.build();
  }

  private <Q, R> void unary(
      MethodDescriptor<Q, R> method, Function<Q, CompletableFuture<R>> handler) {
    observed(method, (request, call) -> Calls.respond(call, handler.apply(request)));
  }

  /** Binds a unary method that needs ZooKeeper. */
  private <Q, R> void guarded(
      MethodDescriptor<Q, R> method, Function<Q, CompletableFuture<R>> handler) {
    unary(
        method,
        request -> {
          SessionState state = session.get();
          if (state != SessionState.CONNECTED) {
            throw Errors.retryable(
                Code.UNAVAILABLE,
                ErrorReason.ERROR_REASON_NO_SESSION,
                "the shard rejects reads while its ZooKeeper session is "
                    + state
                    + ". Check that ZooKeeper is reachable",
                Duration.ofMillis(200));
          }
          return handler.apply(request);
        });
  }

  /** Binds a unary method whose response has only a definition, in the field {@code namespace}. */
  private <Q, R extends Message> void returningDefinition(
      MethodDescriptor<Q, R> method, Function<Q, CompletableFuture<NamespaceDefinition>> handler) {
    var responses = (PrototypeMarshaller<R>) method.getResponseMarshaller();
    R empty = requireNonNull(responses.getMessagePrototype());
    FieldDescriptor field =
        requireNonNull(empty.getDescriptorForType().findFieldByName("namespace"));
    Function<NamespaceDefinition, R> response =
        stored ->
            responses.getMessageClass().cast(empty.toBuilder().setField(field, stored).build());
    unary(method, request -> handler.apply(request).thenApply(response));
  }

  /** Binds a unary or server-streaming method whose handler writes to the response observer. */
  private <Q, R> void observed(
      MethodDescriptor<Q, R> method, BiConsumer<Q, ServerCallStreamObserver<R>> handler) {
    ServerCalls.UnaryMethod<Q, R> invoke =
        (request, call) -> handler.accept(request, (ServerCallStreamObserver<R>) call);
    service.addMethod(
        method,
        method.getType() == MethodDescriptor.MethodType.UNARY
            ? ServerCalls.asyncUnaryCall(invoke)
            : ServerCalls.asyncServerStreamingCall(invoke::invoke));
  }
}
