package org.tallyring.rpc.call;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;

/** The connection's side of a {@link GrpcCall}. Its methods are those of a {@link ServerCall}. */
public interface GrpcTransport extends Transport {

  /** The context in which a handler of grpc-java runs. */
  Context context();

  /** The headers that such a handler gets. */
  Metadata metadata();

  void request(int messages);

  void send(MessageLite message);

  /** Sends a message that other calls get too, so that its encoding is worth keeping. */
  default void sendShared(MessageLite message) {
    send(message);
  }

  /** Must not change the trailers, because calls share them. */
  void close(Status status, Metadata trailers);

  boolean isReady();

  boolean isCancelled();
}
