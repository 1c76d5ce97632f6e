package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Route;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.testkit.Tier;

/** Filters, groups and badges by the attributes of keys. */
@Tag(Tier.INTEGRATIONS)
final class AttributesPageIT {

  private static final String PAGE = "/?namespace=ui-catalog";

  /** More than two pages of values. Each has one toy, which was sold once. */
  private static final int SELLERS = 2_100;

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  @BeforeAll
  static void load() {
    site.define(
        """
        {"name": "ui-catalog", "metrics": ["sold", {"name": "hot", "strategy": "heavy_hitters"}],
         "attributes": ["category", "seller", "tags"]}
        """);
    StringJoiner updates = new StringJoiner("\n");
    updates.add(
        """
        {"key": "kettle", "attributes": {"category": "home/kitchen", "tags": ["<b>sale", "new"]}}
        {"key": "pan", "attributes": {"category": "home/kitchen", "tags": "<b>sale"}}
        {"key": "lamp", "attributes": {"category": "home/office, \\"small\\""}}
        {"key": "mat", "attributes": {"category": "home"}}\
        """);
    List<Map<String, Object>> events = new ArrayList<>();
    Map.of("lamp", 90, "pan", 80, "kettle", 70, "mat", 60, "gift", 50)
        .forEach((key, sold) -> events.add(Map.of("metric", "sold", "key", key, "delta", sold)));
    for (int seller = 1_000; seller < 1_000 + SELLERS; seller++) {
      updates.add(
          "{\"key\": \"toy-%s\", \"attributes\": {\"category\": \"toys\", \"seller\": \"Caf\u00e9 %s\"}}"
              .formatted(seller, seller));
      events.add(Map.of("metric", "sold", "key", "toy-" + seller));
    }
    events.add(Map.of("metric", "hot", "key", "kettle"));
    assertThat(site.api().post("/v1/namespaces/ui-catalog/attributes", updates.toString()).status())
        .isEqualTo(200);
    site.record("ui-catalog", events);
    site.api().awaitFreshRankings("ui-catalog", "sold");
  }

  private static void assertGroups(String... rows) {
    tab.assertRows("#breakdowns [data-value]", "bdi, td:nth-of-type(1)", List.of(rows));
  }

  private static void assertKeys(String... keys) {
    tab.assertRows("#ranking-rows tr", "bdi", List.of(keys));
  }

  @Test
  void aGroupOfALevelLeadsToItsSubtree() {
    tab.open(site.url(PAGE));
    tab.field("Level of the path").selectOption("Level 1");
    assertGroups("toys|2,100", "home|300", "none|50");

    tab.find("[data-value=home] a").click();
    assertGroups("home/kitchen|150", "home/office, \"small\"|90", "home|60");
    assertKeys("lamp", "pan", "kettle", "mat");
    tab.assertRows("#tiles li", "strong", List.of("300", "\u2013"));
    assertThat(tab.field("Remove filter: category is under home")).isVisible();

    tab.find("[data-value=home] a").click();
    assertKeys("mat");
    tab.page().goBack();
    tab.field("Group by attribute").selectOption("tags");
    assertGroups("<b>sale|150", "none|150", "new|70");
    assertThat(tab.find("#breakdowns")).containsText("do not add up");
  }

  @Test
  void theFormSearchesThousandsOfValuesAndOffersSubtrees() {
    tab.open(site.url(PAGE));
    tab.find("#add-filter summary").click();
    tab.field("Filter by").selectOption("seller");
    assertThat(tab.find("#add-filter .values label")).hasCount(100);
    for (String seller : List.of("3099", "1001")) {
      tab.field("Search values").fill("cafe " + seller);
      tab.find("#add-filter [value$='" + seller + "']").check();
    }
    tab.button("Apply").click();
    assertKeys("toy-1001", "toy-3099");

    tab.open(site.url(PAGE));
    tab.find("#add-filter summary").click();
    tab.field("Operator").selectOption("is under");
    tab.find("#add-filter [value='home/kitchen']").check();
    tab.find("#add-filter [value^='home/office']").check();
    tab.button("Apply").click();
    assertKeys("lamp", "pan", "kettle");
  }

  @Test
  void aValueCanBeTypedIfTheServerCannotListAll() {
    tab.open(site.url(PAGE));
    tab.find("#add-filter summary").click();
    tab.field("Filter by").selectOption("seller");
    assertThat(tab.find("#add-filter .values label")).hasCount(100);
    tab.page().route("**/query?*", Route::abort);
    tab.field("Search values").fill("Caf\u00e9 3099");
    tab.find("#add-filter [value$='3099']").check();
    tab.page().unrouteAll();
    tab.button("Apply").click();
    assertKeys("toy-3099");
  }

  @Test
  void aKeyShowsItsAttributesAndBadgesThatLeadToTheirRankings() {
    tab.open(site.url("/key?namespace=ui-catalog&key=kettle&metric=hot"));
    tab.assertRows(
        "#attribute-rows tr",
        "th, li",
        List.of("category|home/kitchen", "seller", "tags|<b>sale|new"));

    tab.find("[data-metric=sold]").click();
    tab.assertRows(
        "#attribute-rows tr",
        "a",
        List.of("#2 of 2 in home/kitchen|#3 of 4 in home", "", "#2 of 2 in <b>sale"));
    tab.assertAccessible();
    tab.page().getByText("#3 of 4").click();
    assertKeys("lamp", "pan", "kettle", "mat");
  }

  @Test
  void theUsageOfANamespaceNamesItsAttributes() {
    tab.open(site.url("/cluster"));
    tab.find("#storage-filter").fill("ui-catalog");
    tab.find("#storage-filter").press("Enter");
    assertThat(tab.find(".group[data-namespace=ui-catalog]"))
        .containsText("Attributes: category, seller, tags");
  }
}
