package org.tallyring.aggregator.grpc;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.collect.Iterables;
import java.util.List;
import org.tallyring.proto.v1.Baseline;
import org.tallyring.proto.v1.ComparedKey;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetBreakdownResponse;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.GetRankResponse;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.GetTrendingResponse;
import org.tallyring.proto.v1.ListRankingResponse;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.RankedKey;
import org.tallyring.proto.v1.RankedRow;
import org.tallyring.proto.v1.TrendingKey;
import org.tallyring.proto.v1.WatchTopKResponse;
import org.tallyring.query.plan.QueryErrors;

/** Converts the results of queries to the responses of TopKService. Thread-safe. */
final class TopKResponses {

  /** Keyed by identity: queries of an open window share its root row until the next collection. */
  private final Cache<QueryRow, List<RankedKey>> items =
      Caffeine.newBuilder().weakKeys().maximumSize(64).build();

  GetTopKResponse top(QueryResponse result) {
    GetTopKResponse.Builder response =
        GetTopKResponse.newBuilder()
            .setLabel(result.getLabel())
            .addAllItems(items(result))
            .setTiesOmitted(result.getTotal().getTiesOmitted())
            .addAllNotes(result.getNotesList());
    if (result.hasTotalCount()) {
      response.setTotalCount(result.getTotalCount());
    }
    if (result.hasCompared()) {
      response.setCompared(result.getCompared());
    }
    if (result.hasPreviousStartTime()) {
      response.setPreviousStartTime(result.getPreviousStartTime());
    }
    return response.build();
  }

  WatchTopKResponse watched(QueryResponse result, boolean unchanged) {
    WatchTopKResponse.Builder response =
        WatchTopKResponse.newBuilder()
            .setLabel(result.getLabel())
            .setUnchanged(unchanged)
            .setTiesOmitted(result.getTotal().getTiesOmitted())
            .addAllItems(unchanged ? List.of() : items(result));
    return (result.hasTotalCount() ? response.setTotalCount(result.getTotalCount()) : response)
        .build();
  }

  private List<RankedKey> items(QueryResponse result) {
    return items.get(
        result.getTotal(), root -> root.getRowsList().stream().map(TopKResponses::item).toList());
  }

  private static RankedKey item(QueryRow row) {
    RankedKey.Builder item =
        RankedKey.newBuilder()
            .setRank((int) row.getRank())
            .setKey(row.getKey())
            .setCount(row.getCount())
            .addAllIncluded(row.getIncludedList())
            .setScoreMicros(row.getScoreMicros());
    if (row.hasSamplingError()) {
      item.setSamplingError(row.getSamplingError());
    }
    return (row.hasCompared() ? item.setCompared(compared(row.getCompared())) : item).build();
  }

  private static ComparedKey compared(QueryRow row) {
    return ComparedKey.newBuilder()
        .setRank(row.getRank())
        .setCount(row.hasScoreMicros() ? row.getScoreMicros() : row.getCount())
        .build();
  }

  static GetRankResponse rank(GetRankRequest request, QueryResponse result) {
    List<QueryRow> rows = result.getTotal().getRowsList();
    int index = Iterables.indexOf(rows, row -> row.getKey().equals(request.getKey()));
    QueryRow own = rows.get(index);
    GetRankResponse.Builder response =
        GetRankResponse.newBuilder()
            .setLabel(result.getLabel())
            .setRank(own.getRank())
            .setTotal(result.getTotal().getKeys())
            .setCount(own.getCount())
            .addAllAbove(rows(rows.subList(0, index)))
            .addAllBelow(rows(rows.subList(index + 1, rows.size())));
    if (own.hasCompared() && request.getComparePrevious()) {
      response.setPreviousRank(own.getCompared().getRank());
    } else if (own.hasCompared()) {
      response
          .setCompared(compared(own.getCompared()))
          .setComparedTime(result.getCompared().toBuilder().clearTotalCount());
    }
    return response.build();
  }

  static ListRankingResponse page(QueryResponse result) {
    return ListRankingResponse.newBuilder()
        .setLabel(result.getLabel())
        .addAllRows(rows(result.getTotal().getRowsList()))
        .setTotal(result.getTotal().getKeys())
        .setNextPageToken(result.getNextPageToken())
        .build();
  }

  private static List<RankedRow> rows(List<QueryRow> rows) {
    return rows.stream().map(TopKResponses::row).toList();
  }

  private static RankedRow row(QueryRow row) {
    RankedRow.Builder ranked =
        RankedRow.newBuilder().setRank(row.getRank()).setKey(row.getKey()).setCount(row.getCount());
    return (row.hasSamplingError() ? ranked.setSamplingError(row.getSamplingError()) : ranked)
        .build();
  }

  static GetTrendingResponse trending(QueryResponse result) {
    Baseline baseline = result.getBaseline();
    GetTrendingResponse.Builder response =
        GetTrendingResponse.newBuilder()
            .setLabel(result.getLabel())
            .setBaselineHours((int) baseline.getHours())
            .setBaselineWeeks(baseline.getWeeks())
            .setBaselineStartTime(baseline.getStartTime());
    for (QueryRow row : result.getTotal().getRowsList()) {
      TrendingKey.Builder item = response.addItemsBuilder();
      if (row.hasExpected()) {
        item.setExpected(row.getExpected());
      }
      item.setRank((int) row.getRank())
          .setKey(row.getKey())
          .setCount(row.getCount())
          .setBaselineCount(row.getBaselineCount())
          .setBaselineMean(row.getBaselineCount() / baseline.getHours())
          .setScoreMicros(row.getScoreMicros());
    }
    return response.build();
  }

  static GetBreakdownResponse breakdown(QueryResponse result) {
    if (result.getDimensionsCount() > 0
        && result.getDimensions(0).getKind() == Dimension.Kind.KIND_KEY) {
      throw QueryErrors.invalid(
          ErrorReason.ERROR_REASON_BAD_LABEL, "by", "key", "a label of " + result.getMetric());
    }
    QueryRow root = result.getTotal();
    GetBreakdownResponse.Builder response =
        GetBreakdownResponse.newBuilder()
            .setLabel(result.getLabel())
            .setTotal(root.getCount())
            .setUnknown(result.getUnknown())
            .setOthers(result.getDimensionsCount() == 0 ? root.getCount() : result.getOthers());
    root.getRowsList()
        .forEach(
            row -> response.addRowsBuilder().setValue(row.getValue()).setCount(row.getCount()));
    return response.build();
  }
}
