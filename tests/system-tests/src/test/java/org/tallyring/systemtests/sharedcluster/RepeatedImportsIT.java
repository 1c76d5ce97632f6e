package org.tallyring.systemtests.sharedcluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** An import counts each row once, whatever was imported before, or fails before it counts. */
@Tag(Tier.EXTENDED)
final class RepeatedImportsIT {

  private static final Instant START = Instant.parse("2026-03-01T00:00:00Z");
  private static final int KEYS = 40;

  @RegisterExtension static final Processes processes = new Processes();

  @TempDir Path directory;

  private final Standalone cluster = Standalone.shared(processes);
  private final Tenant shop = new Tenant(cluster).create("'metrics':['clicks']");

  @ParameterizedTest
  @CsvSource({
    "csv, --key k --time t",
    "csv, --key k",
    "csv, --key k --event-id t --source s",
    "json, --key k --time t",
    "json, --key k --source s"
  })
  void aFileCountsOnceAndIsUndone(String format, String options) throws IOException {
    String text =
        format.equals("csv")
            ? csv(0, 200)
            : lines(0, 200, i -> "{\"k\":\"k%d\",\n\"t\":\"%s\"}".formatted(i % KEYS, time(i)));
    String replay = "replay " + write("rows", text) + " " + options;

    assertThat(shop.run(replay).lastLine()).isEqualTo("recorded 200, duplicate 0, rejected 0");
    assertThat(shop.run(replay).lastLine()).isEqualTo("recorded 0, duplicate 200, rejected 0");
    assertTotal(200);

    assertThat(shop.run(replay + " --undo").lastLine()).isEqualTo("undone 200");
    assertTotal(0);
    assertThat(shop.run(replay).lastLine()).isEqualTo("recorded 200, duplicate 0, rejected 0");
    assertTotal(200);
  }

  @Test
  void eachCopyCountsAndIsUndoneSeparately() throws IOException {
    String replay = "replay " + write("a.csv", csv(0, 200)) + " --key k --time t";
    shop.run(replay);
    shop.run(replay + " --again");
    shop.run(replay + " --again");
    assertThat(shop.run(replay).stderr()).contains("--again counts a file once more");
    assertTotal(600);

    for (int left : List.of(400, 200, 0)) {
      assertThat(shop.run(replay + " --undo").lastLine()).isEqualTo("undone 200");
      assertTotal(left);
    }
    assertThat(shop.run(replay + " --undo").lastLine()).isEqualTo("undone 0");
  }

  @Test
  void anInterruptedImportResumes() throws IOException {
    Path whole = directory.resolve("whole.gz");
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(whole))) {
      out.write(csv(0, 40_000).getBytes(UTF_8));
    }
    byte[] bytes = Files.readAllBytes(whole);
    Files.write(whole, Arrays.copyOf(bytes, bytes.length / 2));

    Tally.Outcome interrupted = shop.attempt("replay --key k --time t " + whole);
    assertThat(interrupted.exitCode()).isEqualTo(1);
    assertThat(interrupted.lastLine()).doesNotStartWith("recorded 0,");

    shop.run("replay --key k --time t " + Files.write(whole, bytes));
    assertTotal(40_000);
  }

  @ParameterizedTest
  @CsvSource({"--key k --time t", "--key k --time t --source s"})
  void anotherPeriodCountsOnlyIfItIsDisjoint(String options) throws IOException {
    String replay = "replay " + write("a.csv", csv(0, 200)) + " " + options;
    shop.run(replay + " --start " + time(150));

    assertConflict(replay, "with another --start, --end or --at");
    assertConflict(replay + " --where k=k1 --start " + time(150), "with other options");
    assertThat(shop.run(replay + " --end " + time(150)).lastLine()).startsWith("recorded 150,");
    assertConflict("replay " + write("b.csv", csv(10, 210)) + " " + options, "overlaps");
    assertTotal(200);

    assertThat(shop.run(replay + " --undo --start " + time(150)).lastLine()).isEqualTo("undone 50");
    assertTotal(150);
  }

  @Test
  void aLogThatJoinsEarlierOnesIsAConflict() throws IOException {
    shop.run(log("mon", "tue"));
    assertThat(shop.run(log("mon", "tue", "wed")).lastLine()).startsWith("recorded 1,");
    assertThat(shop.run(log("thu")).lastLine()).startsWith("recorded 1,");

    assertConflict(log("tue", "fri"), "overlaps");
    assertConflict(log("mon", "tue", "wed", "thu"), "overlaps");
    assertTotal(4);
  }

  /** These have more positions than a response lists in full. */
  @Test
  void aNamespaceRemembersManyFiles() throws IOException {
    int count = 10_400 / Standalone.RANGES;
    List<String> files = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      files.add(write(i + ".csv", csv(i * KEYS, (i + 1) * KEYS)).toString());
    }
    String replay = "replay --key k --time t ";
    shop.run(replay + String.join(" ", files));

    assertThat(
            shop.run(
                    replay + write((count - 1) + ".csv", csv((count - 1) * KEYS, count * KEYS + 5)))
                .lastLine())
        .isEqualTo("recorded 5, duplicate %d, rejected 0", KEYS);
    assertConflict(replay + write("shifted.csv", csv(5, KEYS + 5)), "overlaps");
    assertThat(shop.run(replay + "--undo " + files.get(0)).lastLine()).isEqualTo("undone " + KEYS);
    assertTotal((count - 1) * KEYS + 5);
  }

  @Test
  void aDownloadWithOtherRowNumbersIsAConflict() throws IOException {
    IntFunction<String> download =
        day -> ",k,t\n" + lines(0, 720, i -> i + ",k1," + time(3_600 * (24 * day + i)));
    shop.run("replay --key k --time t " + write("monday.csv", download.apply(0)));
    String tuesday = "replay --key k --time t " + write("tuesday.csv", download.apply(1));

    String start = "--start " + time(3_600 * 719 + 1);
    assertThat(assertConflict(tuesday, "monday.csv")).contains("tuesday.csv overlaps", start);
    shop.run(tuesday + " " + start);
    assertTotal(744);
  }

  @Test
  void twoShopsWithEqualRowsNeedTheirSources() {
    String north = " " + caseFile("215-two-stores-with-equal-rows/north.csv");
    String south = " " + caseFile("215-two-stores-with-equal-rows/south.csv");
    String replay = "replay --key sku --delta qty --time date";

    assertThat(assertConflict(replay + north + south, "--source")).contains(north, south);
    shop.run(replay + north);
    assertConflict(replay + south, "--source");
    shop.run(replay + south + " --source south");
    assertTotal(4);
  }

  @ParameterizedTest
  @CsvSource({"'', 125", "--undo, 0"})
  void aLineThatWasStillBeingWrittenIsCorrected(String option, long total) throws IOException {
    String finished = Files.readString(caseFile("214-file-that-is-still-uploading/orders.csv"));
    Path upload = write("upload.csv", finished.substring(0, 48));
    Files.setLastModifiedTime(upload, FileTime.from(START));
    String replay = "replay --key sku --delta qty --time date " + upload;
    shop.run(replay);
    assertTotal(4);

    write("upload.csv", finished);
    shop.run((replay + " " + option).strip());
    assertTotal(total);
    shop.run(replay);
    assertTotal(125);
  }

  @Test
  void aRowThatTheClusterRejectedIsReportedAgain() throws IOException {
    String rows = "k,t,n\na,2200-01-01T00:00:00Z,100\na," + time(0) + ",1\n";
    String replay = "replay --key k --time t --delta n " + write("a.csv", rows);
    assertThat(shop.attempt(replay).exitCode()).isEqualTo(3);

    Tally.Outcome again = shop.attempt(replay);
    assertThat(again.exitCode()).isEqualTo(3);
    assertThat(again.lastLine()).isEqualTo("recorded 0, duplicate 1, rejected 1");
    assertThat(again.stderr()).contains("the cluster rejected 1 of its rows in an earlier import");
  }

  @Test
  void aSecondSnapshotDoesNotCountInAnotherCommand() throws IOException {
    IntFunction<String> snapshot =
        lsn ->
            lines(
                0,
                5,
                i ->
                    "{'op':'r','after':{'k':'k%d'},'source':{'table':'lines','lsn':%d,'snapshot':'true'}}"
                        .formatted(i, lsn)
                        .replace('\'', '"'));
    String replay = "replay --changes debezium --key k ";
    String first = replay + write("first.jsonl", snapshot.apply(100));
    shop.run(first);

    Tally.Outcome second = shop.attempt(replay + write("second.jsonl", snapshot.apply(200)));
    assertThat(second.exitCode()).isEqualTo(3);
    assertThat(second.stderr()).contains("a second snapshot");
    assertThat(shop.run(first).lastLine()).isEqualTo("recorded 0, duplicate 5, rejected 0");
    assertTotal(5);
  }

  @ParameterizedTest
  @CsvSource({
    "196-ids-written-as-floats/orders.csv, --key customer --where customer!=, the key 17850.0",
    "204-event-ids-shortened-by-a-spreadsheet/posts.csv, --key brand --event-id post_id, the event id 5.70306E+17"
  })
  void idsThatWereSavedAsFloatsFail(String file, String mapping, String message) {
    Tally.Outcome outcome = shop.attempt("replay " + caseFile(file) + " " + mapping);

    assertThat(outcome.exitCode()).isEqualTo(2);
    assertThat(outcome.stderr()).contains(message, "--exact-keys");
    assertTotal(0);
  }

  @Test
  void amountsInSeveralCurrenciesFail() throws IOException {
    Path file = write("a.csv", "k,n\na,$100\nb,¥15000\nc,90 €\n");
    Tally.Outcome outcome = shop.attempt("replay --key k --delta n " + file);

    assertThat(outcome.exitCode()).isEqualTo(2);
    assertThat(outcome.stderr()).contains("column n has amounts in $ and in ¥");
    assertTotal(0);
  }

  @Test
  void anImportSaysThatItWaitsForRoom() throws IOException {
    cluster.tally().succeed("namespace set --max-keys 1", shop.name());
    cluster.awaitLatestDefinition(shop.name());
    await()
        .until(() ->
            shop.post("events", "{'metric':'clicks','key':'%s'}".formatted(UUID.randomUUID()))
                .body()
                .toString()
                .contains("NAMESPACE_FULL"));
    Path file = write("a.csv", csv(0, 200));

    TallyProcess replay =
        cluster.tally().begin("replay", "--namespace", shop.name(), "--key", "k", file.toString());
    await().until(() -> replay.stderr().contains("has reached its limit of 1 keys"));
    cluster.tally().succeed("namespace set --max-keys 1000", shop.name());
    cluster.tally().outcome(replay, Waits.TIMEOUT).assertSuccess();
  }

  private static Path caseFile(String name) {
    Path file = BuildPaths.data().resolveSibling("cases").resolve("report-" + name);
    assumeTrue(Files.exists(file), () -> "optional test data is absent: " + file);
    return file;
  }

  private String assertConflict(String command, String message) {
    Tally.Outcome outcome = shop.attempt(command);
    assertThat(outcome.exitCode()).isEqualTo(1);
    assertThat(outcome.stderr()).contains(message, "Nothing was counted");
    return outcome.stderr();
  }

  private void assertTotal(long expected) {
    await()
        .untilAsserted(() ->
            assertThat(shop.get("metrics/clicks/total?window=all").path("total").asLong(-1))
                .isEqualTo(expected));
  }

  private String log(String... pages) throws IOException {
    IntFunction<String> line =
        i ->
            "192.0.2.1 - - [%d/Nov/2026:10:00:00 +0000] \"GET /%s HTTP/1.1\" 200 512"
                .formatted(
                    10 + List.of("mon", "tue", "wed", "thu", "fri").indexOf(pages[i]), pages[i]);
    Path file = write("joined.log", lines(0, pages.length, line));
    return "replay --source web --metric clicks " + file;
  }

  private static Instant time(int row) {
    return START.plusSeconds(row);
  }

  private static String csv(int from, int to) {
    return "k,t\n" + lines(from, to, i -> "k" + i % KEYS + "," + time(i));
  }

  private static String lines(int from, int to, IntFunction<String> line) {
    return IntStream.range(from, to).mapToObj(line).collect(joining("\n", "", "\n"));
  }

  private Path write(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text);
  }
}
