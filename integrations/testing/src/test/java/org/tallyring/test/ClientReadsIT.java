package org.tallyring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tallyring.client.Increment;
import org.tallyring.client.MetricOptions;
import org.tallyring.client.Query;
import org.tallyring.client.QueryResult;
import org.tallyring.client.QueryResult.Row;
import org.tallyring.client.QueryWatch;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.WindowSelection;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Tests the client's reads against a real aggregator. */
@Tallyring(metrics = {"clicks", "views"})
@Tag(Tier.EXTENDED)
final class ClientReadsIT {

  private static final WindowSelection ALL = WindowSelection.allTime();
  private static final Query CLICKS = Query.of("clicks");

  @BeforeAll
  static void count(TallyringClient client) {
    // Keys trend only in the hour of their increments.
    Waits.awaitStableHour(ZoneOffset.UTC, Duration.ofSeconds(30));
    client.record(Increment.builder("clicks", "desk").delta(30).build());
    client.record(Increment.builder("clicks", "lamp").delta(20).build());
    client.record(Increment.builder("clicks", "vase").delta(10).build());
    client.record(Increment.builder("views", "vase").delta(300).build());
    client.flush();
  }

  @Test
  void ranksFilteredKeysByScore(TallyringClient client) {
    Query query =
        CLICKS
            .rankKeys()
            .k(2)
            .include("views")
            .where("clicks<30", "clicks>=10")
            .score("1*clicks+0.1*views");

    QueryResult top = client.query(query);

    assertThat(ranking(top)).containsExactly("1 vase 10", "2 lamp 20");
    assertThat(top.rows())
        .map(Row::included)
        .containsExactly(Map.of("views", 300L), Map.of("views", 0L));
    assertThat(top.rows())
        .map(row -> row.score().orElseThrow())
        .containsExactly(new BigDecimal("40"), new BigDecimal("20"));
    assertThat(top.totalCount()).hasValue(60);
    assertThat(ranking(client.async().query(query).join())).isEqualTo(ranking(top));
  }

  private static List<String> ranking(QueryResult result) {
    return result.rows().stream()
        .map(row -> row.rank() + " " + row.key() + " " + row.count())
        .toList();
  }

  @Test
  void decimalCountsAreScaledAndDistinguishZeroFromAbsent(
      TallyringServer server, TallyringClient client) {
    client
        .namespaces()
        .createMetric(server.namespace(), "lap", MetricOptions.defaults().min().scale(2));
    Increment.Builder lap = Increment.builder("lap", "desk");

    assertThat(client.recordAndCount(lap.value(5795).build()).join().count()).isEqualTo(5795);
    assertThat(client.decimalCount("lap", "desk")).contains(new BigDecimal("57.95"));
    client.recordAsync(lap.value(0).build()).join();

    assertThat(client.decimalCount("lap", "desk")).contains(new BigDecimal("0.00"));
    assertThat(client.decimalCount("lap", "lamp")).isEmpty();
    assertThat(client.decimalCount("views", "lamp")).contains(BigDecimal.ZERO);
  }

  @Test
  void mergedValuesKeepTheBestOfEachLabel(TallyringServer server, TallyringClient client) {
    client
        .namespaces()
        .createMetric(server.namespace(), "best", MetricOptions.defaults().max().labels("level"));
    long earlier = client.totals().applied();
    Random random = new Random(Seed.get());
    Map<String, Long> best = new HashMap<>();
    for (int i = 0; i < 5_000; i++) {
      String level = "level-" + random.nextInt(8);
      long score = random.nextInt();
      best.merge(level, score, Math::max);
      client.record(Increment.builder("best", "desk").label("level", level).value(score).build());
    }
    client.flush();

    assertThat(client.totals().applied() - earlier).isEqualTo(5_000);
    assertThat(client.query(Query.of("best").keys("desk").by("level")).rows())
        .map(row -> Map.entry(row.value(), row.count()))
        .containsExactlyInAnyOrderElementsOf(best.entrySet());
  }

  @Test
  void createMetricIsIdempotentAndRejectsOtherLabels(
      TallyringServer server, TallyringClient client) {
    for (int start = 0; start < 2; start++) {
      client.namespaces().createMetric(server.namespace(), "visits", "country");
    }
    client.record(Increment.builder("visits", "desk").label("country", "DE").build());
    client.flush();

    assertThat(client.query(Query.of("visits").keys("desk").by("country")).rows())
        .map(row -> Map.entry(row.value(), row.count()))
        .containsExactly(Map.entry("DE", 1L));
    assertThatThrownBy(
            () -> client.namespaces().createMetric(server.namespace(), "visits", "device"))
        .isInstanceOfSatisfying(
            TallyringException.class,
            failure ->
                assertThat(failure.reason()).isEqualTo(ErrorReason.ERROR_REASON_METRIC_EXISTS));
  }

  @Test
  void rankIncludesNeighbors(TallyringClient client) {
    QueryResult rank = client.query(CLICKS.rankOf("lamp", 1));

    assertThat(ranking(rank)).containsExactly("1 desk 30", "2 lamp 20", "3 vase 10");
    assertThat(rank.total().keys()).hasValue(3);
  }

  @Test
  void pagesHaveAllKeysInOrder(TallyringClient client) {
    QueryResult first = client.query(CLICKS.rankKeys().page(2, ""));
    QueryResult second = client.query(CLICKS.rankKeys().page(2, first.nextPageToken()));

    assertThat(ranking(first)).containsExactly("1 desk 30", "2 lamp 20");
    assertThat(ranking(second)).containsExactly("3 vase 10");
    assertThat(second.nextPageToken()).isEmpty();
  }

  @Test
  void newKeysAreTrending(TallyringClient client) {
    await()
        .untilAsserted(() ->
            assertThat(client.query(CLICKS.rankKeys().trending()).rows())
                .extracting(Row::key)
                .containsExactly("desk", "lamp", "vase"));
  }

  @Test
  void watchDeliversChanges(TallyringClient client) {
    List<QueryResult> updates = new CopyOnWriteArrayList<>();
    try (QueryWatch watch = client.watch(Query.of("views").rankKeys(), updates::add)) {
      await().until(() -> !updates.isEmpty());
      client.record("views", "clock");

      await()
          .untilAsserted(
              () -> assertThat(ranking(updates.get(updates.size() - 1))).contains("2 clock 1"));
      assertThat(watch.ended()).isNotDone();
    }
  }

  @Test
  void watchOfAnUnknownMetricFailsWithTheReason(TallyringClient client) {
    try (QueryWatch watch = client.watch(Query.of("returns").rankKeys(), ranking -> {})) {
      assertThatThrownBy(() -> watch.ended().join())
          .cause()
          .isInstanceOfSatisfying(
              TallyringException.class,
              failure ->
                  assertThat(failure.reason())
                      .isEqualTo(ErrorReason.ERROR_REASON_METRIC_NOT_FOUND));
    }
  }

  @Test
  void readsCountsAsynchronously(TallyringClient client) {
    assertThat(client.async().count("clicks", List.of("desk", "nothing"), ALL).join().byKey())
        .isEqualTo(Map.of("desk", 30L, "nothing", 0L));
  }
}
