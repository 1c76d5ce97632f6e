package org.tallyring.mapping;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A column given on the command line, by name or by number. A name also matches if it differs only
 * in case, whitespace, {@code _} or {@code -}, provided that the match is unique.
 *
 * @param option the option that gave it, for messages
 * @param text a column name, or a 1-based number with an optional {@code #} prefix
 * @param fallback the value of a missing or empty cell; null for none
 */
public record ColumnRef(String option, String text, @Nullable String fallback) {

  private static final int ABSENT = -1;
  private static final int AMBIGUOUS = -2;

  /** The name normalizations to try, strictest first. */
  private static final List<UnaryOperator<String>> NORMALIZATIONS =
      List.of(
          name -> name,
          name -> new TextNormalizer(false).of(name),
          name ->
              new TextNormalizer(false)
                  .of(name)
                  .toLowerCase(Locale.ROOT)
                  .replaceAll("[\\s_-]", ""));

  public ColumnRef(String option, String text) {
    this(option, text, null);
  }

  /** A cell of this column, or the default if it is empty. */
  public String orDefault(String cell) {
    return fallback != null && TextNormalizer.isBlank(cell) ? fallback : cell;
  }

  public boolean isNumber() {
    return numberOf(text) > 0 || text.equals("0");
  }

  /** Parses a column number, with or without {@code #}. Returns 0 if the string is not one. */
  private static int numberOf(String text) {
    String digits = text.startsWith("#") ? text.substring(1) : text;
    boolean number =
        !digits.isEmpty()
            && digits.length() < 10
            && digits.chars().allMatch(c -> c >= '0' && c <= '9');
    return number ? Integer.parseInt(digits) : 0;
  }

  /** Whether a header has this column, by name or by number. */
  public boolean isIn(List<String> names) {
    int found = find(names);
    return found >= 0 || (found == ABSENT && isNumber() && isWithin(names));
  }

  /** Whether exactly one column name matches. */
  public boolean isNamedIn(List<String> names) {
    return find(names) >= 0;
  }

  private boolean isWithin(List<String> names) {
    int number = numberOf(text);
    return number >= 1 && number <= names.size();
  }

  /**
   * The 0-based position in a header.
   *
   * @throws MappingException if the column is missing or ambiguous
   */
  public int positionIn(List<String> names) {
    int found = find(names);
    if (found >= 0) {
      return found;
    }
    if (found == AMBIGUOUS) {
      throw new MappingException(
          option, text, "a column number, because two columns have this name");
    }
    if (!isNumber()) {
      throw new MappingException(option, text, "one of the columns " + list(names));
    }
    if (!isWithin(names)) {
      throw new MappingException(option, text, "1-" + names.size() + ", or a column's name");
    }
    return numberOf(text) - 1;
  }

  /**
   * Returns a warning if a number matches the name of a column at another position, otherwise null.
   *
   * @param names a header that has the column
   */
  public @Nullable String ambiguityWarning(List<String> names) {
    int number = numberOf(text);
    int position = isNumber() ? find(names) : ABSENT;
    return position < 0 || position == number - 1
        ? null
        : option
            + " "
            + text
            + " selects the column named "
            + text
            + ", the "
            + ordinal(position + 1)
            + (number == 0 ? "" : "; " + option + " '#" + number + "' is the " + ordinal(number));
  }

  private static String ordinal(int number) {
    return switch (number) {
      case 1 -> "first";
      case 2 -> "second";
      case 3 -> "third";
      default -> number + "th";
    };
  }

  private int find(List<String> names) {
    for (UnaryOperator<String> normalization : NORMALIZATIONS) {
      String wanted = normalization.apply(text);
      int found = ABSENT;
      for (int i = 0; i < names.size(); i++) {
        if (!wanted.isEmpty() && normalization.apply(names.get(i)).equals(wanted)) {
          found = found == ABSENT ? i : AMBIGUOUS;
        }
      }
      if (found != ABSENT) {
        return found;
      }
    }
    return ABSENT;
  }

  /** Joins column names for a message. Omits blank ones, such as the one after a trailing comma. */
  public static String list(List<String> names) {
    List<String> shown = new ArrayList<>();
    for (String name : names) {
      if (!TextNormalizer.isBlank(name)) {
        shown.add(new TextNormalizer(false).of(name));
      }
    }
    return String.join(", ", shown);
  }

  /**
   * The 0-based position in a file without a header.
   *
   * @throws MappingException if the column is given by name
   */
  public int positionWithoutNames() {
    if (numberOf(text) < 1) {
      throw new MappingException(
          option, text, "a column number starting at 1, because --no-header is given");
    }
    return numberOf(text) - 1;
  }
}
