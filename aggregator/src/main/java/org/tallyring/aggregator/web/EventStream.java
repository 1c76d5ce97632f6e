package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;

/**
 * One who reads events over HTTP, from the shard that tells them. The shard is asked for the next
 * message when the reader has taken the one before.
 *
 * <p>The id of an event is the token with which a reader goes on after it. A message of the shard
 * has one token for all its events, so it is the id of the last: who connects again in between is
 * told some of them twice, with the same range and number.
 */
final class EventStream implements ClientResponseObserver<WatchEventsRequest, WatchEventsResponse> {

  /** How often a silent stream shows that it is alive: proxies cut off what says nothing. */
  private static final long HEARTBEAT_SECONDS = 15;

  private static final HttpData HEARTBEAT = HttpData.ofUtf8(": still here\n\n");

  private final HttpResponseWriter response = HttpResponse.streaming();
  private final CompletableFuture<HttpResponse> begun = new CompletableFuture<>();
  private final ScheduledExecutorService timer;
  private final Reply reply;
  private @Nullable ClientCallStreamObserver<WatchEventsRequest> shard;

  EventStream(ScheduledExecutorService timer, Reply reply) {
    this.timer = timer;
    this.reply = reply;
  }

  /** The response, once the shard has agreed; its refusal otherwise. */
  CompletableFuture<HttpResponse> begun() {
    return begun;
  }

  /** Ends the response, which cancels the watch at the shard. */
  void close() {
    response.close();
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<WatchEventsRequest> call) {
    call.disableAutoRequestWithInitial(1);
    shard = call;
    var unused =
        response
            .whenComplete()
            .whenComplete((done, failure) -> call.cancel("the client disconnected", null));
  }

  @Override
  public void onNext(WatchEventsResponse message) {
    if (!begun.isDone()) {
      response.write(TopKStreamResource.STREAM);
      ScheduledFuture<?> heartbeat =
          timer.scheduleAtFixedRate(
              this::showLife, HEARTBEAT_SECONDS, HEARTBEAT_SECONDS, TimeUnit.SECONDS);
      var unused = response.whenComplete().whenComplete((done, failure) -> heartbeat.cancel(false));
      begun.complete(response);
    }
    List<Map<String, Object>> events = new ArrayList<>();
    message.getGapsList().forEach(gap -> events.add(EventText.fields(gap)));
    message.getEventsList().forEach(event -> events.add(EventText.fields(event)));
    StringBuilder text = new StringBuilder();
    for (Iterator<Map<String, Object>> each = events.iterator(); each.hasNext(); ) {
      ObjectNode document = Json.object();
      each.next().forEach(document::putPOJO);
      if (!each.hasNext() && !message.getResumeToken().isEmpty()) {
        text.append("id: ").append(message.getResumeToken()).append('\n');
      }
      text.append("data: ")
          .append(new String(reply.bytes(document), StandardCharsets.UTF_8))
          .append("\n\n");
    }
    if (events.isEmpty() && !message.getResumeToken().isEmpty()) {
      // Without data it is no event, but the reader keeps the id.
      text.append("id: ").append(message.getResumeToken()).append("\n\n");
    }
    if (text.length() == 0 || response.tryWrite(HttpData.ofUtf8(text.toString()))) {
      var unused = response.whenConsumed().thenRun(this::askForMore);
    }
  }

  private void showLife() {
    // False once the reader has gone, which ends this timer anyway.
    boolean unused = response.tryWrite(HEARTBEAT);
  }

  private void askForMore() {
    ClientCallStreamObserver<WatchEventsRequest> call = shard;
    if (call != null) {
      call.request(1);
    }
  }

  /** A reader whose stream ends connects again, to another shard if need be. */
  @Override
  public void onError(Throwable failure) {
    begun.completeExceptionally(Errors.fromProto(Errors.toProto(failure)));
    response.close();
  }

  @Override
  public void onCompleted() {
    response.close();
  }
}
