package org.tallyring.aggregator.web.admin;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.CreateSnapshotResponse;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.ListSnapshotsRequest;
import org.tallyring.proto.v1.ListSnapshotsResponse;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.RestoreSnapshotResponse;
import org.tallyring.proto.v1.SnapshotInfo;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.authorization.Role;
import org.tallyring.rpc.authorization.SnapshotAccess;
import org.tallyring.rpc.call.MethodPolicy.Lifetime;

/** The routes for named snapshots. Create and restore have no timeout, and respond when done. */
record SnapshotsResource(ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/snapshots",
        AdminServiceGrpc.getListSnapshotsMethod(),
        Routes.blocking(this::list));
    // The handler checks the role, because the body names the namespace.
    routes.add(
        "POST /v1/snapshots",
        Routes.needing(RequiredPermission.AUTHENTICATED).lasting(Lifetime.LONG),
        Routes.blocking(this::create));
    routes.add(
        "POST /v1/snapshots/{snapshot}/restore",
        AdminServiceGrpc.getRestoreSnapshotMethod(),
        Routes.blocking(this::restore));
    routes.add(
        "DELETE /v1/snapshots/{snapshot}",
        AdminServiceGrpc.getDeleteSnapshotMethod(),
        Routes.blocking(this::delete));
  }

  /**
   * Lists the snapshots that the caller may see. An incomplete one is in progress or was
   * interrupted.
   */
  private RestResponse list(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    ListSnapshotsResponse response =
        admin.call(
            AdminServiceGrpc.getListSnapshotsMethod(), ListSnapshotsRequest.getDefaultInstance());
    ObjectNode document = Json.object();
    ArrayNode snapshots = document.putArray("snapshots");
    SnapshotAccess.visibleTo(http.caller(), response.getSnapshotsList())
        .forEach(each -> write(snapshots.addObject(), each));
    return parameters.reply().with(document);
  }

  /** Takes a snapshot of a namespace without stopping writes. */
  private RestResponse create(RestRequest http) {
    Parameters parameters = new Parameters(http, List.of());
    RequestBody body = RequestBody.of(http, List.of("name", "namespace"));
    String given = body.text("namespace");
    String namespace = given == null ? Namespaces.DEFAULT : given;
    http.require(Role.ADMIN, namespace);
    CreateSnapshotResponse last =
        admin.callForLast(
            AdminServiceGrpc.getCreateSnapshotMethod(),
            CreateSnapshotRequest.newBuilder()
                .setName(body.required("name"))
                .setNamespace(namespace)
                .build());
    ObjectNode document = Json.object();
    write(document, last.getSnapshot());
    return parameters.reply().with(document);
  }

  /** Restores a snapshot into a namespace, atomically. */
  private RestResponse restore(RestRequest http) {
    String name = http.param("snapshot");
    Parameters parameters = new Parameters(http, List.of());
    RequestBody body = RequestBody.of(http, List.of("namespace"));
    String into = body.text("namespace");
    RestoreSnapshotResponse last =
        admin.callForLast(
            AdminServiceGrpc.getRestoreSnapshotMethod(),
            RestoreSnapshotRequest.newBuilder()
                .setName(name)
                .setNamespace(into == null ? "" : into)
                .build());
    return parameters
        .reply()
        .with(
            Json.object()
                .put("namespace", last.getNamespace())
                .put("snapshot", name)
                .put("keys", last.getKeys()));
  }

  /** Deletes a snapshot; namespaces restored from it stay. */
  private RestResponse delete(RestRequest http) {
    String name = http.param("snapshot");
    Parameters parameters = new Parameters(http, List.of());
    admin.call(
        AdminServiceGrpc.getDeleteSnapshotMethod(),
        DeleteSnapshotRequest.newBuilder()
            .setName(SnapshotAccess.deletableBy(http.caller(), name))
            .build());
    return parameters.reply().with(Json.object().put("deleted", name));
  }

  private static void write(ObjectNode document, SnapshotInfo snapshot) {
    document
        .put("name", snapshot.getName())
        .put("namespace", snapshot.getNamespace())
        .put("created", EventText.time(snapshot.getCreatedAtMillis()))
        .put("ranges", snapshot.getRanges())
        .put("keys", snapshot.getKeys())
        .put("bytes", snapshot.getBytes())
        .put("complete", snapshot.getComplete());
  }
}
