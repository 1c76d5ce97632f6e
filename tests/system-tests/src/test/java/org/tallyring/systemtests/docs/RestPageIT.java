package org.tallyring.systemtests.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Runs the examples of the REST reference. */
@Tag(Tier.INTEGRATIONS)
final class RestPageIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void everyBlockPrintsTheDocumentedOutput() throws IOException {
    Scenes scenes = Scenes.of("reference/rest.md");
    assertThat(scenes.size()).isEqualTo(5);
    try (Standalone cluster = Standalone.start(processes)) {
      scenes.run(processes, Map.of("TALLYRING", "http://" + cluster.address()));
    }
  }
}
