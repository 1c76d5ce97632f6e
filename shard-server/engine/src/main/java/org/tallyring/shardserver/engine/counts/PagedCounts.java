package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.heap.RankingHeap;
import org.tallyring.shardserver.engine.heap.TopKCandidates;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.slot.CountSum;

/*
 * An increment adds to five buckets. With more keys than the CPU caches hold, nearly every addition
 * is a cache miss, so throughput depends on the number of cache lines touched and on whether the
 * misses overlap.
 *
 * Counts therefore take 4 bytes where they fit, which halves cache lines and memory. A page widens
 * to 8 bytes when a count overflows, and a page with few counts is a small hash table. A bucket's
 * size thus follows its own counts, not the number of keys in the namespace.
 *
 * The directory `writable` holds the arrays that may be written in place. The loop in `addInPlace`
 * reads nothing else and its iterations are independent, so the CPU overlaps them. All other pages
 * take the slow path.
 *
 * Growing adds pages and copies no counts. Freezing shares the pages with the view and clears the
 * directory, so the next addition to a page copies its 4 KiB. Neither stalls the writer for longer
 * than a few page copies, whatever the bucket's size.
 */

/** Exact counts of many slots, in copy-on-write pages of {@value CountPage#SLOTS}. */
final class PagedCounts implements ExactCounts {

  /** A floor that no 32-bit count reaches. */
  private static final long UNREACHABLE_FLOOR = Long.MAX_VALUE / 2;

  /** Above this capacity, a hash table is no smaller than a dense page. */
  private static final int MAX_SPARSE_CAPACITY = 256;

  /** By page index, the arrays of unshared {@link IntPage}s. */
  private int[] @Nullable [] writable = new int[4][];

  private @Nullable CountPage[] pages = new @Nullable CountPage[4];

  /** Null until the first ranking. */
  private @Nullable TopKCandidates candidates;

  /** The maximum size of the pages up to {@code highestSlot}, if all counts fit in 32 bits. */
  static long bytesFor(int highestSlot) {
    return ((long) (highestSlot >>> CountPage.BITS) + 1) * IntPage.BYTES;
  }

  @Override
  public int add(int[] slots, long[] deltas, int from, int to) {
    int next = from;
    while (next < to) {
      next = addInPlace(slots, deltas, next, to);
      if (next < to) {
        add(slots[next], deltas[next]);
        next++;
      }
    }
    return to;
  }

  /**
   * The fast path: adds to pages that can be written in place.
   *
   * @return {@code to}, or the first row that needs the slow path
   */
  private int addInPlace(int[] slots, long[] deltas, int from, int to) {
    int[] @Nullable [] directory = writable;
    TopKCandidates tracked = candidates;
    long floor = tracked == null ? UNREACHABLE_FLOOR : tracked.floor();
    for (int i = from; i < to; i++) {
      int slot = slots[i];
      int index = slot >>> CountPage.BITS;
      int[] page = index < directory.length ? directory[index] : null;
      if (page == null) {
        return i;
      }
      int offset = slot & CountPage.MASK;
      long before = page[offset];
      long after = before + deltas[i];
      if (after != (int) after) {
        return i;
      }
      page[offset] = (int) after;
      // Tests before <= floor <= after in one rarely taken branch. An unpredictable branch would
      // stall the pipeline until the count has been loaded.
      if (((floor - before) | (after - floor)) >= 0 && tracked != null) {
        tracked.promote(slot, this);
        floor = tracked.floor();
      }
    }
    return to;
  }

  /** The slow path: adds to one slot in any kind of page. */
  void add(int slot, long delta) {
    long before = get(slot);
    put(slot, delta);
    updateCandidates(slot, before, delta);
  }

  /** Reports a changed count to the top-k candidates, if there are any. */
  void updateCandidates(int slot, long before, long delta) {
    if (candidates != null
        && before <= candidates.floor()
        && before + delta >= candidates.floor()) {
      candidates.promote(slot, this);
    }
  }

  @Nullable TopKCandidates candidates() {
    return candidates;
  }

  /**
   * Reports deleted keys, whose counts must be 0. Ties at the candidates' floor are decided by one
   * key, so only its deletion forces a rescan.
   */
  void keysDeleted(BitSet slots) {
    if (candidates != null && candidates.isFloorAmong(slots)) {
      candidates = null;
    }
    CountPage.forEachIndex(slots, this::freeIfZero);
  }

  private void freeIfZero(int index) {
    CountPage page = page(index);
    // OpenWindows may still write to a column, and frees it itself.
    if (page != null && !(page instanceof ColumnPage) && page.isZero()) {
      pages[index] = null;
      writable[index] = null;
    }
  }

  /** A page; null only if none of its slots has a count. */
  @Nullable CountPage page(int index) {
    return index < pages.length ? pages[index] : null;
  }

  /** Replaces a page with one that has the same counts and that {@link OpenWindows} may write. */
  void setPage(int index, CountPage page) {
    ensureCapacity(index);
    pages[index] = page;
    writable[index] = null;
  }

  /**
   * Adds to a slot without updating the candidates. An int page is writable in place afterwards.
   */
  void put(int slot, long delta) {
    int index = slot >>> CountPage.BITS;
    ensureCapacity(index);
    CountPage page = pages[index];
    if (page == null) {
      page = new SparseCounts(SparseCounts.MIN_CAPACITY);
    }
    CountPage after = page.added(slot & CountPage.MASK, delta);
    if (after instanceof SparseCounts sparse && sparse.capacity() > MAX_SPARSE_CAPACITY) {
      LongPage wide = LongPage.of(sparse);
      IntPage narrow = wide.narrowed();
      after = narrow == null ? wide : narrow;
    }
    pages[index] = after;
    writable[index] = after instanceof IntPage ints && !ints.isShared() ? ints.counts() : null;
  }

  private void ensureCapacity(int index) {
    if (index >= pages.length) {
      int length = Math.max(index + 1, pages.length + pages.length / 2);
      pages = Arrays.copyOf(pages, length);
      writable = Arrays.copyOf(writable, length);
    }
  }

  @Override
  public long get(int slot) {
    int index = slot >>> CountPage.BITS;
    CountPage page = index < pages.length ? pages[index] : null;
    return page == null ? 0 : page.get(slot & CountPage.MASK);
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    int lower = 0;
    for (int index = 0; index < pages.length; index++) {
      CountPage page = pages[index];
      if (page != null) {
        lower += page.forEach(index << CountPage.BITS, lowest, consumer);
      }
    }
    return lower;
  }

  @Override
  public void forEachRising(Consumer consumer) {
    for (int index = 0; index < pages.length; index++) {
      forEachRising(index, consumer);
    }
  }

  /** An exclusive upper bound of the page indexes. */
  int pages() {
    return pages.length;
  }

  /** Visits the counts of one page in ascending slot order. */
  void forEachRising(int index, Consumer consumer) {
    CountPage page = pages[index];
    if (page != null) {
      page.forEachRising(index << CountPage.BITS, consumer);
    }
  }

  @Override
  public void addTo(CountSum sum, int sign) {
    for (int index = 0; index < pages.length; index++) {
      CountPage page = pages[index];
      if (page != null) {
        page.addTo(sum, index << CountPage.BITS, sign);
      }
    }
  }

  /**
   * The top {@code k}. The first call scans all counts. Later calls usually read only the {@link
   * TopKCandidates}, a few thousand at most.
   *
   * @param floor lower counts are omitted
   * @param revision the revision that the ranking reports
   */
  Ranking best(KeyTable keys, int k, long floor, long revision) {
    TopKCandidates tracked = candidates;
    Ranking ranking = tracked == null ? null : tracked.best(this, k, floor, revision);
    if (ranking != null) {
      return ranking;
    }
    tracked = TopKCandidates.of(keys, this, k, floor);
    candidates = tracked;
    ranking = tracked == null ? null : tracked.best(this, k, floor, revision);
    return ranking == null
        ? RankingHeap.rank(keys, this, revision, k, RankingHeap.NO_FLOOR, floor)
        : ranking;
  }

  @Override
  public PagedCounts frozen() {
    PagedCounts frozen = new PagedCounts();
    for (CountPage page : pages) {
      if (page != null) {
        page.share();
      }
    }
    frozen.pages = pages.clone();
    frozen.writable = new int[pages.length][];
    Arrays.fill(writable, null);
    return frozen;
  }

  @Override
  public long bytes() {
    long bytes = 2L * pages.length * Integer.BYTES;
    for (CountPage page : pages) {
      bytes += page == null ? 0 : page.bytes();
    }
    return bytes;
  }
}
