package org.tallyring.shardserver.grpc;

import static java.util.Objects.requireNonNull;
import static org.tallyring.rpc.call.Blocking.await;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.tallyring.proto.internal.v1.CheckRuleRequest;
import org.tallyring.proto.internal.v1.CheckRuleResponse;
import org.tallyring.proto.internal.v1.PauseWebhookResponse;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.DeleteNamespaceResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.correction.AttributeWrites;
import org.tallyring.shardserver.correction.Corrections;
import org.tallyring.shardserver.correction.RangeCorrections;
import org.tallyring.shardserver.namespace.AttributeChecks;
import org.tallyring.shardserver.namespace.DefinitionEdits;
import org.tallyring.shardserver.namespace.FullMetricSwaps;
import org.tallyring.shardserver.namespace.NamespaceDirectory;
import org.tallyring.shardserver.namespace.NamespaceEditor;
import org.tallyring.shardserver.namespace.NamespaceListing;
import org.tallyring.shardserver.namespace.NamespaceUsageReader;
import org.tallyring.shardserver.namespace.WebhookEditor;
import org.tallyring.shardserver.peer.OwnerCalls;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.read.MetricStatsReader;
import org.tallyring.shardserver.read.SourcePositionsReader;
import org.tallyring.shardserver.rule.OpenIncidents;
import org.tallyring.shardserver.rule.RuleMonitor;

/** Has the rows of the methods that read, define and correct namespaces. */
final class NamespaceAdmin {

  private static final long FIRST_CHECK_SECONDS = 3;

  private final ColdMethods methods;
  private final ShardRouting routing;
  private final NamespaceEditor editor;
  private final Corrections corrections;
  private final OwnerCalls owners;

  NamespaceAdmin(ColdMethods methods, ShardRouting routing, OwnerCalls owners) {
    this.methods = methods;
    this.routing = routing;
    this.owners = owners;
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
    corrections = new Corrections(routing.shard.table(), routing.namespaces, owners);
  }

  void addRows(RuleMonitor rules) {
    addReads();
    addDefinitionChanges();
    addCorrections();
    addAlerts(rules);
  }

  private void addReads() {
    NamespaceDirectory namespaces = routing.namespaces;
    returningDefinition(
        AdminServiceGrpc.getGetNamespaceMethod(),
        request -> namespaces.findLatest(request.getName()));
    methods
        .row(AdminServiceGrpc.getListNamespacesMethod())
        .here(
            request -> NamespaceListing.of(namespaces.latest(request.getRequireLatest()), request));
    var usage =
        new NamespaceUsageReader(
            routing.shard.id(), routing.watch, namespaces, routing.ranges, routing.peers);
    methods.row(AdminServiceGrpc.getGetNamespaceUseMethod()).here(usage::read);
    methods.row(RangeServiceGrpc.getTellUseMethod()).here(usage::serve);
    var stats = new MetricStatsReader(routing.fanOut, namespaces);
    methods.row(AdminServiceGrpc.getGetMetricStatsMethod()).atEach(stats::part, stats::merge);
    var positions = new SourcePositionsReader(routing.fanOut, namespaces);
    methods
        .row(CounterServiceGrpc.getGetSourcePositionsMethod())
        .atEach(positions::part, positions::merge);
  }

  private void addCorrections() {
    methods.row(AdminServiceGrpc.getDeleteKeysMethod()).withSession().here(corrections::deleteKeys);
    methods
        .row(AdminServiceGrpc.getDeleteMetricKeysMethod())
        .withSession()
        .here(corrections::deleteMetricKeys);
    methods
        .row(AdminServiceGrpc.getResetUndoneSourceMethod())
        .withSession()
        .here(corrections::reset);
    methods
        .row(AdminServiceGrpc.getRecordRecoveredMethod())
        .here(request -> await(routing.router.recover(request)));
    var attributes =
        new AttributeWrites(routing.shard.table(), routing.namespaces, routing.watch, owners);
    methods.row(CounterServiceGrpc.getSetAttributesMethod()).here(attributes::set);

    var ofRange = new RangeCorrections(routing.ranges, routing.owners, routing.clock());
    methods.row(RangeServiceGrpc.getDeleteRangeKeysMethod()).here(ofRange::delete);
    methods.row(RangeServiceGrpc.getSetRangeAttributesMethod()).here(ofRange::setAttributes);
    methods.row(RangeServiceGrpc.getResetRangeSourceMethod()).here(ofRange::reset);
  }

  private void addAlerts(RuleMonitor rules) {
    var webhooks =
        new WebhookEditor(
            editor, routing.namespaces, routing.coordination.deliveries(), routing.clock());
    methods.row(AdminServiceGrpc.getSetWebhookMethod()).here(webhooks::set);
    methods.row(AdminServiceGrpc.getDeleteWebhookMethod()).here(webhooks::delete);
    methods.row(AdminServiceGrpc.getListWebhooksMethod()).here(webhooks::list);
    methods
        .row(AdminServiceGrpc.getTestWebhookMethod())
        .withSession()
        .here(request -> webhooks.test(request, routing.webhooks()));
    methods
        .row(AdminServiceGrpc.getListIncidentsMethod())
        .here(request ->
            OpenIncidents.ofCluster(
                await(routing.namespaces.find(request.getNamespace(), List.of())),
                routing.watch.view(),
                routing.peers));

    methods
        .row(RangeServiceGrpc.getListRangeIncidentsMethod())
        .here(request -> OpenIncidents.ofRanges(request, routing.ranges));
    methods
        .row(RangeServiceGrpc.getCheckRuleMethod())
        .here(request -> {
          await(rules.checkNow(request.getNamespace(), request.getRule()));
          return CheckRuleResponse.getDefaultInstance();
        });
    methods
        .row(RangeServiceGrpc.getPauseWebhookMethod())
        .here(request -> {
          routing.webhooks().pause(request);
          return PauseWebhookResponse.getDefaultInstance();
        });
  }

  private void addDefinitionChanges() {
    returningDefinition(
        AdminServiceGrpc.getCreateNamespaceMethod(),
        request -> {
          AttributeChecks.requireFormat(
              request.getNamespace().getAttributesList(), routing.watch.view());
          return editor.create(request.getNamespace());
        });
    methods
        .row(AdminServiceGrpc.getDeleteNamespaceMethod())
        .here(request -> {
          editor.delete(request.getName());
          return DeleteNamespaceResponse.getDefaultInstance();
        });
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
        request -> {
          NamespaceDefinition stored = editor.setRule(request.getNamespace(), request.getRule());
          if (request.getRule().getTotal()) {
            awaitFirstCheck(stored, request.getRule());
          }
          return stored;
        });
    returningDefinition(
        AdminServiceGrpc.getDeleteThresholdMethod(),
        request -> editor.deleteRule(request.getNamespace(), request.getName()));
  }

  /** Waits a little for a rule on a total to note the windows that were high before it was set. */
  private void awaitFirstCheck(NamespaceDefinition stored, ThresholdRule rule) {
    CheckRuleRequest request =
        CheckRuleRequest.newBuilder().setNamespace(stored).setRule(rule.getName()).build();
    RangeOwners.serving(
            routing.watch.view(), RuleMonitor.rangeOf(stored, rule, routing.ranges.rangeCount()))
        .map(owner ->
            routing.peers.call(
                owner, RangeServiceGrpc.getCheckRuleMethod(), request, FIRST_CHECK_SECONDS))
        .ifPresent(check ->
            Blocking.awaitOr(check, Blocking.FOREVER, CheckRuleResponse.getDefaultInstance()));
  }

  private NamespaceDefinition edit(
      String namespace, boolean dryRun, UnaryOperator<NamespaceDefinition> edit) {
    NamespaceDefinition edited = editor.edit(namespace, dryRun, edit);
    if (!dryRun) {
      corrections.rollOut(edited);
    }
    return edited;
  }

  /** Adds a unary method whose response has only a definition, in the field {@code namespace}. */
  private <Q extends Message, R extends Message> void returningDefinition(
      MethodDescriptor<Q, R> method, Function<Q, NamespaceDefinition> handler) {
    var responses = (PrototypeMarshaller<R>) method.getResponseMarshaller();
    R empty = requireNonNull(responses.getMessagePrototype());
    FieldDescriptor field =
        requireNonNull(empty.getDescriptorForType().findFieldByName("namespace"));
    Function<NamespaceDefinition, R> response =
        stored ->
            responses.getMessageClass().cast(empty.toBuilder().setField(field, stored).build());
    methods.row(method).here(handler.andThen(response));
  }
}
