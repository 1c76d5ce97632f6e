package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Rules in percent run in every range of a new cluster. */
@Tag(Tier.SOAK)
final class IdleRangeAlertIT {

  @RegisterExtension static final Processes processes = new Processes();

  /** Most of the rules are in a range without a key, which has journaled nothing. */
  @Test
  void aStopFiresAPercentageOnANewCluster() {
    try (Standalone fresh = Standalone.start(processes)) {
      NamespaceDefinition.Builder shop =
          NamespaceDefinition.newBuilder().setName("shop").setLatenessMillis(1_000);
      shop.addMetricsBuilder().setName("sales").getFixedWindowBuilder().setBucketMillis(1_000);
      for (String name : List.of("a", "b", "c")) {
        shop.addRulesBuilder()
            .setName(name)
            .setMetric("sales")
            .setTotal(true)
            .setSpanMillis(5_000)
            .setBelowPercent(20);
      }
      fresh.api().createNamespace(shop);
      Instant now = Instant.now();
      String events =
          IntStream.range(1, 16 * 24)
              .mapToObj(hour ->
                  "{\"metric\":\"sales\",\"key\":\"lamp\",\"delta\":36000,\"time\":\"%s\"}"
                      .formatted(now.minus(hour, ChronoUnit.HOURS)))
              .collect(Collectors.joining("\n"));
      assertThat(fresh.api().post("/v1/namespaces/shop/events", events).status()).isEqualTo(200);

      await()
          .until(
              () ->
                  fresh.api().get("/v1/namespaces/shop/incidents").body().path("incidents").size(),
              incidents -> incidents == 3);
    }
  }
}
