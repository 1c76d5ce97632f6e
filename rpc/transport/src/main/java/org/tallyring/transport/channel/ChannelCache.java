package org.tallyring.transport.channel;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.transport.thread.TimerThread;

/**
 * Caches one gRPC channel per address, opened on first use. Thread-safe.
 *
 * <p>After a failed connection, gRPC backs off for up to 2 minutes and fails calls with the last
 * error, even if the server is back. Callers have their own, shorter backoff, so a failed channel
 * is replaced with a new one, whose first call reconnects. Callers therefore request the channel
 * for each call.
 *
 * <p>A silent server fails calls instead of blocking them: {@link ConnectTimeout} detects it before
 * the handshake, and keepalive pings after it. A server that does not permit pings this often
 * closes the connection, and gRPC then doubles the interval.
 */
public final class ChannelCache {

  /** A connection with open calls is pinged after this long without incoming data. */
  private static final Duration PING_AFTER = Duration.ofSeconds(30);

  /** Longer than a GC pause, because a timeout fails all calls on the connection. */
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(10);

  /** Below Netty's 10 s for a TLS handshake, whose failure would look like wrong TLS settings. */
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(8);

  /** Below the idle timeout of any NAT. */
  private static final Duration CHECK_AFTER_IDLE = Duration.ofSeconds(5);

  /**
   * Connects to all addresses of a host name, and uses those that respond. By default, gRPC would
   * wait for the silent one again. The second policy applies if the first is not registered, as in
   * a jar that was packed without merging gRPC's service files.
   */
  private static final Map<String, ?> ALL_ADDRESSES =
      Map.of(
          "loadBalancingConfig",
          List.of(Map.of("round_robin", Map.of()), Map.of("pick_first", Map.of())));

  private record Cached(ManagedChannel channel, ConnectTimeout timeout) {
    boolean hasFailed() {
      return timeout.hasExpired()
          || channel.isShutdown()
          || channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE;
    }
  }

  private final Function<String, ManagedChannelBuilder<?>> builders;
  private final Duration handshakeTimeout;
  private final Duration pingAfter;
  private final Duration replyTimeout;
  private final @Nullable Duration checkAfterIdle;
  private final Map<String, Cached> channels = new ConcurrentHashMap<>();
  private final TimerThread timer = new TimerThread("tallyring-connections");
  private volatile boolean closed;

  /**
   * Creates an empty cache.
   *
   * @param builders returns the channel builder for an address, {@code host:port}
   */
  public ChannelCache(Function<String, ManagedChannelBuilder<?>> builders) {
    this(builders, HANDSHAKE_TIMEOUT, PING_AFTER, REPLY_TIMEOUT, null);
  }

  /**
   * Creates a cache that also replaces a connection that was dropped while idle; see {@link
   * IdleCheck}. It suits clients, which can be idle for long and may be behind a NAT.
   */
  public static ChannelCache checkingIdleConnections(
      Function<String, ManagedChannelBuilder<?>> builders) {
    return new ChannelCache(
        builders, HANDSHAKE_TIMEOUT, PING_AFTER, REPLY_TIMEOUT, CHECK_AFTER_IDLE);
  }

  /**
   * Creates a cache with custom timeouts.
   *
   * @param pingAfter the time without incoming data before a ping; gRPC raises it to at least 10 s
   * @param replyTimeout the time limit for the reply to a ping
   * @param checkAfterIdle the idle time after which a connection is checked; null for never
   */
  ChannelCache(
      Function<String, ManagedChannelBuilder<?>> builders,
      Duration handshakeTimeout,
      Duration pingAfter,
      Duration replyTimeout,
      @Nullable Duration checkAfterIdle) {
    this.builders = builders;
    this.handshakeTimeout = handshakeTimeout;
    this.pingAfter = pingAfter;
    this.replyTimeout = replyTimeout;
    this.checkAfterIdle = checkAfterIdle;
  }

  /**
   * Returns a channel that has not failed. After {@link #close}, its calls fail with UNAVAILABLE.
   *
   * @throws IllegalArgumentException if the address is malformed
   */
  public ManagedChannel channel(String address) {
    ManagedChannel channel = usable(address);
    // Checked last, because a concurrent close() may have missed a new channel.
    return closed ? channel.shutdownNow() : channel;
  }

  private ManagedChannel usable(String address) {
    Cached known = channels.computeIfAbsent(address, absent -> open(address, false));
    if (closed || !known.hasFailed()) {
      return known.channel;
    }
    // Calls in flight on an earlier connection still complete.
    known.channel.shutdown();
    // Not the record's equals, after which the JDK can retain the class loader of the channels.
    return channels.compute(
            address,
            (same, current) ->
                current == null || current.channel.equals(known.channel)
                    ? open(address, known.timeout.hasExpired())
                    : current)
        .channel;
  }

  private Cached open(String address, boolean afterTimeout) {
    ConnectTimeout timeout = new ConnectTimeout(address, handshakeTimeout, afterTimeout, timer);
    ManagedChannelBuilder<?> builder =
        builder(address)
            .intercept(timeout)
            .keepAliveTime(pingAfter.toNanos(), TimeUnit.NANOSECONDS)
            .keepAliveTimeout(replyTimeout.toNanos(), TimeUnit.NANOSECONDS);
    if (afterTimeout) {
      builder.defaultServiceConfig(ALL_ADDRESSES);
    }
    ManagedChannel channel =
        checkAfterIdle == null ? builder.build() : buildChecked(builder, address, checkAfterIdle);
    timeout.watch(channel);
    return new Cached(channel, timeout);
  }

  private ManagedChannel buildChecked(
      ManagedChannelBuilder<?> builder, String address, Duration idle) {
    IdleCheck check = new IdleCheck(address, idle, timer, () -> builder(address).build());
    ManagedChannel channel = builder.intercept(check).build();
    check.watch(channel);
    return channel;
  }

  private ManagedChannelBuilder<?> builder(String address) {
    return builders.apply(LenientHostResolver.target(address));
  }

  /**
   * Shuts down the channels to all other addresses. Calls on an established connection still
   * complete.
   */
  public void retainOnly(Collection<String> addresses) {
    channels.forEach((address, cached) -> {
      if (!addresses.contains(address) && channels.remove(address, cached)) {
        cached.channel.shutdown();
      }
    });
  }

  /**
   * Closes the connection to an address, and fails its calls with UNAVAILABLE, possibly on this
   * thread.
   */
  public void abort(String address) {
    Cached cached = channels.remove(address);
    if (cached != null) {
      cached.channel.shutdownNow();
    }
  }

  /** Closes all connections, and returns their channels, which terminate in the background. */
  public List<ManagedChannel> close() {
    closed = true;
    timer.close();
    return channels.values().stream().map(cached -> cached.channel.shutdownNow()).toList();
  }
}
