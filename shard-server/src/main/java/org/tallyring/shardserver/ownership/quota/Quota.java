package org.tallyring.shardserver.ownership.quota;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;

/**
 * What one namespace asks of this shard and holds here, and how much of its limits it may use here.
 * The limits themselves are those of the definition at hand. Thread-safe.
 *
 * <p>A namespace is spread over the shards by the hashes of its keys, and popular keys are not
 * spread at all. So a shard takes the part of the increments a second that it has of those that
 * come; the shards tell each other once a second what that is ({@link #hear}). Of what is held, a
 * shard knows how much the others have, and takes what is left.
 */
public final class Quota {

  private final LongSupplier nanoTime;
  private final RateMeter asked;

  /** By the range that holds them. */
  private final Map<Object, Long> keys = new HashMap<>();

  private @Nullable TokenBucket bucket;
  private List<NamespaceUse> others = List.of();
  private long watchers;
  private long bytes;

  Quota(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.asked = new RateMeter(nanoTime.getAsLong());
  }

  /**
   * Increments ask to be let in.
   *
   * @return how many nanoseconds they have to wait; 0 if they may come in now
   */
  public synchronized long waitNanos(NamespaceLimits limits, long increments) {
    long now = nanoTime.getAsLong();
    asked.add(increments, now);
    return limits.hasMaxRate() ? bucket(limits.getMaxRate(), now).waitNanos(increments, now) : 0;
  }

  /** Increments were let in. */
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
            asked.perSecond(now) + of.debt(now),
            others.stream().mapToLong(use -> use.getRate() + use.getDebt()).toArray()),
        now);
  }

  /**
   * Takes room for new keys of a range, or none if there is not enough.
   *
   * @param held how many the range holds, with those on their way into it
   * @param fresh how many are to come
   * @return for how many there is room
   */
  public synchronized long takeKeys(NamespaceLimits limits, Object range, long held, long fresh) {
    keys.put(range, held);
    long room = Math.max(0, limits.getMaxKeys() - elsewhere(NamespaceUse::getKeys) - keysHere());
    if (room >= fresh) {
      keys.put(range, held + fresh);
    }
    return room;
  }

  /** A range holds so many keys. */
  public synchronized void holdKeys(Object range, long held) {
    keys.put(range, held);
  }

  /** A range is not here any more. */
  synchronized void letGo(Object range) {
    keys.remove(range);
  }

  /**
   * Takes bytes of a batch, unless there are too many. A single batch is always taken, and so is
   * what a shard would have if all had alike: what the others had a moment ago says little.
   *
   * @return how many there are with these; 0 if they are not taken
   */
  public synchronized long takeBytes(NamespaceLimits limits, int more) {
    if (bytes > 0 && limits.hasMaxBytesInFlight()) {
      long limit = limits.getMaxBytesInFlight();
      long alike = limit / (others.size() + 1);
      if (bytes + more > Math.max(alike, limit - elsewhere(NamespaceUse::getBytesInFlight))) {
        return 0;
      }
    }
    bytes += more;
    return bytes;
  }

  /** A batch is answered. */
  public synchronized void giveBackBytes(int answered) {
    bytes -= answered;
  }

  /** Takes in somebody who follows events; false if there are too many already. */
  public synchronized boolean takeWatcher(NamespaceLimits limits) {
    if (limits.hasMaxWatchers()
        && watchers + elsewhere(NamespaceUse::getWatchers) >= limits.getMaxWatchers()) {
      return false;
    }
    watchers++;
    return true;
  }

  /** Somebody follows events no more. */
  public synchronized void giveBackWatcher() {
    watchers--;
  }

  private long elsewhere(ToLongFunction<NamespaceUse> figure) {
    return others.stream().mapToLong(figure).sum();
  }

  /** Takes into account what the other shards have told last. */
  public synchronized void hear(Collection<NamespaceUse> told) {
    others = List.copyOf(told);
    if (bucket != null) {
      share(bucket, nanoTime.getAsLong());
    }
  }

  /** What is used of a namespace's limits here. */
  public synchronized GetNamespaceUseResponse used(NamespaceDefinition namespace) {
    return GetNamespaceUseResponse.newBuilder()
        .setRate(asked.perSecond(nanoTime.getAsLong()))
        .setKeys(keysHere())
        .setMetrics(namespace.getMetricsCount())
        .setWatchers(watchers)
        .setBytesInFlight(bytes)
        .build();
  }

  private long keysHere() {
    return keys.values().stream().mapToLong(Long::longValue).sum();
  }

  /** What the others are told, but for the keys. */
  public synchronized NamespaceUse.Builder use() {
    return NamespaceUse.newBuilder()
        .setDebt(bucket == null ? 0 : bucket.debt(nanoTime.getAsLong()))
        .setRate(asked.perSecond(nanoTime.getAsLong()))
        .setWatchers(watchers)
        .setBytesInFlight(bytes);
  }
}
