package org.tallyring.shardserver.engine.state;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.shardserver.engine.bucket.BucketPages;
import org.tallyring.shardserver.engine.bucket.PageBuffer;
import org.tallyring.shardserver.engine.bucket.PageCodec;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.counts.Summary;
import org.tallyring.shardserver.engine.deduplication.Varints;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.shardserver.engine.label.SnapshotChecks;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.SketchCell;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.strategy.CellStrategy;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.shardserver.engine.strategy.ValueStrategy;
import org.tallyring.shardserver.history.HistoryException;

/**
 * Serializes the buckets of a metric, or of its counts by label, for {@link BucketPages}. Part of
 * the storage format.
 *
 * <p>A bucket starts with its revision and two flags, and its inherited error if it has one. Its
 * cells follow in any order, each with a key slot and, by label, a combination. A summary by key is
 * a {@link BucketState} instead. Values and sketches by label depend on the metric's strategy, and
 * no swap retains them.
 */
final class BucketCodec implements PageCodec, Strategy.Restore {

  private static final int SUMMARY = 1;
  private static final int INEXACT = 2;
  private static final int FLAG_BITS = 2;

  /** Connects a metric with its pages. The sets are null if its slots are key slots. */
  record Owner(NamespaceCounts namespace, MetricCounts metric, @Nullable LabelSets sets)
      implements BucketPages.Owner {
    @Override
    public PageCodec codec() {
      return new BucketCodec(this, null);
    }

    @Override
    public PageCodec detachedCodec() {
      return new BucketCodec(this, sets == null ? null : new LabelSetStore());
    }

    @Override
    public History history() {
      return namespace.history();
    }

    @Override
    public void resized() {
      namespace.resized();
    }
  }

  private final String name;
  private final Strategy strategy;
  private final int keyCount;
  private final @Nullable LabelSets sets;

  /** If present, it replaces {@link #sets}, and holds those of one bucket at a time. */
  private final @Nullable LabelSetStore ownSets;

  private int ownSetCount;

  private BucketCodec(Owner owner, @Nullable LabelSetStore ownSets) {
    this.name = owner.metric.name();
    this.strategy = owner.metric.strategy();
    this.keyCount = owner.namespace.keys().size();
    this.sets = owner.sets;
    this.ownSets = ownSets;
  }

  @Override
  public void write(BucketCounts bucket, PageBuffer out) {
    Summary summary = bucket.summary();
    CountQuality inherited = bucket.inheritedQuality();
    boolean exact = inherited.maxError() == 0 && inherited.standardError() == 0;
    out.put(
        (bucket.revision() << FLAG_BITS) | (summary == null ? 0 : SUMMARY) | (exact ? 0 : INEXACT));
    if (!exact) {
      out.put(inherited.maxError()).put(Double.doubleToLongBits(inherited.standardError()));
    }
    if (summary != null && sets == null) {
      BucketState.Builder state = BucketState.newBuilder();
      summary
          .compactCodec()
          .write(
              bucket.frozenHead(null).cursor(),
              state,
              Integer.MAX_VALUE,
              () -> out.putDelimited(state.build().toByteString()));
    } else if (summary != null) {
      summary.forEachCell((encoded, slot) -> {
        SketchCell cell = encoded.get();
        putSlot(slot, out).put(cell.count()).putDelimited(cell.bytes());
      });
    } else if (strategy instanceof ValueStrategy) {
      bucket
          .exact()
          .visitHeadValues(
              null,
              (slot, value, time, order) ->
                  putSlot(slot, out)
                      .putSigned(value)
                      .putSigned(time - bucket.startMillis())
                      .put(order));
    } else {
      bucket.counts().forEach(Long.MIN_VALUE, (slot, count) -> putSlot(slot, out).putSigned(count));
    }
  }

  @Override
  public void read(ByteBuffer in, BucketCounts bucket) {
    ownSetCount = 0;
    long header = Varints.get(in);
    bucket.restoreRevision(header >>> FLAG_BITS);
    if ((header & INEXACT) != 0) {
      bucket.inherit(
          new CountQuality(
              Varints.get(in),
              Double.longBitsToDouble(Varints.get(in)),
              CountQuality.NOTHING_MISSING));
    }
    if ((header & SUMMARY) != 0) {
      readSummary(in, bucket);
    }
    while (in.hasRemaining()) {
      int slot = getSlot(in);
      long count = PageBuffer.getSigned(in);
      if (strategy instanceof ValueStrategy values) {
        bucket
            .exact()
            .values(values.rule())
            .offer(slot, count, bucket.startMillis() + PageBuffer.getSigned(in), Varints.get(in));
      } else {
        bucket.addOne(slot, count);
      }
    }
  }

  private void readSummary(ByteBuffer in, BucketCounts bucket) {
    if (sets != null) {
      Summary cells = ((CellStrategy) strategy).cells(bucket);
      while (in.hasRemaining()) {
        cells.put(getSlot(in), new SketchCell(Varints.get(in), PageBuffer.getDelimited(in)));
      }
      return;
    }
    try {
      BucketState state = BucketState.parseFrom(PageBuffer.getDelimited(in));
      Strategy.of(state).restore(state, bucket, this);
    } catch (InvalidProtocolBufferException e) {
      throw new HistoryException("a page of metric " + name + " is corrupt", e);
    }
  }

  private PageBuffer putSlot(int slot, PageBuffer out) {
    if (ownSets != null) {
      return out.put(ownSets.keySlot(slot)).put(ownSets.combination(slot));
    }
    return sets == null ? out.put(slot) : out.put(sets.keySlot(slot)).put(sets.combination(slot));
  }

  private int getSlot(ByteBuffer in) {
    int keySlot = checkedSlot((int) Varints.get(in));
    if (ownSets != null) {
      ownSets.append(ownSetCount, keySlot, (int) Varints.get(in), KeyTable.NO_SLOT);
      return ownSetCount++;
    }
    return sets == null ? keySlot : sets.add(keySlot, (int) Varints.get(in));
  }

  @Override
  public @Nullable LabelSetStore sets() {
    return ownSets;
  }

  @Override
  public BitSet setsOf(BitSet keySlots) {
    BitSet found = new BitSet();
    for (int set = 0; ownSets != null && set < ownSetCount; set++) {
      found.set(set, keySlots.get(ownSets.keySlot(set)));
    }
    return found;
  }

  @Override
  public Strategy strategy() {
    return strategy;
  }

  @Override
  public int checkedSlot(int slot) {
    return Objects.checkIndex(slot, keyCount);
  }

  /** The range's overflow bound already covers the counts in pages. */
  @Override
  public void noteCount(long count) {}

  @Override
  public void noteEvicted(int entries) {
    SnapshotChecks.require(entries == 0, "a page has more frequent keys than its capacity");
  }
}
