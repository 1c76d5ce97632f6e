package org.tallyring.benchmarks.aging;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.tallyring.client.Counts;
import org.tallyring.client.Query;
import org.tallyring.client.TallyringClient;
import org.tallyring.client.TopK;
import org.tallyring.client.WindowSelection;
import org.tallyring.load.keys.ZipfKeys;
import org.tallyring.topology.window.WindowLevel;

/** The generator's own counts, and their comparison with the server's. */
final class AgingCounts {

  static final String METRIC = "events";

  static final int SPAN_DAYS = 365;

  private static final List<String> COUNTRIES = names("c", AgingWorkload.COUNTRY_COUNT);
  private static final List<String> DEVICES = names("d", AgingWorkload.DEVICE_COUNT);
  private static final int TOP = 100;

  private final long endMillis;
  private final Duration span;
  private final long[] allTime = new long[AgingWorkload.KEYS];
  private final long[] inSpan = new long[AgingWorkload.KEYS];
  private final long[] countries = new long[AgingWorkload.COUNTRY_COUNT];

  /** Daily totals, indexed by the number of days before the end. */
  private final long[] days;

  AgingCounts(long endMillis, int dayCount) {
    this.endMillis = endMillis;
    this.span = Duration.ofDays(Math.min(SPAN_DAYS, dayCount));
    this.days = new long[dayCount];
  }

  private static List<String> names(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(number -> prefix + number).toList();
  }

  static String country(int number) {
    return COUNTRIES.get(number);
  }

  static String device(int number) {
    return DEVICES.get(number);
  }

  void add(AgingWorkload.Day day, AgingWorkload.Event event) {
    allTime[event.rank()] += event.delta();
    inSpan[event.rank()] += day.daysLeft() < SPAN_DAYS ? event.delta() : 0;
    days[day.daysLeft()] += event.delta();
    if (event.country() >= 0) {
      countries[event.country()] += event.delta();
    }
  }

  /**
   * The last year, or the whole run if that is shorter.
   *
   * @param daysShorter days to remove from the span, to avoid cached results
   */
  WindowSelection span(int daysShorter) {
    return WindowSelection.lastUntil(
        span.minusDays(daysShorter), Instant.ofEpochMilli(endMillis - 1));
  }

  /**
   * Compares every key's count of all time and of the span, the span's top keys, each day's total,
   * and the totals by country.
   *
   * @return the differences
   */
  List<String> compare(TallyringClient client) {
    List<String> differences = new ArrayList<>();
    compareKeys(client, WindowSelection.allTime(), allTime, differences);
    compareKeys(client, span(0), inSpan, differences);
    List<Long> top =
        client.topK(METRIC, span(0), TOP).items().stream().map(TopK.Item::count).toList();
    List<Long> expectedTop =
        Arrays.stream(inSpan).boxed().sorted(Comparator.reverseOrder()).limit(TOP).toList();
    compareValue("top " + TOP, top, expectedTop, differences);
    for (int daysLeft = 0; daysLeft < Math.min(SPAN_DAYS, days.length); daysLeft++) {
      Instant day = Instant.ofEpochMilli(endMillis - (daysLeft + 1) * AgingWorkload.Day.MILLIS);
      TopK ofDay = client.topK(METRIC, WindowSelection.at(WindowLevel.DAY, day), 1);
      compareValue(
          "total of " + day, ofDay.totalCount(), OptionalLong.of(days[daysLeft]), differences);
    }
    if (countries[0] > 0) {
      Map<String, Long> expected = new TreeMap<>();
      IntStream.range(0, countries.length).forEach(i -> expected.put(country(i), countries[i]));
      Map<String, Long> counted = new TreeMap<>();
      client
          .query(Query.of(METRIC).by("country").k(countries.length))
          .rows()
          .forEach(row -> counted.put(row.value(), row.count()));
      compareValue("countries", counted, expected, differences);
    }
    return differences;
  }

  private static void compareKeys(
      TallyringClient client, WindowSelection window, long[] expected, List<String> differences) {
    for (int first = 0; first < expected.length; first += TallyringClient.MAX_KEYS) {
      List<String> keys =
          IntStream.range(first, first + TallyringClient.MAX_KEYS).mapToObj(ZipfKeys::key).toList();
      Counts counts = client.count(METRIC, keys, window);
      for (int i = 0; i < keys.size(); i++) {
        long counted = counts.byKey().getOrDefault(keys.get(i), 0L);
        if (counted != expected[first + i]) {
          compareValue(keys.get(i) + " in " + window, counted, expected[first + i], differences);
        }
      }
    }
  }

  private static void compareValue(
      String what, Object counted, Object expected, List<String> differences) {
    if (!counted.equals(expected)) {
      differences.add(what + ": " + counted + " (expected: " + expected + ")");
    }
  }
}
