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
import org.tallyring.aggregator.collect.DefinitionChanges;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.AddLabelResponse;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.DeleteMetricResponse;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.proto.v1.UpdateNamespaceResponse;

/** The routes that delete keys and metrics, add labels and update a namespace. */
final class CorrectionsResource {

  private static final String DRY_RUN = "dry_run";
  private static final String PREFIX = "prefix";

  private final ShardCalls calls;
  private final DefinitionChanges changes;

  CorrectionsResource(ShardCalls calls, DefinitionChanges changes) {
    this.calls = calls;
    this.changes = changes;
  }

  /** Deletes one key. */
  @Delete("regex:^/v1/namespaces/(?<namespace>[^/]+)/keys/[^/]+$")
  public CompletableFuture<HttpResponse> deleteKey(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of(DRY_RUN));
    return delete(
        context,
        parameters,
        DeleteKeysRequest.newBuilder().setNamespace(namespace).addKeys(PathKey.of(context)));
  }

  /** Deletes the keys with a prefix, or a key that cannot be in a path. */
  @Delete("/v1/namespaces/{namespace}/keys")
  public CompletableFuture<HttpResponse> deleteKeys(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    if (PathKey.isInQuery(context)) {
      return deleteKey(PathKey.fromQuery(context), namespace);
    }
    Parameters parameters = new Parameters(context, List.of(PREFIX, "key", DRY_RUN));
    return delete(
        context,
        parameters,
        DeleteKeysRequest.newBuilder()
            .setNamespace(namespace)
            .setPrefix(ByteString.copyFromUtf8(parameters.text(PREFIX, ""))));
  }

  private CompletableFuture<HttpResponse> delete(
      ServiceRequestContext context, Parameters parameters, DeleteKeysRequest.Builder request) {
    return calls
        .toAny(
            AdminServiceGrpc.getDeleteKeysMethod(),
            request.setDryRun(parameters.flag(DRY_RUN)).build(),
            NamespacesResource.timeout(context),
            ShardCalls.Retry.SAFE)
        .thenApply(
            deleted -> {
              ObjectNode document =
                  Json.object().put(DRY_RUN, request.getDryRun()).put("keys", deleted.getKeys());
              ArrayNode examples = document.putArray("examples");
              deleted.getExamplesList().forEach(key -> examples.add(key.toStringUtf8()));
              return parameters.reply().with(document);
            });
  }

  /** Changes the retention, lateness, event id horizon or key TTL. */
  @Patch("/v1/namespaces/{namespace}")
  public CompletableFuture<HttpResponse> update(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of(DRY_RUN));
    UpdateNamespaceRequest request =
        DefinitionDocument.update(RequestBody.of(body, DefinitionDocument.DURATIONS))
            .setNamespace(namespace)
            .setDryRun(parameters.flag(DRY_RUN))
            .build();
    return changes
        .change(
            AdminServiceGrpc.getUpdateNamespaceMethod(),
            request,
            request.getDryRun(),
            UpdateNamespaceResponse::getNamespace,
            NamespacesResource.timeout(context))
        .thenApply(response -> MetricsResource.stored(parameters, response.getNamespace()));
  }

  /** Deletes a metric with its counts. */
  @Delete("/v1/namespaces/{namespace}/metrics/{metric}")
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
    return changes
        .change(
            AdminServiceGrpc.getDeleteMetricMethod(),
            request,
            request.getDryRun(),
            DeleteMetricResponse::getNamespace,
            NamespacesResource.timeout(context))
        .thenApply(response -> MetricsResource.stored(parameters, response.getNamespace()));
  }

  /** Adds a label to a metric. */
  @Put("/v1/namespaces/{namespace}/metrics/{metric}/labels/{label}")
  public CompletableFuture<HttpResponse> addLabel(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric,
      @Param("label") String label) {
    Parameters parameters = new Parameters(context, List.of());
    return changes
        .change(
            AdminServiceGrpc.getAddLabelMethod(),
            AddLabelRequest.newBuilder()
                .setNamespace(namespace)
                .setMetric(metric)
                .setLabel(label)
                .build(),
            AddLabelResponse::getNamespace,
            NamespacesResource.timeout(context))
        .thenApply(response -> MetricsResource.stored(parameters, response.getNamespace()));
  }
}
