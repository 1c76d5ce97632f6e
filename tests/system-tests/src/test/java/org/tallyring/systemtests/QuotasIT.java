package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** The fields of quotas over REST and on the command line. */
@Tag(Tier.EXTENDED)
final class QuotasIT {
  @RegisterExtension static final Processes processes = new Processes();
  private static final String EVENTS = "/v1/namespaces/quotas/events?";
  private static final String LIMITS =
      "'limits':[{'maximum':30,'per':'all'},{'maximum':2,'last':'1h'}]";
  private static Standalone cluster;

  @BeforeAll
  static void createNamespace() {
    cluster = Standalone.shared(processes);
    cluster
        .api()
        .post(
            "/v1/namespaces",
            """
            {"name":"quotas","metrics":["coarse",{"name":"calls","horizon":"1h"},
              {"name":"cost","scale":2,"round":"half_even"}]}
            """);
    cluster.awaitNamespace("quotas");
  }

  private static JsonNode post(String query, String body) {
    return cluster.api().post(EVENTS + query, body.replace('\'', '"')).body();
  }

  @Test
  void limitsPassTogetherAndARetryGetsTheSameDecisions() throws Exception {
    String call = "{'key':'both','metric':'calls'," + LIMITS + "}";
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + cluster.address() + EVENTS))
            .headers(
                "content-type",
                "application/json",
                "tallyring-request-id",
                UUID.randomUUID().toString())
            .POST(HttpRequest.BodyPublishers.ofString(call.repeat(4).replace('\'', '"')))
            .build();

    for (String outcome : new String[] {"applied", "duplicate"}) {
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      JsonNode result = new ObjectMapper().readTree(response.body());
      assertThat(response.headers().allValues("retry-after")).containsExactly("3600");
      assertThat(result.path(outcome)).hasToString("2");
      assertThat(result.findValuesAsText("retry_after_ms")).containsOnly("3600000");
      assertThat(result.at("/quotas/3/tightest")).hasToString("1");
      assertThat(result.at("/quotas/3/limits").findValuesAsText("remaining"))
          .containsExactly("28", "0");
      assertThat(result.path("message").asText())
          .endsWith("2 in the last 1h; the key has 2. Retry after 3600000 ms");
    }
    assertThat(post("metric=calls", call).path("reason").asText()).isEqualTo("ABOVE_MAXIMUM");
    HttpRequest scrape =
        HttpRequest.newBuilder(URI.create("http://" + cluster.address() + "/metrics")).build();
    assertThat(http.send(scrape, HttpResponse.BodyHandlers.ofString()).body())
        .contains("tallyring_quota_rejections_total{");
  }

  @Test
  void aDeltaAboveTheMaximumNeverPasses() {
    JsonNode result = post("", "{'key':'large','metric':'calls','delta':3," + LIMITS + "}");
    assertThat(result.path("retry_after_ms")).hasToString("null");
    assertThat(result.at("/quotas/0/retry_after_ms")).hasToString("null");

    var command =
        cluster
            .tally()
            .run(
                "record",
                "large",
                "--namespace=quotas",
                "--metric=calls",
                "--delta=3",
                "--limit=2/1s",
                "--limit=30/all",
                "--output=json");
    assertThat(command.exitCode()).isEqualTo(3);
    assertThat(command.stdout()).contains("\"remaining\":2,\"retry_after_ms\":null");
  }

  @Test
  void aCostThatRoundsToZeroPasses() {
    JsonNode result = post("", "{'key':'cheap','metric':'cost','delta':0.001," + LIMITS + "}");
    assertThat(result.path("applied")).hasToString("1");
    assertThat(result.at("/quotas/0/remaining").asDouble()).isEqualTo(2);
  }

  @Test
  void aCostThatRoundsToZeroReturnsTheCount() {
    post("", "{'key':'tiny','metric':'cost','delta':1.5}");
    BigDecimal cost = new BigDecimal("0.001");

    assertThat(
            post("returning=count", "{'key':'tiny','metric':'cost','delta':0.001}")
                .at("/counts/0")
                .asDouble())
        .isEqualTo(1.5);
    try (TallyringClient client =
        TallyringClient.builder().servers(cluster.address()).namespace("quotas").build()) {
      assertThat(
              List.of(
                  Increment.builder("cost", "tiny").delta(cost),
                  Increment.forKey("tiny").amount("cost", cost)))
          .extracting(each -> client.recordAndCount(each.build()).join().count())
          .containsOnly(150L);
    }
  }

  @Test
  void aShortSpanWarnsUnlessTheHorizonCoversIt() {
    String call = "{'key':'short','metric':'%s','maximum':100,'last':'60s'}";
    assertThat(post("", call.formatted("coarse")).at("/quotas/0/warning").asText())
        .contains("horizon");
    assertThat(post("", call.formatted("calls")).at("/quotas/0").fieldNames())
        .toIterable()
        .containsExactly("count", "remaining", "reset");
  }

  @Test
  void aPlainEventKeepsItsAgeNextToAQuota() {
    JsonNode result =
        post(
            "age_ms=7200000",
            "{'key':'aged','metric':'calls','delta':5}{'key':'aged','metric':'calls',"
                + LIMITS
                + "}");
    assertThat(result.at("/quotas/1/limits").findValuesAsText("count")).containsExactly("6", "1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          []                                                    | BAD_QUOTA
          [3]                                                   | BAD_QUOTA
          {'maximum':1,'per':'all'}                             | BAD_QUOTA
          [{'maximum':1,'per':'all','metric':'cost'}]           | BAD_QUOTA
          [{'maximum':1,'per':'all'},{'maximum':-1,'per':'day'}] | BAD_QUOTA
          [{'maximum':1,'per':'all'},{'maximum':1,'last':'7d'}] | BAD_QUOTA
          [{'maximum':1,'per':'all'}],'maximum':1               | BAD_PARAMETER
          [{'maximum':1,'per':'all'}],'delta':-1                | BAD_DELTA
          """)
  void badLimitsRejectOnlyTheirEvent(String limits, String reason) {
    JsonNode result =
        post(
            "partial=true",
            "{'key':'bad','metric':'calls','limits':" + limits + "}{'key':'bad','metric':'calls'}");
    assertThat(result.at("/rows/0/reason").asText()).isEqualTo(reason);
    assertThat(result.path("applied")).hasToString("1");
  }
}
