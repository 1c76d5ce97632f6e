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
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Reply;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;

/**
 * Relays a shard's events to one HTTP client as server-sent events. The next message is requested
 * from the shard only after the client has consumed the previous one.
 *
 * <p>An SSE id is a resume token. A shard's message has one token for all its events, so only the
 * last event carries it. A client that reconnects in mid-message receives duplicates, with the same
 * range and number.
 */
final class EventStream implements ClientResponseObserver<WatchEventsRequest, WatchEventsResponse> {

  /** Proxies close idle connections, so a heartbeat is sent at this interval. */
  private static final long HEARTBEAT_SECONDS = 15;

  private static final HttpData HEARTBEAT = HttpData.ofUtf8(": still here\n\n");

  private final HttpResponseWriter response = HttpResponse.streaming();
  private final CompletableFuture<HttpResponse> started = new CompletableFuture<>();
  private final ScheduledExecutorService timer;
  private final Reply reply;
  private @Nullable ClientCallStreamObserver<WatchEventsRequest> shard;

  EventStream(ScheduledExecutorService timer, Reply reply) {
    this.timer = timer;
    this.reply = reply;
  }

  /** Completes with the response when the shard accepts the watch, or fails with its error. */
  CompletableFuture<HttpResponse> started() {
    return started;
  }

  /** Ends the response, which cancels the watch at the shard. */
  void close() {
    response.close();
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<WatchEventsRequest> call) {
    call.disableAutoRequestWithInitial(1);
    shard = call;
    var _ =
        response
            .whenComplete()
            .whenComplete((done, failure) -> call.cancel("the client disconnected", null));
  }

  @Override
  public void onNext(WatchEventsResponse message) {
    if (!started.isDone()) {
      response.write(TopKStreamResource.STREAM);
      ScheduledFuture<?> heartbeat =
          timer.scheduleAtFixedRate(
              this::sendHeartbeat, HEARTBEAT_SECONDS, HEARTBEAT_SECONDS, TimeUnit.SECONDS);
      var _ = response.whenComplete().whenComplete((done, failure) -> heartbeat.cancel(false));
      started.complete(response);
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
      // Without data, no event is dispatched, but the client still stores the id.
      text.append("id: ").append(message.getResumeToken()).append("\n\n");
    }
    if (text.length() == 0 || response.tryWrite(HttpData.ofUtf8(text.toString()))) {
      var _ = response.whenConsumed().thenRun(this::requestNext);
    }
  }

  private void sendHeartbeat() {
    // Returns false after the client disconnects, which also cancels this timer.
    boolean _ = response.tryWrite(HEARTBEAT);
  }

  private void requestNext() {
    ClientCallStreamObserver<WatchEventsRequest> call = shard;
    if (call != null) {
      call.request(1);
    }
  }

  /** Closes the stream. The client then reconnects, possibly through another shard. */
  @Override
  public void onError(Throwable failure) {
    started.completeExceptionally(Errors.fromProto(Errors.toProto(failure)));
    response.close();
  }

  @Override
  public void onCompleted() {
    response.close();
  }
}
