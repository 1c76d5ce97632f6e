package org.tallyring.shardserver.grpc;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.query.merge.ScanMerge;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;

/** Runs a scan at the owners of its ranges, for the checks of rules. Thread-safe. */
final class OwnerScans {

  private static final long TIMEOUT_SECONDS = 10;

  private final ClusterWatch watch;
  private final PeerChannels peers;

  OwnerScans(ClusterWatch watch, PeerChannels peers) {
    this.watch = watch;
    this.peers = peers;
  }

  /**
   * Blocks for the result of all requested ranges.
   *
   * @throws io.grpc.StatusRuntimeException INCOMPLETE if one is missing
   */
  ScanResponse complete(ScanRequest request) {
    ClusterView view = watch.view();
    List<Integer> wanted =
        request.getRangesCount() > 0
            ? request.getRangesList()
            : IntStream.range(0, view.ranges().size()).boxed().toList();
    Map<String, List<Integer>> byAddress =
        wanted.stream()
            .collect(
                Collectors.groupingBy(
                    id ->
                        RangeOwners.serving(view, id)
                            .orElseThrow(() -> ShardFanOut.incomplete(0, wanted.size()))
                            .getAddress()));
    List<CompletableFuture<ScanResponse>> parts = new ArrayList<>();
    byAddress.forEach(
        (address, ids) ->
            parts.add(
                Calls.toFuture(
                    ScanServiceGrpc.newFutureStub(peers.channel(address))
                        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .scan(request.toBuilder().clearRanges().addAllRanges(ids).build()))));
    ScanMerge merge = new ScanMerge(request);
    parts.forEach(part -> merge.add(part.join()));
    ScanResponse result = merge.result();
    if (result.getNotKeptCount() > 0) {
      throw Errors.of(
          Status.Code.OUT_OF_RANGE,
          ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED,
          "its buckets have expired. Raise the retention if this persists");
    }
    if (result.getRangesCount() < wanted.size()) {
      throw ShardFanOut.incomplete(result.getRangesCount(), wanted.size());
    }
    return result;
  }
}
