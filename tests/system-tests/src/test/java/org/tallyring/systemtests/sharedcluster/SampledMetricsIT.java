package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;
import io.grpc.Context;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.dataset.DataSelection;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** Sampled metrics: their errors, trends and alerts. */
@Tag(Tier.EXTENDED)
final class SampledMetricsIT {

  @RegisterExtension static final Processes processes = new Processes();

  private final Standalone cluster = Standalone.shared(processes);
  private final Tenant shop = new Tenant(cluster);

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  @Test
  void anImportChoosesAScaleForFractionalWeights() throws IOException {
    Path rows =
        Files.writeString(
            processes.directory().resolve("hits.csv"), "page,rate\na,0.3\na,0.3\na,0.3\nb,\n");
    Tenant site = new Tenant(cluster);

    site.run(
        "replay --create --key page --amount views --sample-weight 1/rate --default rate=1 "
            + rows);

    assertThat(cluster.api().counts(site.name(), "views", List.of("a", "b")))
        .isEqualTo(Map.of("a", 9_999L, "b", 1_000L));
  }

  @Test
  void everyResultHasItsErrorAndAnUndoSubtractsIt() throws IOException {
    shop.create("'metrics':[{'name':'m','sampled':true,'scale':2,'labels':['status']},'plain']");
    shop.record(
        "{'key':'a','metric':'m','delta':2,'sample_weight':100,'labels':{'status':'ok'}}{'key':'a','metric':'m','labels':{'status':'error'}}");
    Path file =
        Files.writeString(
            processes.directory().resolve("rows.csv"),
            "key,n,rate,time\na,9000000000,0.0001,%s\n".formatted(Instant.now()));
    String replay =
        "replay "
            + file
            + " --source rows --key key --time time --amount m=n --sample-weight 1/rate";
    shop.run(replay);
    assertThat(shop.get("metrics/m/counts/a").get("sampling_error").asDouble())
        .isCloseTo(9e9 * Math.sqrt(1e4 * 9_999), Percentage.withPercentage(1e-4));
    shop.run(replay + " --undo --yes");

    for (String route :
        List.of(
            "counts/a",
            "total",
            "top-k",
            "ranking",
            "ranks/a",
            "series/a",
            "top-k?where=status=ok")) {
      JsonNode result = shop.get("metrics/m/" + route);
      assertThat(result.findValuesAsText("sampling_error")).as(route).contains("198.9975");
      assertThat(result.get("exact").asBoolean()).as(route).isFalse();
    }
    assertThat(shop.get("metrics/m/total?by=status").get("rows").findValues("sampling_error"))
        .extracting(JsonNode::asDouble)
        .containsExactly(198.9975, 0.0);
    assertThat(shop.run("count a --metric m --output tsv").lines())
        .containsExactly("a\t201.00\t198.9975");
    assertThat(shop.get("metrics/plain/top-k?include=m").get("exact").asBoolean()).isFalse();
    for (String fields :
        List.of(
            "'plain','sample_weight':2",
            "'m','sample_weight':0.5",
            "'m','delta':0.01,'sample_weight':1.5",
            "'m','maximum':5,'per':'all'")) {
      assertThat(shop.post("events", "{'key':'a','metric':" + fields + "}").status())
          .as(fields)
          .isEqualTo(400);
    }
    assertThat(shop.attempt("metric create users --sampled --strategy distinct").stderr())
        .contains("sampled: cannot be used");
    assertThat(shop.attempt("funnel m,plain").stderr()).contains("is sampled");
  }

  /** Both keys double. For the sampled one, that is three more events. */
  @Test
  void chanceInASampleIsNoTrendAnomalyOrAlert() {
    shop.create("'metrics':[{'name':'m','sampled':true}]");
    shop.run("threshold set spike --metric m --window hour --limit 100 --above-usual 3");
    cluster.awaitDefinition(shop.name(), definition -> definition.getRulesCount() == 1);
    Instant hour = Instant.now().truncatedTo(ChronoUnit.DAYS).minus(Duration.ofHours(12));
    for (int week = 5; week >= 0; week--) {
      String fields = "'metric':'m','time':'" + hour.minus(Duration.ofDays(7L * week)) + "'}";
      shop.record(
          ("{'key':'sampled','sample_weight':100,"
                  + fields
                  + "{'key':'whole','delta':100,"
                  + fields)
              .repeat(week == 0 ? 6 : 3));
    }

    assertThat(shop.get("metrics/m/trending?at=" + hour).get("items"))
        .filteredOn(item -> item.get("score").asDouble() > 2)
        .extracting(item -> item.get("id").asText())
        .containsExactly("whole");
    assertThat(shop.get("metrics/m/anomalies?key=whole").get("items")).hasSize(1);
    assertThat(shop.get("metrics/m/anomalies?key=sampled").get("items")).isEmpty();
    // Events of one key are in order, so an earlier alert of it would arrive first.
    shop.record("{'key':'sampled','metric':'m','delta':50000,'time':'" + hour + "'}");
    try (Context.CancellableContext watch = Context.current().withCancellation()) {
      watch.run(() ->
          assertThat(
                  Streams.stream(
                          cluster
                              .api()
                              .admin()
                              .watchEvents(
                                  WatchEventsRequest.newBuilder()
                                      .setNamespace(shop.name())
                                      .addKinds(EventKind.EVENT_KIND_THRESHOLD_EXCEEDED)
                                      .setKept(100)
                                      .build()))
                      .flatMap(response -> response.getEventsList().stream())
                      .filter(alert -> alert.getKey().toStringUtf8().equals("sampled"))
                      .findFirst()
                      .orElseThrow()
                      .getThresholdExceeded()
                      .getCount())
              .isEqualTo(50_600));
    }
  }

  @Test
  void intervalsCoverTheTrueCounts() throws IOException {
    List<Integer> counts =
        DataSelection.isFullSize()
            ? Files.readAllLines(PublicDataSet.HIGGS.path("truth_top20.tsv")).stream()
                .filter(line -> line.startsWith("*"))
                .map(line -> Integer.valueOf(line.substring(line.lastIndexOf('\t') + 1)))
                .toList()
            : IntStream.rangeClosed(1, 20).mapToObj(rank -> 300 + 1_000 / rank).toList();
    shop.create("'metrics':[{'name':'m','sampled':true}]");
    Random random = new Random(Seed.get());
    try (TallyringClient client = shop.client()) {
      for (int key = 0; key < 200 * counts.size(); key++) {
        Increment event = Increment.builder("m", key / 1_000 + "/" + key).sampleWeight(10).build();
        random
            .ints(counts.get(key % counts.size()), 0, 10)
            .filter(draw -> draw == 0)
            .forEach(draw -> client.record(event));
      }
    }
    List<JsonNode> items =
        IntStream.range(0, 4)
            .boxed()
            .flatMap(part ->
                Streams.stream(
                    shop.get("metrics/m/top-k?k=1000&prefix=" + part + "/").get("items")))
            .toList();

    long covered =
        items.stream()
            .filter(item ->
                Math.abs(
                        item.get("count").asInt()
                            - counts.get(
                                Integer.parseInt(item.get("id").asText().substring(2))
                                    % counts.size()))
                    <= 1.96 * item.get("sampling_error").asDouble())
            .count();
    Figures.print("%d of %d intervals cover the true count", covered, items.size());
    assertThat(covered / 4_000.0).isBetween(0.93, 0.97);
  }
}
