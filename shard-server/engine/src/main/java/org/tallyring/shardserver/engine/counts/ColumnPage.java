package org.tallyring.shardserver.engine.counts;

/** One bucket's column of an {@link OpenPage}. */
final class ColumnPage implements CountPage {

  /** A copy with at most this many counts is a hash table. */
  private static final int MAX_SPARSE_SIZE = 96;

  private final OpenPage page;
  private final int column;

  ColumnPage(OpenPage page, int column) {
    this.page = page;
    this.column = column;
  }

  boolean belongsTo(OpenPage other) {
    return page == other;
  }

  @Override
  public long get(int offset) {
    return page.data[offset * OpenPage.COLUMNS + column];
  }

  @Override
  public CountPage added(int offset, long delta) {
    long sum = get(offset) + delta;
    if (page.isShared() || sum != (int) sum) {
      // Detaches this column, so the interleaved page must no longer be written in place.
      page.close();
      return copy().added(offset, delta);
    }
    page.data[offset * OpenPage.COLUMNS + column] = (int) sum;
    return this;
  }

  /** Copies the column into a standalone page. */
  CountPage copy() {
    int[] counts = new int[SLOTS];
    int size = 0;
    for (int offset = 0; offset < SLOTS; offset++) {
      counts[offset] = (int) get(offset);
      size += counts[offset] == 0 ? 0 : 1;
    }
    IntPage copy = new IntPage(counts);
    if (size > MAX_SPARSE_SIZE) {
      return copy;
    }
    SparseCounts sparse = new SparseCounts(SparseCounts.capacityFor(Math.max(1, size)));
    copy.forEach(0, Long.MIN_VALUE, sparse::put);
    return sparse;
  }

  @Override
  public boolean isNarrow() {
    return true;
  }

  @Override
  public void share() {
    page.share();
  }

  @Override
  public long bytes() {
    return IntPage.BYTES;
  }
}
