package org.tallyring.systemtests.sharedcluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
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
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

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
    Path cut = Files.write(directory.resolve("cut.gz"), Arrays.copyOf(bytes, bytes.length / 2));

    Tally.Outcome interrupted = shop.attempt("replay --key k --time t " + cut);
    assertThat(interrupted.exitCode()).isEqualTo(1);
    assertThat(interrupted.lastLine()).doesNotStartWith("recorded 0,");

    shop.run("replay --key k --time t " + whole);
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
            shop.run(replay + write("grown.csv", csv((count - 1) * KEYS, count * KEYS + 5)))
                .lastLine())
        .isEqualTo("recorded 5, duplicate %d, rejected 0", KEYS);
    assertConflict(replay + write("shifted.csv", csv(5, KEYS + 5)), "overlaps");
    assertThat(shop.run(replay + "--undo " + files.get(0)).lastLine()).isEqualTo("undone " + KEYS);
    assertTotal((count - 1) * KEYS + 5);
  }

  private void assertConflict(String command, String message) {
    Tally.Outcome outcome = shop.attempt(command);
    assertThat(outcome.exitCode()).isEqualTo(1);
    assertThat(outcome.stderr()).contains(message, "Nothing was counted");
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
            "192.0.2.1 - - [18/Nov/2026:10:00:00 +0000] \"GET /%s HTTP/1.1\" 200 512"
                .formatted(pages[i]);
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
