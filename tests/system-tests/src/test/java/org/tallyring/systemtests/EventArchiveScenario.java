package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.tallyring.client.Increment;
import org.tallyring.client.TallyringClient;
import org.tallyring.storage.ObjectStore;
import org.tallyring.storage.S3Location;
import org.tallyring.storage.S3Store;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.dataset.DataSelection;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.driver.ArchiveSql;
import org.tallyring.systemtests.driver.S3Server;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Seed;

/**
 * Archives to a directory and to S3 while a node and an exporter are killed, and events are resent.
 */
final class EventArchiveScenario {

  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  private EventArchiveScenario() {}

  static void run(Processes processes, ProcessCluster cluster) throws IOException, SQLException {
    Random random = new Random(Seed.get());
    List<String> lines =
        DataSelection.isFullSize()
            ? higgs("higgs-activity_time.txt.gz")
            : IntStream.range(0, 8_000)
                .mapToObj(i -> "u%d k%d %d RT".formatted(i, random.nextInt(500), 1_341_100_000 + i))
                .toList();
    Map<String, Long> counts =
        lines.stream()
            .collect(Collectors.groupingBy(line -> line.split(" ", -1)[1], Collectors.counting()));
    List<String> truth =
        (DataSelection.isFullSize()
                ? higgs("truth_counts.tsv.gz").stream()
                    .filter(line -> line.startsWith("*"))
                    .map(line -> line.substring(2))
                : counts.entrySet().stream().map(count -> count.getKey() + "\t" + count.getValue()))
            .sorted()
            .toList();
    Path local = processes.directory().resolve("local");
    Path downloaded = processes.directory().resolve("downloaded");
    S3Server s3 = S3Server.start(processes);
    try (TallyringClient client =
            cluster.security().client().servers(cluster.address()).maxBlock(TIMEOUT).build();
        ObjectStore bucket =
            S3Store.open(
                S3Location.parse("URL", "s3://backups/events", s3.endpoint()), note -> {})) {
      Tally tally = cluster.tally();
      Consumer<String> export =
          to -> {
            tally.succeed("export", ("--events --to " + to).split(" "));
          };
      String remote = "s3://backups/events --endpoint " + s3.endpoint();
      TallyProcess follower =
          tally.begin(
              "export", "--events", "--follow", "--interval", "1s", "--to", local.toString());
      export.accept(remote);
      follower.awaitOutput("archived", TIMEOUT);
      assertThat(tally.run("export", "--events", "--to", local.toString()).stderr())
          .contains("locked by another export");

      send(client, lines, 0, 0.4);
      client.flush();
      send(client, lines, 0.3, 0.6);
      cluster.role("node-3").kill9();
      export.accept(remote);
      send(client, lines, 0.5, 0.8);
      follower.awaitOutput("in 1 file", TIMEOUT);
      follower.kill9();
      cluster.launchAll();
      send(client, lines, 0.7, 1);
      client.flush();
      cluster.awaitShardsStarted();
      List.of(local.toString(), remote).forEach(export);
      for (String name : bucket.list("").keySet()) {
        MoreFiles.createParentDirectories(downloaded.resolve(name));
        Files.copy(bucket.localCopy(name), downloaded.resolve(name));
      }
    } finally {
      s3.stop();
    }

    for (Path archive : List.of(local, downloaded)) {
      assertThat(
              ArchiveSql.rows(
                  archive, "SELECT key, sum(amount)::BIGINT FROM events GROUP BY 1 ORDER BY 1"))
          .isEqualTo(truth);
    }
  }

  private static List<String> higgs(String file) throws IOException {
    try (InputStream in =
        new GZIPInputStream(Files.newInputStream(PublicDataSet.HIGGS.path(file)))) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    }
  }

  private static void send(TallyringClient client, List<String> lines, double from, double to) {
    for (int line = (int) (from * lines.size()); line < (int) (to * lines.size()); line++) {
      String[] cells = lines.get(line).split(" ", -1);
      client.record(
          Increment.builder("clicks", cells[1])
              .user(cells[0])
              .eventTimeMillis(1_000 * Long.parseLong(cells[2]))
              .eventId("line-" + line)
              .build());
    }
  }
}
