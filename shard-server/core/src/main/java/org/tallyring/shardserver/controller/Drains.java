package org.tallyring.shardserver.controller;

import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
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
 * Submits and cancels drain requests. Any process may do so: a compare-and-set changes the
 * assignment, where every controller finds them. Thread-safe.
 */
public final class Drains {

  private final Coordination coordination;

  public Drains(Coordination coordination) {
    this.coordination = coordination;
  }

  /**
   * Requests that a shard be drained until its process exits or the request is removed. Idempotent.
   * Completes once the request is stored, with the number of ranges that still name the shard.
   *
   * <p>Fails with SHARD_NOT_FOUND if the shard is not live, and with LAST_SHARD if no other shard
   * can take its ranges.
   */
  public CompletableFuture<Integer> add(String shardId) {
    return change(shardId, this::add);
  }

  private CompletableFuture<Integer> add(Member shard, ClusterView view) {
    String shardId = shard.getId();
    if (view.draining().contains(shardId)) {
      return CompletableFuture.completedFuture(view.rangesOwnedOrAssigned(shardId));
    }
    if (view.otherEligibleShards(shardId).isEmpty()) {
      throw Errors.of(
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_LAST_SHARD,
          "cannot drain shard "
              + shardId
              + ": no other shard can take its ranges. Start another shard first");
    }
    List<Drain> drains = new ArrayList<>(view.assignment().value().getDrainsList());
    drains.add(
        Drain.newBuilder().setShardId(shardId).setIncarnation(shard.getIncarnation()).build());
    return store(view, drains).thenApply(done -> view.rangesOwnedOrAssigned(shardId));
  }

  /**
   * Cancels the drain of a shard. Idempotent. Completes with whether there was one.
   *
   * <p>Fails with SHARD_NOT_FOUND if the shard is not live.
   */
  public CompletableFuture<Boolean> remove(String shardId) {
    return change(shardId, this::remove);
  }

  private CompletableFuture<Boolean> remove(Member shard, ClusterView view) {
    if (!view.draining().contains(shard.getId())) {
      return CompletableFuture.completedFuture(false);
    }
    List<Drain> drains = new ArrayList<>(view.assignment().value().getDrainsList());
    drains.removeIf(drain -> drain.getShardId().equals(shard.getId()));
    return store(view, drains).thenApply(done -> true);
  }

  /** Applies a change for a live shard to the newest assignment, and again after a conflict. */
  private <T> CompletableFuture<T> change(
      String shardId, BiFunction<Member, ClusterView, CompletableFuture<T>> change) {
    String violation = NameRules.violation("shard", shardId);
    if (violation != null) {
      return CompletableFuture.failedFuture(
          Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, "shard_id", violation));
    }
    return coordination
        .assignment()
        .read()
        .thenCompose(stored -> {
          ClusterView view = coordination.watch().view().withAssignment(stored);
          Member shard = view.members().get(shardId);
          if (shard == null) {
            throw Errors.of(
                Code.NOT_FOUND,
                ErrorReason.ERROR_REASON_SHARD_NOT_FOUND,
                "shard " + shardId + " is not live. Live shards: " + view.members().keySet());
          }
          return change.apply(shard, view);
        })
        .exceptionallyCompose(ConflictException.recover(() -> change(shardId, change)));
  }

  private CompletableFuture<?> store(ClusterView view, List<Drain> drains) {
    Versioned<AssignmentTarget> stored = view.assignment();
    return coordination
        .assignment()
        .compareAndSet(
            stored.version(),
            stored.value().toBuilder().clearDrains().addAllDrains(drains).build());
  }
}
