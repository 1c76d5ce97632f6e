package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;

/** Alerts depend neither on batches nor, for limits, on the arrival order. */
class RuleArrivalTest {

  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;

  private record Hit(String key, long delta, long millis) {}

  private static ThresholdRule.Builder rule(String name, long limit) {
    return ThresholdRule.newBuilder().setName(name).setMetric("m").setLimit(limit);
  }

  private static NamespaceDefinition.Builder namespace(
      MetricDefinition.Builder metric, ThresholdRule.Builder... rules) {
    return NamespaceDefinition.newBuilder()
        .setName(Batches.NAMESPACE)
        .setUid(Batches.UID)
        .setRevision(1)
        .addMetrics(metric.setName("m"))
        .addAllRules(Stream.of(rules).map(ThresholdRule.Builder::build).toList());
  }

  /** A restart empties the caches of the rules. */
  private static List<Event> alerts(
      NamespaceDefinition.Builder namespace,
      int format,
      List<List<Hit>> batches,
      boolean restarts) {
    RangeEngine engine = new RangeEngine(0, HistoryFiles.NONE, format);
    engine.apply(Batches.definition(namespace));
    for (List<Hit> hits : batches) {
      Batches batch = Batches.batch();
      hits.forEach(hit -> batch.row("m", hit.key, hit.delta, hit.millis));
      engine.apply(batch.entry());
      engine = restarts ? RangeEngine.restore(0, engine.snapshots().write(4_096)) : engine;
    }
    return engine
        .reads()
        .events(
            new EventQuery(
                0,
                0,
                "",
                EnumSet.of(
                    EventKind.EVENT_KIND_THRESHOLD_EXCEEDED,
                    EventKind.EVENT_KIND_THRESHOLD_RECOVERED,
                    EventKind.EVENT_KIND_THRESHOLD_NEW_LEVEL),
                0,
                2_000))
        .events()
        .stream()
        .map(event -> event.toBuilder().clearNumber().build())
        .toList();
  }

  @Property
  void batchingChangesNoAlert(@ForAll long seed) {
    Random random = new Random(seed);
    List<Hit> hits = new ArrayList<>();
    // The first bucket is empty, which a snapshot must not change.
    hits.addAll(List.of(new Hit("k0", 1, NOON - 85 * DAY), new Hit("k0", -1, NOON - 85 * DAY)));
    // They outlast the retention of hours, and some are days or weeks late.
    for (int i = 0; i < 600; i++) {
      long day = 60L - i / 10 + (random.nextInt(10) == 0 ? 7L * random.nextInt(4) : 0);
      hits.add(
          new Hit(
              "k" + i % 2,
              random.nextInt(60) == 0 ? 900 : random.nextInt(-2, 40),
              NOON - day * DAY + random.nextLong(10 * MINUTE)));
    }
    var namespace =
        namespace(
            MetricDefinition.newBuilder(),
            rule("hour", 150).setWindow(Window.WINDOW_HOUR).setRearmBelow(100),
            rule("span", 100).setSpanMillis(5 * MINUTE),
            rule("hourly", 20).setWindow(Window.WINDOW_HOUR).setAboveUsual(1),
            rule("percent", 0).setWindow(Window.WINDOW_HOUR).setAbovePercent(200).setRecovery(true),
            rule("daily", 0).setWindow(Window.WINDOW_DAY).setAboveUsual(1));

    List<Event> oneByOne = alerts(namespace, StorageFormat.LATEST, Lists.partition(hits, 1), false);

    assertThat(oneByOne)
        .extracting(event -> event.getThresholdExceeded().getRule())
        .contains("hour", "span", "hourly", "daily");
    assertThat(alerts(namespace, StorageFormat.LATEST, List.of(hits), false)).isEqualTo(oneByOne);
    assertThat(
            alerts(
                namespace,
                StorageFormat.LATEST,
                Lists.partition(hits, random.nextInt(2, 30)),
                true))
        .isEqualTo(oneByOne);
  }

  @Property(tries = 100)
  void limitsFireForTheSameKeysInAnyOrder(@ForAll long seed, @ForAll boolean slides) {
    Random random = new Random(seed);
    List<Hit> hits =
        Stream.generate(() ->
                new Hit(
                    "k" + random.nextInt(20),
                    random.nextInt(1, 4),
                    NOON - HOUR + random.nextLong(-20 * MINUTE, 20 * MINUTE)))
            .limit(200)
            .toList();
    long bucket = slides ? 1 : MINUTE;
    Set<String> expected = new HashSet<>();
    for (Hit last : hits) {
      ToLongFunction<LongPredicate> sum =
          when ->
              hits.stream()
                  .filter(hit -> hit.key.equals(last.key) && when.test(hit.millis))
                  .mapToLong(Hit::delta)
                  .sum();
      long end = last.millis / bucket * bucket + bucket;
      if (sum.applyAsLong(millis -> millis < end && millis >= end - 5 * MINUTE) >= 8) {
        expected.add(last.key);
      }
      // The start of an hour can leave the horizon.
      if (!slides && sum.applyAsLong(millis -> millis / HOUR == last.millis / HOUR) >= 10) {
        expected.add(last.key + " " + last.millis / HOUR);
      }
    }
    MetricDefinition.Builder metric = MetricDefinition.newBuilder();
    if (slides) {
      metric.getSlidingWindowBuilder().setHorizonMillis(HOUR);
    }

    List<Event> alerts =
        alerts(
            namespace(
                metric,
                rule("span", 8).setSpanMillis(5 * MINUTE),
                rule("hour", slides ? Long.MAX_VALUE : 10).setWindow(Window.WINDOW_HOUR)),
            StorageFormat.LATEST,
            Lists.partition(hits, random.nextInt(1, 200)),
            false);

    assertThat(
            alerts.stream()
                .map(event ->
                    event.getKey().toStringUtf8()
                        + (event.getThresholdExceeded().getRule().equals("span")
                            ? ""
                            : " " + event.getThresholdExceeded().getStartMillis() / HOUR))
                .collect(Collectors.toSet()))
        .isEqualTo(expected);
  }

  @Test
  void aLateHitCompletesASpanAsLongAsTheHorizonExceptInOldJournals() {
    MetricDefinition.Builder metric = MetricDefinition.newBuilder();
    metric.getSlidingWindowBuilder().setHorizonMillis(5 * MINUTE);
    var namespace = namespace(metric, rule("span", 5).setSpanMillis(5 * MINUTE));
    List<List<Hit>> late =
        List.of(List.of(new Hit("a", 4, NOON), new Hit("a", 1, NOON - 2 * MINUTE)));
    assertThat(alerts(namespace, StorageFormat.LATEST, late, false)).hasSize(1);
    assertThat(alerts(namespace, 5, late, false)).isEmpty();
  }

  @Test
  void anImportDoesNotFireARuleWithAMaximumAge() {
    var namespace =
        namespace(
            MetricDefinition.newBuilder(),
            rule("day", 5).setWindow(Window.WINDOW_DAY).setMaxAgeMillis(HOUR));
    assertThat(
            alerts(
                namespace,
                StorageFormat.LATEST,
                List.of(List.of(new Hit("old", 9, NOON - DAY), new Hit("new", 9, NOON))),
                false))
        .extracting(event -> event.getKey().toStringUtf8())
        .containsExactly("new");
  }
}
