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
import org.tallyring.proto.namespace.MetricErrors;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateMetricResponse;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.MetricStats;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.SwapMetricResponse;

/** The routes for a namespace's metrics: their definitions and statistics. */
record MetricsResource(ForwardedAdminService admin) {

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/namespaces/{namespace}/metrics",
        AdminServiceGrpc.getGetMetricStatsMethod(),
        Routes.blocking(this::list));
    routes.add(
        "GET /v1/namespaces/{namespace}/metrics/{metric}",
        AdminServiceGrpc.getGetMetricStatsMethod(),
        Routes.blocking(this::describe));
    routes.add(
        "POST /v1/namespaces/{namespace}/metrics",
        AdminServiceGrpc.getCreateMetricMethod(),
        Routes.blocking(this::create));
    routes.add(
        "PUT /v1/namespaces/{namespace}/metrics/{metric}",
        AdminServiceGrpc.getSwapMetricMethod(),
        Routes.blocking(this::swap));
  }

  private RestResponse list(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    GetMetricStatsResponse stats = stats(namespace);
    ObjectNode document = Json.object();
    ArrayNode metrics = document.putArray("metrics");
    stats.getMetricsList().forEach(metric -> write(metrics.addObject(), metric));
    return parameters.reply().with(withRanges(document, stats));
  }

  private RestResponse describe(RestRequest http) {
    String namespace = http.param("namespace");
    String metric = http.param("metric");
    Parameters parameters = new Parameters(http, List.of());
    GetMetricStatsResponse stats = stats(namespace);
    for (MetricStats each : stats.getMetricsList()) {
      if (each.getMetric().getName().equals(metric)) {
        ObjectNode document = Json.object();
        write(document, each);
        return parameters.reply().with(withRanges(document, stats));
      }
    }
    throw MetricErrors.notFound(
        metric, stats.getMetricsList().stream().map(MetricStats::getMetric));
  }

  /** Adds a metric. An existing one is not changed. */
  private RestResponse create(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of());
    CreateMetricRequest request =
        CreateMetricRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(DefinitionDocument.metric(RequestBody.of(http, DefinitionDocument.METRIC)))
            .build();
    CreateMetricResponse response = admin.call(AdminServiceGrpc.getCreateMetricMethod(), request);
    return stored(parameters, response.getNamespace());
  }

  /** Swaps a metric's strategy online. */
  private RestResponse swap(RestRequest http) {
    String namespace = http.param("namespace");
    String metric = http.param("metric");
    Parameters parameters = new Parameters(http, List.of("discard_counts"));
    SwapMetricRequest request =
        SwapMetricRequest.newBuilder()
            .setDiscardCounts(parameters.flag("discard_counts"))
            .setNamespace(namespace)
            .setMetric(
                MetricFields.parseSwap(metric, RequestBody.of(http, DefinitionDocument.STRATEGY)))
            .build();
    SwapMetricResponse response = admin.call(AdminServiceGrpc.getSwapMetricMethod(), request);
    return stored(parameters, response.getNamespace());
  }

  static RestResponse stored(Parameters parameters, NamespaceDefinition namespace) {
    return parameters.reply().with(DefinitionDocument.of(namespace));
  }

  private GetMetricStatsResponse stats(String namespace) {
    return admin.call(
        AdminServiceGrpc.getGetMetricStatsMethod(),
        GetMetricStatsRequest.newBuilder().setNamespace(namespace).build());
  }

  private static void write(ObjectNode document, MetricStats stats) {
    DefinitionDocument.write(document, stats.getMetric());
    document
        .put("hits", stats.getHits())
        .put("keys", stats.getKeys())
        .put("entries", stats.getEntries())
        .put("pruned", stats.getPruned())
        .put("bytes", stats.getBytes())
        .put("disk_bytes", stats.getDiskBytes());
  }

  private static ObjectNode withRanges(ObjectNode document, GetMetricStatsResponse stats) {
    return document
        .put("ranges_total", stats.getRangesTotal())
        .put("ranges_included", stats.getRangesIncluded());
  }
}
