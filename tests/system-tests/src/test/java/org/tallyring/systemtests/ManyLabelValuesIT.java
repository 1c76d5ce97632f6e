package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Lists;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/**
 * Queries labels that have thousands of values, of which one exceeds the cardinality limit. That
 * degrades the status, so the cluster is not shared.
 */
@Tag(Tier.EXTENDED)
final class ManyLabelValuesIT {

  private static final int CATEGORIES = 2_557;

  /** The exempt values and those of one day. The absence of a value is one of each. */
  private static final int KEPT_SELLERS = 9_999 + 999;

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  private static Standalone cluster;

  @BeforeAll
  static void start() {
    cluster = Standalone.start(processes);
    post(
        "",
        """
        {"name":"shop","metrics":[
          {"name":"sales","labels":["seller","category"]},
          {"name":"price","strategy":"max","labels":["seller","category"]},
          {"name":"buyers","strategy":"distinct","labels":["seller","category"]}]}
        """);
    record("sales", "\"delta\":1", "\"delta\":5000");
    record("price", "\"value\":1", "\"value\":5000");
    record("buyers", "\"user\":\"ada\"", "\"user\":\"bob\"");
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  /** Fills the limit of one range, and then records the seller {@code late} in the category c0. */
  private static void record(String metric, String amount, String lateAmount) {
    String event =
        """
        {"key":"lamp","metric":"%s",%s,"time":"2024-03-31T10:00:00Z","labels":{"seller":"%s","category":"c%d"}}
        """;
    List<String> events =
        IntStream.range(0, KEPT_SELLERS)
            .mapToObj(i -> event.formatted(metric, amount, "s" + i, i % CATEGORIES))
            .toList();
    Lists.partition(events, 1_000).forEach(some -> post("/shop/events", String.join("", some)));
    post("/shop/events", event.formatted(metric, lateAmount, "late", 0));
  }

  private static void post(String path, String body) {
    RestResponse response = cluster.api().post("/v1/namespaces" + path, body);
    assertThat(response.status() / 100).as("%s", response.body()).isEqualTo(2);
  }

  private static JsonNode get(String query) {
    return cluster.api().get("/v1/namespaces/shop/metrics/" + query + "&window=all").body();
  }

  @ParameterizedTest
  @ValueSource(strings = {"sales/top-k?by=category,key", "sales/ranks/lamp?by=category"})
  void keysAreRankedInEveryGroup(String query) {
    JsonNode result = get(query);

    assertThat(result.path("rows").size()).isEqualTo(CATEGORIES);
    assertThat(result.path("exact").asBoolean()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"sales, 5005", "price, 5000", "buyers, 2"})
  void theOtherLabelStaysExact(String metric, long total) {
    JsonNode result = get(metric + "/total?where=category=c0");

    assertThat(result.path("total").asLong()).isEqualTo(total);
    assertThat(result.path("max_error").asLong()).isZero();
  }

  @Test
  void aBreakdownReportsTheUnknownValues() {
    JsonNode result = get("sales/total?by=seller&where=category=c0");

    assertThat(result.path("rows").size()).isEqualTo(5);
    assertThat(List.of("unknown", "others", "total"))
        .map(field -> result.path(field).asLong())
        .containsExactly(5_000L, 5_000L, 5_005L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "sales/total?where=seller=late",
        "sales/total?where=seller!=s7",
        "sales/top-k?where=seller=late",
        "sales/ranking?where=seller=late&format=csv",
        "sales/counts/lamp?where=seller=late",
        "sales/ranks/lamp?where=seller=late",
        "sales/ranks?by=seller&value=late",
        "price/top-k?where=seller=late",
        "buyers/total?where=seller=late"
      })
  void aResultThatMayLackIncrementsIsAnError(String query) {
    assertThat(get(query).path("reason").asText()).isEqualTo("LABEL_LIMIT");
  }

  @ParameterizedTest
  @CsvSource({
    "seller=late&allow_partial=true, 0",
    "seller=s9000, 1",
    "seller=late&where=category=c1, 0"
  })
  void otherFiltersHaveResults(String filter, String total) {
    assertThat(get("sales/total?where=" + filter).path("total").asText()).isEqualTo(total);
  }

  @Test
  void theStatusWarns() {
    Tally.Outcome status =
        await().until(() -> cluster.tally().run("status"), each -> each.exitCode() == 1);

    assertThat(status.stdout())
        .contains(
            "the label seller of the metric buyers in the namespace shop has too many values");
  }

  @ParameterizedTest
  @CsvSource({
    "sales, --where seller=late, a count of 5000",
    "sales, --where category=c0 --by seller, a count of 5000",
    "price, --where seller=late, values"
  })
  void everyExportReportsWhatItLacks(String metric, String options, String missing) {
    String[] arguments =
        "--namespace shop --metric %s --window day --format csv --to %s %s"
            .formatted(metric, processes.directory().resolve(metric + options.hashCode()), options)
            .split(" ");

    for (int run = 0; run < 2; run++) {
      Tally.Outcome export = cluster.tally().run("export", arguments);

      assertThat(export.exitCode()).as(export.stderr()).isEqualTo(3);
      assertThat(export.stderr())
          .contains("day 2024-03-31T00:00:00Z of " + metric + " lacks " + missing);
    }
  }
}
