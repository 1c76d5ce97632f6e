package org.tallyring.shardserver.rule;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.event.Downtime;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** The windows or spans of a rule, as of one moment. */
record RuleWindows(
    ThresholdRule rule, WindowLevel level, BucketWidth width, long delayMillis, long nowMillis) {

  private static final long MAX_QUIET_MILLIS = 5 * 60_000;

  static RuleWindows of(NamespaceDefinition namespace, ThresholdRule rule, long nowMillis) {
    return new RuleWindows(
        rule,
        rule.getSpanMillis() > 0
            ? WindowLevel.MINUTE
            : SnapshotFormat.levelOf(rule.getWindowValue()),
        Namespaces.bucketWidth(Namespaces.metric(namespace, rule.getMetric()).orElseThrow())
            .in(Namespaces.calendar(namespace)),
        Math.max(Downtime.MARGIN_MILLIS, Namespaces.latenessMillis(namespace)),
        nowMillis);
  }

  /**
   * For how long a lagging source may be silent: one that sends in batches, for up to the lateness.
   */
  long quietMillis() {
    return Math.min(MAX_QUIET_MILLIS, Math.max(delayMillis, rule.getSpanMillis()));
  }

  boolean slides() {
    return level == WindowLevel.MINUTE;
  }

  /** The window that contains a time, or the span that ends with its bucket. */
  Interval at(long timeMillis) {
    Interval bucket = width.window(level, width.start(level, timeMillis));
    return slides()
        ? new Interval(
            level,
            width,
            width.start(level, bucket.endMillis() - rule.getSpanMillis()),
            bucket.endMillis())
        : bucket;
  }

  Interval current() {
    return at(nowMillis);
  }

  /** The latest one whose lateness has passed, or all time. */
  Interval latestFinal() {
    return at(width.latestFinal(level, nowMillis, delayMillis));
  }

  /** A window and those before it while they pass a test, oldest first. */
  List<Interval> upTo(Interval last, int limit, Predicate<Interval> test) {
    return Lists.reverse(
        Stream.iterate(last, test, later -> at(width.previous(level, later.endMillis()) - 1))
            .limit(level == WindowLevel.ALL ? 1 : limit)
            .toList());
  }

  /** The buckets from a boundary on, including those of producers whose clocks are ahead. */
  Interval from(long boundaryMillis) {
    return new Interval(
        level,
        width,
        boundaryMillis,
        width.endAtOrAfter(
            level, Math.max(boundaryMillis, nowMillis) + Duration.ofHours(1).toMillis()));
  }
}
