package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Delete;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import com.linecorp.armeria.server.annotation.Post;
import com.linecorp.armeria.server.annotation.Put;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.access.Role;
import org.tallyring.aggregator.collect.DefinitionChanges;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.collect.ShardCalls.Retry;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.CreateNamespaceResponse;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceUseRequest;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.SetNamespaceLimitsResponse;

/** The routes that list, create, limit and delete namespaces. */
final class NamespacesResource {

  private final ShardCalls calls;
  private final DefinitionChanges changes;
  private final QueryWatches watches;

  NamespacesResource(ShardCalls calls, DefinitionChanges changes, QueryWatches watches) {
    this.calls = calls;
    this.changes = changes;
    this.watches = watches;
  }

  /** Lists the namespaces that the caller may see, with their metrics. */
  @Get("/v1/namespaces")
  public CompletableFuture<HttpResponse> list(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of());
    return calls
        .toAny(
            AdminServiceGrpc.getListNamespacesMethod(),
            ListNamespacesRequest.getDefaultInstance(),
            timeout(context),
            Retry.SAFE)
        .thenApply(
            response -> {
              ObjectNode document = Json.object();
              ArrayNode namespaces = document.putArray("namespaces");
              response.getNamespacesList().stream()
                  .filter(each -> RestAuthorizer.callerOf(context).knows(each.getName()))
                  .forEach(each -> DefinitionDocument.write(namespaces.addObject(), each));
              return parameters.reply().with(document);
            });
  }

  /** Returns a namespace with the usage of its limits. */
  @Get("/v1/namespaces/{namespace}")
  public CompletableFuture<HttpResponse> describe(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of());
    return calls
        .toAny(
            AdminServiceGrpc.getGetNamespaceMethod(),
            GetNamespaceRequest.newBuilder().setName(namespace).build(),
            timeout(context),
            Retry.SAFE)
        .thenCompose(response -> respondWithUsage(response.getNamespace(), parameters, context));
  }

  private CompletableFuture<HttpResponse> respondWithUsage(
      NamespaceDefinition namespace, Parameters parameters, ServiceRequestContext context) {
    ObjectNode document = document(namespace);
    if (!namespace.hasLimits()) {
      return CompletableFuture.completedFuture(parameters.reply().with(document));
    }
    String name = namespace.getName();
    return calls
        .toAny(
            AdminServiceGrpc.getGetNamespaceUseMethod(),
            GetNamespaceUseRequest.newBuilder().setNamespace(name).build(),
            timeout(context),
            Retry.SAFE)
        .thenApply(
            used -> {
              DefinitionDocument.writeUsage(document, namespace, watches.added(name, used));
              return parameters.reply().with(document);
            });
  }

  /** Sets or removes limits. Limits that the body omits are unchanged. */
  @Put("/v1/namespaces/{namespace}/limits")
  public CompletableFuture<HttpResponse> limit(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of());
    RequestBody limits = RequestBody.of(body, DefinitionDocument.LIMITS);
    return changes
        .change(
            AdminServiceGrpc.getSetNamespaceLimitsMethod(),
            SetNamespaceLimitsRequest.newBuilder()
                .setNamespace(namespace)
                .setLimits(DefinitionDocument.limits(limits))
                .addAllRemoved(DefinitionDocument.removedLimits(limits))
                .build(),
            SetNamespaceLimitsResponse::getNamespace,
            timeout(context))
        .thenCompose(response -> respondWithUsage(response.getNamespace(), parameters, context));
  }

  /** Creates a namespace. Repeating the same definition has no effect. */
  @Post("/v1/namespaces")
  public CompletableFuture<HttpResponse> create(
      ServiceRequestContext context, AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of());
    NamespaceDefinition definition =
        DefinitionDocument.namespace(RequestBody.of(body, DefinitionDocument.NAMESPACE));
    RestAuthorizer.require(context, Role.ADMIN, definition.getName());
    return changes
        .change(
            AdminServiceGrpc.getCreateNamespaceMethod(),
            CreateNamespaceRequest.newBuilder().setNamespace(definition).build(),
            CreateNamespaceResponse::getNamespace,
            timeout(context))
        .thenApply(response -> parameters.reply().with(document(response.getNamespace())));
  }

  /** Deletes a namespace and all its counts, immediately and irreversibly. */
  @Delete("/v1/namespaces/{namespace}")
  public CompletableFuture<HttpResponse> delete(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of());
    return changes
        .delete(DeleteNamespaceRequest.newBuilder().setName(namespace).build(), timeout(context))
        .thenApply(response -> parameters.reply().with(Json.object().put("deleted", namespace)));
  }

  private static ObjectNode document(NamespaceDefinition namespace) {
    ObjectNode document = Json.object();
    DefinitionDocument.write(document, namespace);
    return document;
  }

  static Duration timeout(ServiceRequestContext context) {
    return Duration.ofMillis(context.requestTimeoutMillis());
  }
}
