package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.Incident;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.TestWebhookRequest;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.AlertReceiver;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Test messages, rate limits and open incidents, through the CLI, REST and the Java client. */
@Tag(Tier.EXTENDED)
final class OnCallIT {

  @RegisterExtension static final Processes processes = new Processes();

  @AutoClose private final Standalone cluster = Standalone.shared(processes);
  @AutoClose private final AlertReceiver receiver = new AlertReceiver();

  @AutoClose
  private final TallyringClient client =
      TallyringClient.builder().servers(cluster.address()).build();

  private JsonNode json(String commandLine) throws IOException {
    return new ObjectMapper()
        .readTree(cluster.tally().succeed(commandLine + " --output json").stdout());
  }

  private void createWithWebhook(String namespace) throws IOException {
    client.namespaces().create(namespace, List.of("views"));
    receiver.expectSecret(
        json("webhook set pager --url " + receiver.url() + " --namespace " + namespace)
            .at("/webhooks/0/secret")
            .asText());
  }

  @Test
  void aTestMessageIsSignedAndARateLimitReachesEveryShard() throws IOException {
    createWithWebhook("on-call-test");
    assertThat(client.namespaces().testWebhook("on-call-test", "pager")).isEmpty();
    assertThat(receiver.keys().values()).containsExactly("null webhook_test");
    assertThat(receiver.violations()).isEmpty();
    assertThat(cluster.api().post("/v1/namespaces/on-call-test/webhooks/none/test", "").status())
        .isEqualTo(404);

    receiver.failNext(1);
    Tally.Outcome limited =
        cluster.tally().run("webhook", "test", "pager", "--namespace", "on-call-test");
    assertThat(limited.exitCode()).isEqualTo(1);
    assertThat(limited.stdout()).contains("status 500");

    receiver.limitNext(Duration.ofHours(1));
    assertThat(client.namespaces().testWebhook("on-call-test", "pager")).contains("status 429");
    TestWebhookRequest request =
        TestWebhookRequest.newBuilder().setNamespace("on-call-test").setName("pager").build();
    for (var shard : cluster.api().topology().getShardsList()) {
      try (ClusterApi direct = new ClusterApi(shard.getAddress())) {
        await()
            .until(() -> direct.admin().testWebhook(request).getFailure().contains("Retry-After"));
      }
    }
  }

  @Test
  void aLastingRiseIsOneOpenIncident() throws IOException {
    createWithWebhook("on-call");
    assertThat(
            json("threshold set busy --namespace on-call --window hour --above-percent 300")
                .at("/rules/0/above_percent")
                .asInt())
        .isEqualTo(300);
    Instant onset = Instant.now().truncatedTo(ChronoUnit.HOURS).minus(30, ChronoUnit.HOURS);
    String events =
        IntStream.rangeClosed(-21 * 24, 30)
            .mapToObj(hour ->
                "{\"metric\":\"views\",\"key\":\"/a\",\"delta\":%d,\"time\":\"%s\"}"
                    .formatted(hour < 0 ? 100 : 400, onset.plus(hour, ChronoUnit.HOURS)))
            .collect(Collectors.joining("\n"));
    assertThat(cluster.api().post("/v1/namespaces/on-call/events", events).status()).isEqualTo(200);

    await().until(() -> receiver.keys().containsValue("/a"));
    assertThat(client.namespaces().incidents("on-call"))
        .containsExactly(
            new Incident(
                "busy",
                "views",
                Optional.of("/a"),
                onset,
                false,
                Optional.of(BigDecimal.valueOf(400)),
                Optional.of(BigDecimal.valueOf(100))));
    assertThat(cluster.api().get("/v1/namespaces/on-call/incidents").body().get("incidents"))
        .hasSize(1)
        .isEqualTo(json("incidents --namespace on-call").get("incidents"));
    assertThat(receiver.keys()).hasSize(1);
  }
}
