package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Delete;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import com.linecorp.armeria.server.annotation.Post;
import com.linecorp.armeria.server.annotation.Put;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.tallyring.access.Caller;
import org.tallyring.access.Grant;
import org.tallyring.access.RequiredPermission.Scope;
import org.tallyring.access.Role;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.Permission;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestAuthorizer;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceUseRequest;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;

/** The routes that list, create, limit and delete namespaces. */
record NamespacesResource(ForwardedAdminService admin) {

  /** Lists the namespaces that the caller may see, with their metrics. */
  @Get("/v1/namespaces")
  @PermissionOf("AdminService/ListNamespaces")
  public CompletableFuture<HttpResponse> list(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of("names", "names_only"));
    Caller caller = RestAuthorizer.callerOf(context);
    List<String> granted = caller.grants().stream().map(Grant::namespace).toList();
    ListNamespacesRequest.Builder request = ListNamespacesRequest.newBuilder().setCursor(0);
    request.addAllNames(parameters.names("names")).setNamesOnly(parameters.flag("names_only"));
    if (request.getNamesCount() == 0 && !caller.knows(Grant.EVERYWHERE)) {
      request.addAllNames(granted);
    }
    SortedMap<String, ObjectNode> found = new TreeMap<>();
    return readPages(request, caller, found)
        .thenApply(done -> {
          ObjectNode document = Json.object();
          document.putArray("namespaces").addAll(found.values());
          return parameters.reply().with(document);
        });
  }

  private CompletableFuture<Void> readPages(
      ListNamespacesRequest.Builder request, Caller caller, Map<String, ObjectNode> found) {
    return admin
        .call(AdminServiceGrpc.getListNamespacesMethod(), request.build())
        .thenCompose(page -> {
          page.getNamespacesList().stream()
              .filter(each -> caller.knows(each.getName()))
              .forEach(each ->
                  found.put(
                      each.getName(),
                      request.getNamesOnly()
                          ? Json.object().put("name", each.getName())
                          : DefinitionDocument.of(each)));
          return page.getNextCursor() == 0
              ? CompletableFuture.completedFuture(null)
              : readPages(request.setCursor(page.getNextCursor()), caller, found);
        });
  }

  /** Returns a namespace with the usage of its limits. */
  @Get("/v1/namespaces/{namespace}")
  @PermissionOf("AdminService/GetNamespace")
  public CompletableFuture<HttpResponse> describe(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(
            AdminServiceGrpc.getGetNamespaceMethod(),
            GetNamespaceRequest.newBuilder().setName(namespace).build())
        .thenCompose(response -> respondWithUsage(response.getNamespace(), parameters));
  }

  private CompletableFuture<HttpResponse> respondWithUsage(
      NamespaceDefinition namespace, Parameters parameters) {
    ObjectNode document = DefinitionDocument.of(namespace);
    if (!namespace.hasLimits()) {
      return CompletableFuture.completedFuture(parameters.reply().with(document));
    }
    String name = namespace.getName();
    return admin
        .call(
            AdminServiceGrpc.getGetNamespaceUseMethod(),
            GetNamespaceUseRequest.newBuilder().setNamespace(name).build())
        .thenApply(used -> {
          DefinitionDocument.writeUsage(document, namespace, used);
          return parameters.reply().with(document);
        });
  }

  /** Sets or removes limits. Limits that the body omits are unchanged. */
  @Put("/v1/namespaces/{namespace}/limits")
  @PermissionOf("AdminService/SetNamespaceLimits")
  public CompletableFuture<HttpResponse> limit(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of());
    RequestBody limits = RequestBody.of(body, DefinitionDocument.LIMITS);
    return admin
        .call(
            AdminServiceGrpc.getSetNamespaceLimitsMethod(),
            SetNamespaceLimitsRequest.newBuilder()
                .setNamespace(namespace)
                .setLimits(DefinitionDocument.limits(limits))
                .addAllRemoved(DefinitionDocument.removedLimits(limits))
                .build())
        .thenCompose(response -> respondWithUsage(response.getNamespace(), parameters));
  }

  /** Creates a namespace. Repeating the same definition has no effect. */
  @Post("/v1/namespaces")
  @Permission(Scope.AUTHENTICATED) // The role is checked below: the body names the namespace.
  public CompletableFuture<HttpResponse> create(
      ServiceRequestContext context, AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of());
    NamespaceDefinition definition =
        DefinitionDocument.namespace(RequestBody.of(body, DefinitionDocument.NAMESPACE));
    RestAuthorizer.require(context, Role.ADMIN, definition.getName());
    return admin
        .call(
            AdminServiceGrpc.getCreateNamespaceMethod(),
            CreateNamespaceRequest.newBuilder().setNamespace(definition).build())
        .thenApply(
            response -> parameters.reply().with(DefinitionDocument.of(response.getNamespace())));
  }

  /** Deletes a namespace and all its counts, immediately and irreversibly. */
  @Delete("/v1/namespaces/{namespace}")
  @PermissionOf("AdminService/DeleteNamespace")
  public CompletableFuture<HttpResponse> delete(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(
            AdminServiceGrpc.getDeleteNamespaceMethod(),
            DeleteNamespaceRequest.newBuilder().setName(namespace).build())
        .thenApply(response -> parameters.reply().with(Json.object().put("deleted", namespace)));
  }
}
