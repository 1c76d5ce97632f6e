package org.tallyring.query;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.DayOfWeek;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.proto.internal.v1.PageCursor;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.ListRange.Increment;
import org.tallyring.query.merge.ScanMerge;
import org.tallyring.query.plan.Extent;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.TimePlanner;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.plan.Timeline;
import org.tallyring.query.result.KeyRows;
import org.tallyring.query.result.PageTokens;
import org.tallyring.query.result.PeriodResult;
import org.tallyring.query.result.ResultTree;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.Scan;
import org.tallyring.query.text.ResultTable;
import org.tallyring.topology.window.KeptBuckets;

/**
 * Runs queries from their parameters to their tables on random increments in several ranges, and
 * compares them with direct computations on the increments.
 */
final class QueryPropertiesTest {

  private static final long HOUR = 3_600_000;
  private static final long DAY = 24 * HOUR;
  private static final long START = Fixtures.millis("2024-03-01T00:00:00Z");
  private static final int DAYS = 6;
  private static final String PERIOD = "&start=2024-03-01&end=2024-03-07";

  private List<Increment> increments = List.of();
  private int rangeCount;

  static IntStream seeds() {
    return IntStream.range(0, 8);
  }

  /**
   * Small deltas of both signs give ties, zeros and negative counts. No two increments share an
   * hour.
   */
  private Random generate(int seed) {
    Random random = new Random(seed);
    rangeCount = 1 + seed % 4;
    increments =
        IntStream.range(0, DAYS * 24)
            .mapToObj(hour ->
                new Increment(
                    "k" + random.nextInt(25),
                    random.nextInt(3) == 0 ? "sales" : "views",
                    START + hour * HOUR,
                    ListRange.COUNTRIES.get(random.nextInt(3)),
                    random.nextInt(6) - 2))
            .toList();
    return random;
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void topKeysOfATimeAndALabelEqualASortedSum(int seed) {
    Random random = generate(seed);
    int k = 1 + random.nextInt(30);
    long from = START + random.nextInt(48) * HOUR;
    long to = from + (1 + random.nextInt(96)) * HOUR;
    String query =
        "by=key&where=country!=FR&k="
            + k
            + "&start="
            + Instant.ofEpochMilli(from)
            + "&end="
            + Instant.ofEpochMilli(to);
    Map<String, Long> counts =
        sums(
            "views",
            Increment::key,
            each ->
                !each.country().equals("FR")
                    && from <= each.timeMillis()
                    && each.timeMillis() < to);

    assertThat(rows(query)).isEqualTo(ranking(counts, false).stream().limit(k).toList());
    assertThat(rows(query + "&order=asc"))
        .isEqualTo(ranking(counts, true).stream().limit(k).toList());
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void conditionsAndKeyFiltersSelectKeys(int seed) {
    generate(seed);
    Map<String, Long> sales = sums("sales", Increment::key, each -> true);
    Map<String, Long> views =
        sums(
            "views",
            Increment::key,
            each -> each.key().startsWith("k1") && sales.getOrDefault(each.key(), 0L) <= 1);
    String filters = "prefix=k1&where=sales<=1";

    assertThat(rows("by=key&k=100&" + filters)).isEqualTo(ranking(views, false));
    assertThat(rows("keys=true&" + filters))
        .containsExactly(
            List.of(
                views.values().stream().mapToLong(Long::longValue).sum(),
                views.values().stream().filter(count -> count != 0).count()));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void namedKeysAreRankedWithTheirOwnCounts(int seed) {
    generate(seed);
    Set<String> named = Set.of("k3", "k4", "k17");

    assertThat(rows("by=key&key=k3&key=k17&key=absent&key=k4&key=k3" + PERIOD))
        .isEqualTo(
            ranking(sums("views", Increment::key, each -> named.contains(each.key())), false));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void scoresAreWeightedSums(int seed) {
    generate(seed);
    Map<String, Long> micros = new TreeMap<>();
    increments.forEach(each ->
        micros.merge(
            each.key(),
            each.delta() * (each.metric().equals("views") ? 250_000 : -2_000_000),
            Long::sum));

    assertThat(run("by=key&k=100&score=0.25*views+-2*sales").getTotal().getRowsList())
        .map(row ->
            List.<Object>of(row.getRank(), row.getKey().toStringUtf8(), row.getScoreMicros()))
        .isEqualTo(ranking(micros, false));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void groupsByLabelStepAndWeekdayAreSums(int seed) {
    generate(seed);

    assertThat(rows("by=country"))
        .isEqualTo(
            ranking(sums("views", Increment::country, each -> true), false).stream()
                .map(row -> row.subList(1, 3))
                .toList());
    assertThat(run("step=day" + PERIOD).getTotal().getRowsList())
        .map(QueryRow::getCount)
        .isEqualTo(List.copyOf(sums("views", each -> "day " + day(each), each -> true).values()));
    Map<String, Long> byWeekday =
        sums(
            "views",
            each ->
                Instant.ofEpochMilli(each.timeMillis())
                    .atZone(ZoneOffset.UTC)
                    .getDayOfWeek()
                    .name(),
            each -> true);
    assertThat(run("by=weekday" + PERIOD).getTotal().getRowsList())
        .map(QueryRow::getCount)
        .isEqualTo(
            Stream.of(DayOfWeek.values())
                .map(day -> byWeekday.getOrDefault(day.name(), 0L))
                .toList());
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void pagesConcatenateToTheRankingAndTiesShareARankAcrossPages(int seed) {
    int size = 1 + generate(seed).nextInt(5);
    Map<String, Long> counts = sums("views", Increment::key, each -> true);
    List<List<Object>> pages = new ArrayList<>();
    String token = "";
    do {
      String query = "ties=equal&page_size=" + size + "&page_token=" + token;
      pages.addAll(rows(query));
      token = run(query).getNextPageToken();
    } while (!token.isEmpty() && pages.size() <= counts.size());

    assertThat(pages)
        .isEqualTo(
            ranking(counts, false).stream()
                .map(row ->
                    List.of(
                        1
                            + counts.values().stream()
                                .filter(other -> other != 0 && other > (long) row.get(2))
                                .count(),
                        row.get(1),
                        row.get(2)))
                .toList());
  }

  /** One probe takes a pass over the keys, and many take a sort and binary searches. */
  @ParameterizedTest
  @MethodSource("seeds")
  void probesFindEachKeyAndItsNeighbors(int seed) {
    generate(seed);
    List<List<Object>> expected = ranking(sums("views", Increment::key, each -> true), false);
    QueryPlan plan = Fixtures.plan("by=key");
    ScanPlan scan = time(plan).scan();
    List<Probe> all =
        KeyRows.probes(scan(scan, RowSelection.newBuilder().setK(100)), (group, key) -> true);
    ScanResponse sorted = scan(scan, RowSelection.newBuilder().addAllProbes(all).setNeighbors(2));

    for (int i = 0; i < expected.size(); i++) {
      ScanResponse single =
          scan(scan, RowSelection.newBuilder().addProbes(all.get(i)).setNeighbors(2));
      assertThat(KeyRows.located(plan, List.of(all.get(i)), single).values().iterator().next())
          .map(row -> List.<Object>of(row.getRank(), row.getKey().toStringUtf8(), row.getCount()))
          .isEqualTo(expected.subList(Math.max(0, i - 2), Math.min(expected.size(), i + 3)));
      assertThat(sorted.getGroups(0).getPositions(i))
          .isEqualTo(single.getGroups(0).getPositions(0));
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aFunnelCountsTheKeysThatTookItsStepsInOrder(int seed) {
    generate(seed);
    List<String> steps = List.of("views", "sales", "views");
    Map<String, Integer> taken = new HashMap<>();
    long[] reached = new long[steps.size()];
    for (Increment each : increments) {
      int next = taken.getOrDefault(each.key(), 0);
      if (next < steps.size() && each.delta() > 0 && each.metric().equals(steps.get(next))) {
        taken.put(each.key(), next + 1);
        reached[next]++;
      }
    }

    assertThat(rows("steps=views,sales,views" + PERIOD))
        .containsExactly(
            List.of("views", reached[0]),
            List.of("sales", reached[1]),
            List.of("views", reached[2]));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void cohortsFollowKeysFromTheirFirstActiveDay(int seed) {
    generate(seed);
    // Activity before the period is a net count, which a negative delta could cancel.
    increments = increments.stream().filter(each -> each.delta() > 0).toList();
    Map<String, Integer> firstDay = new HashMap<>();
    Map<List<Long>, Long> expected = new HashMap<>();
    for (int day = 0; day < DAYS; day++) {
      int today = day;
      sums("views", Increment::key, each -> day(each) == today)
          .keySet()
          .forEach(key -> {
            int first = firstDay.computeIfAbsent(key, absent -> today);
            // The query starts on day 2, so keys that were active before are in no cohort.
            if (first >= 2) {
              expected.merge(List.of(START + first * DAY, START + today * DAY), 1L, Long::sum);
            }
          });
    }

    Map<List<Long>, Long> actual = new HashMap<>();
    for (QueryRow cohort :
        run("cohorts=true&step=day&start=2024-03-03&end=2024-03-07").getTotal().getRowsList()) {
      cohort.getRowsList().stream()
          .filter(step -> step.getCount() > 0)
          .forEach(step ->
              actual.put(
                  List.of(
                      ProtoTimes.millis(cohort.getStartTime()),
                      ProtoTimes.millis(step.getStartTime())),
                  step.getCount()));
    }
    assertThat(actual).isEqualTo(expected);
  }

  private static int day(Increment increment) {
    return (int) ((increment.timeMillis() - START) / DAY);
  }

  private Map<String, Long> sums(
      String metric, Function<Increment, String> group, Predicate<Increment> filter) {
    return increments.stream()
        .filter(each -> each.metric().equals(metric) && filter.test(each))
        .collect(
            Collectors.groupingBy(group, TreeMap::new, Collectors.summingLong(Increment::delta)));
  }

  /** Rank, name and value of all values but 0. Ties are ordered by name. */
  private static List<List<Object>> ranking(Map<String, Long> values, boolean ascending) {
    List<List<Object>> rows = new ArrayList<>();
    new TreeMap<>(values)
        .entrySet().stream()
            .filter(entry -> entry.getValue() != 0)
            .sorted(
                Comparator.comparingLong(entry -> ascending ? entry.getValue() : -entry.getValue()))
            .forEachOrdered(
                entry -> rows.add(List.of(rows.size() + 1L, entry.getKey(), entry.getValue())));
    return rows;
  }

  private List<List<Object>> rows(String query) {
    return ResultTable.of(Fixtures.plan(query).request(), run(query)).rows();
  }

  private QueryResponse run(String query) {
    QueryPlan plan = Fixtures.plan(query);
    PageCursor cursor =
        plan.request().getPageToken().isEmpty()
            ? PageCursor.newBuilder().setRangeCount(1).setQueryHash(PageTokens.hash(plan)).build()
            : PageTokens.read(plan, 1);
    RowSelection.Builder rows = RowSelection.newBuilder().setK(plan.k());
    if (cursor.hasLast()) {
      rows.setAfter(cursor.getLast());
    }
    TimedScan time = time(plan);
    ScanResponse found = scan(time.scan(), rows);
    return ResultTree.build(
        plan,
        new PeriodResult(time, found, KeyRows.top(plan, found, plan.k(), cursor), rangeCount),
        null,
        cursor);
  }

  private static TimedScan time(QueryPlan plan) {
    Extent extent = new Extent(START, START + DAYS * DAY, KeptBuckets.EVERYTHING);
    return TimePlanner.plan(
        plan, Timeline.of(plan, Fixtures.NOW, KeptBuckets.EVERYTHING, Optional.of(extent)));
  }

  private ScanResponse scan(ScanPlan plan, RowSelection.Builder rows) {
    ScanMerge merge = new ScanMerge(ScanRequest.newBuilder().setPlan(plan).setRows(rows).build());
    Scan scan = new Scan(plan, Namespaces.calendar(Fixtures.NAMESPACE));
    for (int id = 0; id < rangeCount; id++) {
      int rangeId = id;
      ListRange range =
          new ListRange(
              increments.stream()
                  .filter(each -> Math.floorMod(each.key().hashCode(), rangeCount) == rangeId)
                  .toList(),
              plan);
      merge.add(
          new RangeScan(scan, range, () -> {})
              .run(rows.build(), range::holds).toBuilder()
                  .addRanges(RangeVersion.newBuilder().setRangeId(id))
                  .build());
    }
    return merge.result();
  }
}
