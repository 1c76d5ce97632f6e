package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.annotation.Get;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.tallyring.aggregator.collect.Cluster;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.web.http.Parameters;
import org.tallyring.aggregator.web.http.PermissionOf;
import org.tallyring.aggregator.web.http.StreamLifetime;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.WatchEventsRequest;

/** Streams the events of {@code WatchEvents} as server-sent events. */
record EventStreamResource(Cluster cluster, ShardCalls calls, StreamLifetime lifetime) {

  private static final List<String> PARAMETERS =
      List.of("namespace", "kinds", "kept", "resume", "sample");

  /** Streams new events, or resumes an earlier stream. */
  @Get("/v1/events")
  @PermissionOf("AdminService/WatchEvents")
  public CompletableFuture<HttpResponse> events(ServiceRequestContext context) {
    Parameters parameters = new Parameters(context, PARAMETERS);
    WatchEventsRequest.Builder request =
        WatchEventsRequest.newBuilder()
            .setNamespace(parameters.text("namespace", ""))
            // When a browser reconnects, its header is newer than the token in the URL.
            .setResumeToken(
                context
                    .request()
                    .headers()
                    .get(TopKStreamResource.LAST_EVENT_ID, parameters.text("resume", "")))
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
    context.clearRequestTimeout();
    EventStream stream = new EventStream(context.eventLoop(), parameters.reply());
    AdminServiceGrpc.newStub(cluster.channel(address)).watchEvents(request.build(), stream);
    return stream
        .started()
        .thenApply(response -> {
          lifetime.limit(context, stream::close);
          return response;
        });
  }

  private static double rate(String text) {
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException notANumber) {
      throw Parameters.bad("sample", text + " (expected: 0 to 1)");
    }
  }
}
