package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.client.Increment;
import org.tallyring.client.RecordTotals;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** A metric that swaps to heavy hitters instead of rejecting new keys. */
@Tag(Tier.EXTENDED)
final class WhenFullIT {

  @RegisterExtension static final Processes processes = new Processes();

  private final Standalone cluster = Standalone.shared(processes);
  private final Tenant shop = new Tenant(cluster);

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"'max_keys':6000", "'max_memory':2000000"})
  void tenTimesTheLimitPassesWithinTheStatedError(String limit) {
    shop.create("'metrics':[{'name':'m','when_full':'heavy_hitters'}]," + limit);
    Instant now = Instant.now();
    Instant earlier = now.minus(Duration.ofHours(5));
    shop.record(
        "{'key':'k1','metric':'m','delta':7,'time':'%1$s'}{'key':'old','metric':'m','delta':9000,'time':'%1$s'}"
            .formatted(earlier));
    assertThat(shop.post("events", "{'key':'k1','metric':'m','delta':-1}").status()).isEqualTo(400);
    assertThat(shop.attempt("metric add-label m country").stderr())
        .contains("when_full: cannot be used");
    assertThat(shop.attempt("threshold set high --metric m --window hour --limit 5").stderr())
        .contains("when_full");
    assertThat(shop.get("metrics/m/counts/old").get("exact").asBoolean()).isTrue();
    Map<String, Long> truth = new HashMap<>(Map.of("k1", 7L, "old", 9_000L));
    Random random = new Random(Seed.get());
    try (TallyringClient client = shop.client()) {
      for (int i = 0; i < 60_000; i++) {
        for (String key : List.of("rare" + i, "k" + (int) Math.pow(1_000, random.nextDouble()))) {
          truth.merge(key, 1L, Long::sum);
          client.record(
              Increment.builder("m", key)
                  .eventTime(now.minus(Duration.ofHours(2 - i / 20_000)))
                  .build());
        }
      }
      client.flush();
      assertThat(client.totals()).isEqualTo(new RecordTotals(120_000, 0, 0, 0));
    }

    cluster.api().awaitFreshRankings(shop.name(), "m");
    for (String time : List.of("window=all", "last=7h")) {
      JsonNode top = shop.get("metrics/m/top-k?k=100&" + time);
      long error = top.path("max_error").asLong();
      Map<String, Long> others = new HashMap<>(truth);
      assertThat(top.get("items"))
          .as(time)
          .hasSize(100)
          .allSatisfy(item ->
              assertThat(others.remove(item.get("id").asText()))
                  .isCloseTo(item.get("count").asLong(), Offset.offset(error)));
      assertThat(Collections.max(others.values()))
          .isLessThanOrEqualTo(top.at("/items/99/count").asLong() + error);
    }
    assertThat(shop.get("metrics/m/top-k").get("exact").asBoolean()).isFalse();
    JsonNode before = shop.get("metrics/m/top-k?window=hour&at=" + earlier);
    assertThat(before.findValuesAsText("count")).containsExactly("9000", "7");
    assertThat(before.get("exact").asBoolean()).isTrue();
    shop.run("metric create m --strategy fixed_window --when-full heavy_hitters");
  }

  /** No hour overflows its sketch, but their merge does. */
  @Test
  void aSpanStatesTheErrorOfItsMerge() {
    shop.create("'metrics':[{'name':'m','strategy':'heavy_hitters','map_size':8}]");
    Instant now = Instant.now();
    shop.record(
        IntStream.range(0, 100)
            .mapToObj(key ->
                "{'key':'k%d','metric':'m','time':'%s'}"
                    .formatted(key, now.minus(Duration.ofHours(1 + key / 5))))
            .collect(Collectors.joining()));

    assertThat(shop.get("metrics/m/top-k?last=22h").get("exact").asBoolean()).isFalse();
    assertThat(
            IntStream.range(0, 100)
                .mapToObj(
                    key -> shop.get("metrics/m/counts/k" + key + "?last=22h").get("count").asInt()))
        .containsOnly(1);
  }
}
