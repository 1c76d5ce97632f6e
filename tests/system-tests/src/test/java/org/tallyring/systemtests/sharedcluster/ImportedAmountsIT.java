package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.client.Increment;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.source.RowFingerprint;

/** An import counts amounts as their file means them, or stops before it changes anything. */
@Tag(Tier.EXTENDED)
final class ImportedAmountsIT {

  private static final String SOURCE = "--source s --time t ";

  @RegisterExtension static final Processes processes = new Processes();

  private static int namespaces;

  private final Standalone cluster = Standalone.shared(processes);
  private final String namespace = "imported-amounts-" + namespaces++;
  private final Path file = processes.directory().resolve(namespace);

  @AfterEach
  void disconnect() {
    cluster.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a;1.190 b;2.380,00      | m=x/1.19 --scale 6             | 1000.000000
          a;2.000;0,15            | m=x*y                          | 300
          a;357,624 b;39,98       | m=x                            | 357.624
          a;1.125;2,0 b;0.5;1     | m=x*y                          | 2.2500
          a;($1,250) b;$0.50      | m=x                            | -1250.00
          a;1.250                 | m=x --scale 3                  | 1.250
          a;1.250 b;0,5           | m=x --scale 3                  | 1250.000
          a;1.250                 | m=x --decimal-mark comma       | 1250
          a;1.5 a;2,25            | m=x                            | 3.75
          a;1.000; b;2,5;1        | m=x-y --default y=0.5          | 999.5
          """)
  void readsAColumnByTheEvidenceOfItsFile(String rows, String amount, String expected)
      throws IOException {
    write(rows);
    replay(0, "--amount " + amount);
    assertThat(count("m", "a")).isEqualTo(expected);
  }

  @Test
  void evidenceMayComeLastAndHoldsForOneFile() throws IOException {
    write("a;1.000 b;0.5");
    Path other = Files.move(file, file.resolveSibling("points.csv"));
    write("a;1.000 ".repeat(10_000) + "b;0,5");
    assertThat(
            cluster
                .tally()
                .replay(file, namespace, other.toString(), "--key=k", "--amount=m=x")
                .exitCode())
        .isZero();
    assertThat(count("m", "a")).isEqualTo("10000001.0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a;1 a;1.250         | m=x             | 2 | No other amount shows the mark
          a;1 a;1.250         | m=x --preview   | 2 | --decimal-mark
          a;1.250             | m=x*2 --scale 4 | 2 | this can be 1250 or 1.25
          a;1.5 a;1,5 a;1.250 | m=x             | 2 | both 1.5 in line 2 and 1,5 in line 3
          a;3 a;1             | m=x/3           | 2 | --round half-even
          a;5;                | m=x-y           | 3 | --default to y=0
          a;0.25              | m=x --scale 1   | 3 | not created: m
          a;0.25              | m=x --where k=z | 0 | not created: m
          """)
  void anImportThatCountsNothingDoesNotSpoilTheNext(
      String rows, String amount, int exitCode, String message) throws IOException {
    write(rows);
    assertThat(replay(exitCode, "--amount " + amount)).contains(message);

    write("a;19.99");
    replay(0, "--amount m=x");
    assertThat(count("m", "a")).isEqualTo("19.99");
  }

  @Test
  void aPipeDoesNotInferTheMarkAndCanBeUndone() throws IOException {
    write("a;0,50 ".repeat(5_000) + "a;1.250 a;$1");
    TallyProcess pipe =
        cluster
            .tally()
            .begin(
                "replay",
                (SOURCE + "- --create --key k --amount m=x --scale 3 --namespace " + namespace)
                    .split(" "));
    try (OutputStream in = pipe.stdin()) {
      Files.copy(file, in);
    }
    assertThat(pipe.awaitExit(TIMEOUT)).as(pipe.stderr()).isEqualTo(3);
    assertThat(count("m", "a")).isEqualTo("2501.000");

    replay(0, SOURCE + "--amount m=x --undo --yes");
    assertThat(count("m", "a")).isEqualTo("0.000");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a;1.250 a;0,5 | a;2.000       | 0 | 3250.500
          a;1.250 a;0,5 | a;0.25        | 0 | 1250.750
          a;1.250 a;0,5 | a;0.5 a;2.000 | 2 | 1250.500
          a;1.250       | a;2.000       | 0 | 3.250
          a;1.250       | a;0,5 a;2.000 | 2 | 1.250
          """)
  void aFileThatGrewIsReadAsAtFirstOrNotAtAll(
      String rows, String added, int exitCode, String expected) throws IOException {
    String options = SOURCE + "--amount m=x --scale 3";
    write(rows);
    replay(0, options);
    write(rows + " " + added);
    replay(exitCode, options);
    assertThat(count("m", "a")).isEqualTo(expected);

    replay(0, options + " --undo --yes");
    assertThat(count("m", "a")).isEqualTo("0.000");
  }

  @Test
  void anUndoFindsTheMarkButAcceptsNoOtherAmounts() throws IOException {
    write("a;1.250");
    replay(0, SOURCE + "--amount m=x --decimal-mark comma");
    assertThat(replay(1, SOURCE + "--amount m=x*2 --decimal-mark comma --undo --yes"))
        .contains("differ");
    replay(0, SOURCE + "--amount m=x --undo --yes");
    assertThat(count("m", "a")).isEqualTo("0");
  }

  @ParameterizedTest
  @CsvSource({"json, double", "parquet, double", "parquet, 'decimal(9, 3)'"})
  void aTypedTotalCountsOnceNextToItsList(String format, String type) throws SQLException {
    try (Connection duckDb = DriverManager.getConnection("jdbc:duckdb:");
        Statement sql = duckDb.createStatement()) {
      sql.execute(
          """
          copy (select k, id, total::%s total, items from (values
            ('a', 'o1', 30.125, [{qty: 1}, {qty: 1}, {qty: 2}]), ('a', 'o2', 5, []))
            t(k, id, total, items)) to '%s' (format %s)\
          """
              .formatted(type, file, format));
    }
    replay(
        0,
        "--amount spend=total --amount orders --amount units=items.qty --event-id id --label order=id --decimal-mark comma");
    assertThat(Stream.of("spend", "orders", "units").map(metric -> count(metric, "a")))
        .containsExactly("35.125", "2", "4");
  }

  @Test
  void aGrownFileKeepsItsQuotingAndItsTotals() throws IOException {
    writeTsv("Total;3 \"a\";1 b;2 Total;3");
    replay(0, SOURCE + "--amount m=x");
    writeTsv("Total;3 \"a\";1 b;2 Total;3 \"c\"d;5;x \"a\";7");
    replay(0, SOURCE + "--amount m=x");
    assertThat(List.of(count("m", "a"), count("m", "Total"))).containsExactly("8", "0");
    replay(0, SOURCE + "--amount m=x --undo --yes");
    assertThat(count("m", "a")).isEqualTo("0");
  }

  @Test
  void anImportThatBeganWithOlderRulesKeepsItsCountsAndNamesTheReleaseToUse() throws IOException {
    writeTsv("other;1");
    replay(0, "--amount m=x");
    String rows = "a;1;x a;2;\"x a;4;27\" a;RM8;x Total;15;x";
    writeTsv(rows);
    try (TallyringClient client =
            TallyringClient.builder().servers(cluster.address()).namespace(namespace).build();
        SourceRecorder source = client.source("s")) {
      recordWithoutDialect(source, 2, "a", 1);
      recordWithoutDialect(source, 4, "a", 2);
      recordWithoutDialect(source, 6, "Total", 15);
      source.flush();
    }

    writeTsv(rows + " a;16;x");
    assertThat(replay(1, SOURCE + "--amount m=x")).contains("with tally 0.9.0");
    assertThat(replay(1, SOURCE + "--amount m=x --undo --yes")).contains("with tally 0.9.0");
    assertThat(List.of(count("m", "a"), count("m", "Total"))).containsExactly("3", "15");
  }

  /** Records the row that ends in a line, with a part name that has no dialect. */
  private void recordWithoutDialect(SourceRecorder source, int line, String key, long delta)
      throws IOException {
    List<String> lines = Files.readAllLines(file);
    String start = lines.get(0) + "\n" + lines.get(1) + "\n";
    String hash = Hashing.sha256().hashString(start, StandardCharsets.UTF_8).toString();
    long offset = lines.stream().limit(line - 1).mapToLong(text -> text.length() + 1).sum();
    long checksum =
        lines.stream()
            .limit(line)
            .mapToLong(text ->
                RowFingerprint.ofKey(text.getBytes(StandardCharsets.UTF_8), 0, text.length()))
            .sum();
    source.record(
        start.length() + "-" + hash.substring(0, 32),
        (offset + 1) << 20 | 1 << 19 | (checksum & 0x7FFFF),
        Increment.builder("m", key)
            .delta(delta)
            .eventTime(Instant.parse("2026-03-01T00:00:00Z"))
            .build());
  }

  private void writeTsv(String rows) throws IOException {
    write(rows);
    Files.writeString(file, Files.readString(file).replace(';', '\t'));
  }

  @Test
  void anOrderNumberAsEventIdGetsAWarningAndARejectionShowsDecimals() throws IOException {
    write("a;2.55;o1 b;1;o1 a;1;o2");
    String options = "--amount m=x --amount lines --event-id y";
    assertThat(replay(0, options)).doesNotContain("repeats");
    write("a;2.55;o3 b;1;o3 a;15.30;o3");
    assertThat(replay(3, options))
        .contains(":4 repeats the event id", "m=15.30")
        .doesNotContain("1530");
  }

  /** Writes rows of a key and one or two numbers, which are separated by spaces. */
  private void write(String rows) throws IOException {
    Files.writeString(
        file,
        Stream.of(rows.split(" "))
            .map(row -> "2026-03-01;" + row + "\n")
            .collect(Collectors.joining("", "t;k;x;y\n", "")));
  }

  /** Returns standard error. */
  private String replay(int exitCode, String options) {
    Tally.Outcome outcome =
        cluster.tally().replay(file, namespace, ("--key k " + options).split(" "));
    assertThat(outcome.exitCode()).as(outcome.stderr()).isEqualTo(exitCode);
    return outcome.stderr();
  }

  private String count(String metric, String key) {
    return cluster
        .tally()
        .run(
            "count",
            key,
            "--namespace",
            namespace,
            "--metric",
            metric,
            "--window",
            "all",
            "--output",
            "tsv")
        .lastLine()
        .replace(key + "\t", "");
  }
}
