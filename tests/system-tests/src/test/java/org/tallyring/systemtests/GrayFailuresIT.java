package org.tallyring.systemtests;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.chaos.GrayFault;
import org.tallyring.systemtests.chaos.GrayRun;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;

/** One gray fault on three new nodes. {@link LongGrayFailuresIT} has the others. */
@Tag(Tier.CLUSTERS)
final class GrayFailuresIT {

  /** Allows for cold JVMs on shared cores, and for the longer timeouts of a new process. */
  private static final Duration MAX_GAP = Duration.ofSeconds(15);

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void requestsSucceedWhileTheLinkBetweenTwoFollowersIsCut() throws IOException {
    try (GrayRun run = new GrayRun(processes, Seed.get(), MAX_GAP)) {
      run.awaitCalm(Duration.ofSeconds(3));
      run.survive(GrayFault.CUT_LINK, /* atLeader= */ false, Duration.ofSeconds(20));
    }
  }
}
