package org.tallyring.shardserver.engine.strategy;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotStrategy;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.query.scan.MetricCells;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.KeysNotHeldException;
import org.tallyring.shardserver.engine.counts.Summary;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.SketchCell;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.slot.SlotCounts;

/**
 * The keys with the highest counts only, in buckets. See {@link FrequentKeys}. After the swap of
 * {@code when_full}, a bucket keeps its exact counts until its next addition.
 */
public record HeavyHittersStrategy(int mapSize) implements Strategy {

  static HeavyHittersStrategy of(HeavyHitters hitters) {
    return new HeavyHittersStrategy(
        hitters.hasMaxMapSize() ? hitters.getMaxMapSize() : FrequentKeys.DEFAULT_MAP_SIZE);
  }

  @Override
  public String name() {
    return "heavy_hitters";
  }

  @Override
  public @Nullable String violation() {
    return Integer.bitCount(mapSize) == 1
            && mapSize >= FrequentKeys.MIN_MAP_SIZE
            && mapSize <= FrequentKeys.MAX_MAP_SIZE
        ? null
        : Strategy.invalid(
            "heavy_hitters.max_map_size",
            Integer.toUnsignedString(mapSize),
            "a power of two, " + FrequentKeys.MIN_MAP_SIZE + ".." + FrequentKeys.MAX_MAP_SIZE);
  }

  @Override
  public MetricCells.Kind kind() {
    return MetricCells.Kind.HEAVY_HITTERS;
  }

  @Override
  public boolean isExact() {
    return false;
  }

  @Override
  public boolean usesSlots() {
    return false;
  }

  private record Lookup(List<Layer> layers, Object subject) {}

  /** A bucket's sketch, or null if it holds other counts. Blocks if it is in a layer. */
  public static @Nullable FrequentKeys sketchIn(BucketCounts bucket) {
    return bucket.summary() instanceof Sketch ? ((Sketch) bucket.wholeSummary()).frequent : null;
  }

  /**
   * A bucket's sketch for some additions. Counts add up until a purge, so the layers are loaded
   * only if the additions may cause one. Otherwise scattered late events would load all of history.
   */
  private FrequentKeys sketch(BucketCounts bucket, int additions) {
    if (!(bucket.summary() instanceof Sketch held)) {
      return bucket.replaceWith(new Sketch(new FrequentKeys(mapSize))).frequent;
    }
    return bucket.exact().layers().isEmpty()
            || bucket.size() + additions <= held.frequent.capacity()
        ? held.frequent
        : bucket.replaceWith((Sketch) bucket.wholeSummary()).frequent;
  }

  /** The part of a bucket's sketch that is on the heap. It always has the error bound. */
  public FrequentKeys head(BucketCounts bucket) {
    return bucket.summary() instanceof Sketch held ? held.frequent : new FrequentKeys(mapSize);
  }

  /**
   * The matching keys in a bucket's layers. A key may repeat.
   *
   * @param subject equal for equal predicates
   */
  private static List<FrequentKeys.Entry> stored(
      BucketCounts bucket, Object subject, Predicate<ByteString> matches) {
    List<Layer> layers = bucket.summary() == null ? List.of() : bucket.exact().layers();
    Supplier<List<FrequentKeys.Entry>> scan =
        () -> {
          List<FrequentKeys.Entry> found = new ArrayList<>();
          for (CellCursor cells = CellCursor.sumOf(layers); cells.next(); ) {
            if (matches.test(cells.sketch().bytes())) {
              found.add(new FrequentKeys.Entry(cells.sketch().bytes(), cells.count()));
            }
          }
          return found;
        };
    return layers.isEmpty()
        ? List.of()
        : bucket.exact().reads().get(new Lookup(layers, subject), scan, List.of());
  }

  /**
   * The heavy hitters of consecutive buckets, without any exact counts. The caller must not modify
   * them.
   */
  public FrequentKeys merged(List<BucketCounts> buckets) {
    return merged(buckets, this, key -> true);
  }

  private FrequentKeys merged(
      List<BucketCounts> buckets, Object subject, Predicate<ByteString> needed) {
    if (buckets.size() == 1 && buckets.get(0).exact().layers().isEmpty()) {
      return head(buckets.get(0));
    }
    // A closed bucket can have an earlier size, and its counts must not depend on a flush.
    FrequentKeys merged =
        new FrequentKeys(buckets.size() == 1 ? head(buckets.get(0)).mapSize() : mapSize);
    for (BucketCounts bucket : buckets) {
      merged.merge(head(bucket), stored(bucket, subject, needed));
    }
    return merged;
  }

  /** A key's count. It is summed by bucket, which loads no sketch and adds no error of a merge. */
  public long count(List<BucketCounts> buckets, ByteString key) {
    return buckets.stream()
        .mapToLong(bucket -> merged(List.of(bucket), key, key::equals).count(key))
        .sum();
  }

  /**
   * Replaces the exact counts of a bucket, if it has any, with a sketch. Blocks if they are in
   * layers.
   */
  public void convertExact(BucketCounts bucket, KeyTable keys) {
    if (bucket.summary() == null) {
      FrequentKeys sketch = new FrequentKeys(mapSize);
      bucket
          .counts()
          .forEachRising((slot, count) -> sketch.add(ByteString.copyFrom(keys.key(slot)), count));
      bucket.replaceWith(new Sketch(sketch));
    }
  }

  @Override
  public void mergeExact(BucketCounts bucket, KeyTable keys, int[] slots, long[] counts) {
    if (bucket.summary() == null) {
      Strategy.super.mergeExact(bucket, keys, slots, counts);
      return;
    }
    FrequentKeys sketch = sketch(bucket, slots.length);
    for (int i = 0; i < slots.length; i++) {
      sketch.add(ByteString.copyFrom(keys.key(slots[i])), counts[i]);
    }
  }

  /** The counts of those buckets that are still exact. */
  public static List<SlotCounts> exactParts(List<BucketCounts> buckets) {
    return buckets.stream()
        .filter(bucket -> bucket.summary() == null)
        .map(BucketCounts::counts)
        .toList();
  }

  @Override
  public int add(BucketCounts bucket, RowBlock rows, int from, int to) {
    FrequentKeys sketch = sketch(bucket, to - from);
    int evicted = 0;
    for (int i = from; i < to; i++) {
      evicted += sketch.add(rows.key(i), rows.deltas[i]);
    }
    return evicted;
  }

  @Override
  public List<SlotCounts> parts(String metric, KeyTable keys, List<BucketCounts> buckets) {
    return Stream.concat(
            Stream.of(new BySlot(metric, keys, merged(buckets))), exactParts(buckets).stream())
        .toList();
  }

  @Override
  public boolean convertsAllBucketsOf(Strategy previous) {
    return previous instanceof HeavyHittersStrategy;
  }

  @Override
  public void convert(BucketCounts old, BucketCounts bucket, KeyTable keys) {
    FrequentKeys sketch = sketch(bucket, 0);
    if (old.summary() instanceof Sketch held) {
      // The merge carries over the old sketch's own error.
      bucket.inherit(old.inheritedQuality());
      if (old.size() <= sketch.capacity()) {
        // No key is evicted, so the layers can stay on disk.
        sketch.merge(held.frequent);
        bucket.shareLayersOf(old);
      } else {
        sketch.merge(((Sketch) old.wholeSummary()).frequent);
      }
      return;
    }
    bucket.inherit(old.quality());
    old.counts()
        .forEachRising((slot, count) -> {
          sketch.add(ByteString.copyFrom(keys.key(slot)), count);
          bucket.noteUnsignedConversion(count);
        });
  }

  /**
   * The counts are lower bounds. Each key comes from one range, so the merged error is the maximum
   * of the errors, not their sum. That also bounds the counts of untracked keys.
   */
  @Override
  public void restore(BucketState piece, BucketCounts bucket, Restore target) {
    SnapshotStrategy.FrequentKeys stored = checked(piece);
    FrequentKeys sketch = sketch(bucket, stored.getCountsCount());
    sketch.restore(Math.max(sketch.maxError(), stored.getMaxError()));
    byte[] keys = stored.getKeys().toByteArray();
    int start = 0;
    for (int i = 0; i < stored.getCountsCount(); i++) {
      int length = stored.getKeyLengths(i);
      target.noteEvicted(sketch.add(ByteString.copyFrom(keys, start, length), stored.getCounts(i)));
      target.noteCount(stored.getCounts(i));
      start += length;
    }
  }

  @Override
  public void clearCounts(BucketState.Builder piece) {
    piece.getFrequentBuilder().clearKeys().clearKeyLengths().clearCounts();
  }

  @Override
  public void split(BucketState piece, Split targets) {
    SnapshotStrategy.FrequentKeys stored = checked(piece);
    if (stored.getMaxError() > 0) {
      // The error also bounds the count of every key that the sketch does not hold.
      targets.sendToAll();
    }
    byte[] keys = stored.getKeys().toByteArray();
    Map<Integer, ByteString.Output> keysByRange = new HashMap<>();
    int start = 0;
    for (int i = 0; i < stored.getCountsCount(); i++) {
      int length = stored.getKeyLengths(i);
      int range = targets.rangeOf(keys, start, length);
      targets
          .piece(range)
          .getFrequentBuilder()
          .addKeyLengths(length)
          .addCounts(stored.getCounts(i));
      keysByRange
          .computeIfAbsent(range, absent -> ByteString.newOutput())
          .write(keys, start, length);
      start += length;
    }
    keysByRange.forEach(
        (range, bytes) -> targets.piece(range).getFrequentBuilder().setKeys(bytes.toByteString()));
  }

  private static SnapshotStrategy.FrequentKeys checked(BucketState piece) {
    SnapshotStrategy.FrequentKeys stored = piece.getFrequent();
    checkArgument(
        stored.getCountsCount() == stored.getKeyLengthsCount() && stored.getMaxError() >= 0,
        "the snapshot's frequent keys are incomplete");
    checkArgument(
        stored.getKeyLengthsList().stream().mapToLong(Integer::toUnsignedLong).sum()
            == stored.getKeys().size(),
        "the snapshot's keys are truncated");
    return stored;
  }

  /** The sketch of one bucket. It stores keys, so it has no counts by slot. */
  private static final class Sketch implements Summary {

    /** The maximum encoded size of a key's length and count. */
    private static final int KEY_BYTES = 3 + 10;

    private static final int OBJECT_BYTES = 96;

    private FrequentKeys frequent;

    Sketch(FrequentKeys frequent) {
      this.frequent = frequent;
    }

    @Override
    public long get(int slot) {
      return 0;
    }

    @Override
    public int forEach(long lowest, Consumer consumer) {
      return 0;
    }

    @Override
    public int entries() {
      return frequent.size();
    }

    @Override
    public long bytes() {
      return OBJECT_BYTES + frequent.bytes();
    }

    @Override
    public boolean storesKeys() {
      return true;
    }

    @Override
    public Sketch emptied() {
      return new Sketch(frequent.emptied());
    }

    @Override
    public void forEachCell(ObjIntConsumer<Supplier<SketchCell>> consumer) {
      for (FrequentKeys.Entry entry : frequent.entries()) {
        consumer.accept(() -> new SketchCell(entry.count(), entry.key()), SketchCell.BY_NAME);
      }
    }

    @Override
    public void put(int slot, SketchCell cell) {
      frequent.add(cell.bytes(), cell.count());
    }

    @Override
    public long estimate(SketchCell cell) {
      return 0;
    }

    @Override
    public Sketch frozen() {
      return new Sketch(frequent.frozen());
    }

    @Override
    public CountQuality quality(CountQuality inherited) {
      return inherited.plus(CountQuality.withMaxError(frequent.maxError()));
    }

    @Override
    public void remove(BitSet slots, int[] listed) {}

    @Override
    public void removeKeys(Predicate<ByteString> matches) {
      frequent = frequent.without(matches);
    }

    @Override
    public Ranking ranking(KeyTable keys, long revision, int k, long likelyFloor, long floor) {
      List<FrequentKeys.Entry> top = frequent.best(k);
      return new Ranking(
          top.stream().map(entry -> entry.key().toByteArray()).toArray(byte[][]::new),
          top.stream().mapToLong(FrequentKeys.Entry::count).toArray(),
          revision);
    }

    @Override
    public void write(
        CellCursor cells, BucketState.Builder state, int maxContentBytes, Runnable emit) {
      SnapshotStrategy.FrequentKeys.Builder piece =
          state
              .getFrequentBuilder()
              .setMapSize(frequent.mapSize())
              .setMaxError(frequent.maxError());
      ByteString.Output keys = ByteString.newOutput();
      int contentBytes = 0;
      Sketch whole = emptied();
      while (cells.next()) {
        whole.put(cells.slot(), cells.sketch());
      }
      for (FrequentKeys.Entry entry : whole.frequent.entries()) {
        int needed = entry.key().size() + KEY_BYTES;
        if (contentBytes + needed > maxContentBytes && contentBytes > 0) {
          piece.setKeys(keys.toByteString());
          emit.run();
          piece.clearKeyLengths().clearCounts();
          keys.reset();
          contentBytes = 0;
        }
        keys.write(entry.key().toByteArray(), 0, entry.key().size());
        piece.addKeyLengths(entry.key().size()).addCounts(entry.count());
        contentBytes += needed;
      }
      piece.setKeys(keys.toByteString());
      emit.run();
    }
  }

  /**
   * Looks up heavy hitter counts by slot, for keys that another metric ranks. It cannot be
   * iterated, because the counts of keys outside the sketch are unknown.
   */
  private record BySlot(String metric, KeyTable keys, FrequentKeys frequent) implements SlotCounts {

    /** The upper bound of the key's count, or 0 if the sketch does not hold it. */
    @Override
    public long get(int slot) {
      return frequent.count(ByteString.copyFrom(keys.key(slot)));
    }

    /**
     * Not supported.
     *
     * @throws KeysNotHeldException always
     */
    @Override
    public int forEach(long lowest, Consumer consumer) {
      throw new KeysNotHeldException(metric);
    }
  }
}
