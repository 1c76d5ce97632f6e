package org.tallyring.shardserver.engine.label;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.Scans;
import org.tallyring.shardserver.engine.Scans.Breakdown;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.snapshot.SnapshotWriter;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Checks that breakdowns match a model that lists all increments, and add up to the total. */
class LabelledCountsTest {

  private static final byte[] ALL_KEYS = {};
  private static final Interval ALL_TIME = Interval.window(WindowLevel.ALL, 0);

  /** One increment. An absent label value is "none". */
  private record Counted(String key, String country, String device, long delta, long time) {}

  private static NamespaceDefinition.Builder definition(long revision, long bucketMillis) {
    NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder()
            .setUid(Batches.UID)
            .setName(Batches.NAMESPACE)
            .setRevision(revision);
    definition.getRetentionBuilder().setMinuteMillis(2 * 3_600_000L);
    definition
        .addMetricsBuilder()
        .setName(Batches.METRIC)
        .addLabels("country")
        .addLabels("device")
        .getFixedWindowBuilder()
        .setBucketMillis(bucketMillis);
    return definition;
  }

  private static Map<String, Long> expected(
      List<Counted> all, Predicate<Counted> filter, Function<Counted, String> value) {
    Map<String, Long> rows = new TreeMap<>();
    all.stream()
        .filter(filter)
        .forEach(each -> rows.merge(value.apply(each), each.delta, Long::sum));
    rows.values().removeIf(count -> count == 0);
    return rows;
  }

  @Property(tries = 60)
  void breakdownsMatchAModelOfAllIncrements(@ForAll long seed) {
    Random random = new Random(seed);
    RangeEngine engine = new RangeEngine(3);
    engine.apply(Batches.definition(definition(1, 60_000)));
    List<Counted> all = new ArrayList<>();
    long now = Batches.NOON;
    for (int step = 0; step < 60; step++) {
      now += random.nextInt(4) == 0 ? random.nextInt(7_200_000) : random.nextInt(60_000);
      Batches batch = Batches.batch().acceptedAt(now);
      for (int row = random.nextInt(20); row >= 0; row--) {
        all.add(add(batch, now, random));
      }
      engine.apply(batch.entry());
      if (random.nextInt(12) == 0) {
        engine = RangeEngine.restore(3, engine.snapshots().write(SnapshotWriter.MIN_CHUNK_BYTES));
      }
      if (random.nextInt(20) == 0) {
        engine.apply(
            Batches.definition(definition(step + 2L, random.nextBoolean() ? 10_000 : 60_000)));
      }
    }
    for (int query = 0; query < 20; query++) {
      Interval time = interval(now, random);
      if (engine.reads().kept(Batches.UID, Batches.METRIC, time).keeps(time)) {
        assertSame(engine, all, time, "k" + random.nextInt(6), "DE");
      }
    }
  }

  /** Uses more keys than fit in a page, and counts that need every page layout. */
  @Test
  void breakdownSumsKeysAcrossPagesAndAfterARestore() {
    RangeEngine engine = new RangeEngine(3);
    engine.apply(Batches.definition(definition(1, 60_000)));
    Map<String, Long> expected = new TreeMap<>();
    for (long delta : new long[] {1, 5, 1L << 33}) {
      for (int from = 0; from < 5_000; from += 500) {
        Batches batch = Batches.batch();
        for (int i = from; i < from + 500; i++) {
          // Only a few counts are large, so only some pages widen.
          long added = i % 1_700 == 0 ? delta : delta % 7;
          batch.row("k" + i, added).labels("country", "C" + i % 13);
          expected.merge("C" + i % 13, added, Long::sum);
        }
        engine.apply(batch.entry());
      }
      assertThat(queryBreakdown(engine, ALL_TIME, "country", Map.of(), ALL_KEYS).counts())
          .isEqualTo(expected);
      List<byte[]> snapshot = engine.snapshots().write(SnapshotWriter.MIN_CHUNK_BYTES);
      assertThat(
              queryBreakdown(
                      RangeEngine.restore(3, snapshot), ALL_TIME, "country", Map.of(), ALL_KEYS)
                  .counts())
          .isEqualTo(expected);
    }
  }

  private static Counted add(Batches batch, long now, Random random) {
    String country = random.nextInt(5) == 0 ? "none" : random.nextBoolean() ? "DE" : "FR";
    String device = random.nextInt(3) == 0 ? "none" : "d" + random.nextInt(3);
    long delta = random.nextInt(6) - 2L;
    Counted counted =
        new Counted(
            "k" + random.nextInt(6),
            country,
            device,
            delta == 0 ? 3 : delta,
            now - (random.nextInt(5) == 0 ? random.nextInt(20_000_000) : 0));
    batch.row(Batches.METRIC, counted.key, counted.delta, counted.time);
    // An absent value has three encodings: no labels, an empty string and "none".
    if (!country.equals("none") || !device.equals("none") || random.nextBoolean()) {
      batch.labels(
          "country",
          random.nextBoolean() || !country.equals("none") ? country : "",
          "device",
          device);
    }
    return counted;
  }

  private static Interval interval(long now, Random random) {
    return switch (random.nextInt(4)) {
      case 0 -> ALL_TIME;
      case 1 -> Interval.window(WindowLevel.DAY, WindowLevel.DAY.start(now));
      case 2 -> {
        long end = WindowLevel.HOUR.end(WindowLevel.HOUR.start(now));
        yield new Interval(WindowLevel.HOUR, end - (1 + random.nextInt(30)) * 3_600_000L, end);
      }
      default -> {
        long end = BucketWidth.MINUTE.end(WindowLevel.MINUTE, now / 60_000 * 60_000);
        yield new Interval(WindowLevel.MINUTE, end - (1 + random.nextInt(90)) * 60_000L, end);
      }
    };
  }

  private static void assertSame(
      RangeEngine engine, List<Counted> all, Interval time, String key, String country) {
    Predicate<Counted> inTime =
        each ->
            time.level() == WindowLevel.ALL
                || (each.time >= time.startMillis() && each.time < time.endMillis());
    Breakdown countries = queryBreakdown(engine, time, "country", Map.of(), ALL_KEYS);
    assertThat(countries.counts())
        .as("%s", time)
        .isEqualTo(expected(all, inTime, Counted::country));
    assertThat(countries.unknown()).isZero();
    assertThat(countries.counts().values().stream().mapToLong(Long::longValue).sum())
        .isEqualTo(Scans.of(engine).total(Batches.UID, Batches.METRIC, time).orElseThrow());

    assertThat(
            queryBreakdown(engine, time, "device", Map.of("country", country), Batches.bytes(key))
                .counts())
        .as("%s %s", key, time)
        .isEqualTo(
            expected(
                all,
                inTime.and(each -> each.key.equals(key) && each.country.equals(country)),
                Counted::device));
    assertThat(ranked(engine, time, Map.of("country", country, "device", "none")))
        .as("%s", time)
        .isEqualTo(
            expected(
                all,
                inTime.and(each -> each.country.equals(country) && each.device.equals("none")),
                Counted::key));
  }

  private static Breakdown queryBreakdown(
      RangeEngine engine, Interval time, String by, Map<String, String> where, byte[] key) {
    return Scans.of(engine).breakdown(Batches.UID, Batches.METRIC, time, by, where, key);
  }

  private static Map<String, Long> ranked(
      RangeEngine engine, Interval time, Map<String, String> labels) {
    Ranking ranking = Scans.of(engine).best(Batches.UID, Batches.METRIC, time, labels, 100);
    Map<String, Long> rows = new TreeMap<>();
    for (int place = 0; place < ranking.size(); place++) {
      rows.put(new String(ranking.key(place), StandardCharsets.UTF_8), ranking.count(place));
    }
    return rows;
  }

  @Test
  void reportsCountsOverTheValueLimitAsUnknown() {
    RangeEngine engine = new RangeEngine(3);
    engine.apply(Batches.definition(definition(1, 60_000)));
    for (int from = 0; from < 12_000; from += 500) {
      Batches batch = Batches.batch();
      for (int i = from; i < from + 500; i++) {
        batch.row("a", 2).labels("country", "request-" + i);
      }
      engine.apply(batch.entry());
    }
    engine.apply(Batches.batch().row("a", 5).labels("country", "request-1").entry());

    Breakdown breakdown = queryBreakdown(engine, ALL_TIME, "country", Map.of(), ALL_KEYS);

    long known = breakdown.counts().values().stream().mapToLong(Long::longValue).sum();
    assertThat(breakdown.counts())
        .hasSize(LabelValues.EXEMPT_VALUES - 1 + LabelValues.MAX_VALUES - 1);
    assertThat(breakdown.counts()).containsEntry("request-1", 7L);
    assertThat(known + breakdown.unknown()).isEqualTo(24_005);
  }

  @Test
  void aNewCombinationIsANewCounter() {
    RangeEngine engine = new RangeEngine(3);
    NamespaceDefinition definition = definition(1, 60_000).build();
    engine.apply(Batches.definition(definition.toBuilder()));
    engine.apply(Batches.batch().row("a", 1).labels("country", "DE").entry());
    BatchColumns columns =
        Batches.columns(
            Batches.batch()
                .row("a", 1)
                .labels("country", "DE")
                .row("a", 1)
                .labels("country", "FR")
                .row("b", 1)
                .accepted());

    assertThat(engine.dryRun().rowsOfNewCounters(definition, columns)).containsExactly(1, 2);
    assertThat(engine.dryRun().rowsOfNewKeys(definition, columns)).containsExactly(2);
  }

  @Test
  void detectsOverflowOfALabelCountWhenTheTotalFits() {
    RangeEngine engine = new RangeEngine(3);
    engine.apply(Batches.definition(definition(1, 60_000)));
    engine.apply(
        Batches.batch()
            .row("a", Long.MAX_VALUE)
            .labels("country", "DE")
            .row("a", -Long.MAX_VALUE)
            .labels("country", "FR")
            .entry());
    AcceptedBatch more =
        Batches.batch()
            .row("a", 1)
            .labels("country", "DE")
            .row("a", 1)
            .labels("country", "FR")
            .accepted();

    assertThat(engine.dryRun().overflowingRows(more, Batches.columns(more), () -> 0))
        .containsExactly(0);
  }

  @Test
  void limitsTheNumberOfSetsPerKeyInFormat2() {
    RangeEngine engine = new RangeEngine(3, HistoryFiles.NONE, StorageFormat.INITIAL);
    engine.apply(Batches.definition(definition(1, 60_000)));
    for (int i = 0; i < 2_000; i++) {
      engine.apply(
          Batches.batch()
              .row("a", 1)
              .labels("country", "c" + i % 50, "device", "d" + i / 50)
              .row("b", 1)
              .entry());
    }

    Breakdown ofKey = queryBreakdown(engine, ALL_TIME, "country", Map.of(), Batches.bytes("a"));

    assertThat(ofKey.unknown()).isEqualTo(2_000 - LabelSets.MAX_SETS_PER_KEY);
    assertThat(ofKey.counts()).hasSize(50).containsEntry("c7", 20L);
    assertThat(queryBreakdown(engine, ALL_TIME, "device", Map.of(), Batches.bytes("b")).counts())
        .isEqualTo(Map.of("none", 2_000L));
  }
}
