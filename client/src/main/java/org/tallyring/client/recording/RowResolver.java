package org.tallyring.client.recording;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.recording.EventLabels;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Converts rows to minor units, and amounts to deltas or values, by their metrics' definitions. */
public final class RowResolver {

  private final Map<String, MetricDefinition> metrics = new LinkedHashMap<>();

  /** Resolves the rows of a namespace. */
  public RowResolver(NamespaceDefinition namespace) {
    namespace.getMetricsList().forEach(metric -> metrics.put(metric.getName(), metric));
  }

  /** The first metric of a row's amounts that is unknown; null if all are known. */
  @Nullable String missing(Row row) {
    for (Row amount = row; amount != null; amount = amount.next()) {
      if (!metrics.containsKey(amount.metric())) {
        return amount.metric();
      }
    }
    return null;
  }

  @Nullable MetricDefinition definition(String metric) {
    return metrics.get(metric);
  }

  TallyringException notFound(String metric) {
    return TallyringException.definite(
        ErrorReason.ERROR_REASON_METRIC_NOT_FOUND,
        "metric: " + metric + " (expected: one of " + String.join(", ", metrics.keySet()) + ")");
  }

  /**
   * Resolves a row, and drops the amounts that add nothing.
   *
   * @throws TallyringException if a metric is unknown, or a number does not fit its scale
   */
  public Row resolve(Row row) {
    List<Row> amounts = new ArrayList<>(1);
    List<MetricDefinition> definitions = new ArrayList<>(1);
    for (Row amount = row; amount != null; amount = amount.next()) {
      MetricDefinition metric = metrics.get(amount.metric());
      if (metric == null) {
        throw notFound(amount.metric());
      }
      amounts.add(amount);
      definitions.add(metric);
    }
    Row resolved = null;
    for (int i = amounts.size() - 1; i >= 0; i--) {
      Row amount = amounts.get(i);
      MetricDefinition metric = definitions.get(i);
      long units = minorUnits(amount, metric);
      Row.Kind kind =
          amount.kind() != Row.Kind.AMOUNT
              ? amount.kind()
              : Values.areKeptBy(metric) ? Row.Kind.VALUE : Row.Kind.DELTA;
      boolean lacksUser = amounts.size() > 1 && metric.hasDistinct() && row.user().length == 0;
      if ((units != 0 && !lacksUser) || kind == Row.Kind.VALUE || amount.quota() != null) {
        resolved =
            new Row(
                amount.metric(),
                row.key(),
                row.user(),
                units,
                null,
                row.time(),
                null,
                labels(row.labels(), metric, definitions),
                kind,
                amount.quota() == null ? null : amount.quota().inMinorUnits(metric.getScale()),
                row.weight(),
                amount.conversion() == 0 ? Decimals.conversion(metric) : amount.conversion(),
                resolved);
        if (row.weight() != 1) {
          resolved.checkWeight();
        }
      }
    }
    Row first = resolved == null ? row : resolved;
    return new Row(
        first.metric(),
        row.key(),
        row.user(),
        first.delta(),
        null,
        row.time(),
        row.eventId(),
        first.labels(),
        resolved == null ? Row.Kind.SKIPPED : first.kind(),
        first.quota(),
        row.weight(),
        first.conversion(),
        resolved == null ? null : first.next());
  }

  private static long minorUnits(Row row, MetricDefinition metric) {
    BigDecimal number = row.decimalDelta();
    if (number == null) {
      return row.delta();
    }
    return Decimals.minorUnits(number, metric)
        .orElseThrow(() ->
            TallyringException.definite(
                ErrorReason.ERROR_REASON_BAD_DELTA,
                (row.kind() == Row.Kind.VALUE ? "value: " : "delta: ")
                    + number
                    + " (expected: "
                    + Decimals.rule(metric)
                    + ")"));
  }

  private static Labels labels(
      Labels ofEvent, MetricDefinition metric, List<MetricDefinition> all) {
    if (all.size() == 1 || ofEvent.isEmpty()) {
      return ofEvent;
    }
    Labels own = Labels.NONE;
    for (Map.Entry<String, String> label :
        EventLabels.of(metric, all, ofEvent.toMap()).entrySet()) {
      own = own.with(label.getKey(), label.getValue());
    }
    return own;
  }
}
