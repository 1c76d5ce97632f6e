package org.tallyring.shardserver.grpc.peer;

import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceFutureStub;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceStub;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceFutureStub;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceStub;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;

/**
 * Caches channels to other shards by address, created on first use. Thread-safe.
 *
 * <p>After a failed connection, gRPC backs off for up to two minutes and fails calls with the last
 * error. Callers here have reason to believe that the peer is up, so a failed channel is replaced
 * with a new one, which connects on its first call.
 */
public final class PeerChannels implements AutoCloseable {

  /** Idle time before a keepalive ping, while calls are open. */
  private static final long KEEPALIVE_TIME_SECONDS = 30;

  /** Must exceed a garbage collection pause. */
  private static final long KEEPALIVE_TIMEOUT_SECONDS = 10;

  /** A starting shard may treat its predecessor as dead after this long without a response. */
  private static final long PROBE_TIMEOUT_SECONDS = 2;

  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final Function<String, ManagedChannel> connect;

  /**
   * Creates an empty cache.
   *
   * @param connect creates the channel to an address
   */
  public PeerChannels(Function<String, ManagedChannel> connect) {
    this.connect = connect;
  }

  /** Creates a cache of network channels. */
  public static PeerChannels overNetwork(Credentials credentials) {
    return new PeerChannels(address -> connect(address, credentials));
  }

  private static ManagedChannel connect(String address, Credentials credentials) {
    return Grpc.newChannelBuilder(address, credentials.forChannel())
        .maxInboundMessageSize(2 * ErrorInterceptor.MAX_MESSAGE_BYTES)
        .keepAliveTime(KEEPALIVE_TIME_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .build();
  }

  /**
   * From now on, fails the calls to a shard with UNAVAILABLE when it drops out of the cluster view,
   * so that callers retry at the new owner instead of waiting for a paused process. A shard that
   * leaves after a drain still completes its calls.
   */
  void abortCallsToFailedShards(ClusterWatch watch) {
    AtomicReference<ClusterView> last = new AtomicReference<>(watch.view());
    watch.listen(
        view -> {
          ClusterView previous = last.getAndSet(view);
          for (Member member : previous.members().values()) {
            String id = member.getId();
            if (!view.members().containsKey(id)
                && (!previous.draining().contains(id) || view.rangesOwnedOrAssigned(id) > 0)) {
              abort(member.getAddress());
            }
          }
        });
  }

  private void abort(String address) {
    ManagedChannel channel = channels.remove(address);
    if (channel != null) {
      channel.shutdownNow();
    }
  }

  /** Starts connecting if the channel is idle. */
  void connectTo(String address) {
    channel(address).getState(true);
  }

  public RangeServiceFutureStub ranges(String address) {
    return RangeServiceGrpc.newFutureStub(channel(address));
  }

  public RangeServiceStub rangeStreams(String address) {
    return RangeServiceGrpc.newStub(channel(address));
  }

  public AdminServiceFutureStub admin(String address) {
    return AdminServiceGrpc.newFutureStub(channel(address));
  }

  public AdminServiceStub adminStreams(String address) {
    return AdminServiceGrpc.newStub(channel(address));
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
    return channels.compute(
        address,
        (same, known) -> {
          if (known != null && known.getState(false) != ConnectivityState.TRANSIENT_FAILURE) {
            return known;
          }
          if (known != null) {
            // Calls in flight on the old channel run to completion.
            known.shutdown();
          }
          return connect.apply(address);
        });
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }
}
