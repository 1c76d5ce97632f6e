package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.heap.TopKCandidates;

/*
 * Nearly every increment adds to the current minute, hour, day and month and to the all-time
 * bucket. With separate pages that is five cache misses, which cost more than the rest of the
 * increment. So the current buckets interleave their counts: five ints per slot, 20 bytes, usually
 * in one cache line.
 *
 * The layout is transparent: a bucket's page may be a column of an OpenPage, and reading, ranking,
 * freezing and compression all go through CountPage. Rollover is lazy, so it never stalls the
 * writer. A new minute takes over the column page by page as it is written, and the old minute gets
 * a standalone copy.
 *
 * A page is first interleaved when the base-resolution page has become dense, because five sparse
 * columns would waste memory, and only if all its counts fit in 32 bits. After that, the next
 * minute takes over the column at about 12 counts. Until then, and for late increments, each bucket
 * is updated separately.
 */

/** Adds increments to the current buckets of all levels in one pass. */
public final class OpenWindows implements RowBlock.Sink {

  private static final int COLUMNS = OpenPage.COLUMNS;

  /** The floor of a bucket without top-k candidates. No 32-bit count reaches it. */
  private static final long UNREACHABLE_FLOOR = Long.MAX_VALUE / 2;

  /** The capacity at which a sparse page takes over its column: about 12 counts. */
  private static final int ROLLOVER_CAPACITY = 32;

  private static final int MAX_COMPACTED_PER_BATCH = 64;
  private static final long COMPACT_EVERY_MILLIS = 60_000;

  private final PagedCounts[] current = new PagedCounts[COLUMNS];
  private final long[] starts = new long[COLUMNS];
  private boolean bound;
  private long finestEndMillis;

  // The next page that compaction visits, and the watermark from which its round is due.
  private int nextToCompact;
  private long compactFromMillis = Long.MIN_VALUE;

  /** Keeps the JIT compiler from eliminating the prefetching reads. */
  @SuppressWarnings("UnusedVariable")
  private int prefetchSink;

  /** By page index, the data of unshared pages whose columns all belong to the current buckets. */
  private int[] @Nullable [] writable = new int[4][];

  private @Nullable OpenPage[] pages = new @Nullable OpenPage[4];

  /**
   * Sets the current buckets.
   *
   * @param buckets one per level
   * @return false if a bucket is missing, is not paged, or is older than the current one
   */
  public boolean bind(@Nullable BucketCounts[] buckets) {
    boolean same = bound;
    for (int i = 0; i < COLUMNS; i++) {
      BucketCounts bucket = buckets[i];
      PagedCounts counts = bucket == null ? null : bucket.exact().pagesForWriting();
      if (bucket == null || counts == null || (bound && bucket.startMillis() < starts[i])) {
        return false;
      }
      same &= counts == current[i];
    }
    if (!same) {
      for (int i = 0; i < COLUMNS; i++) {
        BucketCounts bucket = buckets[i];
        if (bucket != null) {
          current[i] = Objects.requireNonNull(bucket.exact().pagesForWriting());
          starts[i] = bucket.startMillis();
        }
      }
      bound = true;
      finestEndMillis = Objects.requireNonNull(buckets[0]).endMillis();
      Arrays.fill(writable, null);
    }
    return true;
  }

  /**
   * Splits some cold pages into their columns. The all-time column would otherwise retain those of
   * buckets that have long been compressed or flushed.
   */
  public void compact(long watermarkMillis) {
    if (!bound || watermarkMillis < compactFromMillis) {
      return;
    }
    long coldMillis = watermarkMillis - UncompressedBuckets.SEAL_AFTER_MILLIS;
    for (int left = MAX_COMPACTED_PER_BATCH; nextToCompact < pages.length; nextToCompact++) {
      OpenPage page = pages[nextToCompact];
      if (page != null && page.finestEndMillis <= coldMillis) {
        if (left-- == 0) {
          return;
        }
        split(nextToCompact, page);
      }
    }
    nextToCompact = 0;
    compactFromMillis = watermarkMillis + COMPACT_EVERY_MILLIS;
    if (finestEndMillis <= coldMillis) {
      // An idle metric must not pin the pages of its last buckets.
      Arrays.fill(current, new PagedCounts());
    }
  }

  /** Frees the pages that a deletion has left without all-time counts. */
  public void keysDeleted(BitSet slots) {
    CountPage.forEachIndex(slots, this::splitIfZero);
  }

  private void splitIfZero(int index) {
    OpenPage page = index < pages.length ? pages[index] : null;
    if (page != null) {
      CountPage allTime = current[COLUMNS - 1].page(index);
      if (allTime == null || allTime.isZero()) {
        split(index, page);
      }
    }
  }

  private void split(int index, OpenPage page) {
    page.detachAll();
    pages[index] = null;
    close(index);
  }

  /** Disables in-place writes to a page. */
  void close(int index) {
    writable[index] = null;
  }

  /** Adds to all current buckets. */
  @Override
  public void add(int[] slots, long[] deltas, int from, int to) {
    prefetch(slots, from, to);
    int next = from;
    while (next < to) {
      next = addInPlace(slots, deltas, next, to);
      if (next < to && !unshare(slots[next] >>> CountPage.BITS)) {
        addSeparately(slots[next], deltas[next]);
        next++;
      }
    }
  }

  /**
   * Prefetches the counts of the rows. This loop has far fewer instructions than the one that adds,
   * so more cache misses overlap in the CPU's out-of-order window.
   */
  private void prefetch(int[] slots, int from, int to) {
    int[] @Nullable [] directory = writable;
    int sum = 0;
    for (int i = from; i < to; i++) {
      int index = slots[i] >>> CountPage.BITS;
      int[] data = index < directory.length ? directory[index] : null;
      if (data != null) {
        int at = (slots[i] & CountPage.MASK) * COLUMNS;
        sum += data[at] + data[at + COLUMNS - 1];
      }
    }
    prefetchSink = sum;
  }

  /**
   * Copies a page that is unwritable only because a view shares it; false if it is no such page.
   */
  private boolean unshare(int index) {
    OpenPage page = index < pages.length ? pages[index] : null;
    OpenPage writableCopy = page == null ? null : page.writableCopy(current);
    if (writableCopy == null) {
      return false;
    }
    pages[index] = writableCopy;
    writable[index] = writableCopy.data;
    return true;
  }

  private void addSeparately(int slot, long delta) {
    int index = slot >>> CountPage.BITS;
    if ((slot & CountPage.MASK) == 0 && isEmpty(index)) {
      // Slots are assigned sequentially, so the rest of the page will fill soon.
      interleave(index);
    }
    for (PagedCounts counts : current) {
      counts.add(slot, delta);
    }
    maybeInterleave(index);
  }

  private boolean isEmpty(int index) {
    for (PagedCounts counts : current) {
      if (counts.page(index) != null) {
        return false;
      }
    }
    return true;
  }

  /**
   * The fast path: adds to writable interleaved pages.
   *
   * @return {@code to}, or the first row that needs the slow path
   */
  private int addInPlace(int[] slots, long[] deltas, int from, int to) {
    int[] @Nullable [] directory = writable;
    long floor0 = floor(0);
    long floor1 = floor(1);
    long floor2 = floor(2);
    long floor3 = floor(3);
    long floor4 = floor(4);
    boolean hasCandidates =
        Math.min(Math.min(floor0, floor1), Math.min(floor2, Math.min(floor3, floor4)))
            < UNREACHABLE_FLOOR;
    for (int i = from; i < to; i++) {
      int slot = slots[i];
      int index = slot >>> CountPage.BITS;
      int[] data = index < directory.length ? directory[index] : null;
      if (data == null) {
        return i;
      }
      int at = (slot & CountPage.MASK) * COLUMNS;
      long delta = deltas[i];
      int before0 = data[at];
      int before1 = data[at + 1];
      int before2 = data[at + 2];
      int before3 = data[at + 3];
      int before4 = data[at + 4];
      long after0 = before0 + delta;
      long after1 = before1 + delta;
      long after2 = before2 + delta;
      long after3 = before3 + delta;
      long after4 = before4 + delta;
      if (((after0 ^ (int) after0)
              | (after1 ^ (int) after1)
              | (after2 ^ (int) after2)
              | (after3 ^ (int) after3)
              | (after4 ^ (int) after4))
          != 0) {
        return i;
      }
      data[at] = (int) after0;
      data[at + 1] = (int) after1;
      data[at + 2] = (int) after2;
      data[at + 3] = (int) after3;
      data[at + 4] = (int) after4;
      // Non-negative if before <= floor <= after in any column. One branch, as in PagedCounts.
      if (hasCandidates
          && (((floor0 - before0) | (after0 - floor0))
                  & ((floor1 - before1) | (after1 - floor1))
                  & ((floor2 - before2) | (after2 - floor2))
                  & ((floor3 - before3) | (after3 - floor3))
                  & ((floor4 - before4) | (after4 - floor4)))
              >= 0) {
        updateColumnCandidates(0, slot, before0, delta);
        updateColumnCandidates(1, slot, before1, delta);
        updateColumnCandidates(2, slot, before2, delta);
        updateColumnCandidates(3, slot, before3, delta);
        updateColumnCandidates(4, slot, before4, delta);
        floor0 = floor(0);
        floor1 = floor(1);
        floor2 = floor(2);
        floor3 = floor(3);
        floor4 = floor(4);
      }
    }
    return to;
  }

  private long floor(int column) {
    TopKCandidates candidates = current[column].candidates();
    return candidates == null ? UNREACHABLE_FLOOR : candidates.floor();
  }

  private void updateColumnCandidates(int column, int slot, long before, long delta) {
    current[column].updateCandidates(slot, before, delta);
  }

  /** Interleaves a page if it is dense enough and all its counts fit in 32 bits. */
  private void maybeInterleave(int index) {
    CountPage finest = current[0].page(index);
    boolean isDense = finest instanceof IntPage || finest instanceof ColumnPage;
    if (!isDense && !(finest instanceof SparseCounts sparse && shouldRollOver(sparse, index))) {
      return;
    }
    for (PagedCounts counts : current) {
      CountPage page = counts.page(index);
      if (page != null && !page.isNarrow()) {
        return;
      }
    }
    interleave(index);
  }

  /**
   * Whether a sparse base-resolution page should take over its column. The other columns already
   * use the interleaved page, so this costs no memory, only the time of a few rows.
   */
  private boolean shouldRollOver(SparseCounts sparse, int index) {
    OpenPage page = index < pages.length ? pages[index] : null;
    return sparse.capacity() >= ROLLOVER_CAPACITY
        && page != null
        && page.isCurrentExcept(0, current);
  }

  private void interleave(int index) {
    if (index >= pages.length) {
      int length = Math.max(index + 1, pages.length + pages.length / 2);
      pages = Arrays.copyOf(pages, length);
      writable = Arrays.copyOf(writable, length);
    }
    OpenPage page = pages[index];
    if (page == null || page.isShared()) {
      if (page != null) {
        page.detachStale(current);
      }
      page = new OpenPage(this, index);
      pages[index] = page;
    }
    for (int column = 0; column < COLUMNS; column++) {
      page.assign(column, current[column]);
    }
    page.finestEndMillis = finestEndMillis;
    writable[index] = page.data;
  }
}
