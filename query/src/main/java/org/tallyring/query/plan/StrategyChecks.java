package org.tallyring.query.plan;

import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanPlanOrBuilder;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.scan.Scan;

/** Rejects queries that the strategy of a metric does not support. */
final class StrategyChecks {

  private StrategyChecks() {}

  static void check(
      QueryRequest request,
      ScanPlanOrBuilder scan,
      Map<String, MetricDefinition> metrics,
      int dimensions) {
    MetricDefinition first = Objects.requireNonNull(metrics.get(scan.getColumns(0).getMetric()));
    if (scan.getFirstTies() && !Values.areKeptBy(first)) {
      throw QueryErrors.strategy(
          first, "keeps no event times (expected: a max, min or last metric, for ties=first)");
    }
    if (scan.getFirstTies() && (scan.hasScoring() || !scan.getRankKeys())) {
      throw QueryErrors.invalid(
          "ties", "first", "a ranking of keys by their values, without a score");
    }
    if (RequestChecks.hasExpected(request)
        && (Values.areKeptBy(first) || first.hasHeavyHitters() || first.hasSlidingWindow())) {
      throw QueryErrors.strategy(
          first, "has no usual counts (expected: a fixed_window, distinct or morris metric)");
    }
    Set<Integer> deciding = new HashSet<>(scan.getScoring().getColumnsList());
    scan.getConditionsList().forEach(condition -> deciding.add(condition.getColumn()));
    boolean ofNamedKeys = scan.getKeysCount() > 0;
    boolean isOneRanking = scan.getRankKeys() && dimensions == 1;
    if (scan.getAscending()
        || scan.getCountKeys()
        || scan.getZeros()
        || RequestChecks.hasRanks(request)
        || RequestChecks.isPaged(request)
        || (!ofNamedKeys && scan.getColumnsCount() > 1)) {
      deciding.add(0);
    }
    for (int column = 0; column < scan.getColumnsCount(); column++) {
      MetricDefinition metric =
          Objects.requireNonNull(
              metrics.get(Sampling.ownerOf(scan.getColumns(column).getMetric())));
      if (metric.getSampled() && scan.getKind() != ScanPlan.Kind.KIND_GROUPS) {
        throw QueryErrors.strategy(
            metric,
            "is sampled (expected: a metric with every event of a user, for cohorts and funnels)");
      }
      if (metric.hasHeavyHitters() && Scan.usesAttributes(scan)) {
        throw QueryErrors.strategy(
            metric,
            "uses heavy_hitters (expected: a strategy that retains every key, to filter or group by attributes)");
      }
      if (metric.hasHeavyHitters()
          && (deciding.contains(column) || scan.getKind() != ScanPlan.Kind.KIND_GROUPS)) {
        throw QueryErrors.strategy(
            metric,
            "uses heavy_hitters (expected: a strategy that retains every key, for ranks, scores, filters and trending; include can still show it)");
      }
      if (metric.hasHeavyHitters() && !ofNamedKeys && !isOneRanking) {
        throw QueryErrors.strategy(
            metric, "retains only heavy hitters (expected: a metric whose counts add up)");
      }
      if ((metric.hasDistinct() || metric.getScale() > 0)
          && Collections.frequency(request.getFunnelList(), metric.getName()) > 1) {
        throw QueryErrors.strategy(
            metric,
            "cannot be repeated in a funnel, because it counts "
                + (metric.hasDistinct() ? "distinct users" : "decimal amounts")
                + ". Use a metric that counts events");
      }
      boolean ranks =
          scan.hasScoring() ? scan.getScoring().getColumnsList().contains(column) : column == 0;
      boolean counted = scan.getKind() != ScanPlan.Kind.KIND_GROUPS && column < scan.getOutputs();
      if (Values.areKeptBy(metric)
          && (counted || (ranks && (request.hasTrend() || scan.getZeros())))) {
        throw QueryErrors.strategy(
            metric,
            "keeps values, and a key without one is absent (expected: a metric of counts, for trending, zeros, cohorts and funnels)");
      }
      if (metric.hasDistinct() && request.getCohorts()) {
        throw QueryErrors.strategy(
            metric,
            "counts distinct users (expected: a metric whose counts add up, in a namespace keyed by user)");
      }
    }
  }
}
