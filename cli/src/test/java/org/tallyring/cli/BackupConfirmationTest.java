package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.history.StorageFormat;

/** The commands that overwrite namespaces or delete backups ask first on a terminal. */
final class BackupConfirmationTest {

  @Test
  void restoreAndPruneChangeNothingWithoutConsent(@TempDir Path directory) throws IOException {
    try (ArchivedShop shop = new ArchivedShop(directory, 2, StorageFormat.LATEST)) {
      shop.create("shop");
      shop.run("backup --incremental --to ~/backups");
      shop.run("record a --delta 500 --namespace shop --metric clicks");

      shop.run("restore ~/backups --replace --dry-run");
      assertThat(shop.reply("n", "restore ~/backups --replace").err())
          .contains("replaces these namespaces: default, shop", "nothing was changed");
      assertThat(shop.clicks("shop", "a")).isEqualTo(500);
    }

    String backups = directory.resolve("backups").toString();
    assertThat(new Shell().runOnTerminal("n", "backups", "prune", backups, "--keep", "1").err())
        .contains("Continue? [y/N]", "nothing was changed");
  }
}
