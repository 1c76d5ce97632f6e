package org.tallyring.shardserver.peer;

import io.grpc.Status.Code;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.HandOffRangeRequest;
import org.tallyring.proto.internal.v1.HandOffRangeResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.ownership.HandOffRefusedException;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.HandOffResult;

/** Implements the owner's side of the hand-off RPC and decodes its results for the caller. */
public final class HandOffCalls {

  /** The suggested retry delay when the owner's cluster view is stale. */
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private HandOffCalls() {}

  /** Hands off a local range to the calling shard. */
  public static void respond(
      ShardRanges ranges, HandOffRangeRequest request, StreamObserver<HandOffRangeResponse> call) {
    int rangeId = request.getRangeId();
    RangeOwners.checkRange(rangeId, ranges.rangeCount());
    Calls.respond(
        call,
        ranges
            .handOff(rangeId, request.getEpoch(), request.getTo())
            .thenApply(HandOffCalls::toProto)
            .exceptionallyCompose(
                failure -> CompletableFuture.failedFuture(toStatus(Errors.unwrap(failure)))));
  }

  private static HandOffRangeResponse toProto(Optional<HandOffResult> handedOff) {
    HandOffRangeResponse.Builder response = HandOffRangeResponse.newBuilder();
    handedOff.ifPresent(
        left -> response.setIncrements(left.increments()).setStoppedMillis(left.stoppedMillis()));
    return response.build();
  }

  private static Throwable toStatus(Throwable failure) {
    return failure instanceof HandOffRefusedException
        ? Errors.retryable(
            Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
            String.valueOf(failure.getMessage()),
            RETRY_DELAY)
        : failure;
  }

  /** Decodes the response of the owner at the given epoch. */
  static Optional<HandOffResult> fromProto(HandOffRangeResponse response, long epoch) {
    return response.hasIncrements()
        ? Optional.of(
            new HandOffResult(epoch, response.getIncrements(), response.getStoppedMillis()))
        : Optional.empty();
  }

  /** Distinguishes a rejection, after which the owner keeps serving, from other failures. */
  static Throwable fromStatus(Throwable failure) {
    return Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF
        ? new HandOffRefusedException(String.valueOf(failure.getMessage()))
        : failure;
  }
}
