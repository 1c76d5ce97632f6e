package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.MetricStats;
import org.tallyring.proto.v1.Morris;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.docs.MonitoringFiles;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Checks that {@code /metrics} matches the recorded increments exactly. */
@Tag(Tier.INTEGRATIONS)
final class MetricsIT {

  private static final String NAMESPACE = "metered";
  private static final String[] CLICKS = {"namespace=\"metered\"", "metric=\"clicks\""};
  private static final String[] VIEWS = {"namespace=\"metered\"", "metric=\"views\""};

  private static final int KEYS = 500;
  private static final int CLICKED = 3 * KEYS;
  private static final int VIEWED = KEYS / 2;
  private static final int OLD = 7;

  /** Beyond the retention of minute and hour buckets. */
  private static final Duration AGE = Duration.ofDays(60);

  @RegisterExtension static final Processes processes = new Processes();

  private static Increment.Builder increment(String metric, String key) {
    return Increment.newBuilder()
        .setMetric(metric)
        .setKey(ByteString.copyFromUtf8(key))
        .setDelta(1);
  }

  /** Records clicks (a third of them twice), a few old clicks, and views in a Morris metric. */
  static void record(ClusterApi api) {
    api.createNamespace(
        NamespaceDefinition.newBuilder()
            .setName(NAMESPACE)
            .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
            .addMetrics(
                MetricDefinition.newBuilder()
                    .setName("views")
                    .setMorris(Morris.getDefaultInstance())));
    for (int round = 0; round < 3; round++) {
      List<Increment> increments = new ArrayList<>();
      for (int i = 0; i < KEYS; i++) {
        increments.add(increment("clicks", "key-" + i).build());
      }
      RecordRequest request =
          RecordRequest.newBuilder()
              .setNamespace(NAMESPACE)
              .setRequestId(ByteString.copyFromUtf8("request-number-" + round))
              .addAllIncrements(increments)
              .build();
      assertThat(api.counters().record(request).getApplied()).isEqualTo(KEYS);
      if (round == 0) {
        assertThat(api.counters().record(request).getDuplicate()).isEqualTo(KEYS);
      }
    }
    List<Increment> views = new ArrayList<>();
    for (int i = 0; i < VIEWED; i++) {
      views.add(increment("views", "key-" + i).build());
    }
    assertThat(record(api, views)).isEqualTo(VIEWED);
    long old = System.currentTimeMillis() - AGE.toMillis();
    List<Increment> oldClicks = new ArrayList<>();
    for (int i = 0; i < OLD; i++) {
      oldClicks.add(increment("clicks", "key-" + i).setEventTimeMillis(old).build());
    }
    assertThat(record(api, oldClicks)).isEqualTo(OLD);
  }

  private static long record(ClusterApi api, List<Increment> increments) {
    return api.counters()
        .record(
            RecordRequest.newBuilder().setNamespace(NAMESPACE).addAllIncrements(increments).build())
        .getApplied();
  }

  /** Waits for the meters to refresh, then compares them with the input and with the stats API. */
  static void assertExported(Supplier<Scrape> scrapes, ClusterApi api, int ranges) {
    await("a round of all ranges")
        .pollInterval(Duration.ofMillis(500))
        .until(() ->
            scrapes.get().sum("tallyring_metric_hits_total", CLICKS) == CLICKED + OLD
                && scrapes.get().sum("tallyring_metric_keys", VIEWS) == VIEWED);
    Scrape exported = scrapes.get();
    assertThat(exported.sum("tallyring_metric_hits_total", VIEWS)).isEqualTo(VIEWED);
    assertThat(exported.sum("tallyring_metric_keys", CLICKS)).isEqualTo(KEYS);
    assertThat(exported.sum("tallyring_late_increments_total", CLICKS)).isEqualTo(OLD);
    assertThat(exported.sum("tallyring_beyond_retention_increments_total", CLICKS)).isEqualTo(OLD);
    assertThat(exported.sum("tallyring_increments_total")).isEqualTo(CLICKED + OLD + VIEWED);
    assertThat(exported.sum("tallyring_duplicate_increments_total")).isEqualTo(KEYS);
    assertThat(exported.sum("tallyring_ranges", "state=\"serving\"")).isEqualTo(ranges);
    assertThat(exported.sum("tallyring_keys")).isEqualTo(KEYS);
    assertThat(exported.sum("tallyring_journal_append_duration_seconds_count")).isPositive();
    assertThat(exported.sum("tallyring_lost_ranges_total")).isZero();
    // The old clicks came last, and must not have lowered it.
    String watermark = "tallyring_watermark_timestamp_seconds";
    assertThat(exported.sum(watermark, CLICKS[0]) / exported.count(watermark, CLICKS[0]))
        .isCloseTo(System.currentTimeMillis() / 1e3, within(600.0));
    assertThat(exported.count("tallyring_metric_strategy", "strategy=\"morris\""))
        .isEqualTo(exported.count("tallyring_metric_strategy", VIEWS))
        .isPositive();
    for (MetricStats stats :
        api.admin()
            .getMetricStats(GetMetricStatsRequest.newBuilder().setNamespace(NAMESPACE).build())
            .getMetricsList()) {
      String[] labels = stats.getMetric().getName().equals("clicks") ? CLICKS : VIEWS;
      assertThat(exported.sum("tallyring_metric_hits_total", labels)).isEqualTo(stats.getHits());
      assertThat(exported.sum("tallyring_metric_keys", labels)).isEqualTo(stats.getKeys());
      assertThat(exported.sum("tallyring_metric_entries", labels)).isEqualTo(stats.getEntries());
      assertThat(exported.sum("tallyring_metric_pruned_entries_total", labels))
          .isEqualTo(stats.getPruned());
    }
    assertThat(exported.samples())
        .allMatch(sample -> sample.matches("(tallyring|process|system|jvm)_.*"));
    assertThat(exported.samples()).noneMatch(sample -> sample.contains("key-1"));
  }

  /** Reuses an event id with a different delta, which the range rejects. */
  private static void recordConflictingEventId(ClusterApi api) {
    Increment identified =
        increment("clicks", "sofa").setEventId(ByteString.copyFromUtf8("order")).build();
    api.counters()
        .record(
            RecordRequest.newBuilder()
                .setNamespace(NAMESPACE)
                .setOutcomesByRow(true)
                .addAllIncrements(List.of(identified, identified.toBuilder().setDelta(2).build()))
                .build());
  }

  private static void assertRulesAndDashboardsUseExportedMetrics(Scrape scrape) {
    Set<String> exported =
        scrape.samples().stream()
            .map(sample -> sample.split("[{ ]", 2)[0])
            .collect(Collectors.toSet());
    Set<String> referenced = MonitoringFiles.metricNames();
    // This cluster has no TLS. SecurityIT checks this metric.
    referenced.remove("tallyring_certificate_left_seconds");
    // A standalone has no replicas to compare. StaleReplicaIT checks these.
    referenced.removeIf(name -> name.startsWith("tallyring_bookie_"));
    assertThat(referenced).hasSizeGreaterThan(15).isSubsetOf(exported);
  }

  @Test
  void aStandaloneExportsAggregatorAndShardMetrics() {
    try (Standalone cluster = Standalone.start(processes)) {
      record(cluster.api());

      assertExported(() -> Scrape.of(cluster.address()), cluster.api(), Standalone.RANGES);
      assertThat(Scrape.of(cluster.address()).count("tallyring_keys")).isEqualTo(3);
      assertThat(Scrape.of(cluster.address()).count("tallyring_collection_ranges")).isEqualTo(1);

      recordConflictingEventId(cluster.api());
      cluster.tally().run("top", "--window", "all");
      assertRulesAndDashboardsUseExportedMetrics(Scrape.of(cluster.address()));
    }
  }
}
