package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.bytes;
import static org.tallyring.shardserver.engine.Rows.UID;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Morris;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SlidingWindow;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.engine.Rows.Row;
import org.tallyring.shardserver.engine.Scans.Breakdown;
import org.tallyring.shardserver.engine.snapshot.NamespaceSplit;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Deleted and expired keys, deleted metrics and added labels. jqwik reports the seeds. */
class CorrectionsTest {

  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);
  private static final int CHUNK_BYTES = 1 << 16;
  private static final String LONG = "-a-key-that-is-too-long-for-three-words";

  private static NamespaceDefinition.Builder definition(String... labels) {
    return NamespaceDefinition.newBuilder()
        .setRevision(1)
        .setEventIdHorizonMillis(DAY)
        .addMetrics(MetricDefinition.newBuilder().setName("sales").addAllLabels(List.of(labels)));
  }

  private static FlushingEngine started(NamespaceDefinition.Builder definition, long seed) {
    FlushingEngine flushing = new FlushingEngine(seed);
    flushing.apply(FlushingEngine.withHistory(Rows.defined(definition)));
    return flushing;
  }

  private static Row sale(String key, long timeMillis, int id) {
    return new Row("sales", key, timeMillis, 1, Map.of(), id);
  }

  /** The counted rows, from which each correction removes some. */
  private static final class Model {
    final List<Row> counted = new ArrayList<>();
    final Map<String, Long> lastDays = new HashMap<>();
    long watermarkMillis = NOON;

    void add(Row row) {
      counted.add(row);
      lastDays.merge(row.key(), row.timeMillis() / DAY, Math::max);
      watermarkMillis = Math.max(watermarkMillis, row.timeMillis());
    }

    void delete(Predicate<String> keys) {
      counted.removeIf(row -> keys.test(row.key()));
      lastDays.keySet().removeIf(keys);
    }

    void expire(long ttlMillis, long watermarkBefore) {
      long day = (watermarkMillis - ttlMillis) / DAY;
      if (day > (watermarkBefore - ttlMillis) / DAY) {
        Map<String, Long> days = Map.copyOf(lastDays);
        delete(key -> days.getOrDefault(key, day) < day);
      }
    }
  }

  @Property
  void resultsEqualASumOverTheRemainingRows(@ForAll long seed) {
    Random random = new Random(seed);
    NamespaceDefinition.Builder definition = definition().setKeyTtlMillis(2 * DAY);
    FlushingEngine flushing = started(definition, seed);
    RangeEngine plain = new RangeEngine(FlushingEngine.RANGE);
    plain.apply(Rows.defined(definition));
    Model model = new Model();
    List<Row> recent = new ArrayList<>();
    int ids = 0;
    long now = NOON;
    for (int i = 0; i < 120; i++) {
      now += random.nextInt(5) * HOUR / 2;
      String key = key(random, i);
      JournalEntry entry;
      if (i % 7 == 6) {
        boolean asPrefix = random.nextBoolean();
        String named = asPrefix ? key.substring(0, 2) : key;
        model.delete(each -> asPrefix ? each.startsWith(named) : each.equals(named));
        entry = Rows.deleted(now, named, asPrefix);
      } else if (i == 30 || i == 50) {
        definition.setRevision(i).getMetricsBuilder(0).addLabels(i == 30 ? "device" : "country");
        entry = Rows.defined(definition);
      } else {
        List<Row> rows =
            new ArrayList<>(recent.subList(Math.max(0, recent.size() - 40), recent.size()));
        long watermarkBefore = model.watermarkMillis;
        for (int row = 0; row < 15; row++) {
          Map<String, String> labels = new HashMap<>();
          definition
              .getMetrics(0)
              .getLabelsList()
              .forEach(label -> labels.put(label, label.substring(0, 1) + random.nextInt(3)));
          long age = row % 5 == 1 ? random.nextLong(3 * DAY) : 0;
          Row fresh =
              new Row("sales", key(random, i), now - age, 1L << random.nextInt(40), labels, ++ids);
          model.add(fresh);
          recent.add(fresh);
          rows.add(fresh);
        }
        model.expire(2 * DAY, i == 0 ? 0 : watermarkBefore);
        entry = Rows.entry(now, rows);
      }
      plain.apply(entry);
      flushing.apply(entry);
      if (random.nextBoolean()) {
        flushing.step();
      }
      assertThat(flushing.engine.stats().keys()).isEqualTo(model.lastDays.size());
      if (i > 50 && i % 3 == 0) {
        HistoryTest.assertEqualSums(
            flushing, model.counted, HistoryTest.interval(random, now), key);
      }
    }
    List<byte[]> expected = plain.snapshots().write(CHUNK_BYTES);
    List<byte[]> view = flushing.engine.history().view(CHUNK_BYTES).cut().write();
    assertThat(flushing.engine.snapshots().write(CHUNK_BYTES)).containsExactlyElementsOf(expected);
    assertThat(
            RangeEngine.restore(FlushingEngine.RANGE, view, flushing.files)
                .snapshots()
                .write(CHUNK_BYTES))
        .containsExactlyElementsOf(expected);
  }

  /** Draws from a key range that shifts over time, so that older keys become idle. */
  private static String key(Random random, int step) {
    int number = step / 2 + random.nextInt(20);
    return "k" + number + (number % 3 == 0 ? LONG : "");
  }

  private static NamespaceDefinition.Builder ofAllStrategies() {
    return definition("country")
        .addMetrics(
            MetricDefinition.newBuilder()
                .setName("hits")
                .setSlidingWindow(SlidingWindow.newBuilder().setHorizonMillis(HOUR)))
        .addMetrics(
            MetricDefinition.newBuilder().setName("about").setMorris(Morris.getDefaultInstance()))
        .addMetrics(
            MetricDefinition.newBuilder()
                .setName("heavy")
                .setHeavyHitters(HeavyHitters.getDefaultInstance()))
        .addMetrics(
            MetricDefinition.newBuilder()
                .setName("users")
                .setDistinct(Distinct.getDefaultInstance())
                .addLabels("country"))
        .addRules(
            ThresholdRule.newBuilder()
                .setName("busy")
                .setMetric("sales")
                .setSpanMillis(HOUR)
                .setLimit(1));
  }

  private static JournalEntry inAllMetrics(String key, long delta) {
    return Rows.entry(
        NOON,
        ofAllStrategies().getMetricsList().stream()
            .map(metric -> new Row(metric.getName(), key, NOON, delta, Map.of(), 0))
            .toList());
  }

  @Test
  void deletionClearsAKeyFromEveryStrategyAndItsReusedSlotStartsAtZero() {
    FlushingEngine flushing = started(ofAllStrategies(), 1);
    flushing.apply(inAllMetrics("spammer", 5));
    flushing.apply(inAllMetrics("lamp", 1));
    assertThat(text(flushing.engine)).contains("spammer");

    flushing.apply(Rows.deleted(NOON, "spam", true));
    assertThat(flushing.engine.lastDeleted())
        .isEqualTo(new KeyMatches(1, List.of(ByteString.copyFromUtf8("spammer"))));
    long events = flushing.engine.reads().eventCount();
    flushing.apply(inAllMetrics("desk", 1));

    assertThat(flushing.engine.reads().eventCount())
        .as("the rule fires for the new key")
        .isEqualTo(events + 1);
    assertThat(text(flushing.engine)).doesNotContain("spammer");
    for (MetricDefinition metric : ofAllStrategies().getMetricsList()) {
      for (Interval time : List.of(ALL, Interval.window(WindowLevel.HOUR, NOON))) {
        assertThat(
                Stream.of("spammer", "lamp", "desk")
                    .map(key ->
                        flushing.engine.reads().count(UID, metric.getName(), time, bytes(key))))
            .as(metric.getName())
            .containsExactly(0L, 1L, 1L);
      }
    }
    assertThat(Scans.of(flushing.engine).total(UID, "users", ALL, Map.of("country", "none")))
        .hasValue(1);
  }

  private static String text(RangeEngine engine) {
    return engine.snapshots().write(CHUNK_BYTES).stream()
        .map(chunk -> new String(chunk, StandardCharsets.ISO_8859_1))
        .collect(Collectors.joining());
  }

  @Test
  void aDeletionReadsNoFileRaisesRevisionsAndTheNextFlushFreesTheFiles() {
    FlushingEngine flushing = started(definition("country"), 1);
    flushing.apply(Rows.entry(NOON, List.of(sale("spam", NOON, 0))));
    flushing.apply(Rows.entry(NOON + 40 * DAY, List.of(sale("spam", NOON + 40 * DAY, 0))));
    flushing.flush();
    Interval month = Interval.window(WindowLevel.MONTH, NOON - 28 * DAY - 12 * HOUR);
    assertThat(flushing.engine.history().files()).isNotEmpty();

    flushing.files.setUnavailable(true);
    flushing.apply(Rows.deleted(NOON + 40 * DAY, "spam", false));
    flushing.flush();

    assertThat(flushing.engine.reads().revision(UID, "sales", month)).isEqualTo(1);
    assertThat(flushing.files.files()).isEmpty();
  }

  /** With a step, buckets are compressed between the deletions, and each deletion freezes them. */
  @ParameterizedTest
  @ValueSource(longs = {0, 20 * MINUTE})
  void aDeletionBetweenWritesAllocatesNothingPerKey(long stepMillis) {
    int keys = 300_000;
    int deletions = 50;
    FlushingEngine flushing = started(definition("country"), 1);
    for (int first = 0; first < keys; first += 10_000) {
      Batches batch = Batches.batch();
      IntStream.range(first, first + 10_000).forEach(i -> batch.row("sales", "k" + i, 1, NOON));
      flushing.apply(batch.entry());
    }
    flushing.flush();
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long allocated = 0;

    for (int i = 1; i <= deletions; i++) {
      long now = NOON + i * stepMillis;
      flushing.apply(Rows.entry(now, List.of(sale("k" + (keys - i), now, 0))));
      long headBytes = flushing.engine.history().headBytes();
      long before = threads.getCurrentThreadAllocatedBytes();
      flushing.apply(Rows.deleted(now, "k" + (keys / 2 + i), false));
      allocated += threads.getCurrentThreadAllocatedBytes() - before;
      assertThat(flushing.engine.history().headBytes())
          .as("frozen layers count until they are flushed")
          .isGreaterThanOrEqualTo(headBytes);
    }

    assertThat(allocated / deletions).isLessThan(keys);
  }

  @Test
  void expiredKeysDoNotLeakMemory() {
    FlushingEngine flushing =
        started(definition("country").setKeyTtlMillis(DAY).setEventIdHorizonMillis(MINUTE), 1);
    long[] keyBytes = new long[40];
    for (int day = 0; day < keyBytes.length; day++) {
      long now = NOON + day * DAY;
      flushing.apply(
          Rows.entry(
              now, IntStream.range(0, 3_000).mapToObj(i -> sale(now + LONG + i, now, 1)).toList()));
      flushing.flush();
      keyBytes[day] = flushing.engine.stats().size(UID).bytes();
    }

    assertThat(flushing.engine.stats().keys()).isEqualTo(2 * 3_000);
    assertThat(Arrays.stream(keyBytes).skip(30).max().orElseThrow())
        .isLessThan(Arrays.stream(keyBytes).limit(12).max().orElseThrow() * 5 / 4);
  }

  @Test
  void aRetryAfterARestoreDoesNotReviveADeletedKey() {
    FlushingEngine source = started(definition().setKeyTtlMillis(2 * DAY), 1);
    JournalEntry entry =
        Rows.entry(
            NOON,
            List.of(sale("spam", NOON, 1), sale("lamp", NOON - DAY, 2), sale("desk", NOON, 3)));
    source.apply(entry);
    source.flush();
    source.apply(Rows.deleted(NOON, "spam", false));
    List<SnapshotPiece> pieces = new ArrayList<>();
    NamespaceSplit split =
        new NamespaceSplit(Rows.NAMESPACE, new RangeTable(1), (range, piece) -> pieces.add(piece));
    split.begin(0, 1);
    Objects.requireNonNull(source.engine.snapshots().captureNamespace(UID, 4096)).write(split::add);
    RangeEngine target = new RangeEngine(0);
    JournalEntry defined = Rows.defined(definition().setKeyTtlMillis(2 * DAY));
    for (int i = 0; i < pieces.size(); i++) {
      target.apply(FlushingEngine.withHistory(HistoryTest.restored(defined, i + 1, pieces.get(i))));
    }
    target.apply(defined);

    target.apply(entry);
    assertThat(target.duplicateRows(0)).containsExactly(0, 1, 2);
    assertThat(target.stats().keys()).isEqualTo(2);
    target.apply(Rows.entry(NOON, List.of(sale("desk", NOON + 2 * DAY, 4))));
    assertThat(target.stats().keys()).as("the lamp has been idle for 3 days").isEqualTo(1);
  }

  @Test
  void aMetricRecreatedBetweenTwoDefinitionsStartsEmpty() {
    FlushingEngine flushing = started(definition("country"), 1);
    flushing.apply(Rows.entry(NOON, List.of(sale("lamp", NOON, 0))));
    flushing.flush();

    flushing.apply(Rows.defined(definition().setRevision(3).putDeletedMetrics("sales", 1)));
    flushing.apply(Rows.entry(NOON, List.of(sale("lamp", NOON, 0))));
    flushing.apply(Rows.defined(definition().setRevision(4).putDeletedMetrics("sales", 1)));

    assertThat(flushing.engine.reads().count(UID, "sales", ALL, bytes("lamp"))).isEqualTo(1);
    assertThat(flushing.engine.history().files()).isEmpty();
  }

  @Test
  void earlierUsersHaveNoValueForANewLabel() {
    NamespaceDefinition.Builder definition = definition();
    definition.getMetricsBuilder(0).setDistinct(Distinct.getDefaultInstance());
    FlushingEngine flushing = started(definition, 1);
    flushing.apply(
        Rows.entry(
            NOON, List.of(sale("lamp", NOON, 0), new Row("sales", "lamp", NOON, 2, Map.of(), 0))));

    definition.setRevision(2).getMetricsBuilder(0).addLabels("country");
    flushing.apply(Rows.defined(definition));
    flushing.apply(
        Rows.entry(NOON, List.of(new Row("sales", "lamp", NOON, 3, Map.of("country", "DE"), 0))));

    RangeEngine restored =
        RangeEngine.restore(FlushingEngine.RANGE, flushing.engine.snapshots().write(4096));
    assertThat(Scans.of(restored).breakdown(UID, "sales", ALL, "country", Map.of(), new byte[0]))
        .isEqualTo(new Breakdown(Map.of("none", 2L, "DE", 1L), 0));
  }
}
