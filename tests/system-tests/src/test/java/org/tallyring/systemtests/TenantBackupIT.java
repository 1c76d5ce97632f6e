package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Backs up more namespaces than one call carries, and restores them in place. */
@Tag(Tier.EXTENDED)
final class TenantBackupIT {

  private static final long FIRST_MILLIS = 1_767_225_600_000L;

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void tenantsAreStoredSeparatelyAndOnlyWhenTheyChange() {
    String to = processes.directory().resolve("tenants").toString();
    List<String> tenants = IntStream.range(10, 50).mapToObj(i -> "t" + i).toList();
    try (Standalone cluster = Standalone.start(processes)) {
      for (String tenant : tenants) {
        CreateNamespaceRequest.Builder request = CreateNamespaceRequest.newBuilder();
        request.getNamespaceBuilder().setName(tenant).addMetricsBuilder().setName("sales");
        cluster.api().admin().createNamespace(request.build());
        recordHours(cluster, tenant);
      }
      String backup = "backup --incremental --output tsv --to " + to;
      String first = cluster.tally().succeed(backup).lastLine().split("\t", -1)[3];
      recordHours(cluster, "t11");
      recordHours(cluster, "t47");

      assertThat(
              cluster.tally().succeed(backup).lines().stream()
                  .map(line -> line.split("\t", -1))
                  .filter(row -> !row[2].equals("0"))
                  .map(row -> row[0]))
          .containsExactly("t11", "t47");

      cluster.tally().succeed("namespace delete t12");
      cluster.tally().succeed("restore " + to + " --replace --backup " + first);
      for (String tenant : List.of("t47", "t11", "t12")) {
        for (String time :
            List.of("--window all", "--start 2026-01-01T00:00:00Z --end 2026-01-05T04:00:00Z")) {
          assertThat(
                  cluster
                      .tally()
                      .succeed("top --metric sales --output tsv --namespace " + tenant + " " + time)
                      .lines())
              .containsExactly("1\t" + tenant + "-0\t50", "2\t" + tenant + "-1\t50");
        }
      }
      cluster.tally().succeed("verify");
    }
  }

  private static void recordHours(Standalone cluster, String tenant) {
    RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace(tenant);
    for (int hour = 0; hour < 100; hour++) {
      request
          .addIncrementsBuilder()
          .setMetric("sales")
          .setKey(ByteString.copyFromUtf8(tenant + "-" + hour % 2))
          .setDelta(1)
          .setEventTimeMillis(FIRST_MILLIS + hour * 3_600_000L);
    }
    cluster.api().counters().record(request.build());
  }
}
