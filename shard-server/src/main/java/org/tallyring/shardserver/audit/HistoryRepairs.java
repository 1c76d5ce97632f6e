package org.tallyring.shardserver.audit;

import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.DamagedHistory;
import org.tallyring.proto.v1.RepairHistoryRequest;
import org.tallyring.proto.v1.RepairHistoryResponse;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.engine.apply.StoredPart;
import org.tallyring.shardserver.ownership.HistoryRepair;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.peer.StreamRelay;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Serves {@code AdminService.RepairHistory}. The call runs on the shard that the range is assigned
 * to, which need not be serving it.
 */
public final class HistoryRepairs {

  private static final Logger log = LoggerFactory.getLogger(HistoryRepairs.class);

  private final String shardId;
  private final ClusterWatch watch;
  private final HistoryRepair repair;
  private final PeerChannels peers;
  private final Executor executor;

  /**
   * Creates the handler.
   *
   * @param executor must provide a thread per call
   */
  public HistoryRepairs(
      String shardId,
      ClusterWatch watch,
      HistoryRepair repair,
      PeerChannels peers,
      Executor executor) {
    this.shardId = shardId;
    this.watch = watch;
    this.repair = repair;
    this.peers = peers;
    this.executor = executor;
  }

  /** Starts a call. It must run before the gRPC handler returns. */
  public void begin(
      RepairHistoryRequest request, ServerCallStreamObserver<RepairHistoryResponse> call) {
    ClusterView view = watch.view();
    int rangeId = request.getRangeId();
    RangeOwners.checkRange(rangeId, view.config().getRangeCount());
    Member assigned = view.members().get(view.assigned(rangeId));
    if (assigned != null && assigned.getId().equals(shardId)) {
      // Without a handler, a message to a caller that has cancelled would throw.
      call.setOnCancelHandler(() -> {});
      executor.execute(() -> {
        try {
          run(request, call);
          call.onCompleted();
        } catch (RuntimeException e) {
          call.onError(Calls.toStatus(e));
        }
      });
    } else if (assigned == null || request.getLocalOnly()) {
      throw RangeOwners.unavailable(rangeId);
    } else {
      peers
          .adminStreams(assigned.getAddress())
          .repairHistory(request.toBuilder().setLocalOnly(true).build(), new StreamRelay<>(call));
    }
  }

  private void run(
      RepairHistoryRequest request, ServerCallStreamObserver<RepairHistoryResponse> call) {
    int rangeId = request.getRangeId();
    boolean discarding = request.getDiscardFilesCount() > 0;
    List<Long> files =
        repair.files(rangeId).keySet().stream()
            .filter(file -> !discarding || request.getDiscardFilesList().contains(file))
            .toList();
    Runnable requireWanted =
        () -> {
          if (call.isCancelled() || !watch.view().assigned(rangeId).equals(shardId)) {
            throw RangeOwners.unavailable(rangeId);
          }
        };
    List<StoredPart> damaged = new ArrayList<>();
    for (int i = 0; i < files.size(); i++) {
      requireWanted.run();
      RepairHistoryResponse.Builder response =
          RepairHistoryResponse.newBuilder().setFilesDone(i + 1).setFilesTotal(files.size());
      for (HistoryRepair.Damage damage : repair.check(rangeId, files.get(i))) {
        damaged.add(damage.part());
        response.addDamaged(message(damage));
      }
      call.onNext(response.build());
    }
    if (discarding && !damaged.isEmpty()) {
      repair.discard(rangeId, damaged, requireWanted);
      log.warn(
          "range {}: discarded {} unreadable parts of the history files {}",
          rangeId,
          damaged.size(),
          files);
    }
  }

  private static DamagedHistory.Builder message(HistoryRepair.Damage damage) {
    StoredPart part = damage.part();
    DamagedHistory.Builder message =
        DamagedHistory.newBuilder()
            .setFile(part.file())
            .setProblem(damage.problem())
            .setNamespace(part.namespace())
            .setMetric(part.metric())
            .setByLabel(part.labelled());
    Interval bucket = part.bucket();
    if (bucket == null) {
      return part.kind() == StoredPart.Kind.RECORD
          ? message
          : message.setEndMillis(part.endMillis());
    }
    return bucket.level() == WindowLevel.ALL
        ? message
        : message.setStartMillis(bucket.startMillis()).setEndMillis(bucket.endMillis());
  }
}
