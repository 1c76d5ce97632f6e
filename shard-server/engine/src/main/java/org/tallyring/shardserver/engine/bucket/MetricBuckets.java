package org.tallyring.shardserver.engine.bucket;

import java.nio.BufferUnderflowException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.bucket.RunningTotals.Scope;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.counts.UncompressedBuckets;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.history.BlobTable;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * The retained, non-empty buckets of one metric, by level and start time. Some may be in {@link
 * BucketPages}. A method that returns buckets takes them out first, which can read a blob.
 */
public final class MetricBuckets {

  /** Work on many buckets pages them after this many, while they are still cheap to collect. */
  public static final int BUCKETS_PER_PAGING = 256;

  /** Up to this many buckets, a walk is cheap and running totals are not worth their heap. */
  private static final int MAX_WALKED = 32;

  private final RetentionCutoffs retention;
  private BucketWidth width;

  /** Base-resolution buckets are complete from this time on, subject to retention. */
  private long finestFromMillis = RetentionCutoffs.NONE;

  private final UncompressedBuckets uncompressed;
  final List<NavigableMap<Long, BucketCounts>> byLevel = new ArrayList<>();
  private BucketPages.@Nullable Owner owner;
  @Nullable BucketPages pages;

  /** Null until a measurement needs them. A change to all buckets drops them. */
  @Nullable RunningTotals running;

  /**
   * The cutoffs and the compression queue are shared by the namespace.
   *
   * @param width the base resolution, in the namespace's calendar
   */
  public MetricBuckets(
      RetentionCutoffs retention, UncompressedBuckets uncompressed, BucketWidth width) {
    this.retention = retention;
    this.width = width;
    this.uncompressed = uncompressed;
    for (int level = 0; level < WindowLevel.values().length; level++) {
      byLevel.add(new TreeMap<>());
    }
  }

  /** The base resolution. */
  public BucketWidth width() {
    return width;
  }

  /** The time from which base-resolution buckets are complete, subject to retention. */
  public long finestFromMillis() {
    return finestFromMillis;
  }

  public void restoreFinestFrom(long restored) {
    finestFromMillis = restored;
  }

  /**
   * A level's retention cutoff: the start of the first bucket from which its counts are complete.
   *
   * <p>The namespace's cutoff is a minute boundary, which a wider base-resolution bucket can
   * straddle. That bucket is retained, because it ends after the cutoff.
   */
  public long edge(WindowLevel level) {
    return edge(level, retention.of(level));
  }

  /** The cutoff that a level would have under a given namespace cutoff. */
  public long edge(WindowLevel level, long namespaceCutoff) {
    if (level != WindowLevel.MINUTE || namespaceCutoff == RetentionCutoffs.NONE) {
      return level == WindowLevel.MINUTE ? finestFromMillis : namespaceCutoff;
    }
    return Math.max(finestFromMillis, width.start(level, namespaceCutoff));
  }

  /** A bucket, or null if it has expired or was never written. */
  public @Nullable BucketCounts find(WindowLevel level, long startMillis) {
    pageIn(level, startMillis, startMillis + 1);
    BucketCounts bucket = of(level).get(startMillis);
    if (bucket != null) {
      // The caller may change it.
      bucket.beforeChange();
    }
    return bucket;
  }

  /** As {@link #find}, but returns a temporary copy of a bucket that is in a page. */
  public @Nullable BucketCounts peek(Interval bucket) {
    BucketCounts onHeap = of(bucket.level()).get(bucket.startMillis());
    return onHeap != null || pages == null ? onHeap : pages.peek(bucket);
  }

  /**
   * Returns a bucket, creating it if absent. A new or compressed bucket is queued for compression,
   * because the caller is about to write to it.
   *
   * @return null if the bucket starts before the level's cutoff
   */
  public @Nullable BucketCounts forWriting(WindowLevel level, long startMillis) {
    if (startMillis < edge(level)) {
      return null;
    }
    BucketCounts bucket = find(level, startMillis);
    if (bucket == null) {
      bucket =
          new BucketCounts(new Interval(level, width, startMillis, width.end(level, startMillis)));
      put(bucket);
      uncompressed.addNew(bucket);
    } else if (bucket.isCompressed()) {
      uncompressed.requeue(bucket);
    }
    return bucket;
  }

  private void put(BucketCounts bucket) {
    of(bucket.level()).put(bucket.startMillis(), bucket);
    if (running != null) {
      running.add(bucket);
    }
  }

  /** Adds a bucket that has left its page. */
  void putBack(BucketCounts bucket) {
    put(bucket);
    uncompressed.requeue(bucket);
  }

  /** Must precede {@link #pageOut} and {@link #restorePages}. */
  public void setPageOwner(BucketPages.Owner pageOwner) {
    owner = pageOwner;
  }

  /** Null if all buckets are on the heap. */
  public @Nullable BucketPages pages() {
    return pages == null || pages.isEmpty() ? null : pages;
  }

  private BucketPages pagesForWriting() {
    if (pages == null) {
      pages = new BucketPages(this, Objects.requireNonNull(owner));
    }
    return pages;
  }

  /**
   * Restores a result of {@link BucketPages#serialize}.
   *
   * @throws IllegalArgumentException if it is corrupt
   */
  public void restorePages(byte[] serialized, BlobTable blobs) {
    try {
      pagesForWriting().restore(serialized, blobs);
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("the snapshot's pages are truncated", e);
    }
  }

  /** Moves small closed buckets into pages. If it returns true, the caller must drop its cursor. */
  public boolean pageOut(ToLongFunction<WindowLevel> cutoffs) {
    boolean any = false;
    for (WindowLevel level : WindowLevel.values()) {
      long cutoff = cutoffs.applyAsLong(level);
      if (hasPageRoom()
          && !of(level).isEmpty()
          && of(level).firstEntry().getValue().endMillis() <= cutoff) {
        any |= pagesForWriting().pageOut(level, cutoff);
      }
    }
    return any;
  }

  /** The view through which a flush moves these buckets off the heap. */
  public BucketFlushing flushing() {
    return new BucketFlushing(this);
  }

  boolean hasPageRoom() {
    return pages == null || !pages.isFull();
  }

  /** Moves the buckets that {@link #frozen} needs to the heap. */
  public void pageIn(List<Interval> bounds) {
    if (pages != null) {
      forEachNeeded(bounds, bucket -> {});
    }
  }

  private void pageIn(WindowLevel level, long start, long end) {
    if (pages != null) {
      pages.pageIn(level, start, end);
    }
  }

  /** Drops the buckets that end by a time. The caller must drop its cursor. */
  public void dropUntil(long endMillis) {
    for (WindowLevel level : EnumSet.range(WindowLevel.MINUTE, WindowLevel.MONTH)) {
      long start = width.start(level, endMillis);
      if (pages != null) {
        pages.split(level, start);
      }
      dropBefore(level, start);
    }
  }

  private void dropBefore(WindowLevel level, long startMillis) {
    if (running != null) {
      of(level).headMap(startMillis).values().forEach(running::remove);
    }
    of(level).headMap(startMillis).clear();
    if (pages != null) {
      pages.dropBefore(level, startMillis);
    }
  }

  /** The start of the latest bucket of a level that starts before this time; null if none does. */
  public @Nullable Long startBefore(WindowLevel level, long startMillis) {
    Long onHeap = of(level).lowerKey(startMillis);
    long paged = pages == null ? Long.MIN_VALUE : pages.startBefore(level, startMillis);
    if (paged == Long.MIN_VALUE || paged < edge(level)) {
      return onHeap;
    }
    return onHeap == null ? paged : Math.max(onHeap, paged);
  }

  /** The buckets of an interval at its own level, in time order. */
  public Collection<BucketCounts> within(Interval interval) {
    return between(interval.level(), interval.startMillis(), interval.endMillis());
  }

  /**
   * The fewest buckets that cover an interval: coarser ones that lie wholly inside it, and finer
   * ones at its ends. A day by the minute takes 23 hours and 60 minutes instead of 1,440 minutes.
   *
   * <p>This is valid because every increment is counted at each level from that level's cutoff on.
   * The interval must not start before the cutoff of its own level.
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
   * Changes the base resolution. If the old width divides the new one, existing buckets are merged,
   * except into a first new bucket that would be incomplete. Otherwise they are dropped, and only
   * the coarser levels serve the past.
   *
   * @param nextMillis a time after every event time so far
   */
  public void changeWidth(BucketWidth newWidth, long nextMillis) {
    if (newWidth.millis() == width.millis()) {
      return;
    }
    BucketList old =
        new BucketList(
            List.copyOf(of(WindowLevel.MINUTE).values()),
            fetched().pages().stream().filter(page -> page.level == WindowLevel.MINUTE).toList());
    boolean foldable = width.divides(newWidth);
    long from = foldable ? edge(WindowLevel.MINUTE) : nextMillis;
    dropBefore(WindowLevel.MINUTE, Long.MAX_VALUE);
    width = newWidth.in(width.calendar());
    finestFromMillis =
        from == RetentionCutoffs.NONE ? from : width.endAtOrAfter(WindowLevel.MINUTE, from);
    if (foldable) {
      fill(old, this, (bucket, into) -> into.fold(bucket));
    }
  }

  /** Passes each bucket of another metric, with the one here that it belongs into. */
  public void fillFrom(MetricBuckets source, BiConsumer<BucketCounts, BucketCounts> add) {
    fill(source.fetched(), source, add);
  }

  /** Buckets that come from pages return to pages, even beyond their size limit. */
  private void fill(
      BucketList list, MetricBuckets source, BiConsumer<BucketCounts, BucketCounts> add) {
    Consumer<BucketCounts> addOne =
        bucket -> {
          BucketCounts into =
              forWriting(bucket.level(), width.start(bucket.level(), bucket.startMillis()));
          if (into != null) {
            add.accept(bucket, into);
          }
        };
    int[] added = {0};
    Consumer<BucketCounts> pageIfDue =
        bucket -> {
          if (++added[0] % BUCKETS_PER_PAGING == 0) {
            pagesForWriting().pageOut(bucket.level(), bucket.endMillis());
            uncompressed.removeCompressed();
          }
        };
    list.forEach(
        addOne,
        page ->
            page.forEach(Objects.requireNonNull(source.owner).codec(), addOne.andThen(pageIfDue)));
  }

  /**
   * Drops all buckets and sets the base resolution. Uncompressed buckets stay in the compression
   * queue until they are due.
   */
  public void clear(BucketWidth newWidth) {
    pages = null;
    running = null;
    byLevel.forEach(NavigableMap::clear);
    width = newWidth.in(width.calendar());
    finestFromMillis = RetentionCutoffs.NONE;
  }

  /**
   * Prepares for {@link RetentionCutoffs#rewind}, and returns whether buckets after a time had
   * expired.
   */
  public boolean rewind(long timeMillis) {
    boolean expired = false;
    for (WindowLevel level : RetentionCutoffs.LEVELS) {
      if (edge(level) > timeMillis) {
        expired = true;
        // A page can still have expired buckets, which this drops.
        pageIn(level, Long.MIN_VALUE, edge(level));
      }
    }
    // A bucket that is wider than a minute would straddle the new cutoff. Only this level's cutoff
    // counts: those of hours and days stay ahead after a repair, while newer buckets fill.
    if (finestFromMillis > timeMillis
        || (edge(WindowLevel.MINUTE) > timeMillis
            && width.millis() > BucketWidth.MINUTE.millis())) {
      finestFromMillis = width.endAtOrAfter(WindowLevel.MINUTE, timeMillis + 1);
    }
    return expired;
  }

  /** Drops the buckets before the retention cutoffs. */
  public void retire() {
    for (WindowLevel level : RetentionCutoffs.LEVELS) {
      dropBefore(level, edge(level));
    }
  }

  /** The approximate heap size of all buckets, and of the newest bucket of each level. */
  public StateSize size() {
    long newest = 0;
    for (WindowLevel level : EnumSet.range(WindowLevel.MINUTE, WindowLevel.MONTH)) {
      newest += of(level).isEmpty() ? 0 : of(level).lastEntry().getValue().bytes();
    }
    return new StateSize(totals().heapBytes() + (pages == null ? 0 : pages.heapBytes()), newest);
  }

  /** The sizes of all buckets outside pages. */
  public BucketTotals totals() {
    return totals(Scope.ALL, level -> Long.MAX_VALUE);
  }

  BucketTotals totals(Scope scope, ToLongFunction<WindowLevel> cutoffs) {
    History history = Objects.requireNonNull(owner).history();
    if (running == null && byLevel.stream().mapToInt(NavigableMap::size).sum() <= MAX_WALKED) {
      BucketTotals totals = BucketTotals.NONE;
      for (BucketCounts bucket : endingBy(cutoffs)) {
        totals = totals.plus(bucket, 1, history);
      }
      return totals;
    }
    if (running == null || running.format != history.format()) {
      running = new RunningTotals(this, history);
    }
    return running.upTo(scope, cutoffs);
  }

  /** The buckets outside pages that end by the cutoff of their level. */
  List<BucketCounts> endingBy(ToLongFunction<WindowLevel> cutoffs) {
    List<BucketCounts> found = new ArrayList<>();
    for (WindowLevel level : WindowLevel.values()) {
      found.addAll(of(level).headMap(boundOf(level, cutoffs.applyAsLong(level))).values());
    }
    return found;
  }

  /** The time before which exactly those buckets start that end by a cutoff. */
  long boundOf(WindowLevel level, long cutoff) {
    return cutoff == Long.MIN_VALUE || cutoff == Long.MAX_VALUE
        ? cutoff
        : width.start(level, cutoff);
  }

  /**
   * Removes the counts of some slots from all heads. The caller must drop its cursor.
   *
   * @param keySlots the same slots, or the keys whose label sets they are
   * @param deletions ends with the deletion that layers must hide from now on
   */
  public void remove(BitSet slots, BitSet keySlots, Deletions deletions) {
    int[] listed = slots.stream().toArray();
    PageCodec codec = detachedCodec();
    Consumer<BucketCounts> bySlot = bucket -> bucket.remove(slots, listed, deletions);
    Consumer<BucketCounts> bySet =
        bucket -> {
          BitSet sets = codec.setsOf(keySlots);
          bucket.remove(sets, sets.stream().toArray(), deletions);
        };
    update(bySlot, codec, codec.sets() == null ? bySlot : bySet);
  }

  /** Changes all buckets, by level and start. The change must add no layer. */
  public void update(Consumer<BucketCounts> change) {
    update(change, detachedCodec(), change);
  }

  private void update(
      Consumer<BucketCounts> onHeap, PageCodec codec, Consumer<BucketCounts> paged) {
    running = null;
    fetched()
        .forEach(
            bucket -> {
              boolean wasCompressed = bucket.isCompressed();
              onHeap.accept(bucket);
              if (wasCompressed && !bucket.isCompressed()) {
                uncompressed.requeue(bucket);
              }
            },
            page -> pagesForWriting().rewrite(page, codec, paged));
  }

  /** Reads all buckets, by level and start. The visitor must not retain them. */
  public void forEach(Consumer<BucketCounts> visitor) {
    fetched().forEach(visitor, page -> page.forEach(detachedCodec(), visitor));
  }

  /** See {@link BucketPages.Owner#detachedCodec}. */
  public PageCodec detachedCodec() {
    return Objects.requireNonNull(owner).detachedCodec();
  }

  /** All buckets. Reads nothing. */
  public BucketList list() {
    return new BucketList(unpaged(), pages == null ? List.of() : pages.frozen());
  }

  private BucketList fetched() {
    if (pages != null && pages.archive() != null) {
      pages.fetchArchive();
    }
    return list();
  }

  /** Drops all buckets, and removes them from the compression queue. */
  public void discard() {
    pages = null;
    running = null;
    uncompressed.remove(Set.copyOf(unpaged()));
    byLevel.forEach(NavigableMap::clear);
  }

  /** The buckets outside pages, by level and start. */
  public List<BucketCounts> unpaged() {
    return endingBy(level -> Long.MAX_VALUE);
  }

  /** The interval from the first to the last bucket of each non-empty level, except all-time. */
  public List<Interval> extents() {
    List<Interval> extents = new ArrayList<>();
    for (WindowLevel level : EnumSet.complementOf(EnumSet.of(WindowLevel.ALL))) {
      LongSummaryStatistics starts = new LongSummaryStatistics();
      if (!of(level).isEmpty()) {
        starts.accept(of(level).firstKey());
        starts.accept(of(level).lastKey());
      }
      if (pages != null) {
        pages.visitOuterStarts(level, starts);
      }
      if (starts.getCount() > 0) {
        extents.add(new Interval(level, width, starts.getMin(), width.end(level, starts.getMax())));
      }
    }
    return extents;
  }

  /**
   * Immutable copies of the buckets that reads within some intervals need. See {@link
   * BucketCounts#frozen}.
   */
  public MetricBuckets frozen(List<Interval> bounds, int @Nullable [] only, History reader) {
    MetricBuckets copy = new MetricBuckets(retention.copy(), new UncompressedBuckets(), width);
    copy.finestFromMillis = finestFromMillis;
    forEachNeeded(
        bounds,
        bucket ->
            copy.of(bucket.level())
                .computeIfAbsent(bucket.startMillis(), absent -> bucket.frozen(only, reader)));
    return copy;
  }

  private void forEachNeeded(List<Interval> bounds, Consumer<BucketCounts> action) {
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
        between(level, start, end).forEach(action);
      }
    }
  }

  /** The buckets of a level that start in {@code [start, end)}, in time order. */
  public Collection<BucketCounts> between(WindowLevel level, long start, long end) {
    pageIn(level, start, end);
    return of(level).subMap(start, end).values();
  }

  /** The buckets of a level that are on the heap. */
  NavigableMap<Long, BucketCounts> of(WindowLevel level) {
    return byLevel.get(level.ordinal());
  }
}
