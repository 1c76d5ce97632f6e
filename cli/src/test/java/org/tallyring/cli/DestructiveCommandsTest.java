package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.shardserver.history.StorageFormat;

/** No command destroys counts unless it says so, and each asks first on a terminal. */
final class DestructiveCommandsTest {

  private ArchivedShop shop;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    shop = new ArchivedShop(directory, 2, StorageFormat.LATEST);
    shop.create("shop");
    shop.run("snapshot create empty --namespace shop");
    shop.run("snapshot export empty --to ~/empty.tally");
    shop.run("record a --delta 500 --namespace shop --metric clicks");
  }

  @AfterEach
  void stop() {
    shop.close();
  }

  private long count() {
    return shop.clicks("shop", "a");
  }

  private String state() {
    String namespaces = shop.run("namespace list").out();
    return namespaces
        + shop.run("snapshot list").out()
        + (namespaces.contains("shop") ? count() : "");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "namespace delete shop",
        "namespace set shop --key-ttl 2d",
        "namespace set shop --retention day=100d",
        "metric delete views --namespace shop",
        "metric swap clicks --namespace shop --strategy distinct --discard-counts",
        "key delete a --namespace shop",
        "snapshot restore empty --replace",
        "snapshot restore ~/empty.tally --replace",
        "snapshot delete empty"
      })
  void changesNothingInADryRunOrWithoutConsent(String command) {
    String before = state();

    Shell.Outcome dryRun = shop.reply("", command + " --dry-run");
    Shell.Outcome declined = shop.reply("n", command);

    assertThat(dryRun.exitCode()).as(dryRun.err()).isEqualTo(ExitCode.DONE);
    assertThat(declined.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(declined.err()).contains("Continue? [y/N]");
    assertThat(state()).isEqualTo(before);

    Shell.Outcome accepted = shop.reply("y", command);

    assertThat(accepted.exitCode()).as(accepted.err()).isEqualTo(ExitCode.DONE);
    assertThat(state()).isNotEqualTo(before);
  }

  @Test
  void acceptingABookiesLossAsksFirst() {
    assertThat(shop.reply("n", "bookie accept-loss bookie-1").err())
        .contains("Continue? [y/N]", "nothing was changed");
  }

  @Test
  void releasingAnArchiveAsksFirst() {
    shop.export("events");
    String holds = shop.run("archives list --output tsv").out();

    Shell.Outcome declined =
        shop.reply("n", "archives release " + holds.substring(0, holds.indexOf('\t')));

    assertThat(declined.err()).contains("Continue? [y/N]");
    assertThat(shop.run("archives list --output tsv").out()).isEqualTo(holds);
  }

  @ParameterizedTest
  @ValueSource(strings = {"empty", "shop:empty", "~/empty.tally", "empty --namespace shop --yes"})
  void aRestoreOverCountsNeedsReplace(String arguments) {
    assertThat(shop.fail("snapshot restore " + arguments))
        .contains("Namespace shop has 1 increments", "Add --replace");
    assertThat(count()).isEqualTo(500);
  }

  @Test
  void aRestoreThatLosesNothingNeedsNoConsent() {
    shop.create("unused");

    assertThat(shop.reply("n", "snapshot restore empty --namespace unused").exitCode()).isZero();
    assertThat(shop.reply("n", "snapshot restore empty --namespace new").exitCode()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "fixed_window, distinct, all its counts",
    "distinct, fixed_window, all its counts",
    "distinct, distinct --log2-registers 14, all its counts",
    "fixed_window, sliding_window --horizon 1m, the counts of past windows",
    "morris, heavy_hitters, the counts of past windows",
    "heavy_hitters, fixed_window, the counts of past windows",
    "sliding_window --horizon 1m, heavy_hitters, the counts of past windows",
    "fixed_window, fixed_window --bucket 10s, its base buckets",
    "fixed_window --bucket 10s, morris, its base buckets",
    "sliding_window --horizon 5m, sliding_window --horizon 1m, the hits beyond",
    "heavy_hitters, heavy_hitters --map-size 8, the keys that"
  })
  void aSwapThatLosesCountsNeedsDiscardCounts(String from, String to, String loss) {
    String created = shop.run("metric create m --namespace shop --strategy " + from).out();
    String swap = "metric swap m --namespace shop --yes --strategy " + to;

    assertThat(shop.fail(swap)).contains("would discard " + loss, "--discard-counts");

    assertThat(shop.run("namespace describe shop").out()).isEqualTo(created);
    assertThat(shop.run(swap + " --discard-counts").out()).isNotEqualTo(created);
  }

  @ParameterizedTest
  @CsvSource({
    "fixed_window --bucket 10s --horizon 1m, fixed_window --horizon 5m, m (fixed_window 10s horizon 5m)",
    "fixed_window --bucket 10s --horizon 1m, fixed_window --bucket 30s, m (fixed_window 30s horizon 1m)",
    "fixed_window --bucket 10s --horizon 1m, fixed_window --horizon 0s, m (fixed_window 10s)",
    "morris --base 1.02, morris, m (morris 1.02)",
    "distinct --log2-registers 14, distinct, m (distinct 14)",
    "fixed_window, morris, m (morris)",
    "heavy_hitters --map-size 8, heavy_hitters --map-size 16, m (heavy_hitters 16)",
    "sliding_window --horizon 1m, sliding_window --horizon 5m, m (sliding_window 5m)",
    "sliding_window --horizon 1m, fixed_window --bucket 10s, m (fixed_window 10s)"
  })
  void anyOtherSwapChangesOnlyWhatItNames(String from, String to, String result) {
    shop.run("metric create m --namespace shop --strategy " + from);

    assertThat(shop.run("metric swap m --namespace shop --strategy " + to).out()).contains(result);
  }

  @Test
  void aDryRunDoesNotCallALossySwapHarmless() {
    assertThat(shop.run("metric swap clicks --namespace shop --strategy distinct --dry-run").err())
        .contains("the swap fails unless it can convert all counts");
  }

  @Test
  void aNewParameterDoesNotRemoveWhenFull() {
    shop.run("metric create m --namespace shop --when-full heavy_hitters");

    assertThat(shop.fail("metric swap m --namespace shop --strategy fixed_window --horizon 1m"))
        .contains("when_full: cannot be used with a horizon");
  }

  @Test
  void aRestoredDefaultNamespaceHasTheParametersOfItsBackup() {
    shop.run("metric create m --strategy fixed_window --bucket 10s");
    shop.run("backup --to ~/backup");
    shop.run("metric swap clicks --strategy fixed_window --bucket 5m --horizon 1m");
    shop.run("metric delete m");
    shop.run("metric create m --when-full heavy_hitters");

    shop.run("restore ~/backup --replace");

    assertThat(shop.run("namespace describe default").out())
        .contains("m (fixed_window 10s)")
        .doesNotContain("5m horizon");
  }
}
