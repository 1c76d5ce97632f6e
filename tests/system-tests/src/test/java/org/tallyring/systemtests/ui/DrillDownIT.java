package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.options.BoundingBox;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Searches, filters, links and downloads lead to the figures that the dashboard showed. */
@Tag(Tier.INTEGRATIONS)
final class DrillDownIT {

  private static final String SHOP = "/?namespace=" + Shop.NAMESPACE;
  private static final String ROWS = "#ranking-rows tr";
  private static final String RANK_KEY_COUNT = "td:first-child, bdi, .count";

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  @AutoClose private static Shop shop;

  @BeforeAll
  static void load() throws SQLException {
    shop = new Shop(site);
  }

  /** Ranks the keys of the dashboard's default period, and then selects among them. */
  private static List<String> ranked(String metric, String columns, String where) {
    return shop.query(
        """
        select %s from (
          select row_number() over (order by %s desc, key) as rank, * from (
            select key, %s as views, %s as carts, %s as revenue from events where %s group by key)
          where %s <> 0)
        where %s order by rank
        """
            .formatted(
                columns,
                metric,
                Shop.sum("views"),
                Shop.sum("carts"),
                Shop.sum("revenue"),
                Shop.LAST_28_DAYS,
                metric,
                where));
  }

  /** The downloaded rows below the header, in the format of {@link Shop#query} without commas. */
  private static List<String> download() throws IOException {
    List<String> lines =
        Files.readAllLines(
            tab.page().waitForDownload(() -> tab.button("Download CSV").click()).path());
    return lines.stream().skip(1).map(line -> line.replace(',', '|')).toList();
  }

  private static List<String> withoutCommas(List<String> rows) {
    return rows.stream().map(row -> row.replace(",", "")).toList();
  }

  private static Map<String, Object> event(String metric, String key, int delta, int daysAgo) {
    String time = Instant.now().minus(Duration.ofDays(daysAgo)).toString();
    return Map.of("metric", metric, "key", key, "delta", delta, "time", time);
  }

  @Test
  void theCsvOfAMetricThatFewKeysHaveOmitsTheOtherKeys() throws IOException {
    tab.open(site.url(SHOP + "&sort=carts"));

    assertThat(download())
        .isEqualTo(withoutCommas(ranked("carts", "rank, key, carts, views, revenue", "true")));
  }

  @Test
  void aSearchKeepsTheRanksOnThePageAndInTheCsv() throws IOException {
    tab.open(site.url(SHOP + "&search=M-33"));

    tab.assertRows(
        ROWS,
        RANK_KEY_COUNT,
        ranked("views", "rank, key, views", "contains(key, 'm-33')").subList(0, 10));

    // More keys match than one request can rank.
    tab.open(site.url(SHOP + "&search=-"));
    assertThat(download())
        .isEqualTo(withoutCommas(ranked("views", "rank, key, views, carts, revenue", "true")));
    tab.open(site.url(SHOP + "&search=33"));
    assertThat(download())
        .isEqualTo(
            withoutCommas(
                ranked("views", "rank, key, views, carts, revenue", "contains(key, '33')")));
  }

  @Test
  void aSearchIgnoresSurroundingSpacesAndAccents() {
    site.define("{\"name\": \"ui-accents\", \"metrics\": [\"clicks\"]}");
    site.record("ui-accents", "clicks", "lamp", 5);
    site.record("ui-accents", "clicks", "caf\u00e9", 2);
    site.record("ui-accents", "clicks", "Cr\u00e8me br\u00fbl\u00e9e", 1);
    site.api().awaitFreshRankings("ui-accents", "clicks");
    tab.open(site.url("/?namespace=ui-accents"));

    tab.field("Search keys").fill("cafe\u0301 ");

    tab.assertRows(ROWS, RANK_KEY_COUNT, List.of("2|caf\u00e9|2"));
    assertThat(tab.field("Search keys")).hasValue("cafe\u0301 ");

    tab.field("Search keys").fill("creme brulee");
    tab.assertRows(ROWS, RANK_KEY_COUNT, List.of("3|Cr\u00e8me br\u00fbl\u00e9e|1"));
  }

  @Test
  void exclusionsOfOneLabelAllApply() {
    tab.open(site.url(SHOP));

    for (String country : List.of("FR", "US")) {
      tab.find("#add-filter summary").click();
      tab.field("Operator").selectOption("is not");
      tab.find("#add-filter [value=" + country + "]").check();
      tab.button("Apply").click();
      assertThat(tab.field("Remove filter: country is not " + country)).isVisible();
    }

    tab.assertRows(
        "#tiles li", "strong", shop.totals(Shop.LAST_28_DAYS + " and country not in ('FR', 'US')"));
  }

  @Test
  void aRowOpensOnItsSortedMetricAndGoingBackKeepsTheSearchAndThePage() {
    tab.open(site.url(SHOP + "&sort=revenue&contains=m-1&page=2"));
    List<String> rows = ranked("revenue", "key, revenue", "contains(key, 'm-1')").subList(10, 20);
    tab.assertRows(ROWS, "bdi, .count", rows);

    tab.find(ROWS + " a").first().click();
    tab.assertRows("#rank [aria-current]", "bdi, td:last-child", rows.subList(0, 1));

    tab.find("#back").click();
    tab.assertRows(ROWS, "bdi, .count", rows);
    assertThat(tab.field("Search keys")).hasValue("m-1");
  }

  @Test
  void aRowOpensOnTheRankOfItsScore() {
    tab.open(site.url(SHOP + "&score=revenue/views"));
    String score = tab.find(ROWS + " .sorted").first().textContent();

    tab.find(ROWS + " a").first().click();

    tab.assertRows("#rank [aria-current]", "td.number", List.of("1|" + score));
  }

  @Test
  void aTrendingKeyOpensOnTheCurrentHour() {
    Waits.awaitStableHour(ZoneOffset.UTC, Waits.TIMEOUT);
    site.define("{\"name\": \"ui-trending\", \"metrics\": [\"clicks\"]}");
    List<Map<String, Object>> events = new ArrayList<>();
    for (int days = 1; days <= 30; days++) {
      events.add(event("clicks", "lamp", 1, days));
    }
    events.add(event("clicks", "lamp", 500, 0));
    site.record("ui-trending", events);
    site.api().awaitFreshRankings("ui-trending", "clicks");
    tab.open(site.url("/?namespace=ui-trending&window=day&at=previous"));
    assertThat(tab.find("#trending")).containsText("500 so far");

    tab.find("#trending a").click();

    assertThat(tab.find("h1")).hasText("lamp");
    tab.assertRows("#tiles li", "strong", List.of("500"));
  }

  @Test
  void aMetricWhoseCountsNetToZeroShowsItsHistory() {
    Waits.awaitStableHour(ZoneOffset.UTC, Waits.TIMEOUT);
    site.define("{\"name\": \"ui-stock\", \"metrics\": [\"stock\"]}");
    site.record("ui-stock", List.of(event("stock", "lamp", 5, 3), event("stock", "lamp", -5, 1)));
    site.api().awaitFreshRankings("ui-stock", "stock");

    tab.open(site.url("/?namespace=ui-stock"));

    tab.assertRows("#points tr:nth-last-child(-n+3)", "td:nth-of-type(1)", List.of("5", "0", "-5"));
    assertThat(tab.find("#empty")).isHidden();
  }

  @Test
  void aMetricWithoutCountsInThePeriodIsNoStepOfTheFunnel() {
    site.define("{\"name\": \"ui-funnel\", \"metrics\": [\"clicks\", \"visit\", \"buy\"]}");
    site.record(
        "ui-funnel",
        List.of(
            event("clicks", "ada", 1, 200),
            event("visit", "ada", 1, 3),
            event("visit", "bob", 1, 3),
            event("buy", "ada", 1, 2)));
    List.of("clicks", "visit", "buy")
        .forEach(metric -> site.api().awaitFreshRankings("ui-funnel", metric));

    tab.open(site.url("/users?namespace=ui-funnel&days=28"));

    tab.assertRows(".funnel li", ".name, strong", List.of("visit|2", "buy|1"));
  }

  @Test
  void aPhoneShowsTheSortedColumnAndScrollsTheTableOfTheChart() {
    tab.page().setViewportSize(390, 800);
    tab.open(site.url(SHOP + "&sort=revenue"));

    Locator sorted = tab.find(ROWS + " .count").first();
    assertThat((Number) sorted.evaluate("cell => cell.getBoundingClientRect().right"))
        .matches(right -> right.doubleValue() <= 390);
    tab.find("#series summary").click();
    assertThat(tab.find("#series .scroll")).hasCSS("overflow-x", "auto");

    tab.open(site.url(SHOP + "&last=24h"));
    tab.find("#series summary").click();
    assertThat((Number) tab.find("#points").evaluate("rows => rows.getBoundingClientRect().right"))
        .matches(right -> right.doubleValue() <= 390);
  }

  private static void openRefunds(String target) {
    if (!site.hasNamespace("ui-refunds")) {
      site.define(
          """
          {"name": "ui-refunds", "metrics": [{"name": "sales", "labels": ["shop"]}, "unused"]}
          """);
      site.record(
          "ui-refunds",
          List.of(
              event("sales", "lamp", 1, 100),
              sale("lamp", "north", 125),
              sale("desk", "south", -25)));
      site.api().awaitFreshRankings("ui-refunds", "sales");
    }
    tab.open(site.url(target + "&namespace=ui-refunds"));
  }

  private static Map<String, Object> sale(String key, String shop, int delta) {
    Map<String, Object> sale = new HashMap<>(event("sales", key, delta, 3));
    sale.put("labels", Map.of("shop", shop));
    return sale;
  }

  @Test
  void anOldKeyWithoutEarlierCountsChangesFromZero() {
    openRefunds("/?days=7");
    assertThat(tab.find("[data-key=lamp] td:has(.change)")).hasText("from 0");
  }

  @Test
  void aPhoneShowsTheErrorOfADateAboveTheDatesInUse() {
    tab.page().setViewportSize(390, 800);
    openRefunds("/?days=7");
    tab.find(".dates input").first().fill("2999-01-01");

    Locator error = tab.find("#period .error");
    assertThat(error).isVisible();
    BoundingBox box = Objects.requireNonNull(error.boundingBox());
    assertThat(box.y + box.height)
        .isLessThanOrEqualTo(Objects.requireNonNull(tab.find("#add-filter").boundingBox()).y);
  }

  @Test
  void aNegativeValueHasANegativeShareOrNone() {
    openRefunds("/?days=7");
    tab.assertRows("[data-value]", "td", List.of("125|125.0%", "-25|-25.0%"));

    openRefunds("/key?days=7&key=desk");
    tab.assertRows("[data-value]", "td", List.of("-25|"));
  }

  @Test
  void aKeyCanBeDeletedFromThePageOfAnEmptyMetric() {
    openRefunds("/key?key=lamp&metric=unused");
    assertThat(tab.button("Delete key")).isVisible();
  }
}
