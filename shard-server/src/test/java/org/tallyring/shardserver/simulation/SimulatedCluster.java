package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.controller.ControllerSettings;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ReplicaSetting;
import org.tallyring.shardserver.coordination.inmemory.InMemoryCluster;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.shardserver.shard.MemberSettings;

/** Shards in three zones, an aggregator, ZooKeeper and the bookies, with the default timeouts. */
final class SimulatedCluster {
  static final String METRIC = "clicks";
  static final List<String> ZONES = List.of("a", "b", "c");
  static final NamespaceDefinition NAMESPACE =
      NamespaceDefinition.newBuilder()
          .setName("default")
          .setUid(1)
          .setRevision(1)
          .addMetrics(MetricDefinition.newBuilder().setName(METRIC))
          .build();

  final Timeline timeline;
  final int rangeCount;
  final SimulatedZooKeeper zooKeeper;
  final InMemoryJournals journals;
  final Port bookies;
  final SimulatedAggregator aggregator;
  private final int initialShards;
  private final RangeSettings settings;

  /** The latest incarnation of each shard. */
  private final Map<String, SimulatedShard> shards = new LinkedHashMap<>();

  SimulatedCluster(Timeline timeline, int shardCount, int rangeCount, RangeSettings settings) {
    this.timeline = timeline;
    this.rangeCount = rangeCount;
    initialShards = shardCount;
    this.settings = settings;
    InMemoryCluster state = new InMemoryCluster();
    state.namespaces().tamper(NAMESPACE.getName(), none -> NAMESPACE);
    zooKeeper = new SimulatedZooKeeper(timeline, state, rangeCount);
    zooKeeper.monitorSessions();
    journals = new InMemoryJournals(state.ranges());
    journals.neverBlock();
    bookies = new Port(new SimulatedProcess(timeline, "bookies"));
    aggregator = new SimulatedAggregator(this);
    for (int i = 0; i < shardCount; i++) {
      addShard();
    }
  }

  static RangeSettings settings(long snapshotBytes, long headBytes) {
    return new RangeSettings(snapshotBytes, 1024, 64L << 20, headBytes, /* standbys= */ true);
  }

  /** The ids of a zone sort next to each other, as host names often do. */
  SimulatedShard addShard() {
    String zone = ZONES.get(shards.size() % ZONES.size());
    return start("shard-" + zone + shards.size() / ZONES.size(), zone);
  }

  void restart(SimulatedShard exited) {
    // The machine is back, and resets the old connections.
    exited.kill();
    start(exited.id, exited.zone);
  }

  private SimulatedShard start(String id, String zone) {
    timeline.trace.note("%s starts", id);
    SimulatedShard shard =
        new SimulatedShard(
            this,
            new MemberSettings(
                id,
                /* weight= */ 1,
                zone,
                /* loops= */ 2,
                settings,
                new ControllerSettings(
                    /* rejoinGrace= */ ofSeconds(5), initialShards, /* movesAtOnce= */ 8),
                /* failureTimeout= */ ofMillis(600),
                StorageFormat.LATEST,
                ReplicaSetting.DEFAULT));
    shards.put(id, shard);
    aggregator.connectTo(id);
    return shard;
  }

  SimulatedShard shard(String id) {
    return requireNonNull(shards.get(id), id);
  }

  /** The shards whose processes have not exited. */
  List<SimulatedShard> running() {
    List<SimulatedShard> running = new ArrayList<>(shards.values());
    running.removeIf(each -> each.process.hasExited());
    return running;
  }

  List<SimulatedShard> zone(String zone) {
    return running().stream().filter(each -> each.zone.equals(zone)).toList();
  }

  /** The shards that hold a range, including those that have lost it and do not know yet. */
  List<SimulatedShard> holders(int rangeId) {
    List<SimulatedShard> holders = running();
    holders.removeIf(each -> each.shard.ranges().find(rangeId).isEmpty());
    return holders;
  }

  /**
   * Runs until the ranges are balanced, and each is writable at the shard that it is assigned to.
   */
  Duration awaitSettled(Duration bound) {
    return timeline.runUntil(() -> unsettled().isEmpty(), bound, () -> unsettled().orElseThrow());
  }

  /** Runs until each range is writable at the shard that it is assigned to. */
  void awaitWritable(Duration bound) {
    timeline.runUntil(() -> unwritable().isEmpty(), bound, () -> unwritable().orElseThrow());
  }

  /** How far the time of any range is ahead of the true time. */
  long journalLeadMillis() {
    return running().stream()
        .flatMap(each -> each.shard.ranges().all().stream())
        .mapToLong(range -> range.time().millis() - timeline.millis())
        .max()
        .orElse(0);
  }

  private Optional<String> unsettled() {
    return unwritable().or(this::unbalanced);
  }

  private Optional<String> unwritable() {
    ClusterView view = zooKeeper.view();
    for (int rangeId = 0; rangeId < rangeCount; rangeId++) {
      SimulatedShard owner = shards.get(view.assigned(rangeId));
      RangeRecord record = view.ranges().get(rangeId);
      if (owner == null
          || owner.process.hasExited()
          || !record.getServing()
          || owner
              .shard
              .ranges()
              .find(rangeId)
              .filter(range -> range.isWritable() && range.epoch() == record.getEpoch())
              .isEmpty()) {
        return Optional.of("range " + rangeId + " is not served by " + view.assigned(rangeId));
      }
    }
    return Optional.empty();
  }

  private Optional<String> unbalanced() {
    ClusterView view = zooKeeper.view();
    List<SimulatedShard> running = running();
    for (SimulatedShard each : running) {
      if (each.isStopping()) {
        return Optional.of(each.id + " has not stopped");
      }
      if (!view.members().containsKey(each.id)
          || view.rangesOwnedOrAssigned(each.id) < rangeCount / running.size()) {
        return Optional.of(each.id + " is not live with its share of the ranges");
      }
    }
    return Optional.empty();
  }
}
