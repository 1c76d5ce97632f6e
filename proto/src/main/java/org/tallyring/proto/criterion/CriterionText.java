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
 * Reads conditions ({@code purchases>=10,views<1000}) and scores ({@code 0.1*views+1*clicks}) and
 * writes scores. The one parser of these texts, for the REST interface and the command line.
 *
 * <p>Terms are joined by {@code +} only, since a minus may be a part of a metric's name; a negative
 * weight is written {@code views+-2*returns}. Whether metrics exist, and how many parts there may
 * be, is for the server to say. Stateless and thread-safe.
 *
 * <p>All methods that read fail with an {@link IllegalArgumentException} of the form {@code name:
 * value (expected: rule)}.
 */
public final class CriterionText {

  /** How many digits a weight may have after the point. */
  public static final int SCALE = 6;

  private static final Pattern FILTER =
      Pattern.compile("([a-z0-9][a-z0-9_-]*)(>=|<=|>|<|=)(-?[0-9]{1,19})");
  private static final Pattern CONDITION = Pattern.compile("^[a-z0-9][a-z0-9_-]*(>=|<=|>|<|=)");
  private static final Pattern LABEL =
      Pattern.compile("([a-z0-9][a-z0-9_-]*)=(.+)", Pattern.DOTALL);

  /** A whole number as numbers are written; with a zero in front it is a text. */
  private static final Pattern COUNT = Pattern.compile("0|-?[1-9][0-9]{0,18}");

  private static final Pattern TERM =
      Pattern.compile("(-?[0-9]{1,10}(?:\\.[0-9]{1,6})?)\\*([a-z0-9][a-z0-9_-]*)");

  private static final Pattern RATIO =
      Pattern.compile("([a-z0-9][a-z0-9_-]*)/([a-z0-9][a-z0-9_-]*)");

  private CriterionText() {}

  /** The names of a list: {@code views,purchases}. */
  public static List<String> names(String text) {
    return parts(text, ',');
  }

  /** The conditions of a list. */
  public static List<MetricFilter> filters(String text) {
    return parts(text, ',').stream().map(CriterionText::filter).toList();
  }

  /**
   * The conditions of a list that may be about labels too: {@code country=DE}. A comma in a value
   * is a part of it unless another condition follows.
   *
   * <p>A value that is a whole number ({@code postcode=80331}) makes a condition on a count. Who
   * knows the metric knows whether there is a label of that name.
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

  /** The conditions of a list that can be about labels only, by the names of the labels. */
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
   * The conditions on labels of two texts, which must all hold. Of two different values of one
   * label none could, and the one that came last would hide the other.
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
   * Conditions on counts, and on labels.
   *
   * @param labels values by the names of the labels
   */
  public record Conditions(List<MetricFilter> filters, Map<String, String> labels) {}

  /** The terms of a score. */
  public static List<ScoreTerm> score(String text) {
    return parts(text, '+').stream().map(CriterionText::term).toList();
  }

  /** Sets the ratio ({@code purchases/views}) or else the score that a text names. */
  public static QueryRequest.Builder rankBy(String text, QueryRequest.Builder request) {
    Matcher ratio = RATIO.matcher(text);
    request.clearScore().clearRatio();
    return ratio.matches()
        ? request.setRatio(
            Ratio.newBuilder().setNumerator(ratio.group(1)).setDenominator(ratio.group(2)))
        : request.addAllScore(score(text));
  }

  /** A score as a number: 1,500,000 millionths are 1.5. Exact. */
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
        // Told below.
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
