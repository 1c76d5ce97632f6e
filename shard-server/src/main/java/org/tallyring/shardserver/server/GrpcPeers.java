package org.tallyring.shardserver.server;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.TellTimeRequest;
import org.tallyring.proto.internal.v1.TellTimeResponse;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.grpc.RangeListing;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.PeerHandOffs;

/**
 * Calls other shards over gRPC. Heartbeats and hand-offs have their own connections, so that other
 * traffic does not delay them.
 */
record GrpcPeers(PeerChannels channels, PeerChannels heartbeats, PeerHandOffs handOffs)
    implements Peers, AutoCloseable {

  /** Long, because a late response still ends a suspicion. */
  private static final long HEARTBEAT_TIMEOUT_SECONDS = 5;

  GrpcPeers(String shardId, ClusterWatch watch, Credentials credentials) {
    this(
        PeerChannels.overNetwork(credentials),
        PeerChannels.overNetwork(credentials),
        new PeerHandOffs(shardId, watch, PeerChannels.overNetwork(credentials)));
  }

  @Override
  public CompletableFuture<Long> heartbeat(Member peer) {
    return Calls.toFuture(
            heartbeats
                .ranges(peer.getAddress())
                .withDeadlineAfter(HEARTBEAT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .tellTime(TellTimeRequest.getDefaultInstance()))
        .thenApply(TellTimeResponse::getNowMillis);
  }

  @Override
  public CompletableFuture<List<RangeStatus>> listRanges(Member peer) {
    return RangeListing.request(channels, peer);
  }

  @Override
  public void close() {
    channels.close();
    heartbeats.close();
    handOffs.close();
  }
}
