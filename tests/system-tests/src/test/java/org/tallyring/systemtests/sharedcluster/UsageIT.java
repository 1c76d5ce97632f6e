package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** The usage report in the CLI and REST. */
@Tag(Tier.EXTENDED)
final class UsageIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void theCommandAndRestAgree() throws IOException {
    try (Standalone cluster = Standalone.shared(processes)) {
      cluster.tally().run("namespace", "create", "usage", "--max-memory", "200MiB");
      cluster.awaitNamespace("usage");
      cluster.api().post("/v1/namespaces/usage/events", "{\"key\":\"a\",\"metric\":\"clicks\"}");

      String json =
          cluster.tally().run("usage", "--namespace", "usage", "--output", "json").stdout();
      JsonNode printed = new ObjectMapper().readTree(json);
      JsonNode rest = cluster.api().get("/v1/usage?namespace=usage").body();

      assertThat(printed.at("/namespaces/0/max_memory_bytes").asLong()).isEqualTo(209_715_200);
      assertThat(printed.findValuesAsText("kind"))
          .contains("keys", "counts")
          .hasSameElementsAs(rest.findValuesAsText("kind"));
      assertThat(printed.fieldNames()).toIterable().hasSameElementsAs(rest::fieldNames);
      await()
          .until(() -> {
            cluster.api().get("/v1/namespaces/usage/metrics/clicks/ranks/a?last=24h");
            return cluster
                    .api()
                    .get("/v1/usage?namespace=usage")
                    .body()
                    .at("/namespaces/0/query_millis")
                    .asLong()
                > 0;
          });
      assertThat(cluster.tally().run("usage").stdout())
          .containsPattern("BOOKIE +FREE +TOTAL\\s+\\S+ +[0-9.]+ .iB")
          .contains("last backup: ");
    }
  }
}
