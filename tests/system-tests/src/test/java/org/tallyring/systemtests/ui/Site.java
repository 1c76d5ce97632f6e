package org.tallyring.systemtests.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.Processes;

/** The shared cluster, as the server of the web UI. */
final class Site implements BeforeAllCallback, AfterAllCallback {

  private static final ObjectMapper JSON = new ObjectMapper();

  private final Processes processes = new Processes();
  private @Nullable Standalone cluster;

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    processes.beforeAll(context);
    cluster = Standalone.shared(processes);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (cluster != null) {
      cluster.close();
    }
    processes.afterAll(context);
  }

  ClusterApi api() {
    return Objects.requireNonNull(cluster).api();
  }

  String url(String target) {
    return "http://" + Objects.requireNonNull(cluster).address() + target;
  }

  boolean hasNamespace(String namespace) {
    return api().get("/v1/namespaces/" + namespace).status() == 200;
  }

  /** Creates a namespace from a REST document, and waits until a page would find it. */
  void define(String document) {
    awaitLatestDefinition(post("/v1/namespaces", document).required("name").asText());
  }

  void awaitLatestDefinition(String namespace) {
    Objects.requireNonNull(cluster).awaitLatestDefinition(namespace);
  }

  void record(String namespace, String metric, String key, long delta) {
    record(namespace, List.of(Map.of("metric", metric, "key", key, "delta", delta)));
  }

  /** Records REST events. */
  void record(String namespace, List<Map<String, Object>> events) {
    post("/v1/namespaces/" + namespace + "/events", JSON.valueToTree(events).toString());
  }

  /** Waits until the cached result of a top-k query starts with a key. */
  void awaitTopKey(String namespace, String query, String key) {
    String path = "/top-k?namespace=" + namespace + "&" + query;
    await().until(() -> api().get(path).body().at("/items/0/id").asText(), key::equals);
  }

  private JsonNode post(String path, String document) {
    ClusterApi.RestResponse response = api().post(path, document);
    assertThat(response.status()).as("%s", response.body()).isEqualTo(200);
    return response.body();
  }
}
