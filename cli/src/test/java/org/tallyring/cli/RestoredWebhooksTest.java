package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.shardserver.history.StorageFormat;

/** Only the operator makes a cluster's webhooks live in another one. */
@ParameterizedClass
@ValueSource(
    strings = {
      "restore ~/full --namespace shop",
      "restore ~/blocks --namespace shop",
      "snapshot restore ~/full/shop.tally"
    })
final class RestoredWebhooksTest {

  private final String restore;
  @TempDir private Path directory;
  @AutoClose private ArchivedShop production;

  RestoredWebhooksTest(String restore) {
    this.restore = restore;
  }

  @BeforeEach
  void backUp() throws IOException {
    production = new ArchivedShop(directory, 1, StorageFormat.LATEST);
    production.create("shop");
    // The namespace has no rule, so the webhook is never called.
    production.run("webhook set pager --namespace shop --url http://" + production.address());
    production.run("backup --to ~/full");
    production.run("backup --to ~/blocks --incremental");
  }

  private static int webhooksOf(ArchivedShop cluster) {
    return cluster.definition("shop").getWebhooksCount();
  }

  @Test
  void anotherClusterNeedsAChoice() throws IOException {
    try (ArchivedShop drill = new ArchivedShop(directory, 1, StorageFormat.LATEST)) {
      assertThat(drill.fail(restore))
          .contains("nothing was restored", "--with-webhooks", "--without-webhooks");
      assertThat(drill.fail(restore + " --with-webhooks --without-webhooks"))
          .contains("cannot be used with");
      assertThat(drill.run("namespace list --output tsv").outLines()).hasSize(1);

      drill.run(restore + " --without-webhooks");
      assertThat(webhooksOf(drill)).isZero();

      drill.delete();
      drill.run(restore + " --with-webhooks");
      assertThat(webhooksOf(drill)).isOne();
    }
  }

  @Test
  void theSameClusterGetsThemBack() {
    production.delete();

    production.run(restore);

    assertThat(webhooksOf(production)).isOne();
  }
}
