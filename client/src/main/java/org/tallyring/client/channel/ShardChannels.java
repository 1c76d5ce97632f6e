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
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.proto.credential.Credentials;

/**
 * One gRPC channel per address, opened when first asked for.
 *
 * <p>gRPC waits longer and longer, up to two minutes, before it connects again to an address that
 * refused, and until it is connected answers calls with what went wrong the last time, though the
 * server may be back. Callers here have their own, shorter waits, so who asks for a channel that
 * could not connect gets another one, whose first call finds out how it is now. A server that is
 * gone without a word, as after the loss of its machine, is noticed when it gives no sign: its
 * calls fail, where they would have waited for ever. A server that does not permit to be asked that
 * often ends the connection, and gRPC asks half as often from then on.
 *
 * <p>Calls on these channels run their callbacks on the network threads: a callback must not block.
 * Thread-safe.
 */
public final class ShardChannels implements AutoCloseable {

  /** Room for the counts of 10,000 keys of the greatest length in one answer. */
  private static final int MAX_INBOUND_MESSAGE_BYTES = 16 << 20;

  /** After how long without a byte, while calls are open, the other side is asked for a sign. */
  private static final Duration QUIET = Duration.ofSeconds(30);

  /**
   * How long that may take: longer than a process stands still to collect garbage, since all calls
   * on the connection end with it.
   */
  private static final Duration ANSWER = Duration.ofSeconds(10);

  private static final long CLOSE_SECONDS = 2;

  private final Function<String, ManagedChannelBuilder<?>> builders;
  private final Duration quiet;
  private final Duration answer;
  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private boolean closed;

  /** Channels over TCP without encryption, on network threads that all such channels share. */
  public ShardChannels() {
    this(address -> Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()));
  }

  /** Channels over TCP without encryption, whose network thread is the loop. */
  public static ShardChannels on(NetworkLoop loop) {
    return on(loop, Credentials.NONE);
  }

  /**
   * Channels over TCP, whose network thread is the loop.
   *
   * @param credentials how servers are reached, and as whom
   */
  public static ShardChannels on(NetworkLoop loop, Credentials credentials) {
    return new ShardChannels(
        address -> loop.connect(NettyChannelBuilder.forTarget(address, credentials.forChannel())));
  }

  /**
   * Channels of another transport.
   *
   * @param builders makes the builder of the channel to an address, {@code host:port}
   */
  public ShardChannels(Function<String, ManagedChannelBuilder<?>> builders) {
    this(builders, QUIET, ANSWER);
  }

  /**
   * Channels with other times.
   *
   * @param quiet after how long without a byte a connection asks for a sign; gRPC raises less than
   *     10 s to that
   * @param answer after how long without one it ends, and all calls on it
   */
  ShardChannels(
      Function<String, ManagedChannelBuilder<?>> builders, Duration quiet, Duration answer) {
    this.builders = builders;
    this.quiet = quiet;
    this.answer = answer;
  }

  /**
   * The channel to an address.
   *
   * @throws IllegalStateException after {@link #close()}
   * @throws IllegalArgumentException if the address is malformed
   */
  public synchronized ManagedChannel channel(String address) {
    if (closed) {
      throw new IllegalStateException("the connections to the shards are closed");
    }
    ManagedChannel channel = channels.get(address);
    if (channel != null && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      // What is still under way on an earlier connection runs to its end.
      channel.shutdown();
      channel = null;
    }
    if (channel == null) {
      // Retries are the business of callers, who know what a repeat means; without them gRPC does
      // not keep a copy of what was sent.
      channel =
          builders
              .apply(address)
              .disableRetry()
              .directExecutor()
              .maxInboundMessageSize(MAX_INBOUND_MESSAGE_BYTES)
              .keepAliveTime(quiet.toNanos(), TimeUnit.NANOSECONDS)
              .keepAliveTimeout(answer.toNanos(), TimeUnit.NANOSECONDS)
              .build();
      channels.put(address, channel);
    }
    return channel;
  }

  /**
   * Gives up the channels to all other addresses. Calls on them run to their end; asking for such
   * an address again opens a new channel.
   */
  public synchronized void retainOnly(Collection<String> addresses) {
    Set<String> others = new HashSet<>(channels.keySet());
    others.removeAll(addresses);
    for (String address : others) {
      ManagedChannel channel = channels.remove(address);
      if (channel != null) {
        channel.shutdown();
      }
    }
  }

  /** What a server said, or what broke on the way to it. */
  public static String textOf(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    // gRPC says no more of it than "io exception"; the cause knows that nobody listens, say.
    if (status.getCause() instanceof IOException broken && broken.getMessage() != null) {
      return broken.getMessage();
    }
    @Nullable String description = status.getDescription();
    return description == null ? String.valueOf(failure.getMessage()) : description;
  }

  /** Ends all calls and closes all channels, waiting a moment for their connections to end. */
  @Override
  public void close() {
    Set<ManagedChannel> open;
    synchronized (this) {
      closed = true;
      open = Set.copyOf(channels.values());
      channels.clear();
    }
    open.forEach(ManagedChannel::shutdownNow);
    try {
      for (ManagedChannel channel : open) {
        channel.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException interrupted) {
      // The channels end by themselves; the caller is told that it was asked to hurry.
      Thread.currentThread().interrupt();
    }
  }
}
