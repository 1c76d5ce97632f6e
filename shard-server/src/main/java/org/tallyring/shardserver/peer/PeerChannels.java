package org.tallyring.shardserver.peer;

import io.grpc.CallOptions;
import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.stub.ClientCalls;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceFutureStub;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceStub;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ListRangesRequest;
import org.tallyring.proto.v1.ListRangesResponse;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.rpc.call.MethodPolicy;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.transport.channel.ChannelCache;
import org.tallyring.transport.credential.Credentials;

/** The channels to other shards. {@link ChannelCache} replaces those that fail. Thread-safe. */
public final class PeerChannels implements AutoCloseable {

  /** A starting shard may treat its predecessor as dead after this long without a response. */
  private static final long PROBE_TIMEOUT_SECONDS = 2;

  private static final long LISTING_TIMEOUT_SECONDS = 5;

  private final CallStalls stalls = new CallStalls();
  private final ChannelCache channels;

  /**
   * Creates an empty cache.
   *
   * @param builders returns the channel builder for an address
   */
  public PeerChannels(Function<String, ManagedChannelBuilder<?>> builders) {
    channels =
        new ChannelCache(address -> builders.apply(address).intercept(stalls.observer(address)));
  }

  /**
   * Creates a cache of network channels with a thread of their own, for calls that must be prompt.
   */
  public static PeerChannels onOwnThread(
      Credentials credentials, ClientInterceptor... interceptors) {
    return new PeerChannels(address ->
        NettyChannelBuilder.forTarget(address, credentials.forChannel())
            .intercept(interceptors)
            .eventLoopGroup(OwnThread.LOOP)
            .channelType(NioSocketChannel.class)
            .directExecutor());
  }

  /** The thread starts on first use, and serves all shards of the process. */
  private static final class OwnThread {
    static final EventLoopGroup LOOP =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("grpc-heartbeats", true), NioIoHandler.newFactory());
  }

  /** Creates a cache of network channels. */
  public static PeerChannels overNetwork(
      Credentials credentials, ClientInterceptor... interceptors) {
    return new PeerChannels(address ->
        Grpc.newChannelBuilder(address, credentials.forChannel())
            .intercept(interceptors)
            .maxInboundMessageSize(2 * MethodPolicy.MAX_MESSAGE_BYTES));
  }

  /**
   * From now on, fails the calls to a shard with UNAVAILABLE when it drops out of the cluster view,
   * so that callers retry at the new owner instead of waiting for a paused process. A shard that
   * leaves after a drain still completes its calls.
   */
  void abortCallsToFailedShards(ClusterWatch watch) {
    AtomicReference<ClusterView> last = new AtomicReference<>(watch.view());
    watch.listen(view -> {
      ClusterView previous = last.getAndSet(view);
      for (Member member : previous.members().values()) {
        String id = member.getId();
        if (!view.members().containsKey(id)
            && (!previous.draining().contains(id) || view.rangesOwnedOrAssigned(id) > 0)) {
          channels.abort(member.getAddress());
        }
      }
    });
  }

  /** Observes the calls on these channels. */
  public CallStalls stalls() {
    return stalls;
  }

  /** Closes an established connection, and fails its calls. A handshake in progress continues. */
  public void disconnect(String address) {
    if (channel(address).getState(false) == ConnectivityState.READY) {
      channels.abort(address);
    }
  }

  /** Starts connecting if the channel is idle. */
  void connectTo(String address) {
    channel(address).getState(true);
  }

  /** Makes a unary call with a deadline. */
  public <Q, R> CompletableFuture<R> call(
      Member shard, MethodDescriptor<Q, R> method, Q request, long timeoutSeconds) {
    return call(
        shard,
        method,
        request,
        CallOptions.DEFAULT.withDeadlineAfter(timeoutSeconds, TimeUnit.SECONDS));
  }

  /** Makes a unary call with the deadline of the current context. */
  public <Q, R> CompletableFuture<R> call(Member shard, MethodDescriptor<Q, R> method, Q request) {
    return call(shard, method, request, CallOptions.DEFAULT);
  }

  private <Q, R> CompletableFuture<R> call(
      Member shard, MethodDescriptor<Q, R> method, Q request, CallOptions options) {
    return Calls.toFuture(
        ClientCalls.futureUnaryCall(channel(shard.getAddress()).newCall(method, options), request));
  }

  /** Makes a server-streaming call in the current context, and blocks until it has ended. */
  public <Q, R> void stream(
      Member shard, MethodDescriptor<Q, R> method, Q request, Consumer<R> responses) {
    ClientCalls.blockingServerStreamingCall(
            channel(shard.getAddress()), method, CallOptions.DEFAULT, request)
        .forEachRemaining(responses);
  }

  /** Requests the status of the ranges that a peer serves. */
  public CompletableFuture<List<RangeStatus>> listRanges(Member peer) {
    ListRangesRequest request = LocalOnly.set(ListRangesRequest.getDefaultInstance());
    return call(peer, AdminServiceGrpc.getListRangesMethod(), request, LISTING_TIMEOUT_SECONDS)
        .thenApply(ListRangesResponse::getRangesList);
  }

  public RangeServiceFutureStub ranges(String address) {
    return RangeServiceGrpc.newFutureStub(channel(address));
  }

  public RangeServiceStub rangeStreams(String address) {
    return RangeServiceGrpc.newStub(channel(address));
  }

  /** The health service name that identifies a specific shard. */
  public static String healthName(String shardId) {
    return "tallyring.shard/" + shardId;
  }

  /** Whether the shard with this id is running at the address. Blocks for up to 2 s. */
  public boolean isRunning(String shardId, String address) {
    try {
      HealthCheckRequest request =
          HealthCheckRequest.newBuilder().setService(healthName(shardId)).build();
      return HealthGrpc.newBlockingStub(channel(address))
              .withDeadlineAfter(PROBE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
              .check(request)
              .getStatus()
          == ServingStatus.SERVING;
    } catch (StatusRuntimeException unreachableOrOtherShard) {
      return false;
    }
  }

  public ManagedChannel channel(String address) {
    return channels.channel(address);
  }

  @Override
  public void close() {
    channels.close();
  }
}
