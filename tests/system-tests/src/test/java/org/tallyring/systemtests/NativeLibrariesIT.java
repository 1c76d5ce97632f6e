package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.systemtests.chaos.SmallDisk;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Prerequisites;
import org.tallyring.testkit.Tier;

/** Native libraries load although the temporary directory is mounted with {@code noexec}. */
@Tag(Tier.INTEGRATIONS)
final class NativeLibrariesIT {

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void serversAndBackupsUseTheCacheDirectory() {
    Optional<SmallDisk> mounted = SmallDisk.mount("64m,noexec");
    Prerequisites.require(
        mounted.isPresent(), "mounting a file system needs Linux and its superuser");
    try (SmallDisk temporary = mounted.orElseThrow()) {
      List<String> options =
          List.of(
              "-Djava.io.tmpdir=" + temporary.directory(), "-Duser.home=" + processes.directory());
      try (Standalone cluster = Standalone.start(processes, options, 1)) {
        cluster.tally().succeed("record lamp");
        List<String> arguments =
            List.of("backup", "--incremental", "--to=backups", "--server=" + cluster.address());
        TallyProcess backup = processes.start("backup", options, arguments);

        assertThat(backup.awaitExit(TIMEOUT)).isZero();
        assertThat(cluster.process().stdout() + cluster.process().stderr()).doesNotContain("Epoll");
      }
    }
  }
}
