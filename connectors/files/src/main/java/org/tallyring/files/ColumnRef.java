package org.tallyring.files;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;

/**
 * A column as the command line names it: by its heading, or by its number. A heading is found also
 * if only letter case, blanks, {@code _} or {@code -} differ, as long as it is the only one.
 *
 * @param option the option that names it, for messages
 * @param text a heading, a number from 1, or {@code #} and a number
 */
public record ColumnRef(String option, String text) {

  private static final int ABSENT = -1;
  private static final int SEVERAL = -2;

  /** From the closest spelling to the farthest. */
  private static final List<UnaryOperator<String>> SPELLINGS =
      List.of(
          name -> name,
          name -> new TextNormalizer(false).of(name),
          name ->
              new TextNormalizer(false)
                  .of(name)
                  .toLowerCase(Locale.ROOT)
                  .replaceAll("[\\s_-]", ""));

  boolean isNumber() {
    return numberOf(text) > 0 || text.equals("0");
  }

  /** The number that a text is, with or without {@code #}; 0 if it is none. */
  private static int numberOf(String text) {
    String digits = text.startsWith("#") ? text.substring(1) : text;
    boolean number =
        !digits.isEmpty()
            && digits.length() < 10
            && digits.chars().allMatch(c -> c >= '0' && c <= '9');
    return number ? Integer.parseInt(digits) : 0;
  }

  /** Whether a file with these headings has the column. */
  boolean isIn(List<String> names) {
    int found = find(names);
    return found >= 0 || (found == ABSENT && isNumber() && isWithin(names));
  }

  /** Whether one of these headings, and only one, is this column's. */
  boolean isNamedIn(List<String> names) {
    return find(names) >= 0;
  }

  private boolean isWithin(List<String> names) {
    int number = numberOf(text);
    return number >= 1 && number <= names.size();
  }

  /**
   * Its position, from 0, in a file with these column names.
   *
   * @throws CliException if there is no such column, or more than one
   */
  int positionIn(List<String> names) {
    int found = find(names);
    if (found >= 0) {
      return found;
    }
    if (found == SEVERAL) {
      throw CliException.usage(option, text, "a column number, because two columns have this name");
    }
    if (!isNumber()) {
      throw CliException.usage(option, text, "one of the columns " + list(names));
    }
    if (!isWithin(names)) {
      throw CliException.usage(option, text, "1-" + names.size() + ", or a column's name");
    }
    return numberOf(text) - 1;
  }

  /**
   * What a person should know who may have meant a number; null if there is nothing to say.
   *
   * @param names headings that have the column
   */
  @Nullable String doubtIn(List<String> names) {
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
    for (UnaryOperator<String> spelling : SPELLINGS) {
      String wanted = spelling.apply(text);
      int found = ABSENT;
      for (int i = 0; i < names.size(); i++) {
        if (!wanted.isEmpty() && spelling.apply(names.get(i)).equals(wanted)) {
          found = found == ABSENT ? i : SEVERAL;
        }
      }
      if (found != ABSENT) {
        return found;
      }
    }
    return ABSENT;
  }

  /** Headings for a message; those that are empty, as behind a last comma, say nothing. */
  static String list(List<String> names) {
    List<String> shown = new ArrayList<>();
    for (String name : names) {
      if (!TextNormalizer.isBlank(name)) {
        shown.add(new TextNormalizer(false).of(name));
      }
    }
    return String.join(", ", shown);
  }

  /**
   * Its position, from 0, in a file without column names.
   *
   * @throws CliException if it is a name
   */
  int positionWithoutNames() {
    if (numberOf(text) < 1) {
      throw CliException.usage(
          option, text, "a column number starting at 1, because --no-header is given");
    }
    return numberOf(text) - 1;
  }
}
