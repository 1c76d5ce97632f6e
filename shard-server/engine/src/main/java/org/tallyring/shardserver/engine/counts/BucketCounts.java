package org.tallyring.shardserver.engine.counts;

import static org.tallyring.shardserver.engine.counts.CountQuality.NOTHING_MISSING;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.LayerFlush;
import org.tallyring.shardserver.engine.layer.LayerSum;
import org.tallyring.shardserver.engine.layer.PrunedLayer;
import org.tallyring.shardserver.engine.layer.RunningTotal;
import org.tallyring.shardserver.engine.strategy.Coins;
import org.tallyring.shardserver.engine.strategy.FrequentKeys;
import org.tallyring.shardserver.engine.strategy.MorrisScale;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.shardserver.engine.strategy.UserSketch;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * The counts of one metric in one bucket, and the number of late batches that corrected them.
 *
 * <p>Exact counts start in a small hash table, which suits a quiet bucket. They move to pages when
 * those take less memory or the table is too large to copy in one step. A closed bucket is
 * compressed until its next increment. A flush moves exact counts into immutable layers, and later
 * additions go into a new head. The layout never affects a result: it depends on arrival order, and
 * a restored bucket may have a different one.
 */
public final class BucketCounts {

  /** The heap overhead of this object, excluding its counts. */
  private static final int OBJECT_BYTES = 64;

  /** The maximum capacity of the hash table. Copying that many entries takes 0.1 ms. */
  private static final int MAX_TABLE_CAPACITY = 1 << 12;

  /** Separates the coin flips of conversions from those of increments. The slot is added to it. */
  private static final long CONVERSION_SALT = 1L << 32;

  private final Interval interval;
  private SlotCounts counts = new SparseCounts(SparseCounts.MIN_CAPACITY);
  private @Nullable FrequentKeys frequent;

  /** Non-null while the pages are being compressed. */
  private CompressedCounts.@Nullable Compression compression;

  private CountQuality inherited = CountQuality.EXACT;
  private long revision;
  private long lastBatch;

  /** The {@link RunningTotal} of the head's exact counts. */
  private long total;

  /** Exact counts that add to {@link #counts}, the head. Only an exact head has layers. */
  private List<Layer> layers = List.of();

  private boolean sharesLayers;

  /** Set with the first layer. */
  private @Nullable History history;

  public BucketCounts(Interval interval) {
    this.interval = interval;
  }

  public WindowLevel level() {
    return interval.level();
  }

  public long startMillis() {
    return interval.startMillis();
  }

  /** Exclusive. */
  long endMillis() {
    return interval.endMillis();
  }

  public Interval interval() {
    return interval;
  }

  /** The number of batches that arrived after the window became final. */
  public long revision() {
    return revision;
  }

  public void restoreRevision(long restored) {
    revision = restored;
  }

  /**
   * The number of the last batch that added to this bucket, or 0 if none has in this process. The
   * counts do not change unless it does.
   */
  public long lastBatch() {
    return lastBatch;
  }

  /**
   * Records that a batch adds to this bucket.
   *
   * @param batch the batch's number in this process, increasing from 1
   * @return whether the revision was incremented, which happens on the batch's first row here if
   *     the window was final when the batch was accepted
   */
  public boolean touch(long batch, long acceptedAtMillis, long latenessMillis) {
    if (lastBatch == batch) {
      return false;
    }
    lastBatch = batch;
    if (level() == WindowLevel.ALL || endMillis() + latenessMillis > acceptedAtMillis) {
      return false;
    }
    revision++;
    return true;
  }

  /** Adds rows with a strategy, first converting counts left by another strategy. */
  public void add(Strategy strategy, RowBlock rows, int from, int to) {
    if (strategy instanceof Strategy.Morris morris) {
      MorrisCounts counters = morris(morris, rows.firstIncrement + from);
      counters.add(rows, SnapshotFormat.numberOf(level()), from, to);
    } else if (strategy instanceof Strategy.Distinct distinct) {
      distinct(distinct.log2Registers()).add(rows, from, to);
    } else {
      add(rows.slots, rows.deltas, from, to);
    }
  }

  /** Adds {@code deltas[i]} to {@code slots[i]} for each {@code i} in {@code [from, to)}. */
  public void add(int[] slots, long[] deltas, int from, int to) {
    ExactCounts exact = exact();
    int next = exact.add(slots, deltas, from, to);
    while (next < to) {
      exact = grow(exact);
      counts = exact;
      next = exact.add(slots, deltas, next, to);
    }
    noteAdded(RunningTotal.of(deltas, from, to));
  }

  /**
   * Updates the running total after an addition, including one through {@link #pagesForWriting}.
   *
   * @param sum the {@link RunningTotal} of the added deltas
   */
  public void noteAdded(long sum) {
    total = RunningTotal.add(total, sum);
  }

  /** The sum of all counts, excluding heavy hitters; empty if it overflows 64 bits. */
  public OptionalLong total() {
    if (!layers.isEmpty()) {
      return layeredTotal();
    }
    if (counts instanceof ExactCounts && total != RunningTotal.UNKNOWN) {
      return OptionalLong.of(total);
    }
    TotalCount sum = new TotalCount();
    counts.forEach(Long.MIN_VALUE, sum);
    total = sum.sum().orElse(RunningTotal.UNKNOWN);
    return sum.sum();
  }

  /**
   * Adds rows to the heavy hitters sketch.
   *
   * @return the number of evicted keys
   */
  public int addFrequent(int mapSize, RowBlock rows, int from, int to) {
    FrequentKeys keys = frequent(mapSize);
    int dropped = 0;
    for (int i = from; i < to; i++) {
      dropped += keys.add(rows.key(i), rows.deltas[i]);
    }
    return dropped;
  }

  /**
   * Copies another bucket's counts during a strategy swap: into a heavy hitters sketch for that
   * strategy, otherwise into exact counts.
   */
  void convertFrom(BucketCounts other, Strategy strategy, KeyTable keys) {
    revision = other.revision;
    inherited = other.quality();
    if (strategy instanceof Strategy.HeavyHitters hitters) {
      FrequentKeys sketch = frequent(hitters.mapSize());
      if (other.frequent != null) {
        sketch.merge(other.frequent);
        inherited = other.inherited;
      }
      other
          .counts()
          .forEachRising(
              (slot, count) -> {
                sketch.add(ByteString.copyFrom(keys.key(slot)), count);
                recordConversionLoss(count);
              });
      return;
    }
    if (other.frequent != null) {
      for (FrequentKeys.Entry entry : other.frequent.best(Integer.MAX_VALUE)) {
        byte[] key = entry.key().toByteArray();
        addOne(keys.slotOfAdded(key, 0, key.length), entry.count());
      }
    }
    other.counts().forEachRising(this::addOne);
  }

  /** Adds another bucket's counts, which must be additive per slot. */
  void fold(BucketCounts other) {
    inherited = inherited.plus(other.quality());
    revision += other.revision;
    lastBatch = Math.max(lastBatch, other.lastBatch);
    other.counts.forEachRising(this::addOne);
    sharesLayers |= other.sharesLayers;
    if (other.history != null) {
      other.layers.forEach(layer -> addLayer(layer, Objects.requireNonNull(other.history)));
    }
  }

  void addOne(int slot, long delta) {
    add(new int[] {slot}, new long[] {delta}, 0, 1);
  }

  /** The counts, valid only until the next addition, which may replace the object. */
  public SlotCounts counts() {
    return history == null || layers.isEmpty()
        ? counts
        : new LayeredCounts(List.of(counts), new LayerSum(layers, List.of()), history.reads());
  }

  /** The pages to add to, or null for another layout. Cancels a compression in progress. */
  @Nullable PagedCounts pagesForWriting() {
    compression = null;
    return counts instanceof PagedCounts pages ? pages : null;
  }

  /**
   * A frozen view of the head, which must be exact.
   *
   * @param sets resolves label set slots; null if the slots are key slots
   */
  public Layer frozenHead(@Nullable LabelSetStore sets) {
    return new FrozenLayer(frozenCounts(), counts.bytes(), total, sets);
  }

  ExactCounts frozenCounts() {
    return ((ExactCounts) counts).frozen();
  }

  /**
   * An immutable copy for another thread to read.
   *
   * @param only the slots that will be read, or null for all. They are copied, because sharing
   *     pages would make the writer copy each page that it adds to.
   * @param reader the copy's access to history files
   */
  BucketCounts frozen(int @Nullable [] only, History reader) {
    BucketCounts copy = new BucketCounts(interval);
    if (only != null && counts instanceof ExactCounts && !isCompressed()) {
      SparseCounts selected = new SparseCounts(SparseCounts.capacityFor(only.length));
      for (int slot : only) {
        selected.put(slot, counts.get(slot));
      }
      copy.counts = selected;
    } else if (counts instanceof MorrisCounts morris) {
      copy.counts = morris.frozen();
    } else if (counts instanceof DistinctCounts distinct) {
      copy.counts = distinct.frozen();
    } else {
      copy.counts = frozenCounts();
    }
    copy.frequent = frequent == null ? null : frequent.frozen();
    copy.inherited = inherited;
    copy.revision = revision;
    copy.total = total;
    copy.layers = layers;
    copy.history = reader;
    return copy;
  }

  /** The immutable part of the counts. */
  public List<Layer> layers() {
    return layers;
  }

  /** The heap that {@link #freeze} would move into a layer. */
  long freezableBytes() {
    return isFreezable() ? counts.bytes() : 0;
  }

  private boolean isFreezable() {
    return counts instanceof ExactCounts && counts != CompressedCounts.EMPTY && frequent == null;
  }

  /** Turns an exact head into a layer. No cursor may point to this bucket afterwards. */
  void freeze(History owner, @Nullable LabelSetStore sets) {
    if (isFreezable()) {
      addLayer(frozenHead(sets), owner);
      counts = CompressedCounts.EMPTY;
      compression = null;
      total = 0;
    }
  }

  /** Replaces layers with the result of a flush. */
  void install(LayerFlush flush) {
    layers = flush.apply(layers);
  }

  /**
   * Removes the counts of some slots from the head, and hides the latest deletion in the layers.
   *
   * @param listed the same slots
   */
  void remove(BitSet slots, int[] listed, Deletions deletions) {
    layers =
        layers.stream()
            .map(layer -> PrunedLayer.of(layer, deletions.count() - 1, deletions))
            .toList();
    if (counts instanceof DistinctCounts distinct) {
      distinct.remove(slots, listed);
    } else if (counts instanceof MorrisCounts morris) {
      Arrays.stream(listed)
          .filter(slot -> morris.exponent(slot) != 0)
          .forEach(slot -> morris.restore(slot, (char) 0));
    } else if (counts != CompressedCounts.EMPTY) {
      for (int slot : listed) {
        long count = counts.get(slot);
        if (count != 0) {
          addOne(slot, -count);
        }
      }
      if (counts instanceof PagedCounts pages) {
        pages.keysDeleted(slots);
      }
    }
  }

  /** Drops the counts if they are exact; layers always are. No cursor may point to this bucket. */
  public void discardExact() {
    if (counts instanceof ExactCounts && frequent == null) {
      counts = CompressedCounts.EMPTY;
      layers = List.of();
      compression = null;
      total = 0;
    }
  }

  public void removeFrequent(Predicate<ByteString> keys) {
    if (frequent != null) {
      frequent = frequent.without(keys);
    }
  }

  /**
   * Adds another bucket's counts as layers, without reading or copying those that are exact. The
   * layers keep their identity, so that a flush in progress replaces them in both buckets.
   */
  public void shareCountsOf(BucketCounts other, History owner) {
    other.layers.forEach(layer -> restoreLayer(layer, owner));
    sharesLayers = true;
    BucketCounts exact = other;
    if (!(other.counts instanceof ExactCounts)) {
      exact = new BucketCounts(interval);
      other.counts.forEachRising(exact::addOne);
    }
    if (exact.counts != CompressedCounts.EMPTY) {
      restoreLayer(exact.frozenHead(null), owner);
    }
  }

  /** Copies shared layers, because a flush needs distinct identities to merge them. */
  public void unshareLayers() {
    if (sharesLayers) {
      layers = layers.stream().map(Layer::copy).toList();
      sharesLayers = false;
    }
  }

  /**
   * Adds a layer that a snapshot refers to.
   *
   * @throws IllegalArgumentException if the counts are not exact
   */
  public void restoreLayer(Layer layer, History owner) {
    if (!(counts instanceof ExactCounts) || frequent != null) {
      throw new IllegalArgumentException("the snapshot has layers of counts that are not exact");
    }
    if (counts instanceof SparseCounts && counts.size() == 0) {
      counts = CompressedCounts.EMPTY;
    }
    addLayer(layer, owner);
  }

  private void addLayer(Layer layer, History owner) {
    history = owner;
    layers = Stream.concat(layers.stream(), Stream.of(layer)).toList();
  }

  /** Never cached: a scan inside a deferred query sees placeholders. */
  private OptionalLong layeredTotal() {
    long known = total;
    for (Layer layer : layers) {
      known = RunningTotal.add(known, layer.total());
    }
    if (known != RunningTotal.UNKNOWN) {
      return OptionalLong.of(known);
    }
    TotalCount sum = new TotalCount();
    counts().forEach(Long.MIN_VALUE, sum);
    return sum.sum();
  }

  /** The heavy hitters sketch, or null for other strategies. */
  public @Nullable FrequentKeys frequent() {
    return frequent;
  }

  /** The heavy hitters sketch, created if absent. */
  public FrequentKeys frequent(int mapSize) {
    FrequentKeys keys = frequent;
    if (keys == null) {
      keys = new FrequentKeys(mapSize);
      frequent = keys;
    }
    return keys;
  }

  /** The distinct-user sketches. Replaces counts of any other kind with empty sketches. */
  public DistinctCounts distinct(int log2Registers) {
    if (counts instanceof DistinctCounts distinct) {
      return distinct;
    }
    DistinctCounts distinct = new DistinctCounts(log2Registers);
    counts = distinct;
    return distinct;
  }

  /** The Morris counters to restore a snapshot into. Replaces counts of another kind or base. */
  public MorrisCounts restoreMorris(double base) {
    if (counts instanceof MorrisCounts restored && restored.scale().base() == base) {
      return restored;
    }
    MorrisCounts restored = new MorrisCounts(new MorrisScale(base));
    counts = restored;
    return restored;
  }

  /**
   * Merges exact counts of other keys, converting them if both the bucket and the strategy are
   * Morris.
   */
  public void mergeExact(Strategy strategy, int[] slots, long[] added) {
    if (counts instanceof MorrisCounts && strategy instanceof Strategy.Morris morris) {
      MorrisCounts counters = morris(morris, startMillis());
      for (int i = 0; i < slots.length; i++) {
        addConverted(counters, slots[i], added[i]);
      }
    } else {
      add(slots, added, 0, slots.length);
    }
  }

  /**
   * Merges Morris counters of other keys. Exponents are copied if the bucket is empty or has the
   * same base. Otherwise a strategy swap had converted only one side, and both are converted to
   * {@code strategy}.
   */
  public void mergeMorris(Strategy strategy, MorrisScale scale, int[] slots, char[] exponents) {
    boolean same = counts instanceof MorrisCounts here && here.scale().base() == scale.base();
    boolean empty = !(counts instanceof MorrisCounts) && counts.size() == 0 && layers.isEmpty();
    if (same || empty) {
      MorrisCounts counters = restoreMorris(scale.base());
      for (int i = 0; i < slots.length; i++) {
        counters.restore(slots[i], exponents[i]);
      }
      return;
    }
    inherited = inherited.or(new CountQuality(0, scale.standardError(), NOTHING_MISSING));
    if (strategy instanceof Strategy.Morris morris) {
      MorrisCounts counters = morris(morris, startMillis());
      for (int i = 0; i < slots.length; i++) {
        addConverted(counters, slots[i], scale.count(exponents[i]));
      }
    } else {
      for (int i = 0; i < slots.length; i++) {
        addOne(slots[i], scale.count(exponents[i]));
      }
    }
  }

  private void addConverted(MorrisCounts counters, int slot, long count) {
    counters.setEstimate(slot, count, Coins.flip(startMillis(), CONVERSION_SALT + slot));
    recordConversionLoss(count);
  }

  public long get(int slot) {
    return counts().get(slot);
  }

  /** The number of stored counts. A slot counts once per layer that holds it. */
  public long size() {
    long size = counts.size() + (frequent == null ? 0L : frequent.size());
    for (Layer layer : layers) {
      size += layer.cells();
    }
    return size;
  }

  /** The approximate heap size. */
  public long bytes() {
    long bytes = OBJECT_BYTES + counts.bytes() + (frequent == null ? 0 : frequent.bytes());
    for (Layer layer : layers) {
      bytes += layer.heapBytes();
    }
    return bytes;
  }

  public CountQuality quality() {
    if (counts instanceof MorrisCounts morris) {
      return inherited.or(new CountQuality(0, morris.scale().standardError(), NOTHING_MISSING));
    }
    if (counts instanceof DistinctCounts distinct) {
      double error = UserSketch.standardError(distinct.log2Registers());
      return inherited.or(new CountQuality(0, error, NOTHING_MISSING));
    }
    return frequent == null
        ? inherited
        : inherited.plus(new CountQuality(frequent.maxError(), 0, NOTHING_MISSING));
  }

  /** The error carried over from the counts that these were converted from. */
  public CountQuality inheritedQuality() {
    return inherited;
  }

  public void restoreInheritedQuality(CountQuality restored) {
    inherited = restored;
  }

  /**
   * The top {@code k}, optimized for repeated calls.
   *
   * @param likelyFloor a count that {@code k} counts are likely to reach
   * @param floor lower counts are omitted
   */
  public Ranking ranking(KeyTable keys, int k, long likelyFloor, long floor) {
    if (frequent != null) {
      return Ranking.of(frequent.best(k), revision);
    }
    return layers.isEmpty() && counts instanceof PagedCounts pages
        ? pages.best(keys, k, floor, revision)
        : RankingHeap.rank(keys, counts(), revision, k, likelyFloor, floor);
  }

  /** Whether the next addition must decompress the counts. */
  boolean isCompressed() {
    return counts instanceof CompressedCounts;
  }

  /**
   * Runs one step of compressing exact counts. An addition between steps restarts the compression.
   *
   * @param limit the approximate number of counts per step
   * @return the number compressed in this step
   */
  int compress(int limit) {
    if (counts instanceof SparseCounts sparse) {
      CompressedCounts compressed = CompressedCounts.of(sparse);
      counts = compressed;
      return compressed.size();
    }
    if (!(counts instanceof PagedCounts pages)) {
      return 0;
    }
    CompressedCounts.Compression step =
        compression == null ? new CompressedCounts.Compression(pages) : compression;
    int done = step.advance(limit);
    compression = step;
    if (step.isDone()) {
      counts = step.compressed();
      compression = null;
    }
    return done;
  }

  /** Whether {@link #compress} must be called again to finish. */
  boolean isCompressing() {
    return compression != null;
  }

  private ExactCounts exact() {
    compression = null;
    if (counts instanceof ExactCounts exact) {
      return exact;
    }
    inherited = quality();
    total = RunningTotal.UNKNOWN;
    SparseCounts table = new SparseCounts(SparseCounts.capacityFor(Math.max(1, counts.size())));
    counts.forEach(Long.MIN_VALUE, table::put);
    counts = table;
    return table;
  }

  private MorrisCounts morris(Strategy.Morris morris, long increment) {
    if (counts instanceof MorrisCounts same && same.scale().base() == morris.base()) {
      return same;
    }
    compression = null;
    inherited = quality();
    MorrisCounts converted = new MorrisCounts(new MorrisScale(morris.base()));
    counts()
        .forEachRising(
            (slot, count) -> {
              converted.setEstimate(slot, count, Coins.flip(increment, CONVERSION_SALT + slot));
              recordConversionLoss(count);
            });
    counts = converted;
    layers = List.of();
    return converted;
  }

  /** A negative count cannot be converted, so it widens the error bound. */
  private void recordConversionLoss(long count) {
    if (count < 0) {
      inherited = inherited.or(new CountQuality(AbsoluteSum.of(count), 0, NOTHING_MISSING));
    }
  }

  private static ExactCounts grow(ExactCounts full) {
    if (full == CompressedCounts.EMPTY) {
      return new SparseCounts(SparseCounts.MIN_CAPACITY);
    }
    if (full instanceof CompressedCounts compressed) {
      return copy(
          compressed, compressed.highestSlot(), SparseCounts.capacityFor(compressed.size()));
    }
    SparseCounts sparse = (SparseCounts) full;
    SparseCounts writableCopy = sparse.writableCopy();
    return prefersTable(sparse.highestSlot(), writableCopy.capacity())
        ? writableCopy
        : copy(sparse, sparse.highestSlot(), writableCopy.capacity());
  }

  /** Whether a hash table takes less memory than pages and is small enough to copy in one step. */
  private static boolean prefersTable(int highestSlot, int capacity) {
    return capacity <= MAX_TABLE_CAPACITY
        && PagedCounts.bytesFor(highestSlot) > (long) capacity * SparseCounts.ENTRY_BYTES;
  }

  private static ExactCounts copy(ExactCounts counts, int highestSlot, int capacity) {
    if (!prefersTable(highestSlot, capacity)) {
      PagedCounts pages = new PagedCounts();
      counts.forEach(Long.MIN_VALUE, pages::put);
      return pages;
    }
    SparseCounts table = new SparseCounts(capacity);
    counts.forEach(Long.MIN_VALUE, table::put);
    return table;
  }
}
