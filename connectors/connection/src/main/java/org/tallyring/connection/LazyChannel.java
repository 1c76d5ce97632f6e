package org.tallyring.connection;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import org.tallyring.transport.channel.ChannelCache;

/** A channel that is created on first use, and again after it has failed. Thread-safe. */
final class LazyChannel extends Channel implements AutoCloseable {

  private final String authority;
  private final ChannelCache cache;

  LazyChannel(String authority, ChannelCache cache) {
    this.authority = authority;
    this.cache = cache;
  }

  /** Returns the underlying channel, creating it if necessary. */
  ManagedChannel delegate() {
    return cache.channel(authority);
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
  public void close() {
    cache.close();
  }
}
