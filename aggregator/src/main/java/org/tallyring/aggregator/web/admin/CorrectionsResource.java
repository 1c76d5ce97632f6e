package org.tallyring.aggregator.web.admin;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.util.List;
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
import org.tallyring.proto.v1.AddLabelResponse;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteKeysResponse;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.DeleteMetricResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.proto.v1.UpdateNamespaceResponse;

/** The routes that delete keys and metrics, add labels and update a namespace. */
record CorrectionsResource(ForwardedAdminService admin) {

  private static final String DRY_RUN = "dry_run";
  private static final String PREFIX = "prefix";
  private static final String METRIC = "metric";

  void addTo(Routes routes) {
    routes.add(
        "DELETE /v1/namespaces/{namespace}/keys/{key}",
        AdminServiceGrpc.getDeleteKeysMethod(),
        Routes.blocking(this::deleteKey));
    routes.add(
        "DELETE /v1/namespaces/{namespace}/keys",
        AdminServiceGrpc.getDeleteKeysMethod(),
        Routes.blocking(this::deleteKeys));
    routes.add(
        "PATCH /v1/namespaces/{namespace}",
        AdminServiceGrpc.getUpdateNamespaceMethod(),
        Routes.blocking(this::update));
    routes.add(
        "DELETE /v1/namespaces/{namespace}/metrics/{metric}",
        AdminServiceGrpc.getDeleteMetricMethod(),
        Routes.blocking(this::deleteMetric));
    routes.add(
        "PUT /v1/namespaces/{namespace}/metrics/{metric}/labels/{label}",
        AdminServiceGrpc.getAddLabelMethod(),
        Routes.blocking(this::addLabel));
  }

  /** Deletes one key. */
  private RestResponse deleteKey(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of(METRIC, DRY_RUN));
    return delete(
        parameters,
        DeleteKeysRequest.newBuilder().setNamespace(namespace).addKeys(PathKey.of(http)));
  }

  /** Deletes the keys with a prefix, or a key that cannot be in a path. */
  private RestResponse deleteKeys(RestRequest http) {
    String namespace = http.param("namespace");
    if (PathKey.isInQuery(http)) {
      return deleteKey(PathKey.fromQuery(http));
    }
    Parameters parameters = new Parameters(http, List.of(PREFIX, "key", METRIC, DRY_RUN));
    return delete(
        parameters,
        DeleteKeysRequest.newBuilder()
            .setNamespace(namespace)
            .setPrefix(ByteString.copyFromUtf8(parameters.text(PREFIX, ""))));
  }

  private RestResponse delete(Parameters parameters, DeleteKeysRequest.Builder request) {
    DeleteKeysRequest keys = request.setDryRun(parameters.flag(DRY_RUN)).build();
    String metric = parameters.text(METRIC);
    DeleteKeysResponse deleted =
        metric != null
            ? admin.call(
                AdminServiceGrpc.getDeleteMetricKeysMethod(), KeyDeletions.from(metric, keys))
            : admin.call(AdminServiceGrpc.getDeleteKeysMethod(), keys);

    ObjectNode document =
        Json.object().put(DRY_RUN, request.getDryRun()).put("keys", deleted.getKeys());
    ArrayNode examples = document.putArray("examples");
    deleted.getExamplesList().forEach(key -> examples.add(key.toStringUtf8()));
    return parameters.reply().with(document);
  }

  /** Changes the retention, lateness, event id horizon or key TTL. */
  private RestResponse update(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of(DRY_RUN));
    UpdateNamespaceRequest request =
        NamespaceFields.parse(RequestBody.of(http, DefinitionDocument.UPDATE))
            .setNamespace(namespace)
            .setDryRun(parameters.flag(DRY_RUN))
            .build();
    UpdateNamespaceResponse response =
        admin.call(AdminServiceGrpc.getUpdateNamespaceMethod(), request);
    String ignored = AttributeRules.ignored(request, response.getNamespace());
    if (ignored != null) {
      throw Errors.of(Code.FAILED_PRECONDITION, ErrorReason.ERROR_REASON_UPGRADE_REQUIRED, ignored);
    }
    return MetricsResource.stored(parameters, response.getNamespace());
  }

  /** Deletes a metric with its counts. */
  private RestResponse deleteMetric(RestRequest http) {
    String namespace = http.param("namespace");
    String metric = http.param("metric");
    Parameters parameters = new Parameters(http, List.of(DRY_RUN));
    DeleteMetricRequest request =
        DeleteMetricRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metric)
            .setDryRun(parameters.flag(DRY_RUN))
            .build();
    DeleteMetricResponse response = admin.call(AdminServiceGrpc.getDeleteMetricMethod(), request);
    return MetricsResource.stored(parameters, response.getNamespace());
  }

  /** Adds a label to a metric. */
  private RestResponse addLabel(RestRequest http) {
    String namespace = http.param("namespace");
    String metric = http.param("metric");
    String label = http.param("label");
    Parameters parameters = new Parameters(http, List.of());
    AddLabelResponse response =
        admin.call(
            AdminServiceGrpc.getAddLabelMethod(),
            AddLabelRequest.newBuilder()
                .setNamespace(namespace)
                .setMetric(metric)
                .setLabel(label)
                .build());
    return MetricsResource.stored(parameters, response.getNamespace());
  }
}
