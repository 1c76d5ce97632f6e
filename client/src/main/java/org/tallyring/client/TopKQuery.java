package org.tallyring.client;

import java.util.List;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.ScoreTerm;

/**
 * Which ranking is asked for. Immutable: each method gives another query.
 *
 * <pre>{@code
 * TopKQuery.of("clicks", WindowSelection.last(Duration.ofHours(24)))
 *     .k(20)
 *     .include("views")
 *     .where("purchases>=2")
 *     .score("0.1*views+1*clicks+10*purchases")
 * }</pre>
 */
public final class TopKQuery {

  private static final int DEFAULT_K = 10;

  private final GetTopKRequest request;

  private TopKQuery(GetTopKRequest request) {
    this.request = request;
  }

  /** The ten keys with the highest counts of a metric. */
  public static TopKQuery of(String metric, WindowSelection window) {
    Refusals.checkMetric(metric);
    return new TopKQuery(
        GetTopKRequest.newBuilder()
            .setMetric(metric)
            .setWindow(window.toSelector())
            .setK(DEFAULT_K)
            .build());
  }

  /** How many keys, 1 to {@value TallyringClient#MAX_K}. */
  public TopKQuery k(int k) {
    Refusals.checkK(k);
    return new TopKQuery(request.toBuilder().setK(k).build());
  }

  /** Other metrics, at most 8 in all, whose counts of the same key and time come with each row. */
  public TopKQuery include(String... metrics) {
    for (String metric : metrics) {
      Refusals.checkMetric(metric);
    }
    return new TopKQuery(request.toBuilder().addAllInclude(List.of(metrics)).build());
  }

  /**
   * Conditions that a key must meet to be ranked, at most 8 in all: a metric, one of {@code >= <= >
   * < =}, and a number. Or conditions on increments to be counted: a label of the metric, {@code =}
   * and a value, {@code country=DE}. All behind the first {@code =} is the value. For a metric with
   * a scale, the integer of a condition is in minor units.
   *
   * @throws TallyringException with BAD_PARAMETER if one is none
   */
  public TopKQuery where(String... conditions) {
    GetTopKRequest.Builder changed = request.toBuilder();
    for (String condition : conditions) {
      CriterionText.Conditions read = Refusals.read(CriterionText::conditions, condition);
      changed
          .addAllWhere(read.filters())
          .putAllLabels(
              Refusals.read(
                  labels -> CriterionText.both(changed.getLabelsMap(), labels), read.labels()));
    }
    return new TopKQuery(changed.build());
  }

  /**
   * Shows beside each key how it stood in an earlier time. Not for {@link Rankings#watch}.
   *
   * @see TopK#compared
   */
  public TopKQuery compare(EarlierTime with) {
    return new TopKQuery(request.toBuilder().setCompare(with.toProto()).build());
  }

  /**
   * Ranks by a sum of weighted counts: at most 8 terms like {@code 0.1*views}, joined by {@code +}.
   *
   * @throws TallyringException with BAD_PARAMETER if it is none
   */
  public TopKQuery score(String sum) {
    List<ScoreTerm> terms = Refusals.read(CriterionText::score, sum);
    return new TopKQuery(request.toBuilder().clearScore().addAllScore(terms).build());
  }

  boolean isCompared() {
    return request.getCompare() != CompareWith.COMPARE_WITH_UNSPECIFIED;
  }

  GetTopKRequest toRequest(String namespace) {
    return request.toBuilder().setNamespace(namespace).build();
  }
}
