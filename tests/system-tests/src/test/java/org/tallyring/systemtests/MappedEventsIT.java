package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Other systems' events over REST, against the definitions of real metrics. */
@Tag(Tier.EXTENDED)
final class MappedEventsIT {

  @RegisterExtension static final Processes processes = new Processes();

  private static Standalone cluster;

  @BeforeAll
  static void createNamespace() {
    cluster = Standalone.shared(processes);
    cluster
        .api()
        .post(
            "/v1/namespaces",
            """
            {"name":"mapped","metrics":["calls",{"name":"best","strategy":"min"},{"name":"kg","scale":3}]}
            """);
    cluster.awaitNamespace("mapped");
  }

  private static JsonNode post(String query, String body) {
    return cluster
        .api()
        .post("/v1/namespaces/mapped/events?" + query, body.replace('\'', '"'))
        .body();
  }

  private static long count(String metric, String key) {
    return Objects.requireNonNull(cluster.api().counts("mapped", metric, List.of(key)).get(key));
  }

  @Test
  void aChangeEventIsRejectedByAMetricThatCannotRetract() {
    String delete = "{'op':'d','before':{'key':'ada','lap':61},'after':null}";
    post("metric=best&delta=lap", "{'key':'ada','lap':61}");
    // The aggregator has just cached the namespace, and does not see this call.
    try (ClusterApi shard = new ClusterApi(cluster.shardAddress(1))) {
      shard
          .admin()
          .createMetric(
              CreateMetricRequest.newBuilder()
                  .setNamespace("mapped")
                  .setMetric(MetricDefinition.newBuilder().setName("laps").setMinimum(-100))
                  .build());
    }

    for (String metric : List.of("laps", "best")) {
      assertThat(
              post("changes=debezium&delta=lap&metric=" + metric, delete).path("message").asText())
          .contains(metric + " cannot retract a row");
    }
    assertThat(count("best", "ada")).isEqualTo(61);
  }

  @Test
  void aStringIsAsAmbiguousAsInATopic() {
    String event = "{'key':'flour','n':'2.000'}";

    assertThat(post("metric=calls&delta=n", event).path("message").asText())
        .contains("2.000", "decimal_mark");
    post("metric=calls&delta=n&decimal_mark=comma", event);
    post("metric=kg&delta=n", event);

    assertThat(List.of(count("calls", "flour"), count("kg", "flour"))).containsOnly(2000L);
  }

  @Test
  void aNullWordAndADurationAreReadAsInAFile() {
    String event = "{'key':'tea','n':'Included'}";

    assertThat(post("metric=calls&delta=n", event).path("message").asText())
        .contains("add null=Included and default=n=0");
    post("metric=calls&delta=n&null=Free&null=Included&default=n=2", event);
    post("metric=calls&delta=n", "{'key':'tea','n':'0:01:00'}");

    assertThat(count("calls", "tea")).isEqualTo(62);
  }

  @Test
  void aMissingAmountCountsOnlyWithADefault() {
    for (String event :
        List.of("{'key':'salt'}", "{'key':'salt','n':null}", "{'key':'salt','n':''}")) {
      for (String mapping : List.of("metric=kg&delta=n", "metric=calls&delta=n")) {
        assertThat(post(mapping, event).path("message").asText()).contains("default to n=0");
        post(mapping + "&default=n=2", event);
      }
    }

    assertThat(List.of(count("kg", "salt"), count("calls", "salt"))).containsExactly(6000L, 6L);
  }

  @Test
  void anUnsetTimeIsRejected() {
    for (String time : List.of("'0001-01-01T00:00:00Z'", "-62135596800000", "-62135596800")) {
      assertThat(post("", "{'key':'go','metric':'calls','time':" + time + "}").path("reason"))
          .hasToString("\"BAD_EVENT_TIME\"");
    }

    assertThat(count("calls", "go")).isZero();
  }

  @Test
  void aQuotaLimitsTheDeltaNextToIt() {
    String event = "{'key':'acme','n':3,'delta':%d,'maximum':10,'per':'all'}";

    assertThat(post("metric=calls", event.formatted(50)).path("reason").asText())
        .isEqualTo("ABOVE_MAXIMUM");
    post("metric=calls", event.formatted(4));
    post("metric=calls&delta=n", event.formatted(50));

    assertThat(count("calls", "acme")).isEqualTo(7);
  }

  @Test
  void theSendersFieldsAreAQuotaOnlyOnRequest() {
    String cloudEvent =
        "{'specversion':'1.0','type':'calls','subject':'own','data':{'maximum':0,'last':'5m'}}";
    String reading = "{'key':'own','maximum':30,'last':20}";

    post("", cloudEvent);
    post(
        "",
        "{'type':'track','messageId':'1','event':'calls','properties':{'product_id':'own','maximum':0,'per':'day'}}");
    post("metric=calls&delta=last", reading);
    post("metric=calls&quota=none", reading);

    assertThat(count("calls", "own")).isEqualTo(23);
    assertThat(post("quota=data", cloudEvent).path("reason").asText()).isEqualTo("ABOVE_MAXIMUM");
    assertThat(post("quota=dta", cloudEvent).path("reason").asText()).isEqualTo("BAD_QUOTA");
  }

  @Test
  void resultsKeepThePositionsOfTheirEvents() {
    String query = "metric=calls&where=skip!%3Dtrue&returning=count";
    String skipped = "{'key':'seat','skip':true}";

    JsonNode result =
        post(
            query, skipped + "{'key':'seat'}" + skipped + "{'key':'seat','maximum':1,'per':'all'}");

    assertThat(result.path("counts")).hasToString("[null,1,null,1]");
    assertThat(result.at("/quotas/3/remaining")).hasToString("0");
    assertThat(result.path("message").asText()).startsWith("increments[3]");
    assertThat(post(query + "&partial=true", skipped + "{}").path("counts"))
        .hasToString("[null,null]");
    JsonNode lines = post(query, "{'key':['seat','seat']}" + skipped + "{'key':'seat'}");
    assertThat(lines.path("counts")).hasToString("[2,3,null,4]");
    assertThat(lines.path("indexes")).hasToString("[0,0,1,2]");
  }

  @Test
  void aResponseShowsWhichAmountsAreGauges() {
    cluster
        .api()
        .post("/v1/namespaces/mapped/metrics", "{\"name\":\"level\",\"strategy\":\"last\"}");

    awaitHeader(
        "{\"key\":\"tank\",\"amounts\":{\"kg\":1,\"level\":2}}",
        "tallyring-gauges",
        "kg=false,level=true");
  }

  @Test
  void aResponseShowsWhichSubtractionsHaveAMinimum() {
    for (String metric :
        List.of(
            "{\"name\":\"balance\",\"scale\":2}",
            "{\"name\":\"likes\"}",
            "{\"name\":\"seats\",\"minimum\":0}")) {
      assertThat(cluster.api().post("/v1/namespaces/mapped/metrics", metric).status())
          .isEqualTo(200);
    }

    awaitHeader(
        """
        [{"key":"hall","metric":"balance","delta":-0.5},
         {"key":"hall","metric":"likes","delta":-1},
         {"key":"hall","amounts":{"kg":1,"seats":-1}}]
        """,
        "tallyring-minimums",
        "balance=false,likes=false,seats=true");
  }

  private static void awaitHeader(String events, String name, String value) {
    HttpRequest write =
        HttpRequest.newBuilder(
                URI.create("http://" + cluster.address() + "/v1/namespaces/mapped/events"))
            .header("content-type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(events))
            .build();
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    await()
        .untilAsserted(() ->
            assertThat(
                    http.send(write, HttpResponse.BodyHandlers.discarding())
                        .headers()
                        .firstValue(name))
                .hasValue(value));
  }
}
