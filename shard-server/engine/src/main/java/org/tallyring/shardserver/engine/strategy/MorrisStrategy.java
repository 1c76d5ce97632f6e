package org.tallyring.shardserver.engine.strategy;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.internal.v1.SnapshotStrategy.MorrisCounters;
import org.tallyring.proto.v1.Morris;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.counts.Summary;
import org.tallyring.shardserver.engine.key.FreezableTree;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.SketchCell;
import org.tallyring.shardserver.engine.slot.CountQuality;

/** Morris's approximate counters in buckets. See {@link MorrisScale}. */
record MorrisStrategy(double base) implements Strategy {

  static MorrisStrategy of(Morris morris) {
    return new MorrisStrategy(morris.hasBase() ? morris.getBase() : MorrisScale.DEFAULT_BASE);
  }

  @Override
  public String name() {
    return "morris";
  }

  @Override
  public @Nullable String violation() {
    // This form also rejects NaN.
    return base >= MorrisScale.MIN_BASE && base <= MorrisScale.MAX_BASE
        ? null
        : Strategy.invalid("morris.base", base, MorrisScale.MIN_BASE + ".." + MorrisScale.MAX_BASE);
  }

  @Override
  public double standardError() {
    return new MorrisScale(base).standardError();
  }

  @Override
  public boolean isExact() {
    return false;
  }

  @Override
  public boolean convertsLazily() {
    return true;
  }

  @Override
  public int add(BucketCounts bucket, RowBlock rows, int from, int to) {
    Counters counters = counters(bucket, rows.firstIncrement + from);
    // The level makes the coin flips independent of those of other buckets with the same rows.
    long salt = SnapshotFormat.numberOf(bucket.level());
    for (int i = from; i < to; i++) {
      char before = (char) counters.exponent(rows.slots[i]);
      char after =
          counters.scale.add(before, rows.deltas[i], Coins.flip(rows.firstIncrement + i, salt));
      if (after == 0 && before != 0) {
        // A counter of 0 has no cell, so it could not replace that of a layer.
        counters = bucket.replaceWith((Counters) bucket.wholeSummary());
      }
      counters.restore(rows.slots[i], after);
    }
    return 0;
  }

  /** A bucket's counters. Counts of another kind or base are converted, with seeded coin flips. */
  private Counters counters(BucketCounts bucket, long seed) {
    if (bucket.summary() instanceof Counters same && same.scale.base() == base) {
      return same;
    }
    bucket.inherit(bucket.quality());
    Counters converted = new Counters(new MorrisScale(base));
    bucket.counts().forEachRising((slot, count) -> converted.convert(bucket, slot, count, seed));
    return bucket.replaceWith(converted);
  }

  @Override
  public void mergeExact(BucketCounts bucket, KeyTable keys, int[] slots, long[] counts) {
    if (bucket.summary() instanceof Counters) {
      mergeConverted(bucket, slots, counts);
    } else {
      Strategy.super.mergeExact(bucket, keys, slots, counts);
    }
  }

  private void mergeConverted(BucketCounts bucket, int[] slots, long[] counts) {
    Counters counters = counters(bucket, bucket.startMillis());
    for (int i = 0; i < slots.length; i++) {
      counters.convert(bucket, slots[i], counts[i], bucket.startMillis());
    }
  }

  /**
   * Exponents are copied if the bucket is empty or has the same base. Otherwise a swap had
   * converted only one side, and both are converted to the metric's strategy.
   */
  @Override
  public void restore(BucketState piece, BucketCounts bucket, Restore target) {
    MorrisCounters stored = checked(piece);
    int[] slots = new int[stored.getSlotsCount()];
    for (int i = 0; i < slots.length; i++) {
      checkArgument(
          stored.getExponents(i) >= 0 && stored.getExponents(i) <= MorrisScale.MAX_EXPONENT,
          "the snapshot has an exponent of more than two bytes");
      slots[i] = target.checkedSlot(stored.getSlots(i));
    }
    MorrisScale scale = new MorrisScale(base);
    long[] counts = stored.getExponentsList().stream().mapToLong(scale::count).toArray();
    Arrays.stream(counts).forEach(target::noteCount);
    // A flush may have turned an empty head into an empty layer.
    if (bucket.summary() == null && bucket.size() == 0) {
      bucket.replaceWith(new Counters(scale));
    }
    if (bucket.summary() instanceof Counters same && same.scale.base() == base) {
      for (int i = 0; i < slots.length; i++) {
        same.restore(slots[i], (char) stored.getExponents(i));
      }
      return;
    }
    bucket.inherit(CountQuality.withStandardError(scale.standardError()));
    if (target.strategy() instanceof MorrisStrategy current) {
      current.mergeConverted(bucket, slots, counts);
    } else if (slots.length > 0) {
      bucket.add(slots, counts, 0, slots.length);
    }
  }

  @Override
  public void clearCounts(BucketState.Builder piece) {
    piece.getMorrisBuilder().clearSlots().clearExponents();
  }

  @Override
  public void split(BucketState piece, Split targets) {
    MorrisCounters stored = checked(piece);
    for (int i = 0; i < stored.getSlotsCount(); i++) {
      int slot = stored.getSlots(i);
      targets
          .piece(targets.rangeOf(slot))
          .getMorrisBuilder()
          .addSlots(targets.newSlot(slot))
          .addExponents(stored.getExponents(i));
    }
  }

  private static MorrisCounters checked(BucketState piece) {
    MorrisCounters stored = piece.getMorris();
    checkArgument(
        stored.getExponentsCount() == stored.getSlotsCount(),
        "the snapshot's counters are incomplete");
    return stored;
  }

  /**
   * A 2-byte exponent per slot, in lazily allocated pages of 256. Reads return the estimated count,
   * not the exponent.
   */
  private static final class Counters implements Summary {

    private static final int PAGE_BITS = 8;
    private static final int PAGE_SLOTS = 1 << PAGE_BITS;
    private static final int PAGE_MASK = PAGE_SLOTS - 1;
    private static final int OBJECT_BYTES = 88;

    /** The maximum encoded size of a slot and its exponent. */
    private static final int COUNTER_BYTES = 5 + 3;

    /**
     * Separates the coin flips of conversions from those of increments. The slot is added to it.
     */
    private static final long CONVERSION_SALT = 1L << 32;

    private final MorrisScale scale;
    private final FreezableTree<char[]> pages;

    /** The number of non-zero exponents. */
    private int size;

    Counters(MorrisScale scale) {
      this.scale = scale;
      this.pages = new FreezableTree<>(char[]::clone);
    }

    private Counters(Counters other) {
      scale = other.scale;
      pages = other.pages.frozen();
      size = other.size;
    }

    @Override
    public Counters emptied() {
      return new Counters(scale);
    }

    @Override
    public void forEachCell(ObjIntConsumer<Supplier<SketchCell>> consumer) {
      forEachRising((slot, count) ->
          consumer.accept(() -> new SketchCell(exponent(slot), ByteString.EMPTY), slot));
    }

    @Override
    public void put(int slot, SketchCell cell) {
      restore(slot, (char) cell.count());
    }

    @Override
    public long estimate(SketchCell cell) {
      return scale.count((int) cell.count());
    }

    /** Sets a counter to an unbiased estimate of a count that the bucket held in another form. */
    void convert(BucketCounts bucket, int slot, long count, long seed) {
      restore(slot, scale.add((char) 0, count, Coins.flip(seed, CONVERSION_SALT + slot)));
      bucket.noteUnsignedConversion(count);
    }

    private void set(char[] page, int offset, char exponent) {
      size += (exponent == 0 ? 0 : 1) - (page[offset] == 0 ? 0 : 1);
      page[offset] = exponent;
    }

    @Override
    public Counters frozen() {
      return new Counters(this);
    }

    @Override
    public CountQuality quality(CountQuality inherited) {
      return inherited.or(CountQuality.withStandardError(scale.standardError()));
    }

    @Override
    public void remove(BitSet slots, int[] listed) {
      Arrays.stream(listed)
          .filter(slot -> exponent(slot) != 0)
          .forEach(slot -> restore(slot, (char) 0));
    }

    @Override
    public void write(
        CellCursor cells, BucketState.Builder state, int maxContentBytes, Runnable emit) {
      MorrisCounters.Builder counters = state.getMorrisBuilder().setBase(scale.base());
      while (cells.next()) {
        if (counters.getSlotsCount() == maxContentBytes / COUNTER_BYTES) {
          emit.run();
          counters.clearSlots().clearExponents();
        }
        counters.addSlots(cells.slot()).addExponents((int) cells.count());
      }
      emit.run();
    }

    void restore(int slot, char exponent) {
      set(pageOf(slot), slot & PAGE_MASK, exponent);
    }

    int exponent(int slot) {
      char @Nullable [] page = pages.get(slot >>> PAGE_BITS);
      return page == null ? 0 : page[slot & PAGE_MASK];
    }

    @Override
    public long get(int slot) {
      return scale.count(exponent(slot));
    }

    @Override
    public int forEach(long lowest, Consumer consumer) {
      int[] lower = new int[1];
      pages.forEach((index, page) -> {
        for (int i = 0; i < PAGE_SLOTS; i++) {
          long count = page[i] == 0 ? 0 : scale.count(page[i]);
          if (count != 0 && count >= lowest) {
            consumer.accept(index << PAGE_BITS | i, count);
          } else if (count != 0) {
            lower[0]++;
          }
        }
      });
      return lower[0];
    }

    @Override
    public int size() {
      return size;
    }

    @Override
    public long bytes() {
      return OBJECT_BYTES + pages.size() * (16L + PAGE_SLOTS * Character.BYTES) + pages.bytes();
    }

    private char[] pageOf(int slot) {
      return pages.forWriting(slot >>> PAGE_BITS, () -> new char[PAGE_SLOTS]);
    }
  }
}
