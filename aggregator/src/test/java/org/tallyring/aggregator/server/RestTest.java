package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.topology.window.WindowLevel;

final class RestTest {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final long THIS_HOUR = Instant.parse("2026-01-15T10:00:00Z").toEpochMilli();
  private static final long LAST_HOUR = Instant.parse("2026-01-15T09:00:00Z").toEpochMilli();

  private static RunningAggregator running;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    running = new RunningAggregator();
    FakeShards shards = running.shards;
    shards.count(FakeShards.window(WindowLevel.HOUR, LAST_HOUR), "b", 5);
    shards.count(FakeShards.window(WindowLevel.HOUR, LAST_HOUR), "a", 5);
    shards.count(FakeShards.window(WindowLevel.HOUR, LAST_HOUR), "c", 9);
    shards.count(FakeShards.window(WindowLevel.HOUR, THIS_HOUR), "now", 3);
    shards.count(FakeShards.window(WindowLevel.MINUTE, LAST_HOUR), "m", 3);
    shards.count(FakeShards.window(WindowLevel.MINUTE, LAST_HOUR + 60_000), "m", 4);
    shards.count(FakeShards.window(WindowLevel.ALL, 0), "ever/und;ä", 9_007_199_254_740_993L);
    await().until(() -> running.get("/top-k?window=all").body().contains("ever"));
  }

  @AfterAll
  static void stop() {
    running.close();
  }

  @Test
  void returnsTheLatestFinalHourByDefault() throws Exception {
    HttpResponse<String> response = running.get("/top-k?window=hour&k=2");

    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(response.headers().firstValue("content-type"))
        .hasValue("application/json; charset=utf-8");
    assertThat(response.body())
        .isEqualTo(
            """
            {"window":"hour","start":"2026-01-15T09:00:00Z","end":"2026-01-15T10:00:00Z",\
            "as_of":"2026-01-15T10:30:00Z","final":true,"revision":0,"exact":true,\
            "ranges_total":4,"ranges_included":4,"namespace":"default","metric":"clicks",\
            "total_count":19,\
            "items":[{"id":"c","count":9,"rank":1},{"id":"a","count":5,"rank":2}]}\
            """);
  }

  @Test
  void allTimeIsLiveAndHasNeitherStartNorEnd() throws Exception {
    assertThat(running.get("/top-k?window=all").body())
        .isEqualTo(
            """
            {"window":"all","start":null,"end":null,"as_of":"2026-01-15T10:30:00Z",\
            "final":false,"revision":0,"exact":true,"ranges_total":4,"ranges_included":4,\
            "namespace":"default","metric":"clicks",\
            "total_count":9007199254740993,\
            "items":[{"id":"ever/und;ä","count":9007199254740993,"rank":1}]}\
            """);
  }

  @Test
  void aSeriesDefaultsToHourlyPointsOfTheLastDay() throws Exception {
    String series = "/v1/namespaces/default/metrics/clicks/series/a";

    assertThat(running.get(series).body())
        .isEqualTo(running.get(series + "?step=hour&last=1d").body())
        .contains("\"window\":\"hour\"");
  }

  @ParameterizedTest
  @CsvSource({
    "at=current,                   2026-01-15T10:00:00Z, now, false",
    "at=sealed,                    2026-01-15T09:00:00Z, c,   true",
    "at=2026-01-15T09:59:59.999Z,  2026-01-15T09:00:00Z, c,   true",
    "at=2026-01-15T10:00:00Z,      2026-01-15T10:00:00Z, now, false",
    "at=2026-01-15T09,             2026-01-15T09:00:00Z, c,   true",
    "at=2026-01-15T11:29:00%2B01:00, 2026-01-15T10:00:00Z, now, false",
    "namespace=default&metric=clicks, 2026-01-15T09:00:00Z, c, true",
    "require_complete=true,        2026-01-15T09:00:00Z, c,   true",
  })
  void aTimePicksTheWindowThatContainsIt(String query, String start, String topKey, boolean isFinal)
      throws Exception {
    JsonNode result = JSON.readTree(running.get("/top-k?window=hour&" + query).body());

    assertThat(result.path("start").textValue()).isEqualTo(start);
    assertThat(result.path("items").path(0).path("id").textValue()).isEqualTo(topKey);
    assertThat(result.path("final").booleanValue()).isEqualTo(isFinal);
  }

  @Test
  void namespaceAndMetricCanBeInThePath() throws Exception {
    String inPath =
        running.get("/v1/namespaces/default/metrics/clicks/top-k?window=hour&k=2").body();
    assertThat(inPath).isEqualTo(running.get("/top-k?window=hour&k=2").body());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/top-k?window=decade              | BAD_WINDOW    | window: decade (expected: hour, day,"
            + " week, month, quarter, year or all)",
        "/top-k?window=HOUR                | BAD_WINDOW    | window: HOUR (expected: hour, day,"
            + " week, month, quarter, year or all)",
        "/top-k?window=hour&k=0            | BAD_K         | k: 0 (expected: 1..1000)",
        "/top-k?window=hour&k=1001         | BAD_K         | k: 1001 (expected: 1..1000)",
        "/top-k?window=hour&k=-1           | BAD_K         | k: -1 (expected: 1..1000)",
        "/top-k?window=hour&k=ten          | BAD_K         | k: ten (expected: 1..1000)",
        "/top-k?window=hour&k=99999999999  | BAD_K         | k: 99999999999 (expected: 1..1000)",
        "/top-k?window=hour&k=             | BAD_PARAMETER | k: no value (expected: a value in percent-encoded UTF-8)",
        "/top-k?window=hour&k=1&k=2        | BAD_PARAMETER | k: given more than once",
        "/top-k?window=hour&limit=3        | BAD_PARAMETER | limit: unknown parameter (expected: namespace, metric, window, last, at, align, start, end, where, key, prefix, contains, search, except, filter_scope, by, step, top, include, show, score, keys, compare, k, order, zeros, ties, allow_partial, require_complete, format, spreadsheet, numbers)",
        "/top-k?window=hour&last=24h       | BAD_WINDOW    | last: 24h (expected: either last or window, not both)",
        "/top-k?last=0                     | BAD_WINDOW    | last: 0 (expected: 1 ms to 400 days, as 1500ms, 90s, 60m, 24h, 7d or PT24H)",
        "/top-k?last=59s                   | BAD_WINDOW    | last: PT59S (expected: 1m, the metric's base resolution, to 400 days)",
        "/top-k?last=1500ms                | BAD_WINDOW    | last: PT1.5S (expected: 1m, the metric's base resolution, to 400 days)",
        "/top-k?last=0ms                   | BAD_WINDOW    | last: 0ms (expected: 1 ms to 400 days, as 1500ms, 90s, 60m, 24h, 7d or PT24H)",
        "/top-k?last=10y                   | BAD_WINDOW    | last: 10y (expected: 1 ms to 400 days, as 1500ms, 90s, 60m, 24h, 7d or PT24H)",
        "/top-k?last=401d                  | BAD_WINDOW    | last: 401d (expected: 1 ms to 400 days, as 1500ms, 90s, 60m, 24h, 7d or PT24H)",
        "/top-k?last=-24h                  | BAD_WINDOW    | last: -24h (expected: 1 ms to 400 days, as 1500ms, 90s, 60m, 24h, 7d or PT24H)",
        "/top-k?last=PT59.9S               | BAD_WINDOW    | last: PT59.9S (expected: 1m, the metric's base resolution, to 400 days)",
        "/top-k?last=99999999999999999999d | BAD_WINDOW    | last: 99999999999999999999d (expected: 1 ms to 400 days, as 1500ms, 90s, 60m, 24h, 7d or PT24H)",
        "/top-k?last=24h&at=2026-01-15T10:35:00.001Z | BAD_WINDOW | window.time: 2026-01-15T10:35:00.001Z (expected: at most 5 minutes in the future)",
        "/top-k?window=hour&at=2026-01-15T11:00:00Z  | BAD_WINDOW | window.time: 2026-01-15T11:00:00Z (expected: at most 5 minutes in the future)",
        "/v1/namespaces/default/metrics/clicks/counts/a?last=24h&window=all | BAD_WINDOW | last: 24h (expected: either last or window, not both)",
        "/v1/namespaces/default/metrics/clicks/series/a?step=all&last=24h | BAD_WINDOW | step: all (expected: auto, bucket, minute, hour, day, week, month, quarter, year, or a length of 1 ms to 400 days such as 5m, 6h or 2d)",
        "/v1/namespaces/default/metrics/clicks/series/a?step=hour&last=1h&start=2026-01-15T10:00:00Z | BAD_WINDOW | start: 2026-01-15T10:00:00Z (expected: either start or last, not both)",
        "/v1/namespaces/default/metrics/clicks/series/a?step=hour&start=noon | BAD_WINDOW | start: noon (expected: a time in the years 1 to 9999, such as 2012-07-04, 2012-07-04T07, 2012-07-04T07:15:00Z or the epoch milliseconds 1341386100000)",
        "/v1/namespaces/default/metrics/clicks/series/a?step=hour&last=24h&end=current | BAD_WINDOW | end: current (expected: a time in the years 1 to 9999, such as 2012-07-04, 2012-07-04T07, 2012-07-04T07:15:00Z or the epoch milliseconds 1341386100000)",
        "/top-k?window=hour&at=yesterday   | BAD_WINDOW    | at: yesterday (expected: current, sealed or a time in the years 1 to 9999, such as 2012-07-04, 2012-07-04T07, 2012-07-04T07:15:00Z or the epoch milliseconds 1341386100000)",
        "/top-k?window=hour&at=0000-01-01T00:00:00Z  | BAD_WINDOW | at: 0000-01-01T00:00:00Z (expected: current, sealed or a time in the years 1 to 9999, such as 2012-07-04, 2012-07-04T07, 2012-07-04T07:15:00Z or the epoch milliseconds 1341386100000)",
        "/top-k?window=hour&require_complete=yes | BAD_PARAMETER | require_complete: yes (expected: true or false)",
        "/top-k?window=hour&namespace=%FF  | BAD_PARAMETER | namespace: no value (expected: a value in percent-encoded UTF-8)",
        "/v1/namespaces/default/metrics/clicks/top-k?window=hour&metric=x | BAD_PARAMETER | metric: unknown parameter (expected: window, last, at, align, start, end, where, key, prefix, contains, search, except, filter_scope, by, step, top, include, show, score, keys, compare, k, order, zeros, ties, allow_partial, require_complete, format, spreadsheet, numbers)",
        "/v1/cluster?verbose=1             | BAD_PARAMETER | verbose: unknown parameter (expected: numbers)",
      })
  void namesTheInvalidParameterInTheError(String target, String reason, String message)
      throws Exception {
    assertError(running.get(target), 400, "INVALID_ARGUMENT", reason, message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"24h", "1440m", "86400s", "1d", "PT24H", "P1D"})
  void aSpanUsesWholeBucketsAndReportsTheirResolution(String last) throws Exception {
    assertThat(running.get("/top-k?k=2&last=" + last).body())
        .isEqualTo(
            """
            {"window":"span","bucket":"minute","start":"2026-01-14T10:30:00Z",\
            "end":"2026-01-15T10:30:00Z","as_of":"2026-01-15T10:30:00Z","final":false,\
            "revision":0,"exact":true,"ranges_total":4,"ranges_included":4,\
            "namespace":"default","metric":"clicks","total_count":7,\
            "items":[{"id":"m","count":7,"rank":1}]}\
            """);
  }

  @ParameterizedTest
  @CsvSource({
    // at, start, end, final
    "current, 2026-01-15T09:30:00Z, 2026-01-15T10:30:00Z, false",
    "sealed, 2026-01-15T09:29:00Z, 2026-01-15T10:29:00Z, true",
    "2012-07-04T07:00:00.001Z, 2012-07-04T06:01:00Z, 2012-07-04T07:01:00Z, true",
    "2026-01-15T10:35:00Z, 2026-01-15T09:35:00Z, 2026-01-15T10:35:00Z, false",
  })
  void theAtParameterSetsTheEndOfASpan(String at, String start, String end, boolean isFinal)
      throws Exception {
    JsonNode result = JSON.readTree(running.get("/top-k?last=1h&at=" + at).body());

    assertThat(result.path("start").textValue()).isEqualTo(start);
    assertThat(result.path("end").textValue()).isEqualTo(end);
    assertThat(result.path("final").booleanValue()).isEqualTo(isFinal);
  }

  @Test
  void countsAcceptASpan() throws Exception {
    JsonNode result =
        JSON.readTree(
            running.get("/v1/namespaces/default/metrics/clicks/counts/a?last=24h").body());

    assertThat(result.path("window").textValue()).isEqualTo("span");
    assertThat(result.path("bucket").textValue()).isEqualTo("minute");
  }

  @Test
  void anOptionWithoutEffectIsNamedInTheNote() throws Exception {
    assertThat(
            JSON.readTree(
                    running
                        .get("/v1/namespaces/default/metrics/clicks/counts/a?k=1&at=2026-01-01")
                        .body())
                .path("note")
                .asText())
        .isEqualTo(
            "at has no effect on all time; add window or last. k has no effect without a list of top keys or label values");
  }

  @Test
  void aSeriesHasAPointForEveryBucket() throws Exception {
    assertThat(
            running.get("/v1/namespaces/default/metrics/clicks/series/c?step=hour&last=3h").body())
        .isEqualTo(
            """
            {"window":"hour",\
            "start":"2026-01-15T07:30:00Z","end":"2026-01-15T10:30:00Z","as_of":"2026-01-15T10:30:00Z",\
            "final":false,"revision":0,"exact":true,"ranges_total":1,"ranges_included":1,\
            "namespace":"default","metric":"clicks","id":"c",\
            "points":[{"start":"2026-01-15T07:30:00Z","count":0},\
            {"start":"2026-01-15T08:00:00Z","count":0},\
            {"start":"2026-01-15T09:00:00Z","count":9},\
            {"start":"2026-01-15T10:00:00Z","count":0}]}\
            """);
    assertThat(
            JSON.readTree(
                    running
                        .get(
                            "/v1/namespaces/default/metrics/clicks/series/c?step=day"
                                + "&start=2026-01-01T00:00:00Z&end=2026-01-08T00:00:00Z")
                        .body())
                .path("points"))
        .hasSize(7);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/top-k?window=hour&namespace=Upper", "/top-k?window=hour&metric=a.b"})
  void rejectsInvalidNamespaceAndMetricNames(String target) throws Exception {
    JsonNode error = JSON.readTree(running.get(target).body());
    assertThat(error.path("reason").textValue()).isEqualTo("BAD_NAME");
  }

  @Test
  void returns404ForAnUnknownNamespaceOrMetric() throws Exception {
    assertError(
        running.get("/top-k?window=hour&namespace=nobody"),
        404,
        "NOT_FOUND",
        "NAMESPACE_NOT_FOUND",
        "namespace: nobody (expected: one that exists)");
    assertError(
        running.get("/v1/namespaces/default/metrics/smiles/top-k?window=all"),
        404,
        "NOT_FOUND",
        "METRIC_NOT_FOUND",
        "metric: smiles (expected: one of clicks)");
    assertError(
        running.get("/v1/namespaces/default/metrics/smiles"),
        404,
        "NOT_FOUND",
        "METRIC_NOT_FOUND",
        "metric: smiles (expected: one of clicks)");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"/nothing", "/v1", "/top-k/", "/v1/namespaces/default/metrics/clicks/counts/a/b"})
  void returns404ForAnUnknownPath(String path) throws Exception {
    assertError(
        running.get(path), 404, "NOT_FOUND", "PATH_NOT_FOUND", "GET " + path + ": no such path");
  }

  @Test
  void returns405ForAnUnsupportedMethod() throws Exception {
    HttpResponse<String> response =
        running.send(HttpRequest.newBuilder(running.uri("/top-k")).DELETE());
    assertThat(response.statusCode()).isEqualTo(405);
    assertThat(JSON.readTree(response.body()).path("code").textValue()).isEqualTo("UNIMPLEMENTED");
  }

  @Test
  void readsTheCountOfAPercentEncodedKey() throws Exception {
    String body =
        running
            .get("/v1/namespaces/default/metrics/clicks/counts/ever%2Fund;%C3%A4?window=all")
            .body();
    assertThat(body)
        .isEqualTo(
            """
            {"window":"all","start":null,"end":null,"as_of":null,\
            "final":false,"revision":0,"exact":true,"ranges_total":1,"ranges_included":1,\
            "namespace":"default","metric":"clicks","id":"ever/und;ä","count":9007199254740993}\
            """);
    assertThat(
            JSON.readTree(
                    running.get("/v1/namespaces/default/metrics/clicks/counts/unknown").body())
                .path("count")
                .longValue())
        .isZero();
  }

  @Test
  void rejectsAnInvalidKey() throws Exception {
    HttpResponse<String> response = running.get("/v1/namespaces/default/metrics/clicks/counts/%FF");
    assertThat(response.statusCode()).isEqualTo(400);
    assertThat(JSON.readTree(response.body()).path("reason").textValue()).isEqualTo("BAD_KEY");
  }

  @Test
  void recordsASingleEventOrAnArray() throws Exception {
    int before = running.shards.recorded().size();
    HttpResponse<String> one =
        running.post(
            "/v1/namespaces/default/events",
            """
            {"key":"é","metric":"clicks","delta":-2,"time":"2012-07-04T07:00:00.5Z",
             "request_id":"00000000-0000-0001-0000-000000000002"}\
            """);
    assertThat(one.body()).isEqualTo("{\"applied\":1,\"duplicate\":0}");
    HttpResponse<String> many =
        running.post(
            "/v1/namespaces/default/events",
            """
            [{"key":"p","metric":"clicks","time":1341385200000},{"key":"q","metric":"clicks"}]\
            """,
            "tallyring-request-id",
            "00000000-0000-0001-0000-000000000003");
    assertThat(many.body()).isEqualTo("{\"applied\":2,\"duplicate\":0}");

    RecordRequest first = running.shards.recorded().get(before);
    assertThat(first.getIncrements(0).getKey().toStringUtf8()).isEqualTo("é");
    assertThat(first.getIncrements(0).getDelta()).isEqualTo(-2);
    assertThat(first.getIncrements(0).getEventTimeMillis()).isEqualTo(1_341_385_200_500L);
    assertThat(first.getRequestId().toByteArray())
        .containsExactly(0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2);
    RecordRequest second = running.shards.recorded().get(before + 1);
    assertThat(second.getIncrements(0).hasDelta()).isFalse();
    assertThat(second.getIncrements(0).getEventTimeMillis()).isEqualTo(1_341_385_200_000L);
    assertThat(second.getIncrements(1).hasEventTimeMillis()).isFalse();
    assertThat(second.getRequestId().size()).isEqualTo(16);
  }

  @Test
  void passesTheClusterOfARetryToTheShard() throws Exception {
    String path = "/v1/namespaces/default/events";
    String event = "{\"key\":\"p\",\"metric\":\"clicks\"}";
    String header = "tallyring-cluster-id";
    int before = running.shards.recorded().size();

    HttpResponse<String> response = running.post(path, event, header, "newer");

    assertThat(response.headers().firstValue(header)).contains("test-id");
    assertThat(running.shards.recorded().get(before).getClusterId()).isEqualTo("newer");
  }

  @Test
  void acceptsUuidHexAndStringEventIds() throws Exception {
    int before = running.shards.recorded().size();
    HttpResponse<String> response =
        running.post(
            "/v1/namespaces/default/events",
            """
            [{"key":"p","metric":"clicks","event_id":"order-17"},
             {"key":"p","metric":"clicks","event_id":"0x00ff"},
             {"key":"p","metric":"clicks","event_id":"00000000-0000-0001-0000-000000000002"},
             {"key":"p","metric":"clicks"}]\
            """);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);

    RecordRequest request = running.shards.recorded().get(before);
    assertThat(request.getIncrements(0).getEventId().toStringUtf8()).isEqualTo("order-17");
    assertThat(request.getIncrements(1).getEventId().toByteArray()).containsExactly(0, 0xff);
    assertThat(request.getIncrements(2).getEventId().toByteArray())
        .containsExactly(0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2);
    assertThat(request.getIncrements(3).getEventId().isEmpty()).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{                                          | BAD_PARAMETER | body: not JSON",
        "7                                          | BAD_PARAMETER | body: not an object",
        "[]                                         | BAD_SIZE      | events: 0 (expected:"
            + " 1..10000)",
        "[{}] 7                                     | BAD_PARAMETER | body[0]: not an object",
        "[7]                                        | BAD_PARAMETER | body[0]: not an object",
        "{}                                         | BAD_KEY       | key: none",
        "{\"key\":7,\"metric\":\"clicks\"}                  | BAD_KEY       | key: 7",
        "{\"key\":\"\",\"metric\":\"clicks\"}                 | BAD_KEY       | key: ",
        "{\"key\":\"a\\u0000\",\"metric\":\"clicks\"}           | BAD_KEY       | key: ",
        "{\"key\":\"\\ud800\",\"metric\":\"clicks\"}            | BAD_KEY       | key: ",
        "{\"key\":\"a\"}                                | BAD_NAME      | metric: none",
        "{\"key\":\"a\",\"metric\":\"No\"}                  | BAD_NAME      | metric: No",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"delta\":0}      | BAD_DELTA     | delta: 0",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"delta\":9223372036854775808} | BAD_DELTA | delta:"
            + " 9223372036854775808",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"delta\":9007199254740993.0} | BAD_DELTA | delta: ",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"time\":\"2026-02-30T10:00:00Z\"} | BAD_EVENT_TIME |"
            + " time: \"2026-02-30T10:00:00Z\"",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"time\":\"noon\"}  | BAD_EVENT_TIME | time:"
            + " \"noon\"",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"time\":1796119200} | BAD_EVENT_TIME | time:"
            + " 1796119200 looks like seconds, of 2026-12-01T10:00:00Z (expected: milliseconds",
        "[{\"key\":\"a\",\"metric\":\"clicks\",\"time\":1796119200000000}] | BAD_EVENT_TIME |"
            + " [0].time: 1796119200000000 looks like microseconds, of 2026",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"usr\":\"u\"}      | BAD_PARAMETER | usr: unknown"
            + " field",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"user\":7}       | BAD_USER | user: 7 (expected: a"
            + " valid Unicode string",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"event_id\":7}  | BAD_EVENT_ID | event_id: 7"
            + " (expected: a UUID, 0x and",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"event_id\":\"0x1\"}  | BAD_EVENT_ID | event_id:"
            + " \"0x1\" (expected: a UUID, 0x and",
        "{\"key\":\"a\",\"key\":\"b\",\"metric\":\"clicks\"}      | BAD_PARAMETER | body: not JSON",
        "{\"key\":\"a\",\"metric\":\"clicks\",\"request_id\":\"x\"} | BAD_SESSION | request_id: x"
            + " (expected: a UUID)",
        "[{\"key\":\"a\",\"metric\":\"clicks\"},{\"key\":\"b\",\"metric\":\"clicks\",\"delta\":\"1,5\"}]"
            + " | BAD_DELTA | [1].delta: \"1,5\"",
        "[{\"key\":\"a\",\"metric\":\"clicks\",\"request_id\":\"x\"}] | BAD_PARAMETER |"
            + " [0].request_id: unknown field",
      })
  void rejectsAnInvalidEventAndRecordsNothing(String body, String reason, String message)
      throws Exception {
    int before = running.shards.recorded().size();

    HttpResponse<String> response = running.post("/v1/namespaces/default/events", body);

    assertThat(response.statusCode()).isEqualTo(400);
    JsonNode error = JSON.readTree(response.body());
    assertThat(error.path("reason").textValue()).isEqualTo(reason);
    assertThat(error.path("message").textValue()).startsWith(message);
    assertThat(running.shards.recorded()).hasSize(before);
  }

  @Test
  void rejectsAnOversizedBody() throws Exception {
    HttpResponse<String> response =
        running.send(
            HttpRequest.newBuilder(running.uri("/v1/namespaces/default/events"))
                // Over HTTP/2, this client would block sending a body that the server no longer
                // reads.
                .version(HttpClient.Version.HTTP_1_1)
                .POST(HttpRequest.BodyPublishers.ofString(" ".repeat(9 << 20))));
    assertThat(response.statusCode()).isEqualTo(413);
    assertThat(JSON.readTree(response.body()).path("reason").textValue())
        .isEqualTo("MESSAGE_TOO_LARGE");
  }

  @Test
  void returnsTheTopology() throws Exception {
    JsonNode cluster = JSON.readTree(running.get("/v1/cluster").body());

    assertThat(cluster.path("cluster").textValue()).isEqualTo("test");
    assertThat(cluster.path("range_count").intValue()).isEqualTo(4);
    assertThat(cluster.path("shards")).hasSize(2);
    assertThat(cluster.path("shards").path(0).path("id").textValue()).isEqualTo("shard-1");
    assertThat(cluster.path("ranges")).hasSize(4);
    assertThat(cluster.path("ranges").path(1).path("epoch").isNumber()).isTrue();
  }

  @Test
  void listsRangesWithTheCliColumnNames() throws Exception {
    JsonNode ranges = JSON.readTree(running.get("/v1/ranges").body()).path("ranges");

    assertThat(ranges).hasSize(4);
    assertThat(ranges.path(1).toString())
        .isEqualTo(
            """
            {"range":1,"owner":"%s","epoch":%d,"state":"SERVING","keys":17,"increments":0,\
            "journal_bytes":0,"copies":0,"degraded":false,"increments_per_second":4,"bytes":0,\
            "stored_replicas":null}\
            """
                .formatted(
                    ranges.path(1).path("owner").textValue(),
                    ranges.path(1).path("epoch").longValue()));
  }

  @Test
  void healthAndMetricsAreServed() throws Exception {
    assertThat(running.get("/livez").body())
        .isEqualTo(
            """
            {"status":"alive"}\
            """);
    assertThat(running.get("/readyz").body()).isEqualTo(running.get("/healthz").body());
    assertThat(running.get("/healthz").body())
        .isEqualTo(
            """
            {"status":"serving","shards":2,"ranges_total":4,"ranges_included":4}\
            """);
    assertThat(running.get("/top-k?window=hour").statusCode()).isEqualTo(200);
    String metrics = running.get("/metrics").body();
    assertThat(metrics)
        .contains("tallyring_collection_duration_seconds_count{outcome=\"ok\"}")
        .contains("tallyring_collection_ranges_included 4.0")
        .contains("tallyring_collection_staleness_seconds")
        .contains("tallyring_answer_cache_requests_total{outcome=\"hit\"}")
        .contains("tallyring_topk_request_duration_seconds_count{kind=\"final\",outcome=\"ok\"}");
    assertThat(metrics.lines().filter(line -> !line.startsWith("#")))
        .allMatch(line -> line.startsWith("tallyring_"));
  }

  private static void assertError(
      HttpResponse<String> response, int status, String code, String reason, String message)
      throws IOException {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    JsonNode error = JSON.readTree(response.body());
    assertThat(error.path("code").textValue()).isEqualTo(code);
    assertThat(error.path("reason").textValue()).isEqualTo(reason);
    assertThat(error.path("message").textValue()).isEqualTo(message);
    assertThat(error).hasSize(3);
  }
}
