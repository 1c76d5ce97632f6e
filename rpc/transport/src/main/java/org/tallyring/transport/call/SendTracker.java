package org.tallyring.transport.call;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.ClientStreamTracer.StreamInfo;
import io.grpc.Metadata;

/**
 * Tracks whether a call may have been sent. A call that never had a connection cannot have reached
 * the server, so it is safe to retry even if it is not idempotent. The status does not show this:
 * it is {@code UNAVAILABLE} in both cases.
 */
public final class SendTracker {

  private volatile boolean mayHaveSent;

  /** Returns call options that attach this tracker. */
  public CallOptions with(CallOptions options) {
    return options.withStreamTracerFactory(
        new ClientStreamTracer.Factory() {
          @Override
          public ClientStreamTracer newClientStreamTracer(StreamInfo info, Metadata headers) {
            return new Tracer();
          }
        });
  }

  /** Returns whether the server may have received the call, or still may. */
  public boolean mayHaveSent() {
    return mayHaveSent;
  }

  private final class Tracer extends ClientStreamTracer {

    /** gRPC calls this before it writes anything. */
    @Override
    public void streamCreated(Attributes connection, Metadata headers) {
      mayHaveSent = true;
    }
  }
}
