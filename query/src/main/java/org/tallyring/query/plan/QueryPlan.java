package org.tallyring.query.plan;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.Scoring;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Ties;
import org.tallyring.topology.window.BucketWidth;

/**
 * A valid query.
 *
 * @param metrics the metrics that it reads, its own first
 * @param scan what shards compute, without the time
 * @param included the column of each included metric
 * @param k the number of rows of the innermost ranked dimension
 * @param unfiltered the metrics that lack the label of a filter
 */
public record QueryPlan(
    QueryRequest request,
    NamespaceDefinition namespace,
    List<MetricDefinition> metrics,
    ScanPlan scan,
    List<Dimension> dimensions,
    @Nullable Cycle cycle,
    List<Integer> included,
    int k,
    List<String> unfiltered,
    List<String> notes) {

  /** The query's own metric. */
  public MetricDefinition metric() {
    return metrics.get(0);
  }

  /** The shortest buckets that the base resolution of every metric adds up to. */
  public BucketWidth width() {
    return metrics.stream()
        .map(Namespaces::bucketWidth)
        .reduce(BucketWidth::common)
        .orElseThrow()
        .in(Namespaces.calendar(namespace));
  }

  /** Whether equal values share a rank. */
  public boolean hasEqualTies() {
    return request.getTies() == Ties.TIES_EQUAL;
  }

  /** Whether the only dimension is a ranking of keys. */
  public boolean isOneRanking() {
    return scan.getRankKeys() && dimensions.size() == 1;
  }

  /** The same query with the scoring that its time has decided. */
  public QueryPlan scoredBy(Scoring scoring) {
    return new QueryPlan(
        request,
        namespace,
        metrics,
        scan.toBuilder().setScoring(scoring).build(),
        dimensions,
        cycle,
        included,
        k,
        unfiltered,
        notes);
  }
}
