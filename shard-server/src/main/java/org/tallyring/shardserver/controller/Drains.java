package org.tallyring.shardserver.controller;

import io.grpc.Status.Code;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.Drain;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ConflictException;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.topology.name.NameRules;

/**
 * Submits drain requests. Any process may do so: a request is added to the assignment with a
 * compare-and-set, where every controller finds it. Thread-safe.
 */
public final class Drains {

  private final Coordination coordination;

  public Drains(Coordination coordination) {
    this.coordination = coordination;
  }

  /**
   * Requests that a shard be drained until its process exits. Idempotent. Completes once the
   * request is stored, with the number of ranges that still name the shard.
   *
   * <p>Fails with SHARD_NOT_FOUND if the shard is not live, and with LAST_SHARD if no other shard
   * can take its ranges.
   */
  public CompletableFuture<Integer> add(String shardId) {
    String violation = NameRules.violation("shard", shardId);
    if (violation != null) {
      return CompletableFuture.failedFuture(
          Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, "shard_id", violation));
    }
    return coordination.assignment().read().thenCompose(stored -> add(shardId, stored));
  }

  private CompletableFuture<Integer> add(String shardId, Versioned<AssignmentTarget> stored) {
    ClusterView view = coordination.watch().view().withAssignment(stored);
    Member member = view.members().get(shardId);
    if (member == null) {
      return CompletableFuture.failedFuture(
          Errors.of(
              Code.NOT_FOUND,
              ErrorReason.ERROR_REASON_SHARD_NOT_FOUND,
              "shard " + shardId + " is not live. Live shards: " + view.members().keySet()));
    }
    if (view.draining().contains(shardId)) {
      return CompletableFuture.completedFuture(view.rangesOwnedOrAssigned(shardId));
    }
    if (view.otherEligibleShards(shardId).isEmpty()) {
      return CompletableFuture.failedFuture(
          Errors.of(
              Code.FAILED_PRECONDITION,
              ErrorReason.ERROR_REASON_LAST_SHARD,
              "cannot drain shard "
                  + shardId
                  + ": no other shard can take its ranges. Start another shard first"));
    }
    AssignmentTarget withDrain =
        stored.value().toBuilder()
            .addDrains(
                Drain.newBuilder().setShardId(shardId).setIncarnation(member.getIncarnation()))
            .build();
    return coordination
        .assignment()
        .compareAndSet(stored.version(), withDrain)
        .thenApply(done -> view.rangesOwnedOrAssigned(shardId))
        .exceptionallyCompose(
            failure ->
                isConflict(failure) ? add(shardId) : CompletableFuture.failedFuture(failure));
  }

  private static boolean isConflict(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof ConflictException;
  }
}
