package org.tallyring.shardserver.quota;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;

/**
 * Tracks one namespace's usage on this shard, and enforces the shard's share of its limits. Callers
 * pass the limits from the current definition. Thread-safe.
 *
 * <p>Keys are spread over shards by hash, and hot keys skew the load. So a shard's share of the
 * rate limit is proportional to its demand, which the controller sums once a second ({@link
 * #setPeerUsage}). For the other limits, a shard may use what the other shards leave.
 */
public final class NamespaceQuota {

  private final LongSupplier nanoTime;
  private final RateMeter demand;
  private final Runnable onChange;

  /** Key counts by range. */
  private final Map<Object, Long> keys = new HashMap<>();

  /** The bytes that count against {@code max_memory}, by range. */
  private final Map<Object, Long> memory = new HashMap<>();

  private final LongAdder queryNanos = new LongAdder();
  private @Nullable TokenBucket bucket;
  private NamespaceUse others = NamespaceUse.getDefaultInstance();
  private int shards = 1;
  private long watchers;
  private long bytes;
  private long batches;
  private long memoryHere;

  // This shard's usage when that of the others last arrived.
  private long keysAtReport;
  private long memoryAtReport;

  /** Whether the usage may differ from the last {@link #report}. */
  private boolean changed;

  NamespaceQuota(LongSupplier nanoTime, Runnable onChange) {
    this.onChange = onChange;
    this.nanoTime = nanoTime;
    this.demand = new RateMeter(nanoTime.getAsLong());
  }

  /**
   * Records demand and checks the rate limit.
   *
   * @return the nanoseconds to wait; 0 if the increments may be admitted now
   */
  public synchronized long waitNanos(NamespaceLimits limits, long increments) {
    long now = nanoTime.getAsLong();
    demand.add(increments, now);
    markChanged();
    return limits.hasMaxRate() ? bucket(limits.getMaxRate(), now).waitNanos(increments, now) : 0;
  }

  /** Charges admitted increments to the rate limit. */
  public synchronized void take(NamespaceLimits limits, long increments) {
    if (limits.hasMaxRate()) {
      long now = nanoTime.getAsLong();
      bucket(limits.getMaxRate(), now).take(increments, now);
    }
  }

  private TokenBucket bucket(long limit, long now) {
    TokenBucket present = bucket;
    if (present == null || present.limit() != limit) {
      present = new TokenBucket(limit, now);
      bucket = present;
      share(present, now);
    }
    return present;
  }

  /** A debt counts as demand, because producers that wait for its repayment send nothing. */
  private void share(TokenBucket of, long now) {
    of.refill(
        QuotaShares.of(
            of.limit(),
            demand.perSecond(now) + of.debt(now),
            others.getRate() + others.getDebt(),
            shards),
        now);
  }

  /**
   * Reserves quota for all new keys of a range, or for none if it is insufficient.
   *
   * @param held the range's key count, including keys in flight
   * @param newKeys the number of new keys
   * @return the number of keys that fit
   */
  public synchronized long takeKeys(NamespaceLimits limits, Object range, long held, long newKeys) {
    holdKeys(range, held);
    long room = Math.max(0, limits.getMaxKeys() - others.getKeys() - keysHere());
    if (room >= newKeys) {
      keys.put(range, held + newKeys);
    }
    return room;
  }

  /** Adds the time that a query has worked on this shard. */
  public void addQueryTime(long nanos) {
    queryNanos.add(nanos);
  }

  public long queryMillis() {
    return TimeUnit.NANOSECONDS.toMillis(queryNanos.sum());
  }

  /** Sets a range's key count. */
  public synchronized void holdKeys(
      Object range, long held) { // A range that arrives with its keys is no growth.
    keysAtReport += keys.put(range, held) == null ? held : 0;
    markChanged();
  }

  /** Sets the bytes of a range that count against {@code max_memory}. */
  public synchronized void holdMemory(Object range, long held) {
    Long before = held == 0 ? memory.remove(range) : memory.put(range, held);
    memoryHere += held - (before == null ? 0 : before);
    memoryAtReport += before == null ? held : 0;
    markChanged();
  }

  /** The bytes of all shards that count against {@code max_memory}. */
  public synchronized long memory() {
    return memoryHere + others.getMemory();
  }

  /** The keys of all shards, if the others have grown like this one since their last report. */
  public synchronized long projectedKeys() {
    return others.getKeys() + keysHere() + (shards - 1) * Math.max(0, keysHere() - keysAtReport);
  }

  /** As {@link #projectedKeys}, for memory, after this shard has taken more of it. */
  public synchronized long projectedMemory(long more) {
    return memory() + more + (shards - 1) * Math.max(0, memoryHere + more - memoryAtReport);
  }

  /** Removes a range that has left this shard. */
  synchronized void release(Object range) {
    keys.remove(range);
    holdMemory(range, 0);
  }

  /**
   * Acquires bytes in flight for a batch. A lone batch always passes, and so does usage within an
   * equal share per shard, because the other shards' reports are quickly stale.
   *
   * @return the bytes in flight including these; 0 if they are rejected
   */
  public synchronized long takeBytes(NamespaceLimits limits, int more) {
    if (bytes > 0 && limits.hasMaxBytesInFlight()) {
      long limit = limits.getMaxBytesInFlight();
      long equalShare = limit / shards;
      if (bytes + more > Math.max(equalShare, limit - others.getBytesInFlight())) {
        return 0;
      }
    }
    bytes += more;
    batches++;
    markChanged();
    return bytes;
  }

  /** The number of {@link #takeBytes} calls whose bytes have not been given back. */
  public synchronized long batchesInFlight() {
    return batches;
  }

  public synchronized void giveBackBytes(int released) {
    bytes -= released;
    batches--;
    markChanged();
  }

  /** Admits a watcher; false if the limit is reached. */
  public synchronized boolean takeWatcher(NamespaceLimits limits) {
    if (limits.hasMaxWatchers() && watchers + others.getWatchers() >= limits.getMaxWatchers()) {
      return false;
    }
    watchers++;
    markChanged();
    return true;
  }

  public synchronized void giveBackWatcher() {
    watchers--;
    markChanged();
  }

  /** Sets the sum of the usage that the other shards last reported. */
  public synchronized void setPeerUsage(NamespaceUse sum) {
    others = sum;
    keysAtReport = keysHere();
    memoryAtReport = memoryHere;
    divideAmong(shards);
  }

  /** Sets the number of live shards, and recomputes this shard's share of the rate. */
  public synchronized void divideAmong(int liveShards) {
    shards = liveShards;
    if (bucket != null) {
      share(bucket, nanoTime.getAsLong());
    }
  }

  /** The namespace's usage on this shard. */
  public synchronized GetNamespaceUseResponse used(NamespaceDefinition namespace) {
    return GetNamespaceUseResponse.newBuilder()
        .setRate(demand.perSecond(nanoTime.getAsLong()))
        .setKeys(keysHere())
        .setMemory(memoryHere)
        .setMetrics(namespace.getMetricsCount())
        .setWatchers(watchers)
        .setBytesInFlight(bytes)
        .build();
  }

  private long keysHere() {
    return keys.values().stream().mapToLong(Long::longValue).sum();
  }

  /** The usage to report to other shards, without the keys. */
  public synchronized NamespaceUse.Builder use() {
    return NamespaceUse.newBuilder()
        .setMemory(memoryHere)
        .setDebt(bucket == null ? 0 : bucket.debt(nanoTime.getAsLong()))
        .setRate(demand.perSecond(nanoTime.getAsLong()))
        .setWatchers(watchers)
        .setBytesInFlight(bytes);
  }

  private void markChanged() {
    if (!changed) {
      changed = true;
      onChange.run();
    }
  }

  /** Returns the usage. {@code onChange} runs once it may be outdated, even by time alone. */
  synchronized NamespaceUse report() {
    boolean idle = demand.isIdle(nanoTime.getAsLong());
    NamespaceUse use = use().setKeys(keysHere()).build();
    changed = false;
    if (!idle || use.getDebt() > 0) {
      markChanged();
    }
    return use;
  }
}
