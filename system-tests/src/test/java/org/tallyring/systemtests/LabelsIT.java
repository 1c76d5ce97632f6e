package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.dataset.DataSelection;
import org.tallyring.systemtests.dataset.DataSet;
import org.tallyring.systemtests.dataset.Generators;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.driver.LineFeed;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/**
 * Checks breakdowns by country and region, and a comparison with the previous month, against the
 * input file. A hand-off and a crash interrupt the import, and a restore follows it.
 */
@Tag(Tier.CLUSTERS)
final class LabelsIT {

  private static final DataSet SET =
      DataSelection.choose(Generators.interactions(), PublicDataSet.DESKDROP);
  private static final int THIRD = SET.validRows() / 3;

  @RegisterExtension static final Processes processes = new Processes();

  /** A row of the file. A missing region or country is "none". */
  private record Read(Instant time, String key, String region, String country) {

    static Read of(String line) {
      // Only the field before the last two may hold commas.
      int country = line.lastIndexOf(',');
      int region = line.lastIndexOf(',', country - 1);
      String[] first = line.split(",", 4);
      return new Read(
          Instant.ofEpochSecond(Long.parseLong(first[0])),
          first[2],
          orNone(line.substring(region + 1, country)),
          orNone(line.substring(country + 1)));
    }

    YearMonth month() {
      return YearMonth.from(time.atOffset(ZoneOffset.UTC));
    }

    private static String orNone(String location) {
      return location.isEmpty() ? "none" : location;
    }
  }

  @Test
  void breakdownsMatchTheInputFile() {
    List<Read> rows = rows();
    try (Standalone cluster = Standalone.start(processes)) {
      Tally tally = cluster.tally();
      TallyProcess replay =
          tally.begin(
              "replay",
              "-",
              "--create",
              "--namespace",
              "desk",
              "--format",
              "csv",
              "--metric",
              "reads",
              "--key",
              "contentId",
              "--time",
              "timestamp",
              "--time-format",
              "epoch_s",
              "--label",
              "country=userCountry",
              "--label",
              "region=userRegion");
      LineFeed feed = new LineFeed(SET, replay.stdin());
      feed.allow(THIRD);
      awaitIncrements(cluster, THIRD / 2);
      assertThat(tally.run("drain", "shard-2").exitCode()).isZero();
      feed.allow(THIRD);
      awaitIncrements(cluster, THIRD + 1_000);
      cluster.process().kill9();
      feed.allowAll();
      cluster.restart();
      Tally.Outcome outcome = tally.outcome(replay, Duration.ofSeconds(90));
      assertThat(outcome.lastLine())
          .as(outcome.stderr())
          .isEqualTo("recorded %d, duplicate 0, rejected 0", SET.validRows());

      assertBreakdowns(cluster, "desk", rows);
      assertComparisonWithPreviousMonth(cluster, rows, YearMonth.of(2016, 4));
      assertThat(tally.run("snapshot", "create", "then", "--namespace", "desk").exitCode())
          .isZero();
      assertThat(tally.run("snapshot", "restore", "then", "--namespace", "again").exitCode())
          .isZero();
      assertBreakdowns(cluster, "again", rows);
      assertDaysOfDelhi(cluster, rows);
    }
  }

  private static void assertBreakdowns(Standalone cluster, String namespace, List<Read> rows) {
    String metric = "/v1/namespaces/" + namespace + "/metrics/reads/";
    JsonNode countries = response(cluster, metric + "top-k?by=country&k=1000");
    assertThat(counts(countries)).isEqualTo(count(rows, row -> true, Read::country));
    assertThat(countries.path("total").longValue()).isEqualTo(SET.validRows());
    assertThat(countries.path("others").longValue()).isZero();

    JsonNode topRegions = response(cluster, metric + "top-k?by=region&where=country=BR&k=3");
    Map<String, Long> regions = count(rows, row -> row.country.equals("BR"), Read::region);
    assertThat(regions).as("%s", regions).containsAllEntriesOf(counts(topRegions));
    assertThat(sum(counts(topRegions)) + topRegions.path("others").longValue())
        .isEqualTo(sum(regions))
        .isEqualTo(topRegions.path("total").longValue());

    JsonNode top = response(cluster, metric + "top-k?where=country=US&k=1000");
    Map<String, Long> keys = count(rows, row -> row.country.equals("US"), Read::key);
    assertThat(top.path("total_count").longValue()).isEqualTo(sum(keys));
    assertThat(top.path("items")).isNotEmpty();
    for (JsonNode item : top.path("items")) {
      assertThat(keys).containsEntry(item.path("id").textValue(), item.path("count").longValue());
    }

    String key = rows.get(rows.size() / 2).key;
    JsonNode ofKey =
        response(
            cluster,
            metric + "counts/" + URLEncoder.encode(key, StandardCharsets.UTF_8) + "?by=region");
    assertThat(counts(ofKey)).isEqualTo(count(rows, row -> row.key.equals(key), Read::region));
  }

  private static void assertComparisonWithPreviousMonth(
      Standalone cluster, List<Read> rows, YearMonth month) {
    JsonNode response =
        response(
            cluster,
            "/v1/namespaces/desk/metrics/reads/top-k?window=month&k=100&ties=equal&compare=period"
                + "&at="
                + month.atDay(2)
                + "T00:00:00Z");
    Map<String, Long> now = count(rows, row -> row.month().equals(month), Read::key);
    Map<String, Long> then =
        count(rows, row -> row.month().equals(month.minusMonths(1)), Read::key);

    assertThat(response.path("total_count").longValue()).isEqualTo(sum(now));
    assertThat(response.path("compared").path("total_count").longValue()).isEqualTo(sum(then));
    assertThat(response.path("items")).hasSize(100);
    for (JsonNode item : response.path("items")) {
      String key = item.path("id").textValue();
      long count = now.getOrDefault(key, 0L);
      assertThat(item.path("count").longValue()).isEqualTo(count);
      assertThat(item.path("rank").longValue())
          .isEqualTo(1 + now.values().stream().filter(other -> other > count).count());
      long before = then.getOrDefault(key, 0L);
      JsonNode compared = item.path("compared");
      assertThat(compared.path("count").longValue()).isEqualTo(before);
      assertThat(compared.path("rank").longValue())
          .as(key)
          .isEqualTo(
              before == 0 ? 0 : 1 + then.values().stream().filter(other -> other > before).count());
    }
  }

  /** Days in this time zone do not start on a full UTC hour. */
  private static void assertDaysOfDelhi(Standalone cluster, List<Read> rows) {
    ZoneId zone = ZoneId.of("Asia/Kolkata");
    Tally tally = cluster.tally();
    assertThat(
            tally
                .run(
                    "namespace",
                    "create",
                    "delhi",
                    "--metrics",
                    "reads",
                    "--time-zone",
                    zone.getId())
                .exitCode())
        .isZero();
    cluster.awaitNamespace("delhi");
    assertThat(
            tally
                .run(
                    "replay",
                    SET.file().toString(),
                    "--namespace",
                    "delhi",
                    "--metric",
                    "reads",
                    "--key",
                    "contentId",
                    "--time",
                    "timestamp",
                    "--time-format",
                    "epoch_s")
                .exitCode())
        .isZero();
    Map<LocalDate, Long> days = new TreeMap<>();
    rows.forEach(row -> days.merge(LocalDate.ofInstant(row.time, zone), 1L, Long::sum));
    LocalDate last = LocalDate.of(2017, 1, 31);

    String metric = "/v1/namespaces/delhi/metrics/reads/";
    for (LocalDate day = last.minusDays(20); day.isBefore(last); day = day.plusDays(1)) {
      JsonNode total = response(cluster, metric + "total?window=day&at=" + day);
      assertThat(total.path("start").textValue()).isEqualTo(day + "T00:00:00+05:30");
      assertThat(total.path("time_zone").textValue()).isEqualTo(zone.getId());
      assertThat(total.path("total").longValue()).isEqualTo(days.getOrDefault(day, 0L));
    }
  }

  private static JsonNode response(Standalone cluster, String path) {
    // Ranges may still be opening after a restart.
    RestResponse response =
        await()
            .until(
                () -> cluster.api().get(path + "&require_complete=true"),
                each -> each.status() != 503);
    assertThat(response.status()).as("%s", response.body()).isEqualTo(200);
    return response.body();
  }

  private static Map<String, Long> counts(JsonNode breakdown) {
    Map<String, Long> counts = new TreeMap<>();
    breakdown
        .path("rows")
        .forEach(row -> counts.put(row.path("value").textValue(), row.path("count").longValue()));
    return counts;
  }

  private static Map<String, Long> count(
      List<Read> rows, Predicate<Read> filter, Function<Read, String> value) {
    Map<String, Long> counts = new TreeMap<>();
    rows.stream().filter(filter).forEach(row -> counts.merge(value.apply(row), 1L, Long::sum));
    return counts;
  }

  private static long sum(Map<String, Long> counts) {
    return counts.values().stream().mapToLong(Long::longValue).sum();
  }

  private static List<Read> rows() {
    try (BufferedReader lines =
        new BufferedReader(new InputStreamReader(SET.open(), StandardCharsets.UTF_8))) {
      return lines.lines().skip(1).map(Read::of).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void awaitIncrements(Standalone cluster, long atLeast) {
    await(atLeast + " increments")
        .pollInterval(Duration.ofMillis(10))
        .until(() -> cluster.api().increments() >= atLeast);
  }
}
