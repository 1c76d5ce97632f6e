package org.tallyring.proto.criterion;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.proto.v1.MetricFilter;
import org.tallyring.proto.v1.MetricFilter.Comparison;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Ratio;
import org.tallyring.proto.v1.ScoreTerm;

/**
 * Parses conditions ({@code purchases>=10,views<1000}) and scores ({@code 0.1*views+1*clicks}) for
 * REST and the command line, and formats scores.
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

  private static final Pattern FILTER =
      Pattern.compile("([a-z0-9][a-z0-9_-]*)(>=|<=|>|<|=)(-?[0-9]{1,19})");
  private static final Pattern CONDITION = Pattern.compile("^[a-z0-9][a-z0-9_-]*(>=|<=|>|<|=)");
  private static final Pattern LABEL =
      Pattern.compile("([a-z0-9][a-z0-9_-]*)=(.+)", Pattern.DOTALL);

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

  /** Parses comma-separated conditions on counts. */
  public static List<MetricFilter> filters(String text) {
    return parts(text, ',').stream().map(CriterionText::filter).toList();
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
    for (String part : conditionParts(text)) {
      Matcher label = LABEL.matcher(part);
      if (!label.matches() || COUNT.matcher(label.group(2)).matches()) {
        filters.add(filter(part));
      } else {
        add(labels, label.group(1), label.group(2));
      }
    }
    return new Conditions(filters, labels);
  }

  /** Parses conditions on labels only, and returns the values by label name. */
  public static Map<String, String> labels(String text) {
    Map<String, String> labels = new LinkedHashMap<>();
    for (String part : conditionParts(text)) {
      Matcher label = LABEL.matcher(part);
      if (!label.matches()) {
        throw new IllegalArgumentException(
            "where: " + part + " (expected: a label, = and a value, such as country=DE)");
      }
      add(labels, label.group(1), label.group(2));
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

  private static List<String> conditionParts(String text) {
    List<String> parts = new ArrayList<>();
    for (String part : parts(text, ',')) {
      if (parts.isEmpty() || CONDITION.matcher(part).find()) {
        parts.add(part);
      } else {
        parts.set(parts.size() - 1, parts.get(parts.size() - 1) + "," + part);
      }
    }
    return parts;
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
    List<String> parts = new ArrayList<>();
    Arrays.stream(text.split(Pattern.quote(String.valueOf(separator)), -1)).forEach(parts::add);
    return parts;
  }

  private static MetricFilter filter(String text) {
    Matcher matcher = FILTER.matcher(text);
    if (matcher.matches()) {
      try {
        return MetricFilter.newBuilder()
            .setMetric(matcher.group(1))
            .setComparison(comparison(matcher.group(2)))
            .setValue(Long.parseLong(matcher.group(3)))
            .build();
      } catch (NumberFormatException tooLarge) {
        // Reported below.
      }
    }
    throw new IllegalArgumentException(
        "where: "
            + text
            + " (expected: a metric, one of >= <= > < =, and a 64-bit integer; or a label,"
            + " = and a value)");
  }

  private static Comparison comparison(String sign) {
    return switch (sign) {
      case ">=" -> Comparison.COMPARISON_AT_LEAST;
      case "<=" -> Comparison.COMPARISON_AT_MOST;
      case ">" -> Comparison.COMPARISON_ABOVE;
      case "<" -> Comparison.COMPARISON_BELOW;
      default -> Comparison.COMPARISON_EQUAL;
    };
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
