package org.tallyring.shardserver.engine.state;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.BucketPages;
import org.tallyring.shardserver.engine.counts.CountQuality;
import org.tallyring.shardserver.engine.counts.PageBuffer;
import org.tallyring.shardserver.engine.counts.Summary;
import org.tallyring.shardserver.engine.deduplication.Varints;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.SketchCell;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.shardserver.history.HistoryException;

/**
 * Serializes the buckets of a metric, or of its counts by label, for {@link BucketPages}. Part of
 * the storage format.
 *
 * <p>A bucket starts with its revision and two flags, and its inherited error if it has one. Its
 * cells follow in any order, each with a key slot and, by label, a combination. A summary by key is
 * a {@link BucketState} instead. The cells depend on the metric's strategy, so a swap must empty
 * the pages first.
 */
final class BucketCodec implements BucketPages.Owner, Strategy.Restore {

  private static final int SUMMARY = 1;
  private static final int INEXACT = 2;
  private static final int FLAG_BITS = 2;

  private final NamespaceCounts namespace;
  private final MetricCounts metric;

  /** Null if the slots of heads are key slots. */
  private final @Nullable LabelSets sets;

  BucketCodec(NamespaceCounts namespace, MetricCounts metric, @Nullable LabelSets sets) {
    this.namespace = namespace;
    this.metric = metric;
    this.sets = sets;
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
      summary.forEachCell(
          (encoded, slot) -> {
            SketchCell cell = encoded.get();
            putSlot(slot, out).put(cell.count()).putDelimited(cell.bytes());
          });
    } else if (metric.keepsValues()) {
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
      if (metric.keepsValues()) {
        bucket
            .exact()
            .values(metric.valueRule())
            .offer(slot, count, bucket.startMillis() + PageBuffer.getSigned(in), Varints.get(in));
      } else {
        bucket.addOne(slot, count);
      }
    }
  }

  private void readSummary(ByteBuffer in, BucketCounts bucket) {
    if (sets != null) {
      Summary cells = Objects.requireNonNull(metric.cellStrategy()).cells(bucket);
      while (in.hasRemaining()) {
        cells.put(getSlot(in), new SketchCell(Varints.get(in), PageBuffer.getDelimited(in)));
      }
      return;
    }
    try {
      BucketState state = BucketState.parseFrom(PageBuffer.getDelimited(in));
      Strategy.of(state).restore(state, bucket, this);
    } catch (InvalidProtocolBufferException e) {
      throw new HistoryException("a page of metric " + metric.name() + " is corrupt", e);
    }
  }

  private PageBuffer putSlot(int slot, PageBuffer out) {
    return sets == null ? out.put(slot) : out.put(sets.keySlot(slot)).put(sets.combination(slot));
  }

  private int getSlot(ByteBuffer in) {
    int keySlot = checkedSlot((int) Varints.get(in));
    return sets == null ? keySlot : sets.add(keySlot, (int) Varints.get(in));
  }

  @Override
  public History history() {
    return namespace.history();
  }

  @Override
  public void resized() {
    namespace.resized();
  }

  @Override
  public Strategy strategy() {
    return metric.strategy();
  }

  @Override
  public int checkedSlot(int slot) {
    return Objects.checkIndex(slot, namespace.keys().size());
  }

  /** The range's overflow bound already covers the counts in pages. */
  @Override
  public void noteCount(long count) {}

  @Override
  public void noteEvicted(int entries) {
    SnapshotChecks.require(entries == 0, "a page has more frequent keys than its capacity");
  }
}
