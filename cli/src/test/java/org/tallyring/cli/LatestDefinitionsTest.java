package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.shardserver.history.StorageFormat;

/** A shard whose view lags still reports every acknowledged definition. */
final class LatestDefinitionsTest {

  @TempDir private Path directory;
  @AutoClose private ArchivedShop shop;

  @BeforeEach
  void start() throws IOException {
    shop = new ArchivedShop(directory, 1, StorageFormat.LATEST);
    shop.holdViews();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " --incremental"})
  void aBackupHasANamespaceThatWasJustCreated(String options) {
    shop.create("shop");
    shop.record("shop", List.of(ArchivedShop.click("a").build()));

    assertThat(shop.run("backup --output tsv --to ~/backup" + options).outLines())
        .map(line -> line.replaceAll("^(\\w+\t\\d+).*", "$1"))
        .containsExactlyInAnyOrder("default\t0", "shop\t1");
  }

  @Test
  void aDefinitionHasTheLatestChange() {
    shop.run("metric create sales");

    assertThat(shop.run("metric list --output tsv").outLines())
        .map(line -> line.replaceAll("\t.*", ""))
        .containsExactly("clicks", "sales");
  }
}
