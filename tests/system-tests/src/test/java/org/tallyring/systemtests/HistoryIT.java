package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.Query;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.WindowSelection;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ReplayTotals;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.WindowLevel;

/**
 * A standalone that flushes event ids and counts several times: because of a small head, or in a
 * soak because of a small heap.
 */
@Tag(Tier.EXTENDED)
final class HistoryIT {

  private static final int EVENTS = Tier.isSoak() ? 250_000 : 60_000;
  private static final int SECONDS = 250_000;
  private static final int THIRD = 20_000;
  private static final int KEYS = 2_000;
  private static final long FIRST_MILLIS = 1_767_225_600_000L;
  private static final String COLUMNS =
      "--format csv --key key --time time --label country --metric sales";

  @RegisterExtension static final Processes processes = new Processes();

  private final Map<String, Long> countries = new TreeMap<>();
  private final Map<String, Long> firstDay = new TreeMap<>();

  @Test
  void flushedStateSurvivesAHandOffAKillAndABackup() throws IOException {
    Path events = generate();
    try (Standalone cluster =
        Tier.isSoak()
            ? Standalone.withHeap(processes, "128m")
            : Standalone.withHeadBytes(processes, 256 << 10)) {
      Tally tally = cluster.tally();
      assertThat(replay(tally, events, "shop")).isEqualTo(new ReplayTotals(EVENTS, 0, 0));
      importThroughFaults(cluster, Files.readAllLines(events).subList(0, 1 + 3 * THIRD));

      assertCounts(cluster, "shop");
      assertThat(tally.succeed("verify").stdout()).contains(" 0 mismatches");
      Path backup = processes.directory().resolve("shop.tally");
      tally.succeed("snapshot", "create", "aged", "--namespace", "shop");
      tally.succeed("snapshot", "export", "aged", "--to", backup.toString());
      tally.succeed("snapshot", "restore", backup.toString(), "--namespace", "copy");
      assertThat(replay(tally, events, "copy")).isEqualTo(new ReplayTotals(0, EVENTS, 0));
      assertCounts(cluster, "copy");
      await()
          .untilAsserted(() ->
              assertThat(String.join("\n", Scrape.of(cluster.address()).samples()))
                  .containsPattern("tallyring_metric_disk_bytes.*shop.* [1-9]")
                  .containsPattern("tallyring_event_ids_disk_bytes.*shop.* [1-9]"));
    }
  }

  private static ReplayTotals replay(Tally tally, Path events, String namespace) {
    return ReplayTotals.of(
        tally.replay(events, namespace, (COLUMNS + " --event-id id").split(" ")).assertSuccess());
  }

  /** Imports labels without event ids, so that only the producer session deduplicates retries. */
  private static void importThroughFaults(Standalone cluster, List<String> lines) {
    Tally tally = cluster.tally();
    TallyProcess replay =
        tally.begin("replay", ("- --create --namespace resent " + COLUMNS).split(" "));
    try (PrintStream input = new PrintStream(replay.stdin(), true, StandardCharsets.UTF_8)) {
      input.println(String.join("\n", lines.subList(0, THIRD)));
      await().until(() -> cluster.api().increments() > EVENTS);
      tally.succeed("drain shard-2");
      input.println(String.join("\n", lines.subList(THIRD, 2 * THIRD)));
      await().until(() -> cluster.api().increments() > EVENTS + THIRD);
      cluster.process().kill9();
      cluster.restart();
      input.println(String.join("\n", lines.subList(2 * THIRD, lines.size())));
    }
    assertThat(ReplayTotals.of(tally.outcome(replay, Duration.ofSeconds(90)).assertSuccess()))
        .isEqualTo(new ReplayTotals(3 * THIRD, 0, 0));
    Map<String, Long> expected = new TreeMap<>();
    lines.stream().skip(1).forEach(line -> expected.merge(line.split(",", -1)[3], 1L, Long::sum));
    assertCountries(cluster, "resent", expected);
  }

  /** The events span almost three days; 10% are up to a day late. */
  private Path generate() throws IOException {
    Random random = new Random(41);
    List<String> lines = new ArrayList<>(List.of("key,time,id,country"));
    for (int i = 0; i < EVENTS; i++) {
      int sent = i * (SECONDS / EVENTS);
      int second = random.nextInt(10) == 0 ? Math.max(0, sent - random.nextInt(86_400)) : sent;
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

  private void assertCounts(Standalone cluster, String namespace) {
    try (TallyringClient client =
        TallyringClient.builder().servers(cluster.address()).namespace(namespace).build()) {
      WindowSelection day = WindowSelection.at(WindowLevel.DAY, Instant.ofEpochMilli(FIRST_MILLIS));
      assertThat(client.count("sales", List.copyOf(firstDay.keySet()), day).byKey())
          .isEqualTo(firstDay);
      assertThat(
              client.query(Query.of("sales").window(day).rankOf("key-0", 0)).rows().get(0).count())
          .isEqualTo(firstDay.get("key-0"));
    }
    assertCountries(cluster, namespace, countries);
  }

  private static void assertCountries(
      Standalone cluster, String namespace, Map<String, Long> expected) {
    cluster.api().awaitFreshRankings(namespace, "sales");
    try (TallyringClient client =
        TallyringClient.builder().servers(cluster.address()).namespace(namespace).build()) {
      Map<String, Long> counted = new TreeMap<>();
      client
          .query(Query.of("sales").by("country").k(20))
          .rows()
          .forEach(row -> counted.put(row.value(), row.count()));
      assertThat(counted).isEqualTo(expected);
    }
  }
}
