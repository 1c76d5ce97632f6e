package org.tallyring.console.connection;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A channel that is made when the first call needs it. Thread-safe. */
final class LazyChannel extends Channel implements AutoCloseable {

  private final String authority;
  private final Supplier<ManagedChannel> maker;
  private @Nullable ManagedChannel channel;

  LazyChannel(String authority, Supplier<ManagedChannel> maker) {
    this.authority = authority;
    this.maker = maker;
  }

  /** The channel itself. */
  synchronized ManagedChannel made() {
    if (channel == null) {
      channel = maker.get();
    }
    return channel;
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return made().newCall(method, options);
  }

  @Override
  public String authority() {
    return authority;
  }

  @Override
  public synchronized void close() {
    if (channel != null) {
      channel.shutdownNow();
    }
  }
}
