package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Locator;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Has its own cluster, because the page at the root depends on every namespace. */
@Tag(Tier.INTEGRATIONS)
final class LandingPageIT {

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void aPageWithoutANamespaceOpensOnOneWithCountsAndReportsTheProgressOfTheDemo()
      throws IOException {
    try (Standalone cluster = Standalone.start(processes)) {
      cluster
          .api()
          .post("/v1/namespaces", "{\"name\":\"shop\",\"metrics\":[{\"name\":\"views\"}]}");
      cluster
          .api()
          .post(
              "/v1/namespaces/shop/events", "{\"metric\":\"views\",\"key\":\"lamp\",\"delta\":3}");

      tab.open("http://" + cluster.address() + "/");

      tab.assertRows("#ranking-rows tr", "bdi, .count", List.of("lamp|3"));
      assertDemoProgress(cluster);
      assertSearchAmongManyNamespaces(cluster);
      tab.page().navigate("about:blank");
    }
  }

  /** Records in place of the demo, whose pace a test cannot control. */
  private static void assertDemoProgress(Standalone cluster) {
    Waits.awaitStableHour(ZoneOffset.UTC, Waits.TIMEOUT);
    cluster.api().post("/v1/namespaces", "{\"name\":\"demo-users\",\"metrics\":[\"visit\"]}");
    tab.stopRefreshClock();
    tab.open("http://" + cluster.address() + "/?namespace=demo-users&days=70");
    assertThat(tab.find("#warning")).containsText("Loading the demo's history: 0 of 63 days.");
    assertThat(tab.find("#empty")).isHidden();

    // Without a recent visit, the demo has stopped.
    recordVisits(cluster, 63, 63);
    assertThat(tab.find("#warning")).isEmpty();

    recordVisits(cluster, 0, 9);
    assertThat(tab.find("#warning")).containsText("10 of 63 days");
    assertThat(tab.find("#tiles strong")).hasText("11");

    recordVisits(cluster, 10, 62);
    assertThat(tab.find("#warning")).isEmpty();
    assertThat(tab.find("#tiles strong")).hasText("64");
  }

  private static void recordVisits(Standalone cluster, int fromDaysAgo, int toDaysAgo) {
    StringBuilder events = new StringBuilder();
    for (int days = fromDaysAgo; days <= toDaysAgo; days++) {
      events.append(
          "{\"metric\":\"visit\",\"key\":\"ada\",\"time\":\"%s\"}\n"
              .formatted(Instant.now().minus(Duration.ofDays(days))));
    }
    cluster.api().post("/v1/namespaces/demo-users/events", events.toString());
  }

  private static void assertSearchAmongManyNamespaces(Standalone cluster) {
    for (int i = 100; i < 200; i++) {
      cluster.api().post("/v1/namespaces", "{\"name\":\"a-" + i + "\",\"metrics\":[\"views\"]}");
    }
    tab.open("http://" + cluster.address() + "/?namespace=a-199");
    Locator search = tab.field("Find a namespace");
    assertThat(search).hasValue("a-199");
    search.fill("-15");
    assertThat(tab.find("#namespace-matches option")).hasCount(10);

    search.fill("shop");
    search.press("Enter");
    tab.assertRows("#ranking-rows tr", "bdi, .count", List.of("lamp|3"));
  }
}
