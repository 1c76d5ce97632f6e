package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Delete;
import com.linecorp.armeria.server.annotation.Param;
import com.linecorp.armeria.server.annotation.Patch;
import com.linecorp.armeria.server.annotation.Put;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PathKey;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.proto.namespace.KeyDeletions;
import org.tallyring.proto.namespace.NamespaceFields;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteKeysResponse;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.UpdateNamespaceRequest;

/** The routes that delete keys and metrics, add labels and update a namespace. */
record CorrectionsResource(ForwardedAdminService admin) {

  private static final String DRY_RUN = "dry_run";
  private static final String PREFIX = "prefix";
  private static final String METRIC = "metric";

  /** Deletes one key. */
  @Delete("regex:^/v1/namespaces/(?<namespace>[^/]+)/keys/[^/]+$")
  @PermissionOf("AdminService/DeleteKeys")
  public CompletableFuture<HttpResponse> deleteKey(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of(METRIC, DRY_RUN));
    return delete(
        parameters,
        DeleteKeysRequest.newBuilder().setNamespace(namespace).addKeys(PathKey.of(context)));
  }

  /** Deletes the keys with a prefix, or a key that cannot be in a path. */
  @Delete("/v1/namespaces/{namespace}/keys")
  @PermissionOf("AdminService/DeleteKeys")
  public CompletableFuture<HttpResponse> deleteKeys(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    if (PathKey.isInQuery(context)) {
      return deleteKey(PathKey.fromQuery(context), namespace);
    }
    Parameters parameters = new Parameters(context, List.of(PREFIX, "key", METRIC, DRY_RUN));
    return delete(
        parameters,
        DeleteKeysRequest.newBuilder()
            .setNamespace(namespace)
            .setPrefix(ByteString.copyFromUtf8(parameters.text(PREFIX, ""))));
  }

  private CompletableFuture<HttpResponse> delete(
      Parameters parameters, DeleteKeysRequest.Builder request) {
    DeleteKeysRequest keys = request.setDryRun(parameters.flag(DRY_RUN)).build();
    String metric = parameters.text(METRIC);
    CompletableFuture<DeleteKeysResponse> response =
        metric != null
            ? admin.call(
                AdminServiceGrpc.getDeleteMetricKeysMethod(), KeyDeletions.from(metric, keys))
            : admin.call(AdminServiceGrpc.getDeleteKeysMethod(), keys);
    return response.thenApply(deleted -> {
      ObjectNode document =
          Json.object().put(DRY_RUN, request.getDryRun()).put("keys", deleted.getKeys());
      ArrayNode examples = document.putArray("examples");
      deleted.getExamplesList().forEach(key -> examples.add(key.toStringUtf8()));
      return parameters.reply().with(document);
    });
  }

  /** Changes the retention, lateness, event id horizon or key TTL. */
  @Patch("/v1/namespaces/{namespace}")
  @PermissionOf("AdminService/UpdateNamespace")
  public CompletableFuture<HttpResponse> update(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of(DRY_RUN));
    UpdateNamespaceRequest request =
        NamespaceFields.parse(RequestBody.of(body, DefinitionDocument.UPDATE))
            .setNamespace(namespace)
            .setDryRun(parameters.flag(DRY_RUN))
            .build();
    return admin
        .call(AdminServiceGrpc.getUpdateNamespaceMethod(), request)
        .thenApply(response -> MetricsResource.stored(parameters, response.getNamespace()));
  }

  /** Deletes a metric with its counts. */
  @Delete("/v1/namespaces/{namespace}/metrics/{metric}")
  @PermissionOf("AdminService/DeleteMetric")
  public CompletableFuture<HttpResponse> deleteMetric(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    Parameters parameters = new Parameters(context, List.of(DRY_RUN));
    DeleteMetricRequest request =
        DeleteMetricRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metric)
            .setDryRun(parameters.flag(DRY_RUN))
            .build();
    return admin
        .call(AdminServiceGrpc.getDeleteMetricMethod(), request)
        .thenApply(response -> MetricsResource.stored(parameters, response.getNamespace()));
  }

  /** Adds a label to a metric. */
  @Put("/v1/namespaces/{namespace}/metrics/{metric}/labels/{label}")
  @PermissionOf("AdminService/AddLabel")
  public CompletableFuture<HttpResponse> addLabel(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric,
      @Param("label") String label) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(
            AdminServiceGrpc.getAddLabelMethod(),
            AddLabelRequest.newBuilder()
                .setNamespace(namespace)
                .setMetric(metric)
                .setLabel(label)
                .build())
        .thenApply(response -> MetricsResource.stored(parameters, response.getNamespace()));
  }
}
