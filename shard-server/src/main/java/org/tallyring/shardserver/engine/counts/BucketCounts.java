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
 * The counts of one metric in one window, and how often late batches corrected them.
 *
 * <p>Counts begin as a small table and turn into pages when these take less memory, or when it gets
 * too large to be copied at once: in a busy window most slots have a count, in a quiet one few. In
 * the end they are sealed, until the next increment. A flush moves exact counts into immutable
 * layers, and later additions go into a new head. The form never shows: it depends on the order of
 * arrival, and a restored bucket may have another one.
 */
public final class BucketCounts {

  /** What the object takes besides its counts. */
  private static final int OBJECT_BYTES = 64;

  /** How large one table may be: copying it takes a tenth of a millisecond. */
  private static final int MAX_TABLE = 1 << 12;

  /** Tells the coins of conversions from those of increments; slots are added to it. */
  private static final long CONVERSION_SALT = 1L << 32;

  private final Interval interval;
  private SlotCounts counts = new SparseCounts(SparseCounts.MIN_CAPACITY);
  private @Nullable FrequentKeys frequent;

  /** While pages are being sealed. */
  private CompressedCounts.@Nullable Sealing sealing;

  private CountQuality inherited = CountQuality.EXACT;
  private long revision;
  private long lastBatch;

  /** The sum of the head's exact counts, as {@link RunningTotal} has it. */
  private long total;

  /** Exact counts that add to {@link #counts}, the head. Only an exact head has layers. */
  private List<Layer> layers = List.of();

  private boolean sharesLayers;

  /** Set with the first layer. */
  private @Nullable History history;

  /**
   * An empty bucket.
   *
   * @param interval its time
   */
  public BucketCounts(Interval interval) {
    this.interval = interval;
  }

  public WindowLevel level() {
    return interval.level();
  }

  public long startMillis() {
    return interval.startMillis();
  }

  /** The end, exclusive. */
  long endMillis() {
    return interval.endMillis();
  }

  /** Its time. */
  public Interval interval() {
    return interval;
  }

  /** How many batches came after the window was final. */
  public long revision() {
    return revision;
  }

  /** Sets what a snapshot says. */
  public void restoreRevision(long restored) {
    revision = restored;
  }

  /**
   * The number of the last batch that added here, 0 for none since the start of the process: as
   * long as it stays the same, so do the counts.
   */
  public long lastBatch() {
    return lastBatch;
  }

  /**
   * Notes that a batch adds here.
   *
   * @param batch the number of the batch in this process, rising from 1
   * @return whether this is the first row of the batch here and the window was final when the batch
   *     was accepted; then the revision has been raised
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

  /** Adds rows as a strategy does; counts of another form are converted first. */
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
      exact = larger(exact);
      counts = exact;
      next = exact.add(slots, deltas, next, to);
    }
    noteAdded(RunningTotal.of(deltas, from, to));
  }

  /**
   * Notes that counts were added to, here or in {@link #pagesForWriting}.
   *
   * @param sum of what was added, as {@link RunningTotal} has it
   */
  public void noteAdded(long sum) {
    total = RunningTotal.add(total, sum);
  }

  /** The sum of all counts but frequent keys'; empty if it does not fit in 64 bits. */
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
   * Adds rows to the keys with the highest counts.
   *
   * @return how many keys were dropped
   */
  public int addFrequent(int mapSize, RowBlock rows, int from, int to) {
    FrequentKeys keys = frequent(mapSize);
    int dropped = 0;
    for (int i = from; i < to; i++) {
      dropped += keys.add(rows.key(i), rows.deltas[i]);
    }
    return dropped;
  }

  /** Takes over another bucket's counts, in the form of a strategy, of keys as they are. */
  void takeOver(BucketCounts other, Strategy strategy, KeyTable keys) {
    revision = other.revision;
    inherited = other.quality();
    if (strategy instanceof Strategy.HeavyHitters hitters) {
      FrequentKeys taken = frequent(hitters.mapSize());
      if (other.frequent != null) {
        taken.merge(other.frequent);
        inherited = other.inherited;
      }
      other
          .counts()
          .forEachRising(
              (slot, count) -> {
                taken.add(ByteString.copyFrom(keys.key(slot)), count);
                noteLost(count);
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

  /** Adds another bucket's counts, sums by slot, to these. */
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

  /** Adds to one slot. */
  void addOne(int slot, long delta) {
    add(new int[] {slot}, new long[] {delta}, 0, 1);
  }

  /** The counts, to read at once: the next addition may give the bucket others. */
  public SlotCounts counts() {
    return history == null || layers.isEmpty()
        ? counts
        : new LayeredCounts(List.of(counts), new LayerSum(layers, List.of()), history.reads());
  }

  /** The counts to add to, if they are pages. */
  @Nullable PagedCounts pagesForWriting() {
    sealing = null;
    return counts instanceof PagedCounts pages ? pages : null;
  }

  /**
   * A frozen view of the head, which must be exact.
   *
   * @param sets what its slots stand for; null for the slots of keys
   */
  public Layer frozenHead(@Nullable LabelSetStore sets) {
    return new FrozenLayer(frozenCounts(), counts.bytes(), total, sets);
  }

  ExactCounts frozenCounts() {
    return ((ExactCounts) counts).frozen();
  }

  /**
   * A copy that later additions do not change, to be read on another thread.
   *
   * @param only the slots that will be read; null for all. A few counts are copied, because sharing
   *     pages would make the writer copy each page that it adds to.
   * @param reader the copy's access to history files
   */
  BucketCounts frozen(int @Nullable [] only, History reader) {
    BucketCounts copy = new BucketCounts(interval);
    if (only != null && counts instanceof ExactCounts && !isSealed()) {
      SparseCounts some = new SparseCounts(SparseCounts.capacityFor(only.length));
      for (int slot : only) {
        some.put(slot, counts.get(slot));
      }
      copy.counts = some;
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
      sealing = null;
      total = 0;
    }
  }

  /** Replaces layers with what a flush has made of them. */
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
        pages.forgetLeaders();
      }
    }
  }

  /**
   * Drops the counts if they are exact, which all layers are. No cursor may point to this bucket.
   */
  public void discardExact() {
    if (counts instanceof ExactCounts && frequent == null) {
      counts = CompressedCounts.EMPTY;
      layers = List.of();
      sealing = null;
      total = 0;
    }
  }

  /** Removes heavy hitters. */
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

  /** Gives shared layers identities of their own, which the next flush needs to merge them. */
  public void unshareLayers() {
    if (sharesLayers) {
      layers = layers.stream().map(Layer::copy).toList();
      sharesLayers = false;
    }
  }

  /**
   * Adds a layer that a snapshot names.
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

  /** The keys with the highest counts, or null unless they are what is counted. */
  public @Nullable FrequentKeys frequent() {
    return frequent;
  }

  /** The keys with the highest counts, to add to. */
  public FrequentKeys frequent(int mapSize) {
    FrequentKeys keys = frequent;
    if (keys == null) {
      keys = new FrequentKeys(mapSize);
      frequent = keys;
    }
    return keys;
  }

  /** The numbers of users, to add to. */
  public DistinctCounts distinct(int log2Registers) {
    if (counts instanceof DistinctCounts distinct) {
      return distinct;
    }
    DistinctCounts distinct = new DistinctCounts(log2Registers);
    counts = distinct;
    return distinct;
  }

  /** Sets what a snapshot says; the counters are restored one by one. */
  public MorrisCounts restoreMorris(double base) {
    if (counts instanceof MorrisCounts restored && restored.scale().base() == base) {
      return restored;
    }
    MorrisCounts restored = new MorrisCounts(new MorrisScale(base));
    counts = restored;
    return restored;
  }

  /**
   * Adds exact counts of other keys, in the form of a strategy if they are in another form here.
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
   * Adds Morris's counters of other keys: as they are where all are on one scale, which is so
   * unless a swap had not reached all of them. Where it had not, those that meet here take the form
   * of the strategy that it was to.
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
    counters.addAtOnce(slot, count, Coins.flip(startMillis(), CONVERSION_SALT + slot));
    noteLost(count);
  }

  /** The count of a slot, 0 if it has none. */
  public long get(int slot) {
    return counts().get(slot);
  }

  /** How many counts are held. A slot that is in several layers counts in each. */
  public long size() {
    long size = counts.size() + (frequent == null ? 0L : frequent.size());
    for (Layer layer : layers) {
      size += layer.cells();
    }
    return size;
  }

  /** What the structures take, about. */
  public long bytes() {
    long bytes = OBJECT_BYTES + counts.bytes() + (frequent == null ? 0 : frequent.bytes());
    for (Layer layer : layers) {
      bytes += layer.heapBytes();
    }
    return bytes;
  }

  /** How good the counts are. */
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

  /** What is left of the quality of counts that these were converted from. */
  public CountQuality inheritedQuality() {
    return inherited;
  }

  /** Sets what a snapshot says. */
  public void restoreInheritedQuality(CountQuality restored) {
    inherited = restored;
  }

  /**
   * The best {@code k}, to be asked for again and again.
   *
   * @param floor a count that {@code k} counts are likely to reach
   */
  public Ranking ranking(KeyTable keys, int k, long likelyFloor, long floor) {
    if (frequent != null) {
      return Ranking.of(frequent.best(k), revision);
    }
    return layers.isEmpty() && counts instanceof PagedCounts pages
        ? pages.best(keys, k, floor, revision)
        : RankingHeap.rank(keys, counts(), revision, k, likelyFloor, floor);
  }

  /** Whether the counts are compressed, so that the next addition must decode them. */
  boolean isSealed() {
    return counts instanceof CompressedCounts;
  }

  /**
   * Compresses counts, if they are exact, in steps. An addition in between begins it anew.
   *
   * @param limit about how many at once
   * @return how many
   */
  int seal(int limit) {
    if (counts instanceof SparseCounts sparse) {
      CompressedCounts sealed = CompressedCounts.of(sparse);
      counts = sealed;
      return sealed.size();
    }
    if (!(counts instanceof PagedCounts pages)) {
      return 0;
    }
    CompressedCounts.Sealing step = sealing == null ? new CompressedCounts.Sealing(pages) : sealing;
    int done = step.advance(limit);
    sealing = step;
    if (step.isDone()) {
      counts = step.sealed();
      sealing = null;
    }
    return done;
  }

  /** Whether {@link #seal} must be called again for the rest. */
  boolean isBeingSealed() {
    return sealing != null;
  }

  private ExactCounts exact() {
    sealing = null;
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
    sealing = null;
    inherited = quality();
    MorrisCounts converted = new MorrisCounts(new MorrisScale(morris.base()));
    counts()
        .forEachRising(
            (slot, count) -> {
              converted.addAtOnce(slot, count, Coins.flip(increment, CONVERSION_SALT + slot));
              noteLost(count);
            });
    counts = converted;
    layers = List.of();
    return converted;
  }

  /** Counts that have been corrected to less than nothing cannot be converted. */
  private void noteLost(long count) {
    if (count < 0) {
      inherited = inherited.or(new CountQuality(AbsoluteSum.of(count), 0, NOTHING_MISSING));
    }
  }

  private static ExactCounts larger(ExactCounts full) {
    if (full == CompressedCounts.EMPTY) {
      return new SparseCounts(SparseCounts.MIN_CAPACITY);
    }
    if (full instanceof CompressedCounts sealed) {
      return copy(sealed, sealed.highestSlot(), SparseCounts.capacityFor(sealed.size()));
    }
    SparseCounts sparse = (SparseCounts) full;
    SparseCounts roomier = sparse.roomier();
    return isTable(sparse.highestSlot(), roomier.capacity())
        ? roomier
        : copy(sparse, sparse.highestSlot(), roomier.capacity());
  }

  /** Whether a table takes less memory than pages, and is not too large to be copied at once. */
  private static boolean isTable(int highestSlot, int capacity) {
    return capacity <= MAX_TABLE
        && PagedCounts.bytesFor(highestSlot) > (long) capacity * SparseCounts.ENTRY_BYTES;
  }

  private static ExactCounts copy(ExactCounts counts, int highestSlot, int capacity) {
    if (!isTable(highestSlot, capacity)) {
      PagedCounts pages = new PagedCounts();
      counts.forEach(Long.MIN_VALUE, pages::put);
      return pages;
    }
    SparseCounts table = new SparseCounts(capacity);
    counts.forEach(Long.MIN_VALUE, table::put);
    return table;
  }
}
