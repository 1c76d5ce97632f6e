package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.tallyring.access.Caller;
import org.tallyring.access.Grant;
import org.tallyring.access.RequiredPermission;
import org.tallyring.access.Role;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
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

  void addTo(Routes routes) {
    routes.add("GET /v1/namespaces", AdminServiceGrpc.getListNamespacesMethod(), this::list);
    routes.add(
        "GET /v1/namespaces/{namespace}", AdminServiceGrpc.getGetNamespaceMethod(), this::describe);
    routes.add(
        "PUT /v1/namespaces/{namespace}/limits",
        AdminServiceGrpc.getSetNamespaceLimitsMethod(),
        this::limit);
    // The handler checks the role, because the body names the namespace.
    routes.add(
        "POST /v1/namespaces", Routes.needing(RequiredPermission.AUTHENTICATED), this::create);
    routes.add(
        "DELETE /v1/namespaces/{namespace}",
        AdminServiceGrpc.getDeleteNamespaceMethod(),
        this::delete);
  }

  /** Lists the namespaces that the caller may see, with their metrics. */
  private CompletableFuture<RestResponse> list(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of("names", "names_only"));
    Caller caller = http.caller();
    List<String> granted = caller.grants().stream().map(Grant::namespace).toList();
    ListNamespacesRequest.Builder request = ListNamespacesRequest.newBuilder().setCursor(0);
    request.addAllNames(parameters.names("names")).setNamesOnly(parameters.flag("names_only"));
    if (request.getNamesCount() == 0 && !caller.knows(Grant.EVERYWHERE)) {
      request.addAllNames(granted);
    }
    SortedMap<String, ObjectNode> found = new TreeMap<>();
    return readPages(http, request, found)
        .thenApply(done -> {
          ObjectNode document = Json.object();
          document.putArray("namespaces").addAll(found.values());
          return parameters.reply().with(document);
        });
  }

  private CompletableFuture<Void> readPages(
      RestRequest http, ListNamespacesRequest.Builder request, Map<String, ObjectNode> found) {
    return admin
        .call(http.call(), AdminServiceGrpc.getListNamespacesMethod(), request.build())
        .thenCompose(page -> {
          page.getNamespacesList().stream()
              .filter(each -> http.caller().knows(each.getName()))
              .forEach(each ->
                  found.put(
                      each.getName(),
                      request.getNamesOnly()
                          ? Json.object().put("name", each.getName())
                          : DefinitionDocument.of(each)));
          return page.getNextCursor() == 0
              ? CompletableFuture.completedFuture(null)
              : readPages(http, request.setCursor(page.getNextCursor()), found);
        });
  }

  /** Returns a namespace with the usage of its limits. */
  private CompletableFuture<RestResponse> describe(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    return admin
        .call(
            http.call(),
            AdminServiceGrpc.getGetNamespaceMethod(),
            GetNamespaceRequest.newBuilder().setName(namespace).build())
        .thenCompose(response -> respondWithUsage(http, response.getNamespace(), parameters));
  }

  private CompletableFuture<RestResponse> respondWithUsage(
      RestRequest http, NamespaceDefinition namespace, Parameters parameters) {
    ObjectNode document = DefinitionDocument.of(namespace);
    if (!namespace.hasLimits()) {
      return CompletableFuture.completedFuture(parameters.reply().with(document));
    }
    String name = namespace.getName();
    return admin
        .call(
            http.call(),
            AdminServiceGrpc.getGetNamespaceUseMethod(),
            GetNamespaceUseRequest.newBuilder().setNamespace(name).build())
        .thenApply(used -> {
          DefinitionDocument.writeUsage(document, namespace, used);
          return parameters.reply().with(document);
        });
  }

  /** Sets or removes limits. Limits that the body omits are unchanged. */
  private CompletableFuture<RestResponse> limit(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    RequestBody limits = RequestBody.of(http, DefinitionDocument.LIMITS);
    return admin
        .call(
            http.call(),
            AdminServiceGrpc.getSetNamespaceLimitsMethod(),
            SetNamespaceLimitsRequest.newBuilder()
                .setNamespace(namespace)
                .setLimits(DefinitionDocument.limits(limits))
                .addAllRemoved(DefinitionDocument.removedLimits(limits))
                .build())
        .thenCompose(response -> respondWithUsage(http, response.getNamespace(), parameters));
  }

  /** Creates a namespace. Repeating the same definition has no effect. */
  private CompletableFuture<RestResponse> create(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    NamespaceDefinition definition =
        DefinitionDocument.namespace(RequestBody.of(http, DefinitionDocument.NAMESPACE));
    http.require(Role.ADMIN, definition.getName());
    return admin
        .call(
            http.call(),
            AdminServiceGrpc.getCreateNamespaceMethod(),
            CreateNamespaceRequest.newBuilder().setNamespace(definition).build())
        .thenApply(
            response -> parameters.reply().with(DefinitionDocument.of(response.getNamespace())));
  }

  /** Deletes a namespace and all its counts, immediately and irreversibly. */
  private CompletableFuture<RestResponse> delete(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    return admin
        .call(
            http.call(),
            AdminServiceGrpc.getDeleteNamespaceMethod(),
            DeleteNamespaceRequest.newBuilder().setName(namespace).build())
        .thenApply(response -> parameters.reply().with(Json.object().put("deleted", namespace)));
  }
}
