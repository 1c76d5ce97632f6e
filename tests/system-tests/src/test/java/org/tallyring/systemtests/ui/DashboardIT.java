package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Request;
import com.microsoft.playwright.options.AriaRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.YearMonth;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Compares the numbers on the dashboard with SQL on the same events. */
@Tag(Tier.INTEGRATIONS)
final class DashboardIT {

  private static final String PAGE = "/?namespace=" + Shop.NAMESPACE;
  private static final String RANKING = "#ranking-rows tr";
  private static final String RANKING_CELLS = "bdi, .count, .included";

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  @AutoClose private static Shop shop;

  @BeforeAll
  static void load() throws SQLException {
    shop = new Shop(site);
  }

  private static List<String> ranking(String where, String metric, String order, String page) {
    return shop.query(
        """
        select key, %s as views, %s as carts, %s as revenue from events where %s
        group by key having %s <> 0 order by %s %s, key %s
        """
            .formatted(
                Shop.sum("views"),
                Shop.sum("carts"),
                Shop.sum("revenue"),
                where,
                metric,
                metric,
                order,
                page));
  }

  private static void assertPageShows(String first, String last, String filter) {
    String where = "day between '%s' and '%s' and %s".formatted(first, last, filter);
    tab.assertRows(RANKING, RANKING_CELLS, ranking(where, "views", "desc", "limit 10"));
    tab.assertRows("#tiles li", "strong", shop.totals(where));
    tab.assertRows("#points tr", "td:nth-of-type(1)", shop.dailyViews(first, last, filter));
    for (String label : List.of("country", "device")) {
      tab.assertRows(
          "[data-label=" + label + "] [data-value]",
          "bdi, td:nth-of-type(1)",
          shop.topValues(label, where));
    }
    assertThat(tab.field("From")).hasValue(first);
    assertThat(tab.field("To")).hasValue(last);
  }

  private static void assertLast28DaysShow(String filter) {
    assertPageShows("2024-03-04", "2024-03-31", filter);
  }

  @Test
  void opensOnTheLastDaysWithCountsAndComparesThemWithTheDaysBefore() {
    tab.open(site.url(PAGE));

    assertLast28DaysShow("true");
    assertThat(tab.page().getByRole(AriaRole.STATUS))
        .containsText("Mar 4, 2024 – Mar 31, 2024 (Asia/Kolkata) · final · exact · 8 of 8 ranges");
    String before = "day between '2024-02-05' and '2024-03-03'";
    tab.assertRows("#tiles li", ".earlier", shop.totals(before));
    tab.assertRows(
        "#points tr", "td:nth-of-type(2)", shop.dailyViews("2024-02-05", "2024-03-03", "true"));
    tab.assertRows(
        RANKING,
        ".change",
        shop.query(
            """
            select replace(printf('%%+.1f%%%%', 100 * (now - earlier) / earlier), '-', '−') from (
              select key, sum(delta) filter (%s) as now, sum(delta) filter (%s) as earlier
              from events where metric = 'views' group by key)
            order by now desc, key limit 10
            """
                .formatted(Shop.LAST_28_DAYS, before)));
    Locator first = tab.find(RANKING).first();
    assertThat(first).hasAttribute("data-key", "item-1");
    assertThat(first)
        .hasAttribute(
            "data-count",
            shop.totals(Shop.LAST_28_DAYS + " and key = 'item-1'").get(0).replace(",", ""));
  }

  @Test
  void filtersSearchAndDatesApplyToTheWholePageAndBackUndoesThem() {
    tab.open(site.url(PAGE));

    tab.find("[data-value=DE] a").press("Enter");
    assertLast28DaysShow("country = 'DE'");
    tab.find("[data-value=phone] a").click();
    String filters = "country = 'DE' and device = 'phone'";
    assertLast28DaysShow(filters);
    tab.field("Search keys").pressSequentially("M-2");
    String search = filters + " and contains(key, 'm-2')";
    assertLast28DaysShow(search);
    tab.field("To").fill("2024-03-20");
    assertPageShows("2024-03-04", "2024-03-20", search);
    tab.field("Remove filter: country is DE").press("Enter");
    String remaining = "device = 'phone' and contains(key, 'm-2')";
    assertPageShows("2024-03-04", "2024-03-20", remaining);

    tab.page().reload();
    assertPageShows("2024-03-04", "2024-03-20", remaining);
    tab.page().goBack();
    tab.page().goBack();
    assertLast28DaysShow(search);
    tab.page().goBack();
    assertLast28DaysShow(filters);
    assertThat(tab.field("Search keys")).isEmpty();
  }

  @Test
  void aFilterKeepsOrExcludesSeveralValues() {
    tab.open(site.url(PAGE));

    for (String operator : List.of("is not", "is")) {
      tab.find("#add-filter summary").click();
      tab.field("Operator").selectOption(operator);
      tab.find("#add-filter [value=DE]").check();
      tab.find("#add-filter [value^=Korea]").check();
      tab.button("Apply").click();

      assertLast28DaysShow(
          (operator.equals("is") ? "" : "not ") + "(country = 'DE' or country like 'Korea%')");
      assertThat(tab.find("#filters li")).containsText("country " + operator + " DE or Korea");
      assertThat(tab.find("#add-filter input")).hasCount(0);
    }
  }

  @Test
  void lastMonthIsTheWholeMonthBeforeThisOne() {
    ZoneId zone = ZoneId.of("Asia/Kolkata");
    Waits.awaitStableHour(zone, Waits.TIMEOUT);
    tab.open(site.url(PAGE));

    tab.field("Period").selectOption("Last month");

    YearMonth month = YearMonth.now(zone).minusMonths(1);
    assertThat(tab.field("From")).hasValue(month.atDay(1).toString());
    assertThat(tab.field("To")).hasValue(month.atEndOfMonth().toString());
  }

  @Test
  void labelValuesStayTextAndFilterWhateverTheyContain() {
    tab.open(site.url(PAGE + "&expand=country"));

    assertThat(tab.find("[data-value^='<b>'] bdi")).hasText("<b>UK</b>");
    tab.find("[data-value^=Korea] a").click();

    assertLast28DaysShow("country like 'Korea%'");
    assertThat(tab.find("#filters bdi")).hasText("Korea, \"South\",device=x");
  }

  @Test
  void theRankingSortsAndPagesByKeyboard() {
    tab.open(site.url(PAGE));
    String where = Shop.LAST_28_DAYS;

    tab.find("#pager").getByText("Next").press("Enter");
    tab.assertRows(RANKING, RANKING_CELLS, ranking(where, "views", "desc", "limit 10 offset 10"));
    tab.page().keyboard().press("Enter");
    tab.assertRows(RANKING, RANKING_CELLS, ranking(where, "views", "desc", "limit 10 offset 20"));
    assertThat(tab.find("#pager")).containsText("21–30 of 1,050");

    Locator revenue = tab.find("#ranking-head").getByText("revenue");
    revenue.press("Enter");
    tab.assertRows(RANKING, RANKING_CELLS, ranking(where, "revenue", "desc", "limit 10"));
    revenue.press("Enter");
    tab.assertRows(RANKING, RANKING_CELLS, ranking(where, "revenue", "asc", "limit 10"));

    tab.open(site.url(PAGE + "&k=15&page=67"));
    tab.assertRows(RANKING, RANKING_CELLS, ranking(where, "views", "desc", "limit 15 offset 990"));

    tab.field("Rank by score").fill("1*views + 500*carts");
    tab.field("Rank by score").press("Enter");
    tab.assertRows(
        RANKING, RANKING_CELLS, ranking(where, "views + 500 * carts", "desc", "limit 15"));
  }

  @Test
  void theCsvHasTheWholeFilteredRanking() throws IOException {
    tab.open(site.url(PAGE + "&where=device%3Dphone"));

    Path file = tab.page().waitForDownload(() -> tab.button("Download CSV").click()).path();

    List<String> expected = new ArrayList<>(List.of("\uFEFFrank,key,views,carts,revenue"));
    for (String row : ranking(Shop.LAST_28_DAYS + " and device = 'phone'", "views", "desc", "")) {
      expected.add(expected.size() + "," + row.replace(",", "").replace('|', ','));
    }
    assertThat(Files.readAllLines(file)).isEqualTo(expected);
  }

  @Test
  void aSupersededQueryIsAborted() {
    tab.open(site.url(PAGE));
    List<Request> held = new CopyOnWriteArrayList<>();
    List<Request> aborted = new CopyOnWriteArrayList<>();
    tab.page().onRequestFailed(aborted::add);
    tab.page()
        .route(
            "**/query?*",
            route -> {
              if (requireNonNull(route.request().postData()).contains("country=DE")) {
                held.add(route.request());
              } else {
                route.resume();
              }
            });

    tab.find("[data-value=DE] a").click();
    tab.page().waitForCondition(() -> !held.isEmpty());
    tab.field("Remove filter: country is DE").click();

    assertLast28DaysShow("true");
    tab.page().waitForCondition(() -> aborted.containsAll(held));
  }

  @Test
  void releasedUrlsSelectTheSameTime() {
    String day = "day = '2024-03-10' and country = 'DE'";
    for (String at : List.of("2024-03-10", "2024-03-09T18:30:00Z")) {
      tab.open(site.url(PAGE + "&metric=views&window=day&k=3&where=country%3DDE&at=" + at));
      tab.assertRows(RANKING, RANKING_CELLS, ranking(day, "views", "desc", "limit 3"));
    }
    tab.open(site.url(PAGE + "&last=2d&at=2024-03-11"));
    tab.assertRows("#tiles li", "strong", shop.totals("day in ('2024-03-09', '2024-03-10')"));
  }

  @Test
  void anEmptyPeriodAndARejectedQueryAreExplained() {
    tab.open(site.url(PAGE));

    tab.field("Period").selectOption("Last 7 days");
    assertThat(tab.find("#ranking")).containsText("No views in this period.");
    assertThat(tab.find("#empty")).isHidden();
    tab.page().getByText("Show all time").click();
    tab.assertRows("#tiles li", "strong", shop.totals("true"));

    tab.field("Rank by score").fill("likes/views");
    tab.field("Rank by score").press("Enter");
    assertThat(tab.find("#ranking [role=alert]")).containsText("likes");
    assertThat(tab.find("#ranking table")).isHidden();
  }
}
