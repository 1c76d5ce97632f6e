package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** The dashboard while increments arrive. */
@Tag(Tier.INTEGRATIONS)
final class LiveDashboardIT {

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  private static void assertRanking(String... rows) {
    tab.assertRows("#ranking-rows tr", "bdi, .count", List.of(rows));
  }

  @Test
  void anEmptyNamespaceShowsCommandsAndThenEachIncrement() {
    site.define("{\"name\": \"ui-live\", \"metrics\": [\"clicks\"]}");
    tab.open(site.url("/?namespace=ui-live"));
    assertThat(tab.find("#empty")).containsText("--namespace ui-live --metric clicks");
    assertThat(tab.find("#empty")).containsText("deploy/bin/tally record");
    tab.assertAccessible();

    site.record("ui-live", "clicks", "oak-desk", 2);
    assertRanking("oak-desk|2");
    assertThat(tab.find("#empty")).isHidden();

    Locator link = tab.find("#ranking-rows a").first();
    link.focus();
    site.record("ui-live", "clicks", "lamp", 1);
    assertRanking("oak-desk|2", "lamp|1");
    tab.assertRows("#tiles li", "strong", List.of("3"));
    assertThat(link).isFocused();
  }

  @Test
  void theFirstRowsReplaceTheTotalsOfTheEmptyPage() {
    site.define("{\"name\": \"ui-first\", \"metrics\": [\"clicks\", \"views\"]}");
    tab.stopRefreshClock();
    tab.open(site.url("/?namespace=ui-first"));

    site.record("ui-first", "clicks", "lamp", 2);

    assertRanking("lamp|2");
    assertThat(tab.find("#tiles strong").allTextContents()).containsExactly("2", "0");
  }

  @Test
  void panelsChangeTogetherAndTheTotalIncludesItsRows() {
    site.define(
        "{\"name\": \"ui-together\", \"metrics\": [{\"name\": \"clicks\", \"labels\": [\"os\"]}]}");
    site.record("ui-together", "clicks", "lamp", 2);
    site.api().awaitFreshRankings("ui-together", "clicks");
    tab.stopRefreshClock();
    // The counts of a named key are never cached.
    tab.open(site.url("/key?namespace=ui-together&key=lamp&window=all"));
    List<Route> held = new ArrayList<>();
    tab.page()
        .route(
            "**/query?*",
            route -> {
              if (held.isEmpty()
                  && requireNonNull(route.request().postData()).contains("rank_of")) {
                held.add(route);
              } else {
                route.resume();
              }
            });
    site.record("ui-together", "clicks", "lamp", 3);
    tab.page()
        .waitForResponse(
            response -> String.valueOf(response.request().postData()).contains("\"step\":\"day\""),
            () -> tab.advanceRefreshClock(30_000));
    tab.page().waitForCondition(() -> !held.isEmpty());
    assertThat(tab.find("#tiles strong, [data-value] td:nth-of-type(1)").allTextContents())
        .containsExactly("2", "2");

    site.record("ui-together", "clicks", "lamp", 4);
    held.get(0).resume();

    assertThat(tab.find("#rank [data-key=lamp]")).hasAttribute("data-count", "9");
    assertThat(tab.find("#tiles strong").textContent()).isEqualTo("9");
  }

  @Test
  void aChangeNamesTheCountThatItCompares() {
    Waits.awaitStableHour(ZoneOffset.UTC, Waits.TIMEOUT);
    site.define("{\"name\": \"ui-cutoff\", \"metrics\": [\"clicks\"]}");
    Map.of(0, 14, 2, 166, 9, 187)
        .forEach((days, delta) ->
            site.record(
                "ui-cutoff",
                List.of(
                    Map.of(
                        "metric",
                        "clicks",
                        "key",
                        "lamp",
                        "delta",
                        delta,
                        "time",
                        Instant.now().minus(Duration.ofDays(days)).toString()))));
    site.api().awaitFreshRankings("ui-cutoff", "clicks");

    tab.open(site.url("/?namespace=ui-cutoff&days=7"));

    assertThat(tab.find("#tiles strong")).hasText("180");
    assertThat(tab.find("#tiles small").textContent()).isEqualTo("−11.2% 166 vs. 187");
    assertThat(tab.find("#ranking-rows td:has(.change)")).hasText("−11.2% 166 vs. 187");
    DateTimeFormatter date = DateTimeFormatter.ofPattern("MMM d", Locale.US);
    LocalDate today = LocalDate.now(ZoneOffset.UTC);
    for (String panel : List.of("#tiles", "#ranking")) {
      assertThat(tab.find(panel + " .hint"))
          .hasText(
              Pattern.compile(
                  "compares %s,.* with %s,"
                      .formatted(
                          date.format(today.minusDays(6)), date.format(today.minusDays(13)))));
    }
    assertThat(tab.find("#ranking-head")).containsText("Change before ");
  }

  @Test
  void opensOnAMetricWithCountsAndShowsEveryDigit() {
    site.define(
        """
        {"name": "ui-digits", "metrics": ["unused", "bytes", {"name": "revenue", "scale": 2}]}
        """);
    site.record("ui-digits", "bytes", "big", 9_007_199_254_740_993L);
    site.record("ui-digits", "revenue", "big", 90_071_992_547_409_931L);
    site.api().awaitFreshRankings("ui-digits", "bytes");

    tab.open(site.url("/?namespace=ui-digits"));

    assertRanking("big|9,007,199,254,740,993");
    tab.assertRows(
        "#tiles li", "strong", List.of("0", "9,007,199,254,740,993", "90,071,992,547,409,931.00"));
    tab.find("[data-metric=unused]").click();
    assertThat(tab.find("#empty")).containsText("No unused yet");
  }

  @Test
  void approximateMetricsAreMarkedAndOfferWhatTheirStrategyCan() {
    site.define(
        """
        {"name": "ui-approximate", "metrics": [
          {"name": "users", "strategy": "distinct"},
          {"name": "hot", "strategy": "heavy_hitters"},
          {"name": "recent", "strategy": "sliding_window", "horizon": "1m"}]}
        """);
    site.record(
        "ui-approximate",
        List.of(
            Map.of("metric", "users", "key", "lamp", "user", "ada"),
            Map.of("metric", "hot", "key", "lamp", "delta", 5),
            Map.of("metric", "recent", "key", "lamp", "delta", 7)));

    tab.open(site.url("/?namespace=ui-approximate&metric=users&days=7"));
    tab.assertRows("#tiles li", "strong", List.of("≈ 1", "–", "–"));
    assertThat(tab.find("[data-metric=recent]")).containsText("this period is not retained");
    assertThat(tab.find("#freshness")).containsText("approximate, standard error");
    assertThat(tab.find(".error:not(:empty):visible")).hasCount(0);

    tab.find("[data-metric=hot]").click();
    assertRanking("lamp|5");
    assertThat(tab.find("#series")).isHidden();
    assertThat(tab.find(".error:not(:empty):visible")).hasCount(0);

    tab.open(site.url("/?namespace=ui-approximate&metric=recent"));
    assertRanking("lamp|7");
    assertThat(tab.find(".error:not(:empty):visible")).hasCount(0);
  }

  @Test
  void aHiddenPageSendsNoQueries() {
    site.define("{\"name\": \"ui-hidden\", \"metrics\": [\"clicks\"]}");
    tab.page().clock().install();
    tab.page()
        .addInitScript(
            """
            Object.defineProperty(document, 'hidden', { value: true });
            const send = fetch;
            window.requests = 0;
            window.fetch = (...parameters) => (requests++, send(...parameters));
            """);
    tab.open(site.url("/?namespace=ui-hidden"));
    Object requests = tab.page().evaluate("requests");

    tab.page().clock().runFor(10_000);

    assertThat(tab.page().evaluate("requests")).isEqualTo(requests);
  }

  @Test
  void aLeaderboardShowsValuesAndItsKeyPageIsExact() {
    site.define(
        """
        {"name": "ui-race", "metrics": [
          {"name": "lap", "strategy": "min", "labels": ["track"]}, {"name": "fans", "strategy": "distinct"}]}
        """);
    site.record(
        "ui-race",
        List.of(
            Map.of("metric", "lap", "key", "ada", "value", 61),
            Map.of("metric", "lap", "key", "ada", "value", 58),
            Map.of("metric", "lap", "key", "bob", "value", 60),
            Map.of("metric", "fans", "key", "ada", "user", "cy")));

    tab.open(site.url("/?namespace=ui-race"));
    assertRanking("ada|58", "bob|60");
    assertThat(tab.find(".error:not(:empty):visible")).hasCount(0);

    tab.open(site.url("/key?namespace=ui-race&key=bob"));
    tab.assertRows("#tiles li", "strong", List.of("60", "≈ 0"));
    assertThat(tab.find("#freshness")).containsText("· exact ·");
    assertThat(tab.find(".error:not(:empty):visible")).hasCount(0);
  }

  @Test
  void anExpiredRangeOffersOneThatIsRetained() {
    site.define("{\"name\": \"ui-expired\", \"metrics\": [\"clicks\"]}");
    site.record(
        "ui-expired",
        List.of(
            Map.of("metric", "clicks", "key", "old", "time", "2015-03-10T00:00:00Z"),
            Map.of("metric", "clicks", "key", "new")));
    site.api().awaitFreshRankings("ui-expired", "clicks");

    tab.open(site.url("/?namespace=ui-expired&start=2015-03-05&end=2015-03-20"));
    assertThat(tab.find(".error:not(:empty):visible")).hasCount(0);
    tab.find("#warning").getByText("Show Mar 1, 2015 – Mar 31, 2015").click();

    assertRanking("old|1");
  }
}
