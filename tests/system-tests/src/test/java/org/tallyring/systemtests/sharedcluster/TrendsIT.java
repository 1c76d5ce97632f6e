package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Lists;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.SiteTraffic;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Trending and anomalies on real and generated traffic. */
@Tag(Tier.EXTENDED)
final class TrendsIT {

  private static final long HOUR = 3_600_000;
  private static final long DAY = 24 * HOUR;
  private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

  /** A Friday's midnight, 23 days before the clock changes. */
  private static final long START = Instant.parse("2025-03-06T23:00:00Z").toEpochMilli();

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  private final String namespace = "trends-" + UUID.randomUUID();
  private final List<String> events = new ArrayList<>();

  @BeforeAll
  static void start() {
    cluster = Standalone.shared(processes);
  }

  private void add(String key, long count, long millis) {
    if (count != 0) {
      events.add(
          "{\"metric\":\"m\",\"key\":\""
              + key
              + "\",\"delta\":"
              + count
              + ",\"time\":\""
              + Instant.ofEpochMilli(millis)
              + "\"}");
    }
  }

  private void load(ZoneId zone) {
    ok(
        cluster
            .api()
            .post(
                "/v1/namespaces",
                "{\"name\":\"%s\",\"metrics\":[\"m\"],\"time_zone\":\"%s\",\"retention\":\"hour=400d\"}"
                    .formatted(namespace, zone)));
    Lists.partition(events, 1_000)
        .forEach(part ->
            ok(
                cluster
                    .api()
                    .post("/v1/namespaces/" + namespace + "/events", String.join("\n", part))));
  }

  private static JsonNode ok(RestResponse response) {
    assertThat(response.status()).as("%s", response.body()).isLessThan(300);
    return response.body();
  }

  private JsonNode get(String query) {
    return ok(cluster.api().get("/v1/namespaces/" + namespace + "/metrics/m/" + query));
  }

  private static long millis(String local) {
    return Instant.parse(local.replace(' ', 'T') + "Z").toEpochMilli();
  }

  @Test
  void theDefaultsFindEveryTaxiIncident() throws IOException {
    Path taxi = BuildPaths.data().resolve("nab-taxi");
    PublicDataSet.assumePresent();
    try (InputStream in =
        new GZIPInputStream(Files.newInputStream(taxi.resolve("nyc_taxi.csv.gz")))) {
      new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .skip(1)
          .map(line -> line.split(",", -1))
          .forEach(row -> add("taxi", Long.parseLong(row[1]), millis(row[0])));
    }
    load(ZoneId.of("UTC"));

    List<String> starts = get("anomalies").get("items").findValuesAsText("start");

    assertThat(get("anomalies?key=taxi").get("items").findValuesAsText("start")).isEqualTo(starts);
    assertThat(
            get("series?window=all&expected=true")
                .get("points")
                .valueStream()
                .filter(point ->
                    !point.get("expected").isNull()
                        && (point.get("count").asLong() < point.get("low").asLong()
                            || point.get("count").asLong() > point.get("high").asLong()))
                .map(point -> point.get("start").asText()))
        .isEqualTo(starts);
    List<Long> outside =
        new ArrayList<>(Lists.transform(starts, start -> Instant.parse(start).toEpochMilli()));
    for (String incident : Files.readAllLines(taxi.resolve("incidents.tsv")).subList(1, 6)) {
      String[] bounds = incident.split("\t", -1);
      assertThat(outside.removeIf(hour -> hour >= millis(bounds[0]) && hour <= millis(bounds[1])))
          .as(incident)
          .isTrue();
    }
    assertThat(outside).hasSizeLessThanOrEqualTo(30);
  }

  @Test
  void steadyKeysRarelyScoreAboveThree() {
    Random random = new Random(Seed.get());
    for (long hour = START; hour < START + 36 * DAY; hour += HOUR) {
      for (int key = 0; key < 24; key++) {
        add(
            "k" + key,
            new SiteTraffic(ZONE, key % 4 / 10.0, random)
                .count(Math.pow(10, 1 + Math.floorDiv(key, 4)), hour),
            hour);
      }
    }
    load(ZONE);
    long high = 0;
    for (int i = 0; i < 100; i++) {
      high +=
          get("trending?k=24&window="
                  + (i % 5 == 0 ? "day" : "hour")
                  + "&at="
                  + Instant.ofEpochMilli(START + DAY + random.nextLong(34 * DAY)))
              .get("items")
              .valueStream()
              .filter(item -> item.get("score").asDouble() > 3)
              .count();
    }
    assertThat(high).as("of 2,400 scores").isLessThan(24);
  }

  @Test
  void aSmallRiserLeadsLargeNoisyKeysAtEveryHourFromTheSecondDay() {
    SiteTraffic site = new SiteTraffic(ZONE, 0.1, new Random(Seed.get()));
    // Each key rises once: on the second day, or at the same hour of a later one.
    long[] rises =
        IntStream.range(0, 32)
            .mapToLong(i -> START + DAY + (i < 8 ? 3 * HOUR * i : (i - 7) * (DAY + HOUR)))
            .toArray();
    for (long hour = START; hour <= rises[31]; hour += HOUR) {
      for (int key = 0; key < 40; key++) {
        add(
            "k" + key,
            site.count(key >= 32 ? 100_000 : hour == rises[key] ? 2_000 : 500, hour),
            hour);
      }
    }
    load(ZONE);
    for (int key = 0; key < rises.length; key++) {
      assertThat(get("trending?at=" + Instant.ofEpochMilli(rises[key])).at("/items/0/id").asText())
          .isEqualTo("k" + key);
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "1, 9", "3, 17", "28, 9", "28, 23"})
  void todayIsComparedWithTheSameHoursOfTheObservedDays(int age, int hourOfDay) {
    Waits.awaitStableHour(ZoneOffset.UTC, Duration.ofSeconds(20));
    long now = System.currentTimeMillis() / HOUR * HOUR;
    ZoneId zone =
        ZoneId.of("Etc/GMT%+d".formatted(11 - Math.floorMod(hourOfDay - now / HOUR + 11, 24)));
    long today = now - hourOfDay * HOUR;
    SiteTraffic site = new SiteTraffic(zone, 0, new Random(0));
    for (long hour = today - age * DAY; hour <= now; hour += HOUR) {
      long unit = Math.round(100 * site.cycle(today + Math.floorMod(hour - today, DAY)));
      add("flat", 100 * unit, hour);
      add("falls", (hour < today ? 5 : 3) * unit, hour);
      add("rises", (hour < today ? 2 : 5) * unit, hour);
    }
    load(zone);
    for (String window : List.of("hour", "day")) {
      JsonNode rising = get("trending?window=" + window);
      assertThat(rising.get("items").findValuesAsText("id")).containsExactly("rises");
      assertThat(rising.at("/items/0/change_percent").asDouble()).isEqualTo(150);
      assertThat(rising.has("note")).isEqualTo(age < 7);
      assertThat(get("trending?order=asc&window=" + window).get("items").findValuesAsText("id"))
          .containsExactly("falls");
    }
  }
}
