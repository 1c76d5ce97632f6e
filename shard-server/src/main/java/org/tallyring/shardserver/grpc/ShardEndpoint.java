package org.tallyring.shardserver.grpc;

import io.grpc.Deadline;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.tallyring.access.DeniedCallInterceptor;
import org.tallyring.access.DeniedCallLog;
import org.tallyring.access.InFlightCalls;
import org.tallyring.access.ServerLimits;
import org.tallyring.access.ServerSecurity;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.shardserver.controller.Rebalancer;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.ownership.ShardMeters;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.topology.range.RangeTable;

/** The gRPC server of a shard. */
public final class ShardEndpoint implements AutoCloseable {

  /** How long in-flight calls may take to finish at shutdown. */
  private static final long GRACE_MILLIS = 500;

  /** Idle time before the server sends a keepalive ping. */
  private static final Duration KEEPALIVE_TIME = Duration.ofSeconds(30);

  private static final Duration KEEPALIVE_TIMEOUT = Duration.ofSeconds(10);

  /** Clients that ping more often than this are disconnected. */
  private static final Duration MIN_PING_INTERVAL = Duration.ofSeconds(10);

  private final ReceivedBytes received = new ReceivedBytes();
  private final InFlightCalls calls;
  private final ConnectionLimiter connections;
  private final CallThreads callThreads;
  private final ShardServices services;
  private final Server server;

  /** Builds the server; it does not listen yet. */
  public ShardEndpoint(
      String cluster,
      String shardId,
      String host,
      int port,
      RangeTable table,
      ShardRanges ranges,
      Coordination coordination,
      RangeListing listing,
      Rebalancer rebalancer,
      SnapshotArchive archive,
      RegisteredBookies bookies,
      ShardMeters meters,
      PeerChannels peers,
      InstantSource clock,
      ScheduledExecutorService scheduler,
      ServerSecurity security,
      ServerLimits limits) {
    calls = new InFlightCalls(limits.calls());
    connections = new ConnectionLimiter(limits.maxConnections());
    callThreads = new CallThreads(shardId);
    services =
        new ShardServices(
            cluster,
            shardId,
            table,
            ranges,
            coordination,
            listing,
            rebalancer,
            archive,
            bookies,
            meters,
            peers,
            clock,
            scheduler,
            callThreads.others(),
            security,
            calls);
    // grpc-java's transport-neutral builder takes only a port and would bind every address.
    server =
        services
            .addTo(
                withKeepalive(
                    connections.of(
                        NettyServerBuilder.forAddress(
                            new InetSocketAddress(host, port), security.forServer())),
                    KEEPALIVE_TIME,
                    KEEPALIVE_TIMEOUT))
            // Added last, so it runs first.
            .intercept(new DeniedCallInterceptor(new DeniedCallLog(security, clock)))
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

  /** Registers the shards of this process, including this one. */
  public void setColocated(List<ShardEndpoint> neighbours) {
    services.setColocated(neighbours.stream().map(each -> each.services).toList());
  }

  /** Serves CollectTopK to an aggregator in this process, bypassing gRPC. */
  public CompletableFuture<CollectTopKResponse> collectTopK(CollectTopKRequest request) {
    return services.collectTopK(request);
  }

  /** Serves Record to an aggregator in this process, bypassing gRPC. */
  public CompletableFuture<RecordResponse> record(RecordRequest request, Deadline deadline) {
    return services.record(request, deadline);
  }

  public int port() {
    return server.getPort();
  }

  public InFlightCalls calls() {
    return calls;
  }

  /** The number of open connections. */
  public int connections() {
    return connections.open();
  }

  /** The total wire bytes of received messages. */
  public long receivedBytes() {
    return received.sum();
  }

  /** Sets the status that the health service reports. */
  public void healthy(boolean serving) {
    services.healthy(serving);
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
