package org.tallyring.aggregator.web.admin;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.CreateNamespaceResponse;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.GetNamespaceUseRequest;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.ListNamespacesResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.SetNamespaceLimitsResponse;
import org.tallyring.rpc.authorization.Caller;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;

/** The routes that list, create, limit and delete namespaces. */
record NamespacesResource(ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/namespaces",
        AdminServiceGrpc.getListNamespacesMethod(),
        Routes.blocking(this::list));
    routes.add(
        "GET /v1/namespaces/{namespace}",
        AdminServiceGrpc.getGetNamespaceMethod(),
        Routes.blocking(this::describe));
    routes.add(
        "PUT /v1/namespaces/{namespace}/limits",
        AdminServiceGrpc.getSetNamespaceLimitsMethod(),
        Routes.blocking(this::limit));
    // The handler checks the role, because the body names the namespace.
    routes.add(
        "POST /v1/namespaces",
        Routes.needing(RequiredPermission.AUTHENTICATED),
        Routes.blocking(this::create));
    routes.add(
        "DELETE /v1/namespaces/{namespace}",
        AdminServiceGrpc.getDeleteNamespaceMethod(),
        Routes.blocking(this::delete));
  }

  /** Lists the namespaces that the caller may see, with their metrics. */
  private RestResponse list(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of("names", "names_only"));
    Caller caller = http.caller();
    List<String> granted = caller.grants().stream().map(Grant::namespace).toList();
    ListNamespacesRequest.Builder request = ListNamespacesRequest.newBuilder().setCursor(0);
    request.addAllNames(parameters.names("names")).setNamesOnly(parameters.flag("names_only"));
    if (request.getNamesCount() == 0 && !caller.knows(Grant.EVERYWHERE)) {
      request.addAllNames(granted);
    }
    SortedMap<String, ObjectNode> found = new TreeMap<>();
    do {
      ListNamespacesResponse page =
          admin.call(AdminServiceGrpc.getListNamespacesMethod(), request.build());
      for (NamespaceDefinition each : page.getNamespacesList()) {
        if (caller.knows(each.getName())) {
          found.put(
              each.getName(),
              request.getNamesOnly()
                  ? Json.object().put("name", each.getName())
                  : DefinitionDocument.of(each));
        }
      }
      request.setCursor(page.getNextCursor());
    } while (request.getCursor() != 0);
    ObjectNode document = Json.object();
    document.putArray("namespaces").addAll(found.values());
    return parameters.reply().with(document);
  }

  /** Returns a namespace with the usage of its limits. */
  private RestResponse describe(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    GetNamespaceResponse response =
        admin.call(
            AdminServiceGrpc.getGetNamespaceMethod(),
            GetNamespaceRequest.newBuilder().setName(namespace).build());
    return respondWithUsage(response.getNamespace(), parameters);
  }

  private RestResponse respondWithUsage(NamespaceDefinition namespace, Parameters parameters) {
    ObjectNode document = DefinitionDocument.of(namespace);
    if (namespace.hasLimits()) {
      GetNamespaceUseResponse used =
          admin.call(
              AdminServiceGrpc.getGetNamespaceUseMethod(),
              GetNamespaceUseRequest.newBuilder().setNamespace(namespace.getName()).build());
      DefinitionDocument.writeUsage(document, namespace, used);
    }
    return parameters.reply().with(document);
  }

  /** Sets or removes limits. Limits that the body omits are unchanged. */
  private RestResponse limit(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    RequestBody limits = RequestBody.of(http, DefinitionDocument.LIMITS);
    SetNamespaceLimitsResponse response =
        admin.call(
            AdminServiceGrpc.getSetNamespaceLimitsMethod(),
            SetNamespaceLimitsRequest.newBuilder()
                .setNamespace(namespace)
                .setLimits(DefinitionDocument.limits(limits))
                .addAllRemoved(DefinitionDocument.removedLimits(limits))
                .build());
    return respondWithUsage(response.getNamespace(), parameters);
  }

  /** Creates a namespace. Repeating the same definition has no effect. */
  private RestResponse create(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    NamespaceDefinition definition =
        DefinitionDocument.namespace(RequestBody.of(http, DefinitionDocument.NAMESPACE));
    http.require(Role.ADMIN, definition.getName());
    CreateNamespaceResponse response =
        admin.call(
            AdminServiceGrpc.getCreateNamespaceMethod(),
            CreateNamespaceRequest.newBuilder().setNamespace(definition).build());
    return parameters.reply().with(DefinitionDocument.of(response.getNamespace()));
  }

  /** Deletes a namespace and all its counts, immediately and irreversibly. */
  private RestResponse delete(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    admin.call(
        AdminServiceGrpc.getDeleteNamespaceMethod(),
        DeleteNamespaceRequest.newBuilder().setName(namespace).build());
    return parameters.reply().with(Json.object().put("deleted", namespace));
  }
}
