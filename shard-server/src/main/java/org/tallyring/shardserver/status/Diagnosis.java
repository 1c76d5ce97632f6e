package org.tallyring.shardserver.status;

import com.google.common.base.Enums;
import com.google.common.collect.Maps;
import com.google.common.collect.Streams;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.Decision;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.JournalTimes;
import org.tallyring.proto.v1.NodeStatus;
import org.tallyring.proto.v1.StatusProblem;
import org.tallyring.proto.v1.Task;
import org.tallyring.shardserver.controller.PlanningInput;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.FormatSwitch;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.disk.Takeover;
import org.tallyring.shardserver.journal.record.JournalHolds;
import org.tallyring.shardserver.shard.Problem;
import org.tallyring.topology.planning.Reason;
import org.tallyring.transport.credential.CertificateFiles;

/** Derives the verdict and the problems of a cluster. Its limits are those of the alert rules. */
final class Diagnosis {

  private static final Duration MAX_BACKUP_AGE = Duration.ofHours(36);
  private static final Duration RECENT_FAILURE = Duration.ofDays(1);
  private static final double MAX_ARCHIVE_LAG = 0.5;

  private final Observations seen;
  private final ClusterView view;
  private final LinkProblems links;
  private final GetStatusResponse.Builder status = GetStatusResponse.newBuilder();

  /** The affected processes of each problem, which is listed once for all. */
  private final Map<StatusProblem, Set<String>> problems = new LinkedHashMap<>();

  private Diagnosis(Observations seen) {
    this.seen = seen;
    view = seen.view();
    links = new LinkProblems(seen);
  }

  static GetStatusResponse of(String cluster, Observations seen) {
    Diagnosis diagnosis = new Diagnosis(seen);
    List<NodeStatus> nodes = NodeRows.of(seen);
    diagnosis.links.problems().forEach(diagnosis::add);
    nodes.forEach(diagnosis::checkNode);
    diagnosis.checkZooKeeper();
    diagnosis.addLocalProblems();
    diagnosis.checkRanges();
    // Without a session, the view has only the state from before the outage.
    if (seen.connected()) {
      diagnosis.checkBookies();
      diagnosis.checkReplicas();
    }
    diagnosis.checkJournalTimes();
    diagnosis.checkReleases();
    diagnosis.checkTasks();
    diagnosis.checkArchives();
    StopCheck stop =
        new StopCheck(
            seen,
            new FailureCheck(seen, nodes),
            diagnosis.status.getRangesToMove(),
            diagnosis.impaired(),
            Set.copyOf(diagnosis.nodesWith(Problem.LINK_BROKEN)));
    return diagnosis
        .conclude()
        .setCluster(cluster)
        .addAllNodes(nodes.stream().map(stop::decide).toList())
        .build();
  }

  private void add(StatusProblem problem) {
    problems
        .computeIfAbsent(problem.toBuilder().clearNodes().build(), absent -> new TreeSet<>())
        .addAll(problem.getNodesList());
  }

  /** The processes that run, but that the cluster cannot rely on. */
  private Set<String> impaired() {
    Set<String> impaired = new TreeSet<>(links.impaired());
    impaired.addAll(nodesWith(Problem.DISK_SLOW));
    return impaired;
  }

  private List<String> nodesWith(Problem kind) {
    return problems.entrySet().stream()
        .filter(problem -> kindOf(problem.getKey()) == kind)
        .flatMap(problem -> problem.getValue().stream())
        .toList();
  }

  private boolean has(Problem kind) {
    return problems.keySet().stream().anyMatch(problem -> kindOf(problem) == kind);
  }

  /** An unknown code of a newer shard ranks as a warning. */
  private static Problem kindOf(StatusProblem problem) {
    return Enums.getIfPresent(Problem.class, problem.getCode()).or(Problem.STORAGE_UNKNOWN);
  }

  private GetStatusResponse.Builder conclude() {
    problems.entrySet().stream()
        .map(problem -> problem.getKey().toBuilder().addAllNodes(problem.getValue()).build())
        .sorted(Comparator.comparing(Diagnosis::kindOf))
        .forEach(status::addProblems);
    Problem.Severity worst =
        problems.isEmpty() ? Problem.Severity.NOTICE : kindOf(status.getProblems(0)).severity;
    return status.setVerdict(worst.verdict).setReportedBy(seen.observer());
  }

  private void checkNode(NodeStatus node) {
    String id = node.getId();
    if (node.getState().equals(NodeRows.UNREACHABLE)
        && !nodesWith(Problem.LINK_BROKEN).contains(id)) {
      add(Problem.NODE_UNREACHABLE.of("no response", id));
    } else if (node.getState().equals(NodeRows.DOWN)
        && node.getRolesList().contains(NodeRows.BOOKIE)) {
      add(Problem.NODE_DOWN.of("stopped, or cut off from the cluster", id));
    } else if (node.getState().equals(NodeRows.DRAINED)) {
      add(Problem.NODE_DRAINED.of("drained, so it owns no ranges", id));
    }
    if (node.hasCertificateLeftSeconds()) {
      Duration left = Duration.ofSeconds(node.getCertificateLeftSeconds());
      Problem kind = left.isNegative() ? Problem.CERTIFICATE_EXPIRED : Problem.CERTIFICATE_EXPIRING;
      CertificateFiles.describeExpiry(left).ifPresent(message -> add(kind.of(message, id)));
    }
  }

  private void checkZooKeeper() {
    status
        .setZookeeperServers(seen.zooKeeper().size())
        .setZookeeperServing(seen.zooKeeperServing());
    if (!seen.connected() && seen.zooKeeperServing() == 0) {
      add(
          Problem.NO_QUORUM.of(
              "%s reaches no ZooKeeper quorum at %s, so no range can fail over"
                  .formatted(seen.observer(), String.join(", ", seen.zooKeeper().keySet()))));
    } else {
      Maps.filterValues(seen.zooKeeper(), serving -> !serving)
          .keySet()
          .forEach(address ->
              add(Problem.ZOOKEEPER_DOWN.of("the ZooKeeper server is not in the quorum", address)));
    }
  }

  private void addLocalProblems() {
    for (Member shard : view.registered().values()) {
      String node = seen.nodeOf(shard.getId());
      for (StatusProblem problem :
          seen.reports()
              .getOrDefault(shard.getId(), GetStatusResponse.getDefaultInstance())
              .getProblemsList()) {
        Problem kind = kindOf(problem);
        boolean redundant =
            (kind == Problem.NO_SESSION && has(Problem.NO_QUORUM))
                || (seen.standalone() && has(kind));
        if (!redundant) {
          add(problem.toBuilder().addNodes(node).build());
        }
      }
      if (shard.getSlowDisk() && seen.connected() && !seen.responds(shard.getId())) {
        add(Problem.DISK_SLOW.of("the disk is slow or hangs", node));
      }
      if (!shard.getWarning().isEmpty()) {
        add(Problem.INSECURE.of(shard.getWarning(), node));
      }
    }
  }

  private void checkRanges() {
    int total = view.ranges().size();
    List<Integer> unwritable = seen.unwritableRanges();
    int toMove = PlanningInput.of(view).rangesToMove();
    status
        .setRangesTotal(total)
        .setRangesWritable(total - unwritable.size())
        .setRangesToMove(toMove);
    if (!unwritable.isEmpty()) {
      add(
          Problem.RANGES_UNAVAILABLE.of(
              "%s of %s ranges accept no writes".formatted(unwritable.size(), total),
              unwritable.stream()
                  .map(view::assigned)
                  .filter(id -> !id.isEmpty())
                  .map(seen::nodeOf)
                  .toArray(String[]::new)));
    } else if (toMove > 0) {
      add(Problem.REBALANCING.of("%s of %s ranges have yet to move".formatted(toMove, total)));
    }

    // A separate shard has no disk, so this decision is all that remains of it.
    Decision last =
        Streams.findLast(view.assignment().value().getDecisionsList().stream())
            .orElse(Decision.getDefaultInstance());
    long decidedMillis = ProtoTimes.millis(last.getDecisionTime());
    boolean separate =
        !seen.standalone()
            && view.members().values().stream().allMatch(shard -> shard.getBookieId().isEmpty());
    if (separate
        && last.getReason().contains(Reason.OWNER_DEAD.effect())
        && seen.nowMillis() - decidedMillis < RECENT_FAILURE.toMillis()) {
      add(
          Problem.SHARD_FAILED.of(
              "a shard failed at "
                  + Instant.ofEpochSecond(decidedMillis / 1_000)
                  + ", and the others took its ranges"));
    }
  }

  private void checkBookies() {
    int writable = seen.writableBookies().size();
    if (seen.bookies().isEmpty() && !seen.standalone()) {
      add(Problem.STORAGE_UNKNOWN.of("no bookie can be listed", seen.observer()));
    } else if (seen.lacksBookies()) {
      add(
          Problem.TOO_FEW_BOOKIES.of(
              "%s of %s bookies are writable, and a write needs %s"
                  .formatted(writable, seen.bookies().size(), seen.requiredBookies())));
    }
    int replicas =
        ReplicaSetting.targetReplicas(seen.bookies().size(), ReplicaSetting.of(view.maintenance()));
    for (Bookie bookie : seen.bookies()) {
      DiskSpace space = seen.disks().get(bookie.getId());
      if (bookie.getState() == BookieState.BOOKIE_STATE_READ_ONLY) {
        String detail = space == null ? "" : ": " + space.describe(/* full= */ true);
        add(
            Problem.DISK_FULL.of(
                "the disk has run full, so the bookie is read-only" + detail, seen.nodeOf(bookie)));
      } else if (space != null && space.isLow()) {
        add(Problem.DISK_LOW.of(space.describe(space.isFull(false)), seen.nodeOf(bookie)));
      }
      if (!Takeover.fits(bookie.getId(), seen.disks(), replicas)) {
        add(
            Problem.NO_ROOM_FOR_REPAIR.of(
                "if its disk is lost, the others cannot take over all its data",
                seen.nodeOf(bookie)));
      }
      if (!bookie.getProblem().isEmpty()) {
        add(Problem.DISK_DAMAGED.of(bookie.getProblem(), seen.nodeOf(bookie)));
      }
    }
  }

  private void checkReplicas() {
    StoredReplicas replicas = view.storedReplicas();
    replicas.getByRangeMap().values().stream()
        .min(Integer::compare)
        .ifPresent(status::setStoredReplicas);
    if (replicas.getUnderReplicatedLedgers() > 0) {
      add(
          Problem.UNDER_REPLICATED.of(
              "stored data has too few replicas, in "
                  + replicas.getUnderReplicatedLedgers()
                  + " of its ledgers"));
    } else if (replicas.getPendingBytes() > 0 || lacksNewReplicas()) {
      add(Problem.ADDING_REPLICAS.of("stored data is being copied to further nodes"));
    }
    if (replicas.getCountFailed()) {
      add(
          Problem.STORAGE_UNKNOWN.of(
              "the replicas of stored data cannot be counted", seen.nodeOf(view.controller())));
    }
  }

  /** The last count may precede a new bookie, or the closing of the ledgers that need copies. */
  private boolean lacksNewReplicas() {
    int writable = seen.writableBookies().size();
    int target = ReplicaSetting.targetReplicas(writable, ReplicaSetting.of(view.maintenance()));
    return status.hasStoredReplicas() && status.getStoredReplicas() < Math.min(target, writable);
  }

  private void checkJournalTimes() {
    List<JournalTimes> times =
        seen.reports().values().stream().map(GetStatusResponse::getJournalTimes).toList();
    int ranges = times.stream().mapToInt(JournalTimes::getRangesAhead).sum();
    long ahead = times.stream().mapToLong(JournalTimes::getAheadMillis).max().orElse(0);
    long misdated = times.stream().mapToLong(JournalTimes::getMisdatedIncrements).sum();
    if (ranges > 0) {
      add(
          Problem.JOURNAL_AHEAD.of(
              "the time of %s of %s ranges is up to %s ahead of the clock, so increments count in later windows and quotas do not refill"
                  .formatted(ranges, view.ranges().size(), Problem.duration(ahead))));
    }
    if (misdated > 0) {
      add(
          Problem.INCREMENTS_MISDATED.of(
              misdated
                  + " increments were accepted while the clock was ahead; those without an event time count in all time, and in the windows of that clock"));
    }
  }

  private void checkReleases() {
    int format = view.format();
    status.setStorageFormat(format);
    int newest =
        view.registered().values().stream().mapToInt(Member::getStorageFormat).max().orElse(0);
    List<String> versions =
        view.registered().values().stream().map(Member::getVersion).distinct().sorted().toList();
    if (versions.size() > 1) {
      add(Problem.MIXED_VERSIONS.of("the shards run the releases " + String.join(", ", versions)));
    }
    boolean held = FormatSwitch.isHeld(view.maintenance());
    if (held) {
      add(
          Problem.FORMAT_HELD.of(
              "the storage format is held at "
                  + format
                  + ", so the features of newer formats are off",
              view.maintenance().getHoldingShardsList().toArray(String[]::new)));
    }
    for (Member shard : view.registered().values()) {
      if (!held && shard.getStorageFormat() == format && format < newest) {
        add(
            Problem.POINT_OF_NO_RETURN.of(
                "once stopped or failed, nothing holds storage format "
                    + format
                    + ", and no rollback is possible",
                shard.getId()));
      }
      if (FormatSwitch.readBy(shard) < format) {
        add(
            Problem.RELEASE_TOO_OLD.of(
                "its release cannot read storage format " + format, shard.getId()));
      }
    }
  }

  private void checkTasks() {
    long backupMillis = view.maintenance().getLastMillisOrDefault(Task.TASK_BACKUP_VALUE, 0);
    if (backupMillis == 0) {
      add(Problem.NO_BACKUP.of("the cluster has never been backed up"));
    } else {
      Duration age = Duration.ofMillis(Math.max(0, seen.nowMillis() - backupMillis));
      status.setBackupAgeSeconds(age.toSeconds());
      if (age.compareTo(MAX_BACKUP_AGE) > 0) {
        add(Problem.BACKUP_OLD.of("the last backup is " + age.toHours() + " hours old"));
      }
    }
  }

  private void checkArchives() {
    Map<String, Double> archiveLags = new TreeMap<>();
    for (RangeRecord range : view.ranges()) {
      for (JournalHold hold : range.getHoldsMap().values()) {
        archiveLags.merge(
            hold.getNamespace(), JournalHolds.used(range, hold, seen.nowMillis()), Math::max);
      }
    }
    archiveLags.forEach((namespace, used) -> {
      String state =
          used < 1
              ? "has used over half of its --retain, after which it gets a gap"
              : "has exceeded its --retain, so it may have a gap";
      if (used > MAX_ARCHIVE_LAG) {
        add(Problem.ARCHIVE_LAGS.of("an event archive of namespace " + namespace + " " + state));
      }
    });
  }
}
