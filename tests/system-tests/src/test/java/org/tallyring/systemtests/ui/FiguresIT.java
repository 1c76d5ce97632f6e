package org.tallyring.systemtests.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.systemtests.ui.Figures.Event;
import org.tallyring.systemtests.ui.Figures.Period;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/**
 * Compares the panels and the download with {@link Figures}, over periods that start and end in the
 * middle of a step.
 */
@Tag(Tier.INTEGRATIONS)
final class FiguresIT {

  private static final String NAMESPACE = "ui-figures";
  private static final ZoneId ZONE = ZoneId.of("Asia/Kolkata");
  private static final LocalDateTime START = LocalDateTime.of(2024, 4, 1, 0, 0);
  private static final LocalDateTime END = LocalDateTime.of(2024, 6, 20, 12, 0);
  private static final List<String> METRICS = List.of("views", "carts", "revenue");
  private static final List<String> COUNTRIES = List.of("DE", "FR", "JP", "US");
  private static final int KEYS = 300;
  private static final int PAGE_SIZE = 10;
  private static final int NEIGHBORS = 3;

  /** It starts on a Wednesday, and its last day is a Friday. */
  private static final Period MAY = new Period(START.plusMonths(1), START.plusMonths(2));

  private static final String MAY_BY_WEEK =
      "?namespace=" + NAMESPACE + "&window=month&at=2024-05-01&step=week";

  private static final Figures ALL = generate(new Random(Seed.get()));

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  /** A period with its URL parameters, a step, and the metric that the pages select. */
  record Selection(String time, Period period, String step, String metric) {

    /** Months are not compared with a week earlier, and the minutes of a span have expired then. */
    boolean isCompared() {
      return step.equals("week");
    }

    String parameters() {
      return "?namespace=%s&metric=%s&%s&step=%s&compare=%s"
          .formatted(NAMESPACE, metric, time, step, isCompared() ? "week" : "none");
    }
  }

  /**
   * Keys join over time, and few have revenue. Views and carts fall on alternate days, so that
   * their order is known at any resolution.
   */
  private static Figures generate(Random random) {
    List<Event> events = new ArrayList<>();
    for (int visit = 0; visit < 4_000; visit++) {
      double age = visit % 5 == 0 ? random.nextDouble(0.02) : random.nextDouble();
      LocalDateTime time = END.minusSeconds(1 + (long) (age * 80 * 86_400));
      int key = random.nextInt(1 + (int) (KEYS * (1 - age)));
      String country = COUNTRIES.get(random.nextInt(COUNTRIES.size()));
      String metric = time.getDayOfYear() % 2 == 0 ? "carts" : "views";
      events.add(new Event(time, metric, "user-" + key, country, random.nextInt(1, 900)));
      if (key % 10 == 0) {
        events.add(new Event(time, "revenue", "user-" + key, country, random.nextInt(1, 99_999)));
      }
    }
    return new Figures(events);
  }

  @BeforeAll
  static void load() {
    load(NAMESPACE, ALL);
  }

  private static void load(String namespace, Figures figures) {
    site.define(
        """
        {"name": "%s", "time_zone": "%s", "metrics": [
          {"name": "views", "labels": ["country"]},
          {"name": "carts", "labels": ["country"]},
          {"name": "revenue", "labels": ["country"], "scale": 2}]}
        """
            .formatted(namespace, ZONE));
    site.record(
        namespace,
        figures.events().stream()
            .map(event ->
                Map.<String, Object>of(
                    "time", event.time().atZone(ZONE).toInstant().toString(),
                    "metric", event.metric(),
                    "key", event.key(),
                    "delta", Figures.decimal(event.metric(), event.amount()),
                    "labels", Map.of("country", event.country())))
            .toList());
    METRICS.forEach(metric -> site.api().awaitFreshRankings(namespace, metric));
  }

  static Stream<Selection> selections() {
    Random random = new Random(Seed.get());
    LocalDateTime monday = START.plusWeeks(random.nextInt(1, 5)).with(DayOfWeek.MONDAY);
    Period weeks =
        new Period(
            monday.plusDays(random.nextInt(1, 7)),
            monday.plusWeeks(random.nextInt(2, 6)).plusDays(random.nextInt(1, 7)));
    Period months =
        new Period(
            START.plusDays(random.nextInt(1, 29)), MAY.end().plusDays(random.nextInt(1, 19)));
    LocalDateTime end = END.minusMinutes(random.nextInt(1, 60));
    return Stream.of(
        dates(weeks, "week", "revenue"),
        dates(months, "month", "carts"),
        new Selection("last=24h&at=" + end, new Period(end.minusDays(1), end), "hour", "views"));
  }

  private static Selection dates(Period period, String step, String metric) {
    String time = "start=" + period.start().toLocalDate() + "&end=" + period.end().toLocalDate();
    return new Selection(time, period, step, metric);
  }

  @ParameterizedTest
  @MethodSource("selections")
  void everyPanelAndTheDownloadEqualTheOracle(Selection selection) throws IOException {
    String metric = selection.metric();
    Figures selected = ALL.in(selection.period());
    List<Map.Entry<String, Long>> ranking = selected.ranking(metric, Event::key);
    List<String> columns = Stream.concat(Stream.of(metric), METRICS.stream()).distinct().toList();
    List<String> rows =
        IntStream.range(0, ranking.size())
            .mapToObj(index -> row(selected, index + 1, ranking.get(index).getKey(), columns))
            .toList();

    tab.open(site.url("/" + selection.parameters()));
    assertTotalsAndChart(ALL, selection);
    tab.assertRows(
        "#ranking-rows tr",
        "td:first-child, bdi, .count, .included",
        rows.stream().limit(PAGE_SIZE).toList());
    Path download = tab.page().waitForDownload(() -> tab.button("Download CSV").click()).path();
    assertThat(Files.readAllLines(download))
        .isEqualTo(
            Stream.concat(
                    Stream.of("\uFEFFrank,key," + String.join(",", columns)),
                    rows.stream().map(row -> row.replace(",", "").replace('|', ',')))
                .toList());

    int middle = ranking.size() / 2;
    String key = ranking.get(middle).getKey();
    tab.open(site.url("/key" + selection.parameters() + "&key=" + key));
    assertTotalsAndChart(ALL.ofKey(key), selection);
    tab.assertRows(
        "#rank-rows tr",
        "td.number, bdi",
        IntStream.rangeClosed(middle - NEIGHBORS, middle + NEIGHBORS)
            .mapToObj(
                index -> row(selected, index + 1, ranking.get(index).getKey(), List.of(metric)))
            .toList());

    tab.open(site.url("/users" + selection.parameters() + "&steps=views,carts"));
    tab.assertRows(".funnel li", "strong", selected.funnel("views", "carts"));
    // Cohorts have no hours.
    assertCohorts(metric, selection.period().steps(selection.step().replace("hour", "day")));
  }

  private static String row(Figures selected, int rank, String key, List<String> columns) {
    return columns.stream()
        .map(selected.ofKey(key)::total)
        .collect(Collectors.joining("|", rank + "|" + key + "|", ""));
  }

  private static void assertTotalsAndChart(Figures figures, Selection selection) {
    String metric = selection.metric();
    Figures selected = figures.in(selection.period());
    List<Period> steps = selection.period().steps(selection.step());
    tab.assertRows("#tiles li", "strong", METRICS.stream().map(selected::total).toList());
    tab.assertRows(
        "#points tr",
        "td:nth-of-type(1)",
        steps.stream().map(step -> figures.in(step).total(metric)).toList());
    if (selection.isCompared()) {
      tab.assertRows(
          "#points tr",
          "td:nth-of-type(2)",
          steps.stream().map(step -> figures.in(step.weekBefore()).total(metric)).toList());
    }
    tab.assertRows(
        "[data-label=country] [data-value]",
        "bdi, td:nth-of-type(1)",
        selected.ranking(metric, Event::country).stream()
            .map(value -> value.getKey() + "|" + Figures.text(metric, value.getValue()))
            .toList());
  }

  private static void assertCohorts(String metric, List<Period> steps) {
    tab.assertRows("#cohorts tbody tr", "td.number, td small", ALL.cohorts(metric, steps));
  }

  @Test
  void theWeeklyCohortsOfAMonthHaveOnlyItsNewUsers() {
    tab.open(site.url("/users" + MAY_BY_WEEK + "&metric=views"));

    assertCohorts("views", MAY.steps("week"));
  }

  @Test
  void theWeeksOfAMonthAddUpToItsTotal() {
    tab.open(site.url("/" + MAY_BY_WEEK + "&metric=revenue"));

    assertStepsAddUpTo("revenue", ALL.in(MAY).sum("revenue"));
  }

  /** No event is within the test's time limit of the start, which moves while the test runs. */
  @Test
  void theHoursOfTheLast24AddUpToTheirTotal() {
    LocalDateTime now = LocalDateTime.now(ZONE);
    Figures recent =
        new Figures(
            IntStream.rangeClosed(1, 110)
                .mapToObj(
                    age -> new Event(now.minusMinutes(age * 14L), "views", "user-1", "DE", age))
                .toList());
    load("ui-recent", recent);

    tab.open(site.url("/?namespace=ui-recent&last=24h"));

    assertStepsAddUpTo("views", recent.in(new Period(now.minusDays(1), now)).sum("views"));
  }

  private static void assertStepsAddUpTo(String metric, long total) {
    tab.assertRows(
        "#tiles [data-metric=" + metric + "]", "strong", List.of(Figures.text(metric, total)));
    await()
        .pollInSameThread()
        .until(
            () ->
                tab.find("#points td:nth-of-type(1)").allTextContents().stream()
                    .mapToLong(count -> Long.parseLong(count.replaceAll("[,.]", "")))
                    .sum(),
            sum -> sum == total);
  }
}
