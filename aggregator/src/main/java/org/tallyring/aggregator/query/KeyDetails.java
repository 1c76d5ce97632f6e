package org.tallyring.aggregator.query;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.AttributedKey;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.RankWithin;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.result.Badges;

/**
 * Adds what attributes say about the keys of a response: their values, and the ranks within those.
 */
record KeyDetails(QueryPlan plan, QueryScans scans) {
  /** Adds the attributes in {@code show}, as they are now. */
  CompletableFuture<QueryResponse> withShown(QueryResponse response) {
    QueryRequest request = plan.request();
    if (request.getShowCount() == 0) {
      return CompletableFuture.completedFuture(response);
    }
    // The root of a query for one key stands for that key.
    ByteString rootKey =
        request.getKeysCount() == 1 && !plan.scan().getRankKeys()
            ? request.getKeys(0)
            : ByteString.EMPTY;
    Set<ByteString> keys = new LinkedHashSet<>(List.of(rootKey));
    collectKeys(response.getTotal(), keys);
    keys.remove(ByteString.EMPTY);
    return scans
        .attributes(keys, request.getShowList())
        .thenApply(found ->
            response.toBuilder()
                .setTotal(
                    withShown(
                        response.getTotal(),
                        rootKey,
                        Maps.uniqueIndex(found, AttributedKey::getKey)))
                .build());
  }

  private static void collectKeys(QueryRow row, Set<ByteString> keys) {
    keys.add(row.getKey());
    row.getRowsList().forEach(child -> collectKeys(child, keys));
  }

  private static QueryRow withShown(
      QueryRow row, ByteString key, Map<ByteString, AttributedKey> found) {
    return row.toBuilder()
        .putAllAttributes(
            found.getOrDefault(key, AttributedKey.getDefaultInstance()).getAttributesMap())
        .clearRows()
        .addAllRows(
            row.getRowsList().stream()
                .map(child -> withShown(child, child.getKey(), found))
                .toList())
        .build();
  }

  /**
   * Adds the ranks within the attribute {@code within} to the response of a query for ranks.
   *
   * @param values the rows of the keys
   */
  CompletableFuture<QueryResponse> withBadges(
      CompletableFuture<QueryResponse> ranks,
      TimedScan time,
      CompletableFuture<ScanResponse> values) {
    String attribute = plan.request().getWithin();
    if (attribute.isEmpty()) {
      return ranks;
    }
    return scans
        .attributes(
            new LinkedHashSet<>(RequestChecks.rankedKeys(plan.request())), List.of(attribute))
        .thenCombine(values, (keys, lookup) -> new Badges(plan, lookup, keys))
        .thenCompose(badges ->
            scans
                .scan(time, ScanRequest.newBuilder().setPlan(time.scan()).setRows(badges.probes()))
                .thenApply(scans::checked)
                .thenCombine(
                    ranks,
                    (positions, response) -> {
                      ListMultimap<ByteString, RankWithin> byKey =
                          badges.ranks(positions.response());
                      QueryResponse.Builder result = response.toBuilder();
                      result
                          .getTotalBuilder()
                          .getRowsBuilderList()
                          .forEach(row -> row.addAllWithin(byKey.get(row.getKey())));
                      if (positions.response().getRangesCount()
                          < response.getLabel().getRangesIncluded()) {
                        result
                            .getLabelBuilder()
                            .setRangesIncluded(positions.response().getRangesCount());
                      }
                      return result.build();
                    }));
  }
}
