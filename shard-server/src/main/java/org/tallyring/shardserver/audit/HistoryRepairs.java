package org.tallyring.shardserver.audit;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.DamagedHistory;
import org.tallyring.proto.v1.RepairHistoryRequest;
import org.tallyring.proto.v1.RepairHistoryResponse;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.engine.apply.StoredPart;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.peer.ResponseWriter;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Serves {@code AdminService.RepairHistory}. The call runs on the shard that the range is assigned
 * to, which need not be serving it. Blocks.
 */
public final class HistoryRepairs {

  private static final Logger log = LoggerFactory.getLogger(HistoryRepairs.class);

  private final String shardId;
  private final ClusterWatch watch;
  private final HistoryRepair repair;

  public HistoryRepairs(
      String shardId, ClusterWatch watch, RangeJournals journals, ShardRanges ranges) {
    this.shardId = shardId;
    this.watch = watch;
    repair = new HistoryRepair(journals, ranges);
  }

  /** Returns the live peer that the range is assigned to, if any. */
  public Optional<Member> assignee(RepairHistoryRequest request) {
    ClusterView view = watch.view();
    RangeOwners.checkRange(request.getRangeId(), view.config().getRangeCount());
    return Optional.ofNullable(view.members().get(view.assigned(request.getRangeId())))
        .filter(member -> !member.getId().equals(shardId));
  }

  public void run(RepairHistoryRequest request, ResponseWriter<RepairHistoryResponse> responses) {
    int rangeId = request.getRangeId();
    RangeOwners.checkRange(rangeId, watch.view().config().getRangeCount());
    Runnable requireWanted =
        () -> {
          Blocking.checkCancelled();
          ClusterView view = watch.view();
          if (!view.assigned(rangeId).equals(shardId) || !view.members().containsKey(shardId)) {
            throw RangeOwners.unavailable(rangeId);
          }
        };
    requireWanted.run();
    boolean discarding = request.getDiscardFilesCount() > 0;
    List<Long> files =
        repair.files(rangeId).keySet().stream()
            .filter(file -> !discarding || request.getDiscardFilesList().contains(file))
            .toList();
    List<StoredPart> damaged = new ArrayList<>();
    for (int i = 0; i < files.size(); i++) {
      requireWanted.run();
      RepairHistoryResponse.Builder response =
          RepairHistoryResponse.newBuilder().setFilesDone(i + 1).setFilesTotal(files.size());
      for (HistoryRepair.Damage damage : repair.check(rangeId, files.get(i))) {
        damaged.add(damage.part());
        response.addDamaged(message(damage));
      }
      responses.sendProgress(response.build());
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
