package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** {@code tally standalone --demo}, and its dashboard across a crash. */
@Tag(Tier.INTEGRATIONS)
final class DemoIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String LOADED = "63 days of history loaded";

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Processes processes = new Processes();

  private static TallyProcess launch(String data, int port, String... options) {
    List<String> arguments = new ArrayList<>(List.of("standalone", "--port=" + port));
    arguments.add("--data=" + processes.directory().resolve(data));
    arguments.addAll(List.of(options));
    return processes.start(
        data, List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"), arguments);
  }

  private static TallyProcess start(String data, int port, String... options) {
    TallyProcess process = launch(data, port, options);
    process.awaitOutput("tallyring is ready", TIMEOUT);
    return process;
  }

  private static void assertRejected(String data, int port, String message, String... options) {
    TallyProcess process = launch(data, port, options);
    assertThat(process.awaitExit(TIMEOUT)).isEqualTo(1);
    assertThat(process.stderr()).contains(message);
  }

  /**
   * The daily totals of every metric. Today is still counting, and the length of the slots around
   * the 36th day back depends on the hour of the start, so these days are omitted.
   */
  private static List<String> history(ClusterApi api, LocalDate today) {
    List<String> days = new ArrayList<>();
    for (String metric :
        List.of("default/metrics/views", "default/metrics/revenue", "demo-users/metrics/cart")) {
      for (int end : new int[] {2, 37}) {
        String path = "/v1/namespaces/%s/series?step=day&start=%s&end=%s";
        api.get(path.formatted(metric, today.minusDays(end + 26), today.minusDays(end)))
            .body()
            .path("points")
            .forEach(point -> days.add(metric + " " + point));
      }
    }
    return days;
  }

  @Test
  void aCrashWhileLoadingNeitherLosesNorDoublesHistory() {
    Waits.awaitStableHour(ZoneOffset.UTC, TIMEOUT);
    LocalDate today = LocalDate.now(ZoneOffset.UTC);
    int port = Ports.base(0, 1, 2, 3, 20);
    try (ClusterApi api = new ClusterApi("127.0.0.1:" + port)) {
      TallyProcess clean = start("clean", port, "--demo");
      clean.awaitOutput(LOADED, TIMEOUT);
      List<String> expected = history(api, today);
      assertThat(expected).hasSize(3 * 2 * 26).noneMatch(day -> day.matches(".*\"count\":0[.0]*}"));
      assertThat(
              api.get(
                      "/v1/namespaces/default/metrics/views/total?by=category:1&where=name!=none&where=in_stock=true")
                  .body()
                  .findValuesAsText("value"))
          .contains("decor", "furniture", "kitchen", "garden")
          .doesNotContain("none");
      assertDashboardIsFull("http://127.0.0.1:" + port);
      assertThat(clean.stderr()).doesNotContain("DemoShop");

      clean.kill9();
      assertThat(tab.find("#warning")).containsText("Cannot reach the server.");
      assertThat(tab.find("#ranking-rows tr").first()).isVisible();

      assertRejected("clean", port, "only `tally standalone --demo` can use it");
      TallyProcess plain = start("real", port);
      assertThat(tab.find("#warning")).isEmpty();
      tab.page().navigate("about:blank");
      plain.terminate();
      assertRejected("real", port, "may include real counts", "--demo");

      TallyProcess crashed = start("crashed", port, "--demo");
      String recentViews =
          "/v1/namespaces/default/metrics/views/total?window=day&at=" + today.minusDays(3);
      await().atMost(TIMEOUT).until(() -> api.get(recentViews).body().path("total").asLong() > 0);
      crashed.kill9();
      assertThat(crashed.stdout()).doesNotContain(LOADED);

      start("crashed", port, "--demo").awaitOutput(LOADED, TIMEOUT);
      assertThat(history(api, today)).isEqualTo(expected);
    }
  }

  private static void assertDashboardIsFull(String origin) {
    tab.open(origin + "/users");
    assertThat(tab.find(".funnel .name"))
        .hasText(new String[] {"visit", "cart", "checkout", "purchase"});
    tab.open(origin + "/");
    assertThat(tab.find("#demo")).isVisible();
    assertThat(tab.find("#warning")).isEmpty();
    assertThat(tab.find("#tiles .change")).hasCount(4);
    assertThat(tab.find("#ranking .sparkline")).hasCount(10);
    assertThat(tab.find("[data-label=country] [data-value]").first()).containsText("United States");
    assertThat(tab.find("#firings")).containsText("taking-off");
    assertThat(tab.find("#legend")).containsText("usual range");
  }
}
