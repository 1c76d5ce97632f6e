package org.tallyring.query.result;

import com.google.common.math.LongMath;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;

/**
 * The rows of cohorts and funnels, whose counts are numbers of keys.
 *
 * <p>The error bound of a funnel includes the largest number of uncertain keys of any step.
 */
final class ActivityRows {

  private ActivityRows() {}

  /** Sets the root, whose count is the keys in any cohort, or in the first step of a funnel. */
  static QueryResponse.Builder add(
      QueryPlan plan, PeriodResult result, QueryResponse.Builder response) {
    return plan.request().getCohorts()
        ? response.setTotal(cohorts(result))
        : withOrderError(response.setTotal(funnel(plan, result)));
  }

  private static QueryRow cohorts(PeriodResult result) {
    QueryRow.Builder root = QueryRow.newBuilder().setCount(0);
    List<Long> starts = result.time().starts();
    for (ScanGroup group :
        result.scan().getGroupsList().stream()
            .sorted(Comparator.comparing(each -> each.getId().getSlice()))
            .toList()) {
      int first = group.getId().getSlice();
      QueryRow.Builder cohort =
          root.addRowsBuilder()
              .setStartTime(ProtoTimes.timestamp(starts.get(first)))
              .setCount(group.getSums(0).getCount());
      for (int later = 0; later < group.getSumsCount(); later++) {
        cohort
            .addRowsBuilder()
            .setStartTime(ProtoTimes.timestamp(starts.get(first + later)))
            .setCount(group.getSums(later).getCount());
      }
      root.setCount(root.getCount() + cohort.getCount());
    }
    return root.build();
  }

  private static QueryRow funnel(QueryPlan plan, PeriodResult result) {
    int steps = plan.request().getFunnelCount();
    long[] sums =
        result.scan().getGroups(0).getSumsList().stream().mapToLong(Sum::getCount).toArray();
    QueryRow.Builder root = QueryRow.newBuilder().setCount(sums[0]);
    for (int step = 0; step < steps; step++) {
      root.addRowsBuilder()
          .setValue(plan.request().getFunnel(step))
          .setCount(sums[step])
          .setUncertain(
              step == 0 || plan.request().getAnyOrder() ? 0 : sums[step] - sums[steps + step]);
    }
    return root.build();
  }

  /** A funnel is exact only if no count depends on the order within a bucket. */
  private static QueryResponse.Builder withOrderError(QueryResponse.Builder response) {
    List<QueryRow> uncertain =
        response.getTotal().getRowsList().stream().filter(step -> step.getUncertain() > 0).toList();
    if (uncertain.isEmpty()) {
      return response;
    }
    long maxUncertain = uncertain.stream().mapToLong(QueryRow::getUncertain).max().orElseThrow();
    AnswerLabel.Builder label = response.getLabelBuilder();
    label.setExact(false).setMaxError(LongMath.saturatedAdd(label.getMaxError(), maxUncertain));
    return response.addNotes(
        uncertain.stream()
            .map(step -> step.getUncertain() + " of " + step.getCount() + " at " + step.getValue())
            .collect(
                Collectors.joining(
                    ", ",
                    "users whose order is uncertain, because their steps share a bucket: ",
                    "; they count as in order")));
  }
}
