package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Locator;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.testkit.Tier;

/** Threshold rules and webhooks in the web UI. */
@Tag(Tier.INTEGRATIONS)
final class AlertsPageIT {

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  @Test
  void rulesAndWebhooksAreSavedAndRemovedByKeyboard() {
    site.define("{\"name\": \"ui-alerts\", \"metrics\": [\"clicks\"]}");
    tab.open(site.url("/alerts?namespace=ui-alerts"));
    assertThat(tab.find("#webhooks")).containsText("No webhooks");

    tab.find("#rule").getByLabel("Name").pressSequentially("busy");
    tab.page().keyboard().press("Tab");
    tab.page().keyboard().press("Tab");
    tab.page().keyboard().press("Tab");
    tab.page().keyboard().type("50\n");
    assertThat(tab.find("#rule-rows")).containsText("any key reaches 50 clicks in one hour");

    Locator webhook = tab.find("#webhook");
    webhook.getByLabel("Name").fill("pager");
    webhook.getByLabel("URL").fill(site.url("/missing"));
    webhook.getByLabel("URL").press("Enter");
    assertThat(tab.find("#outcome")).containsText("Its signing secret is whsec_");
    // Shards learn of the rule and the webhook a moment after they are saved.
    AtomicInteger keys = new AtomicInteger();
    await()
        .pollInSameThread()
        .until(() -> {
          site.record("ui-alerts", "clicks", "key " + keys.incrementAndGet(), 50);
          return requireNonNull(tab.find("#webhook-rows").textContent()).contains("404");
        });
    assertThat(tab.find("#firings")).containsText("busy · 50 clicks");

    tab.field("Test pager").press("Enter");
    assertThat(tab.find("#outcome")).containsText("pager was not delivered: status 404");

    tab.field("Remove pager").press("Enter");
    tab.button("Remove permanently").press("Enter");
    assertThat(tab.find("#webhooks")).containsText("No webhooks");
    tab.field("Remove busy").press("Enter");
    tab.button("Remove permanently").press("Enter");
    assertThat(tab.find("#rules")).containsText("No rules");
  }

  @Test
  void theFormSavesRulesForTotalsDropsAndAnomalies() {
    site.define("{\"name\": \"ui-kinds\", \"metrics\": [\"clicks\"]}");
    tab.open(site.url("/alerts?namespace=ui-kinds"));
    Locator rule = tab.find("#rule");
    rule.getByLabel("Name").fill("stopped");
    rule.locator("[name=kind]").selectOption("below");
    rule.locator("[name=window]").selectOption("span");
    rule.locator("[name=scope]").selectOption("total");
    rule.locator("[name=threshold]").fill("1");
    rule.getByLabel("Name").press("Enter");
    assertThat(tab.find("#rule-rows"))
        .containsText("the total falls below 1 clicks in the last 5m; reports the recovery");

    rule.getByLabel("Name").fill("spike");
    rule.locator("[name=kind]").selectOption("above_usual");
    rule.locator("[name=window]").selectOption("day");
    rule.getByLabel("Minimum count").fill("100");
    rule.getByLabel("Name").press("Enter");
    assertThat(tab.find("#rule-rows"))
        .containsText(
            "any key is 4 standard deviations above its usual clicks in one day, and has at least 100");

    rule.getByLabel("Name").fill("half");
    rule.locator("[name=kind]").selectOption("below_percent");
    rule.locator("[name=window]").selectOption("span");
    rule.locator("[name=scope]").selectOption("total");
    rule.locator("[name=percent]").fill("50");
    rule.getByLabel("Name").press("Enter");
    assertThat(tab.find("#rule-rows"))
        .containsText("the total falls below 50% of its usual clicks in the last 5m");
  }

  @Test
  void anOpenIncidentIsListedWithItsKeyAsText() {
    site.define("{\"name\": \"ui-incidents\", \"metrics\": [\"clicks\"]}");
    tab.open(site.url("/alerts?namespace=ui-incidents"));
    assertThat(tab.find("#incidents")).containsText("No open incidents");
    Locator rule = tab.find("#rule");
    rule.getByLabel("Name").fill("busy");
    rule.locator("[name=threshold]").fill("50");
    rule.locator("[name=recovery]").selectOption("true");
    rule.getByLabel("Name").press("Enter");
    assertThat(tab.find("#rule-rows")).containsText("busy");

    AtomicInteger keys = new AtomicInteger();
    await()
        .pollInSameThread()
        .until(() -> {
          site.record("ui-incidents", "clicks", "<b>" + keys.incrementAndGet(), 60);
          return requireNonNull(tab.find("#incident-rows").textContent()).contains("60 clicks");
        });
    assertThat(tab.find("#incident-rows")).containsText("<b>");
  }
}
