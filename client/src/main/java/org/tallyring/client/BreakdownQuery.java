package org.tallyring.client;

import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetBreakdownRequest;
import org.tallyring.topology.name.NameRules;

/**
 * A query that groups counts by a label, for all keys or for one, optionally filtered by label
 * values. Immutable: each method returns a new query.
 *
 * <pre>{@code
 * BreakdownQuery.of("views", WindowSelection.last(Duration.ofHours(24)))
 *     .where("device=phone")
 *     .by("country")
 *     .rows(20)
 * }</pre>
 *
 * <p>Without {@link #by}, the result has only a total.
 *
 * @deprecated use {@link Query} with {@link Query#by}
 */
@Deprecated(since = "0.4.0")
public final class BreakdownQuery {

  private static final int DEFAULT_ROWS = 10;

  private final GetBreakdownRequest request;

  private BreakdownQuery(GetBreakdownRequest request) {
    this.request = request;
  }

  /** Selects all counts of a metric. */
  public static BreakdownQuery of(String metric, WindowSelection window) {
    Arguments.checkMetric(metric);
    return new BreakdownQuery(
        GetBreakdownRequest.newBuilder()
            .setMetric(metric)
            .setWindow(window.toSelector())
            .setK(DEFAULT_ROWS)
            .build());
  }

  /** Counts only this key. */
  public BreakdownQuery key(String key) {
    return new BreakdownQuery(request.toBuilder().setKey(Arguments.key(key)).build());
  }

  /** Groups by a label of the metric, such as "country". */
  public BreakdownQuery by(String label) {
    Arguments.reject(ErrorReason.ERROR_REASON_BAD_LABEL, NameRules.violation("by", label));
    return new BreakdownQuery(request.toBuilder().setBy(label).build());
  }

  /**
   * Sets the maximum number of rows, 1 to {@value TallyringClient#MAX_K}. The default is 10. The
   * remaining values are summed in {@link Breakdown#others}.
   */
  public BreakdownQuery rows(int rows) {
    Arguments.checkK(rows);
    return new BreakdownQuery(request.toBuilder().setK(rows).build());
  }

  /**
   * Adds label filters such as {@code country=DE}, which must all hold. Everything after the first
   * {@code =} is the value.
   *
   * @throws TallyringException with BAD_PARAMETER if a filter is malformed
   */
  public BreakdownQuery where(String... conditions) {
    GetBreakdownRequest.Builder changed = request.toBuilder();
    for (String condition : conditions) {
      changed.putAllLabels(
          Arguments.read(
              text -> CriterionText.both(changed.getLabelsMap(), CriterionText.labels(text)),
              condition));
    }
    return new BreakdownQuery(changed.build());
  }

  GetBreakdownRequest toRequest(String namespace) {
    return request.toBuilder().setNamespace(namespace).setRequireComplete(true).build();
  }
}
