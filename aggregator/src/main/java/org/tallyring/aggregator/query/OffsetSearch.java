package org.tallyring.aggregator.query;

import java.util.function.Function;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.limit.Limits;
import org.tallyring.query.plan.QueryPlan;

/**
 * Finds the row before a query's offset in the pinned rankings of the ranges, without transferring
 * the rows that it skips.
 *
 * <p>Each range skips an equal share of the remaining rows. The first of the rows that they reach
 * cannot lie beyond the offset, and a probe returns its position. Keys are spread by hash, so a few
 * rounds leave less than a page.
 *
 * @param read selects rows from the merged ranking, which has more rows than the offset
 */
record OffsetSearch(QueryPlan plan, int ranges, Function<RowSelection, ScanGroup> read) {

  /** Moves a cursor to the offset. */
  PageCursor from(PageCursor start) {
    PageCursor cursor = start;
    while (cursor.getRows() != plan.request().getOffset()) {
      cursor = advance(cursor, plan.request().getOffset() - cursor.getRows());
    }
    return cursor.toBuilder()
        .setLastRank(position(cursor.getLast(), plan.hasEqualTies()) + 1)
        .build();
  }

  private PageCursor advance(PageCursor cursor, long remaining) {
    RowSelection.Builder rows = RowSelection.newBuilder();
    if (cursor.hasLast()) {
      rows.setAfter(cursor.getLast());
    }
    if (remaining < 2L * ranges || remaining <= Limits.RANKED_KEYS) {
      rows.setK((int) Math.min(remaining, Limits.RANKED_KEYS));
    } else {
      rows.setK(1).setSkip((int) (remaining / ranges) - 1);
    }
    KeyRow last =
        read.apply(rows.build()).getRowsList().getLast().toBuilder().clearCounts().build();
    return cursor.toBuilder().setLast(last).setRows(position(last, false) + 1).build();
  }

  private long position(KeyRow row, boolean equalTies) {
    return read.apply(
            RowSelection.newBuilder()
                .addProbes(Probe.newBuilder().setRow(row))
                .setEqualTies(equalTies)
                .build())
        .getPositions(0)
        .getBefore();
  }
}
