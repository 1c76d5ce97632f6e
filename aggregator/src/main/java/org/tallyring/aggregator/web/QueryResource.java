package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Strings;
import com.google.common.collect.ImmutableList;
import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.RoutingContext;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import com.linecorp.armeria.server.annotation.Post;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.tallyring.aggregator.grpc.MaxAge;
import org.tallyring.aggregator.query.CollectedResponses;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PathKey;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.StreamedRequests;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.text.CompleteRanking;
import org.tallyring.query.text.QueryForm;

/**
 * The REST routes for queries. Each maps to a {@link QueryForm}.
 *
 * <p>A key is the last segment of the path or the parameter {@code key}. Not every key can be a
 * segment: servers and clients treat {@code .} and {@code ..} as directories.
 */
final class QueryResource {

  private static final String METRIC = "/v1/namespaces/{namespace}/metrics/{metric}";
  private static final String KEYED =
      "regex:^/v1/namespaces/(?<namespace>[^/]+)/metrics/(?<metric>[^/]+)";
  private static final String FORMAT = "format";

  private static final String SPREADSHEET = "spreadsheet";

  private final Queries queries;
  private final RenderedResults rendered;

  /** Keyed by the path and the query of a GET request. */
  private final CollectedResponses<String, Function<RequestHeaders, HttpResponse>> collected;

  QueryResource(Queries queries, RenderedResults rendered) {
    this.queries = queries;
    this.rendered = rendered;
    collected = new CollectedResponses<>(queries);
  }

  /** Whether a request will get a response that was kept. */
  boolean isRepeated(HttpRequest request) {
    return request.method() == HttpMethod.GET && collected.has(request.path());
  }

  /** Serves a repeated request before its parameters are parsed. */
  HttpResponse reuseOrServe(HttpService routes, ServiceRequestContext context, HttpRequest request)
      throws Exception {
    Function<RequestHeaders, HttpResponse> kept =
        request.method() == HttpMethod.GET ? collected.find(request.path(), MaxAge.header()) : null;
    return kept == null ? routes.serve(context, request) : kept.apply(request.headers());
  }

  /** Whether a response must be streamed, as a download must. */
  static boolean mayStream(RoutingContext routing) {
    return Strings.nullToEmpty(routing.query()).contains(FORMAT)
        || StreamedRequests.mayBeReset(routing);
  }

  /** Any query, as a JSON object of parameters. */
  @Post("/v1/namespaces/{namespace}/query")
  @PermissionOf("QueryService/Query")
  public CompletableFuture<HttpResponse> query(
      ServiceRequestContext context,
      AggregatedHttpRequest http,
      @Param("namespace") String namespace) {
    Parameters parameters = new Parameters(context, List.of(FORMAT, SPREADSHEET, "numbers"));
    RequestBody body = RequestBody.of(http, QueryForm.QUERY.parameters());
    Map<String, List<String>> values = new HashMap<>();
    for (String name : QueryForm.QUERY.parameters()) {
      JsonNode value = body.value(name);
      if (value != null) {
        values.put(name, strings(name, value));
      }
    }
    return respond(
        context,
        parameters,
        values,
        QueryForm.QUERY.parse(values, ByteString.EMPTY).setNamespace(namespace));
  }

  private static List<String> strings(String name, JsonNode value) {
    boolean repeatable = QueryForm.REPEATABLE.contains(name);
    List<JsonNode> elements =
        value.isArray() && repeatable ? ImmutableList.copyOf(value) : List.of(value);
    // An empty list of keys would select all keys.
    if (elements.stream()
            .anyMatch(
                element -> !element.isValueNode() || element.isNull() || element.asText().isEmpty())
        || (elements.isEmpty() && (name.equals("key") || name.equals("ranks_of")))) {
      throw Parameters.bad(
          name,
          value
              + " (expected: a string, a number or a boolean"
              + (repeatable ? ", or an array of strings)" : ")"));
    }
    return elements.stream().map(JsonNode::asText).toList();
  }

  /** The top keys; the namespace and the metric are parameters. */
  @Get("/top-k")
  @PermissionOf("TopKService/GetTopK")
  public CompletableFuture<HttpResponse> topK(ServiceRequestContext context) {
    Parameters parameters = parameters(context, QueryForm.TOP, List.of("namespace", "metric"));
    return respond(
        context,
        parameters,
        parameters.all(),
        QueryForm.TOP
            .parse(parameters.all(), ByteString.EMPTY)
            .setNamespace(parameters.text("namespace", "")));
  }

  /** The top keys or label values. */
  @Get(METRIC + "/top-k")
  @PermissionOf("TopKService/GetTopK")
  public CompletableFuture<HttpResponse> topKOfMetric(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return run(context, QueryForm.TOP, namespace, metric, List.of());
  }

  /** The sum over keys. */
  @Get(METRIC + "/total")
  @PermissionOf("TopKService/GetTopK")
  public CompletableFuture<HttpResponse> total(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return run(context, QueryForm.TOTAL, namespace, metric, List.of());
  }

  /** A page of the whole ranking. */
  @Get(METRIC + "/ranking")
  @PermissionOf("TopKService/ListRanking")
  public CompletableFuture<HttpResponse> ranking(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return run(context, QueryForm.RANKING, namespace, metric, List.of());
  }

  /** The keys that grow most. */
  @Get(METRIC + "/trending")
  @PermissionOf("TopKService/GetTrending")
  public CompletableFuture<HttpResponse> trending(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return run(context, QueryForm.TRENDING, namespace, metric, List.of());
  }

  /** The unusual hours or days of a key or of the total. */
  @Get(METRIC + "/anomalies")
  @PermissionOf("QueryService/Query")
  public CompletableFuture<HttpResponse> anomalies(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return run(context, QueryForm.ANOMALIES, namespace, metric, List.of());
  }

  /** Keys by their first and later active steps. */
  @Get(METRIC + "/cohorts")
  @PermissionOf("QueryService/Query")
  public CompletableFuture<HttpResponse> cohorts(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return run(context, QueryForm.COHORTS, namespace, metric, List.of());
  }

  /** The count of a key. */
  @Get(KEYED + "/counts/[^/]+$")
  @PermissionOf("CounterService/GetCounts")
  public CompletableFuture<HttpResponse> count(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return keyed(context, QueryForm.COUNT, namespace, metric);
  }

  /** The count of the key in the parameter {@code key}. */
  @Get(KEYED + "/counts$")
  @PermissionOf("CounterService/GetCounts")
  public CompletableFuture<HttpResponse> countOfParameter(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return keyed(PathKey.fromQuery(context), QueryForm.COUNT, namespace, metric);
  }

  /** The rank of a key. */
  @Get(KEYED + "/ranks/[^/]+$")
  @PermissionOf("TopKService/GetRank")
  public CompletableFuture<HttpResponse> rank(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return keyed(context, QueryForm.RANK, namespace, metric);
  }

  /** The rank of each key in the parameter {@code key}, or of the label value in {@code value}. */
  @Get(KEYED + "/ranks$")
  @PermissionOf("TopKService/GetRank")
  public CompletableFuture<HttpResponse> rankOfParameter(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return PathKey.isRepeated(context) || !PathKey.isInQuery(context)
        ? run(context, QueryForm.RANK, namespace, metric, List.of("key"))
        : keyed(PathKey.fromQuery(context), QueryForm.RANK, namespace, metric);
  }

  /** The series of a key. */
  @Get(KEYED + "/series/[^/]+$")
  @PermissionOf("CounterService/GetSeries")
  public CompletableFuture<HttpResponse> series(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return keyed(context, QueryForm.SERIES, namespace, metric);
  }

  /** The series of the parameter {@code key}, or of the total without it. */
  @Get(KEYED + "/series$")
  @PermissionOf("CounterService/GetSeries")
  public CompletableFuture<HttpResponse> seriesOfParameter(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    return PathKey.isInQuery(context)
        ? keyed(PathKey.fromQuery(context), QueryForm.SERIES, namespace, metric)
        : run(context, QueryForm.SERIES, namespace, metric, List.of("key"));
  }

  /** The keys that were active in several metrics in order. */
  @Get("/v1/namespaces/{namespace}/funnel")
  @PermissionOf("QueryService/Query")
  public CompletableFuture<HttpResponse> funnel(
      ServiceRequestContext context, @Param("namespace") String namespace) {
    return run(context, QueryForm.FUNNEL, namespace, "", List.of());
  }

  private CompletableFuture<HttpResponse> run(
      ServiceRequestContext context,
      QueryForm form,
      String namespace,
      String metric,
      List<String> extraParameters) {
    Parameters parameters = parameters(context, form, extraParameters);
    return respond(
        context,
        parameters,
        parameters.all(),
        form.parse(parameters.all(), ByteString.EMPTY).setNamespace(namespace).setMetric(metric));
  }

  private CompletableFuture<HttpResponse> keyed(
      ServiceRequestContext context, QueryForm form, String namespace, String metric) {
    Parameters parameters = parameters(context, form, List.of());
    return respond(
        context,
        parameters,
        parameters.all(),
        form.parse(parameters.all(), PathKey.of(context))
            .setNamespace(namespace)
            .setMetric(metric));
  }

  private static Parameters parameters(
      ServiceRequestContext context, QueryForm form, List<String> extraParameters) {
    return new Parameters(
        context,
        ImmutableList.<String>builder()
            .addAll(extraParameters)
            .addAll(form.parameters())
            .add(FORMAT, SPREADSHEET)
            .build());
  }

  private CompletableFuture<HttpResponse> respond(
      ServiceRequestContext context,
      Parameters parameters,
      Map<String, List<String>> queryParameters,
      QueryRequest.Builder query) {
    String format = parameters.text(FORMAT, "json");
    boolean csv = format.equals("csv");
    if (!csv && !format.equals("json")) {
      throw Parameters.bad(FORMAT, format + " (expected: json or csv)");
    }
    boolean complete = CompleteRanking.isRequested(queryParameters);
    boolean spreadsheet = parameters.flag(SPREADSHEET);
    if (!csv && (complete || spreadsheet)) {
      throw Parameters.bad(
          FORMAT, format + " (expected: csv, with page_size=all or spreadsheet=true)");
    }
    // CSV has no field to report missing ranges.
    QueryRequest request = query.setRequireComplete(csv || query.getRequireComplete()).build();
    CsvResponse table = new CsvResponse(request, spreadsheet);
    RequestHeaders headers = context.request().headers();
    Function<QueryResponse, Function<RequestHeaders, HttpResponse>> json =
        result -> rendered.response(request, result, parameters.reply());
    if (complete) {
      return whileAwaited(
          context, table.stream(context, queries, new CompleteRanking(request, queryParameters)));
    }
    if (csv) {
      return whileAwaited(context, queries.run(request, table::of));
    }
    return whileAwaited(
            context,
            context.method() == HttpMethod.GET
                ? collected.run(
                    headers.path(), request, RestServices.TIMEOUT, MaxAge.header(), json)
                : queries.run(request, json))
        .thenApply(response -> response.apply(headers));
  }

  /** Cancels a query when its client leaves. */
  private static <R> CompletableFuture<R> whileAwaited(
      ServiceRequestContext context, CompletableFuture<R> query) {
    if (!query.isDone()) {
      var _ = context.log().whenComplete().thenRun(() -> query.cancel(false));
    }
    return query;
  }
}
