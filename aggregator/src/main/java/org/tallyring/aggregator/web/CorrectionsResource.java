package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PathKey;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.namespace.KeyDeletions;
import org.tallyring.proto.namespace.NamespaceFields;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteKeysResponse;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.UpdateNamespaceRequest;

/** The routes that delete keys and metrics, add labels and update a namespace. */
record CorrectionsResource(ForwardedAdminService admin) {

  private static final String DRY_RUN = "dry_run";
  private static final String PREFIX = "prefix";
  private static final String METRIC = "metric";

  void addTo(Routes routes) {
    routes.add(
        "DELETE /v1/namespaces/{namespace}/keys/{key}",
        AdminServiceGrpc.getDeleteKeysMethod(),
        this::deleteKey);
    routes.add(
        "DELETE /v1/namespaces/{namespace}/keys",
        AdminServiceGrpc.getDeleteKeysMethod(),
        this::deleteKeys);
    routes.add(
        "PATCH /v1/namespaces/{namespace}",
        AdminServiceGrpc.getUpdateNamespaceMethod(),
        this::update);
    routes.add(
        "DELETE /v1/namespaces/{namespace}/metrics/{metric}",
        AdminServiceGrpc.getDeleteMetricMethod(),
        this::deleteMetric);
    routes.add(
        "PUT /v1/namespaces/{namespace}/metrics/{metric}/labels/{label}",
        AdminServiceGrpc.getAddLabelMethod(),
        this::addLabel);
  }

  /** Deletes one key. */
  private CompletableFuture<RestResponse> deleteKey(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of(METRIC, DRY_RUN));
    return delete(
        http,
        parameters,
        DeleteKeysRequest.newBuilder().setNamespace(namespace).addKeys(PathKey.of(http)));
  }

  /** Deletes the keys with a prefix, or a key that cannot be in a path. */
  private CompletableFuture<RestResponse> deleteKeys(RestRequest http) {
    String namespace = http.param("namespace");
    if (PathKey.isInQuery(http)) {
      return deleteKey(PathKey.fromQuery(http));
    }
    Parameters parameters = new Parameters(http, List.of(PREFIX, "key", METRIC, DRY_RUN));
    return delete(
        http,
        parameters,
        DeleteKeysRequest.newBuilder()
            .setNamespace(namespace)
            .setPrefix(ByteString.copyFromUtf8(parameters.text(PREFIX, ""))));
  }

  private CompletableFuture<RestResponse> delete(
      RestRequest http, Parameters parameters, DeleteKeysRequest.Builder request) {
    DeleteKeysRequest keys = request.setDryRun(parameters.flag(DRY_RUN)).build();
    String metric = parameters.text(METRIC);
    CompletableFuture<DeleteKeysResponse> response =
        metric != null
            ? admin.call(
                http.call(),
                AdminServiceGrpc.getDeleteMetricKeysMethod(),
                KeyDeletions.from(metric, keys))
            : admin.call(http.call(), AdminServiceGrpc.getDeleteKeysMethod(), keys);
    return response.thenApply(deleted -> {
      ObjectNode document =
          Json.object().put(DRY_RUN, request.getDryRun()).put("keys", deleted.getKeys());
      ArrayNode examples = document.putArray("examples");
      deleted.getExamplesList().forEach(key -> examples.add(key.toStringUtf8()));
      return parameters.reply().with(document);
    });
  }

  /** Changes the retention, lateness, event id horizon or key TTL. */
  private CompletableFuture<RestResponse> update(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of(DRY_RUN));
    UpdateNamespaceRequest request =
        NamespaceFields.parse(RequestBody.of(http, DefinitionDocument.UPDATE))
            .setNamespace(namespace)
            .setDryRun(parameters.flag(DRY_RUN))
            .build();
    return admin
        .call(http.call(), AdminServiceGrpc.getUpdateNamespaceMethod(), request)
        .thenApply(response -> {
          String ignored = AttributeRules.ignored(request, response.getNamespace());
          if (ignored != null) {
            throw Errors.of(
                Code.FAILED_PRECONDITION, ErrorReason.ERROR_REASON_UPGRADE_REQUIRED, ignored);
          }
          return MetricsResource.stored(parameters, response.getNamespace());
        });
  }

  /** Deletes a metric with its counts. */
  private CompletableFuture<RestResponse> deleteMetric(RestRequest http) {
    String namespace = http.param("namespace");
    String metric = http.param("metric");
    Parameters parameters = new Parameters(http, List.of(DRY_RUN));
    DeleteMetricRequest request =
        DeleteMetricRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metric)
            .setDryRun(parameters.flag(DRY_RUN))
            .build();
    return admin
        .call(http.call(), AdminServiceGrpc.getDeleteMetricMethod(), request)
        .thenApply(response -> MetricsResource.stored(parameters, response.getNamespace()));
  }

  /** Adds a label to a metric. */
  private CompletableFuture<RestResponse> addLabel(RestRequest http) {
    String namespace = http.param("namespace");
    String metric = http.param("metric");
    String label = http.param("label");
    Parameters parameters = new Parameters(http, List.of());
    return admin
        .call(
            http.call(),
            AdminServiceGrpc.getAddLabelMethod(),
            AddLabelRequest.newBuilder()
                .setNamespace(namespace)
                .setMetric(metric)
                .setLabel(label)
                .build())
        .thenApply(response -> MetricsResource.stored(parameters, response.getNamespace()));
  }
}
