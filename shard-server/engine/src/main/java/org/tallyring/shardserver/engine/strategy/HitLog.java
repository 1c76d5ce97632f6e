package org.tallyring.shardserver.engine.strategy;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.key.FreezableTree;
import org.tallyring.shardserver.engine.slot.SlotCounts;
import org.tallyring.shardserver.engine.time.JournalTime;

/**
 * Stores every hit of every key slot within a horizon, at millisecond resolution. Older hits are
 * pruned incrementally, so that no increment pays for all: a hit prunes its own key, and advances a
 * sweep over a few other keys.
 *
 * <p>The horizon is measured back from the highest event time seen, never from a clock. Hits are
 * retained {@value #SLACK_MILLIS} ms longer, because an event may be that far ahead of the clock,
 * and a span that ends now must still be complete.
 *
 * <p>The sweep's position is stored in snapshots.
 */
public final class HitLog {

  static final long MAX_HORIZON_MILLIS = 3_600_000;

  /** How far an event may be ahead of the clock. */
  static final long SLACK_MILLIS = 300_000;

  private static final int SWEPT_PER_HIT = 2;

  private static final int SWEPT_PER_ADVANCE = 1 << 15;
  private static final int MIN_SWEEP_LENGTH = 16;

  private final long horizonMillis;
  private final LongSupplier marginMillis;
  private FreezableTree<HitRun> runs = new FreezableTree<>(HitRun::copy);
  private long highestMillis = Long.MIN_VALUE;
  private long entries;
  private long pruned;
  private int sweepSlot;
  private long runBytes;
  private @Nullable JournalTime time;

  /** A power of two above every slot so far. */
  private int sweepLength = MIN_SWEEP_LENGTH;

  /** Receives non-zero sums by slot. */
  @FunctionalInterface
  interface SumConsumer {
    void accept(int slot, long sum);
  }

  /** Receives hits. */
  @FunctionalInterface
  public interface HitConsumer {
    void accept(int slot, long timeMillis, long delta);
  }

  /**
   * Creates an empty log.
   *
   * @param horizonMillis 1 to {@value #MAX_HORIZON_MILLIS}
   */
  HitLog(long horizonMillis) {
    this(horizonMillis, () -> 0);
  }

  /** Creates a log that retains hits longer by a margin, which may grow with the storage format. */
  HitLog(long horizonMillis, LongSupplier marginMillis) {
    if (horizonMillis < 1 || horizonMillis > MAX_HORIZON_MILLIS) {
      throw new IllegalArgumentException(
          "horizonMillis: " + horizonMillis + " (expected: 1.." + MAX_HORIZON_MILLIS + ")");
    }
    this.horizonMillis = horizonMillis;
    this.marginMillis = marginMillis;
  }

  public long horizonMillis() {
    return horizonMillis;
  }

  /** The highest event time seen; {@link Long#MIN_VALUE} before the first hit. */
  public long highestMillis() {
    return highestMillis;
  }

  /** The time from which all hits are retained; {@link Long#MIN_VALUE} before the first hit. */
  public long floorMillis() {
    return highestMillis == Long.MIN_VALUE
        ? Long.MIN_VALUE
        : highestMillis - horizonMillis - SLACK_MILLIS - marginMillis.getAsLong();
  }

  /** The number of stored entries. A key's hits in the same millisecond share one. */
  public long entries() {
    return entries;
  }

  /** The total number of pruned entries. */
  public long pruned() {
    return pruned;
  }

  /** The slot that the sweep visited last. */
  public int sweepSlot() {
    return sweepSlot;
  }

  /** The number of slots after which the sweep wraps around. */
  public int sweepLength() {
    return sweepLength;
  }

  /** The approximate heap size. */
  public long bytes() {
    return runs.bytes() + runBytes;
  }

  /** Adds a hit. One before {@link #floorMillis} counts as pruned. */
  public void add(int slot, long timeMillis, long delta) {
    raiseHighest(timeMillis);
    if (timeMillis < floorMillis()) {
      pruned++;
    } else {
      put(slot, timeMillis, delta);
      prune(slot);
    }
    sweep(SWEPT_PER_HIT);
  }

  /** Moves the horizon as a hit at this time would, and prunes many keys. */
  public void advance(long timeMillis) {
    raiseHighest(timeMillis);
    sweep(Math.min(sweepLength, SWEPT_PER_ADVANCE));
  }

  /** Keeps hits at unconfirmed times from moving the horizon. */
  public void limitBy(JournalTime ofRange) {
    time = ofRange;
  }

  private void raiseHighest(long timeMillis) {
    if (timeMillis > highestMillis) {
      long limit =
          time == null ? Long.MAX_VALUE : time.expiryLimitMillis(horizonMillis + SLACK_MILLIS);
      highestMillis = Math.max(highestMillis, Math.min(timeMillis, limit));
    }
  }

  /**
   * Prunes the hits that are too far ahead of a time, and returns whether they had moved the
   * horizon.
   */
  public boolean rewind(long timeMillis) {
    HitLog all = frozen();
    runs = new FreezableTree<>(HitRun::copy);
    runBytes = 0;
    entries = 0;
    all.forEachHit((slot, hitMillis, delta) -> {
      if (hitMillis <= timeMillis + SLACK_MILLIS) {
        put(slot, hitMillis, delta);
      }
    });
    pruned += all.entries - entries;
    boolean moved = highestMillis > timeMillis + SLACK_MILLIS;
    highestMillis = moved ? timeMillis : highestMillis;
    return moved;
  }

  private void sweep(int slots) {
    for (int i = 0; i < slots; i++) {
      sweepSlot = sweepSlot < sweepLength - 1 ? sweepSlot + 1 : 0;
      prune(sweepSlot);
    }
  }

  public void remove(int slot) {
    HitRun run = runs.get(slot);
    if (run != null) {
      run.forEach((timeMillis, delta) -> entries--);
      runBytes -= run.bytes();
      runs.remove(slot);
    }
  }

  /** The sum of a slot's retained hits in {@code [startMillis, endMillis)}. */
  public long sum(int slot, long startMillis, long endMillis) {
    HitRun run = runs.get(slot);
    return run == null ? 0 : run.sum(startMillis, endMillis);
  }

  /** The highest sum of a slot's hits from any time of a period to its end; at least 0. */
  public long usage(int slot, long startMillis, long endMillis) {
    HitRun run = runs.get(slot);
    return run == null ? 0 : run.usage(startMillis, endMillis);
  }

  /** The absolute sum of a slot's negative hits in {@code [startMillis, endMillis)}. */
  public long decrements(int slot, long startMillis, long endMillis) {
    HitRun run = runs.get(slot);
    return run == null ? 0 : run.decrements(startMillis, endMillis);
  }

  /** Visits each slot's non-zero sum over {@code [startMillis, endMillis)}, in slot order. */
  void forEachSum(long startMillis, long endMillis, SumConsumer consumer) {
    runs.forEach((slot, run) -> {
      long sum = run.sum(startMillis, endMillis);
      if (sum != 0) {
        consumer.accept(slot, sum);
      }
    });
  }

  /** Visits all retained hits, ordered by slot and time. */
  public void forEachHit(HitConsumer consumer) {
    runs.forEach((slot, run) ->
        run.forEach((timeMillis, delta) -> consumer.accept(slot, timeMillis, delta)));
  }

  /** A view that later changes do not affect. Any thread may read it. */
  public HitLog frozen() {
    long margin = marginMillis.getAsLong();
    HitLog view = new HitLog(horizonMillis, () -> margin);
    view.runs = runs.frozen();
    view.highestMillis = highestMillis;
    view.entries = entries;
    view.pruned = pruned;
    view.sweepSlot = sweepSlot;
    view.sweepLength = sweepLength;
    view.runBytes = runBytes;
    return view;
  }

  /** Restores the log's counters from a snapshot, before its hits. */
  public void restore(
      long restoredHighestMillis,
      long restoredPruned,
      int restoredSweepSlot,
      int restoredSweepLength) {
    highestMillis = restoredHighestMillis;
    pruned = restoredPruned;
    sweepSlot = restoredSweepSlot;
    sweepLength = restoredSweepLength;
  }

  /** Restores one hit from a snapshot, without pruning. */
  public void restoreHit(int slot, long timeMillis, long delta) {
    put(slot, timeMillis, delta);
  }

  /** Merges the highest event time and the pruned count of a log of other keys. */
  public void merge(long otherHighestMillis, long otherPruned) {
    highestMillis = Math.max(highestMillis, otherHighestMillis);
    pruned += otherPruned;
  }

  /** Merges one hit of that log. One before {@link #floorMillis} counts as pruned. */
  public void mergeHit(int slot, long timeMillis, long delta) {
    if (timeMillis < floorMillis()) {
      pruned++;
    } else {
      put(slot, timeMillis, delta);
    }
  }

  private void put(int slot, long timeMillis, long delta) {
    if (slot >= sweepLength) {
      sweepLength = powerOfTwoAbove(slot);
    }
    HitRun existing = runs.get(slot);
    runBytes -= existing == null ? 0 : existing.bytes();
    HitRun run = runs.forWriting(slot, HitRun::new);
    if (run.add(timeMillis, delta)) {
      entries++;
    }
    runBytes += run.bytes();
  }

  private void prune(int slot) {
    HitRun existing = runs.get(slot);
    if (existing == null || !existing.hasBefore(floorMillis())) {
      return;
    }
    HitRun run = runs.forWriting(slot, HitRun::new);
    runBytes -= run.bytes();
    int dropped = run.prune(floorMillis());
    pruned += dropped;
    entries -= dropped;
    if (run.isEmpty()) {
      runs.remove(slot);
    } else {
      runBytes += run.bytes();
    }
  }

  private static int powerOfTwoAbove(int slot) {
    return Math.toIntExact(Long.highestOneBit(slot) * 2);
  }

  /** The sums of the hits in {@code [startMillis, endMillis)}. */
  public SlotCounts between(long startMillis, long endMillis) {
    return new HitCounts(this, startMillis, endMillis);
  }
}
