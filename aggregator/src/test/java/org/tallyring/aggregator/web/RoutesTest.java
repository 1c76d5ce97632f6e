package org.tallyring.aggregator.web;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.server.annotation.Delete;
import com.linecorp.armeria.server.annotation.Get;
import com.linecorp.armeria.server.annotation.Patch;
import com.linecorp.armeria.server.annotation.Post;
import com.linecorp.armeria.server.annotation.Put;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.io.InputStream;
import java.lang.annotation.Annotation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.testkit.MainClasses;

/** Checks that the server, the OpenAPI document and the manual have the same routes. */
public final class RoutesTest {

  /** Served by a library and not JSON, so it appears only in the manual. */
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

  public static Set<String> served() {
    Set<String> routes = new TreeSet<>();
    new ClassFileImporter()
        .importUrls(MainClasses.in("aggregator.web")).stream()
            .flatMap(type -> type.getMethods().stream())
            .forEach(method -> {
              add(routes, method, Get.class, Get::value);
              add(routes, method, Post.class, Post::value);
              add(routes, method, Put.class, Put::value);
              add(routes, method, Patch.class, Patch::value);
              add(routes, method, Delete.class, Delete::value);
            });
    return routes;
  }

  private static <A extends Annotation> void add(
      Set<String> routes, JavaMethod method, Class<A> type, Function<A, String> path) {
    method
        .tryGetAnnotationOfType(type)
        .ifPresent(route -> {
          List<String> paths =
              Arrays.stream(
                      method
                          .reflect()
                          .getAnnotationsByType(com.linecorp.armeria.server.annotation.Path.class))
                  .map(each -> each.value())
                  .toList();
          for (String each : paths.isEmpty() ? List.of(path.apply(route)) : paths) {
            routes.add(type.getSimpleName().toUpperCase(Locale.ROOT) + " " + template(each));
          }
        });
  }

  /** Converts a regex route to a template with names in braces. */
  private static String template(String path) {
    return path.replaceAll("^regex:\\^|\\$$", "")
        .replaceAll("\\(\\?<(\\w+)>\\[\\^/]\\+\\)", "{$1}")
        .replaceAll("\\(\\?:.+\\)", "{route}")
        .replace("[^/]+", "{key}");
  }
}
