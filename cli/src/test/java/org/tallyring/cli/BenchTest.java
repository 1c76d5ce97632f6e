package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.testkit.Tier;

/** Tests {@code bench} against a fake cluster. */
@Tag(Tier.EXTENDED)
final class BenchTest {

  private static final String LOAD =
      " --namespace load --metrics views,clicks --keys 50 --seconds 1 --warm-up 0 --rate 2000"
          + " --sampling 10 --fill --verify --output json --server ";

  @AutoClose private final FakeCluster cluster = FakeCluster.start();
  private final Shell shell = new Shell();

  private Shell.Outcome bench(String options) {
    return shell.run(("bench" + options + LOAD + cluster.address()).split(" "));
  }

  @Test
  void createsAMissingNamespaceAndVerifiesEveryCount() throws IOException {
    Shell.Outcome outcome = bench("");

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.err())
        .isEqualTo("tally: created namespace load with the metrics views, clicks\n");
    assertThat(cluster.metrics("load")).containsExactly("views", "clicks");
    JsonNode json = new ObjectMapper().readTree(outcome.out());
    assertThat(json.path("increments_per_s").asLong()).isBetween(1_000L, 3_000L);
    assertThat(json.path("ack_p99_ms").asDouble()).isPositive();
    assertThat(json.path("verified_counts").asLong()).isEqualTo(100);
    assertThat(json.path("differing_counts").asLong()).isZero();
    assertThat(json.path("errors").isEmpty()).isTrue();
    assertThat(json.get("server_cpu_ns_per_increment").isNull()).isTrue();
  }

  @Test
  void verifiesCountsOfUnaryCalls() throws IOException {
    Shell.Outcome outcome = bench(" --unary --connections 3 --depth 2 --threads 2");

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    JsonNode json = new ObjectMapper().readTree(outcome.out());
    assertThat(json.path("acknowledged").asLong()).isPositive();
    assertThat(json.path("differing_counts").asLong()).isZero();
  }

  @Test
  void verifiesCountsOfBlockingCallers() throws IOException {
    Shell.Outcome outcome = bench(" --callers 20");

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    JsonNode json = new ObjectMapper().readTree(outcome.out());
    assertThat(json.path("ack_p50_ms").asDouble()).isPositive();
    assertThat(json.path("verified_counts").asLong()).isEqualTo(100);
    assertThat(json.path("differing_counts").asLong()).isZero();
  }

  @Test
  void createsAMissingMetric() {
    shell.run("namespace", "create", "load", "--metrics", "views", "--server", cluster.address());

    Shell.Outcome outcome = bench("");

    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.err()).isEqualTo("tally: created metric clicks in namespace load\n");
  }

  @Test
  void reportsACountMismatchAndExitsWith1() throws IOException {
    String key = ZipfKeys.key(3);
    cluster.overcountOnce("load", "clicks", key);

    Shell.Outcome outcome = bench("");

    assertThat(outcome.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(outcome.err())
        .contains("tally: 1 of 100 counts differ, first:\n")
        .contains("tally: clicks[" + key + "]: ");
    assertThat(new ObjectMapper().readTree(outcome.out()).path("differing_counts").asLong())
        .isEqualTo(1);
  }
}
