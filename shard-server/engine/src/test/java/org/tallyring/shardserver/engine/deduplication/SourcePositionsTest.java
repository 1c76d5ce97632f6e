package org.tallyring.shardserver.engine.deduplication;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceRestored;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.recording.ImportParts;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.engine.snapshot.NamespaceSplit;
import org.tallyring.shardserver.engine.snapshot.NamespaceSplitTest;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Rows from a replayable source count exactly once, however often they are read. */
class SourcePositionsTest {

  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);
  private static final int KEYS = 30;
  private static final NamespaceDefinition NAMESPACE =
      NamespaceDefinition.newBuilder().setUid(Batches.UID).setRevision(3).build();

  private RangeEngine engine = new RangeEngine(0);

  private int[] apply(Batches batch) {
    engine.apply(batch.entry());
    return engine.duplicateRows(0);
  }

  private long count(String key) {
    return engine.reads().count(Batches.UID, Batches.METRIC, ALL, Batches.bytes(key));
  }

  @Test
  void rowsAtCountedPositionsAreReportedAsDuplicates() {
    assertThat(apply(Batches.batch().row("a", 1).readFrom("log", "0", 5))).isEmpty();
    assertThat(
            apply(
                Batches.batch()
                    .row("a", 1)
                    .readFrom("log", "0", 4)
                    .row("b", 1)
                    .readFrom("log", "0", 5)
                    .row("a", 1)
                    .readFrom("log", "0", 6)))
        .containsExactly(0, 1);
    assertThat(count("a")).isEqualTo(2);
    assertThat(count("b")).isZero();
    assertThat(engine.stats().increments()).isEqualTo(2);
    assertThat(
            engine
                .reads()
                .sourcePositions(
                    Batches.UID, GetSourcePositionsRequest.newBuilder().setSource("log").build()))
        .extracting(position -> position.getPart() + "@" + position.getPosition())
        .containsExactly("0@6");
  }

  @Test
  void partsSourcesAndNamespacesHaveTheirOwnPositions() {
    apply(Batches.batch().row("a", 1).readFrom("log", "0", 5));
    assertThat(apply(Batches.batch().row("a", 1).readFrom("log", "1", 5))).isEmpty();
    assertThat(apply(Batches.batch().row("a", 1).readFrom("other", "0", 5))).isEmpty();
    assertThat(apply(Batches.batch().namespace(9, "other").row("a", 1).readFrom("log", "0", 5)))
        .isEmpty();
    assertThat(count("a")).isEqualTo(3);
    assertThat(
            engine
                .reads()
                .sourcePositions(
                    Batches.UID,
                    GetSourcePositionsRequest.newBuilder().setSource("nothing").build()))
        .isEmpty();
  }

  @Test
  void deduplicatesByBothEventIdAndPosition() {
    apply(Batches.batch().row("a", 1).eventId("x").readFrom("log", "0", 1));
    assertThat(apply(Batches.batch().row("a", 1).eventId("x").readFrom("log", "0", 2)))
        .containsExactly(0);
    assertThat(apply(Batches.batch().row("a", 1).eventId("y").readFrom("log", "0", 2)))
        .containsExactly(0);
    assertThat(apply(Batches.batch().row("a", 1).eventId("y"))).isEmpty();
    assertThat(count("a")).isEqualTo(2);
  }

  @Test
  void theOldestImportsExpireAndMakeRoomForOthers() {
    apply(Batches.batch().row("a", 1).readFrom("log", "0", 5));
    int imports = 12_000;
    for (int first = 0; first < imports; first += 100) {
      Batches batch = Batches.batch();
      for (int i = first; i < first + 100; i++) {
        batch.row("a", 1).readFrom("files", ImportParts.PREFIX + (100_000 + i), 0);
      }
      engine.apply(inFormat3(batch.entry()));
    }

    List<String> parts =
        engine
            .reads()
            .sourcePositions(
                Batches.UID, GetSourcePositionsRequest.newBuilder().setAllSources(true).build())
            .stream()
            .map(SourcePosition::getPart)
            .toList();
    assertThat(parts)
        .hasSizeLessThan(SourcePositions.MAX_PARTS)
        .contains("0", ImportParts.PREFIX + (100_000 + imports - ImportParts.RETAINED));
    assertThat(count("a")).isEqualTo(1 + imports);
  }

  @Test
  void importsCountTowardsTheLimitOfPartsInAFormatThatDoesNotExpireThem() {
    engine = new RangeEngine(0, HistoryFiles.NONE, StorageFormat.OLDEST_WRITTEN);
    for (int part = 0; part < SourcePositions.MAX_PARTS; part++) {
      apply(Batches.batch().row("a", 1).readFrom("files", ImportParts.PREFIX + part, 0));
    }

    assertThat(violation("files", ImportParts.PREFIX + "more")).contains("at most 10000");
  }

  @Test
  void theLockOfImportsHasOneHolderUntilItIsReleasedOrExpires() {
    ImportLocks locks = new ImportLocks();
    var first = GetSourcePositionsRequest.newBuilder().setNamespace("a").setLockHolder(1).build();
    var second = first.toBuilder().setLockHolder(2).build();
    long step = Duration.ofSeconds(9).toNanos();

    assertThat(locks.update(first, 0)).isTrue();
    assertThat(locks.update(second.toBuilder().setNamespace("b").build(), 0)).isTrue();
    assertThat(locks.update(first, step)).isTrue();
    assertThat(locks.update(second, 2 * step)).isFalse();
    assertThat(locks.update(second, 3 * step)).isTrue();
    assertThat(locks.update(first.toBuilder().setUnlock(true).build(), 3 * step)).isFalse();
    assertThat(locks.update(second.toBuilder().setUnlock(true).build(), 3 * step)).isTrue();
    assertThat(locks.update(first, 3 * step)).isTrue();
  }

  private static JournalEntry inFormat3(JournalEntry entry) {
    return entry.toBuilder().setStorageFormat(StorageFormat.LATEST).build();
  }

  private static JournalEntry defining(String... metrics) {
    NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder()
            .setUid(Batches.UID)
            .setName(Batches.NAMESPACE)
            .setRevision(metrics.length);
    Stream.of(metrics).forEach(metric -> definition.addMetricsBuilder().setName(metric));
    return Batches.definition(definition);
  }

  private boolean counts(String metric, long position) {
    return apply(Batches.batch().row(metric, "a", 1, Batches.NOON).readFrom("log", "0", position))
            .length
        == 0;
  }

  @Test
  void eachMetricHasItsOwnPosition() {
    engine.apply(inFormat3(defining("orders", "units")));

    assertThat(counts("orders", 5)).isTrue();
    assertThat(counts("units", 3)).isTrue();
    engine = RangeEngine.restore(0, engine.snapshots().write(4096));
    assertThat(counts("units", 3)).isFalse();
    assertThat(counts("units", 4)).isTrue();
    assertThat(counts("orders", 4)).isFalse();
  }

  @Test
  void aPositionOfFormat2CoversTheMetricsThatExistedAtTheUpgrade() {
    engine = new RangeEngine(0, HistoryFiles.NONE, StorageFormat.INITIAL);
    engine.apply(defining("orders", "units"));
    assertThat(counts("orders", 5)).isTrue();
    engine = RangeEngine.restore(0, engine.snapshots().write(4096));

    engine.apply(inFormat3(defining("orders", "units", "revenue")));
    engine = RangeEngine.restore(0, engine.snapshots().write(4096));

    assertThat(
            engine
                .reads()
                .sourcePositions(
                    Batches.UID, GetSourcePositionsRequest.newBuilder().setSource("log").build())
                .get(0)
                .getByMetricList())
        .extracting(each -> each.getMetric() + "@" + each.getSharedPosition())
        .containsExactly("orders@5", "units@5");
    assertThat(counts("orders", 5)).isFalse();
    assertThat(counts("units", 5)).isFalse();
    assertThat(counts("revenue", 5)).isTrue();
    assertThat(counts("units", 6)).isTrue();
  }

  @Test
  void rejectsPartsBeyondTheLimit() {
    for (int part = 0; part < SourcePositions.MAX_PARTS; part++) {
      apply(Batches.batch().row("a", 1).readFrom("log", "part-" + part, 0));
    }
    assertThat(violation("log", "part-7")).isNull();
    assertThat(violation("log", "one-more"))
        .isEqualTo("source_parts: 10001 in the namespace (expected: at most 10000)");
  }

  @Test
  void rejectsPositionsReadFromAnotherNamespaceUid() {
    AcceptedBatch read = Batches.batch().row("a", 1).readFrom("log", "0", 9).accepted();
    for (long uid : new long[] {0, Batches.UID, Batches.UID + 1}) {
      BatchViolation violation =
          engine
              .dryRun()
              .sourcesViolation(
                  NAMESPACE,
                  Batches.columns(
                      Batches.changed(
                          read, batch -> batch.getSourcePartsBuilder(0).setNamespaceUid(uid))));
      assertThat(violation == null ? null : violation.reason())
          .isEqualTo(uid > Batches.UID ? ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT : null);
    }
  }

  @Test
  void rejectsABatchThatReliesOnALostPosition() {
    assertThat(accepts(NAMESPACE, Batches.METRIC, 0)).isFalse();
    apply(Batches.batch().row("a", 1).readFrom("log", "0", 5));

    assertThat(accepts(NAMESPACE, Batches.METRIC, 5)).isTrue();
    assertThat(accepts(NAMESPACE, Batches.METRIC, 6)).isFalse();
  }

  @Test
  void aMetricThatIsRecreatedUnderItsReaderStartsOver() {
    NamespaceDefinition.Builder recreated = NAMESPACE.toBuilder().putDeletedMetrics("views", 1);

    assertThat(accepts(recreated.build(), "views", 5)).isFalse();
    assertThat(accepts(recreated.setRevision(5).build(), "views", 5)).isTrue();
    assertThat(accepts(recreated.build(), "other", 5)).isFalse();
  }

  private boolean accepts(NamespaceDefinition namespace, String metric, long counted) {
    AcceptedBatch next =
        Batches.changed(
            Batches.batch().row("a", 1).readFrom("log", "0", 9).accepted(),
            batch ->
                batch
                    .getSourcePartsBuilder(0)
                    .setNamespaceRevision(3)
                    .putCountedPositions(metric, counted));
    return engine.dryRun().sourcesViolation(namespace, Batches.columns(next)) == null;
  }

  private @Nullable String violation(String source, String part) {
    BatchViolation violation =
        engine
            .dryRun()
            .sourcesViolation(
                NAMESPACE,
                Batches.columns(Batches.batch().row("a", 1).readFrom(source, part, 9).accepted()));
    return violation == null ? null : violation.message();
  }

  /** The ranges of a cluster, with a log reader. */
  private static final class Cluster {
    final String namespace;
    final long uid;
    final RangeTable table;
    final KeyHash hash;
    final List<RangeEngine> ranges = new ArrayList<>();

    Cluster(String namespace, long uid, int rangeCount) {
      this.namespace = namespace;
      this.uid = uid;
      table = new RangeTable(rangeCount);
      hash = new KeyHash(namespace);
      for (int range = 0; range < rangeCount; range++) {
        ranges.add(new RangeEngine(range));
      }
    }

    int rangeOf(String key) {
      return table.rangeOf(hash.hash(Batches.bytes(key)));
    }

    /** Imports the positions {@code [from, to)} of a log, one batch per row. */
    void read(List<String> log, int from, int to) {
      for (int position = from; position < to; position++) {
        String key = log.get(position);
        ranges
            .get(rangeOf(key))
            .apply(
                Batches.batch()
                    .namespace(uid, namespace)
                    .row(key, 1)
                    .readFrom("log", "0", position)
                    .entry());
      }
    }

    void restartFromSnapshots() {
      ranges.replaceAll(
          range -> RangeEngine.restore(ranges.indexOf(range), range.snapshots().write(4096)));
    }

    long count(String key) {
      return ranges.get(rangeOf(key)).reads().count(uid, Batches.METRIC, ALL, Batches.bytes(key));
    }

    Cluster restoredAs(String name, long newUid, int rangeCount) {
      Cluster target = new Cluster(name, newUid, rangeCount);
      List<List<SnapshotPiece>> pieces = new ArrayList<>();
      target.ranges.forEach(range -> pieces.add(new ArrayList<>()));
      NamespaceSplit split =
          new NamespaceSplit(name, target.table, (range, piece) -> pieces.get(range).add(piece));
      for (int part = 0; part < ranges.size(); part++) {
        CapturedSnapshot cut = ranges.get(part).snapshots().captureNamespace(uid, 4096);
        if (cut != null) {
          split.begin(part, ranges.size());
          cut.write().forEach(split::add);
        }
      }
      NamespaceDefinition.Builder definition =
          NamespaceDefinition.newBuilder().setUid(newUid).setName(name).setRevision(1);
      definition.addMetricsBuilder().setName(Batches.METRIC);
      for (int range = 0; range < rangeCount; range++) {
        RangeEngine engine = target.ranges.get(range);
        engine.apply(
            JournalEntry.newBuilder()
                .setNamespaceRestored(
                    NamespaceRestored.newBuilder()
                        .setNamespaceUid(newUid)
                        .setSequence(1)
                        .setPieces(NamespaceSplitTest.delimited(pieces.get(range)))
                        .setDefinition(definition))
                .build());
        engine.apply(Batches.definition(definition));
      }
      return target;
    }
  }

  @Property(tries = 100)
  void aLogCountsOnceAcrossRereadsRestartsAndRestores(@ForAll long seed) {
    Random random = new Random(seed);
    List<String> log = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      log.add("key-" + random.nextInt(KEYS));
    }
    Cluster cluster = new Cluster("shop", 7, 1 << random.nextInt(4));
    int read = 0;
    for (int step = 0; step < 12; step++) {
      int to = read + random.nextInt(log.size() - read + 1);
      cluster.read(log, random.nextInt(read + 1), to);
      read = to;
      switch (random.nextInt(4)) {
        case 0 -> cluster.restartFromSnapshots();
        case 1 ->
            cluster =
                cluster.restoredAs(
                    random.nextBoolean() ? "shop" : "shop-" + step,
                    8 + step,
                    1 << random.nextInt(4));
        default -> {}
      }
    }
    cluster.read(log, 0, log.size());
    for (int i = 0; i < KEYS; i++) {
      String key = "key-" + i;
      assertThat(cluster.count(key))
          .as(key)
          .isEqualTo(log.stream().filter(each -> Objects.equals(each, key)).count());
    }
  }
}
