package org.tallyring.systemtests;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingLong;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.commons.compress.archivers.examples.Expander;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.compressors.xz.XZCompressorInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.PreviousRelease;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/**
 * Opens a data directory of each released storage format, which the script {@code
 * stored-data/write} made with the release of that format. Expected counts are sums of the events
 * in the archive.
 *
 * <p>Event ids expire by the clock, so no retry is sent here. Instead the journal ends with
 * retries, which its replay counts twice unless it finds their ids in the snapshot or the history
 * files.
 */
@Tag(Tier.EXTENDED)
final class StoredDataIT {

  private static final String SALES = "/v1/namespaces/shop/metrics/sales";
  private static final String DELETED_KEY = "key-7";
  private static final String KEY_DELETED_FROM_METRIC = "key-8";

  @RegisterExtension static final Processes processes = new Processes();

  private record Event(String key, String time, long delta, String country) {}

  static IntStream formats() {
    return IntStream.rangeClosed(1, PreviousRelease.STORAGE_FORMAT);
  }

  @ParameterizedTest(name = "format {0}")
  @MethodSource("formats")
  void opensTheDataOfAKilledStandalone(int format) throws IOException {
    List<Event> events = unpack(format);
    if (format >= 3) {
      events.removeIf(event -> event.key().equals(DELETED_KEY));
    }
    if (format >= 5) {
      events.removeIf(event -> event.key().equals(KEY_DELETED_FROM_METRIC));
    }
    try (Standalone cluster = Standalone.start(processes)) {
      try {
        assertCounts(cluster.api(), events, format);

        // A late event switches its range to the latest format, and adds to stored buckets.
        events.add(new Event("key-1", "2025-03-01T05:30:00Z", 1_000, "DE"));
        String late =
            """
            {"metric":"sales","key":"key-1","time":"2025-03-01T05:30:00Z","delta":1000%s}\
            """
                .formatted(format >= 2 ? ",\"labels\":{\"country\":\"DE\"}" : "");
        assertThat(cluster.api().post("/v1/namespaces/shop/events", late).status()).isEqualTo(200);
        // The results from before that event stay cached for up to 1 s.
        await().untilAsserted(() -> assertCounts(cluster.api(), events, format));

        Tally.Outcome verify = cluster.tally().run("verify");
        assertThat(verify.exitCode()).as(verify.stdout() + verify.stderr()).isZero();
      } finally {
        cluster.process().kill9();
        Files.move(
            processes.directory().resolve("data"),
            processes.directory().resolve("format-" + format));
      }
    }
  }

  /** Unpacks the data directory to where the standalone expects it, and returns its events. */
  private static List<Event> unpack(int format) throws IOException {
    Path directory = processes.directory();
    try (InputStream archive =
        StoredDataIT.class.getResourceAsStream("/stored-data/format-" + format + ".tar.xz")) {
      assertThat(archive).as("the archive of format %d; see CONTRIBUTING.md", format).isNotNull();
      new Expander()
          .expand(new TarArchiveInputStream(new XZCompressorInputStream(archive)), directory);
    }
    List<Event> events = new ArrayList<>();
    for (String line : Files.readAllLines(directory.resolve("events.csv"))) {
      String[] cells = line.split(",", -1);
      events.add(new Event(cells[0], cells[1], Long.parseLong(cells[2]), cells[3]));
    }
    return events;
  }

  private static void assertCounts(ClusterApi api, List<Event> events, int format) {
    api.awaitFreshRankings("shop", "sales");
    for (int tenant = 1; format >= 6 && tenant <= 40; tenant++) {
      String total =
          "/v1/namespaces/tenant-"
              + tenant
              + "/metrics/views/total?start=2025-03-02&end=2025-03-05";
      assertThat(api.get(total).body().path("total").asInt()).isEqualTo(3 * tenant);
    }
    assertThat(counts(api, "/top-k?k=100&window=all", "items", "id"))
        .isEqualTo(sums(events, event -> true, Event::key));
    assertThat(counts(api, "/top-k?k=100&window=day&at=2025-03-02", "items", "id"))
        .isEqualTo(sums(events, event -> event.time().startsWith("2025-03-02"), Event::key));
    assertThat(counts(api, "/top-k?k=100&window=hour&at=2025-03-01T05:00:00Z", "items", "id"))
        .isEqualTo(sums(events, event -> event.time().startsWith("2025-03-01T05"), Event::key));
    if (format >= 2) {
      assertThat(counts(api, "/total?window=day&at=2025-03-01&by=country", "rows", "value"))
          .isEqualTo(sums(events, event -> event.time().startsWith("2025-03-01"), Event::country));
      assertThat(counts(api, "/top-k?k=100&window=all&where=country=DE", "items", "id"))
          .isEqualTo(sums(events, event -> event.country().equals("DE"), Event::key));
    }
  }

  private static Map<String, Long> counts(ClusterApi api, String query, String array, String name) {
    ClusterApi.RestResponse response = api.get(SALES + query);
    assertThat(response.status()).as("%s: %s", query, response.body()).isEqualTo(200);
    Map<String, Long> counts = new HashMap<>();
    for (JsonNode row : response.body().required(array)) {
      counts.put(row.required(name).asText(), row.required("count").asLong());
    }
    return counts;
  }

  private static Map<String, Long> sums(
      List<Event> events, Predicate<Event> filter, Function<Event, String> group) {
    return events.stream().filter(filter).collect(groupingBy(group, summingLong(Event::delta)));
  }
}
