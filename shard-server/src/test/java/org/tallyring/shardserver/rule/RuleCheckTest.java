package org.tallyring.shardserver.rule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;

import com.google.protobuf.ByteString;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.RuleChecked;
import org.tallyring.proto.internal.v1.RuleState;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.Uptime;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.merge.ScanMerge;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.engine.event.RuleStates;
import org.tallyring.shardserver.engine.query.ScanReads;
import org.tallyring.topology.window.Calendar;

/**
 * Runs the checks on two real engines, in virtual time. A key is in the range of its length's
 * parity.
 */
class RuleCheckTest {

  private static final long TICK = 20_000;
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;

  private final RangeEngine[] ranges = {new RangeEngine(0), new RangeEngine(1)};
  private final Map<Integer, RuleCheck> checks = new HashMap<>();
  private NamespaceDefinition namespace =
      NamespaceDefinition.newBuilder()
          .setName(Batches.NAMESPACE)
          .setUid(Batches.UID)
          .addMetrics(MetricDefinition.newBuilder().setName("m"))
          .build();
  private long now = NOON;
  private long upSince = NOON;

  private static ThresholdRule.Builder rule() {
    return ThresholdRule.newBuilder().setName("r").setMetric("m");
  }

  private void define(ThresholdRule.Builder rule) {
    namespace =
        namespace.toBuilder()
            .setRevision(namespace.getRevision() + 1)
            .clearRules()
            .addRules(rule)
            .build();
    checks.clear();
    for (RangeEngine range : ranges) {
      apply(range, Batches.definition(namespace.toBuilder()).toBuilder());
    }
    check();
  }

  private void apply(RangeEngine range, JournalEntry.Builder entry) {
    range.apply(entry.setAcceptedAtMillis(now).build());
  }

  private void hit(String key, long delta, long millis) {
    apply(
        ranges[key.length() % 2],
        Batches.batch().acceptedAt(now).row("m", key, delta, millis).entry().toBuilder());
  }

  private ScanResponse scan(ScanRequest request) {
    ScanMerge merge = new ScanMerge(request);
    Scan scan = new Scan(request.getPlan(), Calendar.UTC);
    for (int id : request.getRangesCount() > 0 ? request.getRangesList() : List.of(0, 1)) {
      ScanReads reads = ranges[id].reads().scans();
      assertThat(reads.lacking(Batches.UID, scan)).isEmpty();
      merge.add(
          new RangeScan(scan, reads.freeze(Batches.UID, scan), () -> {})
              .run(request.getRows(), key -> true).toBuilder()
                  .addRanges(RangeVersion.newBuilder().setRangeId(id))
                  .addAllRetained(Intervals.toProto(id, reads.retained(Batches.UID, scan)))
                  .build());
    }
    return merge.result();
  }

  private void check() {
    ThresholdRule rule = namespace.getRules(0);
    RuleCounts counts = new RuleCounts(namespace, rule, now, this::scan);
    for (int id :
        rule.getTotal() || !rule.getKey().isEmpty()
            ? List.of(rule.getKey().size() % 2)
            : List.of(0, 1)) {
      apply(
          ranges[id],
          JournalEntry.newBuilder()
              .setUptime(Uptime.newBuilder().setStartMillis(upSince).setEndMillis(now)));
      RuleStates states = ranges[id].reads().rules();
      RuleState state = states.of(Batches.NAMESPACE, rule);
      RuleChecked.Builder outcome =
          RuleChecked.newBuilder().setNamespaceUid(Batches.UID).setRule(rule);
      checks
          .computeIfAbsent(id, range -> RuleCheck.of(rule, range))
          .run(counts, state, new Downtime(states.uptimes()), outcome);
      if (!state.getProgress().hasStartedMillis()) {
        outcome.getProgressBuilder().setStartedMillis(now);
      }
      apply(ranges[id], JournalEntry.newBuilder().setRuleChecked(outcome));
    }
  }

  /** Lets time pass, with a hit of each key per tick. */
  private void run(long millis, long lagMillis, String... keys) {
    for (long end = now + millis; now < end; ) {
      Stream.of(keys).forEach(key -> hit(key, 1, now - lagMillis));
      now += TICK;
      check();
    }
  }

  private void restartAfter(long downMillis) {
    for (int id = 0; id < ranges.length; id++) {
      List<byte[]> snapshot = ranges[id].snapshots().write(4_096);
      ranges[id] = RangeEngine.restore(id, snapshot);
      assertThat(ranges[id].snapshots().write(4_096)).containsExactlyElementsOf(snapshot);
    }
    checks.clear();
    now += downMillis;
    upSince = now;
  }

  /** Five weeks at the rate of {@link #run}. */
  private void history(String... keys) {
    for (long hour = now - 35 * DAY; hour < now; hour += HOUR) {
      for (String key : keys) {
        hit(key, HOUR / TICK, hour);
      }
    }
  }

  private List<String> alerts() {
    EventQuery query =
        new EventQuery(
            0,
            0,
            "",
            EnumSet.of(
                EventKind.EVENT_KIND_THRESHOLD_EXCEEDED, EventKind.EVENT_KIND_THRESHOLD_RECOVERED),
            0,
            1_000);
    return Stream.of(ranges)
        .flatMap(range -> range.reads().events(query).events().stream())
        .map(
            event ->
                (event.getKey().isEmpty() ? "total" : event.getKey().toStringUtf8())
                    + (event.getKind() == EventKind.EVENT_KIND_THRESHOLD_RECOVERED
                        ? " recovered"
                        : " " + event.getThresholdExceeded().getCount()))
        .toList();
  }

  static List<ThresholdRule.Builder> drops() {
    return Stream.of(
            rule().setSpanMillis(5 * MINUTE).setBelow(1),
            rule().setWindow(Window.WINDOW_HOUR).setBelow(150),
            rule().setWindow(Window.WINDOW_HOUR).setBelowUsual(3))
        .flatMap(
            rule ->
                Stream.of(
                    rule,
                    rule.clone().setTotal(true),
                    rule.clone().setKey(ByteString.copyFromUtf8("a"))))
        .toList();
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("drops")
  void aStopFiresOnceThroughARestartAndRecovers(ThresholdRule.Builder rule) {
    String name = rule.getTotal() ? "total" : "a";
    history("a");
    hit("a", 1, now - 2 * MINUTE);
    define(rule);
    run(HOUR, 0, "a");
    run(70 * MINUTE, 0);
    assertThat(alerts()).containsExactly(name + " 0");
    restartAfter(0);
    run(50 * MINUTE, 0);
    run(70 * MINUTE, 0, "a");
    assertThat(alerts()).containsExactly(name + " 0", name + " recovered");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("drops")
  void neitherOurOutageNorALaggingSourceIsADrop(ThresholdRule.Builder rule) {
    history("a");
    define(rule);
    run(10 * MINUTE, 0, "a");
    restartAfter(40 * MINUTE);
    run(20 * MINUTE, 0, "a");
    // The source falls behind at half speed, and then catches up.
    long position = now;
    for (int i = 0; i < 180; i++, position += TICK) {
      hit("a", 1, position);
      run(2 * TICK, 0);
    }
    for (; position < now; position += TICK) {
      hit("a", 1, position);
    }
    run(10 * MINUTE, 0, "a");
    assertThat(alerts()).isEmpty();
  }

  @Test
  void aSourceThatAlwaysLagsStillShowsADrop() {
    history("a", "bb");
    define(rule().setWindow(Window.WINDOW_HOUR).setBelow(100));
    now += 2 * HOUR;
    run(70 * MINUTE, 2 * HOUR, "a");
    assertThat(alerts()).containsExactly("bb 0");
  }

  @Test
  void aTotalFiresOncePerWindowAlsoForLateIncrements() {
    hit("a", 500, now - 9 * DAY);
    define(rule().setTotal(true).setWindow(Window.WINDOW_DAY).setLimit(100));
    for (String key : List.of("a", "bb", "a")) {
      hit(key, 60, now);
      hit(key, 70, now - 5 * DAY);
      run(MINUTE, 0);
      restartAfter(0);
    }
    assertThat(alerts()).containsExactly("total 140", "total 120");
    now += 2 * DAY;
    run(2 * MINUTE, 0);
    assertThat(alerts()).containsExactly("total 140", "total 120", "total recovered");
  }

  @Test
  void aBusySpanOfTheTotalIsOneIncident() {
    define(rule().setTotal(true).setSpanMillis(5 * MINUTE).setLimit(20));
    run(10 * MINUTE, 0, "a");
    run(20 * MINUTE, 0, "a", "bb");
    restartAfter(0);
    run(15 * MINUTE, 0, "a");
    assertThat(alerts()).containsExactly("total 21", "total recovered");
  }

  @Test
  void anUnusualTotalFiresBeforeItsHourEnds() {
    history("a");
    define(rule().setTotal(true).setWindow(Window.WINDOW_HOUR).setAboveUsual(5));
    run(5 * MINUTE, 0, "a");
    hit("bb", 985, now);
    check();
    assertThat(alerts()).containsExactly("total 1000");
    run(2 * HOUR, 0, "a");
    assertThat(alerts()).containsExactly("total 1000", "total recovered");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFirstKeyOfARangeIsUnusualUnlessTheWholeSiteIsNew(boolean established) {
    define(rule().setWindow(Window.WINDOW_HOUR).setLimit(100).setAboveUsual(5));
    if (established) {
      history("a");
    }
    hit("bb", 5_000, now);
    restartAfter(0);
    run(MINUTE, 0);
    run(MINUTE, 0, "bb");
    assertThat(alerts()).isEqualTo(established ? List.of("bb 5000") : List.of());
    assertThat(ranges[0].reads().rules().unresolved()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLimitOnKeysReportsItsRecoveryOnlyOnRequest(boolean requested) {
    ThresholdRule.Builder rule = rule().setWindow(Window.WINDOW_HOUR).setLimit(100);
    define(requested ? rule.setRecovery(true) : rule);
    run(2 * HOUR, 0, "a");
    run(70 * MINUTE, 0);
    assertThat(alerts())
        .isEqualTo(List.of("a 100", "a 100", "a recovered").subList(0, requested ? 3 : 2));
  }

  @Test
  void aDeletedKeyAndAChangedRuleLeaveNoIncident() {
    define(rule().setSpanMillis(MINUTE).setBelow(1));
    run(5 * MINUTE, 0, "a", "b");
    run(5 * MINUTE, 0);
    ThresholdRule rule = namespace.getRules(0);
    apply(
        ranges[1],
        JournalEntry.newBuilder()
            .setKeysDeleted(
                KeysDeleted.newBuilder()
                    .setNamespaceUid(Batches.UID)
                    .addKeys(ByteString.copyFromUtf8("a"))));
    assertThat(ranges[1].reads().rules().of(Batches.NAMESPACE, rule).getIncidentsList())
        .extracting(incident -> incident.getKey().toStringUtf8())
        .containsExactly("b");
    define(rule.toBuilder().setBelow(2));
    assertThat(ranges[1].reads().rules().of(Batches.NAMESPACE, rule).getIncidentsList()).isEmpty();
  }

  @Test
  void aRunningIncidentFiresANewRuleAndSurvivesOurOutage() {
    define(rule().setTotal(true).setSpanMillis(MINUTE).setLimit(1_000));
    run(10 * MINUTE, 0, "a");
    define(rule().setTotal(true).setSpanMillis(5 * MINUTE).setLimit(10));
    restartAfter(20 * MINUTE);
    run(20 * MINUTE, 0, "a");
    assertThat(alerts()).containsExactly("total 12");
  }

  @Test
  void stragglersDoNotHideAStop() {
    define(rule().setTotal(true).setSpanMillis(5 * MINUTE).setBelow(1));
    run(15 * MINUTE, 0, "a", "b", "c");
    for (int i = 0; i < 5; i++) {
      hit("a", 1, now - HOUR);
      run(2 * MINUTE, 0);
    }
    assertThat(alerts()).containsExactly("total 0");
  }

  @Test
  void aKeyThatStopsDuringAnImportFiresAfterIt() {
    define(rule().setSpanMillis(MINUTE).setBelow(1));
    run(5 * MINUTE, 0, "a");
    run(10 * MINUTE, 3 * DAY, "b");
    run(5 * MINUTE, 0);
    assertThat(alerts()).containsExactly("a 0");
  }
}
