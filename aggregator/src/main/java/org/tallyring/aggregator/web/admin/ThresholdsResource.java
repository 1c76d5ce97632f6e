package org.tallyring.aggregator.web.admin;

import static org.tallyring.rpc.call.Blocking.await;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.event.RuleFields;
import org.tallyring.proto.namespace.DefinitionField;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteThresholdRequest;
import org.tallyring.proto.v1.DeleteThresholdResponse;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.SetThresholdResponse;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;

/** The routes for a namespace's threshold rules. */
record ThresholdsResource(ForwardedAdminService admin, NamespaceCache namespaces) {

  private static final List<String> FIELDS =
      Stream.concat(Stream.of("metric"), DefinitionField.names(RuleFields.ALL).stream()).toList();

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/namespaces/{namespace}/thresholds",
        Routes.needing(RequiredPermission.of(Role.READ)),
        Routes.blocking(this::list));
    routes.add(
        "PUT /v1/namespaces/{namespace}/thresholds/{rule}",
        AdminServiceGrpc.getSetThresholdMethod(),
        Routes.blocking(this::put));
    routes.add(
        "DELETE /v1/namespaces/{namespace}/thresholds/{rule}",
        AdminServiceGrpc.getDeleteThresholdMethod(),
        Routes.blocking(this::delete));
  }

  private RestResponse list(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    GetNamespaceResponse response =
        admin.call(
            AdminServiceGrpc.getGetNamespaceMethod(),
            GetNamespaceRequest.newBuilder().setName(namespace).build());
    return rules(parameters, response.getNamespace());
  }

  /** Adds a rule, or replaces the one with the same name. */
  private RestResponse put(RestRequest http) {
    String namespace = http.param("namespace");
    String name = http.param("rule");
    Parameters parameters = new Parameters(http, List.of());
    RequestBody fields = RequestBody.of(http, FIELDS);
    // An unknown window has an error reason of its own.
    Optional.ofNullable(fields.text("window")).ifPresent(kind -> Parameters.window("window", kind));
    ThresholdRule.Builder rule = RuleFields.parse(fields).setName(name);
    Optional.ofNullable(fields.text("metric")).ifPresent(rule::setMetric);
    NamespaceDefinition definition = await(namespaces.resolve(namespace, rule.getMetric()));
    SetThresholdResponse response =
        admin.call(AdminServiceGrpc.getSetThresholdMethod(), request(definition, rule, fields));
    return rules(parameters, response.getNamespace());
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

  private RestResponse delete(RestRequest http) {
    String namespace = http.param("namespace");
    String name = http.param("rule");
    Parameters parameters = new Parameters(http, List.of());
    DeleteThresholdResponse response =
        admin.call(
            AdminServiceGrpc.getDeleteThresholdMethod(),
            DeleteThresholdRequest.newBuilder().setNamespace(namespace).setName(name).build());
    return rules(parameters, response.getNamespace());
  }

  private static RestResponse rules(Parameters parameters, NamespaceDefinition namespace) {
    ObjectNode document = Json.object();
    ArrayNode rules = document.putArray("rules");
    for (ThresholdRule rule : namespace.getRulesList()) {
      RuleFields.format(rule, Namespaces.scale(namespace, rule.getMetric()))
          .forEach(rules.addObject()::putPOJO);
    }
    return parameters.reply().with(document);
  }
}
