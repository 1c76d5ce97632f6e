package org.tallyring.shardserver.server;

import com.google.protobuf.ByteString;
import io.grpc.ClientInterceptor;
import io.grpc.Status;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.TellTimeRequest;
import org.tallyring.proto.internal.v1.TellTimeResponse;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.failure.Peers;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.ClusterHeader;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.PeerHandOffs;
import org.tallyring.transport.credential.Credentials;

/**
 * Calls other shards over gRPC. Heartbeats and hand-offs have their own connections, so that other
 * traffic does not delay them. Heartbeats also have their own thread.
 */
record GrpcPeers(PeerChannels channels, PeerChannels heartbeats, PeerHandOffs handOffs)
    implements Peers, AutoCloseable {

  /** Long, because a late response still ends a suspicion. */
  private static final long HEARTBEAT_TIMEOUT_SECONDS = 5;

  /** Larger than an Ethernet frame. It does not fill a jumbo frame. */
  private static final TellTimeRequest HEARTBEAT =
      TellTimeRequest.newBuilder().setPadding(ByteString.copyFrom(new byte[1_500])).build();

  GrpcPeers(String shardId, ClusterWatch watch, Credentials credentials) {
    this(shardId, watch, credentials, new ClusterHeader(watch.view().config().getId()).sender());
  }

  private GrpcPeers(
      String shardId, ClusterWatch watch, Credentials credentials, ClientInterceptor cluster) {
    this(
        PeerChannels.overNetwork(credentials, cluster),
        PeerChannels.onOwnThread(credentials, cluster),
        new PeerHandOffs(shardId, watch, PeerChannels.overNetwork(credentials, cluster)));
  }

  @Override
  public CompletableFuture<TellTimeResponse> heartbeat(Member peer) {
    return tellTime(heartbeats, peer.getAddress())
        .whenComplete((time, failure) -> {
          // TCP's backoff would hide the repair of a link for as long as it was broken.
          if (failure != null
              && Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED) {
            heartbeats.disconnect(peer.getAddress());
          }
        });
  }

  @Override
  public Set<String> checkCalls(Set<String> addresses) {
    return channels.stalls().check(addresses, address -> tellTime(channels, address));
  }

  @Override
  public void probe(Member peer) {
    var _ = tellTime(channels, peer.getAddress());
  }

  private static CompletableFuture<TellTimeResponse> tellTime(PeerChannels over, String address) {
    return Calls.toFuture(
        over.ranges(address)
            .withDeadlineAfter(HEARTBEAT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .tellTime(HEARTBEAT));
  }

  @Override
  public CompletableFuture<List<RangeStatus>> listRanges(Member peer) {
    return channels.listRanges(peer);
  }

  @Override
  public void close() {
    channels.close();
    heartbeats.close();
    handOffs.close();
  }
}
