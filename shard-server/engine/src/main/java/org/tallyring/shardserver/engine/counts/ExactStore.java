package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.query.scan.ValueChoice;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.heap.RankingHeap;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.HistoryReads;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.LayerFlush;
import org.tallyring.shardserver.engine.layer.LayerSum;
import org.tallyring.shardserver.engine.layer.PrunedLayer;
import org.tallyring.shardserver.engine.layer.RunningTotal;
import org.tallyring.shardserver.engine.slot.LayeredCounts;
import org.tallyring.shardserver.engine.slot.SlotCounts;
import org.tallyring.shardserver.engine.slot.TotalCount;

/**
 * The exact counts or values of one bucket: a mutable head, plus immutable layers.
 *
 * <p>The head starts as a small hash table, which suits a quiet bucket. It moves to pages when
 * those take less memory or the table is too large to copy in one step. A closed bucket is
 * compressed until its next increment. A flush turns the head into a layer, and later additions go
 * into a new head. The layout never affects a result: it depends on arrival order, and a restored
 * bucket may have a different one.
 */
public final class ExactStore {

  /** The maximum capacity of the hash table. Copying that many entries takes 0.1 ms. */
  private static final int MAX_TABLE_CAPACITY = 1 << 12;

  private ExactCounts head = new SparseCounts(SparseCounts.MIN_CAPACITY);

  /** Non-null while the pages are being compressed. */
  private CompressedCounts.@Nullable Compression compression;

  /** The {@link RunningTotal} of the head. */
  private long total;

  private List<Layer> layers = List.of();
  private boolean sharesLayers;

  /** Set with the first layer. */
  private @Nullable History history;

  ExactStore() {}

  void add(int[] slots, long[] deltas, int from, int to) {
    compression = null;
    int next = head.add(slots, deltas, from, to);
    while (next < to) {
      head = grow(head);
      next = head.add(slots, deltas, next, to);
    }
    noteAdded(RunningTotal.of(deltas, from, to));
  }

  void addOne(int slot, long delta) {
    add(new int[] {slot}, new long[] {delta}, 0, 1);
  }

  /**
   * Updates the running total after an addition, including one through {@link #pagesForWriting}.
   *
   * @param sum the {@link RunningTotal} of the added deltas
   */
  public void noteAdded(long sum) {
    total = RunningTotal.add(total, sum);
  }

  /** The head of a bucket of values, for writing. */
  public ValueCells values(ValueRule rule) {
    ValueCells values = head instanceof ValueCells present ? present : new ValueCells(rule);
    head = values;
    return values;
  }

  /**
   * Visits the values in the head.
   *
   * @param only the slots to visit; null for all
   */
  public void visitHeadValues(int @Nullable [] only, ValueCells.Visitor visitor) {
    if (head instanceof ValueCells values) {
      if (only == null) {
        values.visitAll(visitor);
      } else {
        Arrays.stream(only).forEach(slot -> values.visit(slot, visitor));
      }
    }
  }

  /** Offers the values of a key's slot in the head and in the layers. */
  public void offerValue(int slot, ValueChoice choice) {
    visitHeadValues(
        new int[] {slot}, (same, value, time, order) -> choice.offer(value, time, order));
    List<Layer> stored = layers;
    if (history != null && !stored.isEmpty()) {
      Supplier<ValueChoice> lookup =
          () -> {
            ValueChoice found = new ValueChoice(choice.rule());
            Layer.ValueConsumer offer =
                (same, combination, value, time, order) -> found.offer(value, time, order);
            stored.forEach(layer -> layer.forEachOf(slot, offer));
            return found;
          };
      choice.offer(history.reads().get(Map.entry(stored, slot), lookup, choice));
    }
  }

  /** The pages to add to, or null for another layout. Cancels a compression in progress. */
  @Nullable PagedCounts pagesForWriting() {
    compression = null;
    return head instanceof PagedCounts pages ? pages : null;
  }

  /** Replaces the counts with the estimates of a summary. */
  void convertFrom(SlotCounts summary) {
    SparseCounts table = new SparseCounts(SparseCounts.capacityFor(Math.max(1, summary.size())));
    summary.forEach(Long.MIN_VALUE, table::put);
    layers = List.of();
    head = table;
    total = RunningTotal.UNKNOWN;
  }

  /** Drops all counts. No cursor may point to the bucket. */
  public void clear() {
    layers = List.of();
    clearHead();
  }

  private void clearHead() {
    head = CompressedCounts.EMPTY;
    compression = null;
    total = 0;
  }

  /** See {@link BucketCounts#remove}. */
  void remove(BitSet slots, int[] listed, Deletions deletions) {
    layers =
        layers.stream()
            .map(layer -> PrunedLayer.of(layer, deletions.count() - 1, deletions))
            .toList();
    if (head == CompressedCounts.EMPTY) {
      return;
    }
    if (head instanceof ValueCells values) {
      Arrays.stream(listed).forEach(values::remove);
      return;
    }
    for (int slot : listed) {
      long count = head.get(slot);
      if (count != 0) {
        addOne(slot, -count);
      }
    }
    if (head instanceof PagedCounts pages) {
      pages.keysDeleted(slots);
    }
  }

  SlotCounts counts() {
    return history == null || layers.isEmpty()
        ? head
        : new LayeredCounts(List.of(head), new LayerSum(layers, List.of()), history.reads());
  }

  OptionalLong total() {
    long known = total;
    for (Layer layer : layers) {
      known = RunningTotal.add(known, layer.total());
    }
    if (known != RunningTotal.UNKNOWN) {
      return OptionalLong.of(known);
    }
    OptionalLong sum = TotalCount.of(counts());
    // Never cached with layers: a scan inside a deferred query sees placeholders.
    if (layers.isEmpty()) {
      total = sum.orElse(RunningTotal.UNKNOWN);
    }
    return sum;
  }

  Ranking ranking(KeyTable keys, long revision, int k, long likelyFloor, long floor) {
    return layers.isEmpty() && head instanceof PagedCounts pages
        ? pages.best(keys, k, floor, revision)
        : RankingHeap.rank(keys, counts(), revision, k, likelyFloor, floor);
  }

  long entries() {
    return head.size() + (layers.isEmpty() ? 0 : layers.stream().mapToLong(Layer::cells).sum());
  }

  long bytes() {
    long bytes = freezableBytes();
    for (Layer layer : layers) {
      bytes += layer.heapBytes();
    }
    return bytes;
  }

  /** See {@link BucketCounts#frozen}. */
  ExactStore frozen(int @Nullable [] only, History reader) {
    ExactStore copy = new ExactStore();
    if (only != null && !isCompressed() && !(head instanceof ValueCells)) {
      SparseCounts selected = new SparseCounts(SparseCounts.capacityFor(only.length));
      for (int slot : only) {
        selected.put(slot, head.get(slot));
      }
      copy.head = selected;
    } else {
      copy.head = frozenCounts();
    }
    copy.total = total;
    copy.layers = layers;
    copy.history = reader;
    return copy;
  }

  /**
   * A frozen view of the head.
   *
   * @param sets resolves label set slots; null if the slots are key slots
   */
  public Layer frozenHead(@Nullable LabelSetStore sets) {
    return head instanceof ValueCells values
        ? new FrozenValues(values.frozen(), sets)
        : new FrozenLayer(frozenCounts(), head.bytes(), total, sets);
  }

  ExactCounts frozenCounts() {
    return head.frozen();
  }

  /** The immutable part of the counts. */
  public List<Layer> layers() {
    return layers;
  }

  /** How the layers must be read. */
  public HistoryReads reads() {
    return history == null ? HistoryReads.DIRECT : history.reads();
  }

  /** The heap that {@link #freeze} would move into a layer. */
  public long freezableBytes() {
    return head == CompressedCounts.EMPTY ? 0 : head.bytes();
  }

  /** Turns the head into a layer. No cursor may point to the bucket afterwards. */
  void freeze(History owner, @Nullable LabelSetStore sets) {
    if (head != CompressedCounts.EMPTY) {
      addLayer(frozenHead(sets), owner);
      clearHead();
    }
  }

  /** Adds another store's counts, and takes over its layers. */
  void fold(ExactStore other) {
    other.head.forEachRising(this::addOne);
    sharesLayers |= other.sharesLayers;
    other.layers.forEach(layer -> addLayer(layer, Objects.requireNonNull(other.history)));
  }

  /**
   * Adds another store's counts as layers, without reading or copying them. The layers keep their
   * identity, so that a flush in progress replaces them in both stores.
   */
  void share(ExactStore other, History owner) {
    shareLayers(other);
    if (other.head != CompressedCounts.EMPTY) {
      restoreLayer(other.frozenHead(null), owner);
    }
  }

  void shareLayers(ExactStore other) {
    other.layers.forEach(layer -> restoreLayer(layer, Objects.requireNonNull(other.history)));
    sharesLayers = true;
  }

  /** Replaces layers with the result of a flush. */
  public void install(LayerFlush flush) {
    layers = flush.apply(layers);
  }

  /** Copies shared layers, because a flush needs distinct identities to merge them. */
  public void unshareLayers() {
    if (sharesLayers) {
      layers = layers.stream().map(Layer::copy).toList();
      sharesLayers = false;
    }
  }

  /** Adds a layer that a snapshot or another bucket refers to. */
  public void restoreLayer(Layer layer, History owner) {
    if (head instanceof SparseCounts && head.size() == 0) {
      head = CompressedCounts.EMPTY;
    }
    addLayer(layer, owner);
  }

  private void addLayer(Layer layer, History owner) {
    history = owner;
    layers = Stream.concat(layers.stream(), Stream.of(layer)).toList();
  }

  /** Whether a write to another bucket can resize the head, through an {@link OpenPage}. */
  public boolean mayResizeSilently() {
    return head instanceof PagedCounts;
  }

  boolean isCompressed() {
    return head instanceof CompressedCounts;
  }

  /**
   * Runs one step of compressing the head. An addition between steps restarts the compression.
   *
   * @param limit the approximate number of counts per step
   * @return the number compressed in this step
   */
  int compress(int limit) {
    if (head instanceof SparseCounts sparse) {
      CompressedCounts compressed = CompressedCounts.of(sparse);
      head = compressed;
      return compressed.size();
    }
    if (!(head instanceof PagedCounts pages)) {
      return 0;
    }
    CompressedCounts.Compression step =
        compression == null ? new CompressedCounts.Compression(pages) : compression;
    int done = step.advance(limit);
    compression = step;
    if (step.isDone()) {
      head = step.compressed();
      compression = null;
    }
    return done;
  }

  /** Whether {@link #compress} must be called again to finish. */
  boolean isCompressing() {
    return compression != null;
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
