package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.Increment;
import org.tallyring.shardserver.history.StorageFormat;

/** Tests archives and their replay against a real shard. */
final class ArchiveReplayTest {

  private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "f", "g");
  private static final String RECOVER = "replay ~/lake --namespace shop";

  @TempDir private Path directory;
  @AutoClose private ArchivedShop shop;

  @BeforeEach
  void start() throws IOException {
    shop = new ArchivedShop(directory, 4, StorageFormat.LATEST);
    shop.create("shop");
  }

  private void record(String namespace, int from, int to) {
    shop.record(
        namespace,
        IntStream.range(from, to)
            .mapToObj(i -> ArchivedShop.event(KEYS.get(i % KEYS.size()), i))
            .toList());
  }

  private long total(String namespace) {
    return KEYS.stream().mapToLong(key -> shop.clicks(namespace, key)).sum();
  }

  private void deleteAndRestore() {
    shop.delete();
    shop.run("restore ~/backup --namespace shop");
  }

  private void backUp100AndArchive120(String options) {
    record("shop", 0, 100);
    shop.run("backup --to ~/backup" + options);
    record("shop", 100, 120);
    shop.export("lake");
  }

  private void deleteDataFiles() throws IOException {
    for (Path file : shop.files("lake", ".parquet")) {
      Files.delete(file);
    }
  }

  /** A commit of 0.6.0 has no summary. */
  private void downgradeCommits() throws IOException {
    for (Path commit : shop.files("lake", ".json")) {
      Files.writeString(commit, Files.readString(commit).replace("summary", "unknown"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " --incremental"})
  void aRecoveryAddsWhatTheBackupLacks(String options) throws IOException {
    backUp100AndArchive120(options);
    deleteAndRestore();
    shop.run(RECOVER);
    assertThat(total("shop")).isEqualTo(120);

    shop.export("lake");
    shop.run(RECOVER);
    record("shop", 0, 130);
    assertThat(total("shop")).isEqualTo(130);

    shop.export("lake");
    shop.close();
    shop = new ArchivedShop(directory, 2, StorageFormat.LATEST);
    shop.run("restore ~/backup");
    record("shop", 110, 125);
    shop.run(RECOVER);
    assertThat(total("shop")).as("in a new cluster, after some were resent").isEqualTo(130);
  }

  @Test
  void aRecoveryRejectsFilesWithoutJournalPositions() throws IOException {
    backUp100AndArchive120("");
    deleteAndRestore();
    downgradeCommits();

    assertThat(shop.fail(RECOVER)).contains("cannot tell", "0.6.0");
    assertThat(total("shop")).isEqualTo(100);
  }

  @Test
  void aRestoreInFormat6HasNoOriginAndIsNotRecovered() throws IOException {
    shop.close();
    shop = new ArchivedShop(directory, 2, 6);
    shop.create("shop");
    backUp100AndArchive120(" --incremental");

    shop.run("restore ~/backup --namespace shop --replace");
    assertThat(shop.fail(RECOVER)).contains("cannot tell", "storage format 7");
    deleteAndRestore();
    assertThat(shop.fail(RECOVER)).contains("not known to be a restore");
    assertThat(total("shop")).isEqualTo(100);
  }

  @Test
  void aSecondRecoveryRepeatsNoDeletion() {
    record("shop", 0, 7);
    shop.run("backup --to ~/backup");
    shop.run("key delete a --namespace shop --yes");
    shop.export("lake");
    deleteAndRestore();
    assertThat(shop.run(RECOVER).out()).startsWith("recorded 0,");
    assertThat(total("shop")).isEqualTo(6);
    assertThat(shop.run("key delete --prefix archive: --namespace shop --yes").out())
        .contains("0 keys");
    record("shop", 7, 8);

    shop.run(RECOVER);

    assertThat(shop.clicks("shop", "a")).isEqualTo(1);
  }

  @Test
  void aRecoveryCanEndBeforeADeletion() {
    backUp100AndArchive120("");
    shop.run("key delete a --namespace shop --yes");
    shop.export("lake");
    deleteAndRestore();

    shop.run(RECOVER + " --end 2024-01-01");

    assertThat(total("shop")).as("half of the events have an old time").isEqualTo(110);
  }

  @Test
  void aRecoveryTakesOnePeriodBecauseItsEndSkipsDeletions() {
    backUp100AndArchive120("");
    shop.run("key delete a --namespace shop --yes");
    shop.export("lake");
    deleteAndRestore();
    shop.run(RECOVER + " --end 2024-01-01");

    assertThat(shop.fail(RECOVER + " --start 2024-01-01")).contains("restore the backup again");
    shop.run(RECOVER + " --end 2024-01-01");
    assertThat(total("shop")).isEqualTo(110);
  }

  @Test
  void aRecoveryKeepsAnImportThatWasUndoneAndRepeated() throws IOException {
    Files.writeString(directory.resolve("log.csv"), "page,id,at\na,x,2024-01-01\n");
    String read =
        "replay ~/log.csv --key page --event-id id --time at --metric clicks --source web --namespace shop";
    shop.run(read);
    shop.run("backup --to ~/backup");
    shop.run(read + " --undo --yes");
    shop.run(read);
    shop.export("lake");
    deleteAndRestore();

    shop.run(RECOVER + " --with-sources");
    assertThat(total("shop")).isEqualTo(1);
  }

  @Test
  void aRecoveryLeavesSourcesToTheirReaders() throws IOException {
    Files.writeString(directory.resolve("log.csv"), "page,n\na,1\nb,1\n");
    String read = "replay ~/log.csv --key page --metric clicks --source web --namespace shop";
    backUp100AndArchive120("");
    shop.run(read);
    shop.export("lake");
    deleteAndRestore();

    assertThat(shop.run(RECOVER).err()).contains("read them again: web");
    shop.run(read);
    assertThat(total("shop")).isEqualTo(122);

    deleteAndRestore();
    shop.run(RECOVER + " --with-sources");
    assertThat(total("shop")).isEqualTo(122);
  }

  @Test
  void aRecountDeduplicatesARedelivery() {
    record("shop", 0, 60);
    shop.export("lake");
    shop.replay("lake", "recount");

    record("recount", 0, 60);

    assertThat(total("recount")).isEqualTo(60);
  }

  @Test
  void anIdThatCountedTwiceDoesSoInARecount() throws IOException {
    Files.writeString(directory.resolve("log.csv"), "page,id,at\na,x,2024-01-01\n");
    String read =
        "replay ~/log.csv --key page --event-id id --time at --metric clicks --source web --namespace shop";
    shop.run(read);
    shop.export("lake");
    shop.replay("lake", "nightly");
    shop.run(read + " --undo --yes");
    shop.run(read);
    shop.export("lake");

    for (String target : List.of("nightly", "once")) {
      shop.replay("lake", target);
      assertThat(total(target)).isEqualTo(1);
    }
  }

  @Test
  void twoUsersOfANameShareNoArchive() {
    shop.export("lake");
    record("shop", 0, 100);
    shop.delete();
    shop.create("shop");
    shop.record(
        "shop", KEYS.stream().limit(5).map(key -> ArchivedShop.click(key).build()).toList());

    shop.export("new");
    assertThat(shop.replay("new", "second").out().strip())
        .isEqualTo("recorded 5, duplicate 0, rejected 0");
    assertThat(shop.fail("export --events --namespace shop --to ~/lake")).contains("is complete");
    assertThat(shop.replay("lake", "first").out()).doesNotContain("left out");
    assertThat(total("first")).isEqualTo(100);
    assertThat(shop.fail(RECOVER)).contains("reuse the name");
    assertThat(total("shop")).isEqualTo(5);
  }

  @Test
  void aNightlyReplayNeedsNeitherCountedFilesNorOldCommits() throws IOException {
    List<Increment> clicks = KEYS.stream().map(key -> ArchivedShop.click(key).build()).toList();
    for (int night = 0; night < 8; night++) {
      shop.record("shop", clicks);
      shop.run(
          "key delete --namespace shop --yes "
              + (night % 2 == 0 ? "" : "--prefix ")
              + KEYS.get(night % KEYS.size()));
      shop.export("lake");
      shop.replay("lake", "recount");
      assertThat(total("recount")).isEqualTo(total("shop"));
      deleteDataFiles();
      if (night > 4) {
        Files.delete(shop.files("lake", ".json").get(0));
      }
    }
    shop.record("shop", clicks);
    shop.export("lake");
    deleteDataFiles();
    assertThat(shop.fail("replay ~/lake --namespace recount")).contains("cannot read");
  }

  @Test
  void aReplayOfOlderFilesSkipsThoseThatAreCountedAndGone() throws IOException {
    record("shop", 0, 10);
    shop.export("lake");
    downgradeCommits();
    shop.replay("lake", "recount");
    shop.replay("lake", "recount");
    deleteDataFiles();
    record("shop", 10, 20);
    shop.export("lake");

    assertThat(shop.replay("lake", "recount").err()).contains("skipped the missing");
    assertThat(total("recount")).isEqualTo(20);
  }

  @Test
  void aReplayRefillsADeletedMetricAndClearsOneWithManyKeys() {
    shop.record(
        "shop",
        IntStream.range(0, 250).mapToObj(i -> ArchivedShop.click("k" + i).build()).toList());
    record("shop", 0, 30);
    shop.export("lake");
    shop.replay("lake", "recount");
    shop.run("metric delete clicks --namespace recount --yes");
    shop.replay("lake", "recount");
    assertThat(total("recount")).isEqualTo(30);

    shop.run("metric delete clicks --namespace shop --yes");
    shop.export("lake");
    shop.replay("lake", "recount");
    assertThat(total("recount")).isZero();
  }

  @Test
  void periodsAddUpAndMustNotOverlap() throws IOException {
    record("shop", 0, 20);
    shop.export("lake");
    String replay = "replay --create ~/lake --namespace recount";
    String middle =
        Instant.ofEpochMilli(ArchivedShop.event("a", 8).getEventTimeMillis()).toString();

    shop.run(replay + " --start " + middle);
    assertThat(total("recount")).isEqualTo(16);
    assertThat(shop.fail(replay)).contains("--start " + middle + " and no --end");
    assertThat(shop.fail(replay + " --start 2021-01-01 --end 2020-01-01"))
        .contains("after --start");
    shop.run(replay + " --start 2020-01-01 --end " + middle);
    assertThat(total("recount")).isEqualTo(20);
    deleteDataFiles();
    shop.run(replay + " --end 2020-01-01");
  }

  @Test
  void onlyTheOwnDeletionsExpireAPageToken() throws IOException {
    shop.create("other");
    record("shop", 0, 20);
    String list = "events --namespace shop --key a --page-size 1 --output json";
    String next =
        list
            + " --page-token "
            + new ObjectMapper().readTree(shop.run(list).out()).get("next_page_token").asText();

    shop.run("key delete --prefix a --namespace other --yes");
    shop.run(next);
    shop.run("key delete --prefix a --namespace shop --yes");
    assertThat(shop.fail(next)).contains("expired");
  }

  @Test
  void aHoldIsListedAndReleasedWithoutItsDirectory() {
    shop.export("lake");
    String list = "archives list --output tsv";
    List<String> hold =
        Splitter.on('\t')
            .splitToList(
                Objects.requireNonNull(Iterables.getOnlyElement(shop.run(list).outLines())));
    assertThat(hold.get(1)).isEqualTo("shop");
    assertThat(Duration.between(Instant.parse(hold.get(2)), Instant.parse(hold.get(3)))).hasDays(3);

    shop.run("archives release " + hold.get(0));

    assertThat(shop.run(list).out()).isEmpty();
    assertThat(shop.fail("archives release " + hold.get(0))).contains("holds no journal");
  }
}
