package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.cli.console.ExitCode;

/** Tests {@code backup}, {@code restore} and the backup directory. */
final class BackupCommandsTest {

  @AutoClose private final FakeSnapshots cluster = FakeSnapshots.start();

  @TempDir private Path directory;

  @BeforeEach
  void createNamespaces() {
    cluster.listNamespaces("default", "shop");
  }

  private Shell.Outcome run(Object... arguments) {
    List<Object> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--server", cluster.address()));
    return new Shell().run(all.stream().map(Object::toString).toArray(String[]::new));
  }

  private Path backup(String name) {
    Shell.Outcome backup = run("backup", "--to", directory.resolve(name));
    assertThat(backup.exitCode()).as(backup.err()).isEqualTo(ExitCode.DONE);
    return directory.resolve(name);
  }

  private void assertFailsWithoutChanges(String message, Object... arguments) {
    List<String> before = cluster.calls();
    Shell.Outcome outcome = run(arguments);
    assertThat(outcome.exitCode()).as(outcome.err()).isNotEqualTo(ExitCode.DONE);
    assertThat(outcome.err()).contains(message);
    assertThat(cluster.calls()).isEqualTo(before);
  }

  @Test
  void allNamespacesAreBackedUpAndRestoredAndNoSnapshotRemains() {
    Shell.Outcome backup = run("backup", "--to", directory, "--output", "json");
    Shell.Outcome restore = run("restore", directory, "--replace", "--output", "json");

    assertThat(backup.out()).startsWith("{\"namespaces\":[{\"namespace\":\"default\",\"keys\":3,");
    assertThat(backup.errLines())
        .containsExactly("tally: backing up default (1 of 2)", "tally: backing up shop (2 of 2)");
    assertThat(restore.out())
        .as(restore.err())
        .isEqualTo(
            "{\"restored\":[{\"namespace\":\"default\",\"keys\":3,\"webhooks\":0},"
                + "{\"namespace\":\"shop\",\"keys\":3,\"webhooks\":0}]}\n");
    assertThat(run("snapshot", "list", "--output", "tsv").out()).isEmpty();
  }

  @Test
  void anInterruptedBackupCannotBeRestored() {
    cluster.failExports();

    Shell.Outcome backup = run("backup", "--to", directory);

    assertThat(backup.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(backup.err()).contains("is incomplete", "part 1: damaged");
    assertThat(run("snapshot", "list", "--output", "tsv").out()).isEmpty();
    assertFailsWithoutChanges("is not a complete backup", "restore", directory, "--replace");
  }

  @Test
  void aDamagedBackupIsRejectedBeforeAnyNamespaceIsRestored() throws IOException {
    Path monday = backup("monday");
    Path shop = monday.resolve("shop.tally");

    Files.copy(backup("tuesday").resolve("shop.tally"), shop, StandardCopyOption.REPLACE_EXISTING);
    assertFailsWithoutChanges("is not the file that", "restore", monday, "--replace");
    Files.delete(shop);
    assertFailsWithoutChanges("shop.tally: no such file", "restore", monday, "--replace");
    for (String manifest : List.of("", "{", "{\"format\":1}")) {
      Files.writeString(monday.resolve("backup.json"), manifest);
      assertFailsWithoutChanges("backup.json is damaged", "restore", monday, "--replace");
    }
  }

  @Test
  void nothingIsOverwrittenByDefault() {
    Path monday = backup("monday");

    assertFailsWithoutChanges("it is not empty", "backup", "--to", monday);
    assertFailsWithoutChanges("exist: default, shop. Add --replace", "restore", monday);
  }

  @Test
  void namespacesCanBeSelected() {
    Path monday = backup("monday");
    cluster.listNamespaces("default");

    assertThat(run("restore", monday, "--namespace", "shop", "--output", "tsv").out())
        .isEqualTo("shop\t3\t0\n");
    assertFailsWithoutChanges("one of [default, shop]", "restore", monday, "--namespace", "blog");
  }

  @Test
  void aCallerThatSeesOnlySomeNamespacesGetsNoPartialBackup() {
    cluster.listNamespaces("shop");

    assertFailsWithoutChanges("cannot see all namespaces", "backup", "--to", directory);
  }

  @Test
  void theSnapshotOfAKilledBackupIsReported() {
    cluster.store("backup-0123456789abcdef", "shop", true, "a");

    assertThat(run("backup", "--to", directory).err())
        .contains("tally snapshot delete backup-0123456789abcdef");
  }

  @Test
  void aRestoreResumesAtANamespace() {
    Path monday = backup("monday");
    cluster.listNamespaces("default");

    assertFailsWithoutChanges("one of default, shop", "restore", monday, "--start-at", "blog");
    assertThat(run("restore", monday, "--start-at", "shop", "--output", "tsv").out())
        .isEqualTo("shop\t3\t0\n");
  }
}
