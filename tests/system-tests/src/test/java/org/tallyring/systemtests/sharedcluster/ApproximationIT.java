package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.Distinct;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Morris;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Retention;
import org.tallyring.proto.v1.SeriesPoint;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.dataset.DataSelection;
import org.tallyring.systemtests.dataset.DataSet;
import org.tallyring.systemtests.dataset.Generators;
import org.tallyring.systemtests.dataset.PublicDataSet;
import org.tallyring.systemtests.dataset.TypeUsers;
import org.tallyring.systemtests.driver.Figures;
import org.tallyring.systemtests.driver.RelativeErrors;
import org.tallyring.systemtests.driver.Tally;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;

/**
 * Checks that the approximate strategies stay within the error bounds that their responses state,
 * and prints the measured errors.
 */
@Tag(Tier.EXTENDED)
final class ApproximationIT {

  private static final WindowSelector ALL =
      WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL).build();
  private static final int KEYS_PER_CALL = 10_000;
  private static final int TOP_K = 100;

  /** Smaller counts make relative errors meaningless. */
  private static final long LARGE = 100;

  /** The tolerance. A normally distributed error exceeds it with a probability of about 4e-8. */
  private static final double STANDARD_ERRORS = 5.5;

  /** Each metric has more keys per range than the heavy-hitters map holds. */
  private static final DataSet ACTIVITY =
      DataSelection.choose(Generators.activity(60_000), PublicDataSet.HIGGS);

  private static final DataSet INTERACTIONS =
      DataSelection.choose(Generators.interactions(), PublicDataSet.DESKDROP);

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  @AutoClose
  private static Standalone cluster;

  @BeforeAll
  static void startCluster() {
    cluster = Standalone.forDataSets(processes);
  }

  private static void create(String namespace, MetricDefinition strategy, Set<String> metrics) {
    NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder()
            .setName(namespace)
            .setRetention(
                Retention.newBuilder()
                    .setHourMillis(Duration.ofDays(10_000).toMillis())
                    .setDayMillis(Duration.ofDays(10_000).toMillis()));
    metrics.forEach(metric -> definition.addMetrics(strategy.toBuilder().setName(metric)));
    cluster
        .api()
        .admin()
        .createNamespace(CreateNamespaceRequest.newBuilder().setNamespace(definition).build());
  }

  private static void assertReplayed(DataSet set, Tally.Outcome replay) {
    assertThat(replay.exitCode()).as(replay.stderr()).isEqualTo(set.replayExitCode());
    assertThat(replay.lastLine())
        .isEqualTo("recorded %d, duplicate 0, rejected %d", set.validRows(), set.invalidRows());
  }

  // --- distinct users ---

  static List<Arguments> setsWithUsers() {
    List<Arguments> sets = new ArrayList<>();
    sets.add(
        arguments(
            ACTIVITY,
            List.of("--no-header", "--delimiter", " ", "--key", "4", "--user", "1", "--time", "3"),
            List.of("--time-format", "epoch_s")));
    sets.add(
        arguments(
            INTERACTIONS,
            List.of("--key", "eventType", "--user", "personId", "--time", "timestamp"),
            List.of("--time-format", "epoch_s")));
    if (DataSelection.isFullSize()) {
      sets.add(
          arguments(
              PublicDataSet.ALIBABA,
              List.of("--key", "type", "--user", "user_id", "--time", "visit_datetime"),
              List.of("--time-format", "M-d")));
      sets.add(
          arguments(
              PublicDataSet.WIKITICKER,
              List.of("--key", "isNew", "--user", "user", "--time", "time"),
              List.of("--format", "jsonl", "--time-format", "iso")));
    }
    return sets;
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("setsWithUsers")
  void theUsersOfEachTypeInEachWindowAreWithinTheStatedError(
      DataSet set, List<String> columns, List<String> format) {
    String namespace = set.namespace() + "-types";
    create(namespace, distinct(), Set.of("users"));
    List<String> options = new ArrayList<>(List.of("--metric", "users"));
    options.addAll(columns);
    options.addAll(format);
    assertReplayed(
        set, cluster.tally().replay(set.file(), namespace, options.toArray(String[]::new)));

    Map<String, Map<String, Long>> truth = new LinkedHashMap<>();
    for (TypeUsers each : set.truth().users()) {
      truth
          .computeIfAbsent(each.type(), type -> new LinkedHashMap<>())
          .put(each.at(), each.users());
    }
    RelativeErrors errors = new RelativeErrors();
    RelativeErrors large = new RelativeErrors();
    double standardError = 0;
    for (Map.Entry<String, Map<String, Long>> type : truth.entrySet()) {
      GetCountsResponse allTime = counts(namespace, "users", List.of(type.getKey()));
      standardError = allTime.getLabel().getStandardError();
      assertThat(standardError).isCloseTo(0.01625, within(0.00001));
      Map<String, Long> estimates = new HashMap<>();
      estimates.put("", allTime.getCounts(0).getCount());
      estimates.putAll(
          series(namespace, type.getKey(), type.getValue().keySet(), Window.WINDOW_DAY));
      estimates.putAll(
          series(namespace, type.getKey(), type.getValue().keySet(), Window.WINDOW_HOUR));
      for (Map.Entry<String, Long> result : estimates.entrySet()) {
        long users = type.getValue().getOrDefault(result.getKey(), 0L);
        String description = type.getKey() + " at " + result.getKey();
        assertThat((double) result.getValue())
            .as(description)
            .isCloseTo((double) users, within(STANDARD_ERRORS * standardError * users));
        if (users > 0) {
          errors.add(result.getValue(), users);
        }
        if (users >= LARGE) {
          large.add(result.getValue(), users);
        }
      }
      // AssertJ's containsAll is quadratic, which takes a minute for the hours of a year.
      assertThat(Sets.difference(type.getValue().keySet(), estimates.keySet())).isEmpty();
    }
    Figures.print(
        "distinct users of %s by type, all time and each day and hour: %s; of %d or more: %s;"
            + " stated standard error %.2f %%",
        set.namespace(), errors, LARGE, large, 100 * standardError);
    assertThat(large.rms()).isLessThan(large.rmsLimit(standardError));
  }

  /** Queries a series over the whole days that contain the windows, keyed by window name. */
  private static Map<String, Long> series(
      String namespace, String key, Set<String> windows, Window step) {
    int length = step == Window.WINDOW_DAY ? "2012-07-04".length() : "2012-07-04T07".length();
    List<String> named = windows.stream().filter(at -> at.length() == length).sorted().toList();
    if (named.isEmpty()) {
      return Map.of();
    }
    LocalDate first = LocalDate.parse(named.get(0).substring(0, 10));
    LocalDate last = LocalDate.parse(named.get(named.size() - 1).substring(0, 10));
    Map<String, Long> estimates = new HashMap<>();
    for (SeriesPoint point :
        cluster
            .api()
            .counters()
            .getSeries(
                GetSeriesRequest.newBuilder()
                    .setNamespace(namespace)
                    .setMetric("users")
                    .setKey(ByteString.copyFromUtf8(key))
                    .setStep(step)
                    .setStartTime(ProtoTimes.timestamp(millis(first)))
                    .setEndTime(ProtoTimes.timestamp(millis(last.plusDays(1))))
                    .build())
            .getPointsList()) {
      String start = Instant.ofEpochMilli(ProtoTimes.millis(point.getStartTime())).toString();
      estimates.put(start.substring(0, length), point.getCount());
    }
    return estimates;
  }

  private static long millis(LocalDate day) {
    return day.atStartOfDay(ZoneOffset.UTC).toInstant().toEpochMilli();
  }

  @Test
  void theReadersOfEachArticleAreWithinTheStatedError() throws IOException {
    DataSet set = INTERACTIONS;
    String namespace = set.namespace() + "-articles";
    Map<String, Map<String, Set<String>>> users = usersByArticle();
    create(namespace, distinct(), users.keySet());
    List<String> options = new ArrayList<>(set.replayOptions());
    options.addAll(List.of("--user", "personId"));
    assertReplayed(
        set, cluster.tally().replay(set.file(), namespace, options.toArray(String[]::new)));

    RelativeErrors errors = new RelativeErrors();
    users.forEach((metric, byArticle) -> {
      GetCountsResponse result = counts(namespace, metric, List.copyOf(byArticle.keySet()));
      double standardError = result.getLabel().getStandardError();
      for (KeyCount count : result.getCountsList()) {
        String article = count.getKey().toStringUtf8();
        long truth = byArticle.getOrDefault(article, Set.of()).size();
        assertThat((double) count.getCount())
            .as("%s of %s", metric, article)
            .isCloseTo((double) truth, within(STANDARD_ERRORS * standardError * truth));
        errors.add(count.getCount(), truth);
      }
    });
    Figures.print("distinct users of %s by article and type: %s", set.namespace(), errors);
    assertThat(errors.size())
        .isEqualTo(users.values().stream().mapToInt(Map::size).sum())
        .isGreaterThan(6_000);
  }

  /** Users by metric and article. Only the user agent, a later column, can contain commas. */
  private static Map<String, Map<String, Set<String>>> usersByArticle() throws IOException {
    Map<String, Map<String, Set<String>>> users = new HashMap<>();
    try (BufferedReader lines =
        new BufferedReader(new InputStreamReader(INTERACTIONS.open(), StandardCharsets.UTF_8))) {
      lines.readLine();
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String[] fields = line.split(",", 5);
        String metric = fields[1].toLowerCase(Locale.ROOT).replace(' ', '_');
        users
            .computeIfAbsent(metric, type -> new HashMap<>())
            .computeIfAbsent(fields[2], article -> new HashSet<>())
            .add(fields[3]);
      }
    }
    return users;
  }

  private static MetricDefinition distinct() {
    return MetricDefinition.newBuilder().setDistinct(Distinct.getDefaultInstance()).build();
  }

  // --- counters and heavy hitters ---

  static List<DataSet> skewedSets() {
    return DataSelection.isFullSize()
        ? List.of(ACTIVITY, PublicDataSet.KOSARAK)
        : List.of(ACTIVITY);
  }

  @ParameterizedTest
  @MethodSource("skewedSets")
  void morrisCountersHaveTheStatedStandardError(DataSet set) {
    String namespace = set.namespace() + "-morris";
    Map<String, Map<String, Long>> truth = set.truth().counts();
    create(
        namespace,
        MetricDefinition.newBuilder().setMorris(Morris.getDefaultInstance()).build(),
        truth.keySet());
    replayAndAwaitRankings(set, namespace, truth.keySet());

    truth.forEach((metric, counts) -> {
      RelativeErrors errors = new RelativeErrors();
      GetCountsResponse result = counts(namespace, metric, List.copyOf(counts.keySet()));
      double standardError = result.getLabel().getStandardError();
      assertThat(standardError).isCloseTo(0.01414, within(0.00001));
      result
          .getCountsList()
          .forEach(count -> {
            long exact = truthOf(counts, count);
            if (exact >= LARGE) {
              errors.add(count.getCount(), exact);
            }
          });
      Figures.print(
          "morris on %s/%s, counts of %d or more: %s; stated standard error %.2f %%; %d of the"
              + " top %d",
          set.namespace(),
          metric,
          LARGE,
          errors,
          100 * standardError,
          recall(namespace, metric, counts),
          TOP_K);
      assertThat(errors.rms()).isLessThan(errors.rmsLimit(standardError));
      assertThat(errors.worst()).isLessThan(STANDARD_ERRORS * standardError);
    });
  }

  @ParameterizedTest
  @MethodSource("skewedSets")
  void heavyHittersAreNeverOffByMoreThanTheStatedMaximum(DataSet set) {
    String namespace = set.namespace() + "-hitters";
    Map<String, Map<String, Long>> truth = set.truth().counts();
    // 384 keys in each of 8 ranges: a small fraction of all keys.
    create(
        namespace,
        MetricDefinition.newBuilder()
            .setHeavyHitters(HeavyHitters.newBuilder().setMaxMapSize(512))
            .build(),
        truth.keySet());
    replayAndAwaitRankings(set, namespace, truth.keySet());

    truth.forEach((metric, counts) -> {
      GetCountsResponse result = counts(namespace, metric, List.copyOf(counts.keySet()));
      long maxError = result.getLabel().getMaxError();
      assertThat(result.getLabel().getExact()).isFalse();
      long worst = 0;
      long held = 0;
      for (KeyCount count : result.getCountsList()) {
        worst = Math.max(worst, Math.abs(count.getCount() - truthOf(counts, count)));
        held += count.getCount() == 0 ? 0 : 1;
      }
      int found = recall(namespace, metric, counts);
      Figures.print(
          "heavy hitters on %s/%s: %d of %d keys held, worst error %d, stated maximum %d, best"
              + " count %d; %d of the top %d",
          set.namespace(),
          metric,
          held,
          counts.size(),
          worst,
          maxError,
          counts.values().stream().mapToLong(Long::longValue).max().orElse(0),
          found,
          TOP_K);
      assertThat(worst).isPositive().isLessThanOrEqualTo(maxError);
      assertThat(held).isLessThanOrEqualTo(Standalone.RANGES * 384);
    });
  }

  private static void replayAndAwaitRankings(DataSet set, String namespace, Set<String> metrics) {
    assertReplayed(set, cluster.tally().replay(set, namespace, TIMEOUT));
    // The aggregator collects all metrics together, so one wait covers them all.
    cluster.api().awaitFreshRankings(namespace, metrics.iterator().next());
  }

  private static long truthOf(Map<String, Long> counts, KeyCount count) {
    return counts.getOrDefault(count.getKey().toStringUtf8(), 0L);
  }

  /** Counts the keys returned by {@code tally top} whose true count belongs in the true top 100. */
  private static int recall(String namespace, String metric, Map<String, Long> truth) {
    Tally.Outcome top =
        cluster
            .tally()
            .run(
                "top",
                "--namespace",
                namespace,
                "--metric",
                metric,
                "--window",
                "all",
                "-k",
                Integer.toString(TOP_K),
                "--output",
                "tsv");
    assertThat(top.lines()).as(top.stderr()).hasSize(TOP_K);
    long cutoff =
        truth.values().stream()
            .sorted(Comparator.reverseOrder())
            .skip(TOP_K - 1)
            .findFirst()
            .orElseThrow();
    return (int)
        top.lines().stream()
            .filter(line -> truth.getOrDefault(line.split("\t")[1], 0L) >= cutoff)
            .count();
  }

  private static GetCountsResponse counts(String namespace, String metric, List<String> keys) {
    GetCountsResponse.Builder all = GetCountsResponse.newBuilder();
    for (int from = 0; from < keys.size(); from += KEYS_PER_CALL) {
      GetCountsRequest.Builder request =
          GetCountsRequest.newBuilder()
              .setNamespace(namespace)
              .setMetric(metric)
              .setWindow(ALL)
              .setRequireComplete(true);
      keys.subList(from, Math.min(keys.size(), from + KEYS_PER_CALL))
          .forEach(key -> request.addKeys(ByteString.copyFromUtf8(key)));
      GetCountsResponse result = cluster.api().counters().getCounts(request.build());
      AnswerLabel label = result.getLabel();
      // Each response's error bound covers its own keys, so the largest applies to all.
      if (label.getMaxError() >= all.getLabel().getMaxError()) {
        all.setLabel(label);
      }
      all.addAllCounts(result.getCountsList());
    }
    return all.build();
  }
}
