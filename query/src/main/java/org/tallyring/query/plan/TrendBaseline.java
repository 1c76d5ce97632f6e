package org.tallyring.query.plan;

import com.google.common.primitives.Doubles;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.UsualScoring;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Baseline;
import org.tallyring.query.usual.Usual;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.WindowLevel;

/**
 * Plans the scan of a trend whose references are chosen. Four counts are too few for the spread of
 * one key, so it is learned from the cluster's top keys, by size. It does not depend on the range
 * count.
 *
 * <p>The spread of a key is the largest of three: that of the metric's total, that of sampled keys
 * of a similar size, and its own. The current hour expects the elapsed share of its usual count. If
 * batches arrive ahead of the clock, it expects the share of the usual total that has arrived.
 */
public final class TrendBaseline {

  private static final int SAMPLED_KEYS = 500;
  private static final int KEYS_PER_CLASS = 50;
  private static final long SECOND_MILLIS = 1_000;
  private static final long MINUTE_MILLIS = 60_000;
  private static final double HOUR_MILLIS = 3_600_000;

  /** Where the references are from. */
  enum Kind {
    WEEKS,
    DAYS,
    RIGHT_BEFORE
  }

  /**
   * The times that a window is compared with.
   *
   * @param parts latest first
   * @param minNoise the noise of the metric as a whole
   */
  record References(Kind kind, List<ElapsedPart> parts, double minNoise) {}

  private final QueryPlan plan;
  private final Timeline time;
  private final Resolved present;
  private final ElapsedPart elapsed;
  private final Kind kind;
  private final List<ElapsedPart> parts;
  private final double minNoise;

  TrendBaseline(
      QueryPlan plan, Timeline time, Resolved present, ElapsedPart elapsed, References references) {
    this.plan = plan;
    this.time = time;
    this.present = present;
    this.elapsed = elapsed;
    kind = references.kind();
    parts = references.parts();
    minNoise = references.minNoise();
  }

  /** The scan of the top keys, or the label values, with their count in each reference. */
  public TimedScan sampleScan() {
    boolean ofKeys = plan.scan().getRankKeys();
    ScanPlan.Builder scan =
        ScanPlan.newBuilder()
            .setRankKeys(ofKeys)
            .addAllExcept(plan.scan().getExceptList())
            .setBy(ofKeys ? "" : plan.scan().getBy())
            .addAllByAttributes(ofKeys ? List.of() : plan.scan().getByAttributesList())
            .addAllAttributeFilters(plan.scan().getAttributeFiltersList())
            .setOutputs(parts.size())
            .setPeriod(Slices.period(parts.get(0).intervals()));
    for (ElapsedPart part : parts) {
      scan.getScoringBuilder().addColumns(scan.getColumnsCount()).addWeightsMicros(1);
      scan.addColumns(
          plan.scan().getColumns(0).toBuilder().setBaseline(Slices.period(part.intervals())));
    }
    return TimedScan.of(scan, present).withScan(scan.build(), parts.get(0).endMillis());
  }

  /** The rows to read of {@link #sampleScan}. */
  public static RowSelection sampledRows() {
    return RowSelection.newBuilder().setK(SAMPLED_KEYS).build();
  }

  /**
   * The scan of the metric's totals in the partial buckets, now and in the references. Empty if the
   * clock alone shows which share of a reference to expect.
   */
  public Optional<TimedScan> shareScan() {
    boolean needed =
        kind == Kind.RIGHT_BEFORE
            ? !plan.request().getTrend().hasBaselineHours() && !plan.metric().hasDistinct()
            : arrivesInBatches();
    if (!needed) {
      return Optional.empty();
    }
    List<Period> periods = new ArrayList<>();
    periods.add(
        kind == Kind.RIGHT_BEFORE
            ? time.period(present.interval())
            : Slices.period(elapsed.partial()));
    parts.forEach(part -> periods.add(Slices.period(part.partial())));
    return Optional.of(
        TimedScan.of(
            Slices.scan(plan.scan().getColumns(0).toBuilder().clearFilters().build(), periods)
                .addAllExcept(plan.scan().getExceptList()),
            present));
  }

  /** Whether event times do not follow the clock, as when a source rounds them to the hour. */
  private boolean arrivesInBatches() {
    long last = time.extent().orElseThrow().endMillis();
    return !elapsed.partial().isEmpty()
        && (last <= elapsed.partial().get(0).startMillis() + MINUTE_MILLIS
            || Math.abs(last - time.nowMillis()) > 2 * MINUTE_MILLIS);
  }

  /**
   * The scan of the trend.
   *
   * @param sample the result of {@link #sampleScan}
   * @param shares the result of {@link #shareScan}
   */
  public TimedScan plan(ScanResponse sample, ScanResponse shares) {
    // A sliding window has no buckets that show its first count.
    long first =
        plan.metric().hasSlidingWindow()
            ? Long.MIN_VALUE
            : time.extent().orElseThrow().firstHourMillis(time.width());
    long from = parts.get(0).millisFrom(first) > 0 ? first : Long.MIN_VALUE;
    long baselineMillis = parts.stream().mapToLong(part -> part.millisFrom(from)).sum();
    long elapsedMillis = elapsedMillis(present.interval());
    ScanPlan.Builder scan = plan.scan().toBuilder().setPeriod(time.period(present.interval()));
    scan.getScoringBuilder().setBaselineMillis(baselineMillis);
    List<double[]> rows = rows(sample);
    boolean unobserved = kind == Kind.RIGHT_BEFORE && from != first;
    double weight = partialWeight(shares, rows.size(), (double) elapsedMillis / baselineMillis);
    score(scan, noises(rows).setPartialWeight(weight).setUnobserved(unobserved));
    boolean fellBack =
        kind == Kind.RIGHT_BEFORE && !unobserved && !plan.request().getTrend().hasBaselineHours();
    return Levels.bind(TimedScan.of(scan, present), plan, time)
        .withBaseline(
            Baseline.newBuilder()
                .setWeeks(kind == Kind.WEEKS ? parts.size() : 0)
                .setHours(baselineMillis / HOUR_MILLIS)
                .setStartTime(
                    ProtoTimes.timestamp(Math.max(from, parts.get(parts.size() - 1).startMillis())))
                .build())
        .withNote(
            kind == Kind.DAYS,
            "no earlier week has counts at this time, so the usual counts are those of the previous days")
        .withNote(
            fellBack,
            "no earlier day has counts at this time, so the usual counts are estimated from the time right before")
        .withNote(unobserved, "the metric has no earlier counts, so every key is new")
        .withNote(
            elapsed.partial().stream().anyMatch(part -> part.level() == WindowLevel.DAY),
            "the hours of earlier weeks have expired, so the usual counts assume an even rate over today")
        .withNote(
            plan.metric().hasDistinct()
                && plan.scan().getAscending()
                && time.nowMillis() < present.interval().endMillis(),
            "the users so far are compared with whole windows, so most keys seem to fall; use at=sealed");
  }

  private Period references() {
    return Slices.period(parts.stream().flatMap(part -> part.intervals().stream()).toList());
  }

  private void score(ScanPlan.Builder scan, UsualScoring.Builder usual) {
    if (plan.metric().getSampled()) {
      int first = scan.getOutputs() - 2 * Sampling.DIGITS;
      IntStream.range(first, scan.getOutputs()).forEach(usual::addVarianceColumns);
      IntStream.range(first, first + Sampling.DIGITS)
          .forEach(digit -> scan.getColumnsBuilder(digit).setBaseline(references()));
    }
    int column = scan.getScoring().getColumns(1);
    scan.getScoringBuilder().setUsual(usual).clearColumns().addColumns(0);
    for (ElapsedPart part : parts) {
      for (List<Interval> intervals : List.of(part.whole(), part.partial())) {
        scan.getScoringBuilder().addColumns(column);
        scan.getColumnsBuilder(column++).setBaseline(Slices.period(intervals));
      }
    }
  }

  /** The sampled counts, largest first. */
  private List<double[]> rows(ScanResponse sample) {
    Stream<List<Long>> rows =
        plan.scan().getRankKeys()
            ? sample.getGroupsList().stream()
                .flatMap(group -> group.getRowsList().stream())
                .map(KeyRow::getCountsList)
            : sample.getGroupsList().stream()
                .filter(group -> group.getId().hasValue())
                .sorted(Comparator.comparing(group -> group.getId().getValue()))
                .map(group -> group.getSumsList().stream().map(Slices::value).toList());
    return rows.map(Doubles::toArray)
        .filter(row -> Arrays.stream(row).sum() != 0)
        .sorted(Comparator.comparingDouble(row -> -Arrays.stream(row).sum()))
        .limit(SAMPLED_KEYS)
        .toList();
  }

  private UsualScoring.Builder noises(List<double[]> rows) {
    UsualScoring.Builder usual = UsualScoring.newBuilder();
    int classes = Math.max(1, rows.size() / KEYS_PER_CLASS);
    for (int i = 0; i < classes; i++) {
      int end = rows.size() * (i + 1) / classes;
      double noise =
          Usual.noise(
              rows.subList(rows.size() * i / classes, end),
              (double) Decimals.unit(plan.metric().getScale()));
      usual.addNoise(Math.max(minNoise, noise));
      if (i < classes - 1) {
        usual.addClassMinimums((long) Arrays.stream(rows.get(end - 1)).sum());
      }
    }
    return usual;
  }

  private double partialWeight(ScanResponse shares, int sampled, double ofBaseline) {
    long[] totals = Slices.sums(shares, parts.size() + 1);
    double before = Arrays.stream(totals).skip(1).asDoubleStream().average().orElseThrow();
    double byTotals = before > 0 ? totals[0] / before : 0;
    if (kind == Kind.RIGHT_BEFORE) {
      // Other hours have another rate, but a key's share of the total is comparable.
      return byTotals > 0 && sampled > 1 ? byTotals : ofBaseline;
    }
    if (elapsed.partial().isEmpty()) {
      return 0;
    }
    Interval bucket = elapsed.partial().get(0);
    return Math.max(
        (double) elapsedMillis(bucket) / (bucket.endMillis() - bucket.startMillis()),
        Math.min(1, byTotals));
  }

  /** Whole seconds, so that the queries of one second share a result. */
  private long elapsedMillis(Interval window) {
    long until = elapsed.partial().isEmpty() ? window.endMillis() : time.nowMillis();
    return Math.max(1, (until - window.startMillis()) / SECOND_MILLIS) * SECOND_MILLIS;
  }
}
