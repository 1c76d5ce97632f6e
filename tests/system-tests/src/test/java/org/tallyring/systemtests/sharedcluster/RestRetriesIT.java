package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Retries REST requests after a restore in place, and after the deletion of a metric. */
@Tag(Tier.EXTENDED)
final class RestRetriesIT {

  @RegisterExtension static final Processes processes = new Processes();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          retry-zero  | true  | "amounts":{"tips":0}           | "delta":5,"time":1700000000000 | 1
          retry-plain | false | "metric":"tips","delta":1.5    | "delta":5                      | 2
          retry-quota | true  | "amounts":{"sales":5,"tips":1} | "maximum":5,"per":"all"        | 1
          """)
  void aRetryReturnsTheFirstCounts(
      String name, boolean partial, String tip, String sale, int duplicates) {
    try (Standalone cluster = Standalone.shared(processes)) {
      ClusterApi api = cluster.api();
      api.post(
          "/v1/namespaces",
          """
          {"name":"%s","metrics":["sales",{"name":"tips","scale":2}]}\
          """
              .formatted(name));
      cluster.awaitNamespace(name);
      String path = "/v1/namespaces/" + name + "/events?returning=count&partial=" + partial;
      String events =
          """
          [{"key":"k",%s},{"key":"k","metric":"sales",%s}]\
          """
              .formatted(tip, sale);
      UUID id = new UUID(86, 2);
      var first = api.post(path, events, id).body();

      Runnable restore =
          () -> {
            api.post(
                "/v1/snapshots", "{\"name\":\"%s\",\"namespace\":\"%s\"}".formatted(name, name));
            assertThat(api.post("/v1/snapshots/" + name + "/restore", "{}").status())
                .isEqualTo(200);
            api.admin().deleteSnapshot(DeleteSnapshotRequest.newBuilder().setName(name).build());
          };
      Runnable delete =
          () ->
              api.admin()
                  .deleteMetric(
                      DeleteMetricRequest.newBuilder()
                          .setNamespace(name)
                          .setMetric("tips")
                          .build());
      for (Runnable operation : List.of(restore, delete)) {
        operation.run();
        var retry = api.post(path, events, id);

        assertThat(retry.status()).as("%s", retry).isEqualTo(200);
        assertThat(retry.body().path("duplicate").asInt()).isEqualTo(duplicates);
        assertThat(retry.body().path("counts").path(1).asInt()).isEqualTo(5);
        assertThat(retry.body().path("quotas")).isEqualTo(first.path("quotas"));
        assertThat(api.counts(name, "sales", List.of("k"))).containsEntry("k", 5L);
      }
    }
  }
}
