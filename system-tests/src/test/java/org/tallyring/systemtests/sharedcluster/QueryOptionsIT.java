package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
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
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Combinations of query options that once gave wrong results, and those that are rejected. */
@Tag(Tier.EXTENDED)
final class QueryOptionsIT {

  private static final String M = "options/metrics/m/";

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
        {"name":"options","metrics":[
          {"name":"m","labels":["country","device"]},{"name":"n","labels":["country"]},"tied",
          {"name":"flooded","labels":["country"]},{"name":"users","strategy":"distinct"},
          {"name":"hitters","strategy":"heavy_hitters"},{"name":"money","scale":2}]}""");
    List<String> events =
        new ArrayList<>(
            List.of(
                event("m", "a", 2, 1, "\"country\":\"DE\""),
                event("m", "a", 2, 100, "\"country\":\"FR\""),
                event("m", "b", 1, 5, "\"country\":\"DE\",\"device\":\"phone\""),
                event("m", "b", 2, 3, "\"country\":\"US\",\"device\":\"phone\""),
                event("n", "a", 2, 2, "\"country\":\"DE\""),
                event("n", "a", 2, 200, "\"country\":\"FR\"")));
    for (String key : List.of("a", "b", "c")) {
      events.add(event("tied", key, 1, 7, ""));
      events.add(event("tied", key, 2, 7, ""));
    }
    post("/options/events", String.join("\n", events));
  }

  private static String event(String metric, String key, int day, int delta, String labels) {
    return "{\"metric\":\"%s\",\"key\":\"%s\",\"time\":\"2024-05-0%dT12:00:00Z\",\"delta\":%d,\"labels\":{%s}}"
        .formatted(metric, key, day, delta, labels);
  }

  private static void post(String path, String body) {
    RestResponse response = cluster.api().post("/v1/namespaces" + path, body);
    assertThat(response.status()).as("%s", response.body()).isLessThan(300);
  }

  private static JsonNode get(String path) {
    RestResponse response = cluster.api().get("/v1/namespaces/" + path);
    assertThat(response.status()).as("%s", response.body()).isEqualTo(200);
    return response.body();
  }

  private static List<String> items(JsonNode ranking) {
    return ranking
        .path("items")
        .valueStream()
        .map(item -> item.path("id").asText() + " " + item.path("count"))
        .toList();
  }

  @Test
  void theReleasedScopeOfLabelFiltersStaysAndHasANote() {
    JsonNode released = get(M + "top-k?where=country=DE&include=n");
    assertThat(released.at("/items/1/included/n").asLong()).isEqualTo(202);
    assertThat(released.path("note").asText()).contains("filter_scope=all");
    assertThat(items(get(M + "top-k?where=country=DE,m%3E=50"))).containsExactly("a 1");

    JsonNode all = get(M + "top-k?where=country=DE&include=n&filter_scope=all");
    assertThat(all.at("/items/1/included/n").asLong()).isEqualTo(2);
    assertThat(all.has("note")).isFalse();
    assertThat(items(get(M + "top-k?where=country=DE,m%3E=50&filter_scope=all"))).isEmpty();
  }

  @Test
  void aFilteredRankingIsNotExactAfterLabelOverflow() {
    post(
        "/options/events",
        IntStream.range(0, 1_000)
            .mapToObj(i -> event("flooded", "leader", 2, 1, "\"country\":\"junk-" + i + "\""))
            .collect(Collectors.joining("\n")));
    post("/options/events", event("flooded", "leader", 2, 500, "\"country\":\"DE\""));

    JsonNode top = get("options/metrics/flooded/top-k?where=country=DE");

    assertThat(top.path("exact").asBoolean()).as("%s", top).isFalse();
    assertThat(top.path("max_error").asLong()).isGreaterThanOrEqualTo(500);
  }

  @Test
  void equalTiesShowNoMovementBetweenIdenticalDays() {
    JsonNode top =
        get("options/metrics/tied/top-k?window=day&at=2024-05-02&compare=period&ties=equal");

    assertThat(top.path("items").findValuesAsText("rank")).hasSize(6).containsOnly("1");
  }

  @Test
  void theCommandLinePrintsAComparedScoreInWholeUnits() {
    Tally.Outcome top =
        cluster
            .tally()
            .run(
                "top",
                "--namespace=options --metric=m --window=day --at=2024-05-02 --score=1*m --compare=period"
                    .split(" "));

    assertThat(top.exitCode()).as(top.stderr()).isZero();
    assertThat(top.stdout()).contains("101").doesNotContain("000000");
  }

  @Test
  void atWithoutAWindowHasANote() {
    assertThat(get(M + "top-k?at=2024-05-02").path("note").asText()).contains("at has no effect");
  }

  @Test
  void repeatedFiltersAreSeparate() {
    assertThat(items(get(M + "top-k?where=country=DE&where=device!=phone"))).containsExactly("a 1");
  }

  /**
   * On any date, one of these spans or its comparison period contains a daylight saving transition.
   */
  @ParameterizedTest
  @ValueSource(strings = {"90d", "180d"})
  void aSpanOfDaysThatEndsNowSurvivesDaylightSavingTime(String last) {
    post("", "{\"name\":\"dst" + last + "\",\"time_zone\":\"Europe/Berlin\"}");
    long before = Instant.now().minus(Duration.ofDays(3)).toEpochMilli();
    post(
        "/dst" + last + "/events",
        "{\"metric\":\"clicks\",\"key\":\"a\",\"delta\":5,\"time\":" + before + "}");
    String top = "dst" + last + "/metrics/clicks/top-k?last=" + last;

    assertThat(items(get(top))).containsExactly("a 5");
    assertThat(get(top + "&compare=period").has("compared")).isTrue();
  }

  @Test
  void aDateRangeMayOmitItsStartOrBeWidened() {
    assertThat(items(get(M + "top-k?end=2024-05-02"))).containsExactly("b 5");
    JsonNode wider =
        get(M + "top-k?start=2024-05-02T12:00:30&end=2024-05-02T12:10:30&align=around");
    assertThat(items(wider)).containsExactly("a 101", "b 3");
    assertThat(wider.path("wider").asBoolean()).isTrue();
  }

  @Test
  void zerosAreTheExistingKeysOfTheNamespaceForEveryStrategy() {
    post(
        "",
        """
        {"name":"zeros","metrics":["fixed",{"name":"morris","strategy":"morris"},
          {"name":"sliding","strategy":"sliding_window","horizon":"1h"},{"name":"users","strategy":"distinct"},
          {"name":"hitters","strategy":"heavy_hitters"}]}""");
    // A deleted key leaves a tombstone while its event id is known.
    post(
        "/zeros/events",
        """
        {"metric":"fixed","key":"deleted","event_id":"1"}
        {"metric":"fixed","key":"sold-out","delta":2}
        {"metric":"fixed","key":"sold-out","delta":-2}
        {"metric":"hitters","key":"unheld"}
        {"metric":"fixed","key":"top"}
        {"metric":"morris","key":"top"}
        {"metric":"sliding","key":"top"}
        {"metric":"users","key":"top","user":"ann"}""");
    try (TallyringClient client = TallyringClient.builder().servers(cluster.address()).build()) {
      client.namespaces().deleteKeys("zeros", "deleted");
    }

    for (String metric : List.of("fixed", "morris", "sliding", "users")) {
      String route = "zeros/metrics/" + metric;
      assertThat(items(get(route + "/top-k?zeros=true"))).containsExactly("top 1", "sold-out 0");
      assertThat(get(route + "/ranks/sold-out?zeros=true").path("rank").asInt()).isEqualTo(2);
      assertThat(get(route + "/ranks/deleted?zeros=true").path("rank").asInt()).isZero();
    }
    String named = "{\"zeros\":true,\"by\":\"key\",\"key\":[\"deleted\",\"sold-out\",\"unknown\"]}";
    assertThat(items(cluster.api().post("/v1/namespaces/zeros/query", named).body()))
        .containsExactly("sold-out 0");
  }

  /** The aggregator caches the top keys of a final window, and shards the ranking of pages. */
  @ParameterizedTest
  @ValueSource(strings = {"top-k", "ranking"})
  void aNewKeyJoinsTheZerosOfAFinalWindow(String route) {
    String namespace = "zeros-" + route;
    post("", "{\"name\":\"" + namespace + "\",\"metrics\":[\"m\",\"n\"]}");
    String query = namespace + "/metrics/m/" + route + "?window=month&at=2024-05&zeros=true";
    assertThat(items(get(query))).isEmpty();

    post("/" + namespace + "/events", "{\"metric\":\"n\",\"key\":\"new\"}");

    await().untilAsserted(() -> assertThat(items(get(query))).containsExactly("new 0"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | top-k?where=m%3C=3
          true  | total?where=m=0&keys=true
          true  | ranking?where=n!=1
          false | top-k?where=m%3C=3&zeros=true
          false | top-k?where=m%3C=3,m%3E0
          false | top-k?where=n=0,m%3E=1
          false | top-k?where=n%3E0
          false | total?where=m=0
          """)
  void aConditionThatAdmitsZeroHasANote(boolean noted, String query) {
    assertThat(get(M + query).path("note").asText().contains("zeros=true")).isEqualTo(noted);
  }

  /** The table "Rejected combinations" of docs/reference/queries.md. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          BAD_WINDOW     | "compare":"period"
          BAD_LABEL      | "by":"device","include":"n"
          BAD_LABEL      | "by":"device","score":"n/m"
          BAD_PARAMETER  | "by":"country,country"
          BAD_PARAMETER  | "by":"weekday,hour_of_day"
          BAD_PARAMETER  | "by":"weekday","step":"day"
          BAD_PARAMETER  | "page_size":5,"k":5
          BAD_PARAMETER  | "page_size":5,"step":"day"
          BAD_PARAMETER  | "page_size":5,"by":"weekday"
          BAD_PARAMETER  | "page_size":5,"by":"country,key"
          BAD_PARAMETER  | "trending":true,"score":"1*m"
          BAD_PARAMETER  | "trending":true,"compare":"week"
          BAD_PARAMETER  | "expected":true,"step":"day","by":"country"
          BAD_PARAMETER  | "min_score":0
          BAD_WINDOW     | "anomalies":true,"step":"month"
          BAD_STRATEGY   | "anomalies":true,"metric":"hitters","key":"a"
          BAD_PARAMETER  | "trending":true,"by":"weekday"
          BAD_WINDOW     | "trending":true,"window":"month"
          BAD_WINDOW     | "window":"month","compare":"week"
          BAD_PARAMETER  | "zeros":true,"by":"country,key"
          BAD_PARAMETER  | "zeros":true,"trending":true
          BAD_PARAMETER  | "zeros":true,"steps":"m,n"
          BAD_STRATEGY   | "zeros":true,"by":"key","metric":"hitters"
          BAD_PARAMETER  | "window":"day","where":"compared.m>0"
          BAD_PARAMETER  | "window":"day","where":"compared.m>0","compare":"period","step":"hour"
          BAD_STRATEGY   | "steps":"users,users"
          BAD_STRATEGY   | "steps":"m,money,money"
          BAD_PARAMETER  | "step":"day","compare":"previous"
          BAD_PARAMETER  | "trending":true,"window":"day","baseline_hours":3
          BAD_PARAMETER  | "cohorts":true,"step":"month","by":"country"
          BAD_PARAMETER  | "steps":"m,n","include":"n"
          BAD_STRATEGY   | "metric":"users","cohorts":true,"step":"month"
          BAD_STRATEGY   | "metric":"hitters"
          BAD_STRATEGY   | "metric":"hitters","rank_of":"a"
          """)
  void aMeaninglessCombinationIsRejected(String reason, String parameters) {
    RestResponse response =
        cluster.api().post("/v1/namespaces/options/query", "{" + parameters + "}");

    assertThat(response.body().path("reason").asText()).as("%s", response.body()).isEqualTo(reason);
    assertThat(response.status()).isBetween(400, 499);
  }

  @Test
  void case67SelectsWeeksDateRangesAndYears() {
    post("", "{\"name\":\"case67\",\"retention\":\"day=4000d\"}");
    replay("case67", "report-67-week-quarter-year/points.csv", "player", "points");
    String clicks = "case67/metrics/clicks/";

    assertThat(items(get(clicks + "top-k?window=week&at=2025-11-04"))).containsExactly("bob 3");
    assertThat(items(get(clicks + "top-k?start=2025-11-01&end=2025-11-15")))
        .containsExactly("bob 3");
    assertThat(
            get(clicks + "total?window=year&at=2025-06-01&compare=year").findValuesAsText("total"))
        .containsExactly("10", "5");
  }

  @Test
  void case72FindsKeysByPrefix() {
    replay("case72", "report-72-search-keys/views.csv", "page", "views");

    JsonNode top = get("case72/metrics/clicks/top-k?prefix=/blog/");

    assertThat(items(top)).containsExactly("/blog/one 2", "/blog/two 1");
    assertThat(top.path("total_count").asLong()).isEqualTo(3);
  }

  @Test
  void case161ReturnsTheGlobalRanksOfFriends() {
    Path points = caseFile("report-161-global-ranks-of-friends/points.csv");
    cluster
        .tally()
        .replay(points, "case161", "--metric", "points", "--key", "player", "--delta", "points")
        .assertSuccess();
    String ranks = "case161/metrics/points/ranks?";

    JsonNode friends = get(ranks + "key=bob&key=dee");

    assertThat(friends.path("items"))
        .hasToString(
            "[{\"key\":\"bob\",\"count\":70,\"rank\":2},{\"key\":\"dee\",\"count\":50,\"rank\":4}]");
    assertThat(friends.path("total").asInt()).isEqualTo(4);
    assertThat(cluster.tally().succeed("rank dee eve bob --namespace case161 --output csv").lines())
        .containsExactly("rank,key,count", "4,dee,50", "0,eve,0", "2,bob,70");
    assertThat(get(ranks + "key=bob").path("rank").asInt()).isEqualTo(2);
    assertThat(get(ranks + "key=bob;key=dee").path("id").asText()).isEqualTo("bob;key=dee");
    assertThat(
            cluster.api().get("/v1/namespaces/" + ranks + "key=bob&key=dee&neighbors=1").status())
        .isEqualTo(400);
    assertThat(cluster.api().post("/v1/namespaces/case161/query", "{\"ranks_of\":[]}").status())
        .isEqualTo(400);
  }

  private static Path caseFile(String name) {
    Path file = BuildPaths.data().resolveSibling("cases").resolve(name);
    assumeTrue(Files.exists(file), () -> "optional test data is absent: " + file);
    return file;
  }

  private static void replay(String namespace, String name, String key, String delta) {
    Path file = caseFile(name);
    cluster
        .tally()
        .replay(file, namespace, "--key", key, "--time", "time", "--delta", delta)
        .assertSuccess();
  }
}
