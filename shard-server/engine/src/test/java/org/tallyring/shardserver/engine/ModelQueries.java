package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.ModelHistory.DAY;
import static org.tallyring.shardserver.engine.ModelHistory.HOUR;
import static org.tallyring.shardserver.engine.ModelHistory.METRICS;
import static org.tallyring.shardserver.engine.ModelHistory.NAMESPACES;
import static org.tallyring.shardserver.engine.ModelHistory.SLIDING;

import com.google.protobuf.ByteString;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.v1.Filter;
import org.tallyring.shardserver.engine.Scans.Criterion;
import org.tallyring.shardserver.engine.Scans.Growth;
import org.tallyring.shardserver.engine.Scans.Term;
import org.tallyring.shardserver.engine.Scans.Top;
import org.tallyring.shardserver.engine.Scans.View;
import org.tallyring.shardserver.engine.Scans.Where;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.batch.IdentifiedRow;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.state.MetricStats;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowKey;
import org.tallyring.topology.window.WindowLevel;

/**
 * Runs every kind of query on an engine, and compares it with a brute-force result from the model.
 */
final class ModelQueries {

  private static final int K = 5;

  private final RangeEngine engine;
  private final NaiveEngine model;
  private final ModelHistory history;
  private final Random random;

  ModelQueries(RangeEngine engine, NaiveEngine model, ModelHistory history) {
    this.engine = engine;
    this.model = model;
    this.history = history;
    this.random = history.random;
  }

  /** Checks queries for random times and metrics. */
  void checkRandomQueries(int times) {
    for (int i = 0; i < times; i++) {
      long uid = 1L + random.nextInt(NAMESPACES);
      String metric = METRICS[random.nextInt(METRICS.length)];
      Interval span = span(uid, metric);
      checkCounts(uid, metric, span);
      checkCounts(uid, SLIDING, span(uid, SLIDING));
      switch (random.nextInt(6)) {
        case 0 -> checkRanks(uid, metric, span);
        case 1 -> checkRanks(uid, SLIDING, span(uid, SLIDING));
        case 2 -> checkCriterion(uid, METRICS);
        case 3 -> checkCriterion(uid, METRICS[0], METRICS[1], SLIDING);
        case 4 -> checkGrowth(uid, random.nextBoolean() ? metric : SLIDING);
        default -> checkAdmission();
      }
    }
    checkState(1L + random.nextInt(NAMESPACES + 1));
  }

  /** Checks every query that needs no random time. */
  void checkAll() {
    assertThat(engine.stats().increments()).isEqualTo(model.increments);
    assertThat(engine.stats().keys()).isEqualTo(model.keys());
    for (long uid = 1; uid <= NAMESPACES + 1; uid++) {
      checkState(uid);
    }
    Set<WindowKey> windows = new HashSet<>(model.counts.keySet());
    windows.add(new WindowKey(1, "clicks", WindowLevel.DAY, 0));
    windows.add(new WindowKey(9, "clicks", WindowLevel.ALL, 0));
    windows.add(new WindowKey(1, "none", WindowLevel.ALL, 0));
    for (WindowKey window : windows) {
      BucketWidth width = model.width(window.namespaceUid(), window.metric());
      long end = width.end(window.level(), window.startMillis());
      Interval interval = new Interval(window.level(), width, window.startMillis(), end);
      checkCounts(window.namespaceUid(), window.metric(), interval);
    }
    for (ModelHistory.Producer producer : history.producers) {
      if (producer.usedAtMillis == history.nowMillis) {
        assertThat(engine.dryRun().lastSequence(producer.session)).isEqualTo(producer.sequence);
      }
    }
  }

  private void checkState(long uid) {
    assertThat(engine.reads().watermarkMillis(uid))
        .isEqualTo(model.watermarks.getOrDefault(uid, Long.MIN_VALUE));
    assertThat(engine.reads().definitionRevision(uid))
        .isEqualTo(
            model.definitions.containsKey(uid) ? model.definitions.get(uid).getRevision() : -1);
    assertThat(engine.reads().definition(uid)).isEqualTo(model.definitions.get(uid));
    for (WindowLevel level : WindowLevel.values()) {
      assertThat(Scans.of(engine).keptFrom(uid, level)).isEqualTo(model.keptFrom(uid, level));
    }
    for (String name : METRICS) {
      checkCounters(uid, name);
      MetricStats stats = engine.stats().metric(uid, name);
      if (engine.history().format() >= 3) {
        // Entries describe storage: a count in several layers is stored several times.
        assertThat(stats.entries()).isGreaterThanOrEqualTo(model.entries(uid, name)[1]);
      } else {
        assertThat(stats.entries()).isEqualTo(model.entries(uid, name)[1]);
      }
      assertThat(stats.pruned()).isZero();
    }
    checkCounters(uid, SLIDING);
  }

  private void checkCounters(long uid, String name) {
    NaiveEngine.Metric metric = new NaiveEngine.Metric(uid, name);
    assertThat(Scans.of(engine).counters(uid, name).lateIncrements())
        .isEqualTo(model.lateIncrements.getOrDefault(metric, 0L));
    assertThat(Scans.of(engine).counters(uid, name).beyondRetention())
        .isEqualTo(model.beyondRetention.getOrDefault(metric, 0L));
    MetricStats stats = engine.stats().metric(uid, name);
    assertThat(stats.hits()).isEqualTo(model.hits.getOrDefault(metric, 0L));
    assertThat(stats.keys()).isEqualTo(model.entries(uid, name)[0]);
  }

  /**
   * A span that starts at or after the first bucket that all the metrics retain. At the base
   * resolution, its width is a multiple of each metric's width.
   */
  private Interval span(long uid, String... metrics) {
    WindowLevel level = WindowLevel.values()[random.nextInt(4)];
    BucketWidth width = BucketWidth.MILLISECOND;
    for (String metric : metrics) {
      width = width.common(model.width(uid, metric));
    }
    if (random.nextInt(3) == 0) {
      width = width.common(ModelHistory.bucket(random));
    }
    long watermark = model.watermarks.getOrDefault(uid, Batches.NOON);
    long back = (long) (100 * DAY * Math.pow(random.nextDouble(), 4));
    long start = width.start(level, watermark - back);
    long keptFrom = Long.MIN_VALUE;
    for (String metric : metrics) {
      keptFrom = Math.max(keptFrom, model.keptFrom(uid, metric, level, width));
    }
    boolean near = keptFrom > watermark - 100 * DAY;
    if (start < keptFrom || (near && random.nextInt(3) == 0)) {
      start = keptFrom;
    }
    long end = start;
    int buckets = 1 + random.nextInt(1 << random.nextInt(12));
    for (int n = 0; n < buckets && (end == start || end <= watermark); n++) {
      end = width.end(level, end);
    }
    Interval span = new Interval(level, width, start, end);
    for (String metric : metrics) {
      assertThat(engine.reads().kept(uid, metric, span).from(level))
          .isEqualTo(model.keptFrom(uid, metric, level, width));
    }
    return span;
  }

  private void checkCounts(long uid, String metric, Interval interval) {
    Ranking all = model.ranking(uid, metric, interval, Integer.MAX_VALUE);
    assertThat(engine.reads().revision(uid, metric, interval)).isEqualTo(all.revision());
    for (int k : new int[] {1, K, Integer.MAX_VALUE}) {
      assertThat(Scans.of(engine).best(uid, metric, interval, k))
          .isEqualTo(NaiveEngine.best(all, k));
    }
    assertThat(Scans.of(engine).total(uid, metric, interval)).isEqualTo(NaiveEngine.total(all));
    // A few keys are enough: the longest ranking above holds every count that is not 0.
    List<ByteString> keys =
        new ArrayList<>(model.keys.getOrDefault(uid, Set.of()).stream().limit(4).toList());
    keys.add(ByteString.copyFromUtf8("never seen"));
    List<Map<ByteString, Long>> buckets = model.buckets(uid, metric, interval);
    for (ByteString key : keys) {
      long[] series = buckets.stream().mapToLong(bucket -> bucket.getOrDefault(key, 0L)).toArray();
      assertThat(engine.reads().series(uid, metric, interval, key.toByteArray())).isEqualTo(series);
      assertThat(engine.reads().count(uid, metric, interval, key.toByteArray()))
          .isEqualTo(Arrays.stream(series).sum());
    }
  }

  /** Ranks, neighbours and pages are all positions in a ranked view. */
  private void checkRanks(long uid, String metric, Interval interval) {
    Ranking all = model.ranking(uid, metric, interval, Integer.MAX_VALUE);
    View view = Scans.of(engine).view(uid, metric, interval);
    assertThat(view.all()).isEqualTo(all);
    for (int i = 0; i < Math.min(5, all.size()); i++) {
      int rank = random.nextInt(all.size());
      assertThat(view.before(all.key(rank), all.count(rank))).isEqualTo(rank);
      Ranking page = view.after(all.key(rank), all.count(rank), 4);
      assertThat(page.size()).isEqualTo(Math.min(4, all.size() - rank - 1));
      for (int row = 0; row < page.size(); row++) {
        assertThat(page.key(row)).isEqualTo(all.key(rank + 1 + row));
      }
    }
    byte[] unknownKey = Batches.bytes("key-\u00fc-" + random.nextInt(9) + "x");
    long count = random.nextInt(9) - 4L;
    Map.Entry<ByteString, Long> row = Map.entry(ByteString.copyFrom(unknownKey), count);
    assertThat(view.before(unknownKey, count))
        .isEqualTo(
            model.sum(uid, metric, interval).entrySet().stream()
                .filter(each -> each.getValue() != 0)
                .filter(each -> NaiveEngine.ORDER.compare(each, row) < 0)
                .count());
  }

  /** The metrics may have different bucket widths. */
  private void checkCriterion(long uid, String... metrics) {
    Interval interval = span(uid, metrics);
    String metric = metrics[random.nextInt(metrics.length)];
    List<String> include = Arrays.stream(metrics).filter(each -> random.nextBoolean()).toList();
    List<Where> where = new ArrayList<>();
    for (int i = random.nextInt(3); i > 0; i--) {
      Filter.Operator comparison = Where.OPERATORS.get(random.nextInt(Where.OPERATORS.size()));
      where.add(
          new Where(metrics[random.nextInt(metrics.length)], comparison, random.nextInt(9) - 3L));
    }
    List<Term> score = new ArrayList<>();
    for (String each : metrics) {
      if (random.nextInt(3) == 0) {
        long weight = random.nextInt(2_001) - 1_000L;
        score.add(new Term(each, weight == 0 ? 1 : weight));
      }
    }
    Map<String, Map<ByteString, Long>> sums = new HashMap<>();
    for (String each : metrics) {
      sums.put(each, model.sum(uid, each, interval));
    }
    Map<ByteString, Long> values = new HashMap<>();
    for (ByteString key : model.keys.getOrDefault(uid, Set.of())) {
      BigInteger value = BigInteger.valueOf(count(sums, metric, key));
      if (!score.isEmpty()) {
        value = BigInteger.ZERO;
        for (Term term : score) {
          long count = count(sums, term.metric(), key);
          value =
              value.add(
                  BigInteger.valueOf(count).multiply(BigInteger.valueOf(term.weightMicros())));
        }
      }
      if (where.stream().allMatch(each -> each.holds(count(sums, each.metric(), key)))) {
        values.put(key, value.longValueExact());
      }
    }
    int k = 1 + random.nextInt(20);

    Top found =
        Scans.of(engine).best(uid, metric, interval, new Criterion(include, where, score), k);

    long revision = model.ranking(uid, metric, interval, 1).revision();
    assertThat(found.ranking()).isEqualTo(NaiveEngine.ranking(values, revision, k));
    for (int i = 0; i < found.ranking().size(); i++) {
      ByteString key = ByteString.copyFrom(found.ranking().key(i));
      List<Long> otherCounts = new ArrayList<>();
      if (!score.isEmpty()) {
        otherCounts.add(count(sums, metric, key));
      }
      include.forEach(each -> otherCounts.add(count(sums, each, key)));
      assertThat(found.beside().get(i)).isEqualTo(otherCounts);
    }
  }

  private static long count(
      Map<String, Map<ByteString, Long>> sums, String metric, ByteString key) {
    return sums.getOrDefault(metric, Map.of()).getOrDefault(key, 0L);
  }

  /** Compares the watermark's hour with a baseline of earlier hours or base-resolution buckets. */
  private void checkGrowth(long uid, String metric) {
    WindowLevel level = random.nextBoolean() ? WindowLevel.HOUR : WindowLevel.MINUTE;
    BucketWidth width = model.width(uid, metric);
    long hour = WindowLevel.HOUR.start(model.watermarks.getOrDefault(uid, Batches.NOON));
    long start =
        Math.max(
            hour - (1L + random.nextInt(168)) * HOUR, model.keptFrom(uid, metric, level, width));
    if (start >= hour || model.keptFrom(uid, metric, WindowLevel.HOUR, width) > hour) {
      return;
    }
    Interval now = Interval.window(WindowLevel.HOUR, hour);
    Growth growth =
        new Growth(
            new Interval(level, width, start, hour),
            1 + random.nextInt((int) HOUR),
            1 + random.nextInt(4));
    Map<ByteString, Long> before = model.sum(uid, metric, growth.baseline());
    Map<ByteString, Long> counts = model.sum(uid, metric, now);
    Map<ByteString, Long> scores = new HashMap<>();
    counts.forEach((key, x) -> {
      long score = growth.scoreMicros(x, before.getOrDefault(key, 0L));
      if (x >= growth.minCount() && score > 0) {
        scores.put(key, score);
      }
    });

    Top found = Scans.of(engine).growing(uid, metric, now, growth, K);

    long revision = model.ranking(uid, metric, now, 1).revision();
    assertThat(found.ranking()).isEqualTo(NaiveEngine.ranking(scores, revision, K));
    for (int i = 0; i < found.ranking().size(); i++) {
      ByteString key = ByteString.copyFrom(found.ranking().key(i));
      assertThat(found.beside().get(i))
          .containsExactly(counts.getOrDefault(key, 0L), before.getOrDefault(key, 0L));
    }
  }

  /** Checks the conflicts and overflows of a batch that would be sent now. */
  private void checkAdmission() {
    AcceptedBatch candidate = history.candidate();
    List<Integer> contradictions =
        IdentifiedRow.of(Batches.columns(candidate)).stream()
            .filter(row ->
                engine
                    .dryRun()
                    .conflicts(
                        candidate.getNamespaceUid(), row, candidate.getAcceptedAtMillis(), null))
            .map(IdentifiedRow::row)
            .toList();
    assertThat(contradictions).isEqualTo(model.contradictions(candidate));
    // Without event ids. EventIdsInRangeTest covers the overflow of duplicates.
    AcceptedBatch unidentified =
        Batches.changed(candidate, batch -> batch.clearEventIds().clearEventIdLengths());
    int[] overflowing =
        engine.dryRun().overflowingRows(unidentified, Batches.columns(unidentified), () -> 0);
    assertThat(Arrays.stream(overflowing).boxed().toList())
        .isEqualTo(model.overflowing(unidentified));
    if (overflowing.length > 0) {
      long pending =
          Batches.message(candidate).getDeltasList().stream()
              .map(Math::abs)
              .reduce(0L, AbsoluteSum::add);
      // A saturated sum is not a bound, and callers handle it separately.
      assertThat(pending == Long.MAX_VALUE || engine.dryRun().couldOverflow(pending)).isTrue();
    }
  }
}
