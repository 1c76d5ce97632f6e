package org.tallyring.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.cli.FakeBackupSource;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Terminal;
import org.tallyring.storage.DirectoryStore;
import org.tallyring.storage.ObjectStore;
import org.tallyring.testkit.CrashPoint;
import picocli.CommandLine;

/** Crashes a first backup, and a second that prunes it, around every operation of the store. */
final class BackupCrashTest {

  private final PrintWriter silent = new PrintWriter(Writer.nullWriter());
  private final BackupCommand command = new BackupCommand();
  private final CommandLine parser =
      new CommandLine(command).setCaseInsensitiveEnumValuesAllowed(true);

  @Test
  void aCompleteBackupRemainsAndARerunCleansUp(@TempDir Path directory) throws IOException {
    command.console = new Console(InputStream.nullInputStream(), silent, silent, Terminal.NONE);
    try (FakeBackupSource source = new FakeBackupSource()) {
      CrashPoint.forEach(crash -> check(crash, source, Files.createTempDirectory(directory, "")));
    } finally {
      command.connection().close();
    }
  }

  private void check(CrashPoint crash, FakeBackupSource source, Path to) throws Throwable {
    parser.parseArgs("--incremental", "--keep=1", "--server=" + source.address(), "--to=" + to);
    crash.run(() -> {
      for (String history : List.of("old", "new")) {
        source.cluster = new FakeBackupSource.Cluster("a", 1, history.hashCode(), history);
        command.backUpTo(() -> crash.wrap(ObjectStore.class, new DirectoryStore(to)));
      }
    });
    // A crash within a write also leaves its temporary file.
    Files.writeString(to.resolve(".write"), "half a block");
    String interrupted = source.cluster.history();
    assertThat(String.join(" ", histories(to)))
        .isIn(interrupted.equals("old") ? List.of("", "old") : List.of("old", "old new", "new"));

    command.backUpTo(() -> new DirectoryStore(to));

    assertThat(histories(to)).containsExactly(interrupted);
    assertThat(new DirectoryStore(to).list("")).as("a manifest and a block").hasSize(2);
  }

  /** Reads the history file of each listed backup. */
  private static List<String> histories(Path directory) throws IOException {
    BackupRepository repository = new BackupRepository(new DirectoryStore(directory));
    List<String> histories = new ArrayList<>();
    for (String id : repository.ids()) {
      byte[] content = repository.blocks().get(repository.read(id).getFiles(0).getBlocks(0));
      histories.add(new String(content, UTF_8));
    }
    return histories;
  }
}
