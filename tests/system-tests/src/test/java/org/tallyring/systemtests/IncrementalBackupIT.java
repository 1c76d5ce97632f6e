package org.tallyring.systemtests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.storage.DirectoryStore;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ReplayTotals;
import org.tallyring.systemtests.driver.Scrape;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.InProcessCommands;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/**
 * Backs up a cluster with history files twice, and restores both backups with another range count.
 */
@Tag(Tier.EXTENDED)
final class IncrementalBackupIT {

  private static final long FIRST_MILLIS = 1_767_225_600_000L;
  private static final int OLD_EVENTS = 60_000;
  private static final int NEW_EVENTS = 300;

  @RegisterExtension static final Processes processes = new Processes();

  private final Random random = new Random(58);
  private final Map<String, Long> byKey = new TreeMap<>();
  private final Map<String, Long> byCountry = new TreeMap<>();

  @Test
  void eachBackupRestoresAloneAndLaterOnesAreSmall() throws IOException {
    Path repository = processes.directory().resolve("backups");
    String to = repository.toString();
    Path older = events(0, OLD_EVENTS);
    List<Map<String, Long>> atFirst = List.of(Map.copyOf(byKey), Map.copyOf(byCountry));
    Path newer = events(OLD_EVENTS, NEW_EVENTS);
    String secret;
    String[] first;
    String[] second;
    try (Standalone cluster = Standalone.withHeadBytes(processes, 128 << 10)) {
      Tally tally = cluster.tally();
      replay(tally, older);
      tally.succeed("webhook set pager --namespace shop --url http://" + cluster.address());
      secret = secret(tally, "--new-secret --overlap 1h --url http://" + cluster.address());
      first =
          tally.succeed("backup --incremental --output tsv --to " + to).lastLine().split("\t", -1);
      replay(tally, newer);
      cluster.process().kill9();
      cluster.restart();
      second = tally.succeed("backup --output tsv --to " + to).lastLine().split("\t", -1);

      assertThat(Long.parseLong(second[2])).isPositive().isLessThan(Long.parseLong(first[2]) / 2);
      assertThat(String.join("\n", Scrape.of(cluster.address()).samples()))
          .containsPattern("task_success_age_seconds.*backup.* [0-9]")
          .containsPattern("task_success_age_seconds.*verify.* NaN");
      cluster.process().kill9();
    }

    Files.move(processes.directory().resolve("data"), processes.directory().resolve("lost"));
    try (Standalone cluster = Standalone.start(processes)) {
      Tally tally = cluster.tally();
      tally.succeed("backup --keep 1 --to " + to);
      List<String> clusters =
          backups("list", to).lines().stream().map(line -> line.split("\t", -1)[4]).toList();
      assertThat(clusters).hasSize(3).allMatch(id -> id.matches("[0-9a-f]{16}"));
      assertThat(clusters.get(0)).isEqualTo(clusters.get(1)).isNotEqualTo(clusters.get(2));
      assertThat(tally.run("restore", to, "--namespace", "shop").stderr())
          .contains("has backups of 2 clusters");

      tally.succeed("restore " + to + " --with-webhooks --backup " + first[3]);
      assertThat(counts(tally)).isEqualTo(atFirst);
      assertThat(secret(tally, "--url http://" + cluster.address())).isEqualTo(secret);

      assertThat(backups("prune", to, "--keep", "1").lines()).containsExactly(first[3]);
      assertThat(backups("check", to).exitCode()).isZero();
      tally.succeed(
          "restore " + to + " --with-webhooks --replace --namespace shop --backup " + second[3]);
      assertThat(replay(tally, older)).isEqualTo(new ReplayTotals(0, OLD_EVENTS, 0));
      assertThat(counts(tally)).isEqualTo(List.of(byKey, byCountry));
      tally.succeed("verify");

      tally.succeed("backup --keep 1 --to " + to);
      assertThat(backups("prune", to, "--keep", "0", "--cluster", clusters.get(0)).lines())
          .containsExactly(second[3]);
      assertThat(backups("list", to).lines()).singleElement().asString().endsWith(clusters.get(2));

      Path block = repository.resolve(new DirectoryStore(repository).list("blocks/").firstKey());
      Files.write(block, Arrays.copyOf(Files.readAllBytes(block), (int) Files.size(block) - 1));
      tally.succeed("namespace delete shop");
      assertThat(backups("check", to).exitCode()).isEqualTo(1);
      assertThat(tally.run("restore", to, "--replace").stderr()).contains(block + " is damaged");
      assertThat(tally.succeed("namespace list").stdout()).doesNotContain("shop");
    }
  }

  /** One event per minute. */
  private Path events(int from, int count) throws IOException {
    List<String> lines = new ArrayList<>(List.of("key,time,id,country"));
    for (int i = from; i < from + count; i++) {
      String key = "key-" + random.nextInt(200);
      String country = "c" + random.nextInt(10);
      lines.add(
          String.join(
              ",",
              key,
              Instant.ofEpochMilli(FIRST_MILLIS + i * 60_000L).toString(),
              "e" + i,
              country));
      byKey.merge(key, 1L, Long::sum);
      byCountry.merge(country, 1L, Long::sum);
    }
    return Files.write(processes.directory().resolve("events-" + from + ".csv"), lines);
  }

  private static ReplayTotals replay(Tally tally, Path events) {
    return ReplayTotals.of(
        tally
            .replay(
                events,
                "shop",
                "--key key --time time --event-id id --label country --metric sales".split(" "))
            .assertSuccess());
  }

  private static String secret(Tally tally, String options) {
    return tally
        .succeed("webhook set pager --namespace shop --output tsv " + options)
        .lastLine()
        .replaceAll(".*\t", "");
  }

  /** Sums days, which are in history files. */
  private static List<Map<String, Long>> counts(Tally tally) {
    String query =
        "top --namespace shop --metric sales --start 2026-01-01 --end 2026-02-20 -k 1000 --output tsv";
    return Stream.of(query, query + " --by country")
        .map(each ->
            tally.succeed(each).lines().stream()
                .map(line -> line.split("\t", -1))
                .filter(row -> row[row.length - 2].matches("key-.*|c[0-9]"))
                .collect(
                    Collectors.toMap(
                        row -> row[row.length - 2], row -> Long.valueOf(row[row.length - 1]))))
        .toList();
  }

  private static Tally.Outcome backups(String... options) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    List<String> arguments =
        Stream.of(List.of("backups"), List.of(options), List.of("--output", "tsv"))
            .flatMap(List::stream)
            .toList();
    return new Tally.Outcome(
        InProcessCommands.run(arguments, out, err, Duration.ofMinutes(2)),
        out.toString(UTF_8),
        err.toString(UTF_8));
  }
}
