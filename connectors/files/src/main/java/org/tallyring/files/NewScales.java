package org.tallyring.files;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.name.MetricSpelling;

/**
 * Chooses the scales of the metrics that an import creates: the one given, or else the highest that
 * each metric's deltas are written with. Not thread-safe.
 */
final class NewScales implements RowHandler {

  private final ReplayPlan plan;
  private final Consumer<String> notes;
  private final TextNormalizer normalizer;

  /** The highest scale seen, by metric; absent for 0. */
  private final Map<String, Integer> detectedScales = new HashMap<>();

  private long fractions;

  NewScales(ReplayPlan plan, Consumer<String> notes) {
    this.plan = plan;
    this.notes = notes;
    this.normalizer = new TextNormalizer(plan.exactKeys());
  }

  /** Whether the rows have to be inspected. */
  boolean dependOnRows() {
    return plan.scale() == null && plan.columns().delta() != null;
  }

  /** The number of inspected deltas that were not integers. */
  long fractions() {
    return fractions;
  }

  /** Returns the scale of a new metric, and reports one that was found in the rows. */
  int choose(String metric) {
    Integer given = plan.scale();
    if (given != null) {
      return given;
    }
    int scale = detectedScales.getOrDefault(metric, 0);
    if (scale > 0) {
      notes.accept(
          "new metric "
              + metric
              + " gets scale "
              + scale
              + ", because --delta has decimals; --scale sets another");
    }
    return scale;
  }

  @Override
  public void row(
      long line,
      String key,
      @Nullable String time,
      @Nullable String metric,
      @Nullable String delta,
      @Nullable String eventId,
      @Nullable String user) {
    int scale = delta == null ? 0 : Quantity.scale(delta);
    if (scale > 0) {
      fractions++;
      String name =
          metric == null ? plan.defaultMetric() : MetricSpelling.of(normalizer.of(metric));
      if (detectedScales.size() < NamespaceMetrics.MAX_METRICS
          || detectedScales.containsKey(name)) {
        detectedScales.merge(name, scale, Math::max);
      }
    }
  }

  @Override
  public void rejected(long line, String reason) {
    // The import reports it.
  }
}
