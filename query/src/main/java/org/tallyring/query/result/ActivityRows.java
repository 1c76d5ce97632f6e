package org.tallyring.query.result;

import java.util.Comparator;
import java.util.List;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.QueryPlan;

/** The rows of cohorts and funnels, whose counts are numbers of keys. */
final class ActivityRows {

  private ActivityRows() {}

  /** The root, whose count is the keys in any cohort, or in the first step of a funnel. */
  static QueryRow of(QueryPlan plan, PeriodResult result) {
    return plan.request().getCohorts() ? cohorts(result) : funnel(plan, result);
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
    QueryRow.Builder root = QueryRow.newBuilder();
    for (int step = 0; step < plan.request().getFunnelCount(); step++) {
      root.addRowsBuilder()
          .setValue(plan.request().getFunnel(step))
          .setCount(
              result.scan().getGroupsCount() == 0
                  ? 0
                  : result.scan().getGroups(0).getSums(step).getCount());
    }
    return root.setCount(root.getRows(0).getCount()).build();
  }
}
