package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The files of the web UI, as a browser requests them. */
final class PagesTest {

  /** A reference in an attribute or an import. */
  private static final Pattern REFERENCE =
      Pattern.compile("(?:src|href)=\"([^\"]+)\"|from \"([^\"]+)\"");

  private static final Set<String> OTHER_ROUTES = Set.of("/metrics", "/top-k");

  private static RunningAggregator running;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    running = new RunningAggregator();
  }

  @AfterAll
  static void stop() {
    running.close();
  }

  @Test
  void everyReferencedFileIsServedAndEveryFileIsReferenced() throws Exception {
    Deque<String> pending =
        new ArrayDeque<>(List.of("/", "/key", "/users", "/cluster", "/alerts", "/docs"));
    Set<String> found = new HashSet<>();
    while (!pending.isEmpty()) {
      String path = pending.remove();
      if (!found.add(path) || OTHER_ROUTES.contains(path)) {
        continue;
      }
      HttpResponse<String> response = running.get(path);
      assertThat(response.statusCode()).as(path).isEqualTo(200);
      assertThat(response.headers().firstValue("content-security-policy").orElse(""))
          .as(path)
          .contains("default-src 'none'", "script-src 'self'");
      if (path.matches("/page/(uplot|preact).*|/openapi.json")) {
        continue;
      }
      assertThat(response.body())
          .as(path)
          .doesNotContain("https://", "style=", "onclick=", "innerHTML");
      for (Matcher names = REFERENCE.matcher(response.body()); names.find(); ) {
        String name = names.group(1) == null ? names.group(2) : names.group(1);
        if (!name.startsWith("#")) {
          pending.add(URI.create(path).resolve(name).getPath());
        }
      }
    }
    Path directory = Path.of("src/main/resources/org/tallyring/aggregator/page");
    try (Stream<Path> files = Files.walk(directory)) {
      assertThat(found)
          .containsAll(
              files
                  .map(file -> "/page/" + directory.relativize(file))
                  .filter(path -> path.endsWith(".js") || path.endsWith(".css"))
                  .toList());
    }
  }

  @Test
  void returns304ForACachedFile() throws Exception {
    HttpResponse<String> first = running.get("/page/dashboard.js");
    String tag = first.headers().firstValue("etag").orElseThrow();

    HttpResponse<String> again =
        running.send(
            HttpRequest.newBuilder(running.uri("/page/dashboard.js")).header("if-none-match", tag));

    assertThat(again.statusCode()).isEqualTo(304);
    assertThat(again.body()).isEmpty();
  }
}
