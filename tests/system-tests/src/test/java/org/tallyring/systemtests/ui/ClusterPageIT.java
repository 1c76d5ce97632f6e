package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.testkit.Tier;

/** The cluster page. */
@Tag(Tier.INTEGRATIONS)
final class ClusterPageIT {

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();

  @Test
  void showsMemoryAndDiskOfEachMetric() {
    site.define("{\"name\": \"ui-storage\", \"metrics\": [\"clicks\"], \"max_memory\": 209715200}");
    for (String key : List.of("lamp", "lamp", "desk")) {
      site.record("ui-storage", "clicks", key, 5);
    }

    tab.open(site.url("/cluster"));
    tab.find("#storage-filter").fill("ui-storage");
    tab.find("#storage-filter").press("Enter");

    Locator cells = tab.find("[data-namespace=ui-storage][data-metric=clicks] .number");
    assertThat(cells.nth(0)).hasText("2");
    assertThat(cells.nth(1)).hasText("3");
    assertThat(cells.nth(2)).hasText(Pattern.compile("^[1-9][0-9.]* (B|KiB)$"));
    assertThat(cells.nth(3)).hasText("–");
    assertThat(tab.find("#storage-rows .group")).hasCount(1);
    assertThat(tab.find("#storage-rows .bar")).containsText("of 200.0 MiB");
    assertThat(tab.find("#storage-rows [data-kind=keys]")).containsText("(shared)");
    assertThat(tab.find("#warning")).isEmpty();
  }

  @Test
  void leadsWithTheNodesAndChartsTheWrites() {
    site.define("{\"name\": \"ui-rate\", \"metrics\": [\"clicks\"]}");

    tab.open(site.url("/cluster"));

    tab.assertRows(
        "#summary li:not(:last-child)",
        "strong",
        List.of("8 of 8", "1 of 1", "1", "no failure", String.valueOf(StorageFormat.LATEST)));
    assertThat(tab.find("#node-rows tr"))
        .hasText(Pattern.compile("^standalone.*it is the only process.*% of .*iB.*% of .*iB"));
    await()
        .pollInSameThread()
        .untilAsserted(() -> {
          site.record("ui-rate", "clicks", "lamp", 1);
          assertThat(tab.find("#rate, #latency").allTextContents().toString())
              .containsPattern("[1-9].* increments/s, .* ms");
        });
  }

  @Test
  void showsProblemsAsTextAndTheProgressOfARebalance() {
    ObjectNode status = (ObjectNode) site.api().get("/v1/status").body();
    status
        .put("verdict", "degraded")
        .put("ranges_to_move", 5)
        .putArray("problems")
        .addObject()
        .put("severity", "warning")
        .put("message", "<b>full</b>")
        .put("remedy", "Run `tally usage`")
        .putArray("nodes")
        .add("node-2");
    tab.page()
        .route(
            "**/v1/status",
            route -> route.fulfill(new Route.FulfillOptions().setBody(status.toString())));

    tab.open(site.url("/cluster"));

    assertThat(tab.find("#verdict")).hasText("The cluster is degraded");
    assertThat(tab.find("#problems div")).containsText("node-2: <b>full</b>");
    assertThat(tab.find("#problems code")).hasText("tally usage");
    status.put("ranges_to_move", 2);
    assertThat(tab.find("#rebalance")).hasText("Rebalancing: 3 of 5 ranges moved");
  }

  @Test
  void marksAReadOnlyRangeAndMissingReplicas() {
    JsonNode cluster = site.api().get("/v1/cluster").body();
    ((ObjectNode) cluster.path("ranges").path(2)).put("unwritable", true).put("stored_replicas", 0);
    tab.page()
        .route(
            "**/v1/cluster",
            route -> route.fulfill(new Route.FulfillOptions().setBody(cluster.toString())));

    tab.open(site.url("/cluster"));

    assertThat(tab.find("#range-rows tr").nth(2)).containsText("read-only");
    assertThat(tab.find("#range-rows td:last-child").nth(2)).hasText("0");
  }

  @Test
  void theTimeWithoutAStatusIsAGapInTheCharts() {
    tab.page().clock().install();
    tab.open(site.url("/cluster"));
    assertThat(tab.find("#rate")).isVisible();

    for (int millis : new int[] {3_000, 180_000, 3_000}) {
      tab.page().waitForResponse("**/v1/status", () -> tab.page().clock().fastForward(millis));
    }

    Locator chart = tab.find(".chart").first();
    await()
        .pollInSameThread()
        .untilAsserted(() -> {
          chart.hover();
          assertThat(chart.locator(".tooltip").textContent()).endsWith("\u2013 increments/s");
        });
  }

  @Test
  void theUsageHasTheColumnsOfTheCliAndFiltersByAPartOfTheName() {
    List<String> names = List.of("ui-part-a", "ui-part-b");
    for (String name : names) {
      site.define("{\"name\": \"%s\", \"metrics\": [\"clicks\"]}".formatted(name));
      site.record(name, "clicks", "lamp", 1);
    }
    tab.open(site.url("/cluster"));
    assertThat(tab.find("#storage thead")).containsText("HeapDisk");
    assertThat(tab.find("#storage .scroll")).hasCSS("max-height", "none");

    tab.find("#storage-filter").fill("I-PART");
    assertThat(tab.find("#storage-rows .group")).hasCount(2);
    assertThat(tab.find("#storage-rows .group th").allTextContents())
        .containsExactlyInAnyOrderElementsOf(names);

    tab.find("#storage-filter").fill("no such name");
    assertThat(tab.find("#storage-rows")).hasText("No namespace matches.");
  }
}
