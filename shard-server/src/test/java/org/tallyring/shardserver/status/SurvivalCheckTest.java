package org.tallyring.shardserver.status;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Maintenance;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.ReplicaMargin;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.BookieState;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.NodeStatus;
import org.tallyring.proto.v1.Survival;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.disk.DiskSpace;

/** Compares the status with an oracle that tries every failure on a model of the cluster. */
final class SurvivalCheckTest {

  private static final class Model {
    final Map<String, String> zones = new TreeMap<>();
    final Set<String> voters = new HashSet<>();
    final Set<String> running = new HashSet<>();
    final Set<String> full = new HashSet<>();
    final Set<String> damaged = new HashSet<>();

    /** Each set of nodes that may be the only one to hold an entry. */
    final Set<Set<String>> holders = new HashSet<>();

    int replicas = 3;
    int heapPercent = 10;

    /** Whether the voters are processes of their own, on the hosts of the nodes. */
    boolean separateVoters;

    Model(List<String> zoneOfNode, int voterCount) {
      zoneOfNode.forEach(zone -> zones.put("n" + zones.size(), zone));
      running.addAll(zones.keySet());
      zones.keySet().stream().limit(voterCount).forEach(voters::add);
    }

    static Model random(Random random) {
      List<String> zones = new ArrayList<>();
      int zoneCount = 2 + random.nextInt(5);
      for (int i = 3 + random.nextInt(5); i > 0; i--) {
        zones.add("z" + random.nextInt(zoneCount));
      }
      boolean large = zones.size() >= 5;
      Model model = new Model(zones, large && random.nextInt(4) > 0 ? 5 : 3);
      model.replicas = large && random.nextInt(4) > 0 ? 5 : 3;
      model.heapPercent = List.of(10, 10, 65, 80).get(random.nextInt(4));
      List<String> nodes = new ArrayList<>(model.zones.keySet());
      for (int i = random.nextInt(3); i >= 0; i--) {
        Collections.shuffle(nodes, random);
        int acks = model.replicas == 5 && random.nextInt(8) > 0 ? 3 : 2;
        model.store(nodes.subList(0, acks + random.nextInt(acks)), acks);
      }
      for (String node : nodes.subList(1, nodes.size())) {
        switch (random.nextInt(24)) {
          case 0 -> model.running.remove(node);
          case 1 -> model.full.add(node);
          case 2 -> model.damaged.add(node);
          default -> {}
        }
      }
      return model;
    }

    void store(List<String> ensemble, int acks) {
      Sets.combinations(Set.copyOf(ensemble), acks).forEach(each -> holders.add(Set.copyOf(each)));
    }

    boolean survives(Set<String> lost) {
      Set<String> left = Sets.difference(running, lost);
      return 2 * Sets.intersection(left, voters).size() > voters.size()
          && Sets.difference(left, full).size() >= (replicas == 5 ? 3 : 2)
          && margin(Sets.difference(left, damaged)) >= 0
          && 100 * left.size() >= heapPercent * running.size();
    }

    int survivedNodes() {
      return Sets.powerSet(running).stream()
          .filter(lost -> !survives(lost))
          .mapToInt(lost -> Math.max(0, lost.size() - 1))
          .min()
          .orElseThrow();
    }

    Set<String> nodesIn(String zone) {
      return Maps.filterValues(zones, zone::equals).keySet();
    }

    Set<String> survivedZones() {
      return running.stream()
          .map(zones::get)
          .filter(zone -> survives(nodesIn(zone)))
          .collect(toSet());
    }

    int margin(Set<String> intact) {
      return holders.stream()
          .mapToInt(each -> Sets.intersection(each, intact).size() - 1)
          .min()
          .orElseThrow();
    }

    StoredReplicas count() {
      Set<String> intact = Sets.difference(running, damaged);
      ReplicaMargin.Builder margin =
          ReplicaMargin.newBuilder()
              .setBookies(margin(intact))
              .addAllFailedBookies(Sets.difference(zones.keySet(), intact));
      for (String zone : intact.stream().map(zones::get).collect(toSet())) {
        margin.putWithoutZone(zone, margin(Sets.difference(intact, nodesIn(zone))));
      }
      return StoredReplicas.newBuilder().putByRange(0, 1).setMargin(margin).build();
    }

    Member member(String id, StoredReplicas counted) {
      return Member.newBuilder()
          .setId(id)
          .setIncarnation(id.hashCode())
          .setAddress(id + ":7071")
          .setZone(zones.get(id))
          .setBookieId(id)
          .setVoter(voters.contains(id) && !separateVoters)
          .setStorageFormat(10)
          .setStoredReplicas(counted)
          .build();
    }

    Bookie bookie(String id) {
      Bookie.Builder bookie = Bookie.newBuilder().setId(id);
      if (!running.contains(id)) {
        return bookie.setState(BookieState.BOOKIE_STATE_GONE).build();
      }
      return bookie
          .setZone(zones.get(id))
          .setProblem(damaged.contains(id) ? "stale" : "")
          .setState(
              full.contains(id)
                  ? BookieState.BOOKIE_STATE_READ_ONLY
                  : BookieState.BOOKIE_STATE_WRITABLE)
          .build();
    }

    GetStatusResponse status(StoredReplicas counted) {
      SortedMap<String, Member> live =
          new TreeMap<>(Maps.toMap(running, id -> member(id, counted)));
      List<String> owners = new ArrayList<>();
      for (int range = 0; range < 8; range++) {
        owners.add(List.copyOf(live.keySet()).get(range % live.size()));
      }
      ClusterView view =
          new ClusterView(
              ClusterConfig.newBuilder().setRangeCount(owners.size()).build(),
              live,
              live.firstKey(),
              new Versioned<>(0, AssignmentTarget.newBuilder().addAllOwners(owners).build()),
              owners.stream()
                  .map(id ->
                      RangeRecord.newBuilder().setOwner(id).setEpoch(1).setServing(true).build())
                  .toList(),
              NamespaceCatalog.EMPTY,
              live,
              Maintenance.newBuilder().setStorageFormat(10).setReplicas(replicas).build());
      GetStatusResponse report =
          GetStatusResponse.newBuilder()
              .addNodes(NodeStatus.newBuilder().setHeapBytes(heapPercent).setHeapLimitBytes(100))
              .build();
      Map<String, Boolean> zooKeeper = new HashMap<>();
      voters.forEach(id -> zooKeeper.put(id + ":7090", running.contains(id)));
      Observations seen =
          new Observations(
              live.firstKey(),
              false,
              0,
              view,
              2 * Sets.intersection(voters, running).size() > voters.size(),
              Maps.toMap(running, id -> report),
              zones.keySet().stream().map(this::bookie).toList(),
              Maps.toMap(running, id -> new DiskSpace(9, 9)),
              zooKeeper,
              Map.of());
      return SurvivalCheck.addTo(Diagnosis.of("main", seen), seen);
    }
  }

  @Property(tries = 1_000)
  void theStatusNamesExactlyTheFailuresThatAreSurvived(@ForAll long seed) {
    Model model = Model.random(new Random(seed));

    GetStatusResponse status = model.status(model.count());

    assertThat(status.getSurvives().getNodes()).isEqualTo(model.survivedNodes());
    assertThat(model.survivedZones()).containsAll(status.getSurvives().getZonesList());
    // Without a margin, the count does not say which bookies hold the last replicas.
    if (model.count().getMargin().getBookies() > 0) {
      assertThat(status.getSurvives().getZonesList()).containsAll(model.survivedZones());
    }
    for (NodeStatus node : status.getNodesList()) {
      if (node.getCanStop() && model.running.contains(node.getId()) && model.survives(Set.of())) {
        assertThat(model.survives(Set.of(node.getId()))).as(node.getId()).isTrue();
      }
    }
  }

  @Property(tries = 1_000)
  void aCountFromBeforeAFailurePromisesNoMoreThanIsTrue(@ForAll long seed) {
    Random random = new Random(seed);
    Model model = Model.random(random);
    StoredReplicas counted = model.count();
    String failed = "n" + random.nextInt(model.zones.size());
    if (random.nextBoolean() || model.running.size() == 1) {
      model.damaged.add(failed);
    } else {
      model.running.remove(failed);
    }

    Survival survival = model.status(counted).getSurvives();

    assertThat(survival.getNodes()).isLessThanOrEqualTo(model.survivedNodes());
    assertThat(model.survivedZones()).containsAll(survival.getZonesList());
  }

  @Test
  void fiveNodesSurviveTwoOnlyWithFiveVotersAndOnceAllDataIsCopied() {
    Model model = new Model(List.of("a", "b", "c", "a", "b"), 3);
    model.replicas = 5;
    model.store(List.of("n0", "n1", "n2", "n3", "n4"), 3);
    assertThat(model.status(model.count()).getSurvives().getLimit())
        .isEqualTo("n0, n1: ZooKeeper needs their votes");

    model.voters.addAll(model.running);
    assertThat(model.status(model.count()).getSurvives().getNodes()).isEqualTo(2);

    model.store(List.of("n0", "n2", "n3"), 2);
    assertThat(model.status(model.count()).getSurvives())
        .isEqualTo(
            Survival.newBuilder()
                .setNodes(1)
                .setLimit("n0, n1: they may have the last replicas")
                .addAllZones(List.of("b", "c"))
                .addNeededZones("a")
                .build());
  }

  @Test
  void aSeparateZooKeeperServerIsInTheZoneOfItsHostOrElseInAny() {
    Model model = new Model(List.of("a", "a", "b", "c"), 3);
    model.separateVoters = true;
    model.store(List.of("n0", "n2", "n3"), 2);
    assertThat(model.status(model.count()).getSurvives().getZonesList()).containsExactly("b", "c");

    model.zones.replaceAll((node, zone) -> node.equals("n0") ? "" : zone);
    assertThat(model.status(model.count()).getSurvives().getZonesList()).isEmpty();
  }
}
