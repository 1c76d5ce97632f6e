package org.tallyring.aggregator.web;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.RestRequest;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.WatchEventsRequest;

/** Streams the events of {@code WatchEvents} as server-sent events. */
record EventStreamResource(Cluster cluster, ShardCalls calls) {

  private static final List<String> PARAMETERS =
      List.of("namespace", "kinds", "kept", "resume", "sample");

  void addTo(Routes routes) {
    routes.add("GET /v1/events", AdminServiceGrpc.getWatchEventsMethod(), this::events);
  }

  /** Streams new events, or resumes an earlier stream. */
  private CompletableFuture<RestResponse> events(RestRequest http) {
    Parameters parameters = new Parameters(http, PARAMETERS);
    WatchEventsRequest.Builder request =
        WatchEventsRequest.newBuilder()
            .setNamespace(parameters.text("namespace", ""))
            // When a browser reconnects, its header is newer than the token in the URL.
            .setResumeToken(
                http.header(TopKStreamResource.LAST_EVENT_ID, parameters.text("resume", "")))
            .setHitSampleRate(rate(parameters.text("sample", "0")));
    Integer kept = parameters.number("kept", ErrorReason.ERROR_REASON_BAD_PARAMETER, "0..1000");
    if (kept != null) {
      request.setKept(kept);
    }
    for (String kind : parameters.names("kinds")) {
      request.addKinds(
          EventText.kind(kind)
              .orElseThrow(() ->
                  Parameters.bad(
                      "kinds", kind + " (expected: event kinds, such as threshold_exceeded)")));
    }
    String address = calls.anyAddress();
    if (address == null) {
      throw ShardCalls.noShard();
    }
    EventStream stream = new EventStream(http, parameters.reply());
    AdminServiceGrpc.newStub(cluster.channel(address)).watchEvents(request.build(), stream);
    return stream.started();
  }

  private static double rate(String text) {
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException notANumber) {
      throw Parameters.bad("sample", text + " (expected: 0 to 1)");
    }
  }
}
