package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.time.ZoneOffset;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.docs.Scenes;
import org.tallyring.systemtests.process.BuildPaths;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/** Runs the examples of the guides that need only a running standalone. */
@Tag(Tier.INTEGRATIONS)
final class GuidesIT {
  @RegisterExtension static final Processes processes = new Processes();

  @ParameterizedTest
  @CsvSource({
    "rate-limiting.md, 6",
    "leaderboards.md, 6",
    "grafana.md, 1",
    "shop-orders.md, 5",
    "best-sellers.md, 6",
    "corrections.md, 2",
    "../getting-started/walk-through.md, 6"
  })
  void everyBlockPrintsTheDocumentedOutput(String page, int blocks) throws IOException {
    Scenes scenes = Scenes.of("guides/" + page);
    assertThat(scenes.size()).isEqualTo(blocks);
    try (Standalone cluster = Standalone.shared(processes)) {
      // A monthly quota must not reset between two blocks.
      Waits.awaitStableHour(ZoneOffset.UTC, Waits.TIMEOUT);
      String path =
          BuildPaths.root().resolve("deploy/bin") + File.pathSeparator + System.getenv("PATH");
      scenes.run(processes, Map.of("TALLY_SERVER", cluster.address(), "PATH", path));
    }
  }
}
