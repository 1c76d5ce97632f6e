package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.UID;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.TimeReturned;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.KeptValue;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.WhenFull;
import org.tallyring.shardserver.engine.snapshot.NamespaceSplit;
import org.tallyring.shardserver.engine.snapshot.StateDifference;
import org.tallyring.shardserver.engine.snapshot.StateDifferences;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Runs every admin operation on a long history, each with its replay and verification, in a JVM
 * that cannot hold that history outside its pages.
 */
final class SmallHeapTest {

  private static final long MINUTE = 60_000;
  private static final long DAY = 1_440 * MINUTE;
  private static final int MINUTES = 17 * 1_440;
  private static final int CHUNK_BYTES = 256 << 10;

  /** One metric's buckets take 8 MiB or more outside their pages. */
  private static final long MAX_STATE_BYTES = 5 << 20;

  private static final Interval EARLY =
      new Interval(WindowLevel.MINUTE, Batches.NOON, Batches.NOON + 30 * MINUTE);

  private final FlushingEngine range = new FlushingEngine(0, 1);
  private final NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder();
  private long now = Batches.NOON;

  @Test
  void adminOperationsStreamTheHistory(@TempDir Path directory) throws Exception {
    Path output = directory.resolve("output");
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx40m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                SmallHeapTest.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      int exitCode = child.waitFor();
      assertThat(exitCode).as(Files.readString(output)).isZero();
    } finally {
      child.destroyForcibly();
    }
  }

  public static void main(String[] args) {
    new SmallHeapTest().run();
  }

  private void run() {
    MetricDefinition.Builder sales =
        definition.addMetricsBuilder().setName("sales").addLabels("country");
    MetricDefinition.Builder views =
        definition
            .addMetricsBuilder()
            .setName("views")
            .setWhenFull(WhenFull.WHEN_FULL_HEAVY_HITTERS);
    MetricDefinition.Builder best =
        definition.addMetricsBuilder().setName("best").setMax(KeptValue.getDefaultInstance());
    MetricDefinition.Builder users =
        definition.addMetricsBuilder().setName("users").setDistinct(Distinct.getDefaultInstance());
    definition.getRetentionBuilder().setMinuteMillis(30 * DAY);
    definition.setKeyTtlMillis(30 * DAY);
    fill();

    check("a deletion", Rows.deleted(now, "spam", true));
    check("a deletion from a metric", Rows.deletedFrom("sales", now, "idle", false));
    redefine("an expiry", () -> definition.setKeyTtlMillis(DAY));
    redefine("when_full", () -> views.getHeavyHittersBuilder().setMaxMapSize(64));
    assertThat(range.engine.reads().matches(Rows.deleted(now, "k", true).getKeysDeleted()).count())
        .isEqualTo(1);
    assertSmall("a dry run", range.engine);
    redefine("another map size", () -> views.getHeavyHittersBuilder().setMaxMapSize(8));
    redefine("a swap back", () -> views.clearWhenFull().getMorrisBuilder());
    redefine(
        "labels and a rule",
        () -> {
          views.getFixedWindowBuilder();
          List.of(sales, views, best, users).forEach(metric -> metric.addLabels("device"));
          definition
              .addRulesBuilder()
              .setName("busy")
              .setMetric("sales")
              .setSpanMillis(DAY / 24)
              .setLimit(99);
        });
    assertHistory(range.engine);
    findDifference();
    restoreSnapshot();
    restoreBackup();
    redefine("a base resolution", () -> sales.getFixedWindowBuilder().setBucketMillis(5 * MINUTE));
    redefine(
        "a swap that resets, a deleted metric and less retention",
        () -> {
          users.getDistinctBuilder().setLog2Registers(8);
          definition.putDeletedMetrics("best", 1).getRetentionBuilder().setMinuteMillis(16 * DAY);
        });
    apply(
        range,
        JournalEntry.newBuilder()
            .setTimeReturned(TimeReturned.newBuilder().setMillis(now - DAY).setRepair(true))
            .build());
    now -= DAY;
    redefine("a repair of time", () -> {});
    check("the deletion of the namespace", Batches.deletion(UID));
  }

  private void fill() {
    addNeighbours(range);
    apply(range, defined());
    apply(
        range,
        Batches.batch()
            .acceptedAt(now)
            .row("sales", "spam", 1, now)
            .row("views", "idle", 1, now)
            .entry());
    for (int hour = 0; hour < MINUTES / 60; hour++) {
      Batches batch = Batches.batch();
      for (int minute = 0; minute < 60; minute++, now += MINUTE) {
        batch.row("sales", "k", 1, now).labels("country", "DE").row("views", "k", 1, now);
        batch.row("best", "k", minute + 1, now).asValue().row("users", "k", "ann", 1, now);
      }
      apply(range, batch.acceptedAt(now).entry());
    }
  }

  private void addNeighbours(FlushingEngine target) {
    for (int uid = 100; uid < 118; uid++) {
      apply(
          target,
          Batches.definition(NamespaceDefinition.newBuilder().setUid(uid).setName("t" + uid)));
    }
  }

  private JournalEntry stamped(JournalEntry entry) {
    return FlushingEngine.withHistory(entry).toBuilder().setAcceptedAtMillis(now).build();
  }

  private void apply(FlushingEngine target, JournalEntry entry) {
    // The wrapper would retain the entry.
    target.engine.apply(stamped(entry));
  }

  private JournalEntry defined() {
    return Rows.defined(definition.setRevision(definition.getRevision() + 1));
  }

  private void redefine(String operation, Runnable change) {
    change.run();
    check(operation, defined());
  }

  private void check(String operation, JournalEntry entry) {
    RangeEngine replay = recovered();
    apply(range, entry);
    assertSmall(operation, range.engine);
    replay.apply(stamped(entry));
    assertSmall("the replay of " + operation, replay);
    assertThat(verify(replay)).as(operation).isEqualTo(StateDifferences.NONE);
  }

  private RangeEngine recovered() {
    range.flush();
    range.engine.evictAll();
    range.flush();
    return RangeEngine.restore(0, snapshot(), range.files);
  }

  private List<byte[]> snapshot() {
    return range.engine.history().view(CHUNK_BYTES).cut().write();
  }

  private StateDifferences verify(RangeEngine replay) {
    return replay.snapshots().differencesOf(snapshot(), CHUNK_BYTES, 20);
  }

  private void findDifference() {
    RangeEngine replay = recovered();
    long time = now - 5 * DAY;
    replay.apply(Batches.batch().acceptedAt(now).row("views", "k", 1, time).entry());
    assertThat(verify(replay).first())
        .filteredOn(found -> found.level() == WindowLevel.MINUTE)
        .as("a revision and a count")
        .extracting(StateDifference::startMillis)
        .containsExactly(time, time);
    assertSmall("a verification", replay);
  }

  private void restoreSnapshot() {
    FlushingEngine target = new FlushingEngine(0, 1);
    addNeighbours(target);
    ByteString.Output pieces = ByteString.newOutput();
    Runnable send =
        () -> {
          stage(target, pieces.toByteString(), false);
          pieces.reset();
        };
    NamespaceSplit split =
        new NamespaceSplit(
            Batches.NAMESPACE,
            new RangeTable(1),
            (same, piece) -> {
              try {
                piece.writeDelimitedTo(pieces);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
              if (pieces.size() > CHUNK_BYTES) {
                send.run();
              }
            });
    split.begin(0, 1);
    Objects.requireNonNull(range.engine.snapshots().captureNamespace(UID, CHUNK_BYTES))
        .write(split::add);
    send.run();
    apply(target, defined());
    assertHistory(target.engine);
  }

  private void restoreBackup() {
    FlushingEngine target = new FlushingEngine(0, 1);
    List<byte[]> chunks =
        Objects.requireNonNull(range.engine.snapshots().captureWithReferences(UID, CHUNK_BYTES))
            .write();
    stage(target, ByteString.copyFrom(chunks.stream().map(ByteString::copyFrom).toList()), true);
    apply(target, defined());
    assertHistory(target.engine);
  }

  private void stage(FlushingEngine target, ByteString pieces, boolean whole) {
    JournalEntry.Builder entry = JournalEntry.newBuilder();
    entry
        .getNamespaceRestoredBuilder()
        .setNamespaceUid(UID)
        .setDefinition(definition)
        .setWholeState(whole)
        .setPieces(pieces)
        .setSequence(target.engine.reads().restoredUpTo(UID) + 1);
    apply(target, entry.build());
    assertSmall("a restore", target.engine);
  }

  private static void assertSmall(String operation, RangeEngine engine) {
    assertThat(engine.stats().size().bytes())
        .as("the state after " + operation)
        .isLessThan(MAX_STATE_BYTES);
  }

  private static void assertHistory(RangeEngine engine) {
    assertThat(
            Stream.of("sales", "views", "best", "users")
                .map(metric -> engine.reads().count(UID, metric, EARLY, Batches.bytes("k"))))
        .containsExactly(30L, 30L, 30L, 1L);
    assertThat(
            Scans.of(engine)
                .breakdown(UID, "sales", EARLY, "country", Map.of(), Batches.bytes("k"))
                .counts())
        .isEqualTo(Map.of("DE", 30L));
    assertThat(engine.stats().keys(UID)).isEqualTo(1);
  }
}
