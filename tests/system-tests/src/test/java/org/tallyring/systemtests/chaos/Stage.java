package org.tallyring.systemtests.chaos;

import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.tallyring.proto.v1.MemberState;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RemoveBookieRequest;
import org.tallyring.proto.v1.Topology;
import org.tallyring.systemtests.cluster.ClusterLinks;
import org.tallyring.systemtests.cluster.MachineDisk;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.proxy.Link;

/** The operations that faults perform on a running cluster under load. */
final class Stage {

  /** Far above the expected durations, to allow for a busy machine. */
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final int MIN_SHARDS = 2;

  /** The ZooKeeper client waits up to a second before it reconnects. */
  private static final Duration RECONNECT_DELAY = Duration.ofSeconds(2);

  /** Failure detection is slower for a shard that has recently joined or paused. */
  private static final Duration SETTLING_TIME = Duration.ofSeconds(20);

  private final ProcessCluster cluster;
  private final Workload load;
  private final List<SmallDisk> disks;
  private final Random random;
  private final Set<String> paused = new HashSet<>();
  private Duration faultDuration = Duration.ZERO;

  Stage(ProcessCluster cluster, Workload load, List<SmallDisk> disks, Random random) {
    this.cluster = cluster;
    this.load = load;
    this.disks = disks;
    this.random = random;
  }

  /** Whether this cluster and machine support the fault. */
  boolean allows(Fault fault) {
    return switch (fault) {
      case DISK_FULL, CACHE_DISK_FULL -> !disks.isEmpty();
      case WIPE_CACHES, CORRUPT_CACHES -> CacheFile.isReachable();
      case CUT_FOLLOWER_FROM_LEADER,
          CUT_LEADER_FROM_FOLLOWERS,
          CUT_SHARD_FROM_PEERS,
          CUT_SHARDS_ONE_WAY ->
          cluster.zookeepers().size() > 1;
      case KILL_ZOOKEEPER_LEADER -> cluster.zookeepers().size() > 1 && !cluster.isOfNodes();
      case KILL_MACHINE, FREEZE_MACHINE, PARTITION_MACHINE -> cluster.isOfNodes();
      case KILL_CLUSTER_AND_UNMOUNT_VOLUME ->
          cluster.isOfNodes() && cluster.zookeepers().size() == 3;
      case KILL_TWO_MACHINES, FREEZE_TWO_MACHINES -> cluster.zookeepers().size() == 5;
      // On nodes, these are impossible or the same as another fault.
      case KILL_SHARD,
          KILL_SHARDS_BUT_ONE,
          KILL_STANDBY_AND_OWNER,
          KILL_AGGREGATOR,
          KILL_BOOKIE,
          KILL_ZOOKEEPER,
          KILL_SHARD_AND_BOOKIE,
          KILL_BOOKIE_WITHOUT_ZOOKEEPER,
          KILL_SHARD_AND_ZOOKEEPER,
          PAUSE_SHARD,
          PAUSE_BOOKIE,
          PAUSE_ZOOKEEPER,
          ROLLING_RESTART_OF_BOOKIES,
          SCALE_OUT,
          SCALE_IN,
          SCALE_OUT_AND_KILL_BOOKIE,
          SCALE_OUT_AND_KILL_CONTROLLER ->
          !cluster.isOfNodes();
      default -> true;
    };
  }

  ClusterLinks links() {
    return cluster.links();
  }

  List<String> shards() {
    return cluster.shards();
  }

  List<String> bookies() {
    return cluster.bookies();
  }

  String anyShard() {
    return any(shards());
  }

  /** Waits until failures are detected at full speed, and returns a shard. */
  String anySettledShard() {
    awaitBalanced(SETTLING_TIME);
    return anyShard();
  }

  String anyBookie() {
    return any(bookies());
  }

  private String any(List<String> names) {
    return names.get(random.nextInt(names.size()));
  }

  /** Waits for a controller and returns its name. */
  String controller() {
    return await("a controller")
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> cluster.api().topology().getController(), shards()::contains);
  }

  /**
   * Fails a node for 4 to 15 s, and then until the other two have acknowledged writes to all
   * ranges. Half of the victims have ZooKeeper's leader.
   *
   * @param failure takes the name of the node's shard
   */
  void failMachine(Consumer<String> failure) {
    String leader = shards().get(cluster.zookeepers().indexOf(zookeeperLeader()));
    String victim = random.nextBoolean() ? leader : any(peersOf(leader));
    Figures.print(
        "failing the node of %s; ZooKeeper's leader is with %s, the controller is %s",
        victim, leader, controller());
    failure.accept(victim);
    outlast(randomDuration(Duration.ofSeconds(4), Duration.ofSeconds(15)));
  }

  void overload() {
    List<ClusterApi> aggregators = cluster.aggregators();
    new Flood(aggregators.get(random.nextInt(aggregators.size())), random.nextLong()).run();
  }

  /** As {@link #failMachine}, for that node and another one. */
  void failTwoMachines(Consumer<String> failure) {
    failMachine(first -> {
      List<String> victims = List.of(first, any(peersOf(first)));
      // Frozen first, so that neither takes over the ranges of the other.
      victims.forEach(this::pause);
      victims.forEach(failure);
    });
  }

  /** Keeps the fault in effect for the given time, and then until all ranges acknowledge writes. */
  void outlast(Duration time) {
    hold(time);
    long held = load.now();
    await("writes to all ranges during the fault")
        .atMost(TIMEOUT)
        .until(() -> load.gaps().allAcknowledgedSince(held));
  }

  void cutOffNode(String shard) {
    links().cutOffNode(shard, cluster.zookeeperOf(shard));
  }

  String zookeeperLeader() {
    return cluster.zookeeperLeader();
  }

  /** Returns a ZooKeeper follower to which an active shard is connected. */
  String followerOfAnyShard() {
    String leader = zookeeperLeader();
    String shard =
        any(shards().stream().filter(name -> !cluster.zookeeperOf(name).equals(leader)).toList());
    // An earlier fault may have moved the shard to another server. A reset brings it back.
    links().zookeeper(shard).forEach(Link::reset);
    awaitBalanced(RECONNECT_DELAY);
    return cluster.zookeeperOf(shard);
  }

  /** Blocks the calls between a shard and its peers, in both directions. */
  void cutFromPeers(String shard) {
    for (String peer : peersOf(shard)) {
      links().cutCalls(shard, peer);
      links().cutCalls(peer, shard);
    }
  }

  /** Blocks either a shard's calls to its peers, or their calls to it. */
  void cutFromPeersOneWay(String shard) {
    boolean outgoing = random.nextBoolean();
    for (String peer : peersOf(shard)) {
      links().cutCalls(outgoing ? shard : peer, outgoing ? peer : shard);
    }
  }

  private List<String> peersOf(String shard) {
    return shards().stream().filter(name -> !name.equals(shard)).toList();
  }

  void killZookeeper() {
    cluster.zookeepers().forEach(this::kill);
  }

  void pauseZookeeper() {
    cluster.zookeepers().forEach(this::pause);
  }

  List<String> allShardsButOne() {
    List<String> victims = new ArrayList<>(shards());
    victims.remove(random.nextInt(victims.size()));
    return victims;
  }

  Duration randomDuration(Duration shortest, Duration longest) {
    return shortest.plusMillis(random.nextLong(longest.minus(shortest).toMillis()));
  }

  /** Keeps the fault in effect for the given time. */
  void hold(Duration time) {
    long begin = load.now();
    pass(time);
    faultDuration = faultDuration.plusNanos(load.now() - begin);
  }

  /**
   * Returns and resets the time for which faults were held and processes were restarting. It omits
   * the waits for a failover, which the cluster is responsible for.
   */
  Duration takeFaultDuration() {
    Duration taken = faultDuration;
    faultDuration = Duration.ZERO;
    return taken;
  }

  static void pass(Duration time) {
    await("time to pass").pollDelay(time).atMost(time.plus(TIMEOUT)).until(() -> true);
  }

  void kill(String name) {
    cluster.role(name).kill9();
  }

  void stop(String name) {
    cluster.stop(name);
  }

  void pause(String name) {
    cluster.role(name).pause();
    paused.add(name);
  }

  void killBookiesButOne() {
    List<String> victims = new ArrayList<>(bookies());
    victims.remove(random.nextInt(victims.size()));
    victims.forEach(this::kill);
  }

  void killCluster() {
    List<String> all = new ArrayList<>(cluster.names());
    all.forEach(this::kill);
  }

  /** Kills shards and waits until others serve all their ranges. */
  void killUntilEvicted(List<String> victims) {
    victims.forEach(this::kill);
    awaitEviction(victims);
  }

  /** Each shard keeps standbys for all others. In a cluster of two, only the standby is killed. */
  void killStandbyAndOwner() {
    List<String> victims = allShardsButOne().stream().limit(2).toList();
    for (String victim : victims) {
      kill(victim);
      hold(randomDuration(Duration.ofMillis(100), Duration.ofSeconds(2)));
    }
    awaitEviction(victims);
  }

  private void awaitEviction(List<String> victims) {
    ClusterApi survivor = survivorOf(victims);
    await("ranges of " + victims + " to be served by others")
        .pollInterval(Duration.ofMillis(100))
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> servesWithout(victims, survivor.topology()));
  }

  /** A node takes its aggregator with it. */
  private ClusterApi survivorOf(List<String> victims) {
    boolean first = victims.contains("shard-1") || victims.contains("bookie-1");
    return cluster.aggregators().get(cluster.isOfNodes() && first ? 1 : 0);
  }

  private static boolean servesWithout(List<String> victims, Topology topology) {
    for (RangeOwnership range : topology.getRangesList()) {
      if (!range.getServing()
          || victims.contains(range.getOwner())
          || victims.contains(range.getAssigned())) {
        return false;
      }
    }
    return topology.getRangesCount() > 0;
  }

  /** Adds a shard, or removes one if the cluster is at its maximum size. */
  void scaleOut() {
    if (shards().size() < ProcessCluster.MAX_SHARDS) {
      cluster.addShard();
    } else {
      scaleIn();
    }
  }

  /** Removes the highest-numbered shard. The first ones stay, because they are the seeds. */
  void scaleIn() {
    if (shards().size() > MIN_SHARDS) {
      cluster.removeShard("shard-" + shards().size());
    }
  }

  /** Fills the disk of one bookie or of all bookies. */
  void fillBookieDisk() {
    if (random.nextBoolean()) {
      disks.get(random.nextInt(disks.size())).fill();
    } else {
      disks.forEach(SmallDisk::fill);
    }
    hold(randomDuration(Duration.ofSeconds(5), Duration.ofSeconds(15)));
  }

  /** Copies a bookie's disk, and puts the copy back after more writes and a crash. */
  void rollBackDisk(Consumer<String> crash) {
    cluster.awaitRepairs();
    String bookie = anyBookie();
    MachineDisk disk = new MachineDisk(cluster, bookie);
    Path copy = disk.copy();
    hold(randomDuration(Duration.ofMillis(500), Duration.ofSeconds(6)));
    crash.accept(bookie);
    disk.rollBack(copy);
  }

  void unmountVolume() {
    cluster.awaitRepairs();
    String lagging = anyShard();
    kill(lagging);
    outlast(Duration.ofSeconds(2));
    long begin = load.now();
    killCluster();
    new MachineDisk(cluster, any(peersOf(lagging)).replace("shard", "bookie"))
        .startUnmountedWith(lagging.replace("shard", "node"));
    faultDuration = faultDuration.plusNanos(load.now() - begin);
  }

  void replaceDisk() {
    cluster.awaitRepairs();
    String bookie = anyBookie();
    kill(bookie);
    new MachineDisk(cluster, bookie).erase();
    ClusterApi survivor = survivorOf(List.of(bookie));
    RemoveBookieRequest request =
        RemoveBookieRequest.newBuilder().setBookieId(bookie).setReplace(true).build();
    // It is rejected until the bookie's session has expired.
    await("the replacement of " + bookie)
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> survivor.admin().removeBookie(request).getLedgersLeft() == 0);
  }

  void damageDisk(BiConsumer<MachineDisk, Random> damage) {
    cluster.awaitRepairs();
    String bookie = anyBookie();
    // A restart moves the entries from memory into an entry log.
    stop(bookie);
    recover();
    kill(bookie);
    damage.accept(new MachineDisk(cluster, bookie), random);
  }

  /** The caches share the disk of the first bookie, whose process may exit once it is full. */
  void fillCacheDisk() {
    damageCaches(CacheFile::wipe);
    disks.get(0).fill();
    hold(Duration.ofSeconds(5));
  }

  void corruptCaches() {
    // A separate generator, so that the cache size does not change which faults follow.
    Random bytes = new Random(random.nextLong());
    damageCaches(file -> file.corrupt(bytes));
  }

  /** Damages the block caches, which stay open, unlike the filter files. */
  void damageCaches(Consumer<CacheFile> damage) {
    List<CacheFile> before = cacheFiles();
    hold(Duration.ofSeconds(1));
    cacheFiles().stream().filter(before::contains).forEach(damage);
  }

  private List<CacheFile> cacheFiles() {
    return shards().stream()
        .flatMap(name -> CacheFile.of(cluster.role(name).pid()).stream())
        .toList();
  }

  /**
   * Ends all faults: frees disks, heals links, resumes paused processes and restarts dead ones.
   * Returns when the cluster is complete and every range has since acknowledged a write.
   */
  void recover() {
    disks.forEach(SmallDisk::empty);
    links().heal();
    paused.stream()
        .map(cluster::role)
        .forEach(process -> {
          if (process.isAlive()) {
            process.resume();
          }
        });
    paused.clear();
    long begin = load.now();
    cluster.launchAll();
    cluster.awaitShardsStarted();
    faultDuration = faultDuration.plusNanos(load.now() - begin);
    cluster.awaitComplete();
    long complete = load.now();
    await("writes to all ranges to resume")
        .pollInterval(Duration.ofMillis(50))
        .atMost(TIMEOUT)
        .failFast(
            "a process ended", () -> cluster.names().stream().anyMatch(name -> hasEnded(name)))
        .until(() -> load.gaps().allAcknowledgedSince(complete));
  }

  /** Waits until every shard has its share of the ranges, and then for {@code time}. */
  void awaitBalanced(Duration time) {
    await("every shard to have its share")
        .atMost(TIMEOUT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() ->
            cluster.api().topology().getShardsList().stream()
                .allMatch(shard -> shard.getState() == MemberState.MEMBER_STATE_ACTIVE));
    pass(time);
  }

  private boolean hasEnded(String name) {
    return !cluster.role(name).isAlive();
  }
}
