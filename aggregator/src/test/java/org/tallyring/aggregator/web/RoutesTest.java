package org.tallyring.aggregator.web;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.server.AggregatorConfig;
import org.tallyring.aggregator.server.AggregatorServer;
import org.tallyring.aggregator.web.admin.DefinitionDocument;
import org.tallyring.aggregator.web.http.Json;

/** Checks that the server, the OpenAPI document and the manual have the same routes. */
public final class RoutesTest {

  /** It is not JSON, so it appears only in the manual. */
  private static final String METRICS = "GET /metrics";

  private static final Pattern IN_MANUAL =
      Pattern.compile("`(GET|POST|PUT|PATCH|DELETE) (/[^`?]*)`");

  @Test
  void openApiListsExactlyTheServedRoutes() throws IOException {
    assertThat(described()).containsExactlyElementsOf(served());
  }

  @Test
  void theManualListsExactlyTheServedRoutes() throws IOException {
    Set<String> manual = new TreeSet<>();
    for (Matcher route =
            IN_MANUAL.matcher(Files.readString(Path.of("..", "docs", "reference", "rest.md")));
        route.find(); ) {
      manual.add(route.group(1) + " " + route.group(2));
    }
    assertThat(manual.remove(METRICS)).isTrue();
    assertThat(manual).containsExactlyElementsOf(served());
  }

  @Test
  void openApiListsExactlyTheDefinitionFields() throws IOException {
    JsonNode schemas = openApi().at("/components/schemas");
    Map.of(
            "Namespace",
            DefinitionDocument.NAMESPACE,
            "Durations",
            DefinitionDocument.UPDATE,
            "Metric",
            DefinitionDocument.METRIC,
            "Strategy",
            DefinitionDocument.STRATEGY)
        .forEach((schema, fields) ->
            assertThat(schemas.path(schema).path("properties").fieldNames())
                .toIterable()
                .as(schema)
                .containsExactlyInAnyOrderElementsOf(fields));
  }

  private static JsonNode openApi() throws IOException {
    try (InputStream file =
        Pages.class.getClassLoader().getResourceAsStream(Pages.FILES.get("/openapi.json"))) {
      return Json.read(file.readAllBytes());
    }
  }

  private static Set<String> described() throws IOException {
    Set<String> routes = new TreeSet<>();
    for (Map.Entry<String, JsonNode> path : openApi().path("paths").properties()) {
      path.getValue()
          .fieldNames()
          .forEachRemaining(
              method -> routes.add(method.toUpperCase(Locale.ROOT) + " " + path.getKey()));
    }
    return routes;
  }

  private static Set<String> served() {
    try (AggregatorServer server =
        AggregatorServer.start(
            new AggregatorConfig(
                "127.0.0.1",
                0,
                List.of("127.0.0.1:1"),
                InstantSource.system(),
                new PrometheusMeterRegistry(PrometheusConfig.DEFAULT)))) {
      return apiRoutes(server);
    }
  }

  /** Returns the routes without the files of the web UI and without the metrics. */
  public static Set<String> apiRoutes(AggregatorServer server) {
    Set<String> routes = new TreeSet<>(server.routes());
    Pages.FILES.keySet().forEach(path -> routes.remove("GET " + path));
    routes.remove(METRICS);
    return routes;
  }
}
