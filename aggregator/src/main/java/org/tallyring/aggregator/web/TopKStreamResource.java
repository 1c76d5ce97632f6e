package org.tallyring.aggregator.web;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.Reply;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.query.text.QueryForm;

/** Streams a ranking as server-sent events, resending it whenever it changes. */
final class TopKStreamResource {

  /** The header in which a reconnecting browser sends the id of its last ranking. */
  static final String LAST_EVENT_ID = "last-event-id";

  private final Queries queries;
  private final QueryWatches watches;
  private final RenderedResults rendered;

  TopKStreamResource(Queries queries, QueryWatches watches, RenderedResults rendered) {
    this.rendered = rendered;
    this.queries = queries;
    this.watches = watches;
  }

  void addTo(Routes routes) {
    routes.add(
        "GET /v1/namespaces/{namespace}/metrics/{metric}/top-k/stream",
        TopKServiceGrpc.getWatchTopKMethod(),
        this::stream);
  }

  /**
   * Streams the {@code top-k} result and each later change. As in {@code top-k}, an invalid query
   * is reported by the HTTP status.
   */
  private CompletableFuture<RestResponse> stream(RestRequest http) {
    String namespace = http.param("namespace");
    String metric = http.param("metric");
    Parameters parameters = new Parameters(http, QueryForm.TOP.parameters());
    QueryRequest request =
        QueryForm.TOP
            .parse(parameters.all(), ByteString.EMPTY)
            .setNamespace(namespace)
            .setMetric(metric)
            .build();
    return queries.run(request, first -> begin(http, request, first, parameters.reply()));
  }

  private RestResponse begin(
      RestRequest http, QueryRequest request, QueryResponse first, Reply reply) {
    var body = new ServerSentEvents();
    TopKStream stream =
        new TopKStream(
            body,
            result -> rendered.shared(request, result, reply).event().get(),
            http.header(LAST_EVENT_ID, ""));
    watches.begin(request, stream);
    http.call().onEnd(() -> watches.end(request, stream));
    stream.onResult(first);
    return body.response();
  }
}
