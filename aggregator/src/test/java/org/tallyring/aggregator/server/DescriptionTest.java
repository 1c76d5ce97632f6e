package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that the OpenAPI document lists exactly the parameters and fields that routes accept. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class DescriptionTest {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String UNKNOWN = "nonsense";

  private RunningAggregator running;
  private JsonNode openApi;

  @BeforeAll
  void start() throws IOException, InterruptedException {
    running = new RunningAggregator();
    openApi = JSON.readTree(running.get("/openapi.json").body());
  }

  @AfterAll
  void stop() {
    running.close();
  }

  @Test
  void describesAuthenticationAndTheRequestId() {
    assertThat(openApi.at("/components/securitySchemes/bearer/scheme").asText())
        .isEqualTo("bearer");
    assertThat(openApi.at("/security/0").has("bearer")).isTrue();
    assertThat(openApi.at("/paths/~1v1~1namespaces~1{namespace}~1events/post/parameters"))
        .extracting(parameter -> resolve(parameter).path("name").asText())
        .contains("tallyring-request-id");
  }

  Stream<Arguments> operations() {
    List<Arguments> operations = new ArrayList<>();
    openApi
        .path("paths")
        .properties()
        .forEach(path ->
            path.getValue()
                .properties()
                .forEach(operation ->
                    operations.add(
                        Arguments.of(
                            operation.getKey().toUpperCase(Locale.ROOT),
                            path.getKey(),
                            operation.getValue()))));
    return operations.stream();
  }

  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("operations")
  void documentedParametersMatchTheAcceptedOnes(String method, String path, JsonNode operation)
      throws Exception {
    List<String> names = new ArrayList<>();
    String key = "";
    // The routes of Segment's SDKs refer to /v1/batch for their parameters.
    JsonNode source =
        path.equals("/v1/{route}") ? openApi.at("/paths/~1v1~1batch/post") : operation;
    for (JsonNode parameter : source.path("parameters")) {
      JsonNode described = resolve(parameter);
      String name = described.path("name").textValue();
      String in = described.path("in").textValue();
      if (in.equals("header")) {
        assertThat(name)
            .isIn(
                "tallyring-request-id",
                "tallyring-cluster-id",
                "tallyring-timeout-ms",
                "Idempotency-Key");
      } else if (in.equals("path")) {
        assertThat(path).contains("{" + name + "}");
      } else if (name.equals("key")
          && described.path("required").booleanValue()
          && !path.endsWith("/events")) {
        key = "key=a&";
      } else {
        names.add(name);
      }
    }

    assertThat(acceptedNames(method, target(path) + "?" + key + UNKNOWN + "=1", ""))
        .containsExactlyInAnyOrderElementsOf(names);
  }

  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("operations")
  void documentedBodyFieldsMatchTheAcceptedOnes(String method, String path, JsonNode operation)
      throws Exception {
    JsonNode schema = resolve(operation.at("/requestBody/content/application~1json/schema"));
    // A shard decides the outcome of invalid attributes, so AttributesIT checks their fields.
    if (schema.isMissingNode()
        || schema.path("additionalProperties").booleanValue()
        || path.endsWith("/attributes")) {
      return;
    }
    List<String> names = new ArrayList<>();
    (schema.has("items") ? resolve(schema.path("items")) : schema)
        .path("properties")
        .fieldNames()
        .forEachRemaining(names::add);

    assertThat(acceptedNames(method, target(path), "{\"" + UNKNOWN + "\":1}"))
        .containsExactlyInAnyOrderElementsOf(names);
  }

  private JsonNode resolve(JsonNode node) {
    return node.has("$ref") ? openApi.at(node.path("$ref").textValue().substring(1)) : node;
  }

  private static String target(String path) {
    return path.replace("{namespace}", "default")
        .replace("{metric}", "clicks")
        .replaceAll("\\{\\w+}", "a");
  }

  /** Returns the accepted names, as listed in the error for an unknown one. */
  private List<String> acceptedNames(String method, String target, String body) throws Exception {
    HttpResponse<String> response =
        running.send(
            HttpRequest.newBuilder(running.uri(target))
                .method(
                    method,
                    body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body)));
    assertThat(response.statusCode()).as(response.body()).isEqualTo(400);
    String message = JSON.readTree(response.body()).path("message").textValue();
    assertThat(message).startsWith(UNKNOWN + ": unknown ").endsWith(")");
    String names = message.substring(message.indexOf("(expected: ") + 11, message.length() - 1);
    return names.equals("none") ? List.of() : List.of(names.split(", "));
  }
}
