package org.tallyring.systemtests.ui;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.proxy.Nginx;
import org.tallyring.testkit.Tier;

/** The web UI behind a reverse proxy that serves it under {@code /tally/}. */
@Tag(Tier.INTEGRATIONS)
final class PathPrefixIT {

  @RegisterExtension static final Tab tab = new Tab();
  @RegisterExtension static final Site site = new Site();
  @RegisterExtension static final Processes processes = new Processes();

  private final List<String> urls = new CopyOnWriteArrayList<>();

  @Test
  void everyRequestLinkAndCommandStaysUnderThePrefix() throws IOException {
    site.define("{\"name\": \"ui-prefix\", \"metrics\": [\"clicks\"]}");
    site.record("ui-prefix", "clicks", "blog/lamp", 3);
    site.awaitTopKey("ui-prefix", "window=all", "blog/lamp");
    tab.page().onRequest(request -> urls.add(request.url()));
    try (Standalone cluster = Standalone.shared(processes);
        Nginx nginx = Nginx.start(processes, cluster.address())) {
      tab.open(nginx.url() + "?namespace=ui-prefix");
      tab.assertRows("#ranking-rows tr", "bdi, .count", List.of("blog/lamp|3"));
      collectLinks();

      tab.find("#ranking-rows a").click();
      assertThat(tab.find("h1")).hasText("blog/lamp");
      tab.assertRows("#tiles li", "strong", List.of("3"));
      collectLinks();

      for (String page : List.of("Users", "Alerts", "Cluster", "API")) {
        tab.find("header nav").getByText(page).click();
        assertThat(tab.find("header [aria-current=page]")).hasText(page);
        tab.awaitLoaded();
        collectLinks();
      }
      assertThat(tab.find(".route pre").first()).containsText(nginx.url() + "/top-k");

      tab.page().navigate("about:blank");
      assertThat(urls).allMatch(url -> url.startsWith(nginx.url()));
    }
  }

  private void collectLinks() {
    for (Object link :
        (List<?>) requireNonNull(tab.find("a[href]").evaluateAll("all => all.map(a => a.href)"))) {
      urls.add(link.toString());
    }
  }
}
