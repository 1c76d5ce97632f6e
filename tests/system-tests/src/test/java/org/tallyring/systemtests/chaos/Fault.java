package org.tallyring.systemtests.chaos;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.tallyring.systemtests.cluster.MachineDisk;
import org.tallyring.systemtests.proxy.Link;

/**
 * The faults that a chaos run can inject under load. A fault is over when {@link Stage#recover} has
 * restored the cluster and every range acknowledges writes again.
 */
public enum Fault {
  /** Kills a shard, and restarts it once other shards serve its ranges. */
  KILL_SHARD(8, stage -> stage.killUntilEvicted(List.of(stage.anyShard()))),
  /** Like {@link #KILL_SHARD}, for the controller. */
  KILL_CONTROLLER(6, stage -> stage.killUntilEvicted(List.of(stage.controller()))),
  /** Kills a shard and restarts it immediately. */
  BOUNCE_SHARD(6, stage -> stage.kill(stage.anyShard())),
  KILL_SHARDS_BUT_ONE(3, stage -> stage.killUntilEvicted(stage.allShardsButOne())),
  /** Kills a shard, and then another one whose ranges have just lost their standbys. */
  KILL_STANDBY_AND_OWNER(4, Stage::killStandbyAndOwner),
  KILL_AGGREGATOR(2, stage -> stage.kill("aggregator")),
  KILL_BOOKIE(
      6,
      stage -> {
        stage.kill(stage.anyBookie());
        stage.hold(Duration.ofSeconds(3));
      }),
  /** Kills two of the three bookies, which blocks all writes until one is back. */
  KILL_BOOKIES_BUT_ONE(
      3,
      stage -> {
        stage.killBookiesButOne();
        stage.hold(Duration.ofSeconds(5));
      }),
  /** The same, for long enough that the health check must report the outage. */
  KILL_BOOKIES_BUT_ONE_20S(
      2,
      stage -> {
        stage.killBookiesButOne();
        stage.hold(Duration.ofSeconds(20));
      }),
  /** Kills all ZooKeeper servers. */
  KILL_ZOOKEEPER(
      4,
      stage -> {
        stage.killZookeeper();
        stage.hold(stage.randomDuration(Duration.ofSeconds(2), Duration.ofSeconds(10)));
      }),
  /** Requires a three-server ensemble. */
  KILL_ZOOKEEPER_LEADER(
      4,
      stage -> {
        stage.kill(stage.zookeeperLeader());
        stage.hold(stage.randomDuration(Duration.ofSeconds(2), Duration.ofSeconds(10)));
      }),
  KILL_SHARD_AND_BOOKIE(
      4,
      stage -> {
        stage.kill(stage.anyBookie());
        stage.killUntilEvicted(List.of(stage.anyShard()));
      }),
  /** Kills a bookie while ZooKeeper, which stores the ledger metadata, is paused. */
  KILL_BOOKIE_WITHOUT_ZOOKEEPER(
      3,
      stage -> {
        stage.pauseZookeeper();
        stage.kill(stage.anyBookie());
        stage.hold(stage.randomDuration(Duration.ofSeconds(1), Duration.ofSeconds(8)));
      }),
  KILL_SHARD_AND_ZOOKEEPER(
      3,
      stage -> {
        stage.killZookeeper();
        stage.kill(stage.anyShard());
        stage.hold(Duration.ofSeconds(2));
      }),
  /** Kills all processes at once. */
  KILL_CLUSTER(2, Stage::killCluster),
  /** Pauses a shard for longer than its ZooKeeper session timeout, then resumes it. */
  PAUSE_SHARD(
      6,
      stage -> {
        stage.pause(stage.anyShard());
        stage.hold(stage.randomDuration(Duration.ofSeconds(4), Duration.ofSeconds(12)));
      }),
  /** The same for 40 seconds. */
  PAUSE_SHARD_40S(
      1,
      stage -> {
        stage.pause(stage.anyShard());
        stage.hold(Duration.ofSeconds(40));
      }),
  /** Pauses a shard for less than its ZooKeeper session timeout. */
  PAUSE_SHARD_BRIEFLY(
      4,
      stage -> {
        stage.pause(stage.anyShard());
        stage.hold(Duration.ofSeconds(1));
      }),
  /** Pauses a shard for just over its read lease of 500 ms. */
  PAUSE_SHARD_PAST_LEASE(
      3,
      stage -> {
        stage.pause(stage.anyShard());
        stage.hold(stage.randomDuration(Duration.ofMillis(500), Duration.ofMillis(700)));
      }),
  /** Pauses a shard for just over the failure timeout, so that it resumes during the takeover. */
  PAUSE_SHARD_PAST_DETECTION(
      4,
      stage -> {
        stage.pause(stage.anySettledShard());
        stage.hold(stage.randomDuration(Duration.ofMillis(700), Duration.ofMillis(1_900)));
      }),
  /** Pauses a bookie: its connections stay open, but it acknowledges nothing. */
  PAUSE_BOOKIE(
      4,
      stage -> {
        stage.pause(stage.anyBookie());
        stage.hold(stage.randomDuration(Duration.ofSeconds(3), Duration.ofSeconds(12)));
      }),
  /** Pauses all ZooKeeper servers, then resumes them. */
  PAUSE_ZOOKEEPER(
      4,
      stage -> {
        stage.pauseZookeeper();
        stage.hold(stage.randomDuration(Duration.ofSeconds(1), Duration.ofSeconds(8)));
      }),
  /** Partitions a shard from ZooKeeper only, so that its session expires. */
  CUT_SHARD_FROM_ZOOKEEPER(
      6,
      stage -> {
        stage.links().zookeeper(stage.anyShard()).forEach(Link::cut);
        stage.hold(stage.randomDuration(Duration.ofSeconds(3), Duration.ofSeconds(10)));
      }),
  /**
   * Partitions a shard's ZooKeeper server from the other two for longer than the session timeout.
   * The shard still reaches that server, and clients still reach the shard. Requires an ensemble.
   */
  CUT_FOLLOWER_FROM_LEADER(
      6,
      stage -> {
        stage.links().betweenZookeepers().cutOff(stage.followerOfAnyShard());
        stage.hold(stage.randomDuration(Duration.ofSeconds(6), Duration.ofSeconds(12)));
      }),
  /** The same for the ZooKeeper leader. */
  CUT_LEADER_FROM_FOLLOWERS(
      4,
      stage -> {
        stage.links().betweenZookeepers().cutOff(stage.zookeeperLeader());
        stage.hold(stage.randomDuration(Duration.ofSeconds(6), Duration.ofSeconds(12)));
      }),
  /** Partitions a shard from all bookies. It still reaches ZooKeeper and its peers. */
  CUT_SHARD_FROM_BOOKIES(
      5,
      stage -> {
        stage.links().bookies(stage.anyShard()).forEach(Link::cut);
        stage.outlast(stage.randomDuration(Duration.ofSeconds(2), Duration.ofSeconds(10)));
      }),
  /** Partitions a shard from one bookie. */
  CUT_SHARD_FROM_BOOKIE(
      4,
      stage -> {
        stage.links().bookies(stage.anyShard()).get(0).cut();
        stage.hold(stage.randomDuration(Duration.ofSeconds(2), Duration.ofSeconds(10)));
      }),
  /** Partitions the clients from a shard, which the other servers still reach. */
  CUT_CLIENTS_FROM_SHARD(
      5,
      stage -> {
        stage.links().clients(stage.anyShard()).cut();
        stage.outlast(stage.randomDuration(Duration.ofSeconds(2), Duration.ofSeconds(10)));
      }),
  /**
   * Partitions a shard from the other shards. It keeps its ZooKeeper session, its bookies and its
   * clients while its ranges are taken over. Requires the links of a cluster with an ensemble.
   */
  CUT_SHARD_FROM_PEERS(
      4,
      stage -> {
        stage.cutFromPeers(stage.anySettledShard());
        stage.hold(stage.randomDuration(Duration.ofSeconds(2), Duration.ofSeconds(10)));
      }),
  /** The same for the calls in one direction only. */
  CUT_SHARDS_ONE_WAY(
      4,
      stage -> {
        stage.cutFromPeersOneWay(stage.anySettledShard());
        stage.hold(stage.randomDuration(Duration.ofSeconds(2), Duration.ofSeconds(10)));
      }),
  /** Adds 100 ms of latency in each direction between the shards and the bookies. */
  SLOW_BOOKIES(
      3,
      stage -> {
        for (String shard : stage.shards()) {
          stage.links().bookies(shard).forEach(link -> link.delay(Duration.ofMillis(100)));
        }
        stage.hold(Duration.ofSeconds(5));
      }),
  /** Fills the disk of one or all bookies temporarily. Requires permission to mount. */
  DISK_FULL(2, Stage::fillBookieDisk),
  /** Restarts a bookie or node on a copy of its disk from seconds before. */
  STALE_DISK(4, stage -> stage.rollBackDisk(stage::kill)),
  /** The same after all processes were killed. */
  KILL_CLUSTER_AND_STALE_DISK(2, stage -> stage.rollBackDisk(bookie -> stage.killCluster())),
  /**
   * Kills all nodes, one of them earlier. That one restarts first, with one that lacks its volume.
   */
  KILL_CLUSTER_AND_UNMOUNT_VOLUME(2, Stage::unmountVolume),

  /** Kills a bookie or node, deletes its data, and replaces its disk as an operator would. */
  LOSE_DISK(4, Stage::replaceDisk),

  /** Kills a bookie or node, and truncates its files. */
  CUT_OFF_FILE(3, stage -> stage.damageDisk(MachineDisk::cutOff)),
  /** Kills a bookie or node, and flips a byte of its data. */
  FLIP_BYTE(3, stage -> stage.damageDisk(MachineDisk::flipByte)),
  /** Truncates the history caches of all running shards. Linux only. */
  WIPE_CACHES(3, stage -> stage.damageCaches(CacheFile::wipe)),
  /** Corrupts every page in the history caches of all shards. Linux only. */
  CORRUPT_CACHES(3, Stage::corruptCaches),
  /** Truncates the caches and fills their disk. Requires permission to mount. */
  CACHE_DISK_FULL(3, Stage::fillCacheDisk),
  /** Stops each shard in turn with SIGTERM, and restarts it. */
  ROLLING_RESTART(
      2,
      stage -> {
        for (String shard : stage.shards()) {
          stage.stop(shard);
          stage.recover();
        }
      }),
  /** Stops each bookie in turn with SIGTERM, and restarts it. */
  ROLLING_RESTART_OF_BOOKIES(
      2,
      stage -> {
        for (String bookie : stage.bookies()) {
          stage.stop(bookie);
          stage.recover();
        }
      }),
  /** Adds a shard. */
  SCALE_OUT(4, Stage::scaleOut),
  /** Removes a shard with SIGTERM. If only two are left, adds one first. */
  SCALE_IN(
      4,
      stage -> {
        if (stage.shards().size() <= 2) {
          stage.scaleOut();
          stage.recover();
        }
        stage.scaleIn();
      }),
  /** Kills a bookie while ranges move to a new shard. */
  SCALE_OUT_AND_KILL_BOOKIE(
      3,
      stage -> {
        stage.scaleOut();
        stage.kill(stage.anyBookie());
      }),
  /** Kills the controller while ranges move to a new shard. */
  SCALE_OUT_AND_KILL_CONTROLLER(
      3,
      stage -> {
        String controller = stage.controller();
        stage.scaleOut();
        stage.kill(controller);
      }),
  /** Floods one aggregator, with callers that hang up. */
  OVERLOAD(6, Stage::overload),
  /** Kills a node: a voter, a bookie, a shard and an aggregator. */
  KILL_MACHINE(20, stage -> stage.failMachine(stage::kill)),
  FREEZE_MACHINE(20, stage -> stage.failMachine(stage::pause)),
  /** Partitions a node from the other nodes and from the clients. */
  PARTITION_MACHINE(20, stage -> stage.failMachine(stage::cutOffNode)),
  /** Kills two of five nodes at once. */
  KILL_TWO_MACHINES(20, stage -> stage.failTwoMachines(stage::kill)),
  FREEZE_TWO_MACHINES(10, stage -> stage.failTwoMachines(stage::pause));

  private final int weight;
  private final Consumer<Stage> action;

  Fault(int weight, Consumer<Stage> action) {
    this.weight = weight;
    this.action = action;
  }

  /** The relative frequency of this fault in a random schedule. */
  int weight() {
    return weight;
  }

  /** Whether the fault can restart most machines, after which all ranges recover at once. */
  boolean restartsMostMachines() {
    return switch (this) {
      case KILL_CLUSTER,
          KILL_CLUSTER_AND_STALE_DISK,
          KILL_CLUSTER_AND_UNMOUNT_VOLUME,
          KILL_BOOKIES_BUT_ONE,
          KILL_BOOKIES_BUT_ONE_20S,
          DISK_FULL ->
          true;
      default -> false;
    };
  }

  /** Whether the fault may make the cluster reject writes. */
  boolean fillsDisks() {
    return this == DISK_FULL;
  }

  /** Whether most machines stay sound, so that no write gap may depend on its duration. */
  boolean sparesMostMachines() {
    return switch (this) {
      case KILL_SHARD,
          KILL_CONTROLLER,
          BOUNCE_SHARD,
          KILL_AGGREGATOR,
          KILL_BOOKIE,
          KILL_ZOOKEEPER_LEADER,
          PAUSE_SHARD,
          PAUSE_SHARD_40S,
          PAUSE_SHARD_BRIEFLY,
          PAUSE_SHARD_PAST_LEASE,
          PAUSE_SHARD_PAST_DETECTION,
          PAUSE_BOOKIE,
          CUT_SHARD_FROM_ZOOKEEPER,
          CUT_FOLLOWER_FROM_LEADER,
          CUT_LEADER_FROM_FOLLOWERS,
          CUT_SHARD_FROM_BOOKIES,
          CUT_SHARD_FROM_BOOKIE,
          CUT_CLIENTS_FROM_SHARD,
          CUT_SHARD_FROM_PEERS,
          CUT_SHARDS_ONE_WAY,
          OVERLOAD,
          STALE_DISK,
          LOSE_DISK,
          CUT_OFF_FILE,
          FLIP_BYTE,
          ROLLING_RESTART,
          ROLLING_RESTART_OF_BOOKIES,
          KILL_MACHINE,
          FREEZE_MACHINE,
          PARTITION_MACHINE,
          KILL_TWO_MACHINES,
          FREEZE_TWO_MACHINES ->
          true;
      default -> false;
    };
  }

  void inject(Stage stage) {
    action.accept(stage);
  }

  /** The name on the command line, such as {@code kill-shard}. */
  String text() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Parses comma-separated fault names. An empty string selects all faults. */
  public static List<Fault> parse(String names) {
    if (names.isEmpty()) {
      return List.of(values());
    }
    return Stream.of(names.split(",")).map(Fault::ofText).toList();
  }

  private static Fault ofText(String text) {
    return Stream.of(values())
        .filter(fault -> fault.text().equals(text))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "fault: "
                    + text
                    + " (expected: one of "
                    + Stream.of(values()).map(Fault::text).toList()
                    + ")"));
  }
}
