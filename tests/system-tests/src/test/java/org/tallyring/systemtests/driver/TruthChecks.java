package org.tallyring.systemtests.driver;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.systemtests.dataset.DataSet;
import org.tallyring.systemtests.dataset.NamedWindow;
import org.tallyring.systemtests.driver.Tally.Outcome;

/**
 * Compares a cluster's results with the expected results of a data set.
 *
 * <p>Rankings must match row by row. The truth files and Tallyring break ties in the same way
 * (descending count, then ascending key bytes), so only one result is correct, even at rank k.
 */
public final class TruthChecks {

  private final Tally tally;
  private final ClusterApi api;
  private final Path directory;

  /**
   * Creates the checks.
   *
   * @param directory holds the key files for {@code tally count}
   */
  public TruthChecks(Tally tally, ClusterApi api, Path directory) {
    this.tally = tally;
    this.api = api;
    this.directory = directory;
  }

  /**
   * Checks that every key's count is {@code times} its count in the file. Uses the CLI for the
   * first metric, and gRPC, which is faster, for the others.
   */
  public void assertEveryCount(DataSet set, String namespace, int times) {
    boolean first = true;
    for (Map.Entry<String, Map<String, Long>> metric : set.truth().counts().entrySet()) {
      Map<String, Long> truth = metric.getValue();
      Map<String, Long> counted =
          first
              ? countsByCommand(namespace, metric.getKey(), truth)
              : api.counts(namespace, metric.getKey(), List.copyOf(truth.keySet()));
      assertCounts(namespace + "/" + metric.getKey(), truth, counted, times);
      first = false;
    }
  }

  private Map<String, Long> countsByCommand(
      String namespace, String metric, Map<String, Long> truth) {
    Outcome result =
        tally.run(
            "count",
            "--namespace",
            namespace,
            "--metric",
            metric,
            "--output",
            "tsv",
            "--from",
            keyFile(namespace, metric, truth).toString());
    assertThat(result.exitCode()).as("exit code; %s", result.stderr()).isZero();
    Map<String, Long> counted = new HashMap<>();
    for (String line : result.lines()) {
      int tab = line.lastIndexOf('\t');
      counted.put(line.substring(0, tab), Long.valueOf(line.substring(tab + 1)));
    }
    return counted;
  }

  private static void assertCounts(
      String label, Map<String, Long> truth, Map<String, Long> counted, int times) {
    List<String> wrong = new ArrayList<>();
    long total = 0;
    long trueTotal = 0;
    for (Map.Entry<String, Long> entry : truth.entrySet()) {
      Long count = counted.get(entry.getKey());
      long expected = entry.getValue() * times;
      trueTotal += expected;
      total += count == null ? 0 : count;
      if (count == null || count != expected) {
        wrong.add(entry.getKey() + ": " + count + " (expected: " + expected + ")");
      }
    }
    // Reports only the differences: a failure on two maps would print 60,000 keys.
    assertThat(wrong).as("%s: total %d (expected: %d)", label, total, trueTotal).isEmpty();
    assertThat(counted).as("%s: keys in the response", label).hasSize(truth.size());
  }

  private Path keyFile(String namespace, String metric, Map<String, Long> truth) {
    try {
      return Files.write(directory.resolve(namespace + "-" + metric + ".keys"), truth.keySet());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Checks the all-time top 20 of every metric over REST, and of the first also with the CLI. */
  public void assertTop20(DataSet set, String namespace) {
    Map<String, List<String>> tops = set.truth().top20();
    // The aggregator collects all metrics together, so one wait covers them all.
    api.awaitFreshRankings(namespace, tops.keySet().iterator().next());
    tops.entrySet().stream()
        .limit(1)
        .forEach(top ->
            assertTop(
                top.getValue(),
                "--namespace",
                namespace,
                "--metric",
                top.getKey(),
                "--window",
                "all",
                "-k",
                "20"));
    tops.forEach((metric, truth) -> assertRest(truth, namespace, metric, "window=all&k=20"));
  }

  /**
   * Checks the top 10 of each expected day and hour over REST. The first is also checked with the
   * CLI.
   */
  public void assertNamedWindows(DataSet set, String namespace) {
    Map<NamedWindow, List<String>> windows = set.truth().windows();
    windows.entrySet().stream()
        .limit(1)
        .forEach(window -> assertWindow(namespace, window.getKey(), window.getValue()));
    windows.forEach((window, truth) -> assertWindowOverRest(namespace, window, truth));
  }

  private void assertWindowOverRest(String namespace, NamedWindow window, List<String> truth) {
    String query = "window=%s&at=%s&k=10".formatted(window.level(), window.time());
    assertRest(truth, namespace, window.metric(), query);
  }

  private void assertRest(List<String> truth, String namespace, String metric, String query) {
    ClusterApi.RestResponse result =
        api.get("/v1/namespaces/%s/metrics/%s/top-k?%s".formatted(namespace, metric, query));
    assertThat(result.status()).as("%s %s: %s", metric, query, result.body()).isEqualTo(200);
    List<String> rows = new ArrayList<>();
    for (JsonNode item : result.body().get("items")) {
      rows.add(
          item.get("rank").asText()
              + "\t"
              + item.get("id").asText()
              + "\t"
              + item.get("count").asText());
    }
    assertThat(rows).as("top of %s %s", metric, query).isEqualTo(truth);
  }

  private void assertWindow(String namespace, NamedWindow window, List<String> truth) {
    assertTop(
        truth,
        "--namespace",
        namespace,
        "--metric",
        window.metric(),
        "--window",
        window.level(),
        "--at",
        window.at(),
        "-k",
        "10");
  }

  private void assertTop(List<String> truth, String... options) {
    List<String> all = new ArrayList<>(List.of(options));
    all.addAll(List.of("--output", "tsv"));
    Outcome result = tally.run("top", all.toArray(String[]::new));
    assertThat(result.exitCode()).as("exit code; %s", result.stderr()).isZero();
    assertThat(result.lines()).as("top %s", String.join(" ", options)).isEqualTo(truth);
  }
}
