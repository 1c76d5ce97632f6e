package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Delete;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import com.linecorp.armeria.server.annotation.Put;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.tallyring.access.RequiredPermission.Scope;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.Permission;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.proto.event.RuleFields;
import org.tallyring.proto.namespace.DefinitionField;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteThresholdRequest;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.ThresholdRule;

/** The routes for a namespace's threshold rules. */
record ThresholdsResource(ForwardedAdminService admin, NamespaceCache namespaces) {

  private static final List<String> FIELDS =
      Stream.concat(Stream.of("metric"), DefinitionField.names(RuleFields.ALL).stream()).toList();

  @Get("/v1/namespaces/{namespace}/thresholds")
  @Permission(Scope.NAMESPACE)
  public CompletableFuture<HttpResponse> list(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(
            AdminServiceGrpc.getGetNamespaceMethod(),
            GetNamespaceRequest.newBuilder().setName(namespace).build())
        .thenApply(response -> rules(parameters, response.getNamespace()));
  }

  /** Adds a rule, or replaces the one with the same name. */
  @Put("/v1/namespaces/{namespace}/thresholds/{rule}")
  @PermissionOf("AdminService/SetThreshold")
  public CompletableFuture<HttpResponse> put(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("rule") String name,
      AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of());
    RequestBody fields = RequestBody.of(body, FIELDS);
    // An unknown window has an error reason of its own.
    Optional.ofNullable(fields.text("window")).ifPresent(kind -> Parameters.window("window", kind));
    ThresholdRule.Builder rule = RuleFields.parse(fields).setName(name);
    Optional.ofNullable(fields.text("metric")).ifPresent(rule::setMetric);
    return namespaces
        .resolve(namespace, rule.getMetric())
        // The event loop restores the request context, from which the audit log gets the caller.
        .thenComposeAsync(
            definition ->
                admin.call(
                    AdminServiceGrpc.getSetThresholdMethod(), request(definition, rule, fields)),
            context.eventLoop())
        .thenApply(response -> rules(parameters, response.getNamespace()));
  }

  /** Completes a rule with what depends on the namespace: the default metric, and the scale. */
  private static SetThresholdRequest request(
      NamespaceDefinition namespace, ThresholdRule.Builder rule, RequestBody body) {
    if (rule.getMetric().isEmpty()) {
      rule.setMetric(namespace.getMetrics(0).getName());
    }
    RuleFields.parseCounts(body, rule, Namespaces.scale(namespace, rule.getMetric()));
    return SetThresholdRequest.newBuilder().setNamespace(namespace.getName()).setRule(rule).build();
  }

  @Delete("/v1/namespaces/{namespace}/thresholds/{rule}")
  @PermissionOf("AdminService/DeleteThreshold")
  public CompletableFuture<HttpResponse> delete(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("rule") String name) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(
            AdminServiceGrpc.getDeleteThresholdMethod(),
            DeleteThresholdRequest.newBuilder().setNamespace(namespace).setName(name).build())
        .thenApply(response -> rules(parameters, response.getNamespace()));
  }

  private static HttpResponse rules(Parameters parameters, NamespaceDefinition namespace) {
    ObjectNode document = Json.object();
    ArrayNode rules = document.putArray("rules");
    for (ThresholdRule rule : namespace.getRulesList()) {
      RuleFields.format(rule, Namespaces.scale(namespace, rule.getMetric()))
          .forEach(rules.addObject()::putPOJO);
    }
    return parameters.reply().with(document);
  }
}
