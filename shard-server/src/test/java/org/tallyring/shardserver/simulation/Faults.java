package org.tallyring.shardserver.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.tallyring.shardserver.coordination.inmemory.InjectedFault;

/** Injects random faults, which overlap. Each ends automatically. */
final class Faults {
  enum Kind {
    CRASH,
    POWER_LOSS,
    PAUSE,
    STALLED_THREAD,
    ONE_WAY_PARTITION,
    ISOLATION,
    UNNOTICED_TAKEOVER,
    EXPIRED_SESSION,
    LOST_ZONE,
    PARTITIONED_ZONE,
    CLOCK_DRIFT,
    APPEND_IN_DOUBT,
    BOOKIE_OUTAGE,
    ZOOKEEPER_OUTAGE,
    COORDINATION_WRITE_IN_DOUBT,
    JOIN,
    DRAIN,
    RESTART
  }

  /** Around a read lease, the failure timeout, and the session timeout. */
  private static final List<Duration> LENGTHS = List.of(ofMillis(700), ofSeconds(3), ofSeconds(9));

  /** Covers the wait for the lease, and a long poll for rankings. */
  private static final Duration TAKEOVER = ofSeconds(4);

  private final SimulatedCluster cluster;
  private final Workload workload;
  private final Timeline timeline;
  private final int initialShards;
  private final List<Kind> kinds = new ArrayList<>();
  private int addedShards;
  private int bookieOutages;
  private int active;
  private boolean replacing;

  Faults(SimulatedCluster cluster, Workload workload) {
    this.workload = workload;
    this.cluster = cluster;
    timeline = cluster.timeline;
    initialShards = cluster.running().size();
  }

  /**
   * Chooses a few kinds and their weights, because crashes would hide what milder faults leave
   * behind.
   */
  void chooseMix() {
    kinds.clear();
    Collections.addAll(kinds, Kind.values());
    Collections.shuffle(kinds, timeline.random);
    kinds.subList(3 + timeline.random.nextInt(6), kinds.size()).clear();
    if (timeline.random.nextBoolean()) {
      // Few other faults put read leases to the test.
      kinds.add(Kind.UNNOTICED_TAKEOVER);
    }
    for (Kind kind : List.copyOf(kinds)) {
      kinds.addAll(Collections.nCopies(timeline.random.nextInt(3), kind));
    }
  }

  boolean haveEnded() {
    return active == 0;
  }

  /** Injects one fault; false if the chosen one is not possible now. */
  boolean inject() {
    List<SimulatedShard> targets = cluster.running();
    targets.removeIf(SimulatedShard::isStopping);
    Kind kind = timeline.oneOf(kinds);
    if (kind == Kind.UNNOTICED_TAKEOVER) {
      // One at a time, because the other shards must be able to take over.
      targets.removeIf(each -> replacing || each.shard.ranges().all().isEmpty());
    }
    if (targets.isEmpty()
        || (kind == Kind.JOIN && addedShards == 2)
        || (kind == Kind.DRAIN && initialShards + addedShards <= 2)) {
      return false;
    }
    SimulatedShard target = timeline.oneOf(targets);
    Duration time = timeline.upTo(timeline.oneOf(LENGTHS));
    if (kind == Kind.UNNOTICED_TAKEOVER) {
      time = time.plus(TAKEOVER);
    }
    timeline.trace.note("fault: %s at %s for %d ms", kind.name(), target.id, time.toMillis());
    timeline.trace.count(kind.name());
    inject(kind, target, time);
    return true;
  }

  private void inject(Kind kind, SimulatedShard target, Duration time) {
    switch (kind) {
      case CRASH -> crash(target, SimulatedShard::kill, time);
      case POWER_LOSS -> crash(target, SimulatedShard::powerOff, time);
      case PAUSE -> target.process.pause(time);
      case STALLED_THREAD -> timeline.oneOf(target.process.threads()).stall(time);
      case ONE_WAY_PARTITION -> cutOneWay(target, time);
      case ISOLATION -> isolate(List.of(target), time);
      case UNNOTICED_TAKEOVER -> replaceUnnoticed(target, time);
      case EXPIRED_SESSION -> {
        cut(cluster.zooKeeper.port.process, target.process, time);
        target.coordination.expire();
      }
      case LOST_ZONE ->
          cluster.zone(target.zone).forEach(each -> crash(each, SimulatedShard::powerOff, time));
      case PARTITIONED_ZONE -> isolate(cluster.zone(target.zone), time);
      // Read leases allow two clocks to differ by 10%.
      case CLOCK_DRIFT -> target.process.setClockSpeed(timeline.oneOf(List.of(0.955, 1.045)));
      case APPEND_IN_DOUBT ->
          target.shard.ranges().all().forEach(range -> failNextAppend(range.rangeId()));
      case BOOKIE_OUTAGE -> loseBookies(time);
      case ZOOKEEPER_OUTAGE -> cluster.zooKeeper.port.process.pause(time);
      case COORDINATION_WRITE_IN_DOUBT -> {
        cluster.zooKeeper.state.ranges().failNext(timeline.oneOf(List.of(InjectedFault.values())));
        cluster
            .zooKeeper
            .state
            .assignments()
            .failNext(timeline.oneOf(List.of(InjectedFault.values())));
      }
      case JOIN -> {
        addedShards++;
        cluster.addShard();
      }
      case DRAIN -> {
        addedShards--;
        terminate(target, () -> {});
      }
      case RESTART -> terminate(target, () -> endAfter(time, () -> cluster.restart(target)));
    }
    endAfter(time, () -> {});
  }

  private void endAfter(Duration time, Runnable repair) {
    active++;
    timeline.after(
        time,
        () -> {
          active--;
          repair.run();
        });
  }

  private void crash(SimulatedShard target, Consumer<SimulatedShard> how, Duration time) {
    how.accept(target);
    if (!target.isStopping()) {
      endAfter(time, () -> cluster.restart(target));
    }
  }

  private void terminate(SimulatedShard target, Runnable then) {
    active++;
    var _ =
        target
            .terminate()
            .thenRun(() -> {
              active--;
              then.run();
            });
  }

  private void cutOneWay(SimulatedShard target, Duration time) {
    boolean outbound = timeline.random.nextBoolean();
    List<SimulatedProcess> others = services();
    others.addAll(peersOf(List.of(target)));
    Collections.shuffle(others, timeline.random);
    for (SimulatedProcess other :
        others.subList(timeline.random.nextInt(others.size()), others.size())) {
      cut(outbound ? target.process : other, outbound ? other : target.process, time);
    }
  }

  /** Cuts shards from their peers and from some services. Clients still reach them. */
  private void isolate(List<SimulatedShard> group, Duration time) {
    List<SimulatedProcess> others = services();
    others.removeIf(service -> timeline.random.nextBoolean());
    others.addAll(peersOf(group));
    for (SimulatedShard each : group) {
      for (SimulatedProcess other : others) {
        cut(each.process, other, time);
        cut(other, each.process, time);
      }
    }
  }

  /**
   * Gets a shard replaced while it still receives the acknowledgements and epochs from before the
   * takeover. A partition rarely does: earlier faults raise the failure timeout to 6 s, while a
   * refused connection counts at once.
   */
  private void replaceUnnoticed(SimulatedShard target, Duration time) {
    replacing = true;
    endAfter(time, () -> replacing = false);
    Duration lead = timeline.upTo(ofSeconds(1));
    timeline.after(
        lead,
        () ->
            peersOf(List.of(target))
                .forEach(peer -> peer.linkTo(target.process).refuse(time.minus(lead))));
    Duration latency = ofSeconds(2).plus(timeline.upTo(ofSeconds(3)));
    cluster.zooKeeper.port.process.linkTo(target.process).slow(latency, time);
    cluster.bookies.process.linkTo(target.process).slow(latency, time);
    workload.keepReading(timeline.oneOf(List.copyOf(target.shard.ranges().all())).rangeId(), time);
  }

  private void cut(SimulatedProcess from, SimulatedProcess to, Duration time) {
    timeline.trace.note("  cut from %s to %s", from.name, to.name);
    from.linkTo(to).cut(time);
  }

  private List<SimulatedProcess> services() {
    return new ArrayList<>(
        List.of(
            cluster.zooKeeper.port.process, cluster.bookies.process, cluster.aggregator.process));
  }

  private List<SimulatedProcess> peersOf(List<SimulatedShard> group) {
    return cluster.running().stream()
        .filter(each -> !group.contains(each))
        .map(each -> each.process)
        .toList();
  }

  private void failNextAppend(int rangeId) {
    cluster.journals.failNextAppend(rangeId, timeline.random.nextBoolean());
  }

  /** Each range becomes read-only at its next append. */
  private void loseBookies(Duration time) {
    IntStream.range(0, cluster.rangeCount).forEach(this::failNextAppend);
    bookieOutages++;
    cluster.journals.setWithoutBookies(true);
    endAfter(time, () -> cluster.journals.setWithoutBookies(--bookieOutages > 0));
  }
}
