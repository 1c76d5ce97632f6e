package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.Increment;
import org.tallyring.client.SourceRecorder;
import org.tallyring.client.SourceUndo;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TallyringException;
import org.tallyring.client.WindowSelection;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Checks that an import is undone exactly once, or not at all. */
@Tag(Tier.EXTENDED)
final class UndoIT {

  private static final Instant TIME = Instant.parse("2026-03-01T10:00:00Z");
  private static final List<String> KEYS = IntStream.range(0, 40).mapToObj(i -> "k" + i).toList();

  @RegisterExtension static final Processes processes = new Processes();

  private final Standalone cluster = Standalone.shared(processes);

  @Test
  void aFileIsImportedAgainWithAnotherColumn() throws IOException {
    Path file =
        Files.writeString(
            processes.directory().resolve("orders.csv"),
            """
            id,time,product,country,qty,price
            a,2026-03-01T10:00:00Z,mug,DE,3,8
            b,2026-03-02T10:00:00Z,lamp,,2,40
            """);
    assertThat(replay(file, "--delta price").lastLine()).startsWith("recorded 2");

    Tally.Outcome other = replay(file, "--delta qty --undo");
    assertThat(other.exitCode()).isEqualTo(1);
    assertThat(other.stderr()).contains("Use the same input and options");
    assertThat(replay(file, "--delta price --undo").lastLine()).isEqualTo("undone 2");
    assertThat(replay(file, "--delta qty").lastLine()).startsWith("recorded 2");

    assertThat(cluster.api().counts("undo-file", "clicks", List.of("mug", "lamp")))
        .isEqualTo(Map.of("mug", 3L, "lamp", 2L));
    assertThat(
            cluster
                .api()
                .get("/v1/namespaces/undo-file/metrics/clicks/counts/mug?where=country=DE")
                .body()
                .path("count")
                .asLong())
        .isEqualTo(3);
  }

  @Test
  void aCorrectedFileIsRejectedUntilItsEarlierVersionIsUndone() throws IOException {
    String start = "day,product,qty\n2026-03-01,mug,7\n2026-03-02,mug,";
    Path first = Files.writeString(processes.directory().resolve("first.csv"), start + "3");
    Path second =
        Files.writeString(
            processes.directory().resolve("second.csv"), start + "4\n2026-03-03,mug,9");
    String options = "--source shop --key product --time day --delta qty";
    Tally tally = cluster.tally();
    assertThat(tally.replay(first, "restated", options.split(" ")).lastLine())
        .startsWith("recorded 2,");

    Tally.Outcome rejected = tally.replay(second, "restated", options.split(" "));
    assertThat(rejected.exitCode()).isEqualTo(1);
    assertThat(rejected.stderr()).contains("second.csv overlaps", "first.csv", "--undo");

    tally.replay(first, "restated", (options + " --undo").split(" "));
    tally.replay(second, "restated", options.split(" "));
    assertThat(cluster.api().counts("restated", "clicks", List.of("mug")))
        .isEqualTo(Map.of("mug", 20L));
  }

  private Tally.Outcome replay(Path file, String options) {
    String all = "--source shop --key product --time time --event-id id --label country " + options;
    return cluster.tally().replay(file, "undo-file", all.split(" "));
  }

  @Test
  void anInterruptedUndoIsCompletedAndSkipsDeletedKeys() {
    try (TallyringClient client = client("undo-twice")) {
      record(client, 0, 80);
      client.namespaces().deleteKeys("undo-twice", "k1", "k2");
      record(client, 80, 120);
      client.recordAsync(Increment.builder("clicks", "k1").delta(1_000).build()).join();
      client.namespaces().deleteKeys("undo-twice", "k3");

      try (SourceUndo interrupted = checked(client, 200)) {
        assertThat(interrupted.verify()).isEqualTo(120);
        IntStream.range(0, 50).forEach(row -> interrupted.takeBack("p", row, increment(row)));
      }
      assertThat(undo(client, 200)).as("rows 50 to 119, but for that of k3").isEqualTo(70 - 1);
      assertThat(undo(client, 200)).isZero();

      assertThat(nonZero(client)).isEqualTo(Map.of("k1", 1_000L));
      record(client, 0, 4);
      assertThat(nonZero(client)).isEqualTo(Map.of("k0", 1L, "k1", 1_002L, "k2", 3L, "k3", 4L));
    }
  }

  @Test
  void rowsThatWereDroppedForTheirEventIdsPreventAnUndo() {
    try (TallyringClient client = client("undo-ids")) {
      client.recordAsync(increment(0)).join();
      record(client, 0, 2);

      assertThatThrownBy(() -> undo(client, 2))
          .isInstanceOfSatisfying(
              TallyringException.class,
              failure ->
                  assertThat(failure.reason()).isEqualTo(ErrorReason.ERROR_REASON_CANNOT_UNDO));
      assertThat(nonZero(client)).isEqualTo(Map.of("k0", 1L, "k1", 2L));
    }
  }

  private TallyringClient client(String namespace) {
    TallyringClient client =
        TallyringClient.builder().servers(cluster.address()).namespace(namespace).build();
    client.namespaces().create(namespace, List.of("clicks"));
    return client;
  }

  private static Increment increment(int row) {
    return Increment.builder("clicks", KEYS.get(row % KEYS.size()))
        .delta(row + 1L)
        .eventTime(TIME.plusSeconds(3_600L * row))
        .eventId(new UUID(1, row))
        .build();
  }

  private static void record(TallyringClient client, int from, int to) {
    try (SourceRecorder source = client.source("log")) {
      IntStream.range(from, to).forEach(row -> source.record("p", row, increment(row)));
      source.flush();
    }
  }

  private static SourceUndo checked(TallyringClient client, int rows) {
    SourceUndo undo = client.undo("log");
    IntStream.range(0, rows).forEach(row -> undo.check("p", row, increment(row)));
    return undo;
  }

  private static long undo(TallyringClient client, int rows) {
    try (SourceUndo undo = checked(client, rows)) {
      undo.verify();
      IntStream.range(0, rows).forEach(row -> undo.takeBack("p", row, increment(row)));
      return undo.finish();
    }
  }

  private static Map<String, Long> nonZero(TallyringClient client) {
    return Maps.filterValues(
        client.count("clicks", KEYS, WindowSelection.allTime()).byKey(), count -> count != 0);
  }
}
