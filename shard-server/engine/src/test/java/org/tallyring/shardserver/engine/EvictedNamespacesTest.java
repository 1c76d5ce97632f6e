package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.apply.HistoryDiscards;
import org.tallyring.shardserver.engine.apply.StoredPart;
import org.tallyring.shardserver.engine.layer.DeferredReads;
import org.tallyring.shardserver.engine.query.PublishedRankings;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.engine.snapshot.StateDifferences;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.testkit.Seed;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Compares a range whose tenants move to history files with one that keeps all on the heap. */
final class EvictedNamespacesTest {

  private static final long HOUR = 3_600_000;
  private static final int TENANTS = 18;
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);
  private static final Interval FIRST_HOUR = Interval.window(WindowLevel.HOUR, Batches.NOON);

  private final Random random = new Random(Seed.get());
  private final FlushingEngine range = new FlushingEngine(Seed.get());
  private final List<JournalEntry> journal = new ArrayList<>();
  private int format = StorageFormat.LATEST;
  private long now = Batches.NOON;

  private void apply(JournalEntry entry) {
    JournalEntry stamped = entry.toBuilder().setStorageFormat(format).build();
    journal.add(stamped);
    range.apply(stamped);
  }

  /** Fails if the writer reads a file. */
  private void write(Batches rows) {
    AcceptedBatch batch = rows.accepted();
    Prefetch prefetch = range.prefetch(batch);
    range.files.setUnavailable(true);
    range.engine.evictAll();
    apply(Batches.entry(batch));
    prefetch.release();
    range.files.setUnavailable(false);
  }

  private Batches tenant(int uid) {
    return Batches.batch().namespace(uid, "t" + uid).acceptedAt(now);
  }

  private static NamespaceDefinition.Builder definition(int uid) {
    NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder()
            .setUid(uid)
            .setName("t" + uid)
            .setRevision(1)
            .setLatenessMillis(uid % 3 * HOUR)
            .setEventIdHorizonMillis(24 * HOUR);
    definition.getLimitsBuilder().setMaxMemory(1 << 30);
    definition.addMetricsBuilder().setName("m").addLabels("country");
    definition.addMetricsBuilder().setName("users").addLabels("country").getDistinctBuilder();
    definition.addMetricsBuilder().setName("top").getHeavyHittersBuilder();
    return definition;
  }

  private void define() {
    for (int uid = 1; uid <= TENANTS; uid++) {
      apply(Batches.definition(definition(uid)));
    }
  }

  /** Counts 1 per hour for a key that names its tenant, and evicts all tenants to files. */
  private void age(int hours) {
    now += hours * HOUR;
    for (int uid = 1; uid <= TENANTS; uid++) {
      Batches batch = tenant(uid);
      for (long time = now - hours * HOUR; time < now; time += HOUR) {
        batch.row("m", key(uid), 1, time).labels("country", "DE").row("top", key(uid), 1, time);
      }
      write(batch);
    }
    store();
  }

  private void store() {
    range.flush();
    range.engine.evictAll();
    range.flush();
  }

  @Test
  void publishesUnchangedTenantsWithoutLoadingThemAgain() {
    define();
    age(2);
    long time = now - HOUR;
    PublishedRankings first = range.deferred(engine -> engine.reads().publish(time, 10));
    range.engine.evictAll();

    range.files.setUnavailable(true);
    assertThat(range.engine.reads().publish(time, 10)).isSameAs(first);
    range.files.setUnavailable(false);

    write(tenant(3).row("m", "new", 5, time));
    store();
    assertPublishesAsWithoutEviction(time);
    assertPublishesAsWithoutEviction(time - HOUR);
    assertPublishesAsWithoutEviction(time + HOUR);
    assertPublishesAsWithoutEviction(time);
  }

  private void assertPublishesAsWithoutEviction(long time) {
    RangeEngine onHeap = new RangeEngine(FlushingEngine.RANGE);
    journal.forEach(onHeap::apply);
    Function<RangeEngine, List<?>> published =
        engine ->
            engine.reads().publish(time, 10).rankings().stream()
                .map(each -> List.of(each.window(), each.ranking(), each.total()))
                .toList();
    range.engine.evictAll();
    assertThat(range.deferred(published)).isEqualTo(published.apply(onHeap));
  }

  @Test
  void aPublicationFetchesOnlyTheRecordsThatFitInTheHeap() {
    for (int uid = 1; uid <= TENANTS; uid++) {
      Batches batch = tenant(uid);
      for (int i = 0; i < 200; i++) {
        batch.row(i + "x".repeat(2_000), 1);
      }
      apply(batch.entry());
    }
    store();
    range.engine.evict(0, 0, now);
    DeferredReads reads = new DeferredReads();
    Supplier<PublishedRankings> publish =
        () -> range.engine.reads().publish(now, 10, RankingFloors.NO_FLOORS, 1 << 20);

    assertThatThrownBy(() -> range.engine.history().attempt(reads, publish));
    assertThat(reads.blobBytes() / 400_000).as("records of 400 KB").isEqualTo(3);

    reads.runMissing();
    assertThat(range.engine.history().attempt(reads, publish).rankings()).hasSize(4 * TENANTS);
  }

  private static String key(int uid) {
    return "customer-of-" + uid + ";";
  }

  private long count(int uid, Interval interval) {
    return range.deferred(
        engine -> engine.reads().count(uid, "m", interval, Batches.bytes(key(uid))));
  }

  private void assertEqualsReplay() {
    RangeEngine replay = new RangeEngine(FlushingEngine.RANGE, range.files, StorageFormat.INITIAL);
    replay.evict(1L << 40, 1L << 40, 0);
    journal.forEach(replay::apply);
    assertThat(range.engine.reads().eventCount()).isEqualTo(replay.reads().eventCount());
    assertThat(
            replay
                .snapshots()
                .differencesOf(range.engine.history().view(4_096).cut().write(), 4_096, 5))
        .isEqualTo(StateDifferences.NONE);
  }

  @Test
  void randomWritesAcrossTheFormatSwitchReadNoFileOnTheWriter() {
    format = 5;
    define();
    for (int i = 0; i < 500; i++) {
      format = i < 100 ? 5 : StorageFormat.LATEST;
      now += random.nextLong(HOUR);
      int uid = 1 + random.nextInt(random.nextBoolean() ? 4 : TENANTS);
      // Two tenants get layers and runs. A late event reads the layers of sketches, so none may get
      // any.
      boolean large = uid <= 2 && random.nextInt(6) == 0;
      long maxAge = random.nextInt(5) == 0 ? 100 * HOUR : HOUR;
      Batches batch = tenant(uid);
      for (int row = large ? 2_000 : 8; row > 0; row--) {
        String metric =
            uid <= 2 || format < 6 ? "m" : List.of("m", "users", "top").get(random.nextInt(3));
        batch
            .row(
                metric,
                "k" + random.nextInt(large ? 900 : 5),
                "u" + row,
                1,
                now - random.nextLong(maxAge))
            .eventId(i + "-" + row);
        if (!metric.equals("top")) {
          batch.labels("country", "c" + random.nextInt(3));
        }
      }
      write(batch);
      if (random.nextInt(25) == 0) {
        apply(deletion(uid, "k4"));
      }
      if (random.nextInt(60) == 0) {
        range.purge();
      } else {
        range.step();
      }
      write(batch);
      assertThat(range.engine.duplicateRows(0)).hasSize(large ? 2_000 : 8);
    }
    range.purge();
    store();

    assertThat(range.engine.stats().size(1).bytes()).isLessThan(4_000);
    assertEqualsReplay();
  }

  @Test
  void aBackupRestoresAndChangesOnlyWithItsTenant() {
    define();
    age(200);
    Batches batch = tenant(1);
    IntStream.range(0, 1_000).forEach(i -> batch.row("m", "k", 1, now).eventId("id" + i));
    apply(batch.entry());
    range.flush();
    apply(tenant(1).row("m", "k", 1, now).entry());
    Supplier<String> backup =
        () ->
            text(
                Objects.requireNonNull(range.engine.snapshots().captureWithReferences(1, 4_096))
                    .write());
    String loaded = backup.get();

    store();
    range.restart();

    assertThat(backup.get()).isEqualTo(loaded);
    assertThat(BackupChecks.assertRestores(range, FlushingEngine.RANGE, 1))
        .as("the restored event ids await a flush")
        .isGreaterThan(32_000);
  }

  @Test
  void aTenantWithLayersOfFormat5RequestsOneCheckpoint() {
    format = 5;
    apply(Batches.definition(definition(1)));
    apply(tenant(1).row("m", key(1), 1, now - 5 * HOUR).row("m", key(1), 1, now).entry());
    range.flush();
    format = StorageFormat.LATEST;
    define();
    range.engine.evictAll();
    assertThat(range.engine.history().awaitsRewrite()).isTrue();

    store();

    assertThat(range.engine.history().awaitsRewrite()).isFalse();
    assertThat(count(1, ALL)).isEqualTo(2);
  }

  private JournalEntry deletion(int uid, String key) {
    JournalEntry.Builder entry = Rows.deleted(now, key, false).toBuilder();
    entry.getKeysDeletedBuilder().setNamespaceUid(uid);
    return entry.build();
  }

  @Test
  void heapAndRecordDoNotGrowWithAge() {
    define();
    age(5 * 24);
    long young = range.engine.stats().size(1).bytes();
    age(30 * 24);
    age(24);

    assertThat(range.engine.stats().size(1).bytes()).isLessThan(young + 50).isLessThan(2_000);
    assertThat(part(StoredPart.Kind.RECORD).length()).isLessThan(2_000);
    assertThat(count(1, ALL)).isEqualTo(36 * 24);
    assertThat(count(1, FIRST_HOUR)).isEqualTo(1);
  }

  @Test
  void readingOldBucketsChangesNoQuota() {
    define();
    age(200);
    write(tenant(1).row("m", key(1), 1, now));
    long quota = range.engine.stats().size(1).quotaBytes();

    range
        .engine
        .reads()
        .series(1, "m", new Interval(WindowLevel.HOUR, Batches.NOON, now), Batches.bytes(key(1)));
    assertThat(range.engine.stats().size(1).quotaBytes()).isEqualTo(quota);
    range.restart();
    assertThat(range.engine.stats().size(1).quotaBytes()).isEqualTo(quota);
  }

  @Test
  void writesAndExpiryLoadOnlySomeLargerTenantsAtOnce() {
    define();
    for (int uid = 1; uid <= TENANTS; uid++) {
      Batches batch = tenant(uid).row("m", "k", 1, now).eventId("id");
      IntStream.range(0, 300).forEach(i -> batch.row("m", "k".repeat(1_000) + i, 1, now));
      apply(batch.entry());
    }
    store();
    store();
    range.engine.evict(0, 0, 0);

    assertThat(
            Objects.requireNonNull(range.engine.clockEntry(now + 48 * HOUR, 0))
                .getBatches()
                .getBatchesCount())
        .isEqualTo(2);
    List<Boolean> waits =
        IntStream.rangeClosed(1, TENANTS)
            .mapToObj(
                uid -> range.prefetch(tenant(uid).row("m", "k", 1, now).accepted()).shouldWait())
            .toList();
    assertThat(waits).startsWith(false).endsWith(true);
  }

  @Test
  void aRestartAndFinalWindowsReadNoFile() {
    define();
    age(30);
    range.files.setUnavailable(true);
    range.restart();
    long events = range.engine.reads().eventCount();
    now += 40 * 24 * HOUR;
    apply(tenant(99).row("k", 1).entry());
    range.files.setUnavailable(false);

    assertThat(range.engine.reads().eventCount()).isGreaterThan(events + 4 * TENANTS);
    assertEqualsReplay();
  }

  @Test
  void theEventIdsOfSmallTenantsAreFlushedToOneFile() {
    define();
    List<Batches> batches = new ArrayList<>();
    for (int uid = 1; uid <= TENANTS; uid++) {
      Batches batch = tenant(uid);
      IntStream.range(0, 1_000).forEach(i -> batch.row("m", "k", 1, now).eventId("id" + i));
      batches.add(batch);
      apply(batch.entry());
    }
    assertThat(range.engine.history().headBytes()).isGreaterThan(TENANTS * 32_000);
    range.flush();

    assertThat(range.files.files()).hasSize(1);
    assertThat(range.engine.stats().size(1).bytes()).isLessThan(16_000);
    store();
    write(batches.get(0));
    assertThat(range.engine.duplicateRows(0)).hasSize(1_000);
  }

  @Test
  void anErasureRemovesATenantAndAKeyFromSharedFiles() {
    define();
    age(200);
    assertThat(storedText()).contains(key(1), key(2));

    apply(Batches.deletion(1));
    apply(deletion(2, key(2)));
    range.purge();

    assertThat(storedText()).contains(key(3)).doesNotContain(key(1), key(2));
    assertThat(count(3, FIRST_HOUR)).isEqualTo(1);
  }

  private String storedText() {
    return text(range.files.files().stream().map(range.files::content).toList());
  }

  private static String text(List<byte[]> chunks) {
    return chunks.stream()
        .map(bytes -> new String(bytes, StandardCharsets.ISO_8859_1))
        .collect(Collectors.joining());
  }

  @Test
  void aBackupOfOneTenantNeedsNoSharedFile() {
    define();
    age(200);
    range.files.setUnavailable(true);
    CapturedSnapshot backup =
        Objects.requireNonNull(range.engine.snapshots().captureWithReferences(1, 4_096));
    CapturedSnapshot portable =
        Objects.requireNonNull(range.engine.snapshots().captureNamespace(1, 4_096));
    range.files.setUnavailable(false);
    List<byte[]> chunks = backup.write();

    assertThat(backup.files()).isEmpty();
    assertThat(text(chunks).replace(key(1), "")).doesNotContain("customer");
    RangeEngine restored = RangeEngine.restore(FlushingEngine.RANGE, chunks);
    assertThat(Objects.requireNonNull(restored.snapshots().captureNamespace(1, 4_096)).write())
        .containsExactlyElementsOf(portable.write());
    assertThat(restored.reads().count(1, "m", FIRST_HOUR, Batches.bytes(key(1)))).isEqualTo(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"RECORD", "ARCHIVE"})
  void anUnreadableBlobIsAnErrorUntilItIsDiscarded(StoredPart.Kind kind) {
    define();
    age(200);
    long file = part(kind).file();
    range.files.damage(file);
    range.purge();
    assertThatThrownBy(() -> count(1, FIRST_HOUR))
        .isInstanceOf(HistoryException.class)
        .hasMessageContaining("history file " + file);

    List<StoredPart> lost =
        range.engine.history().storedParts().get().stream()
            .filter(part -> part.file() == file)
            .toList();
    apply(JournalEntry.newBuilder().setHistoryDiscarded(HistoryDiscards.entryFor(lost)).build());

    assertThat(range.engine.history().files()).doesNotContain(file);
    assertThat(count(1, FIRST_HOUR)).isZero();
    assertThat(range.engine.reads().quality(1, "m", FIRST_HOUR).sinceMillis())
        .isGreaterThan(FIRST_HOUR.endMillis());
    assertThat(count(1, ALL)).isEqualTo(kind == StoredPart.Kind.RECORD ? 0 : 200);
    assertEqualsReplay();
  }

  private StoredPart part(StoredPart.Kind kind) {
    return range.engine.history().storedParts().get().stream()
        .filter(part -> part.kind() == kind && part.namespaceUid() == 1)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aDeletionRequestsTheFlushThatLetsItsTenantBeEvicted() {
    define();
    Batches batch = tenant(1).row("m", key(1), 1, now);
    IntStream.range(0, 5_000).forEach(i -> batch.row("m", "k" + i, 1, now).labels("country", "DE"));
    apply(batch.entry());
    store();

    apply(deletion(1, "k4"));
    assertThat(range.engine.history().awaitsRewrite()).isTrue();
    assertThat(range.engine.history().headBytes())
        .isGreaterThan(range.engine.stats().size(1).bytes() / 2);
    store();

    assertThat(range.engine.stats().size(1).bytes()).isLessThan(4_000);
    assertEqualsReplay();
  }

  @Test
  void aVerifyingReplayEvictsLargerTenants() {
    define();
    for (int uid = 1; uid <= TENANTS; uid++) {
      Batches batch = tenant(uid);
      IntStream.range(0, 1_000).forEach(i -> batch.row("m", "k".repeat(1_000) + i, 1, now));
      apply(batch.entry());
      store();
    }
    range.restart();
    range.engine.limitLoaded(0);

    IntStream.rangeClosed(1, TENANTS).forEach(uid -> count(uid, ALL));

    assertThat(range.engine.stats().size().bytes()).isLessThan(11 << 20);
  }

  @Test
  void pagesGetLabelsAndAnotherResolutionAsBucketsOnTheHeapDo() {
    define();
    NamespaceDefinition.Builder changed = definition(1).setRevision(2);
    changed.addMetricsBuilder().setName("sum");
    changed.addMetricsBuilder().setName("last").getLastBuilder();
    changed.addMetricsBuilder().setName("visitors").getDistinctBuilder();
    apply(Batches.definition(changed));
    Batches batch = tenant(1);
    for (int i = 0; i < 1_000; i++) {
      String key = "k" + random.nextInt(5);
      long time = now - random.nextLong(20 * HOUR);
      batch.row("m", key, 1, time).labels("country", "c" + i % 3).row("sum", key, 2, time);
      batch.row("last", key, i + 1, time).asValue().row("visitors", key, "u" + i, 1, time);
    }
    apply(batch.entry());
    store();

    changed.getMetricsBuilder(0).getFixedWindowBuilder().setBucketMillis(HOUR / 12);
    changed.getMetricsBuilderList().subList(3, 6).forEach(metric -> metric.addLabels("device"));
    apply(Batches.definition(changed.setRevision(3)));
    apply(deletion(1, "k4"));

    RangeEngine alone = new RangeEngine(FlushingEngine.RANGE);
    journal.subList(TENANTS, journal.size()).forEach(alone::apply);
    assertThat(Objects.requireNonNull(range.engine.snapshots().captureNamespace(1, 4_096)).write())
        .containsExactlyElementsOf(
            Objects.requireNonNull(alone.snapshots().captureNamespace(1, 4_096)).write());
  }
}
