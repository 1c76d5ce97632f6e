package org.tallyring.shardserver.engine.strategy;

import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.query.scan.MetricCells;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.Summary;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.slot.LayeredCounts;
import org.tallyring.shardserver.engine.slot.SlotCounts;
import org.tallyring.topology.window.BucketWidth;

/**
 * How a metric counts: what its buckets hold, and how they are read, converted and restored. An
 * implementation is a record of the strategy's parameters, and is registered in the two {@code of}
 * methods. The defaults describe exact sums.
 *
 * <p>A replay must reach the same state, so a strategy derives random choices from the journal.
 */
public interface Strategy {

  /** The strategy of a definition, with defaults for the parameters that it omits. */
  static Strategy of(MetricDefinition metric) {
    return switch (metric.getStrategyCase()) {
      case FIXED_WINDOW, STRATEGY_NOT_SET ->
          new FixedWindowStrategy(Namespaces.bucketWidth(metric), Namespaces.horizonMillis(metric));
      case SLIDING_WINDOW ->
          new SlidingWindowStrategy(metric.getSlidingWindow().getHorizonMillis());
      case MORRIS -> MorrisStrategy.of(metric.getMorris());
      case HEAVY_HITTERS -> HeavyHittersStrategy.of(metric.getHeavyHitters());
      case DISTINCT -> DistinctStrategy.of(metric.getDistinct());
      case MAX, MIN, LAST -> new ValueStrategy(Values.rule(metric));
    };
  }

  /** The strategy that wrote a bucket of a snapshot. After a swap, it may not be the metric's. */
  static Strategy of(BucketState stored) {
    return switch (stored.getCountsCase()) {
      case COUNTS_NOT_SET -> new FixedWindowStrategy(BucketWidth.MINUTE, 0);
      case MORRIS -> new MorrisStrategy(stored.getMorris().getBase());
      case FREQUENT -> new HeavyHittersStrategy(stored.getFrequent().getMapSize());
      case USERS -> new DistinctStrategy(stored.getUsers().getLog2Registers());
    };
  }

  /** Returns {@code name: value (expected: rule)} if a definition's strategy is invalid. */
  static @Nullable String violation(MetricDefinition metric) {
    // An invalid width cannot be constructed.
    long bucket = metric.getFixedWindow().getBucketMillis();
    return metric.getFixedWindow().hasBucketMillis() && !BucketWidth.isChoice(bucket)
        ? invalid("fixed_window.bucket_millis", bucket, BucketWidth.RULE)
        : of(metric).violation();
  }

  /** Returns {@code name: value (expected: rule)} if a parameter is out of bounds. */
  default @Nullable String violation() {
    return null;
  }

  static String invalid(String field, Object value, String rule) {
    return field + ": " + value + " (expected: " + rule + ")";
  }

  /** The name that the command line uses. */
  String name();

  /** How queries combine the counts. */
  default MetricCells.Kind kind() {
    return MetricCells.Kind.ADDITIVE;
  }

  /** The finest resolution that queries can use. */
  default BucketWidth bucketWidth() {
    return BucketWidth.MINUTE;
  }

  /** The base resolution of the buckets. */
  default BucketWidth storedWidth() {
    return bucketWidth();
  }

  /** The relative standard error of the counts; 0 if they have none. */
  default double standardError() {
    return 0;
  }

  /** Whether the buckets hold exact sums. */
  boolean isExact();

  /** Whether keys get slots in the namespace's key table. */
  default boolean usesSlots() {
    return true;
  }

  /** An empty log, if the strategy retains hits. */
  default @Nullable HitLog newLog(IntSupplier storageFormat) {
    return null;
  }

  /**
   * Adds the rows in {@code [from, to)} to a bucket. The write path inlines the default.
   *
   * @return the number of entries that this evicted
   */
  default int add(BucketCounts bucket, RowBlock rows, int from, int to) {
    bucket.add(rows.slots, rows.deltas, from, to);
    return 0;
  }

  /** The parts that add up to the counts of consecutive buckets. */
  default List<SlotCounts> parts(String metric, KeyTable keys, List<BucketCounts> buckets) {
    return LayeredCounts.combine(buckets.stream().map(BucketCounts::counts).toList());
  }

  /** Whether the counts are sums of deltas. A swap from or to any other strategy starts empty. */
  default boolean sumsDeltas() {
    return true;
  }

  /**
   * Whether buckets of every level hold a sum per slot, and {@link #add} converts those of another
   * such strategy. A swap between two of them keeps the buckets as they are.
   */
  default boolean convertsLazily() {
    return false;
  }

  /** Whether a swap from another strategy converts all buckets, and not only the all-time one. */
  default boolean convertsAllBucketsOf(Strategy previous) {
    return false;
  }

  /** Fills a new bucket with the counts of another strategy, during a swap. */
  default void convert(BucketCounts old, BucketCounts bucket, KeyTable keys) {
    bucket.inherit(old.quality());
    FrequentKeys frequent = HeavyHittersStrategy.sketchIn(old);
    if (frequent != null) {
      for (FrequentKeys.Entry entry : frequent.best(Integer.MAX_VALUE)) {
        byte[] key = entry.key().toByteArray();
        bucket.addOne(keys.slotOfAdded(key, 0, key.length), entry.count());
      }
    }
    old.counts().forEachRising(bucket::addOne);
  }

  /** Adds exact counts of other keys from a snapshot. */
  default void mergeExact(BucketCounts bucket, KeyTable keys, int[] slots, long[] counts) {
    bucket.add(slots, counts, 0, slots.length);
  }

  /**
   * Adds a piece that {@link Summary#write} produced to a bucket, which may hold other keys.
   *
   * @throws IllegalArgumentException if the piece is corrupt
   */
  default void restore(BucketState piece, BucketCounts bucket, Restore target) {}

  /** Removes the counts from a piece, and leaves the parameters. */
  default void clearCounts(BucketState.Builder piece) {}

  /**
   * Redistributes the counts of a piece over other ranges.
   *
   * @throws IllegalArgumentException if the piece is corrupt
   */
  default void split(BucketState piece, Split targets) {
    // Exact counts have their own pieces. This one has their error, which applies to every key.
    targets.sendToAll();
  }

  /** The metric that a piece is restored into. */
  interface Restore {

    Strategy strategy();

    /** Returns a slot, or throws {@link IllegalArgumentException} if the namespace lacks it. */
    int checkedSlot(int slot);

    /** Accounts for a restored count in the range's overflow bound. */
    void noteCount(long count);

    void noteEvicted(int entries);
  }

  /** The ranges that a piece is redistributed over. */
  interface Split {

    int rangeOf(int slot);

    int rangeOf(byte[] bytes, int keyStart, int keyLength);

    /** The slot of the same key in its target range. */
    int newSlot(int slot);

    /** A range's piece. It starts as the result of {@link #clearCounts}. */
    BucketState.Builder piece(int range);

    /** Sends a piece also to the ranges that get none of its keys. */
    void sendToAll();
  }
}
