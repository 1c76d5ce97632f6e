package org.tallyring.shardserver.grpc;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the wire bytes of inbound messages: compressed, without gRPC, HTTP/2 and TCP framing.
 * Thread-safe.
 */
final class ReceivedBytes extends ServerStreamTracer.Factory {

  private final LongAdder bytes = new LongAdder();

  private final ServerStreamTracer tracer =
      new ServerStreamTracer() {
        @Override
        public void inboundWireSize(long received) {
          bytes.add(received);
        }
      };

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return tracer;
  }

  long sum() {
    return bytes.sum();
  }
}
