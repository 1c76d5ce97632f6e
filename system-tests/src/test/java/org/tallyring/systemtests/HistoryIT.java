package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ReplayTotals;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.WindowLevel;

/** A standalone with so little heap that it flushes event ids and counts several times. */
@Tag(Tier.CLUSTERS)
final class HistoryIT {

  private static final int EVENTS = 250_000;
  private static final int KEYS = 2_000;
  private static final long FIRST_MILLIS = 1_767_225_600_000L;

  @RegisterExtension static final Processes processes = new Processes();

  private final Map<String, Long> countries = new TreeMap<>();
  private final Map<String, Long> firstDay = new TreeMap<>();

  @Test
  void flushedStateSurvivesAKillAndABackup() throws IOException {
    Path events = generate();
    try (Standalone cluster = Standalone.withHeap(processes, "128m")) {
      Tally tally = cluster.tally();
      assertThat(replay(tally, events, "shop")).isEqualTo(new ReplayTotals(EVENTS, 0, 0));

      cluster.process().kill9();
      cluster.restart();

      assertCounts(cluster, "shop");
      assertThat(output(tally, "verify")).contains(" 0 mismatches");
      Path backup = processes.directory().resolve("shop.tally");
      output(tally, "snapshot", "create", "aged", "--namespace", "shop");
      output(tally, "snapshot", "export", "aged", "--to", backup.toString());
      output(tally, "snapshot", "restore", backup.toString(), "--namespace", "copy");
      assertThat(replay(tally, events, "copy")).isEqualTo(new ReplayTotals(0, EVENTS, 0));
      assertCounts(cluster, "copy");
      await()
          .untilAsserted(
              () ->
                  assertThat(metrics(cluster))
                      .containsPattern("tallyring_metric_disk_bytes.*shop.* [1-9]")
                      .containsPattern("tallyring_event_ids_disk_bytes.*shop.* [1-9]"));
    }
  }

  /** One event per second; 10% are up to a day late. */
  private Path generate() throws IOException {
    Random random = new Random(41);
    List<String> lines = new ArrayList<>(List.of("key,time,id,country"));
    for (int i = 0; i < EVENTS; i++) {
      int second = random.nextInt(10) == 0 ? Math.max(0, i - random.nextInt(86_400)) : i;
      String key = "key-" + random.nextInt(KEYS);
      String country = "c" + random.nextInt(20);
      lines.add(
          String.join(
              ",",
              key,
              Instant.ofEpochMilli(FIRST_MILLIS + second * 1_000L).toString(),
              "e" + i,
              country));
      countries.merge(country, 1L, Long::sum);
      if (second < 86_400) {
        firstDay.merge(key, 1L, Long::sum);
      }
    }
    return Files.write(processes.directory().resolve("events.csv"), lines);
  }

  private static ReplayTotals replay(Tally tally, Path events, String namespace) {
    String options = "--key key --time time --event-id id --label country --metric sales";
    Tally.Outcome outcome = tally.replay(events, namespace, options.split(" "));
    assertThat(outcome.exitCode()).as(outcome.stderr()).isZero();
    return ReplayTotals.of(outcome);
  }

  @SuppressWarnings("deprecation")
  private void assertCounts(Standalone cluster, String namespace) {
    try (TallyringClient client =
        TallyringClient.builder().servers(cluster.address()).namespace(namespace).build()) {
      WindowSelection day = WindowSelection.at(WindowLevel.DAY, Instant.ofEpochMilli(FIRST_MILLIS));
      assertThat(client.count("sales", List.copyOf(firstDay.keySet()), day).byKey())
          .isEqualTo(firstDay);
      assertThat(client.rankings().rank("sales", "key-0", day, 0).count())
          .isEqualTo(firstDay.get("key-0"));
      Map<String, Long> counted = new TreeMap<>();
      client
          .rankings()
          .breakdown("sales", "country", WindowSelection.allTime(), 20)
          .rows()
          .forEach(row -> counted.put(row.value(), row.count()));
      assertThat(counted).isEqualTo(countries);
    }
  }

  private static String output(Tally tally, String command, String... options) {
    Tally.Outcome outcome = tally.run(command, options);
    assertThat(outcome.exitCode()).as(outcome.stderr()).isZero();
    return outcome.stdout();
  }

  private static String metrics(Standalone cluster) throws IOException {
    try (InputStream page =
        URI.create("http://" + cluster.address() + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
