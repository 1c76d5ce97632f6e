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
import org.tallyring.aggregator.answer.QueryWatches;
import org.tallyring.aggregator.collect.DefinitionChanges;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.collect.ShardCalls.Repeat;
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

/** What can be counted in. */
final class NamespacesResource {

  private final ShardCalls calls;
  private final DefinitionChanges changes;
  private final QueryWatches watches;

  NamespacesResource(ShardCalls calls, DefinitionChanges changes, QueryWatches watches) {
    this.calls = calls;
    this.changes = changes;
    this.watches = watches;
  }

  /** All namespaces with their metrics. */
  @Get("/v1/namespaces")
  public CompletableFuture<HttpResponse> list(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of());
    return calls
        .toAny(
            AdminServiceGrpc.getListNamespacesMethod(),
            ListNamespacesRequest.getDefaultInstance(),
            timeout(context),
            Repeat.SAFE)
        .thenApply(
            answer -> {
              ObjectNode document = Json.object();
              ArrayNode namespaces = document.putArray("namespaces");
              answer.getNamespacesList().stream()
                  .filter(each -> RestAuthorizer.callerOf(context).knows(each.getName()))
                  .forEach(each -> DefinitionDocument.write(namespaces.addObject(), each));
              return parameters.reply().with(document);
            });
  }

  /** One namespace, and what it uses of its limits. */
  @Get("/v1/namespaces/{namespace}")
  public CompletableFuture<HttpResponse> describe(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of());
    return calls
        .toAny(
            AdminServiceGrpc.getGetNamespaceMethod(),
            GetNamespaceRequest.newBuilder().setName(namespace).build(),
            timeout(context),
            Repeat.SAFE)
        .thenCompose(answer -> shown(answer.getNamespace(), parameters, context));
  }

  private CompletableFuture<HttpResponse> shown(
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
            Repeat.SAFE)
        .thenApply(
            used -> {
              DefinitionDocument.writeUse(document, namespace, watches.added(name, used));
              return parameters.reply().with(document);
            });
  }

  /** Sets limits of a namespace, or takes them away; those not given stay as they are. */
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
        .thenCompose(answer -> shown(answer.getNamespace(), parameters, context));
  }

  /** Creates a namespace; the same one again changes nothing. */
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
        .thenApply(answer -> parameters.reply().with(document(answer.getNamespace())));
  }

  /** Deletes a namespace and all its counts, at once and for good. */
  @Delete("/v1/namespaces/{namespace}")
  public CompletableFuture<HttpResponse> delete(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of());
    return changes
        .delete(DeleteNamespaceRequest.newBuilder().setName(namespace).build(), timeout(context))
        .thenApply(answer -> parameters.reply().with(Json.object().put("deleted", namespace)));
  }

  private static ObjectNode document(NamespaceDefinition namespace) {
    ObjectNode document = Json.object();
    DefinitionDocument.write(document, namespace);
    return document;
  }

  /** How much time a request has. */
  static Duration timeout(ServiceRequestContext context) {
    return Duration.ofMillis(context.requestTimeoutMillis());
  }
}
