package org.tallyring.console.connection;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A channel that is created on first use. Thread-safe. */
final class LazyChannel extends Channel implements AutoCloseable {

  private final String authority;
  private final Supplier<ManagedChannel> factory;
  private @Nullable ManagedChannel channel;

  LazyChannel(String authority, Supplier<ManagedChannel> factory) {
    this.authority = authority;
    this.factory = factory;
  }

  /** Returns the underlying channel, creating it if necessary. */
  synchronized ManagedChannel delegate() {
    if (channel == null) {
      channel = factory.get();
    }
    return channel;
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return delegate().newCall(method, options);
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
