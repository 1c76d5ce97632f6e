package org.tallyring.aggregator.collect;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.collect.RangePublication.Metric;
import org.tallyring.aggregator.merge.RangePart;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.topology.window.WindowKey;

/*
 * When is what we hold of a range still true?
 * -------------------------------------------
 * A publication says "everything acknowledged before published_at is in here". That stays true for
 * ever, so the question is only whether it is *recent*. A range counts as included for MAX_AGE after
 * its owner confirmed the publication. An owner that does not answer for longer may have been replaced
 * without our having heard of it.
 *
 * That holds while a range changes its owner, too: nobody counts while it is on its way, and the new
 * owner's publication comes with the collection after that. So rankings are whole while ranges move.
 * What an earlier owner goes on saying is not taken any more once the topology, or somebody's
 * publication, shows a higher epoch.
 *
 * If a publication is too old, and the shard answers that it is out of touch with ZooKeeper, the range
 * counts as outdated: its publication is used, and answers say so. Without ZooKeeper no shard can do
 * better, and a ranking of a moment ago is worth more than none. A shard that does not answer at all
 * gets no such credit: others may have its ranges, or it is we who are cut off.
 *
 * Changes and forgetting
 * ----------------------
 * A shard sends only the rankings that changed, and never says that one has gone: a window that was
 * closed, a namespace that was deleted. Instead each range is asked for as a whole once in
 * REFRESH_PERIOD, which replaces what is held; nothing reads the leftovers in the meantime, because
 * they belong to past windows or to uids that no namespace has.
 *
 * Writes are serialised by the lock of this object; readers take no lock, since each range is one
 * immutable value.
 */

/** The newest publication of every range. Thread-safe. */
public final class CollectedRankings {

  /** How long a publication counts without the owner's confirming it: 16 missed collections. */
  static final Duration MAX_AGE = Duration.ofSeconds(4);

  /** How often a range is asked for as a whole. */
  static final Duration REFRESH_PERIOD = Duration.ofSeconds(60);

  /** How many ranges of a shard are refreshed in one collection, so that the cost is spread. */
  private static final int REFRESHED_AT_ONCE = 2;

  private final Map<Integer, RangePublication> ranges = new ConcurrentHashMap<>();

  /** When a shard said last that it is out of touch. */
  private final Map<String, Long> outOfTouchNanos = new ConcurrentHashMap<>();

  private final LongSupplier nanoClock;
  private volatile TopologySnapshot picture = TopologySnapshot.UNKNOWN;
  private volatile long ownershipChanges;
  private volatile long changes;

  /**
   * Nothing held yet.
   *
   * @param nanoClock a monotonic clock, in nanoseconds
   */
  public CollectedRankings(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Takes notice of a newer topology. */
  synchronized void observe(TopologySnapshot newer) {
    if (!newer.epochs().equals(picture.epochs())
        || !newer.addresses().keySet().equals(picture.addresses().keySet())) {
      ownershipChanges++;
    }
    picture = newer;
    changes++;
  }

  /** A shard answers, but cannot tell whether its ranges are still its own. */
  void outOfTouch(String shardId) {
    outOfTouchNanos.put(shardId, nanoClock.getAsLong());
  }

  /** What to tell a shard that we hold already; ranges left out are to be sent as a whole. */
  synchronized List<RangeVersion> known(String shardId) {
    long now = nanoClock.getAsLong();
    List<RangeVersion> known = new ArrayList<>();
    int refreshed = 0;
    for (RangePublication held : ranges.values()) {
      if (!held.shardId().equals(shardId)) {
        continue;
      }
      if (refreshed < REFRESHED_AT_ONCE
          && now - held.completeAtNanos() >= REFRESH_PERIOD.toNanos()) {
        refreshed++;
      } else {
        known.add(held.version());
      }
    }
    return known;
  }

  /**
   * Takes in a shard's answer.
   *
   * @param told what the shard was told that we hold
   * @return what is wrong with rankings that are damaged; their ranges are then held no more
   */
  synchronized List<String> accept(
      String shardId, List<RangeVersion> told, CollectTopKResponse answer) {
    Map<Integer, RangeVersion> toldById = new HashMap<>();
    told.forEach(version -> toldById.put(version.getRangeId(), version));
    Map<Integer, CollectedRange> answered = new HashMap<>();
    answer.getRangesList().forEach(range -> answered.put(range.getVersion().getRangeId(), range));

    ranges.replaceAll(
        (rangeId, held) -> {
          if (held.shardId().equals(shardId) && !answered.containsKey(rangeId)) {
            ownershipChanges++;
            return held.leftBehind();
          }
          return held;
        });
    List<String> damaged = new ArrayList<>();
    answered.forEach(
        (rangeId, collected) -> {
          try {
            accept(shardId, rangeId, toldById.get(rangeId), collected);
          } catch (IllegalArgumentException columns) {
            ranges.remove(rangeId);
            ownershipChanges++;
            damaged.add("range " + rangeId + ": " + columns.getMessage());
          }
        });
    changes++;
    return damaged;
  }

  private void accept(
      String shardId, int rangeId, @Nullable RangeVersion told, CollectedRange collected) {
    long epoch = collected.getVersion().getEpoch();
    RangePublication held = ranges.get(rangeId);
    if (rangeId >= picture.rangeCount()
        || epoch < picture.epoch(rangeId)
        || (held != null && held.epoch() > epoch)) {
      return;
    }
    long now = nanoClock.getAsLong();
    boolean onlyChanges = told != null && told.getEpoch() == epoch;
    if (onlyChanges && (held == null || !held.version().equals(told))) {
      // What the changes are relative to has been dropped meanwhile; the next answer is whole.
      return;
    }
    ranges.put(
        rangeId,
        onlyChanges && held != null
            ? held.changed(collected, now)
            : RangePublication.complete(shardId, collected, now));
    if (held == null || held.epoch() != epoch) {
      ownershipChanges++;
    }
  }

  /** What the ranges published about a window that was open when they did. */
  OpenWindow read(WindowKey window) {
    // Before the ranges are looked at, as it rises after they have changed.
    long changesBefore = changes;
    List<RangePart> parts = new ArrayList<>();
    long[] confirmedAt = {nanoClock.getAsLong()};
    Coverage coverage =
        forHeld(
            (rangeId, held) -> {
              parts.add(held.part(window));
              if (held.confirmedAtNanos() - confirmedAt[0] < 0) {
                confirmedAt[0] = held.confirmedAtNanos();
              }
            });
    return new OpenWindow(parts, coverage, changesBefore, confirmedAt[0] + MAX_AGE.toNanos());
  }

  /** Whether what was read would be read again: nothing has changed, and nothing is too old now. */
  boolean isStillSo(OpenWindow read) {
    return read.changes() == changes && read.validUntilNanos() - nanoClock.getAsLong() >= 0;
  }

  /** The windows that some range has published about. */
  Set<WindowKey> windows() {
    Set<WindowKey> windows = new HashSet<>();
    ranges.values().forEach(held -> windows.addAll(held.rankings().keySet()));
    return windows;
  }

  /** How much of the cluster is covered now. */
  public Coverage coverage() {
    return forHeld((rangeId, held) -> {});
  }

  /** How often final windows of a metric were corrected, over all ranges held. */
  public long lateCorrections(long namespaceUid, String metric) {
    Metric key = new Metric(namespaceUid, metric);
    long sum = 0;
    for (RangePublication held : ranges.values()) {
      sum += held.lateCorrections().getOrDefault(key, 0L);
    }
    return sum;
  }

  /** Rises with every change of an owner: what was asked of other owners may be outdated then. */
  public long ownershipChanges() {
    return ownershipChanges;
  }

  /** The topology as last observed. */
  public TopologySnapshot picture() {
    return picture;
  }

  private Coverage forHeld(HeldRange consumer) {
    TopologySnapshot now = picture;
    long nowNanos = nanoClock.getAsLong();
    int included = 0;
    int outdated = 0;
    long asOf = Long.MAX_VALUE;
    for (Map.Entry<Integer, RangePublication> entry : ranges.entrySet()) {
      RangePublication held = entry.getValue();
      if (nowNanos - held.confirmedAtNanos() <= MAX_AGE.toNanos()) {
        included++;
      } else if (held.epoch() >= now.epoch(entry.getKey())
          && now.isLive(held.shardId())
          && isOutOfTouch(held.shardId(), nowNanos)) {
        outdated++;
      } else {
        continue;
      }
      asOf = Math.min(asOf, held.publishedAtMillis());
      consumer.accept(entry.getKey(), held);
    }
    return new Coverage(now.rangeCount(), included, outdated, asOf);
  }

  private boolean isOutOfTouch(String shardId, long nowNanos) {
    Long said = outOfTouchNanos.get(shardId);
    return said != null && nowNanos - said <= MAX_AGE.toNanos();
  }

  private interface HeldRange {
    void accept(int rangeId, RangePublication held);
  }
}
