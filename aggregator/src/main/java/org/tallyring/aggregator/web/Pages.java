package org.tallyring.aggregator.web;

import com.google.common.base.Suppliers;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.tallyring.aggregator.web.http.Reply;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.aggregator.web.http.Routes;
import org.tallyring.rpc.authorization.RequiredPermission;

/**
 * Serves the web UI from the jar. Its content security policy forbids inline code and requests to
 * other origins.
 */
final class Pages {

  private static final String DIRECTORY = "org/tallyring/aggregator/page/";
  private static final String PREACT = "META-INF/resources/webjars/preact/10.26.4/dist/";
  private static final String UPLOT = "META-INF/resources/webjars/uplot/1.6.30/dist/";

  /** The pages other than the dashboard. Each has an HTML file and a module of the same name. */
  private static final List<String> PAGES = List.of("key", "users", "cluster", "alerts", "docs");

  /** The other files under {@code /page/}. */
  private static final List<String> ASSETS =
      List.of(
          "dashboard.js",
          "icon.svg",
          "api/demo.js",
          "api/http.js",
          "api/namespaces.js",
          "api/query.js",
          "api/session.js",
          "format/metadata.js",
          "format/numbers.js",
          "format/times.js",
          "panels/breakdowns.js",
          "panels/cluster-status.js",
          "panels/cohorts.js",
          "panels/csv-download.js",
          "panels/delete-key.js",
          "panels/empty-state.js",
          "panels/funnel.js",
          "panels/key-attributes.js",
          "panels/key-link.js",
          "panels/neighbors.js",
          "panels/ranking-query.js",
          "panels/ranking.js",
          "panels/ring.js",
          "panels/rule-form.js",
          "panels/series.js",
          "panels/sparkline.js",
          "panels/storage.js",
          "panels/threshold-events.js",
          "panels/tiles.js",
          "panels/trending.js",
          "panels/write-charts.js",
          "state/filters.js",
          "state/period.js",
          "state/url-state.js",
          "state/view.js",
          "styles/base.css",
          "styles/layout.css",
          "styles/panels.css",
          "ui/cells.js",
          "ui/clipboard.js",
          "ui/confirm-button.js",
          "ui/controls.js",
          "ui/explorer.js",
          "ui/filter-form.js",
          "ui/line-chart.js",
          "ui/login.js",
          "ui/panel.js",
          "ui/polling.js",
          "ui/search.js",
          "ui/shell.js",
          "ui/toolbar.js");

  /** Class path resources by their URL path. */
  static final Map<String, String> FILES = files();

  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private Pages() {}

  private static Map<String, String> files() {
    Map<String, String> files = new HashMap<>();
    files.put("/", DIRECTORY + "dashboard.html");
    files.put("/openapi.json", DIRECTORY + "openapi.json");
    files.put("/page/preact.js", PREACT + "preact.module.js");
    files.put("/page/uplot.js", UPLOT + "uPlot.iife.min.js");
    files.put("/page/uplot.css", UPLOT + "uPlot.min.css");
    for (String page : PAGES) {
      files.put("/" + page, DIRECTORY + page + ".html");
      files.put("/page/" + page + ".js", DIRECTORY + page + ".js");
    }
    ASSETS.forEach(asset -> files.put("/page/" + asset, DIRECTORY + asset));
    return Map.copyOf(files);
  }

  static void addTo(Routes routes) {
    // The files are public; the UI prompts for a token.
    FILES.forEach((path, file) -> {
      Supplier<RestResponse> response = Suppliers.memoize(() -> read(file));
      routes.add(
          "GET " + path,
          Routes.needing(RequiredPermission.ANONYMOUS),
          Routes.immediate(http -> response.get()));
    });
  }

  private static RestResponse read(String file) {
    try (InputStream input = Pages.class.getClassLoader().getResourceAsStream(file)) {
      byte[] content = Objects.requireNonNull(input, file).readAllBytes();
      String type =
          switch (file.substring(file.lastIndexOf('.') + 1)) {
            case "js" -> "text/javascript";
            case "svg" -> "image/svg+xml";
            case "json" -> "application/json";
            case "css" -> "text/css";
            default -> "text/html";
          };
      // Revalidated on each use: a newer release has other content under the same names.
      return RestResponse.tagged(Reply.tag(content), type + "; charset=utf-8", content)
          .with("content-security-policy", POLICY)
          .with("x-content-type-options", "nosniff")
          .with("referrer-policy", "same-origin");
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
