package org.tallyring.client;

import java.util.List;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.FilterScope;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.ScoreTerm;

/**
 * A top-k query. Immutable: each method returns a new query.
 *
 * <pre>{@code
 * TopKQuery.of("clicks", WindowSelection.last(Duration.ofHours(24)))
 *     .k(20)
 *     .include("views")
 *     .where("purchases>=2")
 *     .score("0.1*views+1*clicks+10*purchases")
 * }</pre>
 *
 * @deprecated use {@link Query} with {@link Query#rankKeys}
 */
@Deprecated(since = "0.4.0")
public final class TopKQuery {

  private static final int DEFAULT_K = 10;

  private final GetTopKRequest request;

  private TopKQuery(GetTopKRequest request) {
    this.request = request;
  }

  /** Selects the 10 keys with the highest counts of a metric. */
  public static TopKQuery of(String metric, WindowSelection window) {
    Arguments.checkMetric(metric);
    return new TopKQuery(
        GetTopKRequest.newBuilder()
            .setMetric(metric)
            .setWindow(window.toSelector())
            .setK(DEFAULT_K)
            .build());
  }

  /** Sets the number of keys, 1 to {@value TallyringClient#MAX_K}. */
  public TopKQuery k(int k) {
    Arguments.checkK(k);
    return new TopKQuery(request.toBuilder().setK(k).build());
  }

  /**
   * Adds the counts of other metrics, for the same key and time, to each row. At most 8 in total.
   */
  public TopKQuery include(String... metrics) {
    for (String metric : metrics) {
      Arguments.checkMetric(metric);
    }
    return new TopKQuery(request.toBuilder().addAllInclude(List.of(metrics)).build());
  }

  /**
   * Adds filters, which must all hold; at most 16 in total.
   *
   * <p>A count condition selects keys. It is a metric, one of {@code >= <= > < =}, and an integer,
   * in minor units if the metric has a scale. A label filter such as {@code country=DE} selects
   * increments; everything after the first {@code =} is the value.
   *
   * @throws TallyringException with BAD_PARAMETER if a filter is malformed
   */
  public TopKQuery where(String... conditions) {
    GetTopKRequest.Builder changed = request.toBuilder();
    for (String condition : conditions) {
      CriterionText.Conditions read = Arguments.read(CriterionText::conditions, condition);
      changed
          .addAllWhere(read.filters())
          .putAllLabels(
              Arguments.read(
                  labels -> CriterionText.both(changed.getLabelsMap(), labels), read.labels()));
    }
    return new TopKQuery(changed.build());
  }

  /**
   * Adds each key's rank and count in an earlier period. Not supported by {@link Rankings#watch}.
   *
   * @see TopK#compared
   */
  public TopKQuery compare(EarlierTime with) {
    return new TopKQuery(request.toBuilder().setCompare(with.toProto()).build());
  }

  /**
   * Ranks by a weighted sum of counts: at most 8 terms such as {@code 0.1*views}, joined by {@code
   * +}.
   *
   * @throws TallyringException with BAD_PARAMETER if the sum is malformed
   */
  public TopKQuery score(String sum) {
    List<ScoreTerm> terms = Arguments.read(CriterionText::score, sum);
    return new TopKQuery(request.toBuilder().clearScore().addAllScore(terms).build());
  }

  boolean isCompared() {
    return request.getCompare() != CompareWith.COMPARE_WITH_UNSPECIFIED;
  }

  GetTopKRequest toRequest(String namespace) {
    return request.toBuilder()
        .setNamespace(namespace)
        .setRequireComplete(true)
        .setFilterScope(FilterScope.FILTER_SCOPE_ALL)
        .build();
  }
}
