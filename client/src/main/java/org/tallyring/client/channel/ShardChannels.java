package org.tallyring.client.channel;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.loop.NetworkLoop;
import org.tallyring.transport.channel.ChannelCache;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.thread.DaemonThreads;

/**
 * The channels of a client or an aggregator to the servers. {@link ChannelCache} replaces those
 * that fail.
 *
 * <p>Callbacks run on the network threads and must not block. Thread-safe.
 */
public final class ShardChannels implements AutoCloseable {

  /** Fits the counts of all keys that a request of 4 MiB can name, and a top K of long keys. */
  private static final int MAX_INBOUND_MESSAGE_BYTES = 16 << 20;

  private static final long CLOSE_SECONDS = 2;

  private final DaemonThreads resolverThreads = new DaemonThreads("tallyring-resolver");

  /** Replaces gRPC's shared executor, whose threads outlive the channels. */
  private final ExecutorService resolver = Executors.newCachedThreadPool(resolverThreads);

  private final ChannelCache channels;
  private final ChannelCache lastingChannels;

  /** Creates plaintext TCP channels on gRPC's shared network threads. */
  public ShardChannels() {
    this(address -> Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()));
  }

  /**
   * Creates TCP channels whose I/O runs on the loop.
   *
   * @param credentials the TLS settings and the client's identity
   */
  public static ShardChannels on(NetworkLoop loop, Credentials credentials) {
    return new ShardChannels(
        address -> loop.connect(NettyChannelBuilder.forTarget(address, credentials.forChannel())),
        ChannelCache::checkingIdleConnections);
  }

  /**
   * Creates channels over a custom transport.
   *
   * @param builders returns the channel builder for an address, {@code host:port}
   */
  public ShardChannels(Function<String, ManagedChannelBuilder<?>> builders) {
    this(builders, ChannelCache::new);
  }

  private ShardChannels(
      Function<String, ManagedChannelBuilder<?>> builders,
      Function<Function<String, ManagedChannelBuilder<?>>, ChannelCache> caches) {
    // Callers retry, because they know whether that is safe. Without retries, gRPC does not
    // buffer sent messages.
    Function<String, ManagedChannelBuilder<?>> configured =
        address ->
            builders
                .apply(address)
                .disableRetry()
                .directExecutor()
                .offloadExecutor(resolver)
                .maxInboundMessageSize(MAX_INBOUND_MESSAGE_BYTES);
    channels = caches.apply(configured);
    lastingChannels = caches.apply(configured);
  }

  /**
   * The channel to an address. After {@link #close()}, its calls fail with UNAVAILABLE.
   *
   * @throws IllegalArgumentException if the address is malformed
   */
  public ManagedChannel channel(String address) {
    return channels.channel(address);
  }

  /** As {@link #channel}, on a separate connection that {@link #abort} leaves open. */
  public ManagedChannel lastingChannel(String address) {
    return lastingChannels.channel(address);
  }

  /**
   * Shuts down the channels to all other addresses. Their calls still complete, and a later {@link
   * #channel} call opens a new channel.
   */
  public void retainOnly(Collection<String> addresses) {
    channels.retainOnly(addresses);
    lastingChannels.retainOnly(addresses);
  }

  /**
   * Closes the connection to an address, and fails its calls with UNAVAILABLE. A later {@link
   * #channel} call opens a new channel.
   */
  public void abort(String address) {
    channels.abort(address);
  }

  /** The server's error message, or that of the transport failure. */
  public static String textOf(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    // gRPC only says "io exception"; the cause has the detail, such as "Connection refused".
    if (status.getCause() instanceof IOException cause && cause.getMessage() != null) {
      return cause.getMessage();
    }
    @Nullable String description = status.getDescription();
    // gRPC catches what its own code throws, such as the error for a missing class.
    if (status.getCause() instanceof Error cause) {
      return description == null ? cause.toString() : description + " (" + cause + ")";
    }
    return description == null ? String.valueOf(failure.getMessage()) : description;
  }

  /** Cancels all calls and closes all channels, waiting briefly for each to terminate. */
  @Override
  public void close() {
    List<ManagedChannel> open = new ArrayList<>(channels.close());
    open.addAll(lastingChannels.close());
    try {
      for (ManagedChannel channel : open) {
        channel.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException interrupted) {
      // The channels terminate in the background. Preserve the interrupt for the caller.
      Thread.currentThread().interrupt();
    }
    resolver.shutdown();
    resolverThreads.awaitEnd();
  }
}
