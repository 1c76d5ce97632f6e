package org.tallyring.shardserver.grpc;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.QueryRankingPageRequest;
import org.tallyring.proto.internal.v1.RangePage;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.shardserver.ownership.view.HeldView;
import org.tallyring.shardserver.ownership.view.NumberedView;
import org.tallyring.shardserver.ownership.view.RankedInterval;

/**
 * The view of one range that pages are read from.
 *
 * @param rangeId the range
 * @param epoch of the tenure that made the view
 * @param held the view
 */
record PageView(int rangeId, long epoch, HeldView held) {

  boolean isOf(RankedInterval ranked) {
    return held.interval().equals(ranked);
  }

  /** The next rows; null if the view is held no more. */
  CompletableFuture<@Nullable RangePage> read(QueryRankingPageRequest request) {
    return held.read(view -> page(request, view));
  }

  /** The rows after the last one given out. On the range's loop. */
  RangePage page(QueryRankingPageRequest request, NumberedView view) {
    return RankMessages.page(request, view)
        .setView(
            RangeVersion.newBuilder().setRangeId(rangeId).setEpoch(epoch).setVersion(view.number()))
        .build();
  }
}
