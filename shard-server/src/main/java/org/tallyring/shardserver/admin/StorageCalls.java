package org.tallyring.shardserver.admin;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.time.InstantSource;
import java.util.List;
import java.util.function.UnaryOperator;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.AcceptBookieLossRequest;
import org.tallyring.proto.v1.AcceptBookieLossResponse;
import org.tallyring.proto.v1.Bookie;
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

/**
 * Serves the admin calls about bookies, replicas, the storage format and scheduled tasks. Blocks.
 */
public record StorageCalls(
    RegisteredBookies bookies, ValueStore<Maintenance> maintenance, InstantSource clock) {

  public ListBookiesResponse listBookies() {
    return ListBookiesResponse.newBuilder().addAllBookies(await(bookies.list())).build();
  }

  public RemoveBookieResponse removeBookie(RemoveBookieRequest request) {
    return RemoveBookieResponse.newBuilder()
        .setLedgersLeft(await(bookies.remove(request.getBookieId(), request.getReplace())))
        .build();
  }

  public AcceptBookieLossResponse acceptBookieLoss(AcceptBookieLossRequest request) {
    String problem = await(bookies.acceptLoss(request.getBookieId()));
    return AcceptBookieLossResponse.newBuilder().setProblem(problem).build();
  }

  public UpdateClusterResponse updateCluster(UpdateClusterRequest request) {
    List<Bookie> all = await(bookies.list());
    Maintenance raised =
        update(stored -> ReplicaSetting.raised(stored, request.getReplicas(), all));
    return UpdateClusterResponse.newBuilder().setReplicas(ReplicaSetting.of(raised)).build();
  }

  public CountReplicasResponse countReplicas() {
    try {
      StoredReplicas counted = bookies.countReplicas();
      return CountReplicasResponse.newBuilder()
          .setUnderReplicatedLedgers(counted.getUnderReplicatedLedgers())
          .setPendingBytes(counted.getPendingBytes())
          .build();
    } catch (InterruptedException e) {
      throw CoordinationException.of("the shard is stopping", e);
    }
  }

  public UpgradeResponse changeFormat(UnaryOperator<Maintenance> change) {
    return UpgradeResponse.newBuilder()
        .setStorageFormat(FormatSwitch.formatOf(update(change)))
        .setNewestFormat(StorageFormat.LATEST)
        .build();
  }

  public RecordTaskSuccessResponse recordSuccess(RecordTaskSuccessRequest request) {
    if (request.getTask() == Task.TASK_UNSPECIFIED || request.getTask() == Task.UNRECOGNIZED) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "task",
          request.getTaskValue(),
          "TASK_BACKUP or TASK_VERIFY");
    }
    update(
        stored -> stored.toBuilder().putLastMillis(request.getTaskValue(), clock.millis()).build());
    return RecordTaskSuccessResponse.getDefaultInstance();
  }

  @CanIgnoreReturnValue
  private Maintenance update(UnaryOperator<Maintenance> change) {
    return await(maintenance.update(change)).value();
  }
}
