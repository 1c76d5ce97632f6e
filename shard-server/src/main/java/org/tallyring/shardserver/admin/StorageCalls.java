package org.tallyring.shardserver.admin;

import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.AcceptBookieLossRequest;
import org.tallyring.proto.v1.AcceptBookieLossResponse;
import org.tallyring.proto.v1.CountReplicasResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ListBookiesResponse;
import org.tallyring.proto.v1.RecordTaskSuccessRequest;
import org.tallyring.proto.v1.RecordTaskSuccessResponse;
import org.tallyring.proto.v1.RemoveBookieRequest;
import org.tallyring.proto.v1.RemoveBookieResponse;
import org.tallyring.proto.v1.Task;
import org.tallyring.proto.v1.UpdateClusterRequest;
import org.tallyring.proto.v1.UpdateClusterResponse;
import org.tallyring.proto.v1.UpgradeResponse;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.FormatSwitch;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.coordination.ValueStore;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.peer.Calls;

/** Serves the admin calls about bookies, replicas, the storage format and scheduled tasks. */
public final class StorageCalls {

  private final RegisteredBookies bookies;
  private final ValueStore<Maintenance> maintenance;
  private final InstantSource clock;
  private final Executor executor;

  /**
   * Creates the handler.
   *
   * @param executor runs tasks that block
   */
  public StorageCalls(
      RegisteredBookies bookies,
      ValueStore<Maintenance> maintenance,
      InstantSource clock,
      Executor executor) {
    this.bookies = bookies;
    this.maintenance = maintenance;
    this.clock = clock;
    this.executor = executor;
  }

  public CompletableFuture<ListBookiesResponse> listBookies() {
    return Calls.mapStoreFailure(bookies.list())
        .thenApply(all -> ListBookiesResponse.newBuilder().addAllBookies(all).build());
  }

  public CompletableFuture<RemoveBookieResponse> removeBookie(RemoveBookieRequest request) {
    return Calls.mapStoreFailure(bookies.remove(request.getBookieId(), request.getReplace()))
        .thenApply(left -> RemoveBookieResponse.newBuilder().setLedgersLeft(left).build());
  }

  public CompletableFuture<AcceptBookieLossResponse> acceptBookieLoss(
      AcceptBookieLossRequest request) {
    return Calls.mapStoreFailure(bookies.acceptLoss(request.getBookieId()))
        .thenApply(problem -> AcceptBookieLossResponse.newBuilder().setProblem(problem).build());
  }

  public CompletableFuture<UpdateClusterResponse> updateCluster(UpdateClusterRequest request) {
    return Calls.mapStoreFailure(
            bookies
                .list()
                .thenCompose(all ->
                    maintenance.update(
                        stored -> ReplicaSetting.raised(stored, request.getReplicas(), all))))
        .thenApply(stored ->
            UpdateClusterResponse.newBuilder()
                .setReplicas(ReplicaSetting.of(stored.value()))
                .build());
  }

  public CompletableFuture<CountReplicasResponse> countReplicas() {
    return Calls.mapStoreFailure(CompletableFuture.supplyAsync(this::count, executor));
  }

  private CountReplicasResponse count() {
    try {
      StoredReplicas counted = bookies.countReplicas();
      return CountReplicasResponse.newBuilder()
          .setUnderReplicatedLedgers(counted.getUnderReplicatedLedgers())
          .setPendingBytes(counted.getPendingBytes())
          .build();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CoordinationException("the shard is stopping", e);
    }
  }

  public CompletableFuture<UpgradeResponse> changeFormat(UnaryOperator<Maintenance> change) {
    return Calls.mapStoreFailure(maintenance.update(change))
        .thenApply(stored ->
            UpgradeResponse.newBuilder()
                .setStorageFormat(FormatSwitch.formatOf(stored.value()))
                .setNewestFormat(StorageFormat.LATEST)
                .build());
  }

  public CompletableFuture<RecordTaskSuccessResponse> recordSuccess(
      RecordTaskSuccessRequest request) {
    if (request.getTask() == Task.TASK_UNSPECIFIED || request.getTask() == Task.UNRECOGNIZED) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "task",
          request.getTaskValue(),
          "TASK_BACKUP or TASK_VERIFY");
    }
    return Calls.mapStoreFailure(
            maintenance.update(stored ->
                stored.toBuilder().putLastMillis(request.getTaskValue(), clock.millis()).build()))
        .thenApply(stored -> RecordTaskSuccessResponse.getDefaultInstance());
  }
}
