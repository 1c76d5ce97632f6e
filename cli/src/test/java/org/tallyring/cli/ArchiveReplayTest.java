package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRecoveredRequest;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.shardserver.history.StorageFormat;

/** Tests archives and their replay against a real shard. */
final class ArchiveReplayTest {

  private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "f", "g");
  private static final String RECOVER = "replay ~/lake --namespace shop --delete-keys";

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
  void aSecondRecoveryRepeatsNoDeletion() {
    record("shop", 0, 7);
    shop.run("backup --to ~/backup");
    shop.run("key delete a --namespace shop --yes");
    shop.export("lake");
    deleteAndRestore();
    assertThat(shop.run(RECOVER).out()).startsWith("recorded 0,");
    assertThat(total("shop")).isEqualTo(6);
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

    shop.run(RECOVER);
    assertThat(total("shop")).isEqualTo(1);
  }

  @Test
  void aRecoveryReleasesTheUndoneEventIdsOnlyOfKeysThatWereNotDeleted() throws IOException {
    Files.writeString(directory.resolve("log.csv"), "page,id,at\na,x,2024-01-01\nb,y,2024-01-01\n");
    String read =
        "replay ~/log.csv --key page --event-id id --time at --metric clicks --source web --namespace shop";
    shop.run(read);
    shop.run("backup --to ~/backup");
    shop.run(read + " --undo --yes");
    shop.run("key delete --namespace shop --yes a");
    shop.export("lake");
    deleteAndRestore();
    shop.run(RECOVER);

    assertThat(shop.run(read).out()).startsWith("recorded 1, duplicate 1, rejected 0");
    assertThat(total("shop")).isEqualTo(1);
  }

  @Test
  void aSecondRecoveryRestoresWhatAnExportedAttemptOmitted() throws IOException {
    backUp100AndArchive120("");
    shop.run("key delete --namespace shop --yes a");
    record("shop", 200, 207);
    long original = total("shop");
    shop.export("lake");
    deleteAndRestore();
    Instant dayAgo = Instant.now().minus(Duration.ofDays(1));
    shop.run(RECOVER + " --start " + dayAgo.minusSeconds(1) + " --end " + dayAgo);

    for (int attempt = 0; attempt < 2; attempt++) {
      shop.export("lake");
      shop.run("restore --replace --namespace shop ~/backup");
      assertThat(shop.run(RECOVER).err()).doesNotContain("discarded");
      assertThat(total("shop")).isEqualTo(original);
    }
  }

  @Test
  void aDeletionAfterARecoveryOutlastsTheNextOne() throws IOException {
    backUp100AndArchive120("");
    deleteAndRestore();
    shop.run(RECOVER);
    shop.run("key delete --namespace shop --yes a");
    shop.export("lake");

    shop.run("restore --replace --namespace shop ~/backup");
    shop.run(RECOVER);
    assertThat(shop.clicks("shop", "a")).isZero();
  }

  /** Imports two clicks after the backup, and returns the command. */
  private String importAndRestore() throws IOException {
    Files.writeString(directory.resolve("log.csv"), "page,n\na,1\nb,1\n");
    String read = "replay ~/log.csv --key page --metric clicks --source web --namespace shop";
    backUp100AndArchive120("");
    shop.run(read);
    shop.export("lake");
    deleteAndRestore();
    return read;
  }

  @Test
  void aRecoveredSourceResumesAfterItsRows() throws IOException {
    String read = importAndRestore();

    shop.run(RECOVER);
    assertThat(total("shop")).isEqualTo(122);

    shop.run(RECOVER + " --with-sources");
    Files.writeString(directory.resolve("log.csv"), "c,1\n", StandardOpenOption.APPEND);
    assertThat(shop.run(read).out()).startsWith("recorded 1,");
    assertThat(total("shop")).isEqualTo(123);
  }

  @Test
  void aRecoverySkipsWhatAReaderHasAlreadySentAgain() throws IOException {
    shop.run(importAndRestore());

    assertThat(shop.run(RECOVER).out()).startsWith("recorded 20,");
    assertThat(total("shop")).isEqualTo(122);
  }

  @Test
  void anArchiveWithoutSourcePositionsLeavesSourcesToTheirReaders() throws IOException {
    String read = importAndRestore();
    for (Path commit : shop.files("lake", ".json")) {
      Files.writeString(commit, Files.readString(commit).replace("has_origins", "unknown"));
    }

    var incomplete = shop.attempt(RECOVER);
    assertThat(incomplete.err()).contains("read them again: web");
    assertThat(incomplete.exitCode()).isEqualTo(3);
    assertThat(shop.fail(RECOVER + " --with-sources")).contains("Restore the backup again");
    shop.run(read);
    assertThat(total("shop")).isEqualTo(122);

    deleteAndRestore();
    shop.run(RECOVER + " --with-sources");
    assertThat(total("shop")).isEqualTo(122);
  }

  @Test
  void aRecoveryReportsTheRowsOfASourceThatItsEndPasses() throws IOException {
    Files.writeString(directory.resolve("log.csv"), "page,at\na,2024-03-01\na,2024-01-01\n");
    backUp100AndArchive120("");
    shop.run("replay ~/log.csv --key page --time at --metric clicks --source web --namespace shop");
    shop.export("lake");
    deleteAndRestore();

    assertThat(shop.run(RECOVER + " --end 2024-02-01").err())
        .contains("1 increments of sources lie outside the period");
  }

  @Test
  void aRecoveryIgnoresMinimumsAndLimits() {
    shop.run("metric create stock --minimum 0 --namespace shop");
    shop.run("namespace set shop --max-keys 1");
    shop.run("backup --to ~/backup");
    shop.run("namespace set shop --max-keys 100");
    record("shop", 0, 20);
    Increment.Builder stock = ArchivedShop.click("a").setMetric("stock");
    shop.record("shop", List.of(stock.setDelta(5).build()));
    shop.record("shop", List.of(stock.setDelta(-3).setEventTimeMillis(1_700_000_000_000L).build()));
    shop.export("lake");
    deleteAndRestore();
    shop.run("namespace set shop --max-keys 1");

    shop.run(RECOVER + " --end 2024-01-01");

    assertThat(total("shop")).isEqualTo(10);
    assertThat(shop.counts("shop", "stock", WindowSelector.getDefaultInstance(), List.of("a")))
        .containsExactly(-3L);
  }

  @Test
  void aRecoveryStopsAtARowThatItsTargetCannotApply() {
    backUp100AndArchive120("");
    shop.record("shop", List.of(ArchivedShop.click("a").setDelta(-5).build()));
    record("shop", 120, 140);
    shop.export("lake");
    deleteAndRestore();
    shop.run("metric swap clicks --strategy heavy_hitters --discard-counts --namespace shop");

    assertThat(shop.fail(RECOVER)).contains("does not support decrements", "Nothing was skipped");
    shop.run("metric swap clicks --strategy fixed_window --discard-counts --namespace shop");
    shop.run(RECOVER);

    assertThat(total("shop")).isEqualTo(135);
  }

  @Test
  void aRecoveryStopsAtAMetricWhoseDefinitionTheArchiveLacks() {
    backUp100AndArchive120("");
    shop.run("metric create sales --scale 2 --namespace shop");
    shop.run("record a --metric sales --delta 1.25 --namespace shop");
    record("shop", 120, 140);
    shop.run("restore --replace --namespace shop ~/backup");
    shop.export("lake");

    assertThat(shop.fail(RECOVER + " --create"))
        .contains("tally metric create sales", "Nothing was skipped");
    shop.run("metric create sales --namespace shop");
    assertThat(shop.fail(RECOVER)).contains("amount: 1.25", "Nothing was skipped");
    shop.run("metric delete sales --namespace shop --yes");
    shop.run("metric create sales --scale 2 --namespace shop");
    shop.run(RECOVER);

    assertThat(total("shop")).isEqualTo(140);
    assertThat(shop.counts("shop", "sales", WindowSelector.getDefaultInstance(), List.of("a")))
        .containsExactly(125L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recoveredKeysExpireAsTheyOnceDid(boolean deletesB) throws IOException {
    shop.close();
    shop = new ArchivedShop(directory, 1, StorageFormat.LATEST);
    shop.create("shop");
    shop.run("namespace set shop --key-ttl 2d --yes");
    shop.run("backup --to ~/backup");
    // Day 4 expires key a, which then starts again.
    for (String hit : List.of("a1", "b4", "a4", "c5")) {
      Instant time = Instant.parse("2024-01-0" + hit.charAt(1) + "T12:00:00Z");
      Increment.Builder click = ArchivedShop.click(hit.substring(0, 1));
      shop.record("shop", List.of(click.setEventTimeMillis(time.toEpochMilli()).build()));
    }
    if (deletesB) {
      shop.run("key delete --namespace shop --yes b");
    }
    shop.export("lake");
    assertThat(total("shop")).isEqualTo(deletesB ? 2 : 3);
    deleteAndRestore();

    shop.run(RECOVER);

    assertThat(total("shop")).isEqualTo(deletesB ? 2 : 3);
  }

  private static RecordBatch.Builder recoveredPosition() {
    RecordBatch.Builder batch = RecordBatch.newBuilder().setNamespace("shop");
    batch.addSourcePartsBuilder().setSource("archive").setPart("1");
    batch.getRecoveredBuilder().addOriginsBuilder().setSource("s").setPart("p").setMetric("clicks");
    batch.getRecoveredBuilder().addPositionsBuilder().setArchivePosition(1);
    return batch;
  }

  private ErrorReason recordRecovered(String namespace, Consumer<RecordBatch.Builder> change) {
    RecordBatch.Builder batch = recoveredPosition();
    change.accept(batch);
    RecordRecoveredRequest request =
        RecordRecoveredRequest.newBuilder()
            .setNamespace(namespace)
            .setBatch(batch.build().toByteString())
            .build();
    Throwable failure =
        catchThrowable(
            () -> AdminServiceGrpc.newBlockingStub(shop.channel()).recordRecovered(request));
    return failure == null ? ErrorReason.ERROR_REASON_UNSPECIFIED : Errors.reasonOf(failure);
  }

  @Test
  void aMalformedRecoveredBatchIsRejected() {
    List<Consumer<RecordBatch.Builder>> faults =
        List.of(
            RecordBatch.Builder::clearSourceParts,
            RecordBatch.Builder::clearRecovered,
            batch -> batch.setNamespace("default"),
            batch -> batch.getRecoveredBuilder().getPositionsBuilder(0).setOrigin(1),
            batch -> batch.getRecoveredBuilder().getPositionsBuilder(0).setRow(0),
            batch -> batch.getRecoveredBuilder().getOriginsBuilder(0).setRangeCount(3),
            batch -> batch.getRecoveredBuilder().getOriginsBuilder(0).clearMetric());

    assertThat(faults.stream().map(fault -> recordRecovered("shop", fault)))
        .containsOnly(ErrorReason.ERROR_REASON_BAD_BATCH);
    assertThat(recordRecovered("shop", batch -> {}))
        .isEqualTo(ErrorReason.ERROR_REASON_UNSPECIFIED);
  }

  @Test
  void aProducerCannotSendARecoveredBatch() throws Exception {
    CompletableFuture<RecordStreamResponse> response = new CompletableFuture<>();
    var stream =
        CounterServiceGrpc.newStub(shop.channel())
            .recordStream(
                new StreamObserver<>() {
                  @Override
                  public void onNext(RecordStreamResponse first) {
                    response.complete(first);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    response.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    stream.onNext(RecordStreamRequest.newBuilder().setBatch(recoveredPosition()).build());
    stream.onCompleted();

    assertThat(response.get().getError().getMessage()).contains("only in AdminService");
  }

  @ParameterizedTest
  @ValueSource(strings = {"key delete a", "key delete --prefix a", "metric delete clicks"})
  void aRecountDeletesFromItsTargetOnlyOnRequest(String deletion) {
    String replay = "replay --create ~/lake --namespace shared";
    record("shop", 0, 7);
    shop.export("lake");
    shop.run(replay);
    shop.record("shared", List.of(ArchivedShop.click("a").setDelta(500).build()));
    shop.run(deletion + " --namespace shop --yes");
    shop.export("lake");

    assertThat(shop.fail(replay)).contains("Add --delete-keys");
    assertThat(total("shared")).isEqualTo(507);

    shop.run(replay + " --delete-keys");
    assertThat(shop.clicks("shared", "a")).isZero();
  }

  @Test
  void aRecoveryKeepsWhatAProducerHasCountedSinceTheRestore() {
    shop.run("backup --to ~/backup");
    record("shop", 0, 7);
    shop.run("key delete a --namespace shop --yes");
    shop.export("lake");
    deleteAndRestore();
    shop.record("shop", List.of(ArchivedShop.click("a").setDelta(500).build()));

    assertThat(shop.fail("replay ~/lake --namespace shop")).contains("Add --delete-keys");
    assertThat(total("shop")).isEqualTo(500);
  }

  @Test
  void aDeletedKeyThatTheTargetLacksNeedsNoOption() {
    String replay = "replay --create ~/lake --namespace recount";
    record("shop", 1, 7);
    shop.export("lake");
    shop.run(replay);
    record("shop", 7, 9);
    shop.run("key delete a --namespace shop --yes");
    shop.export("lake");

    assertThat(shop.run(replay).err()).doesNotContain("deleted the keys");
    assertThat(total("recount")).isEqualTo(7);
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
