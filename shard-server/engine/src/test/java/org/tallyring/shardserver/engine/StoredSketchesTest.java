package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.UID;

import com.google.common.collect.ImmutableList;
import com.google.common.primitives.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.apply.HistoryDiscards;
import org.tallyring.shardserver.engine.apply.StoredPart;
import org.tallyring.shardserver.engine.snapshot.RangeCheckpoint;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Buckets of the approximate strategies in history files. */
final class StoredSketchesTest {

  private static final long HOUR = 3_600_000;
  private static final ImmutableList<String> METRICS =
      ImmutableList.of("users", "morris", "hitters");
  private static final Interval EARLIER = Interval.window(WindowLevel.HOUR, NOON - 5 * HOUR);

  private final NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder();

  private ModelCluster cluster(int format, long seed) {
    definition.clear();
    definition.addMetricsBuilder().setName("users").getDistinctBuilder().setLog2Registers(8);
    definition.addMetricsBuilder().setName("morris").getMorrisBuilder().setBase(1.1);
    definition.addMetricsBuilder().setName("hitters").getHeavyHittersBuilder().setMaxMapSize(16);
    ModelCluster cluster = new ModelCluster(1, format, seed);
    cluster.apply(0, redefined(), NOON);
    return cluster;
  }

  private JournalEntry redefined() {
    return Rows.defined(definition.setRevision(definition.getRevision() + 1));
  }

  @Property(tries = 5)
  void noEstimateDependsOnTheFlushSchedule(@ForAll long seed) {
    Random random = new Random(seed);
    List<ModelCluster> all =
        Stream.generate(() -> cluster(StorageFormat.LATEST, seed)).limit(3).toList();
    for (int step = 0; step < 40; step++) {
      long now = NOON + step * HOUR;
      JournalEntry entry = randomEntry(random, now);
      all.forEach(cluster -> cluster.apply(0, entry, now));
      all.get(1).owner(0).flush();
      all.get(2).owner(0).step();
      long start = now - random.nextInt(30) * HOUR;
      Interval time =
          new Interval(WindowLevel.HOUR, start, start + (random.nextBoolean() ? 1 : 26) * HOUR);
      String key = key(random);
      assertThat(results(all.get(0), time, key))
          .isEqualTo(results(all.get(1), time, key))
          .isEqualTo(results(all.get(2), time, key));
    }
    assertThat(all.get(1).owner(0).engine.history().storedParts().get())
        .extracting(StoredPart::metric)
        .containsAll(METRICS);
    all.forEach(ModelCluster::assertOwnersEqualReplicas);
    FlushingEngine stepping = all.get(2).owner(0);
    stepping.engine =
        RangeEngine.restore(0, stepping.engine.history().view(4096).cut().write(), stepping.files);
    all.get(2).assertOwnersEqualReplicas();
  }

  private static String key(Random random) {
    return "k" + (int) Math.pow(40, random.nextDouble());
  }

  private JournalEntry randomEntry(Random random, long now) {
    switch (random.nextInt(16)) {
      case 0 -> {
        return Rows.deleted(now, key(random), random.nextBoolean());
      }
      case 1 -> {
        return Rows.deletedFrom(METRICS.get(random.nextInt(3)), now, key(random), false);
      }
      case 2 -> definition.getMetricsBuilder(0).clearLabels().addLabels("country");
      case 3 -> definition.getMetricsBuilder(1).getMorrisBuilder().setBase(1.1 + random.nextInt(2));
      case 4 ->
          definition
              .getMetricsBuilder(2)
              .getHeavyHittersBuilder()
              .setMaxMapSize(8 << random.nextInt(3));
      default -> {
        Batches batch = Batches.batch().acceptedAt(now);
        for (int row = 0; row < 600; row++) {
          batch
              .row(
                  METRICS.get(row % 3),
                  key(random),
                  "u" + random.nextInt(500),
                  random.nextInt(20) == 0 ? -3 : 1,
                  now - random.nextInt(1 + random.nextInt(30)) * HOUR)
              .labels("country", "c" + random.nextInt(2));
        }
        return batch.entry();
      }
    }
    return redefined();
  }

  private static List<Object> results(ModelCluster cluster, Interval time, String key) {
    FlushingEngine owner = cluster.owner(0);
    Scans scans = Scans.of(owner.engine);
    List<Object> results = new ArrayList<>();
    for (String metric : METRICS) {
      results.add(
          owner.deferred(engine -> engine.reads().count(UID, metric, time, Batches.bytes(key))));
      results.add(scans.best(UID, metric, time, 100));
      results.add(scans.total(UID, metric, time));
    }
    results.add(scans.breakdown(UID, "users", time, "country", Map.of(), new byte[0]));
    results.add(scans.breakdown(UID, "users", time, "country", Map.of(), Batches.bytes(key)));
    return results;
  }

  /** Gives keys two users each in a closed hour. */
  private static void visit(ModelCluster cluster, String metric, List<String> keys) {
    Batches batch = Batches.batch().row(metric, "now", "ann", 1, NOON);
    for (String key : keys) {
      batch.row(metric, key, "ann" + key, 1, EARLIER.startMillis());
      batch.row(metric, key, "bob" + key, 1, EARLIER.startMillis());
    }
    cluster.record(0, batch.accepted());
  }

  @Test
  void sketchesOfFormat4MoveToDiskWithFormat5AndTakeFewBytes() {
    ModelCluster cluster = cluster(4, 1);
    FlushingEngine owner = cluster.owner(0);
    List<String> keys = IntStream.range(0, 3_000).mapToObj(i -> "k" + i).toList();
    visit(cluster, "users", keys);
    owner.flush();
    assertThat(owner.files.files()).isEmpty();

    owner.engine = RangeEngine.restore(0, owner.engine.snapshots().write(4096), owner.files);
    owner.apply(FlushingEngine.withHistory(redefined()));
    // A minute and an hour are closed.
    assertThat(owner.engine.history().headBytes() / (2L * keys.size())).isEqualTo(16);
    owner.flush();

    assertThat(owner.engine.history().headBytes()).isZero();
    assertThat(owner.engine.history().storedParts().get())
        .extracting(part -> part.length() / keys.size())
        .containsExactly(8, 8);
    assertThat(keys)
        .allMatch(
            key -> owner.engine.reads().count(UID, "users", EARLIER, Batches.bytes(key)) == 2);
  }

  @Test
  void aFlushDuringARestoreDoesNotConvertMorrisCounters() {
    ModelCluster cluster = new ModelCluster(2, StorageFormat.LATEST, 1);
    definition.addMetricsBuilder().setName("m");
    cluster.applyEverywhere(redefined(), NOON);
    // The first range is left with empty exact buckets, and the second gets Morris counters.
    cluster.record(0, Batches.batch().row("m", "gone", 1, EARLIER.startMillis()).accepted());
    cluster.apply(0, Rows.deleted(NOON, "gone", false), NOON);
    definition.getMetricsBuilder(0).getMorrisBuilder();
    cluster.applyEverywhere(redefined(), NOON);
    cluster.record(
        1,
        Batches.batch()
            .row("m", "kept", 3, EARLIER.startMillis())
            .row("m", "kept", 1, NOON)
            .accepted());

    cluster
        .restored(1, definition, NOON, 1, owner -> owner.engine.history().freeze())
        .assertOwnersEqualReplicas();
  }

  @Test
  void aDiscardedBucketStaysInexactInEveryRangeOfARestore() {
    ModelCluster cluster = cluster(StorageFormat.LATEST, 1);
    METRICS.forEach(metric -> visit(cluster, metric, List.of("lost")));
    cluster.owner(0).flush();
    List<StoredPart> lost = cluster.owner(0).engine.history().storedParts().get();
    cluster.apply(
        0,
        JournalEntry.newBuilder().setHistoryDiscarded(HistoryDiscards.entryFor(lost)).build(),
        NOON);

    ModelCluster restored = cluster.restored(4, definition, NOON);

    for (int range = 0; range < restored.ranges(); range++) {
      for (String metric : METRICS) {
        assertThat(restored.owner(range).engine.reads().quality(UID, metric, EARLIER).maxError())
            .as("%s in range %d", metric, range)
            .isPositive();
      }
    }
  }

  /** The memory budget reserves the size of a range for its snapshot. */
  @Test
  void aSnapshotOfSmallSketchesIsNoLargerThanTheirHeap() {
    ModelCluster cluster = cluster(StorageFormat.LATEST, 1);
    visit(cluster, "users", IntStream.range(0, 3_000).mapToObj(i -> "k" + i).toList());
    RangeEngine engine = cluster.owner(0).engine;

    assertThat(
            engine.history().view(4096).cut().write().stream()
                .mapToLong(chunk -> chunk.length)
                .sum())
        .isLessThan(engine.stats().size().bytes());
  }

  @Test
  void theCountsOfManyKeysTakeFewReads() {
    ModelCluster cluster = cluster(StorageFormat.LATEST, 1);
    FlushingEngine owner = cluster.owner(0);
    List<String> keys = IntStream.range(0, 1_000).mapToObj(i -> "k" + i).toList();
    visit(cluster, "users", keys);
    owner.flush();
    int[] reads = {0};
    owner.engine =
        RangeEngine.restore(
            0,
            owner.engine.history().view(4096).cut().write(),
            (file, offset, length) -> {
              reads[0]++;
              return owner.files.read(file, offset, length);
            });

    for (Interval time :
        List.of(EARLIER, new Interval(WindowLevel.HOUR, EARLIER.startMillis(), NOON + HOUR))) {
      List<Long> counts =
          owner.deferred(engine ->
              keys.stream()
                  .map(key -> engine.reads().count(UID, "users", time, Batches.bytes(key)))
                  .toList());
      assertThat(counts).containsOnly(2L);
    }
    assertThat(reads[0]).isLessThan(200);
  }

  @Test
  void largeSketchesAreContinuedInEveryBlockOfALayer() {
    ModelCluster cluster = cluster(StorageFormat.LATEST, 1);
    visit(cluster, "users", List.of());
    for (int round = 0; round < 10; round++) {
      Batches batch = Batches.batch();
      for (int row = 0; row < 2_000; row++) {
        batch.row(
            "users", "k" + row % (400 >> round % 3), round + "-" + row, 1, EARLIER.startMillis());
      }
      cluster.record(0, batch.accepted());
      cluster.owner(0).flush();
    }
    assertThat(cluster.owner(0).engine.history().storedParts().get())
        .anyMatch(part -> part.length() > 48 << 10);
    cluster.assertOwnersEqualReplicas();
  }

  @Test
  void aLateHeavyHitterLeavesItsBucketOnDisk() {
    ModelCluster cluster = cluster(StorageFormat.LATEST, 1);
    FlushingEngine owner = cluster.owner(0);
    for (int round = 0; round < 3; round++) {
      owner.files.setUnavailable(true);
      visit(cluster, "hitters", List.of("always", "k" + round));
      owner.flush();
    }
    assertThat(owner.engine.reads().count(UID, "hitters", EARLIER, Batches.bytes("always")))
        .isEqualTo(6);
    cluster.assertOwnersEqualReplicas();
  }

  @Test
  void aHeavyHitterIsDeletedWithoutReadingFilesAndThenErased() {
    ModelCluster cluster = cluster(StorageFormat.LATEST, 1);
    FlushingEngine owner = cluster.owner(0);
    visit(cluster, "hitters", List.of("secret", "public"));
    owner.flush();
    assertThat(erase(owner)).contains("secret");

    owner.files.setUnavailable(true);
    cluster.apply(0, Rows.deleted(NOON, "secret", false), NOON);
    List<byte[]> unflushed =
        owner.engine.history().checkpoint(4096, () -> owner.files.create(99)).cut().write();
    owner.files.setUnavailable(false);
    owner.engine = RangeEngine.restore(0, unflushed, owner.files);

    assertThat(cluster.holds("secret")).isFalse();
    assertThat(erase(owner)).contains("public").doesNotContain("secret");
    assertThat(text(owner.engine.history().view(4096).cut().write())).doesNotContain("secret");
    cluster.assertOwnersEqualReplicas();
  }

  /** Takes the checkpoint of an erasure, and returns all that is stored afterwards. */
  private static String erase(FlushingEngine owner) {
    RangeCheckpoint checkpoint =
        owner
            .engine
            .history()
            .checkpoint(4096, () -> owner.files.create(100L + owner.files.files().size()));
    checkpoint.purge();
    List<byte[]> stored = new ArrayList<>(checkpoint.cut().write());
    checkpoint.install();
    checkpoint.files().forEach(file -> stored.add(owner.files.content(file)));
    return text(stored);
  }

  private static String text(List<byte[]> chunks) {
    return new String(Bytes.concat(chunks.toArray(byte[][]::new)), StandardCharsets.ISO_8859_1);
  }
}
