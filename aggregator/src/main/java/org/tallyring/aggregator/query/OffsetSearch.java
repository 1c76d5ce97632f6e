package org.tallyring.aggregator.query;

import java.util.concurrent.CompletableFuture;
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
record OffsetSearch(
    QueryPlan plan, int ranges, Function<RowSelection, CompletableFuture<ScanGroup>> read) {

  /** Moves a cursor to the offset. */
  CompletableFuture<PageCursor> from(PageCursor cursor) {
    long remaining = plan.request().getOffset() - cursor.getRows();
    if (remaining == 0) {
      return position(cursor.getLast(), plan.hasEqualTies())
          .thenApply(before -> cursor.toBuilder().setLastRank(before + 1).build());
    }
    RowSelection.Builder rows = RowSelection.newBuilder();
    if (cursor.hasLast()) {
      rows.setAfter(cursor.getLast());
    }
    if (remaining < 2L * ranges || remaining <= Limits.RANKED_KEYS) {
      rows.setK((int) Math.min(remaining, Limits.RANKED_KEYS));
    } else {
      rows.setK(1).setSkip((int) (remaining / ranges) - 1);
    }
    return read.apply(rows.build())
        .thenApply(
            group -> group.getRows(group.getRowsCount() - 1).toBuilder().clearCounts().build())
        .thenCompose(last ->
            position(last, false)
                .thenCompose(
                    before -> from(cursor.toBuilder().setLast(last).setRows(before + 1).build())));
  }

  private CompletableFuture<Long> position(KeyRow row, boolean equalTies) {
    return read.apply(
            RowSelection.newBuilder()
                .addProbes(Probe.newBuilder().setRow(row))
                .setEqualTies(equalTies)
                .build())
        .thenApply(group -> group.getPositions(0).getBefore());
  }
}
