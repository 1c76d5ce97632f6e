package org.tallyring.aggregator.web;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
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
import org.tallyring.aggregator.answer.Queries;
import org.tallyring.aggregator.answer.QueryWatches;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.text.QueryForm;

/** Rankings that are sent again whenever they have changed, as server-sent events. */
final class TopKStreamResource {

  /** What a browser sends when it connects again: the id of the last ranking that it has. */
  static final String LAST_EVENT_ID = "last-event-id";

  /** How a stream of events begins. */
  static final ResponseHeaders STREAM =
      ResponseHeaders.builder(HttpStatus.OK)
          .contentType(MediaType.EVENT_STREAM)
          .set(HttpHeaderNames.CACHE_CONTROL, "no-store")
          // A proxy that collects a response before it passes it on would keep it for ever.
          .set("x-accel-buffering", "no")
          .build();

  private final Queries queries;
  private final QueryWatches watches;
  private final StreamLifetime lifetime;

  /** All who watch a question are given the same answer, which is written down once. */
  private final Cache<QueryResponse, RankingEvent> events = events();

  /** The same for those who want counts as texts. */
  private final Cache<QueryResponse, RankingEvent> eventsWithTexts = events();

  TopKStreamResource(Queries queries, QueryWatches watches, StreamLifetime lifetime) {
    this.lifetime = lifetime;
    this.queries = queries;
    this.watches = watches;
  }

  private static Cache<QueryResponse, RankingEvent> events() {
    return Caffeine.newBuilder().weakKeys().maximumSize(64).build();
  }

  /**
   * The ranking that {@code top-k} answers with, then each newer one. What is wrong with the
   * question is said as there, by the status of the response.
   */
  @Get("/v1/namespaces/{namespace}/metrics/{metric}/top-k/stream")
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
    Cache<QueryResponse, RankingEvent> written = reply.countsAsTexts() ? eventsWithTexts : events;
    HttpResponseWriter response = HttpResponse.streaming();
    TopKStream stream =
        new TopKStream(
            response,
            answer -> written.get(answer, unknown -> RankingEvent.of(request, unknown, reply)),
            context.request().headers().get(LAST_EVENT_ID, ""));
    watches.begin(request, stream);
    context.clearRequestTimeout();
    var unused =
        response.whenComplete().whenComplete((done, failure) -> watches.end(request, stream));
    response.write(STREAM);
    stream.answered(first);
    lifetime.limit(context, response::close);
    return response;
  }
}
