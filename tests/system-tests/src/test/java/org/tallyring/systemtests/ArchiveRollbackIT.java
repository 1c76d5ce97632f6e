package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.client.TallyringClient;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.ArchiveSql;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/** Exports from a standalone whose data directory was put back from a copy. */
@Tag(Tier.SOAK)
final class ArchiveRollbackIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void theOldArchiveEndsAndANewOneHasEveryEvent() throws IOException, SQLException {
    File data = processes.directory().resolve("data").toFile();
    File copy = processes.directory().resolve("copy").toFile();
    String lake = processes.directory().resolve("lake").toString();
    Path next = processes.directory().resolve("next");
    try (Standalone cluster = Standalone.start(processes, List.of("-Xmx512m"), 4)) {
      cluster.tally().succeed("export", "--events", "--to", lake);
      record(cluster, 10);
      cluster.process().terminate();
      FileUtils.copyDirectory(data, copy);
      cluster.restart();
      record(cluster, 30);
      cluster.tally().succeed("export", "--events", "--to", lake);
      cluster.process().terminate();
      FileUtils.deleteDirectory(data);
      FileUtils.moveDirectory(copy, data);
      cluster.restart();
      record(cluster, 50);

      Tally.Outcome export = cluster.tally().run("export", "--events", "--to", lake);

      assertThat(export.exitCode()).isEqualTo(1);
      assertThat(export.stderr()).contains("older copy of its data");
      cluster.tally().succeed("export", "--events", "--to", next.toString());
      assertThat(ArchiveSql.rows(next, "SELECT count(*) FROM events")).containsExactly("60");
    }
  }

  private static void record(Standalone cluster, int entries) {
    try (TallyringClient client = TallyringClient.builder().servers(cluster.address()).build()) {
      for (int i = 0; i < entries; i++) {
        client.record("clicks", "a");
        client.flush();
      }
    }
  }
}
