package org.tallyring.shardserver.peer;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.HandOffRangeRequest;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.ownership.term.HandOffRequests;
import org.tallyring.shardserver.ownership.term.HandOffResult;

/** Requests range hand-offs from other shards over gRPC. Thread-safe. */
public final class PeerHandOffs implements HandOffRequests, AutoCloseable {

  /** The owner waits for its in-flight appends, which take at most one bookie timeout. */
  private static final long TIMEOUT_SECONDS = 5;

  private final String shardId;
  private final ClusterWatch watch;
  private final PeerChannels peers;

  public PeerHandOffs(String shardId, ClusterWatch watch, PeerChannels peers) {
    this.shardId = shardId;
    this.watch = watch;
    this.peers = peers;
    peers.abortCallsToFailedShards(watch);
  }

  @Override
  public void expect(String owner) {
    Member member = watch.view().members().get(owner);
    if (member != null) {
      peers.connectTo(member.getAddress());
    }
  }

  @Override
  public CompletableFuture<Optional<HandOffResult>> handOff(String owner, int rangeId, long epoch) {
    Member member = watch.view().members().get(owner);
    if (member == null) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("cannot request a hand-off: owner " + owner + " is not live"));
    }
    return Calls.toFuture(
            peers
                .ranges(member.getAddress())
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .handOffRange(
                    HandOffRangeRequest.newBuilder()
                        .setRangeId(rangeId)
                        .setEpoch(epoch)
                        .setTo(shardId)
                        .build()))
        .thenApply(response -> HandOffCalls.fromProto(response, epoch))
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(HandOffCalls.fromStatus(Errors.unwrap(failure))));
  }

  @Override
  public void close() {
    peers.close();
  }
}
