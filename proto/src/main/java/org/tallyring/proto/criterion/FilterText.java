package org.tallyring.proto.criterion;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.MetricFilter;
import org.tallyring.topology.name.LabelRules;

/**
 * Parses and formats filters: {@code purchases>=10}, {@code country!=DE}, {@code country in
 * (DE,FR)}, {@code category under home}. The server decides whether a name is a label, an attribute
 * or a metric.
 */
public final class FilterText {

  /** Before the name of a metric, it selects the count in the compared time. */
  public static final String COMPARED = "compared.";

  /** After the name of a metric, it selects the count of all time up to the end of the query's. */
  public static final String ALL = "@all";

  private static final String PLAIN_NAME = "[a-z0-9][a-z0-9_-]*";
  private static final String NAME =
      "((?:" + Pattern.quote(COMPARED) + ")?" + PLAIN_NAME + "(?:" + ALL + ")?)";

  private static final String EXPECTED =
      "a label filter such as country=DE, country!=DE or country in (DE,FR); or a metric, one of >= <= > < = !=, and a 64-bit integer";

  private static final Map<String, Filter.Operator> SIGNS =
      Map.of(
          "=",
          Filter.Operator.OPERATOR_IN,
          "!=",
          Filter.Operator.OPERATOR_NOT_IN,
          ">=",
          Filter.Operator.OPERATOR_AT_LEAST,
          "<=",
          Filter.Operator.OPERATOR_AT_MOST,
          ">",
          Filter.Operator.OPERATOR_ABOVE,
          "<",
          Filter.Operator.OPERATOR_BELOW,
          " under ",
          Filter.Operator.OPERATOR_UNDER);

  private static final String SIGN = "(>=|<=|!=|>|<|=| under )";
  private static final String LIST_START = " ++(?:((?i:not) ++)?(?i:in)|(under)) *+\\(";
  private static final Pattern START =
      Pattern.compile(NAME + "(?:" + SIGN + "|" + LIST_START + ")");
  private static final Pattern COMPARISON = Pattern.compile(NAME + SIGN + "(.+)", Pattern.DOTALL);
  private static final Pattern LIST = Pattern.compile(NAME + LIST_START);
  private static final Pattern ELEMENT =
      Pattern.compile(" *+(?:\"((?:[^\"]++|\"\")++)\" *+|([^\",)]++))([,)])");

  private FilterText() {}

  /**
   * Parses filters that are separated by commas. After a sign, a comma belongs to the value unless
   * another filter follows it. In a list, double quotes protect commas and parentheses.
   *
   * @throws IllegalArgumentException if a filter is malformed
   */
  public static List<Filter> parse(String text) {
    List<Filter> filters = new ArrayList<>();
    int start = 0;
    do {
      Matcher list = LIST.matcher(text).region(start, text.length());
      start = 1 + (list.lookingAt() ? list(text, list, filters) : comparison(text, start, filters));
    } while (start <= text.length());
    return filters;
  }

  /** Adds the filter that starts at an index, and returns where it ends. */
  private static int comparison(String text, int start, List<Filter> filters) {
    int end = text.indexOf(',', start);
    while (end >= 0 && !START.matcher(text).region(end + 1, text.length()).lookingAt()) {
      end = text.indexOf(',', end + 1);
    }
    String filter = text.substring(start, end < 0 ? text.length() : end);
    Matcher parts = COMPARISON.matcher(filter);
    if (!parts.matches()) {
      throw malformed(filter);
    }
    Filter.Operator operator = Objects.requireNonNull(SIGNS.get(parts.group(2)));
    if (isOrdering(operator) && !isNumber(parts.group(3))) {
      throw malformed(filter);
    }
    filters.add(
        Filter.newBuilder()
            .setName(parts.group(1))
            .setOperator(operator)
            .addValues(parts.group(3))
            .build());
    return start + filter.length();
  }

  private static int list(String text, Matcher head, List<Filter> filters) {
    Filter.Builder filter =
        Filter.newBuilder()
            .setName(head.group(1))
            .setOperator(
                head.group(3) != null
                    ? Filter.Operator.OPERATOR_UNDER
                    : head.group(2) == null
                        ? Filter.Operator.OPERATOR_IN
                        : Filter.Operator.OPERATOR_NOT_IN);
    Matcher element = ELEMENT.matcher(text);
    for (int at = head.end(); element.region(at, text.length()).lookingAt(); at = element.end()) {
      filter.addValues(
          element.group(1) == null
              ? element.group(2).strip()
              : element.group(1).replace("\"\"", "\""));
      if (element.group(3).equals(")")) {
        if (element.end() < text.length() && text.charAt(element.end()) != ',') {
          break;
        }
        filters.add(filter.build());
        return element.end();
      }
    }
    throw malformed(text.substring(head.start()));
  }

  /** Formats a filter in the syntax of {@link #parse}. */
  public static String format(Filter filter) {
    boolean under = filter.getOperator() == Filter.Operator.OPERATOR_UNDER;
    if (filter.getValuesCount() == 1
        && filter.getValues(0).indexOf(',') < 0
        && !(under && filter.getValues(0).stripLeading().startsWith("("))) {
      return SIGNS.entrySet().stream()
          .filter(sign -> sign.getValue() == filter.getOperator())
          .map(sign -> filter.getName() + sign.getKey() + filter.getValues(0))
          .findFirst()
          .orElse(filter.getName());
    }
    return filter.getName()
        + (under
            ? " under "
            : filter.getOperator() == Filter.Operator.OPERATOR_NOT_IN ? " not in " : " in ")
        + filter.getValuesList().stream()
            .map(value ->
                value.matches("[\\w.-]+") ? value : '"' + value.replace("\"", "\"\"") + '"')
            .collect(Collectors.joining(",", "(", ")"));
  }

  /** The metric in a name such as {@code stock@all}. */
  public static String withoutAll(String name) {
    return name.endsWith(ALL) ? name.substring(0, name.length() - ALL.length()) : name;
  }

  /** Whether an operator is an ordering comparison, which applies only to counts. */
  public static boolean isOrdering(Filter.Operator operator) {
    return operator != Filter.Operator.OPERATOR_IN
        && operator != Filter.Operator.OPERATOR_NOT_IN
        && operator != Filter.Operator.OPERATOR_UNDER;
  }

  /** A value as a count; empty if it is not a decimal integer of 64 bits. */
  public static OptionalLong integer(String value) {
    try {
      return value.matches("-?[0-9]{1,19}")
          ? OptionalLong.of(Long.parseLong(value))
          : OptionalLong.empty();
    } catch (NumberFormatException tooLarge) {
      return OptionalLong.empty();
    }
  }

  /** Whether a value can be a count: an integer of 64 bits, or a decimal such as 19.99. */
  public static boolean isNumber(String value) {
    return integer(value).isPresent() || value.matches("-?[0-9]{1,19}\\.[0-9]{1,19}");
  }

  /** Whether a label value passes a filter. */
  public static boolean accepts(Filter filter, String value) {
    return !value.equals(LabelRules.UNKNOWN)
        && filter.getValuesList().contains(value)
            == (filter.getOperator() == Filter.Operator.OPERATOR_IN);
  }

  /** The filter of a released condition on a count. */
  public static Filter of(MetricFilter condition) {
    Filter.Operator operator =
        switch (condition.getComparison()) {
          case COMPARISON_AT_LEAST -> Filter.Operator.OPERATOR_AT_LEAST;
          case COMPARISON_AT_MOST -> Filter.Operator.OPERATOR_AT_MOST;
          case COMPARISON_ABOVE -> Filter.Operator.OPERATOR_ABOVE;
          case COMPARISON_BELOW -> Filter.Operator.OPERATOR_BELOW;
          case COMPARISON_EQUAL -> Filter.Operator.OPERATOR_IN;
          case COMPARISON_UNSPECIFIED, UNRECOGNIZED -> Filter.Operator.OPERATOR_UNSPECIFIED;
        };
    return Filter.newBuilder()
        .setName(condition.getMetric())
        .setOperator(operator)
        .addValues(Long.toString(condition.getValue()))
        .setMinorUnits(true)
        .build();
  }

  /** The filters of a released map from labels to values, by name. */
  public static List<Filter> of(Map<String, String> labels) {
    return new TreeMap<>(labels)
        .entrySet().stream()
            .map(label ->
                Filter.newBuilder()
                    .setName(label.getKey())
                    .setOperator(Filter.Operator.OPERATOR_IN)
                    .addValues(label.getValue().isEmpty() ? LabelRules.NONE : label.getValue())
                    .build())
            .toList();
  }

  private static IllegalArgumentException malformed(String filter) {
    return new IllegalArgumentException("where: " + filter + " (expected: " + EXPECTED + ")");
  }
}
