package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.shardserver.history.StorageFormat;

/** Recovers events whose ids the backup has, and that counted again after their key's deletion. */
final class ReusedEventIdsTest {

  private static final String IMPORT =
      "replay ~/log.csv --key page --event-id id --time at --metric clicks --namespace shop --source ";
  private static final String RECOVER = "replay ~/lake --namespace shop --delete-keys";

  @TempDir private Path directory;
  @AutoClose private ArchivedShop shop;

  @BeforeEach
  void start() throws IOException {
    shop = new ArchivedShop(directory, 4, StorageFormat.LATEST);
    shop.create("shop");
  }

  @ParameterizedTest
  @CsvSource({
    "true,  web,   true",
    "true,  other, false",
    "false, web,   true",
    "false, other, true"
  })
  void anImportThatFollowsAnUndoAndADeletionIsRecovered(
      boolean undoesFirst, String source, boolean archivesFirstImport) throws IOException {
    importAndBackUp(archivesFirstImport);
    String undo = IMPORT + "web --undo --yes";
    String delete = "key delete --namespace shop --yes a";
    (undoesFirst ? List.of(undo, delete) : List.of(delete, undo)).forEach(shop::run);
    assertThat(shop.run(IMPORT + source).out()).startsWith("recorded 2,");

    loseAndRecover();

    assertThat(counts("clicks")).containsExactly(1L, 1L);
    assertThat(shop.run(IMPORT + source).out()).startsWith("recorded 0,");
  }

  @ParameterizedTest
  @ValueSource(strings = {"web", "other"})
  void anImportThatFollowsTheUndoOfExpiredKeysIsRecovered(String source) throws IOException {
    shop.run("namespace set shop --key-ttl 1d");
    importAndBackUp(/* archivesImport= */ true);
    shop.record(
        "shop",
        IntStream.range(0, 50).mapToObj(i -> ArchivedShop.click("new" + i).build()).toList());
    assertThat(counts("clicks")).containsExactly(0L, 0L);
    shop.run(IMPORT + "web --undo --yes");
    assertThat(shop.run(IMPORT + source).out()).startsWith("recorded 2,");
    assertThat(counts("clicks")).containsExactly(1L, 1L);

    loseAndRecover();

    assertThat(counts("clicks")).containsExactly(1L, 1L);
  }

  @Test
  void aRecoveryNamesTheEventThatItDropsIfTheArchiveLacksTheFirstImport() throws IOException {
    importAndBackUp(/* archivesImport= */ false);
    shop.run("key delete --namespace shop --yes a");
    shop.run(IMPORT + "web --undo --yes");
    shop.run(IMPORT + "other");
    lose();

    Shell.Outcome recovery = shop.attempt(RECOVER);

    assertThat(recovery.exitCode()).isEqualTo(3);
    assertThat(recovery.out()).contains("duplicate 0, rejected 1");
    assertThat(recovery.err()).contains("key a already has the event id x");
    assertThat(counts("clicks")).containsExactly(0L, 1L);
  }

  @Test
  void theNewIdsOfAnUndoneSourceStillDeduplicateAfterARecovery() throws IOException {
    shop.run("namespace set shop --key-ttl 90d");
    importAndBackUp(/* archivesImport= */ true);
    shop.run("key delete --namespace shop --yes a");
    shop.run(IMPORT + "web --undo --yes");
    Files.writeString(directory.resolve("log.csv"), "page,id,at\na,v,2024-01-01\nb,w,2024-01-01\n");
    shop.run(IMPORT + "web");

    loseAndRecover();

    assertThat(shop.run(IMPORT + "other").out()).startsWith("recorded 0, duplicate 2");
    assertThat(counts("clicks")).containsExactly(1L, 1L);
  }

  @Test
  void aValueThatIsSentAgainAfterItsDeletionIsRecovered() {
    shop.run("metric create best --strategy max --namespace shop");
    Increment valid =
        ArchivedShop.event("a", 1).toBuilder()
            .setMetric("best")
            .clearDelta()
            .setValue(Amount.newBuilder().setInteger(7))
            .build();
    shop.record("shop", List.of(valid));
    shop.export("lake");
    shop.run("backup --to ~/backup");
    shop.run("key delete --namespace shop --metric best --yes a");
    shop.record("shop", List.of(valid));
    assertThat(counts("best")).containsExactly(7L, 0L);

    loseAndRecover();

    assertThat(counts("best")).containsExactly(7L, 0L);
  }

  private void importAndBackUp(boolean archivesImport) throws IOException {
    Files.writeString(directory.resolve("log.csv"), "page,id,at\na,x,2024-01-01\nb,y,2024-01-01\n");
    shop.run(IMPORT + "web");
    shop.export("lake");
    if (!archivesImport) {
      for (Path file : shop.files("lake", ".parquet")) {
        Files.delete(file);
      }
    }
    shop.run("backup --to ~/backup");
  }

  private void loseAndRecover() {
    lose();
    shop.run(RECOVER);
  }

  private void lose() {
    shop.export("lake");
    shop.delete();
    shop.run("restore ~/backup --namespace shop");
  }

  private List<Long> counts(String metric) {
    return shop.counts("shop", metric, WindowSelector.getDefaultInstance(), List.of("a", "b"));
  }
}
