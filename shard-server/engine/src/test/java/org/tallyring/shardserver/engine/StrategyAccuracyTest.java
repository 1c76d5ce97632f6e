package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.tallyring.shardserver.engine.Batches.UID;
import static org.tallyring.shardserver.engine.Batches.bytes;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Morris;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.strategy.MorrisScale;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Checks the approximate strategies against exact counts of generated events. The profile {@code
 * long} adds public data sets if they are present.
 */
final class StrategyAccuracyTest {

  private static final Path DATA =
      Path.of(System.getProperty("tally.data", "../../../shared/data"));
  private static final String GENERATED = "generated";
  private static final String HIGGS = "higgs";
  private static final String KOSARAK = "kosarak-prefix";
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);
  private static final int BATCH_ROWS = 1000;

  private final RangeEngine engine = new RangeEngine(0);
  private Batches batch = Batches.batch();
  private int rows;

  private record Event(String key, String user, long timeMillis, String type) {}

  @BeforeAll
  static void reportAbsentData() {
    if (Tier.isSoak() && !Files.isDirectory(DATA)) {
      System.out.println(
          "No public data sets in " + DATA + ": strategies are tested on generated data only.");
    }
  }

  static List<String> sets() {
    return Tier.isSoak() && Files.isDirectory(DATA)
        ? List.of(GENERATED, HIGGS, KOSARAK)
        : List.of(GENERATED);
  }

  static List<String> setsWithTimes() {
    return sets().stream().filter(set -> !set.equals(KOSARAK)).toList();
  }

  /** Generates two days of Zipf-distributed events. Of 300,000, about 300 keys get 100 or more. */
  private static List<Event> generate(int size) {
    Random random = new Random(20_120_704);
    List<Event> events = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      events.add(
          new Event(
              "key-" + (int) StrictMath.pow(20_000, random.nextDouble()),
              "user-" + random.nextInt(size),
              Batches.NOON + Duration.ofDays(2).toMillis() * i / size,
              random.nextInt(4) == 0 ? "reply" : "retweet"));
    }
    return events;
  }

  /** Applies a data set and returns the exact count of each key. */
  private Map<String, Long> replay(String set) throws IOException {
    if (set.equals(GENERATED)) {
      Map<String, Long> counts = new HashMap<>();
      for (Event event : generate(300_000)) {
        hit(event.key(), event.user(), event.timeMillis());
        counts.merge(event.key(), 1L, Long::sum);
      }
      flush();
      return counts;
    }
    if (set.equals(HIGGS)) {
      replayHiggs();
    } else {
      replayKosarak();
    }
    return truth(set, "*");
  }

  private void use(MetricDefinition.Builder metric) {
    engine.apply(
        Batches.definition(
            NamespaceDefinition.newBuilder()
                .setName(Batches.NAMESPACE)
                .setUid(UID)
                .setRevision(1)
                .addMetrics(metric.setName("m"))));
  }

  private void hit(String key, String user, long timeMillis) {
    batch.row("m", key, user, 1, timeMillis);
    if (++rows % BATCH_ROWS == 0) {
      flush();
    }
  }

  private void flush() {
    engine.apply(batch.entry());
    batch = Batches.batch();
  }

  private static BufferedReader open(String set, String file) throws IOException {
    Path path = DATA.resolve(set).resolve(file);
    InputStream in = Files.newInputStream(path);
    return new BufferedReader(
        new InputStreamReader(
            file.endsWith(".gz") ? new GZIPInputStream(in) : in, StandardCharsets.UTF_8));
  }

  private void replayHiggs() throws IOException {
    try (BufferedReader in = open(HIGGS, "higgs-activity_time.txt.gz")) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        String[] fields = line.split(" ");
        hit(fields[1], fields[0], Long.parseLong(fields[2]) * 1000);
      }
    }
    flush();
  }

  private void replayKosarak() throws IOException {
    try (BufferedReader in = open(KOSARAK, "kosarak-first-36682-lines.dat.gz")) {
      int session = 0;
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        session++;
        for (String item : line.trim().split(" ")) {
          hit(item, "session-" + session, Batches.NOON);
        }
      }
    }
    flush();
  }

  private static Map<String, Long> truth(String set, String type) throws IOException {
    Map<String, Long> counts = new HashMap<>();
    try (BufferedReader in = open(set, "truth_counts.tsv.gz")) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        String[] fields = line.split("\t");
        if (fields[0].equals(type)) {
          counts.put(fields[1], Long.valueOf(fields[2]));
        }
      }
    }
    return counts;
  }

  @ParameterizedTest
  @MethodSource("sets")
  void morrisCountersHaveTheirStandardError(String set) throws IOException {
    use(MetricDefinition.newBuilder().setMorris(Morris.getDefaultInstance()));
    assertMorris(set, replay(set));
  }

  private void assertMorris(String set, Map<String, Long> truth) {
    double squares = 0;
    double worst = 0;
    double sum = 0;
    double trueSum = 0;
    int large = 0;
    for (Map.Entry<String, Long> entry : truth.entrySet()) {
      long estimate = engine.reads().count(UID, "m", ALL, bytes(entry.getKey()));
      sum += estimate;
      trueSum += entry.getValue();
      if (entry.getValue() >= 100) {
        double error = estimate / (double) entry.getValue() - 1;
        squares += error * error;
        worst = Math.max(worst, Math.abs(error));
        large++;
      }
    }
    double rms = Math.sqrt(squares / large);
    double stated = new MorrisScale(MorrisScale.DEFAULT_BASE).standardError();
    System.out.printf(
        "morris on %s: %d keys of 100 or more, rms error %.4f, worst %.4f (stated %.4f); sum off by"
            + " %.6f%n",
        set, large, rms, worst, stated, sum / trueSum - 1);
    assertThat(rms).isLessThan(1.15 * stated);
    assertThat(worst).isLessThan(5 * stated);
    // A few keys dominate the sum, so it is not much more accurate than they are.
    assertThat(sum / trueSum).isCloseTo(1, within(0.01));
  }

  @ParameterizedTest
  @MethodSource("sets")
  void heavyHittersAreWithinTheirBound(String set) throws IOException {
    use(
        MetricDefinition.newBuilder()
            .setHeavyHitters(HeavyHitters.newBuilder().setMaxMapSize(4096)));
    assertHitters(set, replay(set));
  }

  private void assertHitters(String set, Map<String, Long> truth) {
    Ranking ranking = Scans.of(engine).best(UID, "m", ALL, 100);
    long bound = ranking.quality().maxError();
    long worst = 0;
    for (Map.Entry<String, Long> entry : truth.entrySet()) {
      long count = engine.reads().count(UID, "m", ALL, bytes(entry.getKey()));
      worst = Math.max(worst, Math.abs(count - entry.getValue()));
    }
    List<Long> sortedCounts = truth.values().stream().sorted(Comparator.reverseOrder()).toList();
    int found = 0;
    for (int rank = 0; rank < 100; rank++) {
      Long count = truth.get(new String(ranking.key(rank), StandardCharsets.UTF_8));
      found += count != null && count >= sortedCounts.get(99) ? 1 : 0;
    }
    System.out.printf(
        "heavy hitters on %s: %d keys, map of 4096, bound %d, worst error %d, %d of the top 100%n",
        set, truth.size(), bound, worst, found);
    assertThat(worst).isLessThanOrEqualTo(bound);
    assertThat(bound).isPositive();
    assertThat(found).isGreaterThanOrEqualTo(95);
    assertThat(engine.stats().keys()).isZero();
  }

  /** An event type, or "*" for all types, in a window that {@link #interval} can parse. */
  private record TypeWindow(String type, String window) {}

  private Map<TypeWindow, Long> replayGeneratedUsers() {
    Map<TypeWindow, Set<String>> users = new HashMap<>();
    for (Event event : generate(100_000)) {
      String time = Instant.ofEpochMilli(event.timeMillis()).toString();
      String day = time.substring(0, time.indexOf('T'));
      String hour = time.substring(0, time.indexOf(':'));
      for (String type : List.of(event.type(), "*")) {
        hit(type, event.user(), event.timeMillis());
        for (String window : List.of("-", day, hour)) {
          users
              .computeIfAbsent(new TypeWindow(type, window), absent -> new HashSet<>())
              .add(event.user());
        }
      }
    }
    flush();
    Map<TypeWindow, Long> truth = new HashMap<>();
    users.forEach((window, ids) -> truth.put(window, (long) ids.size()));
    return truth;
  }

  private Map<TypeWindow, Long> replayHiggsUsers() throws IOException {
    try (BufferedReader in = open(HIGGS, "higgs-activity_time.txt.gz")) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        String[] fields = line.split(" ");
        long time = Long.parseLong(fields[2]) * 1000;
        hit(fields[3], fields[0], time);
        hit("*", fields[0], time);
      }
    }
    flush();
    Map<TypeWindow, Long> truth = new HashMap<>();
    try (BufferedReader in = open(HIGGS, "truth_totals.tsv")) {
      in.readLine();
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        String[] fields = line.split("\t");
        truth.put(new TypeWindow(fields[2], fields[1]), Long.valueOf(fields[5]));
      }
    }
    return truth;
  }

  @ParameterizedTest
  @MethodSource("setsWithTimes")
  void distinctUsersPerTypeAreWithinTheirBound(String set) throws IOException {
    use(MetricDefinition.newBuilder().setDistinct(Distinct.getDefaultInstance()));
    Map<TypeWindow, Long> truths =
        set.equals(GENERATED) ? replayGeneratedUsers() : replayHiggsUsers();
    double error =
        Strategy.of(
                MetricDefinition.newBuilder().setDistinct(Distinct.getDefaultInstance()).build())
            .standardError();
    double squares = 0;
    double worst = 0;
    for (Map.Entry<TypeWindow, Long> entry : truths.entrySet()) {
      TypeWindow of = entry.getKey();
      long truth = entry.getValue();
      long users = engine.reads().count(UID, "m", interval(of.window()), bytes(of.type()));
      double off = users / (double) truth - 1;
      assertThat((double) users).as("%s", of).isCloseTo((double) truth, within(5 * error * truth));
      squares += off * off;
      worst = Math.max(worst, Math.abs(off));
    }
    double rms = Math.sqrt(squares / truths.size());
    System.out.printf(
        "distinct users on %s: %d types and windows, rms error %.4f, worst %.4f (stated %.4f)%n",
        set, truths.size(), rms, worst, error);
    assertThat(rms).isLessThan(error);
  }

  /** Parses a window name from the ground truth: a day, an hour, or "-" for all time. */
  private static Interval interval(String name) {
    if (name.length() == "2012-07-01".length()) {
      long start = LocalDate.parse(name).atStartOfDay(ZoneOffset.UTC).toInstant().toEpochMilli();
      return Interval.window(WindowLevel.DAY, start);
    }
    if (name.length() == "2012-07-01T00".length()) {
      long start = LocalDateTime.parse(name + ":00").toInstant(ZoneOffset.UTC).toEpochMilli();
      return Interval.window(WindowLevel.HOUR, start);
    }
    return ALL;
  }
}
