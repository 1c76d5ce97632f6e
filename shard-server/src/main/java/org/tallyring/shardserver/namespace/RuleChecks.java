package org.tallyring.shardserver.namespace;

import io.grpc.Status.Code;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.event.EventText;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.query.usual.UsualHistory;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;

/** Validates threshold rules. Every check throws a status that names the invalid field. */
final class RuleChecks {

  private static final int MAX_RULES = 64;
  private static final long HOUR_MILLIS = 3_600_000L;
  private static final long MAX_SPAN_MILLIS = 24 * HOUR_MILLIS;
  private static final long MAX_SPAN_BUCKETS = 1_440;
  private static final long WEEK_MILLIS = 7 * 24 * HOUR_MILLIS;
  private static final long MAX_WEEKS = 12;
  private static final int MAX_PERCENT = 1_000_000;

  /** Every event of a rule repeats its filters. */
  private static final int MAX_WHERE_BYTES = 1_024;

  private RuleChecks() {}

  static void check(NamespaceDefinition definition) {
    Set<String> names = new HashSet<>();
    for (ThresholdRule rule : definition.getRulesList()) {
      check(rule, definition);
      if (!names.add(rule.getName())) {
        throw bad("name", rule.getName() + " twice", "distinct names");
      }
    }
    if (definition.getRulesCount() > MAX_RULES) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_RULE,
          "rules",
          definition.getRulesCount(),
          "at most " + MAX_RULES);
    }
  }

  private static void check(ThresholdRule rule, NamespaceDefinition definition) {
    NameChecks.check("rule.name", rule.getName());
    MetricDefinition metric =
        Namespaces.metric(definition, rule.getMetric())
            .orElseThrow(() -> NamespaceDirectory.metricNotFound(definition, rule.getMetric()));
    if (metric.hasHeavyHitters()) {
      throw bad(
          "metric",
          metric.getName(),
          "a strategy other than heavy_hitters, which does not count every key");
    }
    if (Namespaces.swapsWhenFull(metric)) {
      throw bad(
          "metric",
          metric.getName(),
          "a metric without when_full, because heavy_hitters does not count every key");
    }
    if (metric.hasMin()) {
      throw bad(
          "metric",
          metric.getName(),
          "a strategy other than min, whose values never rise to a limit");
    }
    if (Values.areKeptBy(metric)
        && (rule.getSpanMillis() != 0
            || rule.hasAboveUsual()
            || rule.hasAbovePercent()
            || rule.getWhereCount() > 0)) {
      throw bad(
          "metric",
          metric.getName(),
          "a metric of sums, for a span, a baseline or a filter. A rule on values takes a window and a limit");
    }
    if (rule.getSpanMillis() == 0) {
      checkWindow(rule, metric);
    } else {
      checkSpan(rule, metric, Namespaces.minuteRetentionMillis(definition));
    }
    checkUsual(
        rule,
        metric,
        rule.getWindow() == Window.WINDOW_DAY
            ? Namespaces.dayRetentionMillis(definition)
            : Namespaces.hourRetentionMillis(definition));
    checkDrop(rule, metric);
    checkScheduled(rule, metric, definition);
    checkWhere(rule, metric);
    Number limit = Decimals.of(rule.getLimit(), metric.getScale());
    if (rule.getLimit() < 0
        || (rule.getLimit() == 0 && !rule.hasBelow() && !Rules.isAnomaly(rule))) {
      throw bad("limit", limit, "more than 0");
    }
    if (rule.hasRearmBelow() && rule.getRearmBelow() > rule.getLimit()) {
      throw bad(
          "rearm_below",
          Decimals.of(rule.getRearmBelow(), metric.getScale()),
          "at most the limit, " + limit);
    }
    byte[] key = rule.getKey().toByteArray();
    if (key.length > 0) {
      String badKey = KeyRules.violation(key, 0, key.length);
      if (badKey != null) {
        throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_KEY, "rule.key", badKey);
      }
    }
  }

  private static void checkWhere(ThresholdRule rule, MetricDefinition metric) {
    int bytes = EventText.where(rule.getWhereList()).getBytes(StandardCharsets.UTF_8).length;
    if (bytes > MAX_WHERE_BYTES) {
      throw bad("where", bytes + " bytes", "at most " + MAX_WHERE_BYTES);
    }
    for (Filter filter : rule.getWhereList()) {
      if (metric.hasDistinct() || metric.getLabelsCount() == 0) {
        throw bad(
            "where",
            filter.getName(),
            "none: only a fixed_window metric with labels takes filters");
      }
      if (!metric.getLabelsList().contains(filter.getName())) {
        throw bad(
            "where",
            filter.getName(),
            "a label of " + metric.getName() + ": " + String.join(", ", metric.getLabelsList()));
      }
      if (FilterText.isOrdering(filter.getOperator())
          || filter.getOperator() == Filter.Operator.OPERATOR_UNDER
          || filter.getValuesCount() == 0) {
        throw bad(
            "where", FilterText.format(filter), "=, !=, in or not in, with at least one value");
      }
      for (String value : filter.getValuesList()) {
        if (value.isEmpty()) {
          throw bad(
              "where",
              "an empty value of " + filter.getName(),
              LabelRules.NONE + " for increments without one");
        }
        String violation = LabelRules.violation("rule.where", value);
        if (violation != null) {
          throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_RULE, "rule.where", violation);
        }
      }
    }
  }

  private static void checkUsual(ThresholdRule rule, MetricDefinition metric, long retention) {
    if (!Rules.isAnomaly(rule)) {
      if (rule.hasWeeks()) {
        throw bad(
            "weeks",
            rule.getWeeks(),
            "only together with above_usual, below_usual or a percentage");
      }
      return;
    }
    boolean percent = Rules.isPercent(rule);
    String field =
        percent
            ? (rule.hasBelowPercent() ? "below_percent" : "above_percent")
            : (rule.hasAboveUsual() ? "above_usual" : "below_usual");
    double score =
        percent
            ? Rules.percent(rule)
            : rule.hasAboveUsual() ? rule.getAboveUsual() : rule.getBelowUsual();
    // Negated, so that NaN is rejected too.
    if (percent) {
      checkPercent(rule, field, score);
    } else if (!(score >= 1 && score <= 100)) {
      throw bad(field, score, "1 to 100 standard deviations");
    }
    if ((rule.getWindow() != Window.WINDOW_HOUR
            && rule.getWindow() != Window.WINDOW_DAY
            && !(percent && rule.getSpanMillis() > 0))
        || metric.hasSlidingWindow()) {
      throw bad(
          field,
          score,
          "a rule with window hour or day"
              + (percent ? " or a span" : "")
              + ", on a metric that retains those buckets");
    }
    long retainedWeeks = retention / WEEK_MILLIS;
    // Released hourly rules were accepted with any retention.
    if (retention <= UsualHistory.MIN_WEEKS * WEEK_MILLIS
        && (percent || Rules.isScheduled(rule) || rule.getWindow() == Window.WINDOW_DAY)) {
      throw bad(
          field,
          score,
          "a retention of more than "
              + UsualHistory.MIN_WEEKS
              + (rule.getSpanMillis() > 0 ? " weeks for hours" : " weeks for the rule's window"));
    }
    if (rule.hasWeeks()
        && (rule.getWeeks() < 2 || rule.getWeeks() > Math.min(retainedWeeks, MAX_WEEKS))) {
      throw bad(
          "weeks",
          Integer.toUnsignedString(rule.getWeeks()),
          "2.."
              + Math.min(retainedWeeks, MAX_WEEKS)
              + ", within the retention of the rule's window");
    }
  }

  private static void checkPercent(ThresholdRule rule, String field, double percent) {
    if (rule.hasBelow()
        || rule.hasBelowUsual()
        || rule.hasAboveUsual()
        || rule.hasRearmBelow()
        || (rule.hasBelowPercent() && rule.hasAbovePercent())) {
      throw bad(field, percent, "the only condition of its rule; set another rule for the other");
    }
    if (rule.hasBelowPercent() && !(percent > 0 && percent < 100)) {
      throw bad(field, percent, "a percentage of the usual count, above 0 and below 100");
    }
    if (rule.hasAbovePercent() && !(percent > 100 && percent <= MAX_PERCENT)) {
      throw bad(
          field, percent, "a percentage of the usual count, above 100 and at most " + MAX_PERCENT);
    }
    if (rule.getSpanMillis() > 0 && !rule.getTotal() && rule.getKey().isEmpty()) {
      throw bad(field, percent, "total or a key with a span; for every key, window hour or day");
    }
  }

  private static void checkDrop(ThresholdRule rule, MetricDefinition metric) {
    if (!rule.hasBelow() && !rule.hasBelowUsual()) {
      return;
    }
    String field = rule.hasBelow() ? "below" : "below_usual";
    Number value =
        rule.hasBelow()
            ? Decimals.of(rule.getBelow(), metric.getScale())
            : (Number) rule.getBelowUsual();
    if (rule.hasAboveUsual()
        || rule.hasRearmBelow()
        || (rule.hasBelow() && (rule.hasBelowUsual() || rule.getLimit() != 0))) {
      throw bad(field, value, "the only condition of its rule; set another rule for the other");
    }
    if (rule.hasBelow() && rule.getBelow() <= 0) {
      throw bad(field, value, "more than 0");
    }
    if (rule.getWindow() == Window.WINDOW_ALL) {
      throw bad(
          "window", "all", "hour, day, month or a span, because a drop shows when a window ends");
    }
  }

  private static void checkScheduled(
      ThresholdRule rule, MetricDefinition metric, NamespaceDefinition namespace) {
    if (rule.getMaxAgeMillis() < 0) {
      throw bad("max_age_millis", rule.getMaxAgeMillis(), "0 or more");
    }
    if (!Rules.isScheduled(rule) && !rule.getRecovery()) {
      return;
    }
    if (!metric.hasFixedWindow()
        && metric.getStrategyCase() != MetricDefinition.StrategyCase.STRATEGY_NOT_SET) {
      throw bad(
          "metric", metric.getName(), "a fixed_window metric, for totals, drops and recoveries");
    }
    if (rule.getTotal() && !rule.getKey().isEmpty()) {
      throw bad("key", rule.getKey().toStringUtf8(), "no key in a rule on the total");
    }
    if (rule.getTotal() && rule.hasAboveUsual() && rule.hasRearmBelow()) {
      throw bad(
          "rearm_below",
          Decimals.of(rule.getRearmBelow(), metric.getScale()),
          "none with above_usual");
    }
    // A rule for drops of every key also reads the span before.
    int spans = rule.hasBelow() && !rule.getTotal() && rule.getKey().isEmpty() ? 2 : 1;
    long retained =
        Namespaces.minuteRetentionMillis(namespace) - Namespaces.latenessMillis(namespace);
    if (rule.getSpanMillis() > 0 && spans * rule.getSpanMillis() >= retained) {
      throw bad(
          "span_millis",
          rule.getSpanMillis(),
          "less than " + Math.max(0, retained / spans) + ", to be retained until it is final");
    }
  }

  private static void checkWindow(ThresholdRule rule, MetricDefinition metric) {
    switch (rule.getWindow()) {
      case WINDOW_HOUR, WINDOW_DAY, WINDOW_MONTH, WINDOW_ALL -> {}
      default -> throw bad("window", rule.getWindow(), "hour, day, month or all, or a span");
    }
    boolean horizonCoversWindow =
        rule.getWindow() == Window.WINDOW_HOUR
            && metric.getSlidingWindow().getHorizonMillis() >= HOUR_MILLIS;
    if (metric.hasSlidingWindow()
        && rule.getWindow() != Window.WINDOW_ALL
        && !horizonCoversWindow) {
      throw bad(
          "window",
          rule.getWindow(),
          "all, a span, or hour if the sliding_window horizon is at least an hour");
    }
  }

  private static void checkSpan(ThresholdRule rule, MetricDefinition metric, long retention) {
    if (rule.getWindow() != Window.WINDOW_UNSPECIFIED) {
      throw bad("window", rule.getWindow(), "no window when span_millis is set");
    }
    if (metric.hasDistinct()) {
      throw bad(
          "span_millis",
          rule.getSpanMillis(),
          "a window instead of a span, because the metric counts distinct users");
    }
    // Each increment reads every bucket of the span, so their number is limited.
    long bucket = Namespaces.bucketWidth(metric).millis();
    long maxSpan =
        metric.hasSlidingWindow()
            ? metric.getSlidingWindow().getHorizonMillis()
            : Math.min(Math.min(MAX_SPAN_MILLIS, retention), MAX_SPAN_BUCKETS * bucket);
    if (rule.getSpanMillis() < bucket || rule.getSpanMillis() > maxSpan) {
      throw bad("span_millis", rule.getSpanMillis(), bucket + ".." + maxSpan + ", for this metric");
    }
    if (rule.hasRearmBelow() && rule.getRearmBelow() < 1) {
      throw bad("rearm_below", rule.getRearmBelow(), "at least 1 for a span");
    }
  }

  static RuntimeException notFound(String name) {
    return Errors.of(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_BAD_RULE,
        "threshold rule " + name + " does not exist in the namespace");
  }

  private static RuntimeException bad(String field, Object value, String expected) {
    return Errors.invalid(ErrorReason.ERROR_REASON_BAD_RULE, "rule." + field, value, expected);
  }
}
