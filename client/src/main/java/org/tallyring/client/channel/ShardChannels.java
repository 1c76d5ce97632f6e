package org.tallyring.client.channel;

import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.credential.Credentials;

/**
 * Caches one gRPC channel per address, opened on first use.
 *
 * <p>After a failed connection, gRPC backs off for up to 2 minutes and fails calls with the last
 * error, even if the server is back. Callers have their own, shorter backoff, so a failed channel
 * is replaced with a new one, whose first call reconnects.
 *
 * <p>Keepalive pings detect a server that disappears without closing its connections, so that calls
 * fail instead of hanging. A server that does not permit pings this often closes the connection,
 * and gRPC then doubles the interval.
 *
 * <p>Callbacks run on the network threads and must not block. Thread-safe.
 */
public final class ShardChannels implements AutoCloseable {

  /** Fits a response with the counts of 10,000 keys of the maximum length. */
  private static final int MAX_INBOUND_MESSAGE_BYTES = 16 << 20;

  /** A connection with open calls is pinged after this long without incoming data. */
  private static final Duration PING_AFTER = Duration.ofSeconds(30);

  /** Longer than a GC pause, because a timeout fails all calls on the connection. */
  private static final Duration PING_TIMEOUT = Duration.ofSeconds(10);

  private static final long CLOSE_SECONDS = 2;

  private final Function<String, ManagedChannelBuilder<?>> builders;
  private final Duration pingAfter;
  private final Duration pingTimeout;
  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private final Map<String, ManagedChannel> lastingChannels = new HashMap<>();
  private boolean closed;

  /** Creates plaintext TCP channels on gRPC's shared network threads. */
  public ShardChannels() {
    this(address -> Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()));
  }

  /** Creates plaintext TCP channels whose I/O runs on the loop. */
  public static ShardChannels on(NetworkLoop loop) {
    return on(loop, Credentials.NONE);
  }

  /**
   * Creates TCP channels whose I/O runs on the loop.
   *
   * @param credentials the TLS settings and the client's identity
   */
  public static ShardChannels on(NetworkLoop loop, Credentials credentials) {
    return new ShardChannels(
        address -> loop.connect(NettyChannelBuilder.forTarget(address, credentials.forChannel())));
  }

  /**
   * Creates channels over a custom transport.
   *
   * @param builders returns the channel builder for an address, {@code host:port}
   */
  public ShardChannels(Function<String, ManagedChannelBuilder<?>> builders) {
    this(builders, PING_AFTER, PING_TIMEOUT);
  }

  /**
   * Creates channels with custom keepalive settings.
   *
   * @param pingAfter the time without incoming data before a ping; gRPC raises it to at least 10 s
   * @param pingTimeout the time without a reply after which the connection and its calls fail
   */
  ShardChannels(
      Function<String, ManagedChannelBuilder<?>> builders,
      Duration pingAfter,
      Duration pingTimeout) {
    this.builders = builders;
    this.pingAfter = pingAfter;
    this.pingTimeout = pingTimeout;
  }

  /**
   * The channel to an address.
   *
   * @throws IllegalStateException after {@link #close()}
   * @throws IllegalArgumentException if the address is malformed
   */
  public ManagedChannel channel(String address) {
    return open(channels, address);
  }

  /** As {@link #channel}, on a separate connection that {@link #abort} leaves open. */
  public ManagedChannel lastingChannel(String address) {
    return open(lastingChannels, address);
  }

  private synchronized ManagedChannel open(Map<String, ManagedChannel> cache, String address) {
    if (closed) {
      throw new IllegalStateException("the connections to the shards are closed");
    }
    ManagedChannel channel = cache.get(address);
    if (channel != null && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      // Calls in flight on an earlier connection still complete.
      channel.shutdown();
      channel = null;
    }
    if (channel == null) {
      // Callers retry, because they know whether that is safe. Without retries, gRPC does not
      // buffer sent messages.
      channel =
          builders
              .apply(address)
              .disableRetry()
              .directExecutor()
              .maxInboundMessageSize(MAX_INBOUND_MESSAGE_BYTES)
              .keepAliveTime(pingAfter.toNanos(), TimeUnit.NANOSECONDS)
              .keepAliveTimeout(pingTimeout.toNanos(), TimeUnit.NANOSECONDS)
              .build();
      cache.put(address, channel);
    }
    return channel;
  }

  /**
   * Shuts down the channels to all other addresses. Their calls still complete, and a later {@link
   * #channel} call opens a new channel.
   */
  public synchronized void retainOnly(Collection<String> addresses) {
    for (Map<String, ManagedChannel> cache : List.of(channels, lastingChannels)) {
      Set<String> others = new HashSet<>(cache.keySet());
      others.removeAll(addresses);
      for (String address : others) {
        ManagedChannel channel = cache.remove(address);
        if (channel != null) {
          channel.shutdown();
        }
      }
    }
  }

  /**
   * Closes the connection to an address, and fails its calls with UNAVAILABLE. A later {@link
   * #channel} call opens a new channel.
   */
  public void abort(String address) {
    ManagedChannel channel;
    synchronized (this) {
      channel = channels.remove(address);
    }
    // Outside the lock, because the callbacks of the calls may run on this thread.
    if (channel != null) {
      channel.shutdownNow();
    }
  }

  /** The server's error message, or that of the transport failure. */
  public static String textOf(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    // gRPC only says "io exception"; the cause has the detail, such as "Connection refused".
    if (status.getCause() instanceof IOException cause && cause.getMessage() != null) {
      return cause.getMessage();
    }
    @Nullable String description = status.getDescription();
    return description == null ? String.valueOf(failure.getMessage()) : description;
  }

  /** Cancels all calls and closes all channels, waiting briefly for each to terminate. */
  @Override
  public void close() {
    Set<ManagedChannel> open;
    synchronized (this) {
      closed = true;
      open = new HashSet<>(channels.values());
      open.addAll(lastingChannels.values());
      channels.clear();
      lastingChannels.clear();
    }
    open.forEach(ManagedChannel::shutdownNow);
    try {
      for (ManagedChannel channel : open) {
        channel.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException interrupted) {
      // The channels terminate in the background. Preserve the interrupt for the caller.
      Thread.currentThread().interrupt();
    }
  }
}
