package org.tallyring.aggregator.web.http;

import com.linecorp.armeria.server.ServiceRequestContext;
import org.tallyring.access.AuthorizationContext;
import org.tallyring.aggregator.grpc.OpenStreams;

/** Ends server-sent event streams at shutdown, and when their credential is no longer valid. */
public final class StreamLifetime {
  private final OpenStreams streams;

  public StreamLifetime(OpenStreams streams) {
    this.streams = streams;
  }

  /** Call it after the response headers are written, because {@code close} may run at once. */
  public void limit(ServiceRequestContext context, Runnable close) {
    var unused = context.log().whenComplete().thenRun(streams.add(close));
    AuthorizationContext authorization = RestAuthorizer.authorizationOf(context);
    if (authorization != null) {
      unused =
          context.log().whenComplete().thenRun(authorization.onRevocation(denied -> close.run()));
    }
  }
}
