package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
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
    assertThat(cells.nth(3)).hasText("0 B");
    assertThat(tab.find("#storage-rows .group")).hasCount(1);
    assertThat(tab.find("#storage-rows .bar")).containsText("of 200.0 MiB");
    assertThat(tab.find("#storage-rows [data-kind=keys]")).containsText("(shared)");
    assertThat(tab.find("#capacity"))
        .containsText(Pattern.compile("Memory of .*iB free.*Last backup"));
    tab.assertRows("#summary li:not(:last-child)", "strong", List.of("3 live", "8 of 8", "8 of 8"));
    assertThat(tab.find("#warning")).isEmpty();
  }

  @Test
  void warnsOfUnderReplicatedData() {
    ObjectNode cluster = (ObjectNode) site.api().get("/v1/cluster").body();
    cluster.put("under_replicated_ledgers", 64).put("replica_count_failed", true);
    ((ObjectNode) cluster.path("ranges").path(2)).put("stored_replicas", 0);
    tab.page()
        .route(
            "**/v1/cluster",
            route -> route.fulfill(new Route.FulfillOptions().setBody(cluster.toString())));

    tab.open(site.url("/cluster"));

    assertThat(tab.find("#warning")).containsText("under-replicated, in 64 of its ledgers");
    assertThat(tab.find("#warning")).containsText("cannot be counted");
    assertThat(tab.find("#range-rows td:last-child").nth(2)).hasText("0");
  }

  @Test
  void explainsAWriteOutage() {
    JsonNode cluster = site.api().get("/v1/cluster").body();
    ObjectNode range = (ObjectNode) cluster.path("ranges").path(2);
    assertThat(range.path("unwritable").toString()).isEqualTo("false");
    range.put("unwritable", true);
    tab.page()
        .route(
            "**/v1/cluster",
            route -> route.fulfill(new Route.FulfillOptions().setBody(cluster.toString())));

    tab.open(site.url("/cluster"));

    assertThat(tab.find("#warning")).containsText("Write outage: 1 of 8 ranges reject writes");
    assertThat(tab.find("#range-rows tr").nth(2)).containsText("read-only");
  }
}
