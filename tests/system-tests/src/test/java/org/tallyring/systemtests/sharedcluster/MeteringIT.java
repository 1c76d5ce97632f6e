package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.client.Decision;
import org.tallyring.client.Increment;
import org.tallyring.client.Quota;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/**
 * Meters usage as a billing service does: with dates, reads of quotas, retries and invalid events.
 */
@Tag(Tier.EXTENDED)
final class MeteringIT {

  private static final ZoneId ZONE = ZoneId.of("Asia/Tokyo");
  private static final String NAMESPACE = "/v1/namespaces/metering";
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void create() {
    cluster = Standalone.shared(processes);
    RestResponse created =
        cluster
            .api()
            .post(
                "/v1/namespaces",
                """
                {"name":"metering","time_zone":"Asia/Tokyo","metrics":[{"name":"calls","horizon":"1h"},{"name":"cost","scale":2}]}\
                """);
    assertThat(created.status()).as("%s", created.body()).isEqualTo(200);
  }

  private static JsonNode send(String key, String fields) {
    return cluster
        .api()
        .post(
            NAMESPACE + "/events",
            "{\"metric\":\"calls\",\"key\":\"%s\",%s}".formatted(key, fields))
        .body();
  }

  private static long count(String keyAndQuery) {
    return cluster
        .api()
        .get(NAMESPACE + "/metrics/calls/counts/" + keyAndQuery)
        .body()
        .required("count")
        .asLong();
  }

  @Test
  void aQuotaFollowsItsDatesInTheZoneOfTheNamespace() {
    LocalDate start = LocalDate.now(ZONE).minusDays(40);
    LocalDate end = start.plusDays(50);
    long first = start.atStartOfDay(ZONE).toInstant().toEpochMilli();
    send("acme", "\"delta\":500,\"time\":" + (first - 1));
    send("acme", "\"delta\":99,\"time\":" + first);
    String limit = "\"maximum\":100,\"start\":\"%s\",\"end\":\"%s\"".formatted(start, end);

    assertThat(send("acme", limit).at("/quotas/0").toString())
        .isEqualTo(
            "{\"count\":100,\"remaining\":0,\"reset\":\"%s\"}", end.atStartOfDay(ZONE).toInstant());
    assertThat(send("acme", "\"limits\":[{" + limit + "}]").path("reason").asText())
        .isEqualTo("ABOVE_MAXIMUM");
    String record =
        "record acme --namespace metering --metric calls --limit 100/" + start + ".." + end;
    assertThat(
            cluster
                .tally()
                .run("record", record.substring("record ".length()).split(" "))
                .exitCode())
        .isEqualTo(3);
    assertThat(cluster.tally().succeed(record + " --delta 0").stdout())
        .contains("count 100, remaining 0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "start":"2020-01-17","end":"2020-02-17"           | end: 2020-02-17
          "start":"2999-01-17","end":"2999-02-17"           | start: 2999-01-17
          "start":"2020-01-17"                              | end: none
          "start":"2020-01-17T00:00:00Z","end":"2020-02-17" | a date without a time
          "start":"2020-01-17","end":"2999-02-17"           | 1 to 366 days
          "start":"2020-01-17","per":"day"                  | cannot be used with per
          "last":"48h"                                      | last: 2d
          "per":"day","time":"2024-05-01T00:00:00Z"         | time: set
          """)
  void anInvalidLimitIsRejectedAlsoWithADeltaOfZero(String limit, String message) {
    for (int delta : List.of(0, 1)) {
      JsonNode error = send("invalid", "\"maximum\":5,\"delta\":" + delta + "," + limit);
      assertThat(error.path("message").asText()).contains(message);
      assertThat(error.path("applied").asInt()).isZero();
    }
  }

  @Test
  void aDeltaOfZeroAndTheCountOfASpanAgreeWithTheLimiter() {
    long now = System.currentTimeMillis();
    send("ada", "\"delta\":7,\"time\":" + (now - Duration.ofMinutes(30).toMillis() - 1));
    // Whole buckets would omit it in the first 50 s of a minute.
    send("ada", "\"delta\":3,\"time\":" + (now - Duration.ofSeconds(1_750).toMillis()));
    String read =
        "\"delta\":0,\"limits\":[{\"maximum\":50,\"per\":\"all\"},{\"maximum\":2,\"last\":\"30m\"}]";

    JsonNode quota = send("ada", read).at("/quotas/0");
    assertThat(quota.findValuesAsText("count")).containsExactly("3", "10", "3");
    assertThat(count("ada?last=30m")).isEqualTo(3);
    assertThat(count("ada?last=10s")).isZero();
    send("votes", "\"delta\":-3");
    assertThat(count("votes?last=30m")).isEqualTo(-3);

    assertThat(send("nobody", read).at("/quotas/0/remaining").asLong()).isEqualTo(2);
    assertThat(
            cluster
                .api()
                .get(NAMESPACE + "/metrics/calls/top-k?zeros=true&k=100")
                .body()
                .findValuesAsText("id"))
        .contains("ada")
        .doesNotContain("nobody");
  }

  @Test
  void theJavaClientReadsAQuotaInItsUnits() {
    try (TallyringClient client =
        TallyringClient.builder().servers(cluster.address()).namespace("metering").build()) {
      LocalDate today = LocalDate.now(ZONE);
      Quota budget =
          Quota.between(new BigDecimal("9.50"), today.minusDays(3), today.plusDays(3))
              .timeout(Waits.TIMEOUT);
      client.decide("cost", "bolt", budget);

      Decision read = client.decide(Increment.builder("cost", "bolt").delta(0).build(), budget);

      assertThat(read.allowed()).isTrue();
      assertThat(read.decimalRemaining()).isEqualTo("8.50");
      assertThat(read.resetTime()).contains(today.plusDays(3).atStartOfDay(ZONE).toInstant());
    }
  }

  @Test
  void anIdempotencyKeyActsAsARequestId() throws IOException, InterruptedException {
    String event = "{\"metric\":\"calls\",\"key\":\"once\",\"delta\":%d}";
    String track =
        "{\"writeKey\":\"metering\",\"event\":\"calls\",\"properties\":{\"product_id\":\"once\"}}";
    for (String quote : List.of("", "\"")) {
      assertThat(post(NAMESPACE + "/events", quote + "order 17" + quote, event.formatted(100)))
          .isEqualTo(200);
      assertThat(post("/v1/track", quote + "track" + quote, track)).isEqualTo(200);
    }

    assertThat(post(NAMESPACE + "/events", "order 17", event.formatted(5))).isEqualTo(422);
    assertThat(post(NAMESPACE + "/events", "k".repeat(256), event.formatted(5))).isEqualTo(400);
    assertThat(count("once")).isEqualTo(101);
  }

  private static int post(String path, String key, String body)
      throws IOException, InterruptedException {
    return exchange(
            request(path)
                .header("Idempotency-Key", key)
                .header("content-type", "application/json")
                .POST(BodyPublishers.ofString(body)))
        .statusCode();
  }

  private static HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://" + cluster.address() + path));
  }

  private static HttpResponse<String> exchange(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return HTTP.send(request.build(), BodyHandlers.ofString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          METRIC_NOT_FOUND    | metering/events              | {"key":"a","metric":"clals"}
          METRIC_NOT_FOUND    | metering/events?partial=true | [{"key":"a","metric":"clals"},{"key":"a","metric":"cost"}]
          BAD_DELTA           | metering/events              | {"key":"a","metric":"calls","delta":0.5}
          BAD_DELTA           | metering/events              | {"key":"a","metric":"calls","delta":"many"}
          NAMESPACE_NOT_FOUND | meetring/events              | {"key":"a","metric":"calls"}
          BAD_PARAMETER       | metering/events              | {"key":
          """)
  void aRejectionIsMeteredOnce(String reason, String route, String body)
      throws IOException, InterruptedException {
    double before = rejections(reason);

    cluster.api().post("/v1/namespaces/" + route, body);

    assertThat(rejections(reason)).isEqualTo(before + 1);
  }

  private static double rejections(String reason) throws IOException, InterruptedException {
    return exchange(request("/metrics"))
        .body()
        .lines()
        .filter(line ->
            line.startsWith("tallyring_refused_increments_total")
                && line.contains('"' + reason + '"'))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }
}
