package org.tallyring.aggregator.query;

import com.google.common.math.LongMath;
import java.util.List;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.plan.QueryPlan;

/** Adds the scales of a query's metrics, and whether they are sampled, to the response metadata. */
final class ResultScales {

  private ResultScales() {}

  static QueryResponse add(QueryPlan plan, QueryResponse response) {
    // Cohorts and funnels count keys.
    if (plan.scan().getKind() != ScanPlan.Kind.KIND_GROUPS
        || plan.metrics().stream()
            .allMatch(metric -> metric.getScale() == 0 && !metric.getSampled())) {
      return response;
    }
    QueryResponse.Builder scaled = response.toBuilder();
    add(plan, scaled.getLabelBuilder());
    if (response.hasCompared()) {
      add(plan, scaled.getComparedBuilder().getLabelBuilder());
    }
    return scaled.build();
  }

  private static void add(QueryPlan plan, AnswerLabel.Builder label) {
    int scale = plan.metric().getScale();
    label
        .setScale(scale)
        .setSampled(plan.metric().getSampled())
        .setExact(
            label.getExact() && plan.metrics().stream().noneMatch(MetricDefinition::getSampled));
    List<Integer> included =
        plan.request().getIncludeList().stream()
            .map(metric -> Namespaces.scale(plan.namespace(), FilterText.withoutAll(metric)))
            .toList();
    if (included.stream().anyMatch(each -> each > 0)) {
      label.addAllIncludedScales(included);
    }
    if (plan.request().getScoreCount() > 0) {
      // The bound of a score is computed in major units.
      label.setMaxError(LongMath.saturatedMultiply(label.getMaxError(), Decimals.unit(scale)));
    }
  }
}
