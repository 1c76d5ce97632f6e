package org.tallyring.shardserver.engine.counts;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page that interleaves the counts of several buckets, so that a slot's counts are adjacent in
 * memory. Each bucket accesses its column through a {@link ColumnPage}.
 */
final class OpenPage {

  /** One column per level. */
  static final int COLUMNS = 5;

  private final OpenWindows windows;
  private final int index;
  final int[] data;

  /**
   * Weak, because a page that is never written again keeps its owners. Strong references would pin
   * all their other pages after their bucket was compressed, flushed or dropped.
   */
  private final List<@Nullable WeakReference<PagedCounts>> owners =
      new ArrayList<>(Collections.nCopies(COLUMNS, null));

  private boolean shared;

  /** The end of the base-resolution bucket that last took over its column. */
  long finestEndMillis;

  /** A zeroed page without owners. */
  OpenPage(OpenWindows windows, int index) {
    this(windows, index, new int[CountPage.SLOTS * COLUMNS]);
  }

  private OpenPage(OpenWindows windows, int index, int[] data) {
    this.windows = windows;
    this.index = index;
    this.data = data;
  }

  /** Whether a frozen view reads the page, which makes it immutable. */
  boolean isShared() {
    return shared;
  }

  void share() {
    shared = true;
    close();
  }

  /**
   * Replaces a shared page whose columns all belong to the current buckets with a writable clone.
   * One array copy is much cheaper than copying five columns out and back in, and after a snapshot
   * a single batch can need this for 1,000 pages.
   *
   * @return null if the page is not shared, or a column belongs to another bucket
   */
  @Nullable OpenPage writableCopy(PagedCounts[] current) {
    if (!shared || !isCurrent(0, current) || !isCurrentExcept(0, current)) {
      return null;
    }
    OpenPage writableCopy = new OpenPage(windows, index, data.clone());
    writableCopy.finestEndMillis = finestEndMillis;
    for (int column = 0; column < COLUMNS; column++) {
      writableCopy.owners.set(column, owners.get(column));
      current[column].setPage(index, new ColumnPage(writableCopy, column));
    }
    return writableCopy;
  }

  /** Whether all columns, ignoring {@code excluded}, belong to the current buckets. */
  boolean isCurrentExcept(int excluded, PagedCounts[] current) {
    for (int column = 0; column < COLUMNS; column++) {
      if (column != excluded && !isCurrent(column, current)) {
        return false;
      }
    }
    return true;
  }

  private boolean isCurrent(int column, PagedCounts[] current) {
    return isOwner(column, current[column])
        && current[column].page(index) instanceof ColumnPage page
        && page.belongsTo(this);
  }

  private boolean isOwner(int column, PagedCounts counts) {
    WeakReference<PagedCounts> owner = owners.get(column);
    return owner != null && owner.refersTo(counts);
  }

  /** Disables in-place writes until the page is interleaved again. */
  void close() {
    windows.close(index);
  }

  /** Assigns a column to a bucket's counts, and moves the contents of their page into it. */
  void assign(int column, PagedCounts counts) {
    CountPage before = counts.page(index);
    if (before instanceof ColumnPage page && page.belongsTo(this)) {
      return;
    }
    detach(column);
    if (before != null) {
      before.forEach(
          0, Long.MIN_VALUE, (offset, count) -> data[offset * COLUMNS + column] = (int) count);
    }
    owners.set(column, new WeakReference<>(counts));
    counts.setPage(index, new ColumnPage(this, column));
  }

  /** Moves a column into a standalone page of its owner, and clears it. */
  private void detach(int column) {
    WeakReference<PagedCounts> reference = owners.set(column, null);
    if (reference == null) {
      return;
    }
    PagedCounts owner = reference.get();
    if (owner != null && owner.page(index) instanceof ColumnPage page && page.belongsTo(this)) {
      owner.setPage(index, page.copy());
    }
    // A shared page must not change.
    for (int at = column; !shared && at < data.length; at += COLUMNS) {
      data[at] = 0;
    }
  }

  /** Detaches the columns that do not belong to the current buckets. */
  void detachStale(PagedCounts[] current) {
    for (int column = 0; column < COLUMNS; column++) {
      if (!isOwner(column, current[column])) {
        detach(column);
      }
    }
  }

  /** Gives each bucket that still has a column a standalone page. */
  void detachAll() {
    for (int column = 0; column < COLUMNS; column++) {
      detach(column);
    }
  }
}
