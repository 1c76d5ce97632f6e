package org.tallyring.shardserver.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.LinkFault;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.NodeStatus;
import org.tallyring.proto.v1.StatusProblem;
import org.tallyring.proto.v1.Task;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.shard.Problem;

/** Starts from four healthy nodes, of which the first three vote. */
final class DiagnosisTest {

  private static final long NOW = 1_800_000_000_000L;
  private static final List<String> IDS = List.of("a", "b", "c", "d");

  private final List<Member.Builder> members = new ArrayList<>();
  private final List<Bookie.Builder> bookies = new ArrayList<>();
  private final Map<String, GetStatusResponse> reports = new HashMap<>();
  private final Map<String, DiskSpace> disks = new HashMap<>();
  private final Map<String, Boolean> zooKeeper =
      new HashMap<>(Map.of("a:7090", true, "b:7090", true, "c:7090", true));
  private final AssignmentTarget.Builder assignment =
      AssignmentTarget.newBuilder().addAllOwners(IDS);
  private final Maintenance.Builder maintenance = Maintenance.newBuilder();
  private final Map<String, Integer> probation = new HashMap<>();
  private long backupMillis = NOW;

  @BeforeEach
  void createNodes() {
    for (String id : IDS) {
      members.add(
          Member.newBuilder()
              .setId(id)
              .setIncarnation(IDS.indexOf(id))
              .setAddress(id + ":7071")
              .setBookieId("disk-" + id)
              .setVoter(!id.equals("d"))
              .setVersion("0.10.0")
              .setStorageFormat(10)
              .setStoredReplicas(StoredReplicas.newBuilder().putByRange(0, 3)));
      bookies.add(
          Bookie.newBuilder().setId("disk-" + id).setState(BookieState.BOOKIE_STATE_WRITABLE));
      disks.put("disk-" + id, new DiskSpace(11L << 30, 100L << 30));
      useHeap(id, 10);
    }
  }

  private void useHeap(String id, int percent) {
    reports.put(
        id,
        GetStatusResponse.newBuilder()
            .addNodes(NodeStatus.newBuilder().setHeapBytes(percent).setHeapLimitBytes(100))
            .build());
  }

  private GetStatusResponse status() {
    SortedMap<String, Member> live = new TreeMap<>();
    members.forEach(member -> live.put(member.getId(), member.build()));
    ClusterView view =
        new ClusterView(
            ClusterConfig.newBuilder().setRangeCount(4).build(),
            live,
            "a",
            new Versioned<>(0, assignment.build()),
            IDS.stream()
                .map(id ->
                    RangeRecord.newBuilder().setOwner(id).setEpoch(1).setServing(true).build())
                .toList(),
            NamespaceCatalog.EMPTY,
            live,
            maintenance.putLastMillis(Task.TASK_BACKUP_VALUE, backupMillis).build());
    return Diagnosis.of(
        "main",
        new Observations(
            "a",
            false,
            NOW,
            view,
            zooKeeper.containsValue(true),
            reports,
            bookies.stream().map(Bookie.Builder::build).toList(),
            disks,
            zooKeeper,
            probation));
  }

  private void assertStatus(String verdict, String stoppable, String... problems) {
    GetStatusResponse status = status();
    assertThat(status.getProblemsList())
        .map(problem -> problem.getCode() + problem.getNodesList())
        .containsExactly(problems);
    assertThat(status.getVerdict()).isEqualTo(verdict);
    assertThat(
            status.getNodesList().stream()
                .filter(NodeStatus::getCanStop)
                .map(NodeStatus::getId)
                .collect(Collectors.joining()))
        .isEqualTo(stoppable);
  }

  @Test
  void onlyANodeWithoutAVoteCanStopWhileAVoterIsMissing() {
    assertStatus("healthy", "abcd");
    zooKeeper.put("b:7090", false);
    assertStatus("degraded", "bd", "ZOOKEEPER_DOWN[b:7090]");
  }

  private void store(String id, long storedGib, long freeGib) {
    disks.put(
        "disk-" + id, new DiskSpace("/data", freeGib << 30, 1L << 40, storedGib << 30, 1L << 30));
  }

  @Test
  void eachOtherDiskNeedsRoomForTheEntriesThatItLacks() {
    // Three replicas on four bookies: each lacks 10 GiB, and repairs leave 2 GiB free.
    IDS.forEach(id -> store(id, 30, 12));
    assertStatus("healthy", "abcd");

    store("a", 30, 11);
    store("b", 30, 900);
    assertStatus("degraded", "abcd", "NO_ROOM_FOR_REPAIR[b, c, d]");

    maintenance.setReplicas(5);
    assertThat(status().getProblemsList())
        .extracting(StatusProblem::getCode)
        .containsExactly("ADDING_REPLICAS");
  }

  @Test
  void aFailureBlocksOtherStopsBeforeTheClusterHasNoticedIt() {
    reports.remove("d");
    disks.remove("disk-d");
    assertStatus("unavailable", "d", "RANGES_UNAVAILABLE[d]", "NODE_UNREACHABLE[d]");
  }

  private void report(int reporter, int peer, LinkFault.Kind kind) {
    members.get(reporter).addLinkFaultsBuilder().setIncarnation(peer).setKind(kind);
  }

  @Test
  void aLinkIsNamedOnceBothEndsReportIt() {
    report(1, 2, LinkFault.Kind.KIND_SILENT);
    assertStatus("healthy", "abcd");
    report(2, 1, LinkFault.Kind.KIND_SILENT);
    assertStatus("degraded", "", "LINK_BROKEN[b, c]");
    assertThat(status().getProblems(0).getMessage()).isEqualTo("b and c cannot reach each other");
  }

  @Test
  void aNodeBehindTheObserversBrokenLinkCannotStopAndStillShowsItsDisk() {
    report(0, 1, LinkFault.Kind.KIND_SILENT);
    report(1, 0, LinkFault.Kind.KIND_SILENT);
    members.get(1).setSlowDisk(true);
    reports.remove("b");
    disks.remove("disk-b");
    zooKeeper.put("b:7090", false);
    assertStatus(
        "unavailable",
        "",
        "RANGES_UNAVAILABLE[b]",
        "LINK_BROKEN[a, b]",
        "ZOOKEEPER_DOWN[b:7090]",
        "DISK_SLOW[b]");
  }

  @Test
  void onlyAnImpairedNodeCanStop() {
    reports.put(
        "b", GetStatusResponse.newBuilder().addProblems(Problem.DISK_SLOW.of("slow")).build());
    assertStatus("degraded", "b", "DISK_SLOW[b]");
    useHeap("b", 10);
    probation.put("c", 2);
    assertStatus("degraded", "c", "NODE_FLAPPING[c]");
    probation.clear();
    members.get(3).setCutOffFromBookies(true);
    assertStatus("degraded", "d", "LINK_BROKEN[d]");
  }

  @Test
  void aFrozenVoterCanBeRestarted() {
    reports.remove("b");
    disks.remove("disk-b");
    zooKeeper.put("b:7090", false);
    members.get(0).getStoredReplicasBuilder().setUnderReplicatedLedgers(1);
    assertStatus(
        "unavailable",
        "b",
        "RANGES_UNAVAILABLE[b]",
        "NODE_UNREACHABLE[b]",
        "ZOOKEEPER_DOWN[b:7090]",
        "UNDER_REPLICATED[]");
  }

  @Test
  void theLastNodeCannotWriteToItsOwnRange() {
    reports.keySet().retainAll(Set.of("a"));
    bookies.clear();
    zooKeeper.replaceAll((address, serving) -> false);
    assertStatus(
        "unavailable",
        "",
        "NO_QUORUM[]",
        "RANGES_UNAVAILABLE[a, b, c, d]",
        "NODE_UNREACHABLE[b, c, d]");
    assertThat(status().getRangesWritable()).isZero();
  }

  @Test
  void noNodeCanStopWithMissingOrUnknownReplicas() {
    bookies.get(1).setProblem("its disk is stale");
    assertStatus("degraded", "b", "DISK_DAMAGED[b]");
    bookies.get(1).clearProblem();
    members.get(0).getStoredReplicasBuilder().setUnderReplicatedLedgers(1);
    assertStatus("degraded", "", "UNDER_REPLICATED[]");
    members.get(0).setStoredReplicas(StoredReplicas.newBuilder().setCountFailed(true));
    assertStatus("degraded", "", "STORAGE_UNKNOWN[a]");
  }

  @Test
  void aNodeIsNotUpWhileOnlyItsBookieRuns() {
    bookies.add(Bookie.newBuilder().setId("e").setState(BookieState.BOOKIE_STATE_WRITABLE));
    disks.put("e", new DiskSpace(11L << 30, 100L << 30));
    assertThat(status().getVerdict()).isEqualTo("healthy");

    bookies.getLast().setShardId("e");

    assertThat(status().getProblemsList())
        .extracting(StatusProblem::getCode)
        .containsExactly("NODE_UNREACHABLE");
  }

  @Test
  void replicasAreBeingAddedUntilTheCountReachesTheTarget() {
    members.get(0).getStoredReplicasBuilder().setPendingBytes(1);
    assertStatus("healthy", "abcd", "ADDING_REPLICAS[]");
    members.get(0).getStoredReplicasBuilder().setPendingBytes(0).putByRange(0, 2);
    assertStatus("healthy", "abcd", "ADDING_REPLICAS[]");
  }

  @Test
  void aNodeCanStopOnlyIfItsRangesFitElsewhere() {
    IDS.forEach(id -> useHeap(id, 75));
    assertStatus("healthy", "abcd");
    useHeap("c", 76);
    assertStatus("healthy", "");
  }

  @Test
  void aRebalanceCountsTheMovesThatHaveNotStarted() {
    assignment.addDrainsBuilder().setShardId("d").setIncarnation(IDS.indexOf("d"));
    assertStatus("healthy", "", "REBALANCING[]");
    assertThat(status().getRangesToMove()).isEqualTo(1);
  }

  @Test
  void certificatesAndBackupsAge() {
    members.forEach(member -> member.setCertificateEndMillis(NOW + Duration.ofDays(30).toMillis()));
    backupMillis = NOW - Duration.ofHours(36).toMillis();
    assertStatus("healthy", "abcd");

    backupMillis--;
    members.forEach(member -> member.setCertificateEndMillis(member.getCertificateEndMillis() - 1));
    members.get(3).setCertificateEndMillis(NOW - 1);
    assertStatus(
        "unavailable",
        "abcd",
        "CERTIFICATE_EXPIRED[d]",
        "CERTIFICATE_EXPIRING[a, b, c]",
        "BACKUP_OLD[]");
  }

  @Test
  void anOldReleaseIsAProblemOnlyAfterTheFormatHasChanged() {
    members.forEach(member -> member.setStorageFormat(11).setVersion("0.11.0"));
    members.get(1).setStorageFormat(10).setVersion("0.10.0");
    assertStatus("healthy", "abcd", "MIXED_VERSIONS[]", "POINT_OF_NO_RETURN[b]");

    maintenance.addHoldingShards("a");
    assertStatus("healthy", "abcd", "MIXED_VERSIONS[]", "FORMAT_HELD[a]");

    maintenance.clearHoldingShards().setStorageFormat(11);
    assertStatus("degraded", "", "RELEASE_TOO_OLD[b]", "REBALANCING[]", "MIXED_VERSIONS[]");
  }

  @Test
  void noRangeIsWritableWhileFullDisksRejectIncrements() {
    reports.replaceAll((id, report) ->
        report.toBuilder().addProblems(Problem.OUT_OF_DISK.of("increments are rejected")).build());

    assertThat(status().getRangesWritable()).isZero();
  }
}
