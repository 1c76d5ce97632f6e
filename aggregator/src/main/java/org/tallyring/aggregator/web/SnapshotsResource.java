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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.access.RequiredPermission.Scope;
import org.tallyring.access.Role;
import org.tallyring.access.SnapshotAccess;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.Permission;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestAuthorizer;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CreateSnapshotRequest;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.ListSnapshotsRequest;
import org.tallyring.proto.v1.RestoreSnapshotRequest;
import org.tallyring.proto.v1.SnapshotInfo;

/** The routes for named snapshots. Create and restore have no timeout, and respond when done. */
record SnapshotsResource(ForwardedAdminService admin) {

  /**
   * Lists the snapshots that the caller may see. An incomplete one is in progress or was
   * interrupted.
   */
  @Get("/v1/snapshots")
  @PermissionOf("AdminService/ListSnapshots")
  public CompletableFuture<HttpResponse> list(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(AdminServiceGrpc.getListSnapshotsMethod(), ListSnapshotsRequest.getDefaultInstance())
        .thenApply(response -> {
          ObjectNode document = Json.object();
          ArrayNode snapshots = document.putArray("snapshots");
          SnapshotAccess.visibleTo(RestAuthorizer.callerOf(context), response.getSnapshotsList())
              .forEach(each -> write(snapshots.addObject(), each));
          return parameters.reply().with(document);
        });
  }

  /** Takes a snapshot of a namespace without stopping writes. */
  @Post("/v1/snapshots")
  @Permission(Scope.AUTHENTICATED) // The role is checked below: the body names the namespace.
  public CompletableFuture<HttpResponse> create(
      ServiceRequestContext context, AggregatedHttpRequest request) {
    Parameters parameters = new Parameters(context, List.of());
    RequestBody body = RequestBody.of(request, List.of("name", "namespace"));
    String given = body.text("namespace");
    String namespace = given == null ? Namespaces.DEFAULT : given;
    RestAuthorizer.require(context, Role.ADMIN, namespace);
    context.clearRequestTimeout();
    return admin
        .callForLast(
            AdminServiceGrpc.getCreateSnapshotMethod(),
            CreateSnapshotRequest.newBuilder()
                .setName(body.required("name"))
                .setNamespace(namespace)
                .build())
        .thenApply(last -> {
          ObjectNode document = Json.object();
          write(document, last.getSnapshot());
          return parameters.reply().with(document);
        });
  }

  /** Restores a snapshot into a namespace, atomically. */
  @Post("/v1/snapshots/{snapshot}/restore")
  @PermissionOf("AdminService/RestoreSnapshot")
  public CompletableFuture<HttpResponse> restore(
      ServiceRequestContext context,
      @Param("snapshot") String name,
      AggregatedHttpRequest request) {
    Parameters parameters = new Parameters(context, List.of());
    RequestBody body = RequestBody.of(request, List.of("namespace"));
    context.clearRequestTimeout();
    String into = body.text("namespace");
    return admin
        .callForLast(
            AdminServiceGrpc.getRestoreSnapshotMethod(),
            RestoreSnapshotRequest.newBuilder()
                .setName(name)
                .setNamespace(into == null ? "" : into)
                .build())
        .thenApply(last -> {
          return parameters
              .reply()
              .with(
                  Json.object()
                      .put("namespace", last.getNamespace())
                      .put("snapshot", name)
                      .put("keys", last.getKeys()));
        });
  }

  /** Deletes a snapshot; namespaces restored from it stay. */
  @Delete("/v1/snapshots/{snapshot}")
  @PermissionOf("AdminService/DeleteSnapshot")
  public CompletableFuture<HttpResponse> delete(
      ServiceRequestContext context, @Param("snapshot") String name) {
    Parameters parameters = new Parameters(context, List.of());
    return admin
        .call(
            AdminServiceGrpc.getDeleteSnapshotMethod(),
            DeleteSnapshotRequest.newBuilder()
                .setName(SnapshotAccess.deletableBy(RestAuthorizer.callerOf(context), name))
                .build())
        .thenApply(response -> parameters.reply().with(Json.object().put("deleted", name)));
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
