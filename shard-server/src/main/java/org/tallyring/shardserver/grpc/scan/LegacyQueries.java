package org.tallyring.shardserver.grpc.scan;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.internal.v1.Interval;
import org.tallyring.proto.internal.v1.KeptFrom;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.ProbePosition;
import org.tallyring.proto.internal.v1.QueryBreakdownRequest;
import org.tallyring.proto.internal.v1.QueryBreakdownResponse;
import org.tallyring.proto.internal.v1.QueryRankRequest;
import org.tallyring.proto.internal.v1.QueryRankResponse;
import org.tallyring.proto.internal.v1.QueryRankingPageRequest;
import org.tallyring.proto.internal.v1.QueryRankingPageResponse;
import org.tallyring.proto.internal.v1.QueryTopKRequest;
import org.tallyring.proto.internal.v1.QueryTopKResponse;
import org.tallyring.proto.internal.v1.RangeBreakdown;
import org.tallyring.proto.internal.v1.RangePage;
import org.tallyring.proto.internal.v1.RangePosition;
import org.tallyring.proto.internal.v1.RangeRanking;
import org.tallyring.proto.internal.v1.RankingRows;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.query.plan.QueryErrors;
import org.tallyring.query.scan.Aggregate;
import org.tallyring.shardserver.engine.counts.CountOverflowException;
import org.tallyring.shardserver.engine.counts.KeysNotHeldException;
import org.tallyring.topology.name.LabelRules;

/**
 * Serves the queries of aggregators that predate ScanService, as scans. Shards are upgraded first,
 * so these calls are needed for as long as a rolling upgrade from such a release is supported.
 */
public final class LegacyQueries {

  private final RangeScans scans;

  public LegacyQueries(RangeScans scans) {
    this.scans = scans;
  }

  /** RangeService.QueryTopK. */
  public CompletableFuture<QueryTopKResponse> topK(
      NamespaceDefinition namespace, QueryTopKRequest query) {
    checkSize(ErrorReason.ERROR_REASON_BAD_K, "k", query.getK());
    LegacyCriterion criterion = new LegacyCriterion(namespace, query);
    ScanRequest.Builder request = ScanRequest.newBuilder().setPlan(criterion.plan());
    request.getRowsBuilder().setK(query.getK());
    QueryTopKResponse.Builder response = QueryTopKResponse.newBuilder();
    return run(
            namespace,
            request,
            response::addAllNotKept,
            part -> {
              List<KeyRow> top = part.getGroups(0).getRowsList();
              RankingRows rows = rows(top);
              RangeRanking.Builder ranking =
                  response
                      .addVersions(part.getRanges(0))
                      .addRankingsBuilder()
                      .setRangeId(part.getRanges(0).getRangeId())
                      .setNamespaceUid(namespace.getUid())
                      .setMetric(query.getMetric())
                      .setWindow(query.getInterval().getBucket())
                      .setStartMillis(query.getInterval().getStartMillis())
                      .setRevision(part.getRevision())
                      .setKeys(rows.getKeys())
                      .addAllKeyLengths(rows.getKeyLengthsList())
                      .addAllCounts(rows.getCountsList());
              top.forEach(
                  row ->
                      criterion
                          .extraColumns()
                          .forEach(column -> ranking.addBeside(row.getCounts(column))));
              setQuality(part, ranking::setQuality);
              Aggregate.valueOf(part.getTotal()).ifPresent(ranking::setTotal);
              if (part.hasPreviousStartMillis()) {
                ranking.setPreviousStartMillis(part.getPreviousStartMillis());
              }
            })
        .thenApply(done -> response.build());
  }

  /** RangeService.QueryRank. */
  public CompletableFuture<QueryRankResponse> rank(
      NamespaceDefinition namespace, QueryRankRequest query) {
    ScanRequest.Builder request = wholeRanking(namespace, query.getMetric(), query.getInterval());
    if (query.hasCount()) {
      return positions(namespace, query, request, query.getCount());
    }
    request.addRanges(scans.rangeOf(namespace, query.getKey()));
    ScanRequest.Builder lookup = request.clone();
    lookup.getPlanBuilder().addKeys(query.getKey());
    return scans
        .merged(namespace, lookup.build(), () -> false)
        .thenCompose(
            found ->
                positions(
                    namespace, query, request, Aggregate.valueOf(found.getTotal()).orElse(0)));
  }

  private CompletableFuture<QueryRankResponse> positions(
      NamespaceDefinition namespace,
      QueryRankRequest query,
      ScanRequest.Builder request,
      long count) {
    request
        .getRowsBuilder()
        .setNeighbors(Math.max(0, Math.min(query.getNeighbors(), Limits.RANKED_KEYS)))
        .addProbesBuilder()
        .getRowBuilder()
        .setKey(query.getKey())
        .setValue(count);
    QueryRankResponse.Builder response = QueryRankResponse.newBuilder();
    return run(
            namespace,
            request,
            response::addAllNotKept,
            part -> {
              RangePosition.Builder position =
                  response
                      .addPositionsBuilder()
                      .setView(part.getRanges(0))
                      .setRevision(part.getRevision())
                      .setAsOfMillis(part.getAsOfMillis())
                      .setTotal(part.getGroups(0).getKeys());
              setQuality(part, position::setQuality);
              ProbePosition found = part.getGroups(0).getPositions(0);
              if (count != 0 || query.hasCount()) {
                position
                    .setCount(count)
                    .setBefore(found.getBefore())
                    .setAbove(rows(Lists.reverse(found.getAboveList())))
                    .setBelow(rows(found.getBelowList()));
              }
            })
        .thenApply(done -> response.build());
  }

  /** RangeService.QueryRankingPage. */
  public CompletableFuture<QueryRankingPageResponse> page(
      NamespaceDefinition namespace, QueryRankingPageRequest query) {
    checkSize(ErrorReason.ERROR_REASON_BAD_SIZE, "size", query.getSize());
    ScanRequest.Builder request =
        wholeRanking(namespace, query.getMetric(), query.getInterval())
            .setReading(query.getReading())
            .setPinned(!query.getAfterKey().isEmpty());
    request.getRowsBuilder().setK(query.getSize());
    if (request.getPinned()) {
      request
          .getRowsBuilder()
          .getAfterBuilder()
          .setKey(query.getAfterKey())
          .setValue(query.getAfterCount());
    }
    QueryRankingPageResponse.Builder response = QueryRankingPageResponse.newBuilder();
    return run(
            namespace,
            request,
            response::addAllNotKept,
            part -> {
              RangePage.Builder page =
                  response
                      .addPagesBuilder()
                      .setView(part.getRanges(0))
                      .setRevision(part.getRevision())
                      .setAsOfMillis(part.getAsOfMillis())
                      .setTotal(part.getGroups(0).getKeys())
                      .setRows(rows(part.getGroups(0).getRowsList()));
              setQuality(part, page::setQuality);
            })
        .thenApply(
            done -> {
              Set<Integer> answered =
                  response.getPagesList().stream()
                      .map(page -> page.getView().getRangeId())
                      .collect(Collectors.toSet());
              scans
                  .served()
                  .filter(range -> request.getPinned() && !answered.contains(range.getRangeId()))
                  .forEach(range -> response.addPagesBuilder().setExpired(true).setView(range));
              return response.build();
            });
  }

  /** RangeService.QueryBreakdown. */
  public CompletableFuture<QueryBreakdownResponse> breakdown(
      NamespaceDefinition namespace, QueryBreakdownRequest query) {
    ScanRequest.Builder request =
        ScanRequest.newBuilder()
            .setPlan(
                LegacyCriterion.plain(query.getMetric(), query.getInterval(), query.getLabelsMap())
                    .setBy(query.getBy()));
    if (!query.getKey().isEmpty()) {
      request
          .addRanges(scans.rangeOf(namespace, query.getKey()))
          .getPlanBuilder()
          .addKeys(query.getKey());
    }
    Map<String, Integer> values = new LinkedHashMap<>();
    QueryBreakdownResponse.Builder response = QueryBreakdownResponse.newBuilder();
    return run(
            namespace,
            request,
            response::addAllNotKept,
            part -> {
              RangeBreakdown.Builder breakdown =
                  response
                      .addPartsBuilder()
                      .setVersion(part.getRanges(0))
                      .setRevision(part.getRevision())
                      .setUnknown(part.getUnknown());
              for (ScanGroup group : part.getGroupsList()) {
                long count =
                    Aggregate.valueOf(group.getSums(0)).orElseThrow(CountOverflowException::new);
                if (count != 0 && group.getId().hasValue() != query.getBy().isEmpty()) {
                  breakdown
                      .addValues(
                          values.computeIfAbsent(
                              group.getId().hasValue() ? group.getId().getValue() : LabelRules.NONE,
                              added -> values.size()))
                      .addCounts(count);
                }
              }
            })
        .thenApply(done -> response.addAllValues(values.keySet()).build());
  }

  private CompletableFuture<Void> run(
      NamespaceDefinition namespace,
      ScanRequest.Builder request,
      Consumer<List<KeptFrom>> lacking,
      Consumer<ScanResponse> results) {
    return scans.forEach(
        namespace,
        request.build(),
        () -> false,
        part -> {
          if (part.getRangesCount() == 0) {
            lacking.accept(part.getNotKeptList());
          } else {
            results.accept(part);
          }
        });
  }

  private static ScanRequest.Builder wholeRanking(
      NamespaceDefinition namespace, String metric, Interval interval) {
    if (namespace.getMetricsList().stream()
        .anyMatch(each -> each.getName().equals(metric) && each.hasHeavyHitters())) {
      throw new KeysNotHeldException(metric);
    }
    return ScanRequest.newBuilder()
        .setPlan(LegacyCriterion.plain(metric, interval, Map.of()).setRankKeys(true));
  }

  private static void checkSize(ErrorReason reason, String name, int size) {
    if (size < 1 || size > Limits.RANKED_KEYS) {
      throw QueryErrors.invalid(reason, name, size, "1.." + Limits.RANKED_KEYS);
    }
  }

  private static void setQuality(ScanResponse part, Consumer<CountQuality> field) {
    if (!part.getQuality().equals(CountQuality.getDefaultInstance())) {
      field.accept(part.getQuality());
    }
  }

  private static RankingRows rows(List<KeyRow> rows) {
    RankingRows.Builder message =
        RankingRows.newBuilder()
            .setKeys(ByteString.copyFrom(Lists.transform(rows, KeyRow::getKey)));
    rows.forEach(row -> message.addKeyLengths(row.getKey().size()).addCounts(row.getValue()));
    return message.build();
  }
}
