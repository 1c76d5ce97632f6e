package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.grpc.MaxAge;
import org.tallyring.aggregator.query.CollectedResponses;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PathKey;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.query.text.CompleteRanking;
import org.tallyring.query.text.QueryForm;
import org.tallyring.rpc.call.Call;

/**
 * The REST routes for queries. Each maps to a {@link QueryForm}.
 *
 * <p>A key is the last segment of the path or the parameter {@code key}. Not every key can be a
 * segment: servers and clients treat {@code .} and {@code ..} as directories.
 */
final class QueryResource {

  private static final String METRIC = "GET /v1/namespaces/{namespace}/metrics/{metric}";
  private static final String FORMAT = "format";

  private static final String SPREADSHEET = "spreadsheet";

  private final Queries queries;
  private final RenderedResults rendered;

  private final CollectedResponses<RestRequest.Target, RestResponse> collected;

  QueryResource(Queries queries, RenderedResults rendered) {
    this.queries = queries;
    this.rendered = rendered;
    collected = new CollectedResponses<>(queries);
  }

  void addTo(Routes routes) {
    routes.add(
        "POST /v1/namespaces/{namespace}/query", QueryServiceGrpc.getQueryMethod(), this::query);
    var top = TopKServiceGrpc.getGetTopKMethod();
    var query = QueryServiceGrpc.getQueryMethod();
    var count = CounterServiceGrpc.getGetCountsMethod();
    var rank = TopKServiceGrpc.getGetRankMethod();
    routes.add("GET /top-k", top, this::topK).keptIn(this::kept);
    routes.add(METRIC + "/top-k", top, http -> run(http, QueryForm.TOP)).keptIn(this::kept);
    routes.add(METRIC + "/total", top, http -> run(http, QueryForm.TOTAL)).keptIn(this::kept);
    routes.add(
        METRIC + "/ranking",
        TopKServiceGrpc.getListRankingMethod(),
        http -> run(http, QueryForm.RANKING));
    routes.add(
        METRIC + "/trending",
        TopKServiceGrpc.getGetTrendingMethod(),
        http -> run(http, QueryForm.TRENDING));
    routes.add(METRIC + "/anomalies", query, http -> run(http, QueryForm.ANOMALIES));
    routes.add(METRIC + "/cohorts", query, http -> run(http, QueryForm.COHORTS));
    routes.add(METRIC + "/counts/{key}", count, http -> keyed(http, QueryForm.COUNT));
    routes.add(METRIC + "/counts", count, this::countOfParameter);
    routes.add(METRIC + "/ranks/{key}", rank, http -> keyed(http, QueryForm.RANK));
    routes.add(METRIC + "/ranks", rank, this::rankOfParameter);
    routes.add(METRIC + "/series/{key}", query, http -> keyed(http, QueryForm.SERIES));
    routes.add(METRIC + "/series", query, this::seriesOfParameter);
    routes.add("GET /v1/namespaces/{namespace}/funnel", query, http -> run(http, QueryForm.FUNNEL));
  }

  private @Nullable RestResponse kept(RestRequest http) {
    return collected.find(http.target(), MaxAge.of(http.call()));
  }

  /** Any query, as a JSON object of parameters. */
  private CompletableFuture<RestResponse> query(RestRequest http) {
    String namespace = http.param("namespace");
    Parameters parameters = new Parameters(http, List.of(FORMAT, SPREADSHEET, "numbers"));
    RequestBody body = RequestBody.of(http, QueryForm.QUERY.parameters());
    Map<String, List<String>> values = new HashMap<>();
    for (String name : QueryForm.QUERY.parameters()) {
      JsonNode value = body.value(name);
      if (value != null) {
        values.put(name, strings(name, value));
      }
    }
    return respond(
        http,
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
        || (elements.isEmpty() && List.of("key", "ranks_of", "counts_of").contains(name))) {
      throw Parameters.bad(
          name,
          value
              + " (expected: a string, a number or a boolean"
              + (repeatable ? ", or an array of strings)" : ")"));
    }
    return elements.stream().map(JsonNode::asText).toList();
  }

  /** The top keys; the namespace and the metric are parameters. */
  private CompletableFuture<RestResponse> topK(RestRequest http) {
    Parameters parameters = parameters(http, QueryForm.TOP, List.of("namespace", "metric"));
    return respond(
        http,
        parameters,
        parameters.all(),
        QueryForm.TOP
            .parse(parameters.all(), ByteString.EMPTY)
            .setNamespace(parameters.text("namespace", "")));
  }

  /** The count of each key in the parameter {@code key}. */
  private CompletableFuture<RestResponse> countOfParameter(RestRequest http) {
    return PathKey.isRepeated(http)
        ? run(http, QueryForm.COUNT, List.of("key"))
        : keyed(PathKey.fromQuery(http), QueryForm.COUNT);
  }

  /** The rank of each key in the parameter {@code key}, or of the label value in {@code value}. */
  private CompletableFuture<RestResponse> rankOfParameter(RestRequest http) {
    return PathKey.isRepeated(http) || !PathKey.isInQuery(http)
        ? run(http, QueryForm.RANK, List.of("key"))
        : keyed(PathKey.fromQuery(http), QueryForm.RANK);
  }

  /** The series of the parameter {@code key}, or of the total without it. */
  private CompletableFuture<RestResponse> seriesOfParameter(RestRequest http) {
    return PathKey.isInQuery(http)
        ? keyed(PathKey.fromQuery(http), QueryForm.SERIES)
        : run(http, QueryForm.SERIES, List.of("key"));
  }

  private CompletableFuture<RestResponse> run(RestRequest http, QueryForm form) {
    return run(http, form, List.of());
  }

  private CompletableFuture<RestResponse> run(
      RestRequest http, QueryForm form, List<String> extraParameters) {
    return run(http, form, parameters(http, form, extraParameters), ByteString.EMPTY);
  }

  private CompletableFuture<RestResponse> keyed(RestRequest http, QueryForm form) {
    return run(http, form, parameters(http, form, List.of()), PathKey.of(http));
  }

  private CompletableFuture<RestResponse> run(
      RestRequest http, QueryForm form, Parameters parameters, ByteString key) {
    return respond(
        http,
        parameters,
        parameters.all(),
        form.parse(parameters.all(), key)
            .setNamespace(http.param("namespace"))
            .setMetric(http.target().parameters().getOrDefault("metric", "")));
  }

  private static Parameters parameters(
      RestRequest http, QueryForm form, List<String> extraParameters) {
    return new Parameters(
        http,
        ImmutableList.<String>builder()
            .addAll(extraParameters)
            .addAll(form.parameters())
            .add(FORMAT, SPREADSHEET)
            .build());
  }

  private CompletableFuture<RestResponse> respond(
      RestRequest http,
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
    Function<QueryResponse, RestResponse> json =
        result -> rendered.response(request, result, parameters.reply());
    Call call = http.call();
    if (complete) {
      CompleteRanking ranking = new CompleteRanking(request, queryParameters);
      return call.runBlocking(() -> table.stream(call, queries, ranking));
    }
    if (csv) {
      return call.whileOpen(queries.run(request, table::of));
    }
    return call.whileOpen(
        http.isRead()
            ? collected.run(http.target(), request, call.timeout(), MaxAge.of(call), json)
            : queries.run(request, json));
  }
}
