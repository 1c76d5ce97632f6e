package org.tallyring.shardserver.engine.counts;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.LayerFlush;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** The buckets of one metric that are kept and in which anything was counted, by time. */
public final class MetricBuckets {

  private final RetentionCutoffs edges;
  private BucketWidth width;

  /** The finest buckets hold everything from here on, if retention does not say later. */
  private long finestFromMillis = RetentionCutoffs.NONE;

  private final UncompressedBuckets unsealed;
  private final List<NavigableMap<Long, BucketCounts>> byLevel = new ArrayList<>();

  /**
   * No buckets.
   *
   * @param edges of the namespace
   * @param unsealed of the namespace
   * @param width how long the finest buckets are, in the namespace's calendar
   */
  public MetricBuckets(RetentionCutoffs edges, UncompressedBuckets unsealed, BucketWidth width) {
    this.edges = edges;
    this.width = width;
    this.unsealed = unsealed;
    for (int level = 0; level < WindowLevel.values().length; level++) {
      byLevel.add(new TreeMap<>());
    }
  }

  /** How long the finest buckets are. */
  public BucketWidth width() {
    return width;
  }

  /** From when on the finest buckets hold everything, if retention does not say later. */
  public long finestFromMillis() {
    return finestFromMillis;
  }

  /** Sets what a snapshot says. */
  public void restoreFinestFrom(long restored) {
    finestFromMillis = restored;
  }

  /**
   * The start of the first bucket of a level from which on everything is here.
   *
   * <p>Finest buckets that are longer than a minute straddle the namespace's edge, which is the
   * border of a minute: the one that contains it is kept, since its end lies after it.
   */
  public long edge(WindowLevel level) {
    return edge(level, edges.of(level));
  }

  /** What the edge of a level would be if that of the namespace was this one. */
  public long edge(WindowLevel level, long ofNamespace) {
    if (level != WindowLevel.MINUTE || ofNamespace == RetentionCutoffs.NONE) {
      return level == WindowLevel.MINUTE ? finestFromMillis : ofNamespace;
    }
    return Math.max(finestFromMillis, width.start(level, ofNamespace));
  }

  /** The bucket of a window, or null when nothing was ever counted in it or it was retired. */
  public @Nullable BucketCounts find(WindowLevel level, long startMillis) {
    return of(level).get(startMillis);
  }

  /**
   * The bucket of a window, made if there is none and noted as unsealed, which the caller's
   * addition will make it.
   *
   * @return null if it lies before the level's edge
   */
  public @Nullable BucketCounts forWriting(WindowLevel level, long startMillis) {
    if (startMillis < edge(level)) {
      return null;
    }
    BucketCounts bucket = of(level).get(startMillis);
    if (bucket == null) {
      bucket =
          new BucketCounts(new Interval(level, width, startMillis, width.end(level, startMillis)));
      of(level).put(startMillis, bucket);
      unsealed.addNew(bucket);
    } else if (bucket.isSealed()) {
      unsealed.addAgain(bucket);
    }
    return bucket;
  }

  /** The start of the latest bucket of a level that starts before this time; null if none does. */
  public @Nullable Long startBefore(WindowLevel level, long startMillis) {
    return of(level).lowerKey(startMillis);
  }

  /** The buckets of an interval's own level in it, in the order of time. */
  public Collection<BucketCounts> within(Interval interval) {
    return between(interval.level(), interval.startMillis(), interval.endMillis());
  }

  /**
   * As few buckets as hold together what those of an interval's own level hold: the coarser ones
   * that lie in it as a whole, the finer ones at its edges. A day by the minute takes 23 hours and
   * 60 minutes instead of 1,440 minutes.
   *
   * <p>They hold the same counts because every increment was counted in both, from the edge of the
   * finer level on, before which the interval must not start, and from that of the coarser.
   */
  public List<BucketCounts> covering(Interval interval) {
    List<BucketCounts> found = new ArrayList<>();
    cover(interval.level(), interval.startMillis(), interval.endMillis(), found);
    return found;
  }

  private void cover(WindowLevel level, long start, long end, List<BucketCounts> found) {
    if (level.compareTo(WindowLevel.MONTH) < 0) {
      WindowLevel coarser = WindowLevel.values()[level.ordinal() + 1];
      long earliest = Math.max(start, edge(coarser));
      long innerStart = width.endAtOrAfter(coarser, earliest);
      long innerEnd = width.start(coarser, end);
      if (innerStart < innerEnd) {
        found.addAll(between(level, start, innerStart));
        cover(coarser, innerStart, innerEnd, found);
        found.addAll(between(level, innerEnd, end));
        return;
      }
    }
    found.addAll(between(level, start, end));
  }

  /**
   * Has finest buckets of another length from here on. Those held are folded if the new ones are
   * put together of whole old ones; the first new one that would lack any is dropped. Otherwise
   * they are dropped: the coarser buckets hold the same counts, and answer for the past.
   *
   * @param newWidth the new length
   * @param nextMillis no event time so far lies here or later
   */
  void cut(BucketWidth newWidth, long nextMillis) {
    if (newWidth.millis() == width.millis()) {
      return;
    }
    List<BucketCounts> old = List.copyOf(of(WindowLevel.MINUTE).values());
    boolean foldable = width.divides(newWidth);
    long from = foldable ? edge(WindowLevel.MINUTE) : nextMillis;
    of(WindowLevel.MINUTE).clear();
    width = newWidth.in(width.calendar());
    finestFromMillis =
        from == RetentionCutoffs.NONE ? from : width.endAtOrAfter(WindowLevel.MINUTE, from);
    if (foldable) {
      for (BucketCounts bucket : old) {
        BucketCounts into =
            forWriting(WindowLevel.MINUTE, width.start(WindowLevel.MINUTE, bucket.startMillis()));
        if (into != null) {
          into.fold(bucket);
        }
      }
    }
  }

  /**
   * Drops all buckets, and has finest ones of another length from here on. Those not sealed yet
   * stay known as such until they are due.
   */
  void clear(BucketWidth newWidth) {
    byLevel.forEach(NavigableMap::clear);
    width = newWidth.in(width.calendar());
    finestFromMillis = RetentionCutoffs.NONE;
  }

  /** Drops the buckets before the edges. */
  public void retire() {
    for (WindowLevel level : RetentionCutoffs.LEVELS) {
      of(level).headMap(edge(level)).clear();
    }
  }

  /** What all buckets take, about, and what those take that the newest of each level hold. */
  public StateSize size() {
    long bytes = 0;
    long newest = 0;
    for (WindowLevel level : WindowLevel.values()) {
      long last = 0;
      for (BucketCounts bucket : of(level).values()) {
        last = bucket.bytes();
        bytes += last;
      }
      newest += level == WindowLevel.ALL ? 0 : last;
    }
    return new StateSize(bytes, newest);
  }

  /**
   * The heap that {@link #freeze} would move into layers.
   *
   * @param cutoffs for each level, the latest end of a bucket that may be frozen
   */
  public long freezableBytes(ToLongFunction<WindowLevel> cutoffs) {
    long[] bytes = {0};
    forEachUpTo(cutoffs, bucket -> bytes[0] += bucket.freezableBytes());
    return bytes[0];
  }

  /** Whether {@link #freeze} would move a compressed head, which cannot be changed in place. */
  public boolean hasCompressedHead(ToLongFunction<WindowLevel> cutoffs) {
    boolean[] found = {false};
    forEachUpTo(cutoffs, bucket -> found[0] |= bucket.isSealed() && bucket.freezableBytes() > 0);
    return found[0];
  }

  /**
   * Turns the exact heads of buckets into layers. The caller must drop its cursor.
   *
   * @param sets what the slots stand for; null for the slots of keys
   */
  public void freeze(
      ToLongFunction<WindowLevel> cutoffs, History history, @Nullable LabelSetStore sets) {
    forEachUpTo(cutoffs, bucket -> bucket.freeze(history, sets));
  }

  private void forEachUpTo(ToLongFunction<WindowLevel> cutoffs, Consumer<BucketCounts> action) {
    for (WindowLevel level : WindowLevel.values()) {
      long cutoff = cutoffs.applyAsLong(level);
      for (BucketCounts bucket : of(level).headMap(cutoff).values()) {
        if (bucket.endMillis() <= cutoff) {
          action.accept(bucket);
        }
      }
    }
  }

  /** Replaces layers with what a flush has made of them. */
  public void install(LayerFlush flush) {
    byLevel.forEach(ofLevel -> ofLevel.values().forEach(bucket -> bucket.install(flush)));
  }

  /**
   * Removes the counts of some slots from all heads. The caller must drop its cursor.
   *
   * @param deletions the latest of which layers must hide from now on
   */
  public void remove(BitSet slots, Deletions deletions) {
    int[] listed = slots.stream().toArray();
    for (BucketCounts bucket : sorted()) {
      boolean wasSealed = bucket.isSealed();
      bucket.remove(slots, listed, deletions);
      if (wasSealed && !bucket.isSealed()) {
        unsealed.addAgain(bucket);
      }
    }
  }

  /** Drops all buckets, which takes them out of the namespace's queue too. */
  public void discard() {
    unsealed.remove(Set.copyOf(sorted()));
    byLevel.forEach(NavigableMap::clear);
  }

  /** Where the layers in files are. */
  public Stream<LayerReference> storedLayers() {
    return sorted().stream()
        .flatMap(bucket -> bucket.layers().stream())
        .flatMap(layer -> Stream.ofNullable(layer.reference()));
  }

  /** All buckets, by level and start. */
  public List<BucketCounts> sorted() {
    List<BucketCounts> all = new ArrayList<>();
    byLevel.forEach(ofLevel -> all.addAll(ofLevel.values()));
    return all;
  }

  /** For each level that has buckets and an end, the interval from the first to the last. */
  public List<Interval> extents() {
    return Arrays.stream(WindowLevel.values())
        .filter(level -> level != WindowLevel.ALL && !of(level).isEmpty())
        .map(
            level ->
                new Interval(
                    level,
                    width,
                    of(level).firstKey(),
                    of(level).lastEntry().getValue().endMillis()))
        .toList();
  }

  /**
   * Immutable copies of the buckets that reads within some intervals need. See {@link
   * BucketCounts#frozen}.
   */
  public MetricBuckets frozen(List<Interval> bounds, int @Nullable [] only, History reader) {
    MetricBuckets copy = new MetricBuckets(edges.copy(), new UncompressedBuckets(), width);
    copy.finestFromMillis = finestFromMillis;
    for (Interval bound : bounds) {
      long start = bound.startMillis();
      long end = bound.endMillis();
      int coarsest = Math.max(bound.level().ordinal(), WindowLevel.MONTH.ordinal());
      for (int i = bound.level().ordinal(); i <= coarsest; i++) {
        WindowLevel level = WindowLevel.values()[i];
        if (i < coarsest) {
          // BucketSum may read the whole next coarser bucket, and subtract what lies outside.
          start = width.start(WindowLevel.values()[i + 1], start);
          end = width.endAtOrAfter(WindowLevel.values()[i + 1], end);
        }
        for (BucketCounts bucket : between(level, start, end)) {
          copy.of(level)
              .computeIfAbsent(bucket.startMillis(), absent -> bucket.frozen(only, reader));
        }
      }
    }
    return copy;
  }

  /** The buckets of a level that start in {@code [start, end)}, in the order of time. */
  Collection<BucketCounts> between(WindowLevel level, long start, long end) {
    return of(level).subMap(start, end).values();
  }

  private NavigableMap<Long, BucketCounts> of(WindowLevel level) {
    return byLevel.get(level.ordinal());
  }
}
