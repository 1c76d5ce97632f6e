package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.RequestOptions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.testkit.Tier;

/** Forms keep what the user enters, and change only the object that the page shows. */
@Tag(Tier.INTEGRATIONS)
final class PageStateIT {

  private static final String RULE = "{\"window\": \"day\", \"limit\": 50}";

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  @BeforeAll
  static void load() throws SQLException {
    new Shop(site).close();
  }

  private static void define(String namespace) {
    site.define(
        """
        {"name": "%s", "metrics": [{"name": "clicks", "labels": ["device"]}]}
        """
            .formatted(namespace));
  }

  /** Waits for the incidents too, because their row moves the buttons below it. */
  private static void openAlerts(String namespace) {
    tab.open(site.url("/alerts?namespace=" + namespace));
    assertThat(tab.find("#incidents")).containsText("No open incidents");
  }

  /** Stores a rule or a webhook, and waits until every shard lists it. */
  private static void put(String path, String document) {
    RequestOptions body =
        RequestOptions.create().setHeader("content-type", "application/json").setData(document);
    assertThat(tab.page().request().put(site.url("/v1/namespaces/" + path), body)).isOK();
    site.awaitLatestDefinition(namespaceOf(path));
  }

  private static JsonNode get(String path) {
    site.awaitLatestDefinition(namespaceOf(path));
    return site.api().get("/v1/namespaces/" + path).body();
  }

  private static String namespaceOf(String path) {
    return path.substring(0, path.indexOf('/'));
  }

  /** The selector is a search field once the shared cluster has many namespaces. */
  private static void switchTo(String namespace) {
    Locator selector = tab.find("#namespace");
    if (selector.getAttribute("list") == null) {
      selector.selectOption(namespace);
    } else {
      selector.fill(namespace);
      selector.press("Enter");
    }
  }

  /** Keeps the matching requests pending. */
  private static List<Route> hold(String glob) {
    List<Route> held = new ArrayList<>();
    tab.page().route(glob, held::add);
    return held;
  }

  @Test
  void aDoubleClickOnRemoveAsksAndThenRemovesOneRule() {
    define("ui-remove");
    List.of("a", "b", "c").forEach(name -> put("ui-remove/thresholds/" + name, RULE));
    openAlerts("ui-remove");

    tab.field("Remove a").dblclick();
    assertThat(tab.find("dialog")).containsText("Remove the rule a?");
    assertThat(get("ui-remove/thresholds").findValuesAsText("name")).containsExactly("a", "b", "c");
    tab.button("Remove permanently").dblclick();

    tab.assertRows("#rule-rows tr", "th", List.of("b", "c"));
    assertThat(get("ui-remove/thresholds").findValuesAsText("name")).containsExactly("b", "c");
  }

  @Test
  void addRejectsATakenName() {
    define("ui-taken");
    tab.open(site.url("/alerts?namespace=ui-taken"));
    assertThat(tab.find("#webhooks")).containsText("No webhooks");
    put("ui-taken/thresholds/busy", RULE);
    put("ui-taken/webhooks/chat", "{\"url\": \"%s\"}".formatted(site.url("/old")));

    tab.find("#rule [name=name]").fill("busy");
    tab.find("#rule [name=threshold]").fill("7");
    tab.find("#rule [name=name]").press("Enter");
    assertThat(tab.find("#outcome")).containsText("The rule busy already exists.");
    tab.find("#webhook [name=name]").fill("chat");
    tab.find("#webhook [name=url]").fill(site.url("/new"));
    tab.find("#webhook [name=url]").press("Enter");
    assertThat(tab.find("#outcome")).containsText("The webhook chat already exists.");

    assertThat(get("ui-taken/thresholds").at("/rules/0/limit").asInt()).isEqualTo(50);
    assertThat(get("ui-taken/webhooks").findValuesAsText("url")).containsExactly(site.url("/old"));
  }

  @Test
  void editKeepsEverySettingThatTheUserDoesNotChange() {
    define("ui-edit");
    Map<String, String> rules =
        Map.of(
            "busy",
            """
            {"window": "day", "limit": 9007199254740993, "rearm_below": 40, "recovery": true,
             "key": " lamp", "where": "device!=phone", "max_age": "2h"}\
            """,
            "quiet",
            "{\"last\": \"10m\", \"below\": 3, \"total\": true, \"recovery\": false}",
            "spike",
            """
            {"window": "hour", "above_usual": 3.5, "limit": 20, "rearm_below": 5, "weeks": 3}\
            """,
            "half",
            "{\"window\": \"day\", \"below_percent\": 50}");
    rules.forEach((name, rule) -> put("ui-edit/thresholds/" + name, rule));
    put(
        "ui-edit/webhooks/chat",
        "{\"url\": \"%s\", \"format\": \"slack\", \"rules\": [\"busy\"]}"
            .formatted(site.url("/old")));
    JsonNode before = get("ui-edit/thresholds").path("rules");
    openAlerts("ui-edit");

    for (String name : rules.keySet()) {
      tab.field("Edit " + name).click();
      tab.button("Save rule").click();
      assertThat(tab.find("#outcome")).hasText("Saved the rule " + name + ".");
    }
    assertThat(get("ui-edit/thresholds").path("rules")).containsExactlyInAnyOrderElementsOf(before);

    tab.field("Edit quiet").click();
    tab.find("#rule [name=threshold]").fill("4");
    tab.button("Save rule").click();
    assertThat(tab.find("#rule-rows")).containsText("total falls below 4 clicks in the last 10m");

    tab.field("Edit chat").click();
    assertThat(tab.find("#webhook [name=url]")).hasValue(site.url("/old"));
    tab.find("#webhook [name=url]").fill(site.url("/new"));
    tab.button("Save webhook").click();
    assertThat(tab.find("#webhook-rows")).containsText("/new");
    JsonNode webhook = get("ui-edit/webhooks").at("/webhooks/0");
    assertThat(webhook.path("format").asText() + webhook.path("rules"))
        .isEqualTo("slack[\"busy\"]");
  }

  @Test
  void savingOverAnotherAdminsChangeIsRejected() {
    define("ui-conflict");
    put("ui-conflict/thresholds/busy", RULE);
    openAlerts("ui-conflict");
    tab.field("Edit busy").click();
    put("ui-conflict/thresholds/busy", "{\"window\": \"day\", \"limit\": 60}");

    tab.button("Save rule").click();

    assertThat(tab.find("#outcome")).containsText("was changed while you edited it");
    assertThat(get("ui-conflict/thresholds").at("/rules/0/limit").asInt()).isEqualTo(60);
    tab.field("Dismiss").click();
    assertThat(tab.find("#outcome")).isEmpty();
  }

  @Test
  void goingBackToADeletedNamespaceShowsNothingOfTheOther() {
    define("ui-gone");
    define("ui-stays");
    put("ui-stays/thresholds/busy", RULE);
    tab.open(site.url("/alerts?namespace=ui-gone"));
    switchTo("ui-stays");
    assertThat(tab.find("#rule-rows")).containsText("busy");
    assertThat(tab.page().request().delete(site.url("/v1/namespaces/ui-gone"))).isOK();

    tab.page().goBack();

    assertThat(tab.find("#warning")).containsText("The namespace ui-gone does not exist");
    assertThat(tab.find("main :is(tbody tr, form):visible")).hasCount(0);
  }

  @Test
  void withoutTheServerIncidentsAreUnknownAndASwitchShowsNothingOfTheOtherNamespace() {
    define("ui-outage");
    put("ui-outage/thresholds/busy", RULE);
    openAlerts("ui-outage");

    tab.page().route("**/v1/**", Route::abort);
    assertThat(tab.find("#incidents")).containsText("Unknown: Cannot reach the server.");
    switchTo(Shop.NAMESPACE);

    assertThat(tab.find("#warning")).containsText("Cannot reach the server.");
    assertThat(tab.find("main :is(tbody tr, form):visible")).hasCount(0);
  }

  @Test
  void aTestOfAWebhookIsPendingAndItsOutcomeIsInView() {
    define("ui-outcome");
    put("ui-outcome/webhooks/chat", "{\"url\": \"%s\"}".formatted(site.url("/missing")));
    tab.page().setViewportSize(390, 500);
    openAlerts("ui-outcome");
    List<Route> held = hold("**/test");

    tab.field("Test chat").click();
    assertThat(tab.field("Test chat")).isDisabled();
    tab.page().waitForCondition(() -> !held.isEmpty());
    held.get(0).resume();

    assertThat(tab.find("#outcome")).containsText("chat was not delivered");
    assertThat(tab.find("#outcome")).isInViewport();
    assertThat(tab.field("Test chat")).isEnabled();
  }

  @Test
  void aPendingDeletionCannotBeCancelled() {
    define("ui-pending");
    site.record("ui-pending", "clicks", "lamp", 1);
    site.api().awaitFreshRankings("ui-pending", "clicks");
    tab.open(site.url("/key?namespace=ui-pending&key=lamp"));
    List<Route> held = hold("**/keys?*");

    tab.button("Delete key").click();
    tab.button("Delete permanently").click();

    assertThat(tab.button("Cancel")).isDisabled();
    for (int i = 0; i < 2; i++) {
      tab.page().keyboard().press("Escape");
      // The browser closes the dialog, and tells the page only with a later frame.
      assertThat(tab.find("dialog[open]")).isVisible();
    }
    tab.page().waitForCondition(() -> !held.isEmpty());
    held.get(0).abort();
    assertThat(tab.find("dialog[open] [role=alert]")).hasText("Cannot reach the server.");
    assertThat(tab.button("Cancel")).isEnabled();
  }

  @Test
  void aDateCanBeTypedWhileThePageReloads() {
    tab.open(site.url("/?namespace=ui-shop&start=2024-03-04&end=2024-04-01"));
    Locator from = tab.field("From");
    from.focus();

    for (char digit : "02252024".toCharArray()) {
      tab.page().keyboard().type(String.valueOf(digit));
      tab.awaitLoaded();
    }
    assertThat(from).hasValue("2024-02-25");
    tab.page().goBack();
    assertThat(from).hasValue("2024-03-04");
    tab.page().goForward();
    assertThat(from).hasValue("2024-02-25");
    tab.awaitLoaded();

    // The page's own reload must not reset a date that is invalid for now.
    List<Route> held = hold("**/v1/session");
    from.blur();
    from.focus();
    tab.page().keyboard().type("0126202");
    tab.page().waitForCondition(() -> !held.isEmpty());
    tab.page().unrouteAll();
    tab.awaitLoaded();
    tab.page().keyboard().type("4");
    assertThat(from).hasValue("2024-01-26");
    assertThat(tab.find("#freshness")).containsText("Jan 26, 2024 – Mar 31, 2024");
  }

  @Test
  void anOpenFilterFormFollowsThePage() {
    site.define(
        """
        {"name": "ui-follow", "metrics": [
          {"name": "clicks", "labels": ["device"]}, {"name": "sales", "labels": ["country"]}]}
        """);
    site.record(
        "ui-follow",
        List.of(
            Map.of("metric", "clicks", "key", "lamp", "labels", Map.of("device", "watch")),
            Map.of("metric", "sales", "key", "lamp", "labels", Map.of("country", "NZ"))));
    List.of("clicks", "sales").forEach(name -> site.api().awaitFreshRankings("ui-follow", name));
    tab.open(site.url("/?namespace=ui-follow"));
    tab.find("#add-filter summary").click();
    tab.find("#add-filter [value=watch]").check();

    tab.find("[data-metric=sales]").click();
    tab.assertRows("#add-filter .values label", "bdi", List.of("NZ"));
    tab.find("#add-filter [value=NZ]").check();
    switchTo(Shop.NAMESPACE);

    assertThat(tab.find("[data-metric=views]")).isVisible();
    assertThat(tab.find("#add-filter input:checked")).hasCount(0);
  }

  @Test
  void everyPageKeepsTheNamespace() {
    tab.open(site.url("/alerts?namespace=ui-shop"));

    for (String page : List.of("Cluster", "API", "Dashboard")) {
      tab.find("header nav").getByText(page).click();
      assertThat(tab.find("header [aria-current=page]")).hasText(page);
    }

    assertThat(tab.find("#namespace")).hasValue("ui-shop");
  }

  private static void awaitIncident(String namespace) {
    await().until(() -> get(namespace + "/incidents").path("incidents").size() == 1);
  }

  @Test
  void anUnchangedRuleOnATotalKeepsItsIncident() {
    define("ui-resave");
    put("ui-resave/thresholds/all", "{\"window\": \"day\", \"limit\": 5, \"total\": true}");
    site.record("ui-resave", "clicks", "lamp", 9);
    awaitIncident("ui-resave");
    long revision = revision("ui-resave");
    tab.open(site.url("/alerts?namespace=ui-resave"));

    tab.field("Edit all").click();
    tab.button("Save rule").click();

    assertThat(tab.find("#outcome")).hasText("Saved the rule all.");
    assertThat(revision("ui-resave")).isEqualTo(revision);
    assertThat(tab.find("#incident-rows th")).hasText("all");
  }

  private static long revision(String namespace) {
    site.awaitLatestDefinition(namespace);
    return site.api()
        .admin()
        .listNamespaces(ListNamespacesRequest.newBuilder().addNames(namespace).build())
        .getNamespaces(0)
        .getRevision();
  }

  @Test
  void theFormSaysWhatAChangeEndsAndNamesItsOwnFields() {
    define("ui-fields");
    put("ui-fields/thresholds/busy", "{\"window\": \"day\", \"limit\": 50, \"key\": \"lamp \"}");
    openAlerts("ui-fields");

    tab.field("Edit busy").click();
    assertThat(tab.find("#rule")).containsText("ends the rule's open incidents");
    assertThat(tab.find("#rule-rows bdi").textContent()).isEqualTo("\u201clamp \u201d");
    tab.find("#rule [name=threshold]").fill("0");
    tab.button("Save rule").press("Enter");
    assertThat(tab.find("#outcome")).hasText("Threshold: 0 (expected: more than 0)");
    assertThat(tab.button("Save rule")).isFocused();

    tab.button("Stop editing").click();
    tab.find("#rule [name=name]").fill("Hot Key");
    tab.find("#rule [name=threshold]").fill("1");
    tab.button("Add rule").click();
    assertThat(tab.find("#outcome")).containsText("Name: Hot Key (expected: lowercase letters");
  }

  @Test
  void aWebhookShowsItsRulesAndRemovingOneWarns() {
    define("ui-filtered");
    put("ui-filtered/thresholds/hot", RULE);
    put(
        "ui-filtered/webhooks/chat",
        "{\"url\": \"%s\", \"rules\": [\"hot\"]}".formatted(site.url("/missing")));
    openAlerts("ui-filtered");
    assertThat(tab.find("#webhook-rows")).containsText("Only the rules: hot");

    tab.field("Remove hot").click();
    assertThat(tab.find("dialog")).containsText("The webhook chat will receive no alerts");
    tab.button("Remove permanently").click();
    assertThat(tab.find("#webhook-rows")).containsText("hot (removed). It receives no alerts.");
    tab.page()
        .route(
            "**/test",
            route -> route.fulfill(new Route.FulfillOptions().setBody("{\"delivered\": true}")));
    tab.field("Test chat").click();
    assertThat(tab.find("#outcome")).containsText("It receives no alerts");

    tab.field("Edit chat").click();
    assertThat(tab.find("#webhook [name=rules]")).hasValue("hot");
    tab.find("#webhook [name=rules]").clear();
    tab.button("Save webhook").click();
    assertThat(tab.find("#webhook-rows")).containsText("All rules");
  }

  @Test
  void recentAlertsAreLoadingOrUnknownUntilTheStreamOpens() {
    define("ui-stream");
    List<Route> held = hold("**/v1/events?*");
    openAlerts("ui-stream");
    assertThat(tab.find("#firing-list")).hasText("Loading\u2026");

    tab.page().waitForCondition(() -> !held.isEmpty());
    held.getFirst().fulfill(new Route.FulfillOptions().setStatus(503));
    assertThat(tab.find("#firing-list")).containsText("Cannot load the alerts.");

    tab.page().unrouteAll();
    assertThat(tab.find("#firing-list")).hasText("No rule has fired.");
  }

  @Test
  void aDeletedKeyLeavesTheRecentAlertsOfAPhone() {
    String rule = "a-rule-with-a-name-that-is-much-wider-than-the-screen-of-a-phone";
    String key = "https://shop.example/catalog/" + "furniture/".repeat(12);
    define("ui-erased");
    put("ui-erased/thresholds/" + rule, "{\"window\": \"all\", \"limit\": 5, \"recovery\": true}");
    site.record("ui-erased", "clicks", "ada", 5);
    site.record("ui-erased", "clicks", key, 5);
    tab.page().clock().install();
    tab.page().setViewportSize(390, 800);
    tab.open(site.url("/alerts?namespace=ui-erased"));
    assertThat(tab.find("#firing-list a")).hasCount(2);

    assertThat(tab.page().request().delete(site.url("/v1/namespaces/ui-erased/keys?key=ada")))
        .isOK();

    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> {
          tab.page().clock().fastForward(10_000);
          assertThat(tab.find("#firing-list a").allTextContents()).containsExactly(key);
        });
    assertThat(tab.find("#incident-rows")).containsText(key);
    assertThat(
            tab.find("main :is(tbody :is(td, th), button, a)")
                .evaluateAll(
                    """
                    all => all.filter(each => each.getBoundingClientRect().right > 378
                      || each.scrollWidth > each.clientWidth + 1).map(each => each.textContent)
                    """))
        .isEqualTo(List.of());
  }

  @Test
  void theFocusStaysNearAControlThatDisappears() {
    tab.open(site.url("/?namespace=ui-shop&k=25"));

    tab.find("#add-filter summary").click();
    tab.find("#add-filter [value=DE]").check();
    tab.button("Apply").press("Enter");
    assertThat(tab.find("#add-filter summary")).isFocused();

    tab.field("Remove filter: country is DE").press("Enter");
    assertThat(tab.find("#filters")).isFocused();
    assertThat(tab.find("#pager")).containsText("of 1,050");

    tab.page().waitForDownload(() -> tab.button("Download CSV").press("Enter"));
    assertThat(tab.button("Download CSV")).isFocused();

    tab.find("#pager").getByText("Next").press("Enter");
    assertThat(tab.find("#pager")).containsText("26\u201350");
    assertThat(tab.find("#ranking-rows tr").first()).isInViewport();
    assertThat(tab.find("#ranking")).isFocused();
  }

  @Test
  void arrowKeysMakeOneHistoryEntryAndReversedDatesAreExplained() {
    tab.open(site.url("/?namespace=ui-shop&days=7"));
    for (int i = 0; i < 2; i++) {
      tab.field("Period").press("ArrowDown");
      tab.awaitLoaded();
    }
    assertThat(tab.field("Period")).hasValue("Last 30 days");

    tab.field("From").fill("9000-01-01");
    assertThat(tab.find("#period [role=alert]")).isVisible();

    tab.page().goBack();
    assertThat(tab.field("Period")).hasValue("Last 7 days");
    assertThat(tab.find("#period [role=alert]")).isHidden();
  }
}
