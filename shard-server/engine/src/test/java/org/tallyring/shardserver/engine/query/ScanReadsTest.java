package org.tallyring.shardserver.engine.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Collections2;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.NaiveEngine;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.Scans;
import org.tallyring.shardserver.engine.Scans.Criterion;
import org.tallyring.shardserver.engine.Scans.Growth;
import org.tallyring.shardserver.engine.Scans.Term;
import org.tallyring.shardserver.engine.Scans.Top;
import org.tallyring.shardserver.engine.Scans.View;
import org.tallyring.shardserver.engine.Scans.Where;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.state.CountsVersion;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Rankings by more than one count, views and growth against full sorts of plain maps. jqwik reports
 * the seed of a run that fails, and {@code seed} alone determines it.
 */
final class ScanReadsTest {

  private static final long HOUR = 3_600_000;
  private static final long MAX_WEIGHT_MICROS = 1_000_000_000_000_000L;
  private static final Interval NOON_HOUR = Interval.window(WindowLevel.HOUR, Batches.NOON);
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);
  private static final Interval FIVE_HOURS =
      new Interval(WindowLevel.HOUR, Batches.NOON - 4 * HOUR, Batches.NOON + HOUR);
  private static final String[] METRICS = {"clicks", "views", "purchases", "returns"};

  /** Counts as a map, and an engine with the same counts. */
  private static final class World {

    final Random random;
    final RangeEngine engine = new RangeEngine(0);
    final Map<String, Map<Long, Map<String, Long>>> hours = new HashMap<>();
    final Map<String, Map<String, Long>> sums = new HashMap<>();
    final int keys;

    World(long seed) {
      random = new Random(seed);
      keys = 1 + random.nextInt(random.nextInt(8) == 0 ? 3_000 : 60);
      int batches = 1 + random.nextInt(6);
      for (int i = 0; i < batches; i++) {
        more();
      }
    }

    /** Few deltas, so that ties are common; some are negative, some cancel out. */
    void more() {
      sums.clear();
      Batches batch = Batches.batch();
      int rows = 1 + random.nextInt(3 * keys);
      for (int i = 0; i < rows; i++) {
        String metric = METRICS[random.nextInt(METRICS.length)];
        String key = key(random.nextInt(keys));
        long delta = random.nextInt(5) - 1L;
        delta = delta == 0 ? -2 : delta;
        long hour = Batches.NOON - random.nextInt(7) * HOUR;
        batch.row(metric, key, delta, hour + random.nextInt(3_000_000));
        hours
            .computeIfAbsent(metric, _ -> new HashMap<>())
            .computeIfAbsent(hour, _ -> new HashMap<>())
            .merge(key, delta, Long::sum);
      }
      engine.apply(batch.entry());
    }

    private static String key(int number) {
      return number % 3 == 0
          ? "prefix-of-eight-" + number
          : number % 3 == 1 ? "k" + number : "\u00fc" + number;
    }

    /** Computed once between two changes: a test asks for every key. */
    Map<String, Long> counts(String metric, Interval interval) {
      return sums.computeIfAbsent(metric + interval, _ -> sum(metric, interval));
    }

    private Map<String, Long> sum(String metric, Interval interval) {
      Map<String, Long> sum = new HashMap<>();
      hours
          .getOrDefault(metric, Map.of())
          .forEach((hour, counts) -> {
            if (interval.level() == WindowLevel.ALL
                || (hour >= interval.startMillis() && hour < interval.endMillis())) {
              counts.forEach((key, count) -> sum.merge(key, count, Long::sum));
            }
          });
      sum.values().removeIf(count -> count == 0);
      return sum;
    }

    Interval interval() {
      return switch (random.nextInt(3)) {
        case 0 -> NOON_HOUR;
        case 1 -> FIVE_HOURS;
        default -> ALL;
      };
    }

    String metric() {
      return METRICS[random.nextInt(METRICS.length)];
    }
  }

  @Property(tries = 100)
  void theBestByAnyCriterionAreThoseOfAFullSort(@ForAll long seed) {
    World world = new World(seed);
    Interval interval = world.interval();
    String metric = world.metric();
    Criterion criterion = criterion(world);
    int k = 1 + world.random.nextInt(20);

    Top found = Scans.of(world.engine).best(Batches.UID, metric, interval, criterion, k);

    Map<String, Long> values = new HashMap<>();
    Set<String> keys = new HashSet<>(world.counts(metric, interval).keySet());
    criterion.score().forEach(term -> keys.addAll(world.counts(term.metric(), interval).keySet()));
    for (String key : keys) {
      boolean admitted =
          criterion.where().stream()
              .allMatch(filter -> filter.holds(count(world, filter.metric(), interval, key)));
      BigInteger value = BigInteger.valueOf(count(world, metric, interval, key));
      if (!criterion.score().isEmpty()) {
        value = BigInteger.ZERO;
        for (Term term : criterion.score()) {
          value =
              value.add(
                  BigInteger.valueOf(term.weightMicros())
                      .multiply(BigInteger.valueOf(count(world, term.metric(), interval, key))));
        }
      }
      if (admitted && value.signum() != 0) {
        values.put(key, value.longValueExact());
      }
    }
    List<Map.Entry<ByteString, Long>> sorted = sorted(values);
    assertThat(rows(found.ranking())).isEqualTo(sorted.subList(0, Math.min(k, sorted.size())));
    for (int i = 0; i < found.ranking().size(); i++) {
      String key = ByteString.copyFrom(found.ranking().key(i)).toStringUtf8();
      List<Long> beside = new ArrayList<>();
      if (!criterion.score().isEmpty()) {
        beside.add(count(world, metric, interval, key));
      }
      criterion.include().forEach(each -> beside.add(count(world, each, interval, key)));
      assertThat(found.beside().get(i)).isEqualTo(beside);
    }
  }

  private static Criterion criterion(World world) {
    Random random = world.random;
    List<String> include = Arrays.stream(METRICS).filter(metric -> random.nextBoolean()).toList();
    List<Where> where = new ArrayList<>();
    for (int i = random.nextInt(3); i > 0; i--) {
      where.add(
          new Where(
              world.metric(),
              Where.OPERATORS.get(random.nextInt(Where.OPERATORS.size())),
              random.nextInt(9) - 3L));
    }
    List<Term> score = new ArrayList<>();
    for (String metric : METRICS) {
      if (random.nextInt(3) == 0) {
        long weight = random.nextInt(4_000_001) - 2_000_000L;
        score.add(new Term(metric, weight == 0 ? 1 : weight));
      }
    }
    return new Criterion(include, where, score);
  }

  @Test
  void theBestByScoreNeedNotBeAmongTheBestByCount() {
    RangeEngine engine = new RangeEngine(0);
    Batches batch = Batches.batch();
    for (int i = 0; i < 50; i++) {
      batch.row("clicks", "popular-" + i, 1_000 + i, Batches.NOON);
    }
    engine.apply(
        batch
            .row("purchases", "bought", 200, Batches.NOON)
            .row("clicks", "bought", 1, Batches.NOON)
            .row("purchases", "never-clicked", 199, Batches.NOON)
            .entry());

    Top found =
        Scans.of(engine)
            .best(
                Batches.UID,
                "clicks",
                ALL,
                new Criterion(
                    List.of(),
                    List.of(),
                    List.of(new Term("clicks", 1_000_000), new Term("purchases", 10_000_000))),
                2);

    assertThat(rows(found.ranking()))
        .isEqualTo(
            List.of(
                Map.entry(ByteString.copyFromUtf8("bought"), 2_001_000_000L),
                Map.entry(ByteString.copyFromUtf8("never-clicked"), 1_990_000_000L)));
    assertThat(found.beside()).containsExactly(List.of(1L), List.of(0L));
  }

  @Test
  void thePreviousWindowIsTheLatestInWhichAnythingWasCounted() {
    RangeEngine engine = new RangeEngine(0);
    engine.apply(
        Batches.batch()
            .row("clicks", "a", 1, Batches.NOON - 50 * HOUR)
            // Counts that cancel out are counts.
            .row("clicks", "a", 1, Batches.NOON - 3 * HOUR)
            .row("clicks", "a", -1, Batches.NOON - 3 * HOUR)
            .row("clicks", "a", 1, Batches.NOON)
            .entry());
    Scans reads = Scans.of(engine);

    assertThat(reads.previousWindow(Batches.UID, "clicks", NOON_HOUR))
        .hasValue(Batches.NOON - 3 * HOUR);
    assertThat(
            reads.previousWindow(
                Batches.UID, "clicks", Interval.window(WindowLevel.HOUR, Batches.NOON - 3 * HOUR)))
        .hasValue(Batches.NOON - 50 * HOUR);
    assertThat(
            reads.previousWindow(
                Batches.UID, "clicks", Interval.window(WindowLevel.HOUR, Batches.NOON - 50 * HOUR)))
        .isEmpty();
    assertThat(reads.previousWindow(Batches.UID, "views", NOON_HOUR)).isEmpty();
  }

  @Test
  void aScoreThatLeaves64BitsIsRefusedAndOneThatComesBackIsNot() {
    RangeEngine engine = new RangeEngine(0);
    engine.apply(
        Batches.batch()
            .row("clicks", "k", Long.MAX_VALUE, Batches.NOON)
            .row("views", "k", Long.MAX_VALUE - 1, Batches.NOON)
            .entry());
    Term clicks = new Term("clicks", MAX_WEIGHT_MICROS);
    Term views = new Term("views", -MAX_WEIGHT_MICROS);

    Top cancelled = Scans.of(engine).best(Batches.UID, "clicks", ALL, scored(clicks, views), 1);

    assertThat(cancelled.ranking().count(0)).isEqualTo(MAX_WEIGHT_MICROS);
    assertThatThrownBy(() -> Scans.of(engine).best(Batches.UID, "clicks", ALL, scored(clicks), 1))
        .hasMessageContaining("score: beyond 64 bits");
    Criterion limited =
        new Criterion(
            List.of(),
            List.of(new Where("views", Filter.Operator.OPERATOR_BELOW, 10)),
            List.of(clicks));
    assertThat(Scans.of(engine).best(Batches.UID, "clicks", ALL, limited, 1).ranking().size())
        .as("a key that is not ranked has no score")
        .isZero();
  }

  private static Criterion scored(Term... terms) {
    return new Criterion(List.of(), List.of(), List.of(terms));
  }

  @Property(tries = 100)
  void aViewHasEveryPositionOfAFullSortWhileCountingContinues(@ForAll long seed) {
    World world = new World(seed);
    Interval interval = world.interval();
    String metric = world.metric();
    RangeScan frozen =
        Scans.of(world.engine)
            .freeze(
                Batches.UID, interval, Scans.plan(metric, interval, Map.of()).setRankKeys(true));
    List<Map.Entry<ByteString, Long>> sorted = sorted(world.counts(metric, interval));
    world.more();
    View view = new View(frozen.view());
    world.more();

    assertThat(rows(view.all())).isEqualTo(sorted);
    for (int place = 0; place < sorted.size(); place += 1 + sorted.size() / 100) {
      byte[] key = sorted.get(place).getKey().toByteArray();
      long count = sorted.get(place).getValue();
      assertThat(view.before(key, count)).isEqualTo(place);
      assertThat(view.before(key, Long.MIN_VALUE))
          .as("without the key's own row")
          .isEqualTo(sorted.size() - 1);
      assertThat(rows(view.after(key, count, 3)))
          .isEqualTo(sorted.subList(place + 1, Math.min(sorted.size(), place + 4)));
    }
    for (int i = 0; i < 20; i++) {
      ByteString key = ByteString.copyFromUtf8("other" + world.random.nextInt(9));
      long count = world.random.nextInt(13) - 3L;
      Map.Entry<ByteString, Long> row = Map.entry(key, count);
      assertThat(view.before(key.toByteArray(), count))
          .isEqualTo(sorted.stream().filter(e -> NaiveEngine.ORDER.compare(e, row) < 0).count());
    }
  }

  @Test
  void theStateOfAnIntervalChangesWithItsCountsOnly() {
    RangeEngine engine = new RangeEngine(0);
    engine.apply(Batches.batch().row("a", 1).entry());
    List<CountsVersion> before = Scans.of(engine).state(Batches.UID, Batches.METRIC, FIVE_HOURS);

    engine.apply(Batches.batch().row(Batches.METRIC, "a", 1, Batches.NOON - 9 * HOUR).entry());
    engine.apply(Batches.batch().row("views", "a", 1, Batches.NOON).entry());
    assertThat(Scans.of(engine).state(Batches.UID, Batches.METRIC, FIVE_HOURS)).isEqualTo(before);

    engine.apply(Batches.batch().row(Batches.METRIC, "a", 1, Batches.NOON - HOUR).entry());
    List<CountsVersion> after = Scans.of(engine).state(Batches.UID, Batches.METRIC, FIVE_HOURS);
    assertThat(after).isNotEqualTo(before);

    engine.apply(Batches.deletion(Batches.UID));
    assertThat(Scans.of(engine).state(Batches.UID, Batches.METRIC, FIVE_HOURS)).isNotEqualTo(after);
    assertThat(view(engine, FIVE_HOURS).size()).isZero();
  }

  private static Ranking view(RangeEngine engine, Interval interval) {
    return Scans.of(engine).view(Batches.UID, Batches.METRIC, interval).all();
  }

  @Property(tries = 100)
  void theKeysThatGrowMostAreThoseOfAFullSort(@ForAll long seed) {
    World world = new World(seed);
    String metric = world.metric();
    Interval baseline =
        new Interval(
            WindowLevel.HOUR, Batches.NOON - (1 + world.random.nextInt(6)) * HOUR, Batches.NOON);
    Growth growth =
        new Growth(baseline, 1 + world.random.nextInt(3_600_000), 1 + world.random.nextInt(4));
    int k = 1 + world.random.nextInt(20);

    Top found = Scans.of(world.engine).growing(Batches.UID, metric, NOON_HOUR, growth, k);

    Map<String, Long> before = world.counts(metric, baseline);
    Map<String, Long> scores = new HashMap<>();
    world
        .counts(metric, NOON_HOUR)
        .forEach((key, x) -> {
          long score = growth.scoreMicros(x, before.getOrDefault(key, 0L));
          if (x >= growth.minCount() && score > 0) {
            scores.put(key, score);
          }
        });
    List<Map.Entry<ByteString, Long>> sorted = sorted(scores);
    assertThat(found.ranking().size()).isEqualTo(Math.min(k, sorted.size()));
    for (int i = 0; i < found.ranking().size(); i++) {
      // The last bit of a double may differ with the order of multiplications.
      assertThat(found.ranking().count(i))
          .isBetween(sorted.get(i).getValue() - 1, sorted.get(i).getValue() + 1);
      String key = ByteString.copyFrom(found.ranking().key(i)).toStringUtf8();
      assertThat(found.beside().get(i))
          .containsExactly(count(world, metric, NOON_HOUR, key), before.getOrDefault(key, 0L));
    }
  }

  @Property(tries = 200)
  void aFunnelIsBoundedByTheBestAndWorstOrderWithinBuckets(@ForAll long seed) {
    Random random = new Random(seed);
    List<String> steps =
        random.ints(random.nextInt(2, 6), 0, 3).mapToObj(metric -> METRICS[metric]).toList();
    ScanPlan.Builder plan =
        Scans.plan(steps.get(0), FIVE_HOURS, Map.of())
            .setKind(ScanPlan.Kind.KIND_FUNNEL)
            .setOutputs(steps.size());
    steps.stream().skip(1).forEach(step -> plan.addColumnsBuilder().setMetric(step));
    Batches batch = Batches.batch();
    Set<Integer> progress = Set.of(0);
    for (long hour = FIVE_HOURS.startMillis(); hour < FIVE_HOURS.endMillis(); hour += HOUR) {
      plan.addSlicesBuilder().addAdded(Intervals.toProto(FIVE_HOURS.bucket(hour)));
      List<String> events =
          random.ints(random.nextInt(1, 5), 0, 3).mapToObj(metric -> METRICS[metric]).toList();
      for (String event : events) {
        batch.row(event, "user", 1, hour);
      }
      progress = afterEveryOrder(steps, progress, events);
    }
    RangeEngine engine = new RangeEngine(0);
    engine.apply(batch.entry());

    List<Sum> sums =
        Scans.of(engine)
            .freeze(Batches.UID, FIVE_HOURS, plan)
            .run(RowSelection.getDefaultInstance(), key -> true)
            .getGroups(0)
            .getSumsList();

    assertThat(Lists.transform(sums, Sum::getCount))
        .containsExactlyElementsOf(
            Stream.of(Collections.max(progress), Collections.min(progress))
                .flatMap(taken ->
                    IntStream.range(0, steps.size()).mapToObj(step -> step < taken ? 1L : 0L))
                .toList());
  }

  /** The numbers of steps that a user may have taken after some more events. */
  private static Set<Integer> afterEveryOrder(
      List<String> steps, Set<Integer> before, List<String> events) {
    Set<Integer> after = new HashSet<>();
    for (List<String> order : Collections2.permutations(events)) {
      for (int start : before) {
        int taken = start;
        for (String event : order) {
          taken += taken < steps.size() && steps.get(taken).equals(event) ? 1 : 0;
        }
        after.add(taken);
      }
    }
    return after;
  }

  @Test
  void aNamespaceThatIsNotKnownHasEmptyRankings() {
    RangeEngine engine = new RangeEngine(0);
    assertThat(Scans.of(engine).best(9, "clicks", ALL, scored(), 5).ranking().size()).isZero();
    assertThat(view(engine, ALL).size()).isZero();
  }

  private static long count(World world, String metric, Interval interval, String key) {
    return world.counts(metric, interval).getOrDefault(key, 0L);
  }

  private static List<Map.Entry<ByteString, Long>> sorted(Map<String, Long> values) {
    return values.entrySet().stream()
        .map(entry -> Map.entry(ByteString.copyFromUtf8(entry.getKey()), entry.getValue()))
        .sorted(NaiveEngine.ORDER)
        .toList();
  }

  private static List<Map.Entry<ByteString, Long>> rows(Ranking ranking) {
    List<Map.Entry<ByteString, Long>> rows = new ArrayList<>();
    for (int i = 0; i < ranking.size(); i++) {
      rows.add(Map.entry(ByteString.copyFrom(ranking.key(i)), ranking.count(i)));
    }
    return rows;
  }
}
