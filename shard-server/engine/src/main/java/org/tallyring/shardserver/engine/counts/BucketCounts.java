package org.tallyring.shardserver.engine.counts;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.SketchCell;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.slot.SlotCounts;
import org.tallyring.shardserver.engine.slot.TotalCount;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * The counts of one metric in one bucket, their accuracy, and the number of late batches that
 * corrected them.
 *
 * <p>The counts are either exact, or a {@link Summary} that a strategy has put here. A bucket can
 * still hold the counts of the metric's previous strategy, until its next addition converts them.
 */
public final class BucketCounts {

  /** The heap overhead of this object, its store, interval and map entry, excluding the counts. */
  private static final int OBJECT_BYTES = 260;

  // The limits of a small bucket. A larger one is worth the heap of a reference to a layer.
  private static final int MAX_SMALL_BYTES = 2_048;
  private static final int MAX_SMALL_ENTRIES = 64;

  private final Interval interval;

  /** While there is a summary, this has no head, and the layers of the summary. */
  private final ExactStore exact;

  private @Nullable Summary summary;
  private CountQuality inherited = CountQuality.EXACT;
  private long revision;
  private long lastBatch;
  private @Nullable Consumer<BucketCounts> listener;

  public BucketCounts(Interval interval) {
    this(interval, new ExactStore());
  }

  private BucketCounts(Interval interval, ExactStore exact) {
    this.interval = interval;
    this.exact = exact;
  }

  /** Sets the listener that the next {@link #beforeChange} calls, once. */
  public void onNextChange(Consumer<BucketCounts> next) {
    listener = next;
  }

  /**
   * Must precede a change of size, unless it follows {@link #touch} or {@code MetricBuckets.find}.
   */
  public void beforeChange() {
    if (listener != null) {
      listener.accept(this);
      listener = null;
    }
  }

  public WindowLevel level() {
    return interval.level();
  }

  public long startMillis() {
    return interval.startMillis();
  }

  /** Exclusive. */
  public long endMillis() {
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
    beforeChange();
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

  /** The exact counts, or the layers of the summary. */
  public ExactStore exact() {
    return exact;
  }

  /** The cells that are on the heap, or null if the counts are exact. */
  public @Nullable Summary summary() {
    return summary;
  }

  /** Replaces all counts with a summary, and returns it. */
  public <S extends Summary> S replaceWith(S replacement) {
    beforeChange();
    exact.clear();
    summary = replacement;
    return replacement;
  }

  /**
   * Copies cells from the layers to the summary, so that an addition continues them. Blocks.
   *
   * @param cellOf maps a slot of the summary to its {@linkplain CellCursor#cellOf cell}
   */
  public void resume(int[] slots, int from, int to, IntToLongFunction cellOf) {
    Summary head = summary;
    if (head == null || exact.layers().isEmpty()) {
      return;
    }
    for (int i = from; i < to; i++) {
      int slot = slots[i];
      if (head.get(slot) == 0) {
        SketchCell.find(exact.layers(), cellOf.applyAsLong(slot))
            .ifPresent(cell -> head.put(slot, cell));
      }
    }
  }

  /** The summary, or if it has layers a copy with their cells. Not for counts by label. Blocks. */
  public Summary wholeSummary() {
    Summary head = Objects.requireNonNull(summary);
    if (exact.layers().isEmpty()) {
      return head;
    }
    Summary whole = head.emptied();
    List<Layer> layers = new ArrayList<>(exact.layers());
    layers.add(frozenHead(null));
    for (CellCursor cells = CellCursor.sumOf(layers); cells.next(); ) {
      whole.put(cells.slot(), cells.sketch());
    }
    return whole;
  }

  /** See {@link ExactStore#frozenHead}. */
  public Layer frozenHead(@Nullable LabelSetStore sets) {
    return summary == null
        ? exact.frozenHead(sets)
        : new FrozenSummary(summary.frozen(), Layer.generationOf(exact.layers()), sets);
  }

  /** The heap that {@link #freeze} would move into a layer. */
  public long freezableBytes(History owner) {
    if (summary == null) {
      return exact.freezableBytes();
    }
    return summary.entries() > 0 && owner.has(Feature.STORED_SKETCHES) ? summary.bytes() : 0;
  }

  /** See {@link ExactStore#freeze}. */
  public void freeze(History owner, @Nullable LabelSetStore sets) {
    if (summary == null) {
      exact.freeze(owner, sets);
    } else if (freezableBytes(owner) > 0) {
      exact.restoreLayer(frozenHead(sets), owner);
      summary = summary.emptied();
    }
  }

  /** Takes over the counts and the error of a temporary bucket. No cursor may point to this one. */
  public void takeCountsOf(BucketCounts other) {
    exact.clear();
    exact.fold(other.exact);
    summary = other.summary;
    inherited = other.inherited;
  }

  /** Frees the heap of a bucket that its metric no longer holds. */
  public void release() {
    exact.clear();
    summary = null;
  }

  /** Drops all counts. No cursor may point to the bucket. */
  public void clear() {
    exact.clear();
    summary = summary == null ? null : summary.emptied();
  }

  /**
   * Adds {@code deltas[i]} to {@code slots[i]} for each {@code i} in {@code [from, to)}. A summary
   * is first converted to exact counts.
   */
  public void add(int[] slots, long[] deltas, int from, int to) {
    if (summary != null) {
      inherited = quality();
      exact.convertFrom(counts());
      summary = null;
    }
    exact.add(slots, deltas, from, to);
  }

  public void addOne(int slot, long delta) {
    add(new int[] {slot}, new long[] {delta}, 0, 1);
  }

  /** Adds another bucket's counts, which must be additive per slot, to this one's exact counts. */
  public void fold(BucketCounts other) {
    inherited = inherited.plus(other.quality());
    revision += other.revision;
    lastBatch = Math.max(lastBatch, other.lastBatch);
    exact.fold(other.asExact());
  }

  /** Fills a new bucket with another one's counts. See {@link ExactStore#share}. */
  public void shareCountsOf(BucketCounts other, History owner) {
    exact.share(other.asExact(), owner);
  }

  /** Gives this bucket's summary the layers of another one's. See {@link ExactStore#share}. */
  public void shareLayersOf(BucketCounts other) {
    exact.shareLayers(other.exact);
  }

  private ExactStore asExact() {
    if (summary == null) {
      return exact;
    }
    ExactStore estimates = new ExactStore();
    counts().forEachRising(estimates::addOne);
    return estimates;
  }

  /**
   * Removes the counts of some slots, and hides the latest deletion in the layers.
   *
   * @param listed the same slots
   */
  public void remove(BitSet slots, int[] listed, Deletions deletions) {
    exact.remove(slots, listed, deletions);
    if (summary != null) {
      summary.remove(slots, listed);
    }
  }

  /** See {@link Summary#removeKeys}. */
  public void removeKeys(Predicate<ByteString> matches) {
    if (summary != null) {
      summary.removeKeys(matches);
    }
  }

  /** The counts, valid only until the next addition, which may replace the object. */
  public SlotCounts counts() {
    if (summary == null) {
      return exact.counts();
    }
    return exact.layers().isEmpty()
        ? summary
        : new LayeredSummary(summary, exact.layers(), exact.reads());
  }

  public long get(int slot) {
    return counts().get(slot);
  }

  /** The sum of the counts of all slots; empty if it overflows 64 bits. */
  public OptionalLong total() {
    return summary == null ? exact.total() : TotalCount.of(counts());
  }

  /**
   * The top {@code k}, optimized for repeated calls.
   *
   * @param likelyFloor a count that {@code k} counts are likely to reach
   * @param floor lower counts may be omitted
   */
  public Ranking ranking(KeyTable keys, int k, long likelyFloor, long floor) {
    return summary == null
        ? exact.ranking(keys, revision, k, likelyFloor, floor)
        : wholeSummary().ranking(keys, revision, k, likelyFloor, floor);
  }

  /** The number of stored counts. A slot counts once per layer that holds it. */
  public long size() {
    return exact.entries() + (summary == null ? 0 : summary.entries());
  }

  /** The approximate heap size. */
  public long bytes() {
    return OBJECT_BYTES + exact.bytes() + (summary == null ? 0 : summary.bytes());
  }

  /** Whether the next addition must decompress the counts. */
  public boolean isCompressed() {
    return summary == null && exact.isCompressed();
  }

  /** Whether the bucket belongs into {@code BucketPages} once it is closed. */
  public boolean isSmall() {
    return exact.layers().isEmpty()
        && (summary == null ? exact.freezableBytes() : summary.bytes()) <= MAX_SMALL_BYTES
        && size() <= MAX_SMALL_ENTRIES;
  }

  public CountQuality quality() {
    return summary == null ? inherited : summary.quality(inherited);
  }

  /** The error carried over from the counts that these were converted from. */
  public CountQuality inheritedQuality() {
    return inherited;
  }

  /** Widens the inherited error to cover another one. */
  public void inherit(CountQuality other) {
    inherited = inherited.or(other);
  }

  /** Records that a conversion dropped a count if it is negative, which widens the error bound. */
  public void noteUnsignedConversion(long count) {
    if (count < 0) {
      inherit(CountQuality.withMaxError(AbsoluteSum.of(count)));
    }
  }

  /**
   * An immutable copy for another thread to read.
   *
   * @param only the slots that will be read, or null for all. They are copied, because sharing
   *     pages would make the writer copy each page that it adds to.
   * @param reader the copy's access to history files
   */
  public BucketCounts frozen(int @Nullable [] only, History reader) {
    BucketCounts copy = new BucketCounts(interval, exact.frozen(only, reader));
    copy.summary = summary == null ? null : summary.frozen();
    copy.inherited = inherited;
    copy.revision = revision;
    return copy;
  }
}
