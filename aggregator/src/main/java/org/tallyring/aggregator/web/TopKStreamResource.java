package org.tallyring.aggregator.web;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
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
import org.tallyring.aggregator.answer.TopKAnswer;
import org.tallyring.aggregator.answer.TopKAnswers;
import org.tallyring.aggregator.answer.TopKWatches;
import org.tallyring.proto.v1.GetTopKRequest;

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

  private final TopKAnswers answers;
  private final TopKWatches watches;
  private final StreamLifetime lifetime;

  /** All who watch a question are given the same answer, which is written down once. */
  private final Cache<TopKAnswer, RankingEvent> events = events();

  /** The same for those who want counts as texts. */
  private final Cache<TopKAnswer, RankingEvent> eventsWithTexts = events();

  TopKStreamResource(TopKAnswers answers, TopKWatches watches, StreamLifetime lifetime) {
    this.lifetime = lifetime;
    this.answers = answers;
    this.watches = watches;
  }

  private static Cache<TopKAnswer, RankingEvent> events() {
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
    Parameters parameters = new Parameters(context, TopKResource.COMMON);
    GetTopKRequest request = TopKResource.request(parameters, namespace, metric);
    return answers
        .answer(request)
        .thenApply(first -> begin(context, request, first, parameters.reply()));
  }

  private HttpResponse begin(
      ServiceRequestContext context, GetTopKRequest request, TopKAnswer first, Reply reply) {
    Cache<TopKAnswer, RankingEvent> written = reply.countsAsTexts() ? eventsWithTexts : events;
    HttpResponseWriter response = HttpResponse.streaming();
    TopKStream stream =
        new TopKStream(
            response,
            answer -> written.get(answer, unknown -> RankingEvent.of(unknown, reply)),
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
