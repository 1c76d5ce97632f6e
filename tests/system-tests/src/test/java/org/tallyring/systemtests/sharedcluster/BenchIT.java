package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Runs the load driver against standalone clusters. The measured values are not checked. */
@Tag(Tier.EXTENDED)
final class BenchIT {

  private static final List<String> JVM =
      List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @RegisterExtension static final Processes processes = new Processes();

  private static JsonNode bench(int rate, int seconds, String... options) throws IOException {
    // A new server with TLS takes seconds to acknowledge its first batches.
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "bench",
                "--seconds=" + seconds,
                "--warm-up",
                "4",
                "--rate",
                Integer.toString(rate)));
    arguments.addAll(List.of("--keys", "1000", "--verify", "--output", "json"));
    arguments.addAll(List.of(options));
    TallyProcess bench = processes.start("bench", JVM, arguments);

    assertThat(bench.awaitExit(TIMEOUT)).as(bench.stdout() + bench.stderr()).isZero();
    assertThat(bench.stdout().lines()).hasSize(1);
    JsonNode json = new ObjectMapper().readTree(bench.stdout());
    assertThat(json.path("increments_per_s").asDouble()).isPositive();
    assertThat(json.path("ack_p50_ms").asDouble()).isPositive();
    assertThat(json.path("ack_p99_ms").asDouble()).isPositive();
    assertThat(json.path("verified_counts").asLong()).isEqualTo(1_000);
    assertThat(json.path("differing_counts").asLong()).isZero();
    assertThat(json.path("errors")).as("%s", json).isEmpty();
    return json;
  }

  @Test
  @Tag(Tier.INTEGRATIONS)
  void startsLoadsVerifiesAndRemovesItsOwnCluster() throws IOException {
    Path data = Files.createDirectory(processes.directory().resolve("bench"));

    JsonNode json =
        bench(
            20_000,
            // The measurement starts after a scrape over TLS, which can take seconds.
            8,
            "--secure",
            "--data",
            data.toString(),
            "--heap",
            "512m",
            "--shards",
            "2",
            "--watchers",
            "600");

    assertThat(json.path("server_cpu_ns_per_increment").asDouble()).isPositive();
    assertThat(json.path("wire_bytes_per_increment").asDouble()).isPositive();
    assertThat(json.path("journal_bytes_per_increment").asDouble()).isPositive();
    assertThat(data).isEmptyDirectory();
    assertThat(ProcessHandle.allProcesses())
        .as("processes that were started in %s", data)
        .noneMatch(process ->
            process.info().commandLine().map(line -> line.contains(data.toString())).orElse(false));
  }

  @Test
  void loadsARunningClusterWithUnaryCallsAndReaders() throws IOException {
    try (Standalone cluster = Standalone.shared(processes)) {
      // On a busy machine, a short run can end before one visibility probe does. A run with an
      // error or a wrong count fails the test at once.
      JsonNode json =
          await()
              .atMost(TIMEOUT)
              .pollInSameThread()
              .until(() -> benchWithReaders(cluster), run -> run.hasNonNull("visible_p50_ms"));

      assertThat(json.path("read_p99_ms").asDouble()).isPositive();
      assertThat(json.path("visible_p50_ms").asDouble()).isPositive();
      assertThat(json.path("server_cpu_ns_per_increment").asDouble()).isPositive();
    }
  }

  private static JsonNode benchWithReaders(Standalone cluster) throws IOException {
    return bench(
        // A low rate: each increment is a separate call, and the machine may be busy.
        200,
        2,
        "--server",
        cluster.address(),
        "--unary",
        "--connections",
        "6",
        "--depth",
        "50",
        "--readers",
        "1",
        "--read-rate",
        "20",
        "--visibility",
        "--metrics-url",
        "http://" + cluster.address() + "/metrics");
  }
}
