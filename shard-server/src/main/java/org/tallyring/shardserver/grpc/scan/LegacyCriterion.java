package org.tallyring.shardserver.grpc.scan;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.internal.v1.Condition;
import org.tallyring.proto.internal.v1.Criterion;
import org.tallyring.proto.internal.v1.Growth;
import org.tallyring.proto.internal.v1.Interval;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.QueryTopKRequest;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.plan.QueryErrors;
import org.tallyring.query.plan.RequestChecks;

/** The scan of a RangeService.QueryTopK request. See {@link LegacyQueries}. */
final class LegacyCriterion {

  private final ScanPlan.Builder plan;
  private final List<Integer> extraColumns = new ArrayList<>();

  LegacyCriterion(NamespaceDefinition namespace, QueryTopKRequest query) {
    Criterion criterion = query.getCriterion();
    RequestChecks.check(
        QueryRequest.newBuilder()
            .addAllScore(criterion.getScoreList())
            .addAllInclude(criterion.getIncludeList())
            .addAllWhere(Lists.transform(criterion.getWhereList(), FilterText::of))
            .build());
    plan =
        plain(query.getMetric(), query.getInterval(), criterion.getLabelsMap()).setRankKeys(true);
    if (criterion.getScoreCount() > 0 || criterion.hasGrowth()) {
      extraColumns.add(0);
    }
    if (criterion.hasGrowth()) {
      growth(namespace, query);
    }
    criterion.getIncludeList().forEach(metric -> extraColumns.add(column(metric)));
    criterion
        .getScoreList()
        .forEach(
            term ->
                plan.getScoringBuilder()
                    .addColumns(column(term.getMetric()))
                    .addWeightsMicros(term.getWeightMicros()));
    plan.setOutputs(plan.getColumnsCount());
    criterion
        .getWhereList()
        .forEach(
            filter ->
                plan.addConditions(
                    Condition.newBuilder()
                        .setColumn(column(filter.getMetric()))
                        .setFilter(FilterText.of(filter))));
  }

  /** A scan of one metric in one interval. */
  static ScanPlan.Builder plain(String metric, Interval interval, Map<String, String> labels) {
    return ScanPlan.newBuilder()
        .setOutputs(1)
        .setPeriod(Period.newBuilder().addAdded(interval))
        .addColumns(ScanColumn.newBuilder().setMetric(metric).addAllFilters(FilterText.of(labels)));
  }

  private int column(String metric) {
    ScanColumn column = ScanColumn.newBuilder().setMetric(metric).build();
    if (!plan.getColumnsList().contains(column)) {
      plan.addColumns(column);
    }
    return plan.getColumnsList().indexOf(column);
  }

  private void growth(NamespaceDefinition namespace, QueryTopKRequest query) {
    Growth growth = query.getCriterion().getGrowth();
    boolean ofUsers =
        namespace.getMetricsList().stream()
            .anyMatch(metric -> metric.getName().equals(query.getMetric()) && metric.hasDistinct());
    Period.Builder baseline =
        plan.addColumnsBuilder().setMetric(query.getMetric()).getBaselineBuilder();
    long millis = 0;
    for (Interval part :
        Lists.asList(growth.getBaseline(), growth.getFurtherList().toArray(Interval[]::new))) {
      org.tallyring.topology.window.Interval whole =
          Intervals.fromProto(part, Namespaces.calendar(namespace));
      millis += part.getEndMillis() - part.getStartMillis();
      // Users count once per bucket of the baseline.
      for (long start = whole.startMillis();
          ofUsers && start < whole.endMillis();
          start = whole.end(start)) {
        baseline.addAdded(Intervals.toProto(whole.bucket(start)));
      }
      if (!ofUsers) {
        baseline.addAdded(part);
      }
    }
    if (millis < 1 || growth.getElapsedMillis() < 1 || growth.getMinCount() < 1) {
      throw QueryErrors.invalid(
          "growth", "empty", "a baseline, an elapsed time and a minimum count");
    }
    plan.getScoringBuilder()
        .addColumns(0)
        .addColumns(1)
        .setBaselineMillis(millis)
        .setMinCount(growth.getMinCount())
        .setElapsedMillis(
            ofUsers
                ? query.getInterval().getEndMillis() - query.getInterval().getStartMillis()
                : growth.getElapsedMillis());
    extraColumns.add(1);
  }

  ScanPlan plan() {
    return plan.build();
  }

  /** The columns whose counts the response includes with each key. */
  List<Integer> extraColumns() {
    return extraColumns;
  }
}
