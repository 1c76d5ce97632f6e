package org.tallyring.aggregator.query;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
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
 * Blocks.
 */
record KeyDetails(QueryPlan plan, QueryScans scans) {
  /** Adds the attributes in {@code show}, as they are now. */
  QueryResponse withShown(QueryResponse response) {
    QueryRequest request = plan.request();
    if (request.getShowCount() == 0) {
      return response;
    }
    // The root of a query for one key stands for that key.
    ByteString rootKey =
        request.getKeysCount() == 1 && !plan.scan().getRankKeys()
            ? request.getKeys(0)
            : ByteString.EMPTY;
    Set<ByteString> keys = new LinkedHashSet<>(List.of(rootKey));
    collectKeys(response.getTotal(), keys);
    keys.remove(ByteString.EMPTY);
    Map<ByteString, AttributedKey> found =
        Maps.uniqueIndex(scans.attributes(keys, request.getShowList()), AttributedKey::getKey);
    return response.toBuilder().setTotal(withShown(response.getTotal(), rootKey, found)).build();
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
  QueryResponse withBadges(
      Supplier<QueryResponse> ranks, TimedScan time, CompletableFuture<ScanResponse> values) {
    List<AttributedKey> keys =
        scans.attributes(
            new LinkedHashSet<>(RequestChecks.rankedKeys(plan.request())),
            List.of(plan.request().getWithin()));
    Badges badges = new Badges(plan, await(values), keys);
    ScanRequest.Builder request =
        ScanRequest.newBuilder().setPlan(time.scan()).setRows(badges.probes());
    ScanResponse positions = scans.checked(await(scans.scan(time, request))).response();
    ListMultimap<ByteString, RankWithin> byKey = badges.ranks(positions);
    QueryResponse.Builder result = ranks.get().toBuilder();
    result
        .getTotalBuilder()
        .getRowsBuilderList()
        .forEach(row -> row.addAllWithin(byKey.get(row.getKey())));
    if (positions.getRangesCount() < result.getLabel().getRangesIncluded()) {
      result.getLabelBuilder().setRangesIncluded(positions.getRangesCount());
    }
    return result.build();
  }
}
