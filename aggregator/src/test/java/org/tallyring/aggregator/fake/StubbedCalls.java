package org.tallyring.aggregator.fake;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.ServerCalls;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Replaces single methods of the fake shards. Thread-safe. */
public final class StubbedCalls implements ServerInterceptor {
  private static final Metadata.Key<byte[]> CALLER =
      Metadata.Key.of("tallyring-caller-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** The caller that the aggregator named in each replaced call; empty if it named none. */
  public final List<String> callers = new CopyOnWriteArrayList<>();

  private final Map<String, ServerCallHandler<?, ?>> handlers = new ConcurrentHashMap<>();

  /** Replaces a method that takes one request. */
  public <Q, R> void on(
      MethodDescriptor<Q, R> method, ServerCalls.ServerStreamingMethod<Q, R> handler) {
    handlers.put(method.getFullMethodName(), ServerCalls.asyncServerStreamingCall(handler));
  }

  @Override
  @SuppressWarnings("unchecked") // A handler is stored under the method whose types it has.
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    var handler =
        (ServerCallHandler<Q, R>) handlers.get(call.getMethodDescriptor().getFullMethodName());
    if (handler == null) {
      return next.startCall(call, headers);
    }
    byte[] caller = headers.get(CALLER);
    callers.add(
        caller == null ? "" : new String(caller, StandardCharsets.UTF_8).replace('\n', ' '));
    return handler.startCall(call, headers);
  }
}
