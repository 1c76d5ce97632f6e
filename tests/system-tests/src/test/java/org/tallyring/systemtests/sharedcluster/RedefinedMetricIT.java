package org.tallyring.systemtests.sharedcluster;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.Increment;
import org.tallyring.client.MetricOptions;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** A writer that has cached the definition of a recreated metric counts no wrong amount. */
@Tag(Tier.EXTENDED)
final class RedefinedMetricIT {

  private static final String NAMESPACE = "redefined";

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @AutoClose
  private final TallyringClient client =
      TallyringClient.builder().servers(cluster.address()).namespace(NAMESPACE).build();

  @BeforeAll
  static void createNamespace() {
    cluster = Standalone.shared(processes);
    cluster.tally().succeed("namespace create " + NAMESPACE + " --metrics clicks");
  }

  @Test
  void aDecimalCountsOrIsRejected() {
    Increment sale = Increment.builder("cost", "a").delta(new BigDecimal("19.99")).build();
    client.namespaces().createMetric(NAMESPACE, "cost", MetricOptions.defaults().scale(2));
    client.recordAsync(sale).join();

    recreate("cost", MetricOptions.defaults().scale(2));
    client.recordAsync(sale).join();
    assertThat(count("cost")).as("with the same scale").isEqualTo(1_999);

    recreate("cost", MetricOptions.defaults().scale(4));
    // On a slow machine, the cached definition may have expired.
    Throwable rejected = client.recordAsync(sale).handle((result, failure) -> failure).join();
    if (rejected != null) {
      assertThat(rejected).hasMessageContaining("metric cost now has another scale");
      client.recordAsync(sale).join();
    }
    assertThat(count("cost")).isEqualTo(199_900);
  }

  @Test
  void minorUnitsAreCheckedAgainstTheDefinitionThatTheyAssume() {
    client.namespaces().createMetric(NAMESPACE, "fees", MetricOptions.defaults().scale(2));
    var cents = MetricDefinition.newBuilder().setName("fees").setScale(2);
    Increment order =
        Increment.forKey("a")
            .amount("clicks", 1)
            .amount("fees", 150)
            .assuming(List.of(cents.build()))
            .build();
    client.recordAsync(order).join();

    recreate("fees", MetricOptions.defaults().scale(3));

    assertThatThrownBy(client.recordAsync(order)::join).hasMessageContaining("another scale");
    assertThat(List.of(count("clicks"), count("fees"))).containsExactly(1L, 0L);
  }

  @Test
  void aFollowedImportStopsAndSkipsNothing() throws IOException {
    client.namespaces().createMetric(NAMESPACE, "sales", MetricOptions.defaults().scale(2));
    String line = "{\"key\":\"a\",\"price\":19.99}\n";
    Path log = Files.writeString(processes.directory().resolve("sales.jsonl"), line);
    String options =
        log + " --source shop --key key --delta price --metric sales --namespace " + NAMESPACE;
    TallyProcess follower = cluster.tally().begin("replay", (options + " --follow").split(" "));
    await().atMost(TIMEOUT).until(() -> count("sales") == 1_999);

    recreate("sales", MetricOptions.defaults().scale(4));
    Files.writeString(log, line, APPEND);

    assertThat(follower.awaitExit(TIMEOUT)).isOne();
    assertThat(follower.stderr()).contains("metric sales now has another scale");
    assertThat(count("sales")).isZero();
    cluster.tally().succeed("replay " + options);
    assertThat(count("sales")).isEqualTo(2 * 199_900);
  }

  private void recreate(String metric, MetricOptions options) {
    client.namespaces().deleteMetric(NAMESPACE, metric);
    client.namespaces().createMetric(NAMESPACE, metric, options);
    cluster.awaitLatestDefinition(NAMESPACE);
  }

  private static long count(String metric) {
    return Objects.requireNonNull(cluster.api().counts(NAMESPACE, metric, List.of("a")).get("a"));
  }
}
