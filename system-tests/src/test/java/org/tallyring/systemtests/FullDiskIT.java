package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.chaos.SmallDisk;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** A standalone on a disk that fills up warns, recovers or exits, and keeps its counts. */
@Tag(Tier.CLUSTERS)
final class FullDiskIT {

  @RegisterExtension static final Processes processes = new Processes();

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Test
  void aStandaloneNeverHangsOnAFullDisk() throws IOException {
    Optional<SmallDisk> mounted = SmallDisk.mount();
    Prerequisites.require(
        mounted.isPresent(), "mounting a file system needs Linux and its superuser");
    try (SmallDisk disk = mounted.get()) {
      Files.createSymbolicLink(processes.directory().resolve("data"), disk.directory());

      try (Standalone cluster = Standalone.start(processes)) {
        record(cluster);

        disk.fillTo(0.92);
        awaitHealth(cluster, "free some space");
        record(cluster);

        disk.fillTo(0.985);
        awaitHealth(cluster, "the bookie is read-only");
        TallyProcess waiting = cluster.tally().begin("record", "lamp");
        await().during(Duration.ofSeconds(5)).until(waiting::isAlive);
        disk.empty();
        assertThat(waiting.awaitExit(TIMEOUT)).as(waiting.stderr()).isZero();

        disk.fillTo(1);
        // Enough to use up the space that the journal has preallocated.
        TallyProcess load = cluster.tally().begin("bench", "--namespace", "load");
        assertThat(cluster.process().awaitExit(TIMEOUT)).isEqualTo(1);
        assertThat(cluster.process().stderr()).contains("free space", "start it again");
        load.kill9();

        disk.empty();
        cluster.restart();
        record(cluster);
        assertThat(cluster.tally().run("count", "lamp", "--output", "tsv").stdout())
            .isEqualTo("lamp\t4\n");
      }
    }
  }

  private static void record(Standalone cluster) {
    assertThat(cluster.tally().run("record", "lamp").exitCode()).isZero();
  }

  private void awaitHealth(Standalone cluster, String text) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + cluster.address() + "/healthz")).build();
    await()
        .untilAsserted(
            () -> assertThat(http.send(request, BodyHandlers.ofString()).body()).contains(text));
  }
}
