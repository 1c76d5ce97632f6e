package org.tallyring.query.result;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Anomalies;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.Window;
import org.tallyring.query.plan.Levels;
import org.tallyring.query.plan.QueryPlan;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.plan.Slices;
import org.tallyring.query.plan.TimedScan;
import org.tallyring.query.plan.Timeline;
import org.tallyring.query.plan.Variances;
import org.tallyring.query.usual.Usual;
import org.tallyring.query.usual.UsualHistory;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Adds the usual counts to a series by hour or day, and selects its anomalies. */
public final class UsualSeries {

  private static final double MICROS = 1_000_000;

  private final QueryPlan plan;
  private final Timeline time;
  private final TimedScan series;
  private final WindowLevel level;
  private final long fromMillis;

  /** The steps before the series that its usual counts are learned from. */
  private final List<Interval> earlier;

  public UsualSeries(QueryPlan plan, Timeline time, TimedScan series) {
    this.plan = plan;
    this.time = time;
    this.series = series;
    level = series.label().getWindow() == Window.WINDOW_DAY ? WindowLevel.DAY : WindowLevel.HOUR;
    fromMillis =
        Math.max(
            time.extent().orElseThrow().firstHourMillis(time.width()), time.kept().from(level));
    Interval first = step(series.starts().get(0));
    // A clock change can move the history of a later step one step further back.
    long oldest =
        new UsualHistory(first.before(), UsualHistory.DEFAULT_WEEKS, Long.MIN_VALUE)
            .windows().stream().mapToLong(Interval::startMillis).min().orElseThrow();
    earlier =
        Stream.iterate(
                // Later steps learn from the whole of a clipped step.
                first.startMillis() < series.starts().get(0) ? first : first.before(),
                step -> step.startMillis() >= Math.max(oldest, fromMillis),
                Interval::before)
            .toList();
  }

  /** The scan of the steps before the series; empty if the metric has none. */
  public Optional<TimedScan> historyScan() {
    if (earlier.isEmpty()) {
      return Optional.empty();
    }
    ScanPlan.Builder scan =
        plan.scan().toBuilder()
            .setOutputs(plan.metric().getSampled() ? plan.scan().getOutputs() : 1)
            .clearCountKeys()
            .clearZeros();
    earlier.forEach(step -> scan.addSlices(Slices.period(List.of(step))));
    scan.setPeriod(scan.getSlices(0));
    return Optional.of(
        series.withScan(Levels.bind(scan.build(), plan, time), earlier.get(0).endMillis()));
  }

  /** The response if ranges are missing, whose counts would look like a drop. */
  public static QueryResponse incomplete(QueryResponse response) {
    return response.toBuilder()
        .setExpected(true)
        .addNotes("there are no usual counts while ranges are unavailable")
        .build();
  }

  /**
   * Completes the response of the series.
   *
   * @param history the result of {@link #historyScan}
   */
  public QueryResponse addTo(QueryResponse response, ScanResponse history) {
    ResultTree.requireLabelValues(plan, history);
    Map<Long, Long> counts = new HashMap<>();
    long[] sums = Slices.sums(history, earlier.size());
    IntStream.range(0, sums.length).forEach(i -> counts.put(earlier.get(i).startMillis(), sums[i]));
    Map<Long, Double> variances = new HashMap<>();
    history.getGroupsList().stream()
        .filter(group -> plan.metric().getSampled() && group.getId().hasSlice())
        .forEach(group ->
            variances.put(
                earlier.get(group.getId().getSlice()).startMillis(), Variances.of(group)));
    double unit = (double) Decimals.unit(plan.metric().getScale());
    List<QueryRow> points = new ArrayList<>();
    int young = 0;
    for (QueryRow point : response.getTotal().getRowsList()) {
      Interval step = step(point);
      if (isClipped(step)) {
        points.add(point);
        continue;
      }
      counts.put(step.startMillis(), point.getCount());
      double variance = point.getSamplingError() * point.getSamplingError();
      variances.put(step.startMillis(), variance);
      UsualHistory past = new UsualHistory(step, UsualHistory.DEFAULT_WEEKS, fromMillis);
      young += past.isSufficient() ? 0 : 1;
      boolean known =
          past.isSufficient() && past.references().get(0).endMillis() <= time.nowMillis();
      // The model ignores counts of 0, and so the steps that have not ended.
      points.add(
          known
              ? withUsual(
                  point,
                  past.usual(
                          each ->
                              each.endMillis() > time.nowMillis()
                                  ? 0
                                  : counts.getOrDefault(each.startMillis(), 0L),
                          each -> variances.getOrDefault(each.startMillis(), 0.0),
                          unit)
                      .withEventSize(
                          unit + Sampling.addedEventSize(variance, (double) point.getCount())))
              : point);
    }
    QueryResponse.Builder result = response.toBuilder().setExpected(true);
    if (young > 0) {
      result.addNotes(
          "%d of %d steps have no usual count, which needs %d weeks of retained history"
              .formatted(young, points.size(), UsualHistory.MIN_WEEKS));
    }
    List<QueryRow> rows = plan.request().hasAnomalies() ? anomalies(points, result) : points;
    result.getTotalBuilder().clearRows().addAllRows(rows);
    return result.build();
  }

  private Interval step(QueryRow point) {
    return step(ProtoTimes.millis(point.getStartTime()));
  }

  private Interval step(long timeMillis) {
    return time.width().window(level, time.width().start(level, timeMillis));
  }

  /** Whether a step's point lacks a part of its past, so that it would look like a drop. */
  private boolean isClipped(Interval step) {
    return step.startMillis() < series.starts().get(0)
        || series.endMillis() < Math.min(step.endMillis(), time.nowMillis());
  }

  private QueryRow withUsual(QueryRow point, Usual usual) {
    QueryRow.Builder row = point.toBuilder().setExpected(usual.expected());
    return (plan.request().hasAnomalies()
            ? row.setScoreMicros(Math.round(MICROS * usual.score((double) point.getCount())))
            : row.setLow(usual.low()).setHigh(usual.high()))
        .build();
  }

  /** A step that is not final can only be too high. */
  private List<QueryRow> anomalies(List<QueryRow> points, QueryResponse.Builder result) {
    Anomalies options = plan.request().getAnomalies();
    double min = MICROS * (options.hasMinScore() ? options.getMinScore() : Usual.UNUSUAL);
    long finalUntil = time.width().start(level, time.nowMillis() - time.latenessMillis());
    List<QueryRow> unusual =
        points.stream()
            .filter(point ->
                point.getScoreMicros() >= min
                    || (point.getScoreMicros() <= -min && step(point).endMillis() <= finalUntil))
            .toList();
    if (points.stream().anyMatch(point -> isClipped(step(point)))) {
      result.addNotes("steps that are only partly in the selected time were not examined");
    }
    if (unusual.size() > plan.k()) {
      result.addNotes(
          "these are the " + plan.k() + " most unusual of " + unusual.size() + " steps");
    }
    if (RequestChecks.isAllTime(plan.request().getWindow()) && series.endMillis() < finalUntil) {
      result.addNotes(
          "the metric has no counts after "
              + time.width().calendar().text(series.endMillis())
              + "; set start or last to include that time");
    }
    return unusual.stream()
        .sorted(Comparator.comparingLong(point -> -Math.abs(point.getScoreMicros())))
        .limit(plan.k())
        .sorted(Comparator.comparingLong(point -> point.getStartTime().getSeconds()))
        .toList();
  }
}
