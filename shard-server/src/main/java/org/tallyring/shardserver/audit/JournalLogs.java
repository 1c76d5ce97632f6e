package org.tallyring.shardserver.audit;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.Optional;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.JournalPosition;
import org.tallyring.proto.v1.ReadLogRequest;
import org.tallyring.proto.v1.ReadLogResponse;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.peer.StreamRelay;

/**
 * Serves ReadLog. Requests for remote ranges are forwarded, because only the owner knows the last
 * acknowledged entry of the open segment.
 */
public final class JournalLogs {

  private final RangeOwners owners;
  private final ClusterWatch watch;
  private final ShardRanges ranges;
  private final PeerChannels peers;

  public JournalLogs(
      RangeOwners owners, ClusterWatch watch, ShardRanges ranges, PeerChannels peers) {
    this.owners = owners;
    this.watch = watch;
    this.ranges = ranges;
    this.peers = peers;
  }

  /**
   * Starts a call. It must run before the gRPC handler returns.
   *
   * @throws StatusRuntimeException if the request is invalid or no shard serves the range
   */
  public void begin(ReadLogRequest request, ServerCallStreamObserver<ReadLogResponse> call) {
    int rangeId = request.getRangeId();
    RangeOwners.checkRange(rangeId, watch.view().config().getRangeCount());
    JournalPosition from = request.getFrom();
    if (from.getSegment() < 0 || from.getEntry() < 0) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "from",
          from.getSegment() + ":" + from.getEntry(),
          "non-negative");
    }
    Optional<RangeHandle> held =
        ranges.find(rangeId).filter(range -> range.state() == RangeState.SERVING);
    if (held.isPresent()) {
      new LogFeed(request, call).begin(ranges.audit().journal(held.get()));
      return;
    }
    String address =
        owners
            .peerServing(rangeId)
            .map(Member::getAddress)
            .orElseThrow(() -> RangeOwners.unavailable(rangeId));
    peers.adminStreams(address).readLog(request, new StreamRelay<>(call));
  }
}
