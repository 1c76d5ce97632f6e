package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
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

/** Records what shops and phones send. */
@Tag(Tier.EXTENDED)
final class OtherSendersIT {

  private static final String NAMESPACE = "/v1/namespaces/senders";
  private static final String HOOK =
      NAMESPACE + "/events?key=line_items.sku&event_id=line_items.id&amount=";
  private static final String UNITS = HOOK + "units=line_items.quantity";

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void create() {
    cluster = Standalone.shared(processes);
    accepted("/v1/namespaces", "{'name':'senders','metrics':['units','shipped']}");
  }

  private static RestResponse post(String target, String body) {
    return cluster.api().post(target, body.replace('\'', '"'));
  }

  private static String accepted(String target, String body) {
    RestResponse response = post(target, body);
    assertThat(response.status()).as("%s", response.body()).isEqualTo(200);
    return response.body().toString().replace('"', '\'');
  }

  private static String rejected(String target, String body) {
    RestResponse response = post(target, body);
    assertThat(response.status()).as("%s", response.body()).isEqualTo(400);
    return response.body().path("message").asText();
  }

  private static long count(String metric, String keyAndQuery) {
    String target = NAMESPACE + "/metrics/" + metric + "/counts/" + keyAndQuery;
    return cluster.api().get(target).body().path("count").asLong(-1);
  }

  @Test
  void theWebhooksOfOneOrderCountOnceInTheirScopes() {
    String order = "{'line_items':[{'id':71,'sku':'lamp','quantity':2}]}";
    List<String> hooks =
        List.of(
            UNITS,
            HOOK + "shipped=line_items.quantity&event_id_scope=shipped",
            HOOK + "units=-line_items.quantity&event_id_scope=cancelled");

    assertThat(hooks)
        .map(hook -> accepted(hook, order))
        .containsOnly("{'applied':1,'duplicate':0}");
    assertThat(hooks)
        .map(hook -> accepted(hook, order))
        .containsOnly("{'applied':0,'duplicate':1}");

    assertThat(List.of(count("units", "lamp"), count("shipped", "lamp"))).containsExactly(0L, 2L);
  }

  @Test
  void aScopeAppliesToPlainEventsAndNeedsTheirIds() {
    String target = NAMESPACE + "/events?partial=true&event_id_scope=";
    String events = "[{'key':'mug','metric':'units','event_id':'1'},{'key':''}]";

    List.of("a", "b", "a").forEach(scope -> accepted(target + scope, events));

    assertThat(rejected(target + "c", "{'key':'mug','metric':'units'}"))
        .isEqualTo("event_id_scope: needs events with an event_id");
    assertThat(count("units", "mug")).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {"null | 'sku':null,", "empty | 'sku':'',", "absent | \"\""})
  void theErrorForALineWithoutASkuNamesRemediesThatWork(String name, String sku) {
    String order =
        "{'line_items':[{'id':81,'sku':'%s','quantity':1},{'id':82,%s'quantity':3}]}"
            .formatted(name, sku);

    assertThat(rejected(UNITS, order))
        .isEqualTo(
            "line_items.sku: missing (expected: a string or a number; count such rows with"
                + " default=line_items.sku=none, or skip them with where=line_items.sku!=)");
    assertThat(accepted(UNITS + "&where=line_items.sku!=", order))
        .isEqualTo("{'applied':1,'duplicate':0}");
    assertThat(accepted(UNITS + "&default=line_items.sku=tip-" + name, order))
        .isEqualTo("{'applied':1,'duplicate':1}");

    assertThat(List.of(count("units", name), count("units", "tip-" + name)))
        .containsExactly(1L, 3L);
  }

  @Test
  void aLocalTimeIsReadInTheGivenZone() {
    String order =
        "{'date':'2026-01-01T00:30:00','line_items':[{'id':1,'sku':'rug','quantity':1}]}";

    accepted(UNITS + "&time=date&time_zone=Europe/Berlin", order);

    assertThat(count("units", "rug?window=month&at=2025-12-31")).isEqualTo(1);
    assertThat(rejected(UNITS + "&time_zone=Mars", order)).startsWith("time_zone: Mars");
  }

  @Test
  void aLocalTimeNeedsItsZoneInANamespaceThatHasOne() {
    cluster
        .tally()
        .succeed("namespace create senders-ny --time-zone America/New_York --metrics clicks");
    cluster.awaitNamespace("senders-ny");
    String url = "/v1/namespaces/senders-ny/events?metric=clicks&key=k&time=t";
    String event = "{\"k\":\"a\",\"t\":\"2026-01-01 00:30%s\"}";

    assertThat(cluster.api().post(url, event.formatted("")).body().path("message").asText())
        .contains("time_zone=America/New_York");
    assertThat(cluster.api().post(url, event.formatted("+01:00")).status()).isEqualTo(200);
    assertThat(cluster.api().post(url + "&time_zone=UTC", event.formatted("")).status())
        .isEqualTo(200);
  }

  @Test
  void aRetryWithoutPartialReportsWhatCountedDespiteAMalformedEvent() {
    String request =
        """
        [{"key":"a","metric":"clicks"},{"key":"b","metric":"clicks","delta":"abc"}]\
        """;
    UUID id = UUID.randomUUID();
    cluster.tally().succeed("namespace create senders-retry --metrics clicks");
    cluster.awaitNamespace("senders-retry");
    String url = "/v1/namespaces/senders-retry/events";
    assertThat(cluster.api().post(url + "?partial=true", request, id).status()).isEqualTo(200);

    assertThat(cluster.api().post(url, request, id).body().toString())
        .contains("\"duplicate\":1")
        .doesNotContain("\"left_out\":1");
  }

  @Test
  void aPingIsTheOnlyFormThatIsAccepted() {
    assertThat(accepted(UNITS, "webhook_id=12"))
        .isEqualTo("{'applied':0,'duplicate':0,'ignored':1}");
    assertThat(rejected(UNITS, "webhook_id=12&sku=lamp")).startsWith("body: not JSON");
  }

  @ParameterizedTest
  @ValueSource(ints = {-72, 1})
  void aPhoneWithAWrongClockCountsNowAndOnce(int hours) {
    String key = "phone" + hours;
    String batch =
        """
        {'writeKey':'senders','sentAt':'%s','batch':[{'type':'track','event':'Units',
         'messageId':'m','timestamp':'%s','properties':{'product_id':'%s'}}]}\
        """;
    Duration error = Duration.ofHours(hours);
    Instant tapped = Instant.now().plus(error).minusSeconds(600);

    assertThat(accepted("/v1/batch", batch.formatted(Instant.now().plus(error), tapped, key)))
        .isEqualTo("{'applied':1,'duplicate':0}");
    assertThat(accepted("/v1/batch", batch.formatted(Instant.now().plus(error), tapped, key)))
        .isEqualTo("{'applied':0,'duplicate':1}");

    assertThat(count("units", key + "?last=15m")).isEqualTo(1);
    assertThat(count("units", key + "?last=5m")).isZero();
  }
}
