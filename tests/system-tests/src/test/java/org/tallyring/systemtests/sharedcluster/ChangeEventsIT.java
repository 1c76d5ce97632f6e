package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Counts captured change events from files and over REST. */
@Tag(Tier.EXTENDED)
final class ChangeEventsIT {

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  private static int namespaces;

  @BeforeAll
  static void connect() {
    cluster = Standalone.shared(processes);
  }

  @ParameterizedTest
  @CsvSource({
    "119-real-debezium/default-identity, key=product&delta=qty, 7, 800, REPLICA IDENTITY",
    "119-real-debezium/update, key=sku&delta=qty&event_id=id, a, 500, ''",
    "119-real-debezium/null-amount, key=sku&delta=qty, a, 1000, ''",
    "119-real-debezium/second-snapshot, key=sku&delta=qty, a, 1100, incremental snapshot",
    "104-change-events-repeated/snapshot-twice, key=sku&delta=qty, lamp, 300, second snapshot",
    "104-change-events-repeated/sent-twice, key=sku&delta=qty, lamp, 300, ''",
    "104-change-events-repeated/sent-twice, key=sku&delta=qty&event_id=id, lamp, 300, ''",
    "83-debezium-updates-and-deletes/changes, key=after.sku&delta=after.qty, desk, 0, ''"
  })
  void countsOrNamesTheCause(String name, String mapping, String key, long cents, String error)
      throws IOException {
    Path file = BuildPaths.data().resolveSibling("cases").resolve("report-" + name + ".jsonl");
    assumeTrue(Files.exists(file), () -> "optional test data is absent: " + file);
    String namespace = create();

    Tally.Outcome replay = replay(file, namespace, mapping);
    String response = post(file, namespace, mapping);

    assertThat(replay.exitCode()).as(replay.stderr()).isEqualTo(error.isEmpty() ? 0 : 3);
    assertThat(replay.stderr()).contains(error);
    assertThat(response).contains(error.isEmpty() ? "\"rejected\":0" : error);
    assertCounts(namespace, key, cents);
  }

  @Test
  void aChangeCountsAgainAfterAnUndoAndInARecreatedMetric() throws IOException {
    Path file =
        Files.writeString(
            processes.directory().resolve("insert.jsonl"),
            """
            {"schema":{"fields":[{"field":"after","fields":[{"field":"at","name":"io.debezium.time.Timestamp"}]}]},\
            "payload":{"op":"c","source":{"lsn":1},"after":{"sku":"a","at":1577836800000}}}
            """);
    String mapping = "key=sku&time=at&time_format=epoch_ms";
    String namespace = create();
    for (String step : List.of("&source=s", "&source=s&undo", "&source=s")) {
      assertThat(replay(file, namespace, mapping + step).exitCode()).isZero();
    }
    post(file, namespace, mapping);
    assertCounts(namespace, "a", 100);

    for (String metric : List.of("file", "rest")) {
      assertThat(
              cluster
                  .tally()
                  .run("metric", "delete", metric, "--namespace", namespace, "--yes")
                  .exitCode())
          .isZero();
      cluster.tally().run("metric", "create", metric, "--namespace", namespace);
    }
    replay(file, namespace, mapping);
    post(file, namespace, mapping);

    assertCounts(namespace, "a", 1);
  }

  @Test
  void aSnapshotIntoAMetricWithCountsMustBeNamed() throws IOException {
    String row = "{\"op\":\"r\",\"source\":{\"lsn\":%d},\"after\":{\"sku\":\"a\"}}";
    Path first = Files.writeString(processes.directory().resolve("1.jsonl"), row.formatted(1));
    Path second = Files.writeString(processes.directory().resolve("2.jsonl"), row.formatted(2));
    String namespace = create();
    cluster.tally().succeed("record b --metric rest --namespace " + namespace);

    Matcher advice =
        Pattern.compile("first_snapshot=\\w+").matcher(post(first, namespace, "key=sku"));
    assertThat(advice.find()).isTrue();
    post(first, namespace, "key=sku&" + advice.group());
    assertThat(post(second, namespace, "key=sku&" + advice.group())).contains("a second snapshot");

    assertThat(cluster.api().counts(namespace, "rest", List.of("a"))).containsEntry("a", 100L);
  }

  @Test
  void onlyCountedRowsMakeASnapshotTheFirst() throws IOException {
    String row = "{\"op\":\"r\",\"source\":{\"lsn\":%d},\"after\":{\"sku\":\"a\"}}";
    Path first = Files.writeString(processes.directory().resolve("1.jsonl"), row.formatted(1));
    Path second = Files.writeString(processes.directory().resolve("2.jsonl"), row.formatted(2));
    String mistyped = create();
    String named = create();

    post(first, mistyped, "key=sku&delta=qtty");
    post(second, mistyped, "key=sku");
    post(first, named, "key=sku&where=op!=r");
    post(first, named, "key=sku&first_snapshot=any");
    assertThat(post(second, named, "key=sku")).contains("a second snapshot");

    for (String namespace : List.of(mistyped, named)) {
      assertThat(cluster.api().counts(namespace, "rest", List.of("a"))).containsEntry("a", 100L);
    }
  }

  @Test
  void aFlattenedSnapshotDoesNotCountTwice() throws IOException {
    Path flat =
        Files.writeString(
            processes.directory().resolve("flat.jsonl"), "{\"sku\":\"a\",\"__op\":\"r\"}");
    String namespace = create();

    post(flat, namespace, "key=sku");
    assertThat(post(flat, namespace, "key=sku")).contains("a second snapshot");

    assertThat(cluster.api().counts(namespace, "rest", List.of("a"))).containsEntry("a", 100L);
  }

  private static void assertCounts(String namespace, String key, long expected) {
    for (String metric : List.of("file", "rest")) {
      assertThat(cluster.api().counts(namespace, metric, List.of(key)))
          .as(metric)
          .containsEntry(key, expected);
    }
  }

  private static String create() {
    String namespace = "changes-" + namespaces++;
    cluster
        .api()
        .post(
            "/v1/namespaces",
            """
            {"name":"%s","metrics":[{"name":"file","scale":2},{"name":"rest","scale":2}]}\
            """
                .formatted(namespace));
    cluster.awaitNamespace(namespace);
    return namespace;
  }

  private static Tally.Outcome replay(Path file, String namespace, String mapping) {
    return cluster
        .tally()
        .replay(
            file,
            namespace,
            Stream.of(("changes=debezium&metric=file&" + mapping).split("&"))
                .map(option -> "--" + option.replaceFirst("_", "-"))
                .toArray(String[]::new));
  }

  private static String post(Path file, String namespace, String mapping) throws IOException {
    String path =
        "/v1/namespaces/" + namespace + "/events?changes=debezium&metric=rest&partial=true&";
    return cluster.api().post(path + mapping, Files.readString(file)).body().toString();
  }
}
