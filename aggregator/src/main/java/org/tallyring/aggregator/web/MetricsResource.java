package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import com.linecorp.armeria.server.annotation.Post;
import com.linecorp.armeria.server.annotation.Put;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.grpc.ForwardedAdminService;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.proto.namespace.MetricErrors;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.MetricStats;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SwapMetricRequest;

/** The routes for a namespace's metrics: their definitions and statistics. */
record MetricsResource(ForwardedAdminService admin) {

  @Get("/v1/namespaces/{namespace}/metrics")
  @PermissionOf("AdminService/GetMetricStats")
  public CompletableFuture<HttpResponse> list(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of());
    return stats(namespace)
        .thenApply(stats -> {
          ObjectNode document = Json.object();
          ArrayNode metrics = document.putArray("metrics");
          stats.getMetricsList().forEach(metric -> write(metrics.addObject(), metric));
          return parameters.reply().with(withRanges(document, stats));
        });
  }

  @Get("/v1/namespaces/{namespace}/metrics/{metric}")
  @PermissionOf("AdminService/GetMetricStats")
  public CompletableFuture<HttpResponse> describe(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    Parameters parameters = new Parameters(context, List.of());
    return stats(namespace)
        .thenApply(stats -> {
          for (MetricStats each : stats.getMetricsList()) {
            if (each.getMetric().getName().equals(metric)) {
              ObjectNode document = Json.object();
              write(document, each);
              return parameters.reply().with(withRanges(document, stats));
            }
          }
          throw MetricErrors.notFound(
              metric, stats.getMetricsList().stream().map(MetricStats::getMetric));
        });
  }

  /** Adds a metric. An existing one is not changed. */
  @Post("/v1/namespaces/{namespace}/metrics")
  @PermissionOf("AdminService/CreateMetric")
  public CompletableFuture<HttpResponse> create(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of());
    CreateMetricRequest request =
        CreateMetricRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(DefinitionDocument.metric(RequestBody.of(body, DefinitionDocument.METRIC)))
            .build();
    return admin
        .call(AdminServiceGrpc.getCreateMetricMethod(), request)
        .thenApply(response -> stored(parameters, response.getNamespace()));
  }

  /** Swaps a metric's strategy online. */
  @Put("/v1/namespaces/{namespace}/metrics/{metric}")
  @PermissionOf("AdminService/SwapMetric")
  public CompletableFuture<HttpResponse> swap(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric,
      AggregatedHttpRequest body) {
    Parameters parameters = new Parameters(context, List.of("discard_counts"));
    SwapMetricRequest request =
        SwapMetricRequest.newBuilder()
            .setDiscardCounts(parameters.flag("discard_counts"))
            .setNamespace(namespace)
            .setMetric(
                MetricFields.parseSwap(metric, RequestBody.of(body, DefinitionDocument.STRATEGY)))
            .build();
    return admin
        .call(AdminServiceGrpc.getSwapMetricMethod(), request)
        .thenApply(response -> stored(parameters, response.getNamespace()));
  }

  static HttpResponse stored(Parameters parameters, NamespaceDefinition namespace) {
    return parameters.reply().with(DefinitionDocument.of(namespace));
  }

  private CompletableFuture<GetMetricStatsResponse> stats(String namespace) {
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
