package org.tallyring.aggregator.web;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Reply;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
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
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(15);

  private static final byte[] HEARTBEAT = ": still here\n\n".getBytes(StandardCharsets.UTF_8);

  private final CompletableFuture<RestResponse> started = new CompletableFuture<>();
  private final ServerSentEvents body = new ServerSentEvents();
  private final RestRequest http;
  private final Reply reply;
  private @Nullable ClientCallStreamObserver<WatchEventsRequest> shard;

  EventStream(RestRequest http, Reply reply) {
    this.http = http;
    this.reply = reply;
  }

  /** Completes with the response when the shard accepts the watch, or fails with its error. */
  CompletableFuture<RestResponse> started() {
    return started;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<WatchEventsRequest> call) {
    call.disableAutoRequestWithInitial(1);
    shard = call;
    http.call().onEnd(() -> call.cancel("the client disconnected", null));
  }

  @Override
  public void onNext(WatchEventsResponse message) {
    if (!started.isDone()) {
      scheduleHeartbeat();
      started.complete(body.response());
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
    if (text.isEmpty()) {
      requestNext();
    } else {
      body.write(text.toString().getBytes(StandardCharsets.UTF_8), this::requestNext);
    }
  }

  /** The heartbeats end with the stream, which then takes no more writes. */
  private void scheduleHeartbeat() {
    http.loop().schedule(() -> body.write(HEARTBEAT, this::scheduleHeartbeat), HEARTBEAT_INTERVAL);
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
    body.close();
  }

  @Override
  public void onCompleted() {
    body.close();
  }
}
