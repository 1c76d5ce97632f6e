package org.tallyring.shardserver.grpc;

import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.tallyring.proto.error.Errors;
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
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.TaskStore;
import org.tallyring.shardserver.journal.RegisteredBookies;
import org.tallyring.shardserver.peer.Calls;

/** Serves the admin calls about bookies, replicas and scheduled tasks. */
final class StorageCalls {

  private final RegisteredBookies bookies;
  private final TaskStore tasks;
  private final InstantSource clock;
  private final Executor executor;

  /**
   * Creates the handler.
   *
   * @param executor runs tasks that block
   */
  StorageCalls(RegisteredBookies bookies, TaskStore tasks, InstantSource clock, Executor executor) {
    this.bookies = bookies;
    this.tasks = tasks;
    this.clock = clock;
    this.executor = executor;
  }

  CompletableFuture<ListBookiesResponse> listBookies() {
    return Calls.mapStoreFailure(bookies.list())
        .thenApply(all -> ListBookiesResponse.newBuilder().addAllBookies(all).build());
  }

  CompletableFuture<RemoveBookieResponse> removeBookie(RemoveBookieRequest request) {
    return Calls.mapStoreFailure(bookies.remove(request.getBookieId()))
        .thenApply(left -> RemoveBookieResponse.newBuilder().setLedgersLeft(left).build());
  }

  CompletableFuture<AcceptBookieLossResponse> acceptBookieLoss(AcceptBookieLossRequest request) {
    return Calls.mapStoreFailure(bookies.acceptLoss(request.getBookieId()))
        .thenApply(problem -> AcceptBookieLossResponse.newBuilder().setProblem(problem).build());
  }

  CompletableFuture<CountReplicasResponse> countReplicas() {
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

  CompletableFuture<RecordTaskSuccessResponse> recordSuccess(RecordTaskSuccessRequest request) {
    if (request.getTask() == Task.TASK_UNSPECIFIED || request.getTask() == Task.UNRECOGNIZED) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "task",
          "task: " + request.getTaskValue() + " (expected: TASK_BACKUP or TASK_VERIFY)");
    }
    return Calls.mapStoreFailure(tasks.record(request.getTask(), clock.millis()))
        .thenApply(stored -> RecordTaskSuccessResponse.getDefaultInstance());
  }
}
