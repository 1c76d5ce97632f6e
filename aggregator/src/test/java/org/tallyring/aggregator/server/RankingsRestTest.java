package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.window.Calendars;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;

final class RankingsRestTest {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final long THIS_HOUR = Instant.parse("2026-01-15T10:00:00Z").toEpochMilli();
  private static final long LAST_HOUR = Instant.parse("2026-01-15T09:00:00Z").toEpochMilli();
  private static final WindowKey ALL = FakeShards.window(WindowLevel.ALL, 0);
  private static final String CLICKS = "/v1/namespaces/default/metrics/clicks";

  private static RunningAggregator running;

  @BeforeAll
  static void start() throws Exception {
    running = new RunningAggregator();
    running.shards.define(
        NamespaceDefinition.newBuilder()
            .setName("default")
            .setUid(FakeShards.UID)
            .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
            .addMetrics(MetricDefinition.newBuilder().setName("views"))
            .addMetrics(MetricDefinition.newBuilder().setName("visits").addLabels("country"))
            .build());
    for (int i = 1; i <= 5; i++) {
      running.shards.count(ALL, "k" + i, i);
      running.shards.count(FakeShards.of("views", ALL), "k" + i, 10 * (6 - i));
    }
    running.shards.count(FakeShards.of("visits", ALL), "k1", 7);
    running.shards.count(FakeShards.window(WindowLevel.HOUR, THIS_HOUR), "k2", 40);
    running.shards.count(FakeShards.window(WindowLevel.HOUR, LAST_HOUR), "k2", 12);
    running.shards.count(FakeShards.window(WindowLevel.HOUR, LAST_HOUR), "k1", 20);
  }

  @AfterAll
  static void stop() {
    running.close();
  }

  @Test
  void exceptOmitsAKey() throws Exception {
    String ranking = CLICKS + "/ranking?page_size=1&except=k5&format=csv";

    assertThat(running.get(ranking).body()).isEqualTo("rank,key,count\n1,k4,4\n");
  }

  @Test
  void eachRowHasItsScoreAndIncludedCounts() throws Exception {
    String body =
        running
            .get(
                CLICKS
                    + "/top-k?window=all&k=2&score=0.5*views+1*clicks&include=views"
                    + "&where=clicks%3E=2,views%3C=40&where=clicks%3C5")
            .body();

    assertThat(body)
        .endsWith(
            """
            "items":[{"id":"k2","count":2,"rank":1,"score":22,"included":{"views":40}},\
            {"id":"k3","count":3,"rank":2,"score":18,"included":{"views":30}}]}\
            """);
  }

  @Test
  void returnsTheRankOfAKeyWithItsNeighbors() throws Exception {
    assertThat(running.get(CLICKS + "/ranks/k3?neighbors=1").body())
        .isEqualTo(
            """
            {"window":"all","start":null,"end":null,"as_of":"2026-01-15T10:30:00Z","final":false,\
            "revision":0,"exact":true,"ranges_total":4,"ranges_included":4,\
            "namespace":"default","metric":"clicks","id":"k3","rank":3,"total":5,"count":3,\
            "above":[{"id":"k4","count":4,"rank":2}],"below":[{"id":"k2","count":2,"rank":4}]}\
            """);
  }

  @Test
  void aRankIsNoNewerThanTheCountOfItsKey() throws Exception {
    running.shards.probeDelayMillis = 3_000;
    try {
      for (String query : List.of("neighbors=0", "neighbors=1&ties=equal")) {
        assertThat(running.get(CLICKS + "/ranks/k3?" + query).body())
            .contains("\"as_of\":\"2026-01-15T10:30:00Z\"");
      }
    } finally {
      running.shards.probeDelayMillis = 0;
    }
  }

  @Test
  void reportsNoSessionWhenShardsAreDisconnectedFromZooKeeper() throws Exception {
    running.shards.loseSession(true);
    try {
      HttpResponse<String> response = running.get(CLICKS + "/ranks/k3");
      assertThat(response.statusCode()).isEqualTo(503);
      assertThat(response.body()).contains("NO_SESSION", "session: LOST (expected: CONNECTED)");
    } finally {
      running.shards.loseSession(false);
    }
  }

  @Test
  void returnsThePreviousRankOnRequest() throws Exception {
    JsonNode rank =
        JSON.readTree(
            running.get(CLICKS + "/ranks/k2?window=hour&at=current&compare=previous").body());
    assertThat(rank.path("rank").intValue()).isEqualTo(1);
    assertThat(rank.path("previous_rank").intValue()).isEqualTo(2);
  }

  @Test
  void comparesATotalWithThePreviousPeriod() throws Exception {
    String target = "/total?window=hour&at=2026-01-15T08:00:00Z";
    JsonNode total = JSON.readTree(running.get(CLICKS + target + "&compare=period").body());
    JsonNode then = total.path("compared");

    assertThat(then.path("start").textValue()).isEqualTo("2026-01-15T07:00:00Z");
    assertThat(then.path("total").isIntegralNumber()).isTrue();
    assertThat(JSON.readTree(running.get(CLICKS + target).body()).has("compared")).isFalse();
  }

  @Test
  void pagesThroughTheRanking() throws Exception {
    List<String> ids = new ArrayList<>();
    String token = "";
    do {
      JsonNode page =
          JSON.readTree(
              running
                  .get(
                      CLICKS
                          + "/ranking?page_size=2"
                          + (token.isEmpty() ? "" : "&page_token=" + token))
                  .body());
      assertThat(page.path("total").intValue()).isEqualTo(5);
      page.path("items")
          .forEach(item -> ids.add(item.path("rank").intValue() + item.path("id").textValue()));
      token = page.path("next_page_token").asText("");
    } while (!token.isEmpty() && !token.equals("null"));
    assertThat(ids).containsExactly("1k5", "2k4", "3k3", "4k2", "5k1");
  }

  @Test
  void returnsTrendingKeys() throws Exception {
    assertThat(running.get(CLICKS + "/trending?baseline_hours=12").body())
        .endsWith(
            """
            "baseline_hours":1,"baseline_start":"2026-01-15T09:00:00Z","items":[{"id":"k2","count":40,"rank":1,\
            "baseline_count":12,"baseline_mean":12.0,"expected":6,"change_percent":566.7,"score":3.071358}]}\
            """);
  }

  @Test
  void formatsTheBaselineStartInTheNamespaceTimeZone() throws Exception {
    running.shards.define(
        NamespaceDefinition.newBuilder()
            .setName("tokyo")
            .setUid(FakeShards.UID + 1)
            .setTimeZone(
                Calendars.toProto(Calendar.of("Asia/Tokyo", new long[0], new long[] {32_400_000})))
            .addMetrics(MetricDefinition.newBuilder().setName("clicks"))
            .build());

    assertThat(running.get("/v1/namespaces/tokyo/metrics/clicks/trending?baseline_hours=12").body())
        .contains(
            "\"start\":\"2026-01-15T19:00:00+09:00\"",
            "\"baseline_start\":\"2026-01-15T07:00:00+09:00\"");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "total?where=country=>DE        | \"total\":0,\"unknown\":7,",
        "top-k?by=country&where=country=>DE | \"others\":0,\"total\":0,\"unknown\":7,",
        "counts/k1?where=country=>DE    | \"id\":\"k1\",\"count\":0,\"unknown\":7,",
        "top-k?where=country=>DE        | \"total_count\":0,\"items\":[],",
        "total?where=country=>DE&compare=week&window=day&at=current | \"total\":0},",
      })
  void addsANoteWhenALabelFilterMatchesNothing(String target, String found) throws Exception {
    assertThat(
            running
                .get("/v1/namespaces/default/metrics/visits/" + target.replace(">", "%3E"))
                .body())
        .contains(found + "\"note\":")
        .endsWith(
            "where: country=>DE (expected: what was counted in this time;"
                + " top-k?by=country shows which values there are)\"}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/top-k?window=all&where=views      | BAD_PARAMETER | where: views (expected: a label filter such as country=DE, country!=DE or country in (DE,FR); or a metric, one of >= <= > < = !=, and a 64-bit integer)",
        "/top-k?where=views==1              | BAD_PARAMETER | where: views==1 (expected: after the name of a metric one of >= <= > < = != and an integer)",
        "/top-k?window=all&score=views      | BAD_PARAMETER | score: views (expected: terms such as 0.1*views joined by +, weights with at most 6 digits after the point)",
        "/top-k?window=all&score=1*views&score=1*clicks | BAD_PARAMETER | score: given more than once",
        "/top-k?window=all&include=views,views | BAD_PARAMETER | include: views twice (expected: each metric once)",
        "/top-k?window=all&include=views,   | BAD_PARAMETER | include: no metric (expected: the name of one)",
        "/top-k?window=all&score=0*views    | BAD_PARAMETER | score: weight of views 0 millionths (expected: not 0, from -10^15 to 10^15)",
        "/ranks/k1?neighbors=101            | BAD_PARAMETER | neighbors: 101 (expected: 0..100)",
        "/ranks/k1?neighbors=few            | BAD_PARAMETER | neighbors: few (expected: 0..100)",
        "/ranks/k1?compare=next             | BAD_PARAMETER | compare: next (expected: week, period or year)",
        "/ranks/k1?compare=previous         | BAD_WINDOW    | compare_previous: all time (expected: a window that has one before it)",
        "/ranking?page_size=0               | BAD_SIZE      | page_size: 0 (expected: at least 1)",
        "/ranking?page_token=x              | BAD_CURSOR    | page_token: damaged (expected: the next_page_token of a page of this ranking)",
        "/trending?window=year              | BAD_WINDOW    | window: trending needs hour, day or week",
        "/trending?baseline_hours=169       | BAD_PARAMETER | baseline_hours: 169 (expected: 1..168)",
        "/trending?min_count=0              | BAD_PARAMETER | min_count: 0 (expected: a number above 0)",
      })
  void namesTheInvalidParameterInTheError(String target, String reason, String message)
      throws Exception {
    HttpResponse<String> response = running.get(CLICKS + target);
    assertThat(response.statusCode()).isEqualTo(400);
    JsonNode error = JSON.readTree(response.body());
    assertThat(error.path("reason").textValue()).isEqualTo(reason);
    assertThat(error.path("message").textValue()).isEqualTo(message);
  }

  @Test
  void rejectsARankRequestForAnInvalidKey() throws Exception {
    assertThat(JSON.readTree(running.get(CLICKS + "/ranks/%FF").body()).path("reason").textValue())
        .isEqualTo("BAD_KEY");
  }
}
