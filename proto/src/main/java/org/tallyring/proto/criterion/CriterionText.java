package org.tallyring.proto.criterion;

import java.math.BigDecimal;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Ratio;
import org.tallyring.proto.v1.ScoreTerm;

/**
 * Parses and formats scores ({@code 0.1*views+1*clicks}).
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

  private static final Pattern TERM =
      Pattern.compile("(-?[0-9]{1,10}(?:\\.[0-9]{1,6})?)\\*([a-z0-9][a-z0-9_-]*)");

  private static final Pattern RATIO =
      Pattern.compile("([a-z0-9][a-z0-9_-]*)/([a-z0-9][a-z0-9_-]*)");

  private CriterionText() {}

  /** Splits a list of names, such as {@code views,purchases}. */
  public static List<String> names(String text) {
    return parts(text, ',');
  }

  /** Parses the terms of a score. */
  static List<ScoreTerm> score(String text) {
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
