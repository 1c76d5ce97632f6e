package org.tallyring.shardserver.engine;

import com.google.common.collect.ImmutableList;
import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.internal.v1.KeyRow;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.Probe;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.scan.Aggregate;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.RankedView;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.counts.CountQuality;
import org.tallyring.shardserver.engine.counts.Ranking;
import org.tallyring.shardserver.engine.state.CountsVersion;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Builds scan plans for tests, and runs them on the frozen counts of an engine. */
public final class Scans {

  /** A condition on the count of a metric. */
  public record Where(String metric, Filter.Operator operator, long value) {
    /** The operators that take one count. */
    public static final ImmutableList<Filter.Operator> OPERATORS =
        ImmutableList.of(
            Filter.Operator.OPERATOR_AT_LEAST,
            Filter.Operator.OPERATOR_AT_MOST,
            Filter.Operator.OPERATOR_ABOVE,
            Filter.Operator.OPERATOR_BELOW,
            Filter.Operator.OPERATOR_IN,
            Filter.Operator.OPERATOR_NOT_IN);

    /** Whether a count passes, computed without the code under test. */
    public boolean holds(long count) {
      return switch (operator) {
        case OPERATOR_AT_LEAST -> count >= value;
        case OPERATOR_AT_MOST -> count <= value;
        case OPERATOR_ABOVE -> count > value;
        case OPERATOR_BELOW -> count < value;
        case OPERATOR_IN -> count == value;
        default -> count != value;
      };
    }
  }

  /** A term of a weighted score. */
  public record Term(String metric, long weightMicros) {}

  /** Filters and scores keys, and selects the extra counts of each row. */
  public record Criterion(List<String> include, List<Where> where, List<Term> score) {}

  /** A ranking by growth over a baseline. */
  public record Growth(Interval baseline, long elapsedMillis, long minCount) {
    /** The score that {@code TopKService.GetTrending} defines. */
    public long scoreMicros(long count, long before) {
      double ratio = (double) elapsedMillis / (baseline.endMillis() - baseline.startMillis());
      double rise =
          Math.sqrt(Math.max(0, count) + 0.375) - Math.sqrt(ratio * (Math.max(0, before) + 0.375));
      return Math.round(2_000_000.0 * rise / Math.sqrt(1 + ratio));
    }
  }

  /** Ranked keys, each with its other counts. A score is followed by the metric's own count. */
  public record Top(Ranking ranking, List<List<Long>> beside) {}

  /** Counts by label value, and the count that has no values. */
  public record Breakdown(Map<String, Long> counts, long unknown) {}

  /** The ranking of all keys at one moment. */
  public record View(RankedView ranked) {
    public Ranking all() {
      return ranking(ranked.select(top(Integer.MAX_VALUE), key -> true));
    }

    /** The rows after a given row. */
    public Ranking after(byte[] key, long count, int size) {
      return ranking(
          ranked.select(top(size).toBuilder().setAfter(row(key, count)).build(), any -> true));
    }

    /** The number of other keys that rank before a row. */
    public long before(byte[] key, long count) {
      RowSelection probe =
          RowSelection.newBuilder().addProbes(Probe.newBuilder().setRow(row(key, count))).build();
      return ranked.select(probe, any -> true).getGroups(0).getPositions(0).getBefore();
    }

    private static KeyRow row(byte[] key, long count) {
      return KeyRow.newBuilder().setKey(ByteString.copyFrom(key)).setValue(count).build();
    }
  }

  private final RangeEngine engine;

  private Scans(RangeEngine engine) {
    this.engine = engine;
  }

  public static Scans of(RangeEngine engine) {
    return new Scans(engine);
  }

  /** A plan that sums one metric over the increments with the given label values. */
  public static ScanPlan.Builder plan(
      String metric, Interval interval, Map<String, String> labels) {
    return ScanPlan.newBuilder()
        .setOutputs(1)
        .setPeriod(Period.newBuilder().addAdded(Intervals.toProto(interval)))
        .addColumns(ScanColumn.newBuilder().setMetric(metric).addAllFilters(FilterText.of(labels)));
  }

  /** Freezes the counts now. The scan reads them when it is run. */
  public RangeScan freeze(long uid, Interval interval, ScanPlan.Builder plan) {
    Scan scan = new Scan(plan.build(), interval.width().calendar());
    return new RangeScan(scan, engine.scans().freeze(uid, scan), () -> {});
  }

  private ScanResponse run(long uid, Interval interval, ScanPlan.Builder plan, int k) {
    return freeze(uid, interval, plan).run(top(k), key -> true);
  }

  /** The top keys by a criterion. */
  public Top best(long uid, String metric, Interval interval, Criterion criterion, int k) {
    ScanPlan.Builder plan = plan(metric, interval, Map.of()).setRankKeys(true);
    criterion.include().forEach(each -> column(plan, each));
    plan.setOutputs(plan.getColumnsCount());
    for (Term term : criterion.score()) {
      plan.getScoringBuilder()
          .addColumns(column(plan, term.metric()))
          .addWeightsMicros(term.weightMicros());
    }
    for (Where where : criterion.where()) {
      plan.addConditionsBuilder()
          .setColumn(column(plan, where.metric()))
          .getFilterBuilder()
          .setOperator(where.operator())
          .addValues(Long.toString(where.value()));
    }
    return rows(run(uid, interval, plan, k), criterion.score().isEmpty() ? 1 : 0);
  }

  private static int column(ScanPlan.Builder plan, String metric) {
    return plan.addColumns(ScanColumn.newBuilder().setMetric(metric)).getColumnsCount() - 1;
  }

  /** The top keys by their counts for the given label values. */
  public Ranking best(
      long uid, String metric, Interval interval, Map<String, String> labels, int k) {
    return ranking(run(uid, interval, plan(metric, interval, labels).setRankKeys(true), k));
  }

  /** The fastest-growing keys. Users count once per bucket of the baseline. */
  public Top growing(long uid, String metric, Interval interval, Growth growth, int k) {
    ScanPlan.Builder plan = plan(metric, interval, Map.of()).setRankKeys(true).setOutputs(2);
    Interval whole = growth.baseline();
    Period.Builder baseline = plan.addColumnsBuilder().setMetric(metric).getBaselineBuilder();
    if (whole.level() == WindowLevel.MINUTE) {
      baseline.addAdded(Intervals.toProto(whole));
    } else {
      for (long start = whole.startMillis(); start < whole.endMillis(); start = whole.end(start)) {
        baseline.addAdded(Intervals.toProto(whole.bucket(start)));
      }
    }
    plan.getScoringBuilder()
        .addColumns(0)
        .addColumns(1)
        .setBaselineMillis(whole.endMillis() - whole.startMillis())
        .setElapsedMillis(growth.elapsedMillis())
        .setMinCount(growth.minCount());
    return rows(run(uid, interval, plan, k), 0);
  }

  /** The ranking of all keys. */
  public View view(long uid, String metric, Interval interval) {
    return new View(
        freeze(uid, interval, plan(metric, interval, Map.of()).setRankKeys(true)).view());
  }

  /** The sum over all keys; empty if there is none. */
  public OptionalLong total(long uid, String metric, Interval interval) {
    return total(uid, metric, interval, Map.of());
  }

  /** The sum over the increments with the given label values. */
  public OptionalLong total(
      long uid, String metric, Interval interval, Map<String, String> labels) {
    return Aggregate.valueOf(run(uid, interval, plan(metric, interval, labels), 0).getTotal());
  }

  /** The counts by the values of a label, for one key or, if it is empty, for all. */
  public Breakdown breakdown(
      long uid,
      String metric,
      Interval interval,
      String by,
      Map<String, String> labels,
      byte[] key) {
    ScanPlan.Builder plan = plan(metric, interval, labels).setBy(by);
    if (key.length > 0) {
      plan.addKeys(ByteString.copyFrom(key));
    }
    ScanResponse response = run(uid, interval, plan, 0);
    Map<String, Long> counts = new HashMap<>();
    for (ScanGroup group : response.getGroupsList()) {
      long count = Aggregate.valueOf(group.getSums(0)).orElseThrow();
      if (count != 0 && group.getId().hasValue() != by.isEmpty()) {
        counts.put(by.isEmpty() ? LabelRules.NONE : group.getId().getValue(), count);
      }
    }
    return new Breakdown(counts, response.getUnknown());
  }

  /** The start of the latest earlier window that has counts. */
  public OptionalLong previousWindow(long uid, String metric, Interval interval) {
    ScanResponse response = run(uid, interval, plan(metric, interval, Map.of()), 0);
    return response.hasPreviousStartMillis()
        ? OptionalLong.of(response.getPreviousStartMillis())
        : OptionalLong.empty();
  }

  /** A version that changes with the counts of an interval. */
  public List<CountsVersion> state(long uid, String metric, Interval interval) {
    return engine
        .scans()
        .version(
            uid, new Scan(plan(metric, interval, Map.of()).build(), interval.width().calendar()));
  }

  private static RowSelection top(int k) {
    return RowSelection.newBuilder().setK(k).build();
  }

  private static Top rows(ScanResponse response, int firstColumn) {
    return new Top(
        ranking(response),
        response.getGroups(0).getRowsList().stream()
            .map(row -> row.getCountsList().subList(firstColumn, row.getCountsCount()))
            .toList());
  }

  private static Ranking ranking(ScanResponse response) {
    List<KeyRow> rows = response.getGroups(0).getRowsList();
    return new Ranking(
            rows.stream().map(row -> row.getKey().toByteArray()).toArray(byte[][]::new),
            rows.stream().mapToLong(KeyRow::getValue).toArray(),
            response.getRevision())
        .with(
            new CountQuality(
                response.getQuality().getMaxError(),
                response.getQuality().getStandardError(),
                response.getQuality().hasSinceMillis()
                    ? response.getQuality().getSinceMillis()
                    : CountQuality.NOTHING_MISSING));
  }
}
