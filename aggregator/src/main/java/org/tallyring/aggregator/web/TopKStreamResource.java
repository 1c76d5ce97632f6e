package org.tallyring.aggregator.web;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Param;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.Reply;
import org.tallyring.aggregator.web.http.StreamLifetime;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.text.QueryForm;

/** Streams a ranking as server-sent events, resending it whenever it changes. */
final class TopKStreamResource {

  /** The header in which a reconnecting browser sends the id of its last ranking. */
  static final String LAST_EVENT_ID = "last-event-id";

  /** The response headers of an event stream. */
  static final ResponseHeaders STREAM =
      ResponseHeaders.builder(HttpStatus.OK)
          .contentType(MediaType.EVENT_STREAM)
          .set(HttpHeaderNames.CACHE_CONTROL, "no-store")
          // A buffering proxy would hold back the events indefinitely.
          .set("x-accel-buffering", "no")
          .build();

  private final Queries queries;
  private final QueryWatches watches;
  private final StreamLifetime lifetime;
  private final RenderedResults rendered;

  TopKStreamResource(
      Queries queries, QueryWatches watches, StreamLifetime lifetime, RenderedResults rendered) {
    this.rendered = rendered;
    this.lifetime = lifetime;
    this.queries = queries;
    this.watches = watches;
  }

  /**
   * Streams the {@code top-k} result and each later change. As in {@code top-k}, an invalid query
   * is reported by the HTTP status.
   */
  @Get("/v1/namespaces/{namespace}/metrics/{metric}/top-k/stream")
  @PermissionOf("TopKService/WatchTopK")
  public CompletableFuture<HttpResponse> stream(
      ServiceRequestContext context,
      @Param("namespace") String namespace,
      @Param("metric") String metric) {
    Parameters parameters = new Parameters(context, QueryForm.TOP.parameters());
    QueryRequest request =
        QueryForm.TOP
            .parse(parameters.all(), ByteString.EMPTY)
            .setNamespace(namespace)
            .setMetric(metric)
            .build();
    return queries.run(request, first -> begin(context, request, first, parameters.reply()));
  }

  private HttpResponse begin(
      ServiceRequestContext context, QueryRequest request, QueryResponse first, Reply reply) {
    HttpResponseWriter response = HttpResponse.streaming();
    TopKStream stream =
        new TopKStream(
            response,
            result -> rendered.shared(request, result, reply).event().get(),
            context.request().headers().get(LAST_EVENT_ID, ""));
    watches.begin(request, stream);
    context.clearRequestTimeout();
    var _ = response.whenComplete().whenComplete((done, failure) -> watches.end(request, stream));
    response.write(STREAM);
    stream.onResult(first);
    lifetime.limit(context, response::close);
    return response;
  }
}
