package org.tallyring.shardserver.grpc;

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
import org.tallyring.shardserver.controller.Rebalancer;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.topology.range.RangeTable;

/** The gRPC server of a shard. */
public final class ShardEndpoint implements AutoCloseable {

  /** How long calls under way may take when the server stops. */
  private static final long GRACE_MILLIS = 500;

  /** After how long without a byte a caller is asked for a sign, and how long that may take. */
  private static final Duration QUIET = Duration.ofSeconds(30);

  private static final Duration ANSWER = Duration.ofSeconds(10);

  /** How often callers may ask; who asks more often is cut off. */
  private static final Duration ASKED_AT_MOST_EVERY = Duration.ofSeconds(10);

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
      PeerChannels peers,
      InstantSource clock,
      ScheduledExecutorService scheduler,
      ServerSecurity security,
      ServerLimits limits) {
    calls = new InFlightCalls(limits.calls());
    connections = new ConnectionLimiter(limits.mostConnections());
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
            peers,
            clock,
            scheduler,
            callThreads.others(),
            security,
            calls);
    // grpc-java's neutral builder knows ports only and would listen on every address.
    server =
        services
            .addTo(
                noticingLoss(
                    connections.of(
                        NettyServerBuilder.forAddress(
                            new InetSocketAddress(host, port), security.forServer())),
                    QUIET,
                    ANSWER))
            // Added last, so it runs first.
            .intercept(new DeniedCallInterceptor(new DeniedCallLog(security, clock)))
            .maxInboundMetadataSize(limits.headerBytes())
            .addStreamTracerFactory(received)
            .directExecutor()
            .callExecutor(callThreads)
            .build();
  }

  /**
   * Has the server let go of callers that are gone without a word, and answer those who want to
   * know the same of it.
   */
  static NettyServerBuilder noticingLoss(
      NettyServerBuilder builder, Duration quiet, Duration answer) {
    return builder
        .keepAliveTime(quiet.toNanos(), TimeUnit.NANOSECONDS)
        .keepAliveTimeout(answer.toNanos(), TimeUnit.NANOSECONDS)
        .permitKeepAliveTime(ASKED_AT_MOST_EVERY.toNanos(), TimeUnit.NANOSECONDS)
        .permitKeepAliveWithoutCalls(true);
  }

  /**
   * Listens.
   *
   * @return the port
   * @throws IOException if it cannot be bound
   */
  public int start() throws IOException {
    return server.start().getPort();
  }

  /** Learns which shards this process has, this one among them. */
  public void meet(List<ShardEndpoint> neighbours) {
    services.meet(neighbours.stream().map(each -> each.services).toList());
  }

  /** Answers an aggregator of this process as the call of that name does. */
  public CompletableFuture<CollectTopKResponse> collectTopK(CollectTopKRequest request) {
    return services.collectTopK(request);
  }

  /** The port that is listened on. */
  public int port() {
    return server.getPort();
  }

  /** The calls that are under way. */
  public InFlightCalls calls() {
    return calls;
  }

  /** How many connections are open. */
  public int connections() {
    return connections.open();
  }

  /** How many bytes of messages were received so far. */
  public long receivedBytes() {
    return received.sum();
  }

  /** Sets what the health service answers. */
  public void healthy(boolean serving) {
    services.healthy(serving);
  }

  /** Takes no new calls, lets those under way finish for a moment, ends the rest. */
  @Override
  public void close() {
    services.sayGoodbye();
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
