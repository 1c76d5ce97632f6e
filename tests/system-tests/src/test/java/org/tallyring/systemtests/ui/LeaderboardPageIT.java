package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.testkit.Tier;

/** The dashboard and the key page of metrics that keep values. */
@Tag(Tier.INTEGRATIONS)
final class LeaderboardPageIT {

  private static final String WEEK = "&window=week&at=2024-03-11";

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  private static String define(String name, String strategy) {
    String namespace = name + "-" + strategy;
    site.define(
        "{\"name\": \"%s\", \"metrics\": [{\"name\": \"lap\", \"strategy\": \"%s\"}]}"
            .formatted(namespace, strategy));
    return namespace;
  }

  private static Map<String, Object> lap(String key, int day, int value) {
    return Map.of(
        "metric",
        "lap",
        "key",
        key,
        "value",
        value,
        "time",
        "2024-03-%02dT12:00:00Z".formatted(day));
  }

  @ParameterizedTest
  @CsvSource({"min, 1, 50", "max, 99, 70", "last, 99, 70"})
  void aNewLeaderOfTheWeekAppearsWithoutAnAllTimeRecord(String strategy, int record, int best) {
    String namespace = define("ui-leader", strategy);
    site.record(namespace, List.of(lap("cy", 25, record), lap("ada", 11, 60)));
    tab.stopRefreshClock();
    tab.open(site.url("/?namespace=" + namespace + WEEK));
    tab.assertRows("#ranking-rows tr", "bdi", List.of("ada"));

    site.record(namespace, List.of(lap("bob", 12, best)));
    site.awaitTopKey(namespace, "metric=lap&keys=true" + WEEK, "bob");
    tab.advanceRefreshClock(1_000);

    assertThat(tab.find("#ranking-rows bdi")).hasText(new String[] {"bob", "ada"});
  }

  @Test
  void theTileAndTheChartOfAStockHaveTheSameMonths() {
    site.define(
        "{\"name\": \"ui-months\", \"metrics\": [\"sold\", {\"name\": \"stock\", \"minimum\": 0}]}");
    site.record(
        "ui-months",
        Map.of("09-15", 5, "10-01", 100, "10-31", 30, "11-01", 7).entrySet().stream()
            .map(day ->
                Map.<String, Object>of(
                    "metric",
                    "stock",
                    "key",
                    "lamp",
                    "delta",
                    day.getValue(),
                    "time",
                    "2024-" + day.getKey() + "T12:00:00Z"))
            .toList());

    tab.open(site.url("/?namespace=ui-months&metric=stock&window=month&at=2024-11-01"));

    assertThat(tab.find("[data-metric=stock] strong")).hasText("7");
    assertThat(tab.find("[data-metric=stock] .earlier")).hasText("130");
    assertThat(tab.find("#legend")).containsText("Oct 1, 2024 – Oct 31, 2024");
    tab.assertRows(
        "#points tr",
        "td:nth-of-type(2)",
        IntStream.rangeClosed(1, 30)
            .mapToObj(day -> day == 1 ? "100" : day == 30 ? "30" : "0")
            .toList());
  }

  @ParameterizedTest
  @CsvSource({"min, up", "max, down", "last, down"})
  void changesFollowTheStrategyAndAbsentDaysAreGaps(String strategy, String color) {
    String namespace = define("ui-gaps", strategy);
    site.record(
        namespace,
        List.of(
            lap("ada", 5, 80),
            lap("ada", 11, 60),
            lap("ada", 12, 60),
            lap("ada", 15, 60),
            lap("bob", 5, 0),
            lap("bob", 11, 120)));

    tab.open(site.url("/?namespace=" + namespace + WEEK));
    assertThat(tab.find("[data-key=ada] .change").getAttribute("class"))
        .isEqualTo("change " + color);
    assertThat(tab.find("[data-key=ada] .sparkline *").getAttribute("d"))
        .matches("M\\S+ L\\S+ M\\S+");
    assertThat(tab.find("[data-key=bob] .change")).hasText("from 0");

    tab.open(site.url("/key?key=ada&namespace=" + namespace + WEEK));
    assertThat(tab.find("#tiles .change." + color)).hasText("−25.0%");
    assertThat(tab.find("[data-key=ada] .bar")).hasCSS("--share", "0.500");
    tab.assertRows(
        "#points tr", "td:nth-of-type(1)", List.of("60", "60", "–", "–", "60", "–", "–"));
    // An area under the line would drop to 0 at each gap. A single value would have no line.
    assertThat(
            tab.find("#chart canvas")
                .evaluate(
                    """
                    (canvas) => {
                      const { width, height } = canvas;
                      const isBlue = (left, top, right, bottom) => canvas.getContext('2d')
                        .getImageData(left * width, top * height, (right - left) * width, (bottom - top) * height)
                        .data.some((red, at, data) => at % 4 === 0 && data[at + 2] - red > 100);
                      return { area: isBlue(0.1, 0.84, 0.15, 0.86), single: isBlue(0.5, 0, 0.8, 0.86) };
                    }
                    """))
        .isEqualTo(Map.of("area", false, "single", true));
  }
}
