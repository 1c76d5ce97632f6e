package org.tallyring.shardserver.grpc;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.tallyring.proto.internal.v1.CheckRuleRequest;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteNamespaceResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.correction.Corrections;
import org.tallyring.shardserver.namespace.AttributeChecks;
import org.tallyring.shardserver.namespace.DefinitionEdits;
import org.tallyring.shardserver.namespace.FullMetricSwaps;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.namespace.NamespaceEditor;
import org.tallyring.shardserver.namespace.NamespaceListing;
import org.tallyring.shardserver.namespace.NamespaceUsageReader;
import org.tallyring.shardserver.namespace.WebhookEditor;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.read.MetricStatsReader;
import org.tallyring.shardserver.rule.OpenIncidents;
import org.tallyring.shardserver.rule.RuleMonitor;

/** Serves the admin methods that read, define and correct namespaces. */
final class NamespaceAdmin {

  private static final long FIRST_CHECK_SECONDS = 3;

  private final AdminEndpoint admin;
  private final ShardRouting routing;
  private final NamespaceEditor editor;
  private final Corrections corrections;
  private final ExecutorService blocking;

  NamespaceAdmin(
      AdminEndpoint admin, ShardRouting routing, OwnerCalls owners, ExecutorService blocking) {
    this.admin = admin;
    this.routing = routing;
    this.blocking = blocking;
    editor =
        new NamespaceEditor(
            routing.coordination.namespaces(), () -> routing.watch.view().namespaces().size());

    routing
        .ranges
        .quotas()
        .onSwapRequest(
            new FullMetricSwaps(
                    editor,
                    routing.shard.table().rangeCount(),
                    routing.shard.environment().memory().limitBytes())
                ::request);
    corrections = new Corrections(routing.shard.table(), routing.namespaces, owners, blocking);
  }

  void bind() {
    NamespaceDirectory namespaces = routing.namespaces;
    ClusterWatch watch = routing.watch;
    returningDefinition(
        AdminServiceGrpc.getGetNamespaceMethod(),
        request -> namespaces.findLatest(request.getName()));
    admin.unary(
        AdminServiceGrpc.getListNamespacesMethod(),
        request ->
            namespaces
                .latest(request.getRequireLatest())
                .thenApplyAsync(all -> NamespaceListing.of(all, request), blocking));
    var usage =
        new NamespaceUsageReader(
            routing.shard.id(), watch, namespaces, routing.ranges, routing.peers);
    admin.unary(
        AdminServiceGrpc.getGetNamespaceUseMethod(), request -> usage.of(request.getNamespace()));
    var stats = new MetricStatsReader(routing.fanOut, namespaces);
    admin.unary(AdminServiceGrpc.getGetMetricStatsMethod(), stats::stats);

    bindDefinitionChanges();
    admin.guarded(AdminServiceGrpc.getDeleteKeysMethod(), corrections::deleteKeys);
    admin.guarded(AdminServiceGrpc.getDeleteMetricKeysMethod(), corrections::deleteMetricKeys);
    admin.guarded(AdminServiceGrpc.getResetUndoneSourceMethod(), corrections::reset);
    admin.unary(AdminServiceGrpc.getRecordRecoveredMethod(), routing.router::recover);

    var webhooks =
        new WebhookEditor(editor, namespaces, routing.coordination.deliveries(), routing.clock());
    admin.unary(AdminServiceGrpc.getSetWebhookMethod(), webhooks::set);
    admin.unary(
        AdminServiceGrpc.getDeleteWebhookMethod(),
        request -> webhooks.delete(request.getNamespace(), request.getName()));
    admin.unary(AdminServiceGrpc.getListWebhooksMethod(), webhooks::list);
    admin.guarded(
        AdminServiceGrpc.getTestWebhookMethod(),
        request -> webhooks.test(request, routing.webhooks()));
    admin.unary(
        AdminServiceGrpc.getListIncidentsMethod(),
        request ->
            namespaces
                .find(request.getNamespace(), List.of())
                .thenCompose(found -> OpenIncidents.ofCluster(found, watch.view(), routing.peers)));
  }

  private void bindDefinitionChanges() {
    returningDefinition(
        AdminServiceGrpc.getCreateNamespaceMethod(),
        request -> {
          AttributeChecks.requireFormat(
              request.getNamespace().getAttributesList(), routing.watch.view());
          return editor.create(request.getNamespace());
        });
    admin.unary(
        AdminServiceGrpc.getDeleteNamespaceMethod(),
        request ->
            editor
                .delete(request.getName())
                .thenApply(deleted -> DeleteNamespaceResponse.getDefaultInstance()));
    returningDefinition(
        AdminServiceGrpc.getUpdateNamespaceMethod(),
        request -> {
          AttributeChecks.requireFormat(request.getAttributesList(), routing.watch.view());
          return edit(
              request.getNamespace(),
              request.getDryRun(),
              stored -> DefinitionEdits.update(stored, request));
        });
    returningDefinition(
        AdminServiceGrpc.getSetNamespaceLimitsMethod(),
        request ->
            editor.setLimits(
                request.getNamespace(), request.getLimits(), request.getRemovedList()));
    returningDefinition(
        AdminServiceGrpc.getCreateMetricMethod(),
        request -> editor.addMetric(request.getNamespace(), request.getMetric()));
    returningDefinition(AdminServiceGrpc.getSwapMetricMethod(), editor::swapMetric);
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
        request ->
            editor
                .setRule(request.getNamespace(), request.getRule())
                .thenCompose(stored -> checkFirst(stored, request.getRule())));
    returningDefinition(
        AdminServiceGrpc.getDeleteThresholdMethod(),
        request -> editor.deleteRule(request.getNamespace(), request.getName()));
  }

  /** Waits a little for a rule on a total to note the windows that were high before it was set. */
  private CompletableFuture<NamespaceDefinition> checkFirst(
      NamespaceDefinition stored, ThresholdRule rule) {
    CheckRuleRequest request =
        CheckRuleRequest.newBuilder().setNamespace(stored).setRule(rule.getName()).build();
    return RangeOwners.serving(
            routing.watch.view(), RuleMonitor.rangeOf(stored, rule, routing.ranges.rangeCount()))
        .filter(owner -> rule.getTotal())
        .map(owner ->
            Calls.toFuture(
                    routing
                        .peers
                        .ranges(owner.getAddress())
                        .withDeadlineAfter(FIRST_CHECK_SECONDS, TimeUnit.SECONDS)
                        .checkRule(request))
                .handle((done, failure) -> stored))
        .orElseGet(() -> CompletableFuture.completedFuture(stored));
  }

  private CompletableFuture<NamespaceDefinition> edit(
      String namespace, boolean dryRun, UnaryOperator<NamespaceDefinition> edit) {
    CompletableFuture<NamespaceDefinition> edited = editor.edit(namespace, dryRun, edit);
    return dryRun ? edited : edited.thenCompose(corrections::rollOut);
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
    admin.unary(method, request -> handler.apply(request).thenApply(response));
  }
}
