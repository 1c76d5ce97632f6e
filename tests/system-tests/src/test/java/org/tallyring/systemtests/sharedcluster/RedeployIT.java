package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Tests that a closed Java client leaves nothing behind in an application server. */
@Tag(Tier.EXTENDED)
final class RedeployIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void noThreadOutlivesCloseAndTheClassLoaderIsCollected() {
    try (Standalone cluster = Standalone.shared(processes)) {
      Tenant shop = new Tenant(cluster).create("'metrics':['clicks']");
      cluster.awaitNamespace(shop.name());

      TallyProcess server =
          processes.startMain("server", Redeployer.class, List.of(cluster.address(), shop.name()));

      server.awaitOutput("threads", Waits.TIMEOUT);
      assertThat(server.stdout().lines()).contains("count 2", "threads []");
      assertThat(server.awaitExit(Waits.TIMEOUT)).isZero();
      assertThat(server.stderr()).doesNotContain("NoClassDefFoundError");
    }
  }
}
