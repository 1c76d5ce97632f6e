package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.testkit.Tier;

/** The page of one key. */
@Tag(Tier.INTEGRATIONS)
final class KeyPageIT {

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  @AutoClose private static Shop shop;

  @BeforeAll
  static void load() throws SQLException {
    shop = new Shop(site);
  }

  @Test
  void keepsThePeriodAndFiltersOfTheDashboard() {
    tab.open(site.url("/?namespace=ui-shop&start=2024-02-10&end=2024-02-20&where=device%3Dphone"));

    tab.find("[data-key=item-2] a").press("Enter");

    String scope = "day between '2024-02-10' and '2024-02-19' and device = 'phone'";
    String where = scope + " and key = 'item-2'";
    assertThat(tab.find("h1")).hasText("item-2");
    tab.assertRows("#tiles li", "strong", shop.totals(where));
    tab.assertRows(
        "#points tr", "td:nth-of-type(1)", shop.dailyViews("2024-02-10", "2024-02-19", where));
    tab.assertRows(
        "[data-label=country] [data-value]",
        "bdi, td:nth-of-type(1)",
        shop.topValues("country", where));
    tab.assertRows(
        "#rank tr",
        "td, bdi",
        shop.query(
            """
            with ranked as (
              select row_number() over (order by views desc, key) as rank, key, views
              from (select key, %s as views from events where %s group by key))
            from ranked where abs(rank - (select rank from ranked where key = 'item-2')) <= 3 order by rank
            """
                .formatted(Shop.sum("views"), scope)));
  }

  @Test
  void keysStayTextAndEachHasItsPage() {
    List<String> keys =
        List.of(
            "<img src=x onerror=alert(1)>",
            "\"quotes' & <b>tags</b>+%20",
            "\u202eright to left",
            "a/../b",
            "k".repeat(2048));
    site.define("{\"name\": \"ui-keys\", \"metrics\": [\"clicks\"]}");
    for (int i = 0; i < keys.size(); i++) {
      site.record("ui-keys", "clicks", keys.get(i), 100 - i);
    }
    tab.page().setViewportSize(360, 740);
    tab.open(site.url("/?namespace=ui-keys"));
    tab.assertRows("#ranking-rows tr", "bdi", keys);

    tab.find("#ranking-rows a").first().click();
    for (int i = 0; i < keys.size(); i++) {
      tab.find("#rank a").getByText(keys.get(i)).click();
      assertThat(tab.find("h1")).hasText(keys.get(i));
      tab.assertRows("#tiles li", "strong", List.of(String.valueOf(100 - i)));
      assertThat(tab.find("#rank-title")).hasText("Rank " + (i + 1) + " of 5");
    }
    assertThat(tab.page().evaluate("document.documentElement.scrollWidth")).isEqualTo(360);
  }
}
