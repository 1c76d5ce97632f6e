package org.tallyring.proto.criterion;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.MetricFilter;
import org.tallyring.proto.v1.MetricFilter.Comparison;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Ratio;
import org.tallyring.proto.v1.ScoreTerm;

/**
 * Parses and formats scores ({@code 0.1*views+1*clicks}), and converts {@linkplain FilterText
 * filters} to the conditions of TopKService.
 *
 * <p>Terms are joined by {@code +} only, because a metric name may contain a minus; a negative
 * weight is written {@code 1*views+-2*returns}. The server checks that the metrics exist and limits
 * the number of terms. Stateless and thread-safe.
 *
 * <p>The parsing methods throw an {@link IllegalArgumentException} of the form {@code name: value
 * (expected: rule)}.
 */
public final class CriterionText {

  /** The maximum number of decimal places of a weight. */
  public static final int SCALE = 6;

  private static final String CONDITION_RULE =
      "a metric, one of >= <= > < =, and a 64-bit integer; or a label, = and a value";
  private static final String LABEL_RULE = "a label, = and a value, such as country=DE";

  /** A canonical integer. With a leading zero, the value is a string. */
  private static final Pattern COUNT = Pattern.compile("0|-?[1-9][0-9]{0,18}");

  private static final Pattern TERM =
      Pattern.compile("(-?[0-9]{1,10}(?:\\.[0-9]{1,6})?)\\*([a-z0-9][a-z0-9_-]*)");

  private static final Pattern RATIO =
      Pattern.compile("([a-z0-9][a-z0-9_-]*)/([a-z0-9][a-z0-9_-]*)");

  private CriterionText() {}

  /** Splits a list of names, such as {@code views,purchases}. */
  public static List<String> names(String text) {
    return parts(text, ',');
  }

  /**
   * Parses conditions on counts and on labels ({@code country=DE}). A comma belongs to the value
   * unless another condition follows it.
   *
   * <p>An integer value ({@code postcode=80331}) yields a condition on a count. Only code that has
   * the metric's definition can tell whether the name is a label instead.
   */
  public static Conditions conditions(String text) {
    List<MetricFilter> filters = new ArrayList<>();
    Map<String, String> labels = new LinkedHashMap<>();
    for (Filter filter : FilterText.parseBasic(text, CONDITION_RULE)) {
      if (FilterText.isOrdering(filter.getOperator())
          || COUNT.matcher(filter.getValues(0)).matches()) {
        filters.add(condition(filter));
      } else {
        add(labels, filter.getName(), filter.getValues(0));
      }
    }
    return new Conditions(filters, labels);
  }

  /** Parses conditions on labels only, and returns the values by label name. */
  public static Map<String, String> labels(String text) {
    Map<String, String> labels = new LinkedHashMap<>();
    for (Filter filter : FilterText.parseBasic(text, LABEL_RULE)) {
      if (FilterText.isOrdering(filter.getOperator())) {
        throw FilterText.malformed(FilterText.format(filter), LABEL_RULE);
      }
      add(labels, filter.getName(), filter.getValues(0));
    }
    return labels;
  }

  /**
   * Merges two sets of label conditions, which must all hold. Rejects two different values for one
   * label, because they cannot both hold and the later would hide the earlier.
   */
  public static Map<String, String> both(Map<String, String> labels, Map<String, String> more) {
    Map<String, String> all = new LinkedHashMap<>(labels);
    more.forEach(
        (label, value) -> {
          if (!value.equals(all.get(label))) {
            add(all, label, value);
          }
        });
    return all;
  }

  private static void add(Map<String, String> labels, String label, String value) {
    if (labels.put(label, value) != null) {
      throw new IllegalArgumentException("where: " + label + " twice (expected: each label once)");
    }
  }

  /**
   * Conditions on counts and on labels.
   *
   * @param labels the required values by label name
   */
  public record Conditions(List<MetricFilter> filters, Map<String, String> labels) {}

  /** Parses the terms of a score. */
  public static List<ScoreTerm> score(String text) {
    return parts(text, '+').stream().map(CriterionText::term).toList();
  }

  /** Parses a ratio ({@code purchases/views}) or a score, and sets it on the request. */
  public static QueryRequest.Builder rankBy(String text, QueryRequest.Builder request) {
    Matcher ratio = RATIO.matcher(text);
    request.clearScore().clearRatio();
    return ratio.matches()
        ? request.setRatio(
            Ratio.newBuilder().setNumerator(ratio.group(1)).setDenominator(ratio.group(2)))
        : request.addAllScore(score(text));
  }

  /** Converts a score from millionths, without rounding: 1,500,000 becomes 1.5. */
  public static BigDecimal decimal(long micros) {
    BigDecimal exact = BigDecimal.valueOf(micros, SCALE).stripTrailingZeros();
    return exact.scale() < 0 ? exact.setScale(0) : exact;
  }

  private static List<String> parts(String text, char separator) {
    return List.of(text.split(Pattern.quote(String.valueOf(separator)), -1));
  }

  private static MetricFilter condition(Filter filter) {
    long value =
        FilterText.integer(filter.getValues(0))
            .orElseThrow(() -> FilterText.malformed(FilterText.format(filter), CONDITION_RULE));
    Comparison comparison =
        switch (filter.getOperator()) {
          case OPERATOR_AT_LEAST -> Comparison.COMPARISON_AT_LEAST;
          case OPERATOR_AT_MOST -> Comparison.COMPARISON_AT_MOST;
          case OPERATOR_ABOVE -> Comparison.COMPARISON_ABOVE;
          case OPERATOR_BELOW -> Comparison.COMPARISON_BELOW;
          default -> Comparison.COMPARISON_EQUAL;
        };
    return MetricFilter.newBuilder()
        .setMetric(filter.getName())
        .setComparison(comparison)
        .setValue(value)
        .build();
  }

  private static ScoreTerm term(String text) {
    Matcher matcher = TERM.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "score: "
              + text
              + " (expected: terms such as 0.1*views joined by +, weights with at most "
              + SCALE
              + " digits after the point)");
    }
    return ScoreTerm.newBuilder()
        .setWeightMicros(new BigDecimal(matcher.group(1)).scaleByPowerOfTen(SCALE).longValueExact())
        .setMetric(matcher.group(2))
        .build();
  }
}
