package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** The times that conditions, short spans, default steps and comparisons read. */
@Tag(Tier.EXTENDED)
final class PeriodsIT {

  @SuppressWarnings("TimeInStaticInitializer") // All tests share the events around this time.
  private static final Instant NOW = Instant.now();

  private static final LocalDate TODAY = LocalDate.ofInstant(NOW, ZoneOffset.UTC);
  private static final String SOLD = "periods/metrics/sold/";

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void load() {
    cluster = Standalone.shared(processes);
    post(
        "",
        """
        {"name":"periods","metrics":["sold","daily",{"name":"stock","minimum":0},{"name":"price","strategy":"last"}]}\
        """);
    for (String event :
        List.of(
            "lamp stock 9 20",
            "desk stock 50 20",
            "mug stock 40 20",
            "lamp sold 9 3",
            "desk sold 5 3",
            "mug sold 3 3",
            "mug sold 100 30",
            "lamp stock -9 3",
            "desk stock -5 3",
            "mug stock -3 3",
            "mug stock 10 1",
            "desk price 200 20",
            "mug price 8 20",
            "mug price 300 1")) {
      String[] parts = event.split(" ", -1);
      record(parts[0], parts[1], parts[2], daysAgo(Integer.parseInt(parts[3])) + "T12:00:00Z");
    }
    post("", "{\"name\":\"periods-past\",\"metrics\":[\"m\"],\"retention\":\"day=1000d\"}");
    post(
        "/periods-past/events",
        LocalDate.of(2022, 10, 1)
            .datesUntil(LocalDate.of(2024, 4, 1))
            .map(date ->
                "{\"metric\":\"m\",\"key\":\"a\",\"delta\":%d,\"time\":\"%sT12:00:00Z\"}"
                    .formatted(date.getDayOfMonth(), date))
            .collect(Collectors.joining("\n")));
  }

  private static LocalDate daysAgo(int days) {
    return TODAY.minusDays(days);
  }

  private static void record(String key, String metric, String amount, Object time) {
    post(
        "/periods/events",
        "{\"key\":\"%s\",\"metric\":\"%s\",\"%s\":%s,\"time\":\"%s\"}"
            .formatted(key, metric, metric.equals("price") ? "value" : "delta", amount, time));
  }

  private static void post(String path, String body) {
    RestResponse response = cluster.api().post("/v1/namespaces" + path, body);
    assertThat(response.status()).as("%s", response.body()).isLessThan(300);
  }

  private static JsonNode get(String path) {
    RestResponse response = cluster.api().get("/v1/namespaces/" + path.replace(">", "%3E"));
    assertThat(response.status()).as("%s", response.body()).isEqualTo(200);
    return response.body();
  }

  private static List<String> column(JsonNode rows, String pointer) {
    return rows.valueStream().map(row -> row.at(pointer).asText()).toList();
  }

  private static long sum(JsonNode series, String field) {
    return series.path("points").valueStream().mapToLong(point -> point.path(field).asLong()).sum();
  }

  @ParameterizedTest
  @CsvSource({"stock>0, desk mug", "price>100, desk mug", "sold>8, lamp", "sold@all>8, lamp mug"})
  void aConditionReadsTheLevelOfAStock(String condition, String keys) {
    assertThat(column(get(SOLD + "top-k?last=7d&where=" + condition).path("items"), "/id"))
        .containsExactly(keys.split(" ", -1));
  }

  @Test
  void aPastTimeHasTheLevelsAtItsEnd() {
    JsonNode items =
        get(SOLD + "top-k?include=stock,price,sold@all&window=day&at=" + daysAgo(3)).path("items");

    assertThat(column(items, "/included/stock")).containsExactly("0", "45", "37");
    assertThat(column(items, "/included/price")).containsExactly("null", "200", "8");
    assertThat(column(items, "/included/sold@all")).containsExactly("9", "5", "103");
  }

  @Test
  void eachStepHasTheLevelsAtItsEnd() {
    JsonNode points =
        get(SOLD
                + "series/mug?step=day&include=stock,price&start=%s&end=%s"
                    .formatted(daysAgo(4), TODAY))
            .path("points");

    assertThat(column(points, "/included/stock")).containsExactly("40", "37", "37", "47");
    assertThat(column(points, "/included/price")).containsExactly("8", "8", "8", "300");
  }

  @Test
  void theCommandLineIncludesALevel() {
    assertThat(
            cluster
                .tally()
                .succeed(
                    "top --namespace periods --last 7d --where stock@all>0 --include sold@all --output csv")
                .lines())
        .containsExactly("rank,key,count,sold@all", "1,desk,5,5", "2,mug,3,103");
  }

  @ParameterizedTest
  @ValueSource(strings = {"counts/a?", "total?", "top-k?", "series?step=minute&"})
  void aShortSpanCoversItsLengthAndIsNotExact(String route) {
    JsonNode result = get("periods-past/metrics/m/" + route + "last=1m&at=2024-03-31T12:01:00.5Z");
    JsonNode aligned = get("periods-past/metrics/m/" + route + "last=1m&at=2024-03-31T12:01:00Z");

    assertThat(result.path("start").asText()).isEqualTo("2024-03-31T12:00:00Z");
    assertThat(result.path("exact").asBoolean()).isFalse();
    assertThat(aligned.path("exact").asBoolean()).isTrue();
  }

  @Test
  void aSeriesWithoutAStepCoversItsWholeTime() {
    for (int days = 0; days < 60; days++) {
      record("a", "daily", "1", NOW.minus(Duration.ofDays(days)));
    }
    JsonNode series = get("periods/metrics/daily/series/a?start=" + daysAgo(60));

    assertThat(series.path("window").asText()).isEqualTo("day");
    assertThat(sum(series, "count")).isEqualTo(60);
  }

  @ParameterizedTest
  @CsvSource({
    "2023-11, period",
    "2023-12, period",
    "2024-02, period",
    "2024-02, year",
    "2023-11, year"
  })
  void theEarlierLineOfAMonthAddsUpToTheEarlierTotal(String month, String compare) {
    String time = "window=month&at=" + month + "&compare=" + compare;
    JsonNode total = get("periods-past/metrics/m/total?" + time).path("compared");
    JsonNode series = get("periods-past/metrics/m/series?step=day&" + time);

    assertThat(sum(series, "compared_count")).isEqualTo(total.path("total").asLong());
    assertThat(series.at("/compared/start")).isEqualTo(total.path("start"));
    assertThat(series.at("/compared/end")).isEqualTo(total.path("end"));
    assertThat(column(series.path("points"), "/compared_count").subList(0, 28))
        .isEqualTo(column(series.path("points"), "/count").subList(0, 28));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"last\":\"30d\",\"k\":100",
        "\"last\":\"98h\",\"k\":1000,\"compare\":\"period\""
      })
  void tooManyZerosAreRejectedBeforeAnyRangeBuildsThem(String options) {
    String keys =
        IntStream.range(0, 10_000).mapToObj("\"k%d\""::formatted).collect(Collectors.joining(","));
    RestResponse response =
        cluster
            .api()
            .post(
                "/v1/namespaces/periods/query",
                "{\"by\":\"key\",\"step\":\"hour\",\"zeros\":true,%s,\"key\":[%s]}"
                    .formatted(options, keys));

    assertThat(response.body().path("reason").asText()).isEqualTo("QUERY_LIMIT");
  }
}
