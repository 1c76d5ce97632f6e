package org.tallyring.aggregator.query;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.QueryValidator;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

final class KnownRetentionTest {

  private static final KeptBuckets RETAINED = KeptBuckets.EVERYTHING.butOf(WindowLevel.HOUR, 5);

  private static QueryPlan plan(String metric, long bucketMillis) {
    NamespaceDefinition.Builder namespace =
        NamespaceDefinition.newBuilder().setName("default").setUid(7);
    namespace
        .addMetricsBuilder()
        .setName(metric)
        .getFixedWindowBuilder()
        .setBucketMillis(bucketMillis);
    return QueryValidator.validate(QueryRequest.getDefaultInstance(), namespace.build());
  }

  private final AtomicLong nanos = new AtomicLong();
  private final KnownRetention retention = new KnownRetention(nanos::get);

  @Test
  void cachesRetentionPerMetricDefinition() {
    retention.learn(plan("hits", 4_000), RETAINED);

    assertThat(retention.of(plan("hits", 4_000))).isEqualTo(RETAINED);
    for (QueryPlan other : List.of(plan("clicks", 4_000), plan("hits", 6_000))) {
      assertThat(retention.of(other)).isEqualTo(KeptBuckets.EVERYTHING);
    }
  }

  @Test
  void entriesExpireAfterTheirLifetime() {
    QueryPlan hits = plan("hits", 4_000);
    retention.learn(hits, RETAINED);

    nanos.addAndGet(KnownRetention.LIFETIME.toNanos() - 1);
    assertThat(retention.of(hits)).isEqualTo(RETAINED);
    nanos.incrementAndGet();
    assertThat(retention.of(hits)).isEqualTo(KeptBuckets.EVERYTHING);
  }
}
