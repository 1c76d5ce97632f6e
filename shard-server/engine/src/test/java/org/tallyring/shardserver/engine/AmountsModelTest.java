package org.tallyring.shardserver.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.google.protobuf.ByteString;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.recording.QuotaText;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.KeptValue;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.bucket.BucketWalk;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Runs random sequences of values, quotas, returned counts and events with several amounts on
 * ranges that flush, crash and are restored, and compares every result with a list of the counted
 * rows.
 */
class AmountsModelTest {

  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;
  private static final long UID = Batches.UID;
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);
  private static final ImmutableList<String> METRICS =
      ImmutableList.of("max", "min", "last", "calls");
  private static final int KEYS = 150;

  private record Counted(
      String metric, String key, long amount, long time, String country, int order) {}

  @Property
  void everyMixMatchesTheModel(@ForAll long seed) {
    new Run(seed).run();
  }

  private static final class Run {
    private final Random random;
    private final ViewChecks views;
    private final NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder().setEventIdHorizonMillis(3_000 * DAY);
    private final List<Counted> counted = new ArrayList<>();
    private final Set<String> usedIds = new HashSet<>();
    private final List<List<Counted>> events = new ArrayList<>();

    /** The indexes of the events that are not retried. */
    private final Set<Integer> retired = new HashSet<>();

    private ModelCluster cluster;
    private long now = Batches.NOON;
    private int order;

    Run(long seed) {
      random = new Random(seed);
      views = new ViewChecks(seed);
      cluster = new ModelCluster(1 << random.nextInt(2), StorageFormat.LATEST, seed);
      if (seed % 3 == 0) {
        cluster.evict(
            seed % 2 == 0 ? FlushingEngine.Eviction.RANDOM : FlushingEngine.Eviction.CONSTANT);
      }
      KeptValue kept = KeptValue.getDefaultInstance();
      definition.addMetricsBuilder().setName("max").setMax(kept);
      definition.addMetricsBuilder().setName("min").setMin(kept).addLabels("country");
      definition.addMetricsBuilder().setName("last").setLast(kept);
      definition.addMetricsBuilder().setName("calls");
    }

    void run() {
      List<Runnable> operations =
          List.of(
              this::writeEvents,
              this::writeEvents,
              this::writeEvents,
              this::acquire,
              this::acquire,
              this::importLines,
              this::passTime,
              this::flush,
              this::deleteKey,
              this::correctValue,
              this::addLabel,
              this::restore);
      define();
      for (int step = 0; step < 100; step++) {
        pick(operations).run();
        views.check(cluster, definition, now);
        cluster.owner(random.nextInt(cluster.ranges())).step();
        IntStream.range(0, cluster.ranges())
            .forEach(id -> BucketWalk.check(cluster.owner(id).engine));
        check(pick(METRICS.subList(0, 3)), key());
      }
      cluster.assertOwnersEqualReplicas();
    }

    private <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    /** A few hot keys collide, and the others fill several pages of a bucket. */
    private String key() {
      return "k" + random.nextInt(random.nextBoolean() ? 4 : KEYS);
    }

    private void define() {
      cluster.applyEverywhere(
          Rows.defined(definition.setRevision(definition.getRevision() + 1)), now);
    }

    private boolean hasLabel(String metric) {
      return definition.getMetrics(METRICS.indexOf(metric)).getLabelsCount() > 0;
    }

    private void passTime() {
      long untilLastMinutes = Math.floorMod(-now - 4 * MINUTE, DAY);
      now += pick(List.of(1_000L, MINUTE, 20 * MINUTE, 5 * HOUR, 2 * DAY, untilLastMinutes));
    }

    private void flush() {
      cluster.owner(random.nextInt(cluster.ranges())).flush();
    }

    private void deleteKey() {
      String key = key();
      cluster.applyEverywhere(Rows.deleted(now, key, false), now);
      counted.removeIf(row -> row.key.equals(key));
    }

    /** Deletes a key from a metric of values, and sends one of its values again, with a retry. */
    private void correctValue() {
      Counted valid =
          new Counted(pick(METRICS.subList(0, 3)), key(), random.nextInt(7), now, "DE", 0);
      String id = "valid" + ++order;
      assertThat(duplicatesOf(valid, id)).isEmpty();
      for (int round = 0; round < 2; round++) {
        cluster.applyEverywhere(Rows.deletedFrom(valid.metric, now, valid.key, false), now);
        counted.removeIf(row -> row.metric.equals(valid.metric) && row.key.equals(valid.key));
        check(valid.metric, valid.key);
        assertThat(duplicatesOf(valid, id)).isEmpty();
        count(valid);
        assertThat(duplicatesOf(valid, id)).containsExactly(0);
      }
      // Other single values of the key could count again too, unless a restore intervenes.
      for (int i = 0; i < events.size(); i++) {
        Counted first = events.get(i).get(0);
        if (events.get(i).size() == 1
            && first.key.equals(valid.key)
            && first.metric.equals(valid.metric)) {
          retired.add(i);
        }
      }
    }

    private List<Integer> duplicatesOf(Counted value, String id) {
      int range = cluster.rangeOf(value.key);
      IntStream.range(0, 3).forEach(step -> cluster.owner(range).step());
      Batches batch = Batches.batch().acceptedAt(now);
      addRows(batch, List.of(value), row -> row.eventId(id));
      return cluster.record(range, batch.accepted());
    }

    private void addLabel() {
      if (!hasLabel("last") && random.nextBoolean()) {
        definition.getMetricsBuilder(2).addLabels("country");
        define();
      }
    }

    private void restore() {
      if (random.nextInt(3) == 0) {
        cluster.assertOwnersEqualReplicas();
        cluster = cluster.restored(1 << random.nextInt(3), definition, now);
      }
    }

    /** Times and values are coarse, so that ties are common. */
    private List<Counted> drawEvent(String key) {
      long time = now - HOUR * random.nextInt(pick(List.of(1, 3, 200)));
      String country = pick(List.of("DE", "FR", ""));
      List<Counted> amounts = new ArrayList<>();
      for (String metric : METRICS) {
        long value = random.nextInt(20) == 0 ? random.nextLong() | 1 : random.nextInt(7) - 3;
        if (random.nextBoolean() || (metric.equals("calls") && amounts.isEmpty())) {
          amounts.add(
              new Counted(metric, key, metric.equals("calls") ? 1 : value, time, country, 0));
        }
      }
      return amounts;
    }

    private void addRows(Batches batch, List<Counted> event, Consumer<Batches> eachRow) {
      for (Counted row : event) {
        batch.row(row.metric, row.key, row.amount, row.time).labels("country", row.country);
        if (!row.metric.equals("calls")) {
          batch.asValue();
        }
        if (!row.equals(event.get(0))) {
          batch.joined();
        }
        eachRow.accept(batch);
      }
    }

    private void count(Counted row) {
      counted.add(
          new Counted(
              row.metric,
              row.key,
              row.amount,
              row.time,
              hasLabel(row.metric) ? row.country : "",
              ++order));
    }

    private void writeEvents() {
      int range = random.nextInt(cluster.ranges());
      boolean returnsCounts = random.nextBoolean();
      Batches batch = Batches.batch().acceptedAt(now);
      List<Integer> duplicates = new ArrayList<>();
      List<Long> counts = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        events.add(drawEvent(key()));
        int id = events.size() - 1 - (random.nextInt(4) == 0 ? random.nextInt(events.size()) : 0);
        List<Counted> event = events.get(id);
        if (cluster.rangeOf(event.get(0).key) == range && !retired.contains(id)) {
          boolean isNew = usedIds.add("e" + id);
          int first = counts.size();
          addRows(
              batch,
              event,
              added -> {
                Counted row = event.get(counts.size() - first);
                added.eventId(counts.size() == first ? "e" + id : "");
                if (isNew) {
                  count(row);
                } else {
                  duplicates.add(counts.size());
                }
                counts.add(expected(row.metric, ALL, each -> each.key.equals(row.key)));
              });
        }
      }
      if (!counts.isEmpty()) {
        assertThat(
                cluster.record(range, (returnsCounts ? batch.returningCounts() : batch).accepted()))
            .isEqualTo(duplicates);
        RowResults results = cluster.owner(range).engine.results(0);
        assertThat(results == null ? null : results.getCountsList())
            .isEqualTo(returnsCounts ? counts : null);
      }
    }

    /** Sends some lines of one record, and after a possible restore all of them. */
    private void importLines() {
      List<List<Counted>> lines =
          Stream.generate(() -> drawEvent("k" + random.nextInt(3))).limit(5).toList();
      String part = "p" + ++order;
      int sent = random.nextInt(lines.size());
      for (int end : List.of(sent, lines.size(), lines.size())) {
        for (int line = 0; line < end; line++) {
          int ordinal = line + 1;
          Batches batch = Batches.batch().acceptedAt(now);
          addRows(batch, lines.get(line), row -> row.readFrom("topic", part, 7).ordinal(ordinal));
          boolean isNew = usedIds.add(part + "." + line);
          assertThat(cluster.record(cluster.rangeOf(lines.get(line).get(0).key), batch.accepted()))
              .hasSize(isNew ? 0 : lines.get(line).size());
          lines.get(line).stream().filter(row -> isNew).forEach(this::count);
        }
        restore();
      }
    }

    private void acquire() {
      String key = "k" + random.nextInt(3);
      int range = cluster.rangeOf(key);
      ByteString session = Batches.session(++order);
      Batches batch = Batches.batch().acceptedAt(now).session(session, 1);
      RowResults.Builder expected = RowResults.newBuilder();
      Quota last = Quota.getDefaultInstance();
      for (int row = 0; row < 8; row++) {
        Quota.Builder quota = Quota.newBuilder().setMaximum(random.nextInt(25));
        if (random.nextInt(4) == 0) {
          LocalDate today = LocalDate.ofInstant(Instant.ofEpochMilli(now), ZoneOffset.UTC);
          boolean early = DAY - now % DAY <= 5 * MINUTE && random.nextBoolean();
          quota
              .setStartDate(today.plusDays(early ? 1 : -random.nextInt(70)).toString())
              .setEndDate(today.plusDays((early ? 2 : 1) + random.nextInt(40)).toString());
        } else if (random.nextBoolean()) {
          quota.setPer(pick(QuotaText.WINDOWS));
        } else {
          quota.setLastMillis(pick(List.of(MINUTE, 90_000L, HOUR, DAY)));
        }
        int number = random.nextInt(60);
        long delta = 1L + number % 3;
        batch.row("calls", key, delta, 0).eventId("q" + number).quota(quota.build());
        decide(row, key, "q" + number + key, delta, quota.build(), expected);
        last = quota.build();
      }
      cluster.record(range, batch.accepted());
      assertThat(cluster.owner(range).engine.results(0)).isEqualTo(expected.build());
      IntStream.range(0, 3).forEach(step -> cluster.owner(range).step());
      assertThat(cluster.owner(range).engine.dryRun().results(session, 1))
          .as("for a retry")
          .isEqualTo(expected.build());
      RowCount read =
          cluster
              .owner(range)
              .engine
              .reads()
              .quota(Batches.UID, "calls", BucketWidth.MINUTE, last, key.getBytes(UTF_8), now);
      assertThat(List.of(read.getCount(), ProtoTimes.millis(read.getResetTime())))
          .as("with a delta of 0")
          .containsExactly(expected.getCounts(7), expected.getResetTimesMillis(7));
    }

    private static long midnight(String date) {
      return LocalDate.parse(date).atStartOfDay(ZoneOffset.UTC).toInstant().toEpochMilli();
    }

    private void decide(
        int row, String key, String id, long delta, Quota quota, RowResults.Builder expected) {
      ZonedDateTime time = Instant.ofEpochMilli(now).atZone(ZoneOffset.UTC);
      ZonedDateTime today = time.truncatedTo(ChronoUnit.DAYS);
      Map.Entry<ZonedDateTime, ChronoUnit> window =
          switch (quota.getPer()) {
            case WINDOW_MINUTE ->
                Map.entry(time.truncatedTo(ChronoUnit.MINUTES), ChronoUnit.MINUTES);
            case WINDOW_HOUR -> Map.entry(time.truncatedTo(ChronoUnit.HOURS), ChronoUnit.HOURS);
            case WINDOW_DAY -> Map.entry(today, ChronoUnit.DAYS);
            case WINDOW_WEEK -> Map.entry(today.with(DayOfWeek.MONDAY), ChronoUnit.WEEKS);
            case WINDOW_MONTH -> Map.entry(today.withDayOfMonth(1), ChronoUnit.MONTHS);
            case WINDOW_ALL -> Map.entry(today.minusYears(50), ChronoUnit.CENTURIES);
            default ->
                Map.entry(
                    time.minus(quota.getLastMillis() - 1, ChronoUnit.MILLIS)
                        .truncatedTo(ChronoUnit.MINUTES),
                    ChronoUnit.CENTURIES);
          };
      boolean dated = !quota.getStartDate().isEmpty();
      long begins =
          dated ? midnight(quota.getStartDate()) : window.getKey().toInstant().toEpochMilli();
      // A period that has not begun includes today.
      long start = begins > now ? today.toInstant().toEpochMilli() : begins;
      Predicate<Counted> within =
          each -> each.metric.equals("calls") && each.key.equals(key) && each.time >= start;
      if (usedIds.contains(id)) {
        expected.addDuplicateRows(row);
      } else if (expected("calls", ALL, within) + delta > quota.getMaximum()) {
        expected.addRejectedRows(row);
      } else {
        usedIds.add(id);
        count(new Counted("calls", key, delta, now, "", 0));
      }
      long endOfSpan =
          counted.stream()
              .filter(within)
              .mapToLong(each -> each.time / MINUTE * MINUTE + MINUTE + quota.getLastMillis())
              .min()
              .orElse(0);
      long endOfWindow =
          dated
              ? midnight(quota.getEndDate())
              : window.getKey().plus(1, window.getValue()).toInstant().toEpochMilli();
      if (expected.getRejectedRowsList().contains(row)) {
        long room = quota.getMaximum() - delta;
        long passesAt =
            quota.getLastMillis() == 0
                ? (begins > now ? begins : endOfWindow)
                : counted.stream()
                        .filter(within)
                        .mapToLong(each -> each.time / MINUTE * MINUTE + MINUTE)
                        .filter(from ->
                            expected("calls", ALL, within.and(each -> each.time >= from)) <= room)
                        .min()
                        .orElse(0)
                    + quota.getLastMillis()
                    - 1;
        IntStream.range(expected.getDecisionsCount(), row)
            .forEach(i -> expected.addDecisionsBuilder());
        expected
            .addDecisionsBuilder()
            .setRetryAfterMillis(
                room < 0 || quota.getPer() == Window.WINDOW_ALL ? -1 : passesAt - now);
      }
      expected
          .addCounts(expected("calls", ALL, within))
          .addResetTimesMillis(
              quota.getLastMillis() > 0
                  ? endOfSpan
                  : quota.getPer() == Window.WINDOW_ALL ? 0 : endOfWindow);
    }

    private Stream<Counted> rows(String metric, Interval time, Predicate<Counted> filter) {
      return counted.stream()
          .filter(row ->
              row.metric.equals(metric)
                  && row.time >= time.startMillis()
                  && row.time < time.endMillis())
          .filter(filter);
    }

    private static Comparator<Counted> keptFirst(String metric) {
      return switch (metric) {
        case "max" ->
            Comparator.comparingLong(Counted::amount).reversed().thenComparingLong(Counted::time);
        case "min" -> Comparator.comparingLong(Counted::amount).thenComparingLong(Counted::time);
        default -> Comparator.comparingInt(Counted::order).reversed();
      };
    }

    private static Optional<Counted> kept(String metric, List<Counted> rows) {
      Comparator<Counted> latest = Comparator.comparingLong(Counted::time).reversed();
      return rows.stream()
          .min(metric.equals("last") ? latest.thenComparing(keptFirst(metric)) : keptFirst(metric));
    }

    private long expected(String metric, Interval time, Predicate<Counted> filter) {
      List<Counted> rows = rows(metric, time, filter).toList();
      return metric.equals("calls")
          ? rows.stream().mapToLong(Counted::amount).sum()
          : kept(metric, rows).map(Counted::amount).orElse(Values.ABSENT);
    }

    private void check(String metric, String key) {
      long end = WindowLevel.HOUR.start(now - HOUR * random.nextInt(50)) + HOUR;
      Interval time =
          random.nextBoolean()
              ? ALL
              : new Interval(WindowLevel.HOUR, end - HOUR * (1 + random.nextInt(200)), end);
      int range = cluster.rangeOf(key);
      long value =
          cluster
              .owner(range)
              .deferred(engine ->
                  engine.reads().count(UID, metric, time, Batches.bytes(key), Values.ABSENT));
      assertThat(value)
          .as("%s of %s in %s", metric, key, time)
          .isEqualTo(expected(metric, time, row -> row.key.equals(key)));

      boolean filtered = hasLabel(metric) && random.nextBoolean();
      List<Counted> best =
          rows(
                  metric,
                  time,
                  row ->
                      cluster.rangeOf(row.key) == range && (!filtered || row.country.equals("DE")))
              .collect(Collectors.groupingBy(Counted::key))
              .values()
              .stream()
              .map(rows -> kept(metric, rows).orElseThrow())
              .sorted(keptFirst("max").thenComparing(Counted::key))
              .toList();
      ScanPlan.Builder plan =
          Scans.plan(metric, time, filtered ? Map.of("country", "DE") : Map.of())
              .setRankKeys(true)
              .setFirstTies(true);
      plan.getColumnsBuilder(0)
          .setRule(Values.rule(definition.getMetrics(METRICS.indexOf(metric))));
      ScanResponse ranking =
          Scans.of(cluster.engineOf(key))
              .freeze(UID, time, plan)
              .run(RowSelection.newBuilder().setK(KEYS).build(), any -> true);
      assertThat(
              ranking.getGroups(0).getRowsList().stream()
                  .map(row -> row.getKey().toStringUtf8() + "=" + row.getValue()))
          .as("the ranking by %s in %s", metric, time)
          .containsExactlyElementsOf(best.stream().map(row -> row.key + "=" + row.amount).toList());
      assertThat(ranking.getUnknownBound()).isZero();
    }
  }
}
