package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.KindUsage;
import org.tallyring.systemtests.chaos.SmallDisk;
import org.tallyring.systemtests.cluster.ProcessCluster;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Every kind of deletion works on a full disk, also in a cluster. */
@Tag(Tier.SOAK)
final class FullDiskDeletionsIT extends FullDiskScenario {

  @RegisterExtension static final Processes processes = new Processes();

  FullDiskDeletionsIT() {
    super(processes);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "namespace set bulk --retention minute=1h --yes",
        "key delete --namespace bulk --prefix k --yes",
        "metric delete --namespace bulk hits --yes"
      })
  void eachDeletionFreesHistoryOnAFullDisk(String command) throws IOException {
    SmallDisk disk = mount("48m");
    try (Standalone cluster = standalone(disk, 4, 256 << 10)) {
      ClusterApi api = cluster.api();
      awaitWrite(api);
      createBulk(api);
      fillWithHistory(api);
      fillAll(api);
      long history =
          bulkUsage(api).getKindsList().stream()
              .filter(kind -> kind.getKind().equals("counts"))
              .mapToLong(KindUsage::getDiskBytes)
              .sum();

      cluster.tally().succeed(command);

      await("the entry logs to hold less than half of the " + history + " bytes of history")
          .atMost(RECOVERY)
          .ignoreExceptionsInstanceOf(UncheckedIOException.class)
          .until(() -> entryLogBytes(disk) < history / 2);
      disk.empty();
      awaitWrite(api);
    }
  }

  @Test
  void threeNodesIgnoreOneFullDiskAndRecoverFromThree() throws IOException {
    Map<String, Path> directories = new HashMap<>();
    for (int i = 1; i <= 3; i++) {
      SmallDisk disk = mount("64m");
      for (String role : List.of("node-" + i, "bookie-" + i, "zookeeper-" + i)) {
        directories.put(role, disk.directory().resolve(role));
      }
    }
    try (ProcessCluster cluster = ProcessCluster.startNodes(processes, directories, 8)) {
      ClusterApi api = cluster.api();
      awaitWrite(api);
      load(api, 40, 1_000);
      disks.get(0).leaveFree(FIVE_MB);
      await("the full bookie to become read-only")
          .until(() -> {
            assertThat(write(api).status()).isEqualTo(200);
            return readOnlyBookies(api) == 1;
          });
      load(api, 2, 1_000);

      fillAll(api);
      cluster.shards().forEach(node -> cluster.role(node).kill9());
      cluster.startAll();
      fillAll(api);

      deleteBulk(api);
      awaitWrite(api);
    }
  }
}
