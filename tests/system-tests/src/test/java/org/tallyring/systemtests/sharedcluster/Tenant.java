package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Arrays;
import java.util.UUID;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi.RestResponse;
import org.tallyring.systemtests.driver.Tally;

/** A namespace of its own on the shared cluster. */
record Tenant(Standalone cluster, String name) {

  Tenant(Standalone cluster) {
    this(cluster, "t-" + UUID.randomUUID());
  }

  /** Creates the namespace, and waits until every shard lists it. JSON here has single quotes. */
  Tenant create(String fields) {
    ok(
        cluster
            .api()
            .post("/v1/namespaces", ("{'name':'" + name + "'," + fields + "}").replace('\'', '"')));
    cluster.awaitNamespace(name);
    return this;
  }

  RestResponse post(String route, String json) {
    return cluster.api().post("/v1/namespaces/" + name + "/" + route, json.replace('\'', '"'));
  }

  void record(String events) {
    ok(post("events", events));
  }

  JsonNode get(String route) {
    return ok(cluster.api().get("/v1/namespaces/" + name + "/" + route));
  }

  Tally.Outcome attempt(String line) {
    String[] words = (line + " --namespace " + name).split(" ", -1);
    return cluster.tally().run(words[0], Arrays.copyOfRange(words, 1, words.length));
  }

  /** Runs a command that must succeed. */
  Tally.Outcome run(String line) {
    return attempt(line).assertSuccess();
  }

  TallyringClient client() {
    return TallyringClient.builder().servers(cluster.address()).namespace(name).build();
  }

  private static JsonNode ok(RestResponse response) {
    assertThat(response.status()).as("%s", response.body()).isLessThan(300);
    return response.body();
  }
}
