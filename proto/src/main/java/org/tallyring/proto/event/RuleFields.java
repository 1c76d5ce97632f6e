package org.tallyring.proto.event;

import com.google.common.base.Utf8;
import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.DefinitionField;
import org.tallyring.proto.namespace.DefinitionInput;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Windows;

/**
 * Declares, parses and formats the fields of a threshold rule, for REST and the command line. The
 * shards validate their bounds.
 */
public final class RuleFields {

  private static final Set<String> WINDOWS = Set.of("hour", "day", "month", "all");

  /** The fields besides the name and the metric. */
  public static final List<DefinitionField> ALL =
      List.of(
          new DefinitionField(
              "window",
              String.class,
              "WINDOW",
              "The window of the count: hour, day, month or all. The rule rearms with each"
                  + " new window."),
          new DefinitionField(
              "last",
              String.class,
              "SPAN",
              "Instead of --window: a sliding span of 1 to 1440 of the metric's base"
                  + " buckets, at most 24h. It ends with the bucket of each increment."),
          new DefinitionField(
              "limit",
              String.class,
              "N",
              "Fire when a count rises to N or more; N must be above 0. With --below-usual or --below-percent, ignore usual counts below N."),
          new DefinitionField(
              "below",
              String.class,
              "N",
              "Fire when a window or span ends with a count below N. Without --key or --total, only for keys that reached N in the one before."),
          new DefinitionField(
              "below_usual",
              Double.class,
              "Z",
              "Fire when an hour or a day ends Z standard deviations below its usual count, 1 to 100."),
          new DefinitionField(
              "below_percent",
              Double.class,
              "P",
              "Fire when an hour, a day or a span ends below P percent of its usual count, above 0 and below 100. A span needs --total or --key."),
          new DefinitionField(
              "above_percent",
              Double.class,
              "P",
              "Fire when an hour, a day or a span reaches P percent of its usual count, above 100: 300 is three times the usual. A span needs --total or --key."),
          new DefinitionField("total", Boolean.class, "", "Watch the sum of all keys."),
          new DefinitionField(
              "recovery",
              Optional.class,
              "",
              "Report when the count is back to normal. Default: only for totals, drops and percentages on a span."),
          new DefinitionField(
              "max_age",
              String.class,
              "SPAN",
              "Do not fire for windows that ended longer ago than this, such as 1h, so that importing history sends no alerts. Default: no limit."),
          new DefinitionField(
              "key", String.class, "KEY", "Watch only this key. Default: every key."),
          new DefinitionField(
              "where",
              List.class,
              "FILTER",
              "Count only increments with these label values: country=DE, country!=DE or"
                  + " 'country in (DE,FR)'. Repeatable; all must hold."),
          new DefinitionField(
              "rearm_below",
              String.class,
              "N",
              "Fire again only after the count has fallen below N, which is at most the"
                  + " limit. Default: the limit."),
          new DefinitionField(
              "above_usual",
              Double.class,
              "Z",
              "Fire when an hour or a day is Z standard deviations above its usual count, 1 to 100, and has reached --limit."),
          new DefinitionField(
              "weeks",
              Integer.class,
              "N",
              "The number of earlier weeks in the usual count, 2 to 12 and within the retention of the window. Default: 4."));

  private RuleFields() {}

  /** Parses all fields but those of {@link #parseCounts}. */
  public static ThresholdRule.Builder parse(DefinitionInput input) {
    ThresholdRule.Builder rule = ThresholdRule.newBuilder().setTotal(input.flag("total"));
    parseTime(input, rule);
    Optional.ofNullable(input.fraction("above_usual")).ifPresent(rule::setAboveUsual);
    Optional.ofNullable(input.fraction("below_usual")).ifPresent(rule::setBelowUsual);
    Optional.ofNullable(input.fraction("below_percent")).ifPresent(rule::setBelowPercent);
    Optional.ofNullable(input.fraction("above_percent")).ifPresent(rule::setAbovePercent);
    if (!input.has("limit") && !input.has("below") && !Rules.isAnomaly(rule)) {
      throw input.invalid(
          "limit",
          "none (expected: a number above 0, or else a bound for drops or for the usual count)");
    }
    Optional.ofNullable(input.int32("weeks")).ifPresent(rule::setWeeks);
    Optional.ofNullable(maxAgeMillis(input)).ifPresent(rule::setMaxAgeMillis);
    if (input.has("recovery")) {
      rule.setRecovery(input.flag("recovery"));
    }
    String where = input.text("where");
    try {
      rule.addAllWhere(where == null ? List.of() : FilterText.parse(where));
    } catch (IllegalArgumentException malformed) {
      throw input.invalid(
          "where", where + " (expected: label filters, for example country=DE,device!=phone)");
    }
    String key = input.text("key");
    try {
      // Encoding would silently replace an unpaired surrogate.
      return key == null || Utf8.encodedLength(key) == 0
          ? rule
          : rule.setKey(ByteString.copyFromUtf8(key));
    } catch (IllegalArgumentException unpairedSurrogate) {
      throw input.invalid("key", "invalid (expected: a valid Unicode string)");
    }
  }

  private static void parseTime(DefinitionInput input, ThresholdRule.Builder rule) {
    String window = input.text("window");
    Long span = input.millis("last");
    if (span != null && window == null) {
      rule.setSpanMillis(span);
    } else if (span == null && window != null && WINDOWS.contains(window)) {
      rule.setWindow(Window.valueOf("WINDOW_" + window.toUpperCase(Locale.ROOT)));
    } else {
      throw input.invalid(
          "window",
          (window == null ? "none" : window)
              + " (expected: hour, day, month or all, or else a span as last)");
    }
  }

  /** Also accepts ISO-8601, such as PT1H. */
  private static @Nullable Long maxAgeMillis(DefinitionInput input) {
    try {
      return Duration.parse(String.valueOf(input.text("max_age"))).toMillis();
    } catch (DateTimeParseException | ArithmeticException notIso) {
      return input.millis("max_age");
    }
  }

  /** Parses the fields that depend on the scale of the rule's metric. */
  public static void parseCounts(DefinitionInput input, ThresholdRule.Builder rule, int scale) {
    Optional.ofNullable(input.amount("limit", scale)).ifPresent(rule::setLimit);
    Optional.ofNullable(input.amount("below", scale)).ifPresent(rule::setBelow);
    Optional.ofNullable(input.amount("rearm_below", scale)).ifPresent(rule::setRearmBelow);
  }

  /** Returns the values by field name, in output order. Unset fields are omitted. */
  public static Map<String, Object> format(ThresholdRule rule, int scale) {
    Map<String, Object> values = new LinkedHashMap<>();
    values.put("name", rule.getName());
    values.put("metric", rule.getMetric());
    if (rule.getSpanMillis() == 0) {
      values.put("window", Windows.name(rule.getWindow()));
    } else {
      values.put("last", DurationText.format(rule.getSpanMillis()));
    }
    values.put("limit", Decimals.of(rule.getLimit(), scale));
    put(values, rule.hasRearmBelow(), "rearm_below", Decimals.of(rule.getRearmBelow(), scale));
    put(values, rule.hasAboveUsual(), "above_usual", rule.getAboveUsual());
    put(values, rule.hasBelow(), "below", Decimals.of(rule.getBelow(), scale));
    put(values, rule.hasBelowUsual(), "below_usual", rule.getBelowUsual());
    put(values, rule.hasBelowPercent(), "below_percent", rule.getBelowPercent());
    put(values, rule.hasAbovePercent(), "above_percent", rule.getAbovePercent());
    put(values, rule.getTotal(), "total", true);
    put(
        values,
        rule.hasRecovery() || Rules.isScheduled(rule),
        "recovery",
        Rules.reportsRecovery(rule));
    put(values, rule.getMaxAgeMillis() > 0, "max_age", DurationText.format(rule.getMaxAgeMillis()));
    put(values, rule.hasWeeks(), "weeks", rule.getWeeks());
    put(values, rule.getWhereCount() > 0, "where", EventText.where(rule.getWhereList()));
    put(values, !rule.getKey().isEmpty(), "key", rule.getKey().toStringUtf8());
    return values;
  }

  private static void put(Map<String, Object> values, boolean isSet, String field, Object value) {
    if (isSet) {
      values.put(field, value);
    }
  }
}
