package org.tallyring.shardserver.shard;

/** The health of a shard, as reported to monitoring. */
public enum ShardHealth implements Health {
  /** Serves every assigned range, with full replication. */
  SERVING("serving"),
  /** Serves every range, but new entries are under-replicated. */
  UNDER_REPLICATED("degraded: new entries are under-replicated, because bookies are missing"),
  /** Serves every range, but stored data of the cluster is under-replicated. */
  REPLICAS_MISSING("degraded: stored data is under-replicated; see tally bookies and tally ranges"),
  /** Serves every range, but stored data may be under-replicated. */
  REPLICAS_UNKNOWN(
      "degraded: the replicas of stored data cannot be counted; see the controller's log"),
  /** Disconnected from ZooKeeper, so ranges cannot move. */
  DISCONNECTED("degraded: no ZooKeeper session; increments are accepted, ranges cannot move"),
  /** Serves reads, but has been rejecting writes for several seconds. */
  REJECTS_WRITES(
      "degraded: writes are rejected, because the heap is full or a flush to the bookies is stuck"),
  /** Serves every range, but its clock is skewed. */
  CLOCK_SKEW(
      "degraded: the clock has stepped back, or differs from the other shards by more than 1 s"),
  /** Has a session, but counts as failed because it cannot work with all its peers. */
  UNREACHABLE(
      "not serving: other shards cannot reach this shard, or it cannot reach them or the bookies;"
          + " check shard.host and the network, and see tally status"),
  /** Reaches neither ZooKeeper nor a peer. */
  ISOLATED(
      "not serving: this shard reaches neither ZooKeeper nor another shard; check the network"),

  /** Has counted as failed, and has not been sound for long enough to get ranges again. */
  ON_PROBATION(
      "not serving: this shard has just failed, and gets ranges again once it stays reachable; see tally status"),

  /** The cluster has no assignment. */
  UNASSIGNED("not serving: the controller has not assigned the ranges yet"),
  /** Some assigned range is not served. */
  NOT_SERVING(
      "not serving: an assigned range is still recovering or moving; if this lasts, check the"
          + " bookies and the shard's log");

  private final String sentence;

  ShardHealth(String sentence) {
    this.sentence = sentence;
  }

  @Override
  public String sentence() {
    return sentence;
  }

  @Override
  public String reason() {
    return "the shard is " + sentence;
  }

  /**
   * Degraded states count as serving: a restart would not help, and routing increments away from
   * the shard would make things worse.
   */
  @Override
  public boolean isServing() {
    return this != NOT_SERVING && this != UNASSIGNED && !isCutOff();
  }

  /** Whether the network keeps the shard's machine from serving clients. */
  public boolean isCutOff() {
    return this == UNREACHABLE || this == ISOLATED || this == ON_PROBATION;
  }
}
