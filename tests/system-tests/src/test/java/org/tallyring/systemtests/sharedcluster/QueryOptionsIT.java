package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.client.Query;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.WindowSelection;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetSeriesResponse;
import org.tallyring.proto.v1.Window;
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
          {"name":"users","strategy":"distinct"},
          {"name":"hitters","strategy":"heavy_hitters"},{"name":"money","scale":2}]}\
        """);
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
  void aLabelFilterAppliesToAllMetricsUnlessItsScopeIsTheRankedOne() {
    String included = M + "top-k?where=country=DE&include=n";
    assertThat(get(included).at("/items/1/included/n").asLong()).isEqualTo(2);
    assertThat(get(included + "&except=nobody").at("/items/1/included/n").asLong()).isEqualTo(2);
    assertThat(get(included + "&filter_scope=metric").at("/items/1/included/n").asLong())
        .isEqualTo(202);

    String condition = M + "top-k?where=country=DE,m%3E=50";
    assertThat(items(get(condition))).isEmpty();
    assertThat(items(get(condition + "&filter_scope=metric"))).containsExactly("a 1");
  }

  @Test
  void aKeyWithoutARankKeepsItsCounts() {
    post(
        "",
        """
        {"name":"unranked","metrics":["sales","views",{"name":"hitters","strategy":"heavy_hitters"}]}\
        """);
    post(
        "/unranked/events",
        String.join(
            "\n",
            event("sales", "lamp", 1, 9, ""),
            event("sales", "lamp", 2, 12, ""),
            event("views", "desk", 1, 50, ""),
            event("sales", "desk", 2, 11, ""),
            event("sales", "sofa", 1, 20, ""),
            event("sales", "sofa", 2, 5, "")));
    String sales = "unranked/metrics/sales/";
    String day = "window=day&at=2024-05-02&compare=period";
    String often = day + "&where=sales%3E=10";

    for (String query : List.of("top-k?", "ranking?", "ranks?key=lamp&key=desk&")) {
      JsonNode lamp = get(sales + query + often).at("/items/0/compared");
      assertThat(lamp.path("count").asLong()).as(query).isEqualTo(9);
      assertThat(lamp.path("rank").asLong(-1)).as(query).isZero();
    }
    assertThat(get(sales + "ranks/lamp?" + often).at("/compared/count").asLong()).isEqualTo(9);
    assertThat(get(sales + "ranks/sofa?" + often).path("count").asLong()).isEqualTo(5);
    JsonNode desk = get(sales + "top-k?include=views,hitters&" + day).at("/items/1");
    assertThat(desk.at("/compared/included/views").asLong()).isEqualTo(50);
  }

  @Test
  void aKeyIsFoundAfterAnyNumberOfParameters() {
    post("", "{\"name\":\"long\",\"metrics\":[\"sales\"]}");
    post("/long/events", event("sales", "lamp", 1, 9, "") + event("sales", "desk", 1, 5, ""));
    String ranks = "long/metrics/sales/ranks?window=all&";
    String excepts = "except=x&".repeat(1_100);

    assertThat(get(ranks + "key=desk&" + excepts + "key=lamp").findValuesAsText("rank"))
        .containsExactly("2", "1");
    assertThat(get(ranks + excepts + "key=desk").path("rank").asInt()).isEqualTo(2);
  }

  @Test
  void theOpenHourOfASlidingWindowHasItsHits() {
    post(
        "",
        "{\"name\":\"hits\",\"metrics\":[{\"name\":\"calls\",\"strategy\":\"sliding_window\",\"horizon\":\"1h\"}]}");
    post("/hits/events", "{\"metric\":\"calls\",\"key\":\"a\"}");
    String top = "hits/metrics/calls/top-k?";
    Instant first = Instant.parse(get(top + "window=hour&at=current").path("as_of").asText());

    // The first query may scan, and only later ones could use the collected rankings.
    await()
        .untilAsserted(() -> {
          JsonNode hour = get(top + "window=hour&at=current");
          assertThat(Instant.parse(hour.path("as_of").asText())).isAfter(first.plusSeconds(1));
          assertThat(items(hour)).isEqualTo(items(get(top + "window=hour&at=current&prefix=a")));
        });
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
          {"name":"hitters","strategy":"heavy_hitters"}]}\
        """);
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
        {"metric":"users","key":"top","user":"ann"}\
        """);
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
          BAD_PARAMETER  | "top":"overall","by":"country,key","step":"day"
          BAD_PARAMETER  | "top":"overall","rank_of":"a","step":"day"
          BAD_PARAMETER  | "value":"DE"
          BAD_PARAMETER  | "value":"DE","by":"country","rank_of":"a"
          BAD_PARAMETER  | "value":"DE","by":"country,key"
          BAD_PARAMETER  | "value":"DE","by":"country,device"
          BAD_PARAMETER  | "value":"DE","by":"country","step":"day"
          BAD_WINDOW     | "step":"30s","last":"1h"
          BAD_WINDOW     | "step":"0m","last":"1h"
          BAD_WINDOW     | "start":1714521600
          BAD_WINDOW     | "start":"202405010000"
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

  @Test
  void case157RejectsAListOfLabelsThatWouldMultiplyAnOrder() {
    Path orders = caseFile("report-157-product-in-two-categories/orders.jsonl");
    Tally.Outcome refused =
        cluster
            .tally()
            .replay(
                orders,
                "case157",
                "--metric",
                "orders",
                "--key",
                "product",
                "--label",
                "category=categories");
    assertThat(refused.exitCode()).isEqualTo(2);
    assertThat(refused.stderr()).contains("label column categories has several values in record 1");

    cluster
        .tally()
        .replay(orders, "case157", "--metric", "listed", "--key", "categories", "--key", "product")
        .assertSuccess();
    assertThat(items(get("case157/metrics/listed/top-k?prefix=sale%7C")))
        .containsExactly("sale|lamp 2");
    assertThat(cluster.api().get("/v1/namespaces/case157/metrics/orders/total").status())
        .as("the rejected import has created nothing")
        .isEqualTo(404);
  }

  @Test
  void case158PagesAndRanksTeams() throws IOException {
    post("", "{\"name\":\"case158\",\"metrics\":[{\"name\":\"xp\",\"labels\":[\"team\"]}]}");
    post(
        "/case158/events", Files.readString(caseFile("report-158-pages-of-a-team-board/xp.jsonl")));
    String board = "case158/metrics/xp/ranking?by=team&page_size=2";
    JsonNode first = get(board);
    post(
        "/case158/events",
        "{\"key\":\"dee\",\"metric\":\"xp\",\"delta\":25,\"labels\":{\"team\":\"gold\"}}");

    assertThat(first.findValuesAsText("value")).containsExactly("red", "blue");
    assertThat(first.has("note")).isFalse();
    assertThat(get(board + "&page_token=" + first.path("next_page_token").asText()).path("rows"))
        .hasToString(
            "[{\"value\":\"green\",\"count\":20,\"rank\":3},{\"value\":\"gold\",\"count\":10,\"rank\":4}]");
    String rank = "rank --namespace case158 --by team ";
    assertThat(cluster.tally().succeed(rank + "--value gold --neighbors 1 --output csv").lines())
        .containsExactly("rank,team,count", "1,red,40", "2,gold,35", "3,blue,30");
    assertThat(cluster.tally().succeed(rank + "--value gold").lines()).contains("#2 of 4");
    assertThat(cluster.tally().succeed(rank + "gold").stderr()).contains("--value gold");
  }

  @Test
  void aDateWithoutSeparatorsIsRejectedWithBothReadings() {
    assertThat(
            cluster
                .api()
                .get("/v1/namespaces/" + M + "total?end=202701040600")
                .body()
                .path("message")
                .asText())
        .contains("2027-01-04T06:00", "1976-06-04T01:50:40.600Z");
    assertThat(cluster.tally().run("record", "a", "--time", "20270104060000").stderr())
        .contains("2027-01-04T06:00:00", "2612-");
  }

  @Test
  void anExcludedKeyDoesNotChangeATrend() {
    post("", "{\"name\":\"bots\",\"metrics\":[\"clean\",\"noisy\"],\"retention\":\"day=4000d\"}");
    List<String> events = new ArrayList<>();
    for (int day = 1; day <= 29; day++) {
      String event =
          "{\"metric\":\"%s\",\"key\":\"%s\",\"delta\":%d,\"time\":\"2024-05-%02dT12:00:00Z\"}";
      for (String metric : List.of("clean", "noisy")) {
        events.add(event.formatted(metric, "lamp", day == 29 ? 300 : 100, day));
        events.add(event.formatted(metric, "desk", 200, day));
      }
      events.add(event.formatted("noisy", "bot", 1 + day * day * 7_919 % 90_000, day));
    }
    post("/bots/events", String.join("\n", events));
    String trend = "/trending?window=day&at=2024-05-29";

    JsonNode clean = get("bots/metrics/clean" + trend).path("items");
    assertThat(clean.at("/0/id").asText()).isEqualTo("lamp");
    assertThat(get("bots/metrics/noisy" + trend + "&except=bot").path("items")).isEqualTo(clean);
  }

  @Test
  void labelValuesThatSumToZeroOrHaveCommas() {
    post(
        "",
        "{\"name\":\"teams\",\"metrics\":[{\"name\":\"xp\",\"labels\":[\"team\"]},{\"name\":\"wins\",\"labels\":[\"team\",\"device\"]}]}");
    post(
        "/teams/events",
        String.join(
            "\n",
            event("wins", "a", 2, 9, "\"team\":\"blue\""),
            event("wins", "a", 1, 4, "\"team\":\"Korea, Republic of\",\"device\":\"tv\""),
            event("xp", "a", 2, 9, "\"team\":\"blue\""),
            event("xp", "b", 2, 5, "\"team\":\"red\""),
            event("xp", "b", 2, -5, "\"team\":\"red\""),
            event("xp", "c", 2, -1, "\"team\":\"gold\"")));
    String day = "?window=day&at=2024-05-02&by=team";

    JsonNode red = get("teams/metrics/xp/ranks" + day + "&value=red&zeros=true");
    assertThat(red.path("rank") + " of " + red.path("total")).isEqualTo("2 of 3");
    assertThat(
            cluster
                .tally()
                .succeed(
                    "ranking --namespace teams --metric xp --window day --at 2024-05-02 --by team --zeros --output csv")
                .lines())
        .containsExactly("team,count,rank", "blue,9,1", "red,0,2", "gold,-1,3");
    JsonNode then =
        get("teams/metrics/wins/ranks"
                + day
                + ",device&value=Korea,%20Republic%20of,tv&compare=period")
            .path("compared");
    assertThat(then.path("rank") + " with " + then.path("count")).isEqualTo("1 with 4");
  }

  @Test
  void theOverallTopKeysAreNotActiveWhereTheyHaveNoCount() {
    assertThat(
            get(M
                    + "series?by=key&k=2&top=overall&keys=true&step=day&start=2024-05-01&end=2024-05-04")
                .path("points")
                .findValuesAsText("keys"))
        .containsExactly("1", "2", "0");
  }

  @Test
  void theJavaClientTakesTheLastInstantOfADayAndRejectsAHugeQueryAtOnce() {
    try (TallyringClient client =
        TallyringClient.builder().servers(cluster.address()).namespace("options").build()) {
      Instant end = LocalDate.parse("2024-05-01").atTime(LocalTime.MAX).toInstant(ZoneOffset.UTC);
      WindowSelection day = WindowSelection.between(Instant.parse("2024-05-01T00:00:00Z"), end);
      assertThat(client.query(Query.of("m").window(day)).total().count()).isEqualTo(5);
      assertThat(client.count("m", List.of("b"), day).byKey()).containsEntry("b", 5L);

      String[] keys =
          IntStream.range(0, 3_000).mapToObj(i -> i + "k".repeat(2_000)).toArray(String[]::new);
      assertThatThrownBy(() -> client.query(Query.of("m").except(keys)))
          .isInstanceOfSatisfying(
              TallyringException.class,
              failure ->
                  assertThat(failure.reason())
                      .isEqualTo(ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE));
    }
  }

  @Test
  void theJdksClientStaysOnHttp1() throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + cluster.address() + "/metrics")).build();

    assertThat(HttpClient.newHttpClient().send(request, BodyHandlers.discarding()).version())
        .isEqualTo(HttpClient.Version.HTTP_1_1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEventWithTwoTagsDoesNotFailItsBatch(boolean segment) {
    String namespace = "tags-" + segment;
    post(
        "", "{\"name\":\"" + namespace + "\",\"metrics\":[{\"name\":\"m\",\"labels\":[\"tag\"]}]}");
    String events =
        Stream.of("\"a\",\"tags\":[\"x\"]", "\"b\",\"tags\":[\"x\",\"y\"]", "\"c\",\"tags\":[]")
            .map("{\"properties\":{\"product_id\":%s}}"::formatted)
            .toList()
            .toString();
    String route =
        "/" + namespace + "/events?metric=m&key=properties.product_id&label=tag=properties.tags";

    post(
        segment ? route : route + "&partial=true", segment ? "{\"batch\":" + events + "}" : events);

    assertThat(items(get(namespace + "/metrics/m/top-k?key=a&key=b&key=c")))
        .containsExactly("a 1", "c 1");
  }

  @Test
  void theRankOfAPairOfLabelValues() {
    JsonNode rank = get(M + "ranks?by=country,device&value=US,phone&neighbors=1");
    assertThat(rank.path("rank").asInt()).isEqualTo(3);
    assertThat(rank.at("/above/0/values")).hasToString("{\"country\":\"DE\",\"device\":\"phone\"}");
    assertThat(get(M + "ranks?by=country,device&value=US,tv").path("rank").asInt()).isZero();
  }

  @Test
  void case159HidesABannedPlayer() throws IOException {
    post("", "{\"name\":\"case159\",\"metrics\":[\"points\",\"banned\"]}");
    post(
        "/case159/events",
        Files.readString(caseFile("report-159-hide-a-banned-player/points.jsonl"))
            .replaceAll(".*banned.*", ""));
    String points = "case159/metrics/points/";
    assertThat(items(get(points + "top-k?except=mal&last=1h"))).containsExactly("ada 90", "bob 70");
    assertThat(get(points + "ranks/bob?except=mal").path("rank").asInt()).isEqualTo(2);

    // The ranking is maintained by now, and must skip the key's new increments too.
    post("/case159/events", "{\"key\":\"mal\",\"metric\":\"points\",\"delta\":500}");
    assertThat(get(points + "ranks/mal?except=mal").path("rank").asInt()).isZero();
    assertThat(get(points + "counts/mal").path("count").asInt()).isEqualTo(1_499);
  }

  @Test
  void cases162And163ServeAGrafanaPanel() {
    replay("case162", "report-162-time-picker-of-grafana/views.csv", "page", "views");
    String views = "case162/metrics/clicks/";
    String range = "start=1798416000000&end=1798588799999";
    for (String time :
        List.of(range, "start=2026-12-28T00:00:00.000Z&end=2026-12-29T23:59:59.999Z")) {
      assertThat(get(views + "total?" + time).path("total").asInt()).isEqualTo(32);
    }
    assertThat(get(views + "total?window=day&at=1798416000000").path("total").asInt())
        .isEqualTo(18);
    assertThat(get(views + "series?step=1d&" + range).findValuesAsText("count"))
        .containsExactly("18", "14");
    assertThat(
            get(views + "series?step=1d&by=key&k=2&top=overall&" + range)
                .path("points")
                .valueStream()
                .map(QueryOptionsIT::items))
        .containsExactly(List.of("lamp 9", "desk 8"), List.of("lamp 9", "desk 2"));
  }

  @Test
  void theOverallTopKeysHaveAPointInEveryStep() {
    String lines = M + "series?step=day&start=2024-05-01&end=2024-05-03&by=key&top=overall";
    JsonNode top = get(lines + "&k=1&compare=period");
    assertThat(top.path("points").valueStream().map(QueryOptionsIT::items))
        .containsExactly(List.of("a 0"), List.of("a 101"));
    assertThat(top.at("/points/1/count").asInt()).isEqualTo(104);
    assertThat(get(lines + "&where=m=8").path("points").valueStream().map(QueryOptionsIT::items))
        .containsExactly(List.of("b 5"), List.of("b 3"));
    assertThat(get(lines + "&where=m=9").findValues("id")).isEmpty();
  }

  /**
   * There is one increment every 10 minutes, and the clocks go back an hour at 03:00 on 27 October.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          step=30m&start=2024-10-27T00:00Z&end=2024-10-27T02:00Z | 2024-10-27T02:00:00+02:00 | 3 3 3 3
          step=90m&start=2024-10-27T00:10&end=2024-10-27T04:00   | 2024-10-27T00:10:00+02:00 | 8 15 6
          step=6h&start=2024-10-26T20:00&end=2024-10-27T07:00    | 2024-10-26T20:00:00+02:00 | 24 42 6
          step=6h&last=12h&end=2024-10-27T07:00                  | 2024-10-26T20:00:00+02:00 | 24 42 6
          step=2d&start=2024-10-25&end=2024-10-28                | 2024-10-25T00:00:00+02:00 | 144 294
          step=7d&start=2024-10-26&end=2024-10-27                | 2024-10-26T00:00:00+02:00 | 144
          """)
  void stepsOfALengthFollowTheLocalClock(String query, String start, String counts) {
    JsonNode series = get(clock() + query);
    assertThat(series.path("start").asText()).isEqualTo(start);
    assertThat(series.path("bucket").asText()).isEqualTo(query.split("[=&]", -1)[1]);
    assertThat(String.join(" ", series.findValuesAsText("count"))).isEqualTo(counts);
  }

  @Test
  void aComparisonOfStepsIncludesARepeatedHour() {
    assertThat(
            get(clock() + "step=3h&start=2024-11-03T00:00&end=2024-11-03T06:00&compare=week")
                .findValuesAsText("compared_count"))
        .containsExactly("24", "18");
  }

  @Test
  void aStepOfALengthIsComparedWithTheSameDaysOfTheWeekBefore() {
    assertThat(
            get(clock() + "step=2d&start=2024-11-02&end=2024-11-04&compare=week")
                .findValuesAsText("compared_count"))
        .containsExactly("144", "150");
  }

  @Test
  void aBucketSeriesOfTheCounterServiceReportsThatItIsWider() {
    clock();
    for (int minute : List.of(0, 30)) {
      long start = Instant.parse("2024-10-21T10:00:00Z").toEpochMilli();
      GetSeriesResponse series =
          cluster
              .api()
              .counters()
              .getSeries(
                  GetSeriesRequest.newBuilder()
                      .setNamespace("clock")
                      .setMetric("clicks")
                      .setKey(ByteString.copyFromUtf8("a"))
                      .setStep(Window.WINDOW_HOUR)
                      .setStartTime(ProtoTimes.timestamp(start + minute * 60_000L))
                      .setEndTime(ProtoTimes.timestamp(start + 3_600_000))
                      .build());
      assertThat(series.getLabel().getWider()).isEqualTo(minute > 0);
    }
  }

  @Test
  void aClippedStepIsNoAnomalyAndLaterStepsLearnFromAllOfIt() {
    post("", "{\"name\":\"steady\",\"retention\":\"minute=60d,hour=60d\"}");
    long start = Instant.parse("2024-09-01T00:00:00Z").toEpochMilli();
    post(
        "/steady/events",
        IntStream.range(0, 42 * 24)
            .mapToObj(i ->
                "{\"metric\":\"clicks\",\"key\":\"a\",\"delta\":100,\"time\":%d}"
                    .formatted(start + i * 3_600_000L))
            .collect(Collectors.joining("\n")));
    String time = "?step=day&start=2024-09-29T23:00&end=2024-10-08T01:00";

    JsonNode anomalies = get("steady/metrics/clicks/anomalies" + time);
    assertThat(anomalies.path("items")).isEmpty();
    assertThat(anomalies.path("note").asText()).contains("only partly in the selected time");
    JsonNode points = get("steady/metrics/clicks/series" + time + "&expected=true").path("points");
    assertThat(points.valueStream().map(point -> point.path("count").asInt()))
        .containsExactly(100, 2400, 2400, 2400, 2400, 2400, 2400, 2400, 2400, 100);
    assertThat(points.valueStream().map(point -> point.path("expected").asInt(-1)))
        .containsExactly(-1, 2400, 2400, 2400, 2400, 2400, 2400, 2400, 2400, -1);
    String whole = "steady/metrics/clicks/series?step=day&start=2024-10-06&end=2024-10-07";
    assertThat(points.get(7)).isEqualTo(get(whole + "&expected=true").at("/points/0"));
  }

  /**
   * The series route of a namespace with an increment every 10 minutes. Event ids make a second
   * call harmless.
   */
  private static String clock() {
    post("", "{\"name\":\"clock\",\"time_zone\":\"Europe/Berlin\",\"retention\":\"minute=30d\"}");
    long start = Instant.parse("2024-10-20T00:00:00Z").toEpochMilli();
    post(
        "/clock/events",
        IntStream.range(0, 10 * 144)
            .mapToObj(i ->
                "{\"metric\":\"clicks\",\"key\":\"a\",\"event_id\":\"%d\",\"time\":%d}"
                    .formatted(i, start + i * 600_000L))
            .collect(Collectors.joining("\n")));
    return "clock/metrics/clicks/series?";
  }

  @Test
  void case164ReadsLapTimes() {
    cluster
        .tally()
        .replay(
            caseFile("report-164-lap-times-in-minutes/laps.csv"),
            "case164",
            "--metric",
            "lap",
            "--strategy",
            "min",
            "--key",
            "driver",
            "--delta",
            "time")
        .assertSuccess();
    assertThat(items(get("case164/metrics/lap/top-k"))).containsExactly("bob 87.452", "ada 91.004");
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
