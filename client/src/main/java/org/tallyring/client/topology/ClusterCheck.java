package org.tallyring.client.topology;

import io.grpc.Attributes;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.transport.channel.ReleaseCheck;

/**
 * Fails the calls to one address with UNAVAILABLE while its server belongs to another cluster, or
 * to one that is too old. It requests the server's topology once per connection.
 *
 * <p>A channel reconnects without notice. Call credentials are the only hook of gRPC that knows the
 * connection of a call, and can delay the call. Thread-safe.
 *
 * <p>Addresses pass between clusters, as when Kubernetes reuses those of pods. The check costs one
 * round trip per connection. Aggregators make it too, with their seeds as the configured servers.
 */
final class ClusterCheck implements ClientInterceptor {

  private static final long TIMEOUT_SECONDS = 10;

  /** The topology of the server behind a connection, which its attributes identify. */
  private record Peer(Attributes connection, CompletableFuture<Topology> topology) {}

  private final boolean isSeed;
  private final Supplier<@Nullable ClusterTopology> own;
  private volatile @Nullable Peer peer;

  /**
   * @param isSeed whether calls proceed if the check gets no result, so that they report the error
   *     of a configured server, such as an invalid token
   * @param own returns the topology of the expected cluster; null to accept any
   */
  ClusterCheck(boolean isSeed, Supplier<@Nullable ClusterTopology> own) {
    this.isSeed = isSeed;
    this.own = own;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return next.newCall(
        method,
        options.withCallCredentials(
            new CallCredentials() {
              @Override
              public void applyRequestMetadata(
                  RequestInfo request, Executor executor, MetadataApplier call) {
                check(next, request.getTransportAttrs(), call);
              }
            }));
  }

  @SuppressWarnings("ReferenceEquality") // Successive connections can have equal attributes.
  private void check(Channel channel, Attributes connection, CallCredentials.MetadataApplier call) {
    Peer known = peer;
    if (known == null || known.connection != connection) {
      known = new Peer(connection, new CompletableFuture<>());
      peer = known;
      requestTopology(channel, known.topology);
    }
    var _ =
        known.topology.whenComplete((topology, failure) -> {
          String reason = failure == null ? violation(topology) : ShardChannels.textOf(failure);
          if (reason == null) {
            call.apply(new Metadata());
            return;
          }
          // Not cached, because an aggregator can change its cluster on the same connection.
          peer = null;
          if (failure != null && (isSeed || isNoCluster(failure))) {
            call.apply(new Metadata());
          } else {
            call.fail(Status.UNAVAILABLE.withDescription(reason));
          }
        });
  }

  private @Nullable String violation(Topology topology) {
    String outdated = ReleaseCheck.violation(topology);
    ClusterTopology expected = own.get();
    return outdated == null && expected != null && expected.isOtherCluster(topology)
        ? TopologyFeed.OTHER_CLUSTER
        : outdated;
  }

  /** Every server of a cluster has the service, so the call can do no harm at one without it. */
  private static boolean isNoCluster(Throwable failure) {
    return Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED;
  }

  private static void requestTopology(Channel channel, CompletableFuture<Topology> result) {
    StreamObserver<GetTopologyResponse> observer =
        new StreamObserver<>() {
          @Override
          public void onNext(GetTopologyResponse response) {
            result.complete(response.getTopology());
          }

          @Override
          public void onError(Throwable failure) {
            result.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {
            onError(Status.UNAVAILABLE.withDescription("no topology").asException());
          }
        };
    // Other calls share the result, so it must outlast a cancellation of the first.
    Context.ROOT.run(() ->
        TopologyServiceGrpc.newStub(channel)
            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .getTopology(GetTopologyRequest.getDefaultInstance(), observer));
  }
}
