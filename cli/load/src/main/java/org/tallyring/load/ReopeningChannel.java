package org.tallyring.load;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.function.Supplier;

/**
 * A channel that is requested from its cache again once the connect timeout has closed it.
 *
 * <p>Other failures keep the channel, and with it gRPC's backoff. The load generator has no backoff
 * of its own, and would otherwise open a connection per failed call. Thread-safe.
 */
final class ReopeningChannel extends Channel {

  private final Supplier<ManagedChannel> cache;
  private volatile ManagedChannel channel;

  ReopeningChannel(Supplier<ManagedChannel> cache) {
    this.cache = cache;
    channel = cache.get();
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    if (channel.isShutdown()) {
      channel = cache.get();
    }
    return channel.newCall(method, options);
  }

  @Override
  public String authority() {
    return channel.authority();
  }
}
