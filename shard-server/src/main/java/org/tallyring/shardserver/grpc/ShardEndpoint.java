package org.tallyring.shardserver.grpc;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.rpc.overload.ServerLimits;
import org.tallyring.shardserver.peer.ClusterHeader;

/** The transport of a shard's services: its port, TLS, keepalive and connection limit. */
public final class ShardEndpoint implements AutoCloseable {

  /** How long in-flight calls may take to finish at shutdown. */
  private static final long GRACE_MILLIS = 500;

  /** Idle time before the server sends a keepalive ping. */
  private static final Duration KEEPALIVE_TIME = Duration.ofSeconds(30);

  private static final Duration KEEPALIVE_TIMEOUT = Duration.ofSeconds(10);

  /** Clients that ping more often than this are disconnected. */
  private static final Duration MIN_PING_INTERVAL = Duration.ofSeconds(10);

  private final ReceivedBytes received = new ReceivedBytes();

  private final ConnectionLimiter connections;
  private final CallThreads callThreads;
  private final ShardServices services;
  private final Server server;

  /** Builds the server; it does not listen yet. Closing it closes the services and the threads. */
  public ShardEndpoint(
      InetSocketAddress address,
      ShardServices services,
      CallThreads callThreads,
      ServerSecurity security,
      ServerLimits limits,
      ClusterHeader cluster) {
    this.services = services;
    this.callThreads = callThreads;
    connections = new ConnectionLimiter(limits.maxConnections());
    ConnectionLimiter.THREADS.forEach(services.admission::watch);
    services.admission.watch(callThreads.others());
    services.admission.watch(Blocking.THREADS);
    // grpc-java's transport-neutral builder takes only a port and would bind every address.
    server =
        services
            .addTo(
                withKeepalive(
                    connections.of(NettyServerBuilder.forAddress(address, security.forServer())),
                    KEEPALIVE_TIME,
                    KEEPALIVE_TIMEOUT))
            .intercept(cluster)
            .maxInboundMetadataSize(limits.headerBytes())
            .addStreamTracerFactory(received)
            .directExecutor()
            .callExecutor(callThreads)
            .build();
  }

  /** Enables keepalive pings to detect dead clients, and permits clients to send their own. */
  static NettyServerBuilder withKeepalive(
      NettyServerBuilder builder, Duration time, Duration timeout) {
    return builder
        .keepAliveTime(time.toNanos(), TimeUnit.NANOSECONDS)
        .keepAliveTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .permitKeepAliveTime(MIN_PING_INTERVAL.toNanos(), TimeUnit.NANOSECONDS)
        .permitKeepAliveWithoutCalls(true);
  }

  /**
   * Starts listening.
   *
   * @return the bound port
   * @throws IOException if the port cannot be bound
   */
  public int start() throws IOException {
    return server.start().getPort();
  }

  public int port() {
    return server.getPort();
  }

  /** The number of open connections. */
  public int connections() {
    return connections.open();
  }

  /** The total wire bytes of received messages. */
  public long receivedBytes() {
    return received.sum();
  }

  /** Rejects new calls, gives in-flight calls a grace period, then cancels the rest. */
  @Override
  public void close() {
    services.announceShutdown();
    server.shutdown();
    try {
      if (!server.awaitTermination(GRACE_MILLIS, TimeUnit.MILLISECONDS)) {
        server.shutdownNow();
        server.awaitTermination(GRACE_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
    services.close();
    callThreads.close();
  }
}
