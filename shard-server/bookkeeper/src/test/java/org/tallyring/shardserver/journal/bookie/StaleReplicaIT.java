package org.tallyring.shardserver.journal.bookie;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.Unpooled;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.client.api.WriteFlag;
import org.apache.bookkeeper.meta.zk.ZKMetadataDriverBase;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieProtocol;
import org.apache.bookkeeper.util.ByteBufList;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RecordingReplay;
import org.tallyring.shardserver.journal.inmemory.StoredBytes;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.shardserver.journal.transport.FailFastBookieClient;
import org.tallyring.testkit.Tier;

/** Uses BookKeeper's plain client, as auto-recovery and the shards of the previous release do. */
@SuppressWarnings("try") // BookKeeper declares InterruptedException on close.
@Tag(Tier.EXTENDED)
final class StaleReplicaIT {

  private static final byte[] PASSWORD = {};

  private final Map<String, JournalBookie> running = new HashMap<>();
  private final List<String> written = new ArrayList<>();
  private Path directory;
  private LocalBookies cluster;
  private BookKeeper writer;
  private LedgerHandle ledger;

  @BeforeEach
  void startTwoBookies(@TempDir Path temporary) throws Exception {
    directory = temporary;
    cluster = new LocalBookies(directory);
    start("a", "b");
    writer = BookKeeperClient.connect(cluster.settings());
    ledger = writer.createLedger(2, 2, 2, DigestType.CRC32C, PASSWORD);
  }

  @AfterEach
  void stopAll() throws Exception {
    writer.close();
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 10})
  void aStaleReplicaDoesNotEndALedgerAndIsRepaired(int copiedEntries) throws Exception {
    write(copiedEntries);
    copyA();
    write(100);
    stop("a", "b");
    rollBackA();

    start("a");
    assertThatThrownBy(this::recover).isInstanceOf(BKException.class);
    start("b");

    // First, because a recovery would rewrite the tail before the bookie finds it missing.
    awaitRepair();
    assertThat(awaitRecovery()).isEqualTo(written);
    assertCompleteWithoutB();
  }

  @Test
  void aStaleAndALaggingReplicaDoNotOutvoteTheThird() throws Exception {
    start("c");
    await()
        .ignoreExceptions()
        .until(() -> (ledger = writer.createLedger(3, 3, 2, DigestType.CRC32C, PASSWORD)) != null);
    write(10);
    copyA();
    FileUtils.copyDirectory(directory.resolve("c").toFile(), directory.resolve("lag").toFile());
    write(50);
    stop("a", "b", "c");
    rollBackA();
    replace("c", "lag");

    start("a", "c");
    assertThatThrownBy(this::recover).isInstanceOf(BKException.class);
    start("b");

    assertThat(awaitRecovery()).isEqualTo(written);
  }

  @Test
  void threeOfFiveRestartedBookiesRecoverALedgerThatTheOthersVerifyLater() throws Exception {
    start("c", "d", "e");
    await()
        .ignoreExceptions()
        .until(() -> (ledger = writer.createLedger(5, 5, 3, DigestType.CRC32C, PASSWORD)) != null);
    write(50);
    stop("a", "b", "c", "d", "e");
    start("b", "c", "d");

    // Unlike the plain client, a shard's recovers without a spare.
    ReroutedBookKeeper client = BookKeeperClient.connect(cluster.settings());
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    try (client) {
      FailFastBookieClient.install(client, timer, affected -> {});
      await()
          .ignoreExceptionsInstanceOf(BKException.class)
          .until(() -> client.openLedger(ledger.getId(), DigestType.CRC32C, PASSWORD) != null);
    } finally {
      timer.shutdownNow();
    }
    assertThat(recover()).isEqualTo(written);
    for (String absent : List.of("a", "e")) {
      assertThat(findings(absent).names()).contains(ReplicaFindings.ASSUMED_END + ledger.getId());
    }
  }

  /** Snapshots and history files are closed ledgers. */
  @ParameterizedTest
  @ValueSource(strings = {"rolled back", "flipped", "cut off", "bad key"})
  void aClosedLedgerIsRepairedWithoutBeingRead(String fault) throws Exception {
    copyA();
    write(100);
    ledger.close();
    stop("a");
    switch (fault) {
      case "rolled back" -> rollBackA();
      case "flipped" -> editLogs("a", text -> text.replace("entry 50", "entry 5!"));
      case "bad key" -> {
        String key = new String(GuardedLedgerStorage.MASTER_KEY, ISO_8859_1);
        editLogs("a", text -> text.replace("entry 50", "entry 5!"));
        for (File index :
            FileUtils.listFiles(directory.resolve("a").toFile(), new String[] {"idx"}, true)) {
          String content = Files.readString(index.toPath(), ISO_8859_1);
          Files.writeString(
              index.toPath(), content.replace(key, "!" + key.substring(1)), ISO_8859_1);
        }
      }
      default -> editLogs("a", text -> text.split("entry 50", -1)[0]);
    }

    start("a");

    awaitRepair();
    assertCompleteWithoutB();
  }

  /** A rolled-back disk lacks the fence, as does one that has collected the deleted ledger. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestartedBookieKeepsTheFenceEvenOfADeletedLedger(boolean deleted) throws Exception {
    write(10);
    copyA();
    assertThat(recover()).isEqualTo(written);
    if (deleted) {
      writer.createLedger(2, 2, 2, DigestType.CRC32C, PASSWORD).close();
      writer.deleteLedger(ledger.getId());
    }
    stop("a", "b");
    rollBackA();
    start("a");

    CompletableFuture<Integer> code = new CompletableFuture<>();
    try (BookKeeper client = BookKeeperClient.connect(cluster.settings())) {
      client
          .getClientCtx()
          .getBookieClient()
          .addEntry(
              BookieId.parse("a"),
              ledger.getId(),
              GuardedLedgerStorage.MASTER_KEY,
              10,
              ByteBufList.get(Unpooled.copyLong(ledger.getId(), 10, 9, 0, 0)),
              (result, ledgerId, entryId, bookie, context) -> code.complete(result),
              null,
              BookieProtocol.FLAG_NONE,
              false,
              WriteFlag.NONE);
      assertThat(code.get()).isEqualTo(BKException.Code.LedgerFencedException);
    }
  }

  @Test
  void withOneBookieMissingALedgerRecoversAndOnlyARealLossIsReportedLater() throws Exception {
    write(10);
    LedgerHandle intact = ledger;
    List<String> all = List.copyOf(written);
    ledger = writer.createLedger(2, 2, 2, DigestType.CRC32C, PASSWORD);
    written.clear();
    write(10);
    copyA();
    write(5);
    stopAndRollBackAWithinItsGeneration();

    start("a", "spare");
    assertThat(awaitRecovery()).isEqualTo(written.subList(0, 10));
    long truncated = ledger.getId();
    writer.deleteLedger(truncated);
    ledger = intact;
    assertThat(awaitRecovery()).isEqualTo(all);
    start("b");

    await().until(() -> problem("b").contains("acknowledged writes are lost"));
    assertThat(findings("b").names()).containsExactlyInAnyOrder("problem", "lost-" + truncated);
    stop("b");
    start("b");
    await().until(() -> problem("b").contains("acknowledged writes are lost"));
    assertThat(acceptLoss("b")).contains("acknowledged writes are lost");
    await().until(() -> problem("b").isEmpty());
  }

  @Test
  void aBookieThatIsKnownToBeStaleWaitsUntilTheLossIsAccepted() throws Exception {
    write(10);
    copyA();
    write(5);
    LedgerHandle evidence = writer.createLedger(2, 2, 2, DigestType.CRC32C, PASSWORD);
    evidence.addEntry(new byte[1]);
    evidence.close();
    assertThat(acceptLoss("a")).isEmpty();
    stopAndRollBackAWithinItsGeneration();

    start("a", "spare");
    await().until(() -> problem("a").contains("stale or damaged"));
    // After this restart in the middle of the repair, only the stored finding shows the damage.
    writer.deleteLedger(evidence.getId());
    stop("a");
    start("a");
    assertThatThrownBy(this::recover).isInstanceOf(BKException.class);
    await().until(() -> problem("a").contains("the end of ledger " + ledger.getId()));
    assertThatThrownBy(this::recover).isInstanceOf(BKException.class);

    assertThat(acceptLoss("a")).contains("stale or damaged", "[b]", "tally bookie accept-loss");
    assertThat(awaitRecovery()).isEqualTo(written.subList(0, 10));
    await().until(() -> problem("a").isEmpty());
  }

  @Test
  void afterAnAcceptedLossJournalsOpenWithWhatRemains() throws Exception {
    InMemoryRangeStore store = new InMemoryRangeStore();
    try (var journals = BookKeeperJournals.connect(cluster.settings(), store);
        var later = BookKeeperJournals.connect(cluster.settings(), store)) {
      RangeJournal shortened =
          journals.open(0, "shard", new RecordingReplay(), Runnable::run).get();
      append(shortened, "kept");
      copyA();
      append(shortened, "lost");
      append(later.open(1, "other", new RecordingReplay(), Runnable::run).get(), "lost");
      write(1);
      ledger.close();
      stop("a", "b");
    }
    rollBackA();
    start("a", "spare");
    await().until(() -> problem("a").contains("accept-loss"));

    try (var journals = BookKeeperJournals.connect(cluster.settings(), store)) {
      assertThat(journals.bookies().countReplicas().getByRangeMap()).isEqualTo(Map.of(0, 0, 1, 0));
    }
    assertThat(acceptLoss("a")).isNotEmpty();

    await().until(() -> problem("a").isEmpty());
    List<List<String>> states = new ArrayList<>();
    try (var journals = BookKeeperJournals.connect(cluster.settings(), store)) {
      for (int range : List.of(0, 1, 0, 1)) {
        RecordingReplay replay = new RecordingReplay();
        append(journals.open(range, "shard", replay, Runnable::run).get(), "new");
        states.add(replay.state);
      }
    }
    assertThat(states)
        .containsExactly(List.of("kept"), List.of(), List.of("kept", "new"), List.of("new"));
  }

  private static void append(RangeJournal journal, String entry) throws Exception {
    journal.append(new StoredBytes(entry.getBytes(ISO_8859_1))).get();
  }

  private void awaitRepair() {
    MeterRegistry metrics = new SimpleMeterRegistry();
    requireNonNull(running.get("a")).register(metrics);
    await().until(() -> metrics.get("tallyring.bookie.disk.faults").functionCounter().count() > 0);
    await().until(() -> !findings("a").names().contains(ReplicaFindings.DAMAGE));
    await().until(() -> metrics.get("tallyring.bookie.replica.problem").gauge().value() == 0);
  }

  private void assertCompleteWithoutB() throws Exception {
    stop("b");
    assertThat(recover()).isEqualTo(written);
  }

  private ReplicaFindings findings(String id) {
    return new ReplicaFindings(
        ((ZKMetadataDriverBase) writer.getMetadataClientDriver()).getZk(), "", BookieId.parse(id));
  }

  private String problem(String id) {
    return requireNonNull(running.get(id))
        .status()
        .problem()
        .filter(text -> text.contains("bookie " + id))
        .orElse("");
  }

  private String acceptLoss(String id) {
    try (var journals = BookKeeperJournals.connect(cluster.settings(), new InMemoryRangeStore())) {
      return journals.bookies().acceptLoss(id).join();
    }
  }

  private void start(String... ids) {
    Stream.of(ids).forEach(id -> running.put(id, cluster.startBookie(id)));
  }

  private void stop(String... ids) {
    Stream.of(ids).forEach(id -> requireNonNull(running.remove(id)).close());
  }

  private void write(int entries) throws Exception {
    for (int i = 0; i < entries; i++) {
      String entry = "entry " + written.size();
      ledger.addEntry(entry.getBytes(ISO_8859_1));
      written.add(entry);
    }
  }

  private void copyA() throws IOException {
    FileUtils.copyDirectory(directory.resolve("a").toFile(), directory.resolve("copy").toFile());
  }

  private void rollBackA() throws IOException {
    replace("a", "copy");
  }

  /** Simulates a copy that is too recent for its generation to differ. */
  private void stopAndRollBackAWithinItsGeneration() throws IOException {
    Path generation = directory.resolve("a").resolve(GenerationFile.NAME);
    await().until(() -> Files.exists(generation));
    stop("a", "b");
    FileUtils.copyFileToDirectory(generation.toFile(), directory.resolve("copy").toFile());
    rollBackA();
  }

  private void replace(String id, String copy) throws IOException {
    FileUtils.deleteDirectory(directory.resolve(id).toFile());
    Files.move(directory.resolve(copy), directory.resolve(id));
  }

  /** Edits the entry logs and the journal. */
  private void editLogs(String id, UnaryOperator<String> edit) throws IOException {
    for (File file :
        FileUtils.listFiles(directory.resolve(id).toFile(), new String[] {"log", "txn"}, true)) {
      Files.writeString(
          file.toPath(), edit.apply(Files.readString(file.toPath(), ISO_8859_1)), ISO_8859_1);
    }
  }

  private List<String> awaitRecovery() {
    return await()
        .pollInterval(Duration.ofMillis(250))
        .ignoreExceptionsInstanceOf(BKException.class)
        .until(this::recover, entries -> true);
  }

  private List<String> recover() throws Exception {
    try (BookKeeper client = BookKeeperClient.connect(cluster.settings());
        LedgerHandle opened = client.openLedger(ledger.getId(), DigestType.CRC32C, PASSWORD)) {
      long last = opened.getLastAddConfirmed();
      return last < 0
          ? List.of()
          : Collections.list(opened.readEntries(0, last)).stream()
              .map(entry -> new String(entry.getEntry(), ISO_8859_1))
              .toList();
    }
  }
}
