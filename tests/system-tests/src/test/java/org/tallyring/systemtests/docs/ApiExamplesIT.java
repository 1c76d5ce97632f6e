package org.tallyring.systemtests.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Sends the requests that {@code /docs} builds from the examples in the OpenAPI document. */
@Tag(Tier.EXTENDED)
final class ApiExamplesIT {

  /** These examples name a bookie of a cluster. */
  private static final Map<String, String> REJECTED =
      Map.of(
          "DELETE /v1/bookies/bookie-1",
          "BOOKIE_NOT_FOUND",
          "POST /v1/bookies/bookie-1/accept-loss",
          "BOOKIE_NOT_FOUND");

  @RegisterExtension static final Processes processes = new Processes();

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private record Example(String method, String target, String body) {

    /** Deletions come last, and a namespace after its contents. */
    int order() {
      return method.equals("DELETE") ? Integer.MAX_VALUE - target.length() : 0;
    }
  }

  @Test
  void everyExampleWorksAndNoneChangesOrDeletesTheDefaultNamespace() throws Exception {
    HttpServer receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    receiver.start();
    // Some examples change the whole cluster, so it cannot be the shared one.
    try (Standalone cluster = Standalone.start(processes)) {
      List<Example> examples = examples(cluster.api().get("/openapi.json").body());
      JsonNode definition = cluster.api().get("/v1/namespaces/default").body();
      assertThat(examples)
          .filteredOn(example -> List.of("PUT", "PATCH", "DELETE").contains(example.method()))
          .isNotEmpty()
          .noneMatch(example -> example.toString().contains("default"));

      Map<String, String> failures = new TreeMap<>();
      for (Example example : examples) {
        // The webhook of the example gets this test's receiver.
        String body =
            example
                .body()
                .replaceAll(
                    "http://[^/\"]+", "http://127.0.0.1:" + receiver.getAddress().getPort());
        String reason = send(cluster, example, body);
        if (!reason.isEmpty()) {
          failures.put(example.method() + " " + example.target(), reason);
        }
      }

      assertThat(failures).isEqualTo(REJECTED);
      assertThat(cluster.api().post("/v1/session", "{\"token\":\"tallyring_…\"}").status())
          .as("a placeholder that no cookie can hold")
          .isEqualTo(400);
      assertThat(cluster.api().get("/v1/namespaces/default").body()).isEqualTo(definition);
    } finally {
      receiver.stop(0);
    }
  }

  /** Returns the reason of an error, or an empty string. */
  private String send(Standalone cluster, Example example, String body)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://" + cluster.address() + example.target()))
            .timeout(Waits.TIMEOUT)
            .method(example.method(), HttpRequest.BodyPublishers.ofString(body));
    if (!body.isEmpty()) {
      request.header("content-type", "application/json");
    }
    HttpResponse<InputStream> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
    // The body of a stream never ends.
    try (InputStream content = response.body()) {
      return response.statusCode() == 200
          ? ""
          : new ObjectMapper().readTree(content.readAllBytes()).required("reason").asText();
    }
  }

  private static List<Example> examples(JsonNode api) {
    List<Example> examples = new ArrayList<>();
    for (Map.Entry<String, JsonNode> path : api.path("paths").properties()) {
      for (Map.Entry<String, JsonNode> operation : path.getValue().properties()) {
        JsonNode body = operation.getValue().at("/requestBody/content/application~1json/example");
        examples.add(
            new Example(
                operation.getKey().toUpperCase(Locale.ROOT),
                target(api, path.getKey(), operation.getValue()),
                body.isMissingNode() ? "" : body.toString()));
      }
    }
    examples.sort(Comparator.comparingInt(Example::order));
    return examples;
  }

  private static String target(JsonNode api, String path, JsonNode operation) {
    String filled = path;
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    for (JsonNode given : operation.path("parameters")) {
      JsonNode parameter =
          given.has("$ref") ? api.at(given.path("$ref").asText().substring(1)) : given;
      String name = parameter.path("name").asText();
      JsonNode example = parameter.path("example");
      String value =
          URLEncoder.encode((example.isArray() ? example.get(0) : example).asText(), UTF_8);
      if (parameter.path("required").asBoolean()) {
        assertThat(value).as("the example of %s in %s", name, path).isNotEmpty();
      }
      if (parameter.path("in").asText().equals("path")) {
        filled = filled.replace("{" + name + "}", value);
      } else if (parameter.path("in").asText().equals("query") && !value.isEmpty()) {
        query.add(name + "=" + value);
      }
    }
    return filled + query;
  }
}
