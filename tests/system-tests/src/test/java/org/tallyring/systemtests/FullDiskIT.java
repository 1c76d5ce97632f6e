package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.chaos.SmallDisk;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** A full disk rejects writes with the cause, serves reads, and is freed by a deletion. */
@Tag(Tier.INTEGRATIONS)
final class FullDiskIT extends FullDiskScenario {

  @RegisterExtension static final Processes processes = new Processes();

  FullDiskIT() {
    super(processes);
  }

  @Test
  void aStandaloneRestartsAndDeletesOnADiskThatAnotherProgramHasFilled() throws IOException {
    SmallDisk disk = mount("64m");
    try (Standalone cluster = standalone(disk, Tier.isSoak() ? 64 : 8, 0)) {
      ClusterApi api = cluster.api();
      awaitWrite(api);
      load(api, 8, 6_000);
      // The bookie is still freeing its journal, so the other program must take that space too.
      await()
          .until(() -> {
            disk.leaveFree(15_000_000);
            return write(api).status() == 507;
          });
      awaitRejections(api);
      assertThat(cluster.tally().run("record", "lamp").stderr())
          .containsPattern(
              "bookie local is full .*data/bookie has \\d+ MiB free; increments need 20 MiB");

      cluster.process().kill9();
      disk.leaveFree(FIVE_MB);
      cluster.restart();
      awaitRejections(api);
      assertThat(bulkUsage(api).getNamespaces(0).getDiskBytes()).isGreaterThan(20_000_000);

      deleteBulk(api);
      awaitWrite(api);

      // Without any free space, ZooKeeper may end the process.
      disk.leaveFree(0);
      cluster.process().kill9();
      disk.empty();
      cluster.restart();
      awaitWrite(api);
    }
  }
}
