package org.tallyring.mapping;

import com.google.common.collect.ImmutableSet;
import java.math.BigDecimal;
import java.text.Normalizer;
import java.util.Currency;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A number as programs, shops and spreadsheets write it: {@code 4E+00}, {@code 1 250}, {@code
 * 1.250,50 EUR} or {@code ($19.99)}. A duration such as {@code 02:09:10} or {@code 06:48.0} is its
 * seconds.
 *
 * <p>{@code 09:10} is not a number, because it may start with minutes or with hours. Nor is a yen
 * amount with a trailing dash, which may not be a minus.
 *
 * @param value the number if its decimal mark is {@code mark}
 * @param mark null if it reads the same with both marks
 * @param isAmbiguous whether the mark may be a grouping separator instead, as in {@code 1.250}
 * @param isFormatted whether it has a currency, an accounting sign or Indian grouping, or is a
 *     duration
 * @param currency its sign or code; empty for none
 */
public record Quantity(
    BigDecimal value,
    @Nullable DecimalMark mark,
    boolean isAmbiguous,
    boolean isFormatted,
    String currency) {

  static final int DIGITS_PER_GROUP = 3;

  /** A long has 19 digits. This leaves room for separators and zeros. */
  private static final int MAX_LENGTH = 60;

  private static final int MAX_EXPONENT = 99;

  private static final Pattern UNGROUPED =
      Pattern.compile("[+-]?(\\d+([.,]\\d*)?|\\.\\d+)([eE][+-]?\\d{1,2})?");
  private static final Pattern GROUPED =
      Pattern.compile("[+-]?\\d{1,3}([ '\\u2019.,])\\d{3}(\\1\\d{3})*((?!\\1)[.,]\\d+)?");
  private static final Pattern INDIAN = Pattern.compile("[+-]?\\d{1,2}(,\\d\\d)+,\\d{3}(\\.\\d+)?");

  /**
   * Omits the cent sign and letters such as the K of K$, which change the magnitude. AED5 may be
   * Base64.
   */
  private static final Pattern CURRENCY =
      Pattern.compile(
          "(?:US|CA?|AU?|NZ|HK|MX|NT|[RS])\\$|(?:CN|JP)\\u00A5|[\\p{Sc}\\u5186\\u5143&&[^\\u00A2]]"
              + "|(?<code>[A-Z]{3})(?!\\d+$)|(?:kr|Fr|Rs|Rp)\\.?|z\\u0142|K\\u010D|Ft|lei");

  private static final ImmutableSet<String> CURRENCY_CODES =
      Currency.getAvailableCurrencies().stream()
          .map(Currency::getCurrencyCode)
          .collect(ImmutableSet.toImmutableSet());

  /** Abbreviations that are a currency only on their usual side of the number. */
  private static final Pattern LOCAL_CURRENCY =
      Pattern.compile(
          "(?:RM|RD\\$|R|S/\\.?|KSh|Ksh|Tk\\.?|TL|NIS|RMB)(?= ?[-(\\d])"
              + "|(?<=[\\d)] ?)(?:RM|TL|NIS|RMB|Lei|kn|din\\.?|\\u0111|\\uC6D0|\\u0E1A\\u0E32\\u0E17"
              // The ruble, hryvnia, lev, dinar and tenge in Cyrillic.
              + "|(?iu:\\u0440\\u0443\\u0431|\\u0440|\\u0433\\u0440\\u043D|\\u043B\\u0432|\\u0434\\u0438\\u043D|\\u0442\\u0433)\\.?)");

  private static final Pattern TRAILING_MINUS = Pattern.compile("(.*\\d) ?-");

  /** With a currency, a trailing minus needs decimals, because Fr. 5- may mean Fr. 5.- */
  private static final Pattern NEGATIVE = Pattern.compile("\\((.*)\\)|-(.*)|(.*[.,]\\d+) ?-");

  /** Two parts need a fraction, because 09:10 may be minutes and seconds, or hours and minutes. */
  private static final Pattern DURATION =
      Pattern.compile("(-?)(\\d{1,9}):(?:([0-5]\\d):|(?=\\d\\d[.,]))([0-5]\\d(?:[.,]\\d+)?)");

  private static final Pattern DIGIT = Pattern.compile("\\d");
  private static final Pattern NO_CENTS = Pattern.compile("(?<=\\d[.,])--?$");

  /** Parses a cell; null if it is not a number. */
  public static @Nullable Quantity parse(String cell) {
    Quantity number = parseBasic(cell);
    if (number != null || cell.strip().length() > MAX_LENGTH) {
      return number;
    }
    Matcher duration = DURATION.matcher(cell.strip());
    if (duration.matches()) {
      return seconds(duration);
    }
    String text = normalized(cell).replace('\u2013', '-');
    Matcher currency = LOCAL_CURRENCY.matcher(text);
    if (currency.find()) {
      return formatted(text, currency);
    }
    Matcher minus = TRAILING_MINUS.matcher(text);
    return minus.matches() ? formatted("-" + minus.group(1), null) : null;
  }

  /** As {@link #parse}, without durations, local currencies and a trailing minus. */
  static @Nullable Quantity parseBasic(String cell) {
    String text = cell.strip();
    if (text.length() > MAX_LENGTH) {
      return null;
    }
    Quantity number = unformatted(text);
    if (number == null) {
      text = normalized(text);
      number = unformatted(text);
    }
    if (number != null) {
      return number;
    }
    text = text.replace('\u2013', '-');
    Matcher sign = CURRENCY.matcher(text);
    if (!sign.find()) {
      return formatted(text, null);
    }
    return sign.group("code") == null || CURRENCY_CODES.contains(sign.group())
        ? formatted(text, sign)
        : null;
  }

  /**
   * Spells a number that its format has typed without a decimal mark, so that no mark affects it:
   * 1.250 becomes 1250E-3.
   */
  public static String typed(String number) {
    if (number.indexOf('.') < 0) {
      return number;
    }
    try {
      BigDecimal value = new BigDecimal(number);
      return Math.abs(value.scale()) > MAX_EXPONENT
          ? number
          : value.movePointRight(value.scale()) + "E" + -value.scale();
    } catch (NumberFormatException invalid) {
      return number;
    }
  }

  /** The digits after the point that a number needs. */
  public static int neededScale(BigDecimal number) {
    return number.scale() <= 0 ? 0 : Math.max(0, number.stripTrailingZeros().scale());
  }

  /** The number with a given decimal mark, which matters only if it is ambiguous. */
  BigDecimal with(DecimalMark decimalMark) {
    return isAmbiguous && decimalMark != mark ? value.movePointRight(DIGITS_PER_GROUP) : value;
  }

  /** The fraction of a second is never ambiguous, and says nothing about other cells. */
  private static Quantity seconds(MatchResult duration) {
    long first = Long.parseLong(duration.group(2));
    long minutes =
        duration.group(3) == null ? first : first * 60 + Long.parseLong(duration.group(3));
    BigDecimal seconds =
        new BigDecimal(duration.group(4).replace(',', '.')).add(BigDecimal.valueOf(minutes * 60));
    return new Quantity(
        duration.group(1).isEmpty() ? seconds : seconds.negate(), null, false, true, "");
  }

  private static @Nullable Quantity unformatted(String text) {
    int start = text.startsWith("-") || text.startsWith("+") ? 1 : 0;
    int at = endOfDigits(text, start);
    DecimalMark mark = markAt(text, at);
    // Most cells must not reach a pattern.
    boolean isSimple =
        at > start && (mark == null ? at : endOfDigits(text, at + 1)) == text.length();
    if (isSimple || UNGROUPED.matcher(text).matches()) {
      boolean isAmbiguous =
          isSimple
              && text.length() == at + 1 + DIGITS_PER_GROUP
              && at - start <= DIGITS_PER_GROUP
              && text.charAt(start) != '0';
      return new Quantity(new BigDecimal(text.replace(',', '.')), mark, isAmbiguous, false, "");
    }
    boolean isGrouped = GROUPED.matcher(text).matches();
    if (!isGrouped && !INDIAN.matcher(text).matches()) {
      return null;
    }
    String digits = text.replace(text.substring(at, at + 1), "");
    return new Quantity(
        new BigDecimal(digits.replace(',', '.')),
        mark == null ? markAt(digits, endOfDigits(digits, start)) : mark.other(),
        false,
        !isGrouped,
        "");
  }

  private static @Nullable Quantity formatted(String text, @Nullable MatchResult sign) {
    String currency = "";
    String rest = text;
    if (sign != null) {
      String before = text.substring(0, sign.start()).strip();
      String after = text.substring(sign.end()).strip();
      if (DIGIT.matcher(before).find() && DIGIT.matcher(after).find()) {
        return null;
      }
      currency = sign.group();
      // The accounting format of spreadsheets writes 0 as a dash.
      rest = (before + after).equals("-") ? "0" : before + after;
    }
    Matcher negative = NEGATIVE.matcher(rest);
    boolean isNegative = negative.matches();
    rest = isNegative ? "-" + negative.replaceFirst("$1$2$3").strip() : rest;
    Quantity number = unformatted(NO_CENTS.matcher(rest).replaceFirst("00"));
    return number == null
        ? null
        : new Quantity(number.value, number.mark, number.isAmbiguous, true, currency);
  }

  private static int endOfDigits(String text, int from) {
    int at = from;
    while (at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9') {
      at++;
    }
    return at;
  }

  private static @Nullable DecimalMark markAt(String text, int at) {
    return text.startsWith(".", at)
        ? DecimalMark.POINT
        : text.startsWith(",", at) ? DecimalMark.COMMA : null;
  }

  /** Strips quotes, and normalizes Unicode variants of digits, spaces and signs. */
  private static String normalized(String text) {
    String normalized =
        Normalizer.normalize(text, Normalizer.Form.NFKC).replace('\u2212', '-').strip();
    boolean quoted =
        normalized.length() > 2 && normalized.startsWith("\"") && normalized.endsWith("\"");
    return quoted ? normalized.substring(1, normalized.length() - 1).strip() : normalized;
  }
}
