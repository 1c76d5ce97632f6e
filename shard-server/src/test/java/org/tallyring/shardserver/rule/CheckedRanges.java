package org.tallyring.shardserver.rule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;

import com.google.common.collect.Range;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.RuleChecked;
import org.tallyring.proto.internal.v1.RuleState;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.Uptime;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.merge.ScanMerge;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.event.Downtime;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.engine.event.RuleStates;
import org.tallyring.shardserver.engine.query.ScanReads;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.Calendar;

/**
 * Runs the checks on two real engines, in virtual time. A key is in the range of its length's
 * parity.
 */
abstract class CheckedRanges {

  static final long TICK = 20_000;
  static final long MINUTE = 60_000;
  static final long HOUR = 60 * MINUTE;
  static final long DAY = 24 * HOUR;

  final RangeEngine[] ranges = {new RangeEngine(0), new RangeEngine(1)};
  private final Map<Integer, RuleCheck> checks = new HashMap<>();
  NamespaceDefinition namespace =
      NamespaceDefinition.newBuilder()
          .setName(Batches.NAMESPACE)
          .setUid(Batches.UID)
          .addMetrics(MetricDefinition.newBuilder().setName("m"))
          .build();
  long now = NOON;
  List<Range<Long>> outages = List.of();
  private long upSince = NOON;

  static ThresholdRule.Builder rule() {
    return ThresholdRule.newBuilder().setName("r").setMetric("m");
  }

  void define(ThresholdRule.Builder rule) {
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

  void apply(RangeEngine range, JournalEntry.Builder entry) {
    range.apply(entry.setAcceptedAtMillis(now).build());
  }

  void hit(String key, long delta, long millis) {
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

  void check() {
    ThresholdRule rule = namespace.getRules(0);
    if (!Feature.LASTING_INCIDENTS.isIn(ranges[0].history().format())) {
      return;
    }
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
          .run(counts, state, new Downtime(states.uptimes(), outages), outcome);
      if (!state.getProgress().hasStartedMillis()) {
        outcome.getProgressBuilder().setStartedMillis(now);
      }
      apply(ranges[id], JournalEntry.newBuilder().setRuleChecked(outcome));
    }
  }

  /** Lets time pass, with a hit of each key per tick. */
  void run(long millis, long lagMillis, String... keys) {
    for (long end = now + millis; now < end; ) {
      Stream.of(keys).forEach(key -> hit(key, 1, now - lagMillis));
      now += TICK;
      check();
    }
  }

  void restartAfter(long downMillis) {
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
  void history(String... keys) {
    for (long hour = now - 35 * DAY; hour < now; hour += HOUR) {
      for (String key : keys) {
        hit(key, HOUR / TICK, hour);
      }
    }
  }

  List<Event> events() {
    EventQuery query =
        new EventQuery(
            0,
            0,
            "",
            EnumSet.of(
                EventKind.EVENT_KIND_THRESHOLD_EXCEEDED,
                EventKind.EVENT_KIND_THRESHOLD_RECOVERED,
                EventKind.EVENT_KIND_THRESHOLD_NEW_LEVEL),
            0,
            1_000);
    return Stream.of(ranges)
        .flatMap(range -> range.reads().events(query).events().stream())
        .toList();
  }

  List<String> alerts() {
    return events().stream()
        .map(event ->
            (event.getKey().isEmpty() ? "total" : event.getKey().toStringUtf8())
                + switch (event.getKind()) {
                  case EVENT_KIND_THRESHOLD_RECOVERED -> " recovered";
                  case EVENT_KIND_THRESHOLD_NEW_LEVEL -> " new level";
                  default -> " " + event.getThresholdExceeded().getCount();
                })
        .toList();
  }
}
