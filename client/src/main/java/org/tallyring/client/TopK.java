package org.tallyring.client;

import java.util.List;
import java.util.OptionalLong;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc.TopKServiceStub;

/**
 * The keys with the highest counts of a metric in one window. For filters, scores and comparisons,
 * use a {@link Query}.
 *
 * @param label the response metadata: freshness, completeness and error bound
 * @param items the top keys, in rank order; fewer than requested if there are fewer keys
 * @param totalCount the sum of the counts of all keys, ranked or not; empty if the metric's
 *     strategy has no sum, or if it does not fit in 64 bits
 */
public record TopK(Label label, List<Item> items, OptionalLong totalCount) {

  /** Copies the list. */
  public TopK {
    items = List.copyOf(items);
  }

  /**
   * A row of a ranking. Equal counts are ordered by the keys' bytes, ascending.
   *
   * @param rank the rank, starting at 1
   * @param key the key
   * @param count its count in the window
   */
  public record Item(int rank, String key, long count) {}

  static ReadRequest<GetTopKResponse, TopK> request(
      String namespace, String metric, WindowSelection window, int k) {
    Arguments.checkMetric(metric);
    Arguments.checkK(k);
    GetTopKRequest request =
        GetTopKRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metric)
            .setWindow(window.toSelector())
            .setK(k)
            .build();
    return ReadRequest.scanning(
        "top",
        request,
        ReadRequest.calling(TopKServiceGrpc::newStub, TopKServiceStub::getTopK, request),
        TopK::of);
  }

  private static TopK of(GetTopKResponse response) {
    return new TopK(
        Label.of(response.getLabel()),
        response.getItemsList().stream()
            .map(item -> new Item(item.getRank(), item.getKey().toStringUtf8(), item.getCount()))
            .toList(),
        response.hasTotalCount()
            ? OptionalLong.of(response.getTotalCount())
            : OptionalLong.empty());
  }
}
