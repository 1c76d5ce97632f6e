package org.tallyring.query.result;

import java.util.List;
import java.util.function.IntToLongFunction;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;

/**
 * Detects that {@code k} omits rows that share the last rank. One more row shows that, whereas
 * counting them would take another round of scans.
 */
public final class OmittedTies {

  private OmittedTies() {}

  /** The number of top rows that {@link #exist} needs of each ranking. */
  public static int rowsToRead(QueryPlan plan) {
    return applies(plan) ? plan.k() + 1 : plan.k();
  }

  /** Whether the row after the top {@code k} of a ranking has the rank of the last of them. */
  public static boolean exist(QueryPlan plan, List<KeyRow> ranking) {
    return exist(plan, ranking.size(), row -> ranking.get(row).getValue());
  }

  /** The same for a ranking of {@code size} values. */
  public static boolean exist(QueryPlan plan, int size, IntToLongFunction values) {
    int k = plan.k();
    return applies(plan) && size > k && values.applyAsLong(k) == values.applyAsLong(k - 1);
  }

  /** Adds a note if any group omits ties, because tables and CSV have no column for that. */
  public static QueryResponse addNote(QueryPlan plan, QueryResponse response) {
    if (!applies(plan) || !existIn(response.getTotal())) {
      return response;
    }
    return response.toBuilder()
        .addNotes(
            "more rows share the last rank than k includes; raise k, or read the ranking in pages")
        .build();
  }

  private static boolean existIn(QueryRow group) {
    return group.getTiesOmitted() || group.getRowsList().stream().anyMatch(OmittedTies::existIn);
  }

  /** A page omits nothing, since the next page continues its last rank. */
  private static boolean applies(QueryPlan plan) {
    return plan.hasEqualTies() && !RequestChecks.isPaged(plan.request());
  }
}
