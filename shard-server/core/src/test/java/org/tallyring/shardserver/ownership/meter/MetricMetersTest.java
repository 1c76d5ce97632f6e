package org.tallyring.shardserver.ownership.meter;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.range.NamespaceReport;
import org.tallyring.shardserver.engine.state.MetricCounters;
import org.tallyring.shardserver.engine.state.MetricStats;
import org.tallyring.shardserver.engine.state.MetricSummary;
import org.tallyring.shardserver.ownership.Scraped;
import org.tallyring.shardserver.quota.Quotas;

final class MetricMetersTest {

  private static final List<String> METRICS = List.of("a", "b", "c");
  private static final String HITS = "tallyring.metric.hits";

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final Quotas quotas = new Quotas(() -> 0, 1);

  private static List<NamespaceDefinition> tenants(int from, int to) {
    List<NamespaceDefinition> tenants = new ArrayList<>();
    for (int i = from; i < to; i++) {
      var tenant = NamespaceDefinition.newBuilder().setName("t" + i).setUid(i);
      METRICS.forEach(metric -> tenant.addMetricsBuilder().setName(metric));
      tenant
          .getLimitsBuilder()
          .setMaxKeys(9)
          .setMaxRate(9)
          .setMaxMemory(9)
          .setMaxMetrics(9)
          .setMaxWatchers(9)
          .setMaxBytesInFlight(9);
      tenants.add(tenant.build());
    }
    return tenants;
  }

  /** A shard on which each metric has 1 hit and 2 keys. */
  private ShardMeters shard(String id, int tenants, int cap) {
    ShardMeters meters = new ShardMeters(registry, id);
    meters.metrics().follow(tenants(0, tenants), cap, quotas);
    for (int i = 0; i < tenants; i++) {
      List<MetricSummary> summaries = new ArrayList<>();
      for (String metric : METRICS) {
        meters.metrics().grew(null, new MetricCounters(i, "t" + i, metric, 1, 0, 0, 0));
        summaries.add(
            new MetricSummary("t" + i, metric, "fixed_window", new MetricStats(1, 2, 0, 0, 0, 0)));
      }
      meters
          .metrics()
          .held(null, new NamespaceReport("t" + i, 2, i * 1_000L, 0, summaries, List.of()));
    }
    return meters;
  }

  @Test
  void theCapBoundsTheScrapeOfThreeShardsAndSumsTheRest() {
    List.of("s1", "s2", "s3").forEach(id -> shard(id, 10_000, 200));

    assertThat(registry.scrape().lines().toList())
        .hasSizeLessThan(9_000)
        .doesNotHaveDuplicates()
        .contains(
            "tallyring_metric_hits_total{metric=\"a\",namespace=\"t65\",shard=\"s1\"} 1.0",
            "tallyring_metric_hits_total{metric=\"(other)\",namespace=\"(other)\",shard=\"s2\"} 29802.0",
            "tallyring_metric_keys{metric=\"(other)\",namespace=\"(other)\",shard=\"s3\"} 59604.0",
            "tallyring_watermark_timestamp_seconds{namespace=\"(other)\",shard=\"s1\"} 9999.0",
            "tallyring_namespace_metrics{namespace=\"(other)\",shard=\"s1\"} 29802.0",
            "tallyring_keys{shard=\"s1\"} 20000.0");
  }

  @Test
  void aDeletionAdmitsTheNextOldestAndLowersNoCounter() {
    ShardMeters meters = shard("s1", 5, 6);
    meters.metrics().follow(tenants(1, 4), 6, quotas);

    assertThat(Scraped.values(meters, HITS, "namespace", "(other)")).containsExactly(9.0);
    assertThat(Scraped.values(meters, HITS, "namespace", "t0")).isEmpty();
    assertThat(Scraped.values(meters, HITS, "namespace", "t1")).containsExactly(1.0, 1.0, 1.0);
    assertThat(Scraped.values(meters, "tallyring.metric.keys", "namespace", "t2")).hasSize(3);
  }

  @Test
  void withoutACapEveryMetricHasSeriesButNoRegisteredMeter() {
    assertThat(Scraped.values(shard("s1", 500, 0), HITS)).hasSize(1_500).containsOnly(1.0);
    assertThat(registry.getMeters()).allMatch(meter -> meter.getId().getTag("namespace") == null);
  }
}
