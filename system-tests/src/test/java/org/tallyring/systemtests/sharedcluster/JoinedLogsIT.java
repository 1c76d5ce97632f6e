package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** An import warns when it cannot rule out that its lines were counted before. */
@Tag(Tier.EXTENDED)
final class JoinedLogsIT {

  private static final String WARNING = "no file starts like one that was imported before";

  @RegisterExtension static final Processes processes = new Processes();

  private final Standalone cluster = Standalone.shared(processes);

  @Test
  void aFileThatStartsLikeNoEarlierOneGetsAWarning() throws IOException {
    assertThat(replay("mon", "tue").stderr()).doesNotContain(WARNING);
    assertThat(replay("mon", "tue", "wed").stderr()).doesNotContain(WARNING);
    assertThat(replay("wed", "thu").stderr()).contains(WARNING);
  }

  private Tally.Outcome replay(String... pages) throws IOException {
    StringBuilder lines = new StringBuilder();
    for (String page : pages) {
      lines.append(
          "192.0.2.1 - - [18/Nov/2026:10:00:00 +0000] \"GET /%s HTTP/1.1\" 200 512\n"
              .formatted(page));
    }
    Path file = Files.writeString(processes.directory().resolve("joined.log"), lines);
    return cluster.tally().replay(file, "joined-logs", "--source", "web").assertSuccess();
  }
}
