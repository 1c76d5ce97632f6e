package org.tallyring.files.time;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.tallyring.console.failure.CliException;

/**
 * Finds patterns that are valid and read other times than their writer means: {@code dd/mm/yyyy}
 * takes the month for minutes, so that every event is of January. A letter's place tells what it is
 * meant for: what stands beside a day or a year is a month, what follows an hour is minutes.
 */
final class PatternSpelling {

  private static final String DAYS_AND_YEARS = "dDyYu";
  private static final String MONTHS = "ML";
  private static final String HOURS = "HhKk";
  private static final String TIMES = HOURS + "sSaBAnN";

  /** Stands before the first field and after the last one. */
  private static final char NONE = ' ';

  /** Letters of one kind in a row. */
  private record Field(int start, int end) {
    int length() {
      return end - start;
    }
  }

  private final StringBuilder meant;
  private final List<Field> fields = new ArrayList<>();

  /** What has to be known to write the pattern as it is meant. */
  private final Set<String> reasons = new LinkedHashSet<>();

  private PatternSpelling(String pattern) {
    meant = new StringBuilder(pattern);
    boolean quoted = false;
    for (int i = 0; i < pattern.length(); i++) {
      char c = pattern.charAt(i);
      if (c == '\'') {
        quoted = !quoted;
      } else if (!quoted && Character.isLetter(c)) {
        int start = i;
        while (i + 1 < pattern.length() && pattern.charAt(i + 1) == c) {
          i++;
        }
        fields.add(new Field(start, i + 1));
      }
    }
  }

  /** The letters of a pattern that stand for something, without quoted text. */
  static String lettersOf(String pattern) {
    return new PatternSpelling(pattern).letters();
  }

  /**
   * Does nothing if a pattern says what it means, as far as can be told.
   *
   * @throws CliException if it does not; the message has the spelling that is probably meant
   */
  static void check(String pattern) {
    PatternSpelling spelling = new PatternSpelling(pattern);
    spelling.correct();
    if (!spelling.reasons.isEmpty()) {
      throw CliException.usage(
          "--time-format", pattern, spelling.meant + "; " + String.join(", ", spelling.reasons));
    }
    spelling.requireMonth(pattern);
  }

  private void correct() {
    for (int i = 0; i < fields.size(); i++) {
      boolean amongDates = isAny(i - 1, DAYS_AND_YEARS) || isAny(i + 1, DAYS_AND_YEARS);
      boolean amongTimes = isAny(i - 1, TIMES) || isAny(i + 1, TIMES);
      if (isAny(i, "m") && amongDates && !amongTimes && !hasMonthBeside(i)) {
        write(i, 'M', "MM is the month and mm the minute");
      }
    }
    for (int i = 0; i < fields.size(); i++) {
      boolean endsTime = !isAny(i + 1, DAYS_AND_YEARS) || hasMonthBeside(i);
      if (isAny(i, MONTHS) && ((isAny(i - 1, HOURS) && endsTime) || isAny(i + 1, "sS"))) {
        write(i, 'm', "MM is the month and mm the minute");
      }
    }
    boolean hasMonth = containsAny(MONTHS);
    boolean hasWeek = containsAny("wW");
    boolean hasHalfOfDay = containsAny("aB");
    boolean hasSecond = containsAny("s");
    for (int i = 0; i < fields.size(); i++) {
      if (isAny(i, "Y") && !hasWeek) {
        write(i, 'y', "YYYY is the week-based year");
      } else if (isAny(i, "D") && hasMonth && fields.get(i).length() <= 2) {
        write(i, 'd', "DD is the day of the year");
      } else if (isAny(i, "hK") && !hasHalfOfDay) {
        write(i, 'H', at(i) + " is a 12-hour clock and needs an a for AM or PM");
      } else if (isAny(i, "S") && isAny(i - 1, "m") && !hasSecond && fields.get(i).length() <= 2) {
        write(i, 's', "SS is a fraction of a second");
      }
    }
  }

  /** Whether another field than this one is a month by its letter and by its place. */
  private boolean hasMonthBeside(int field) {
    for (int i = 0; i < fields.size(); i++) {
      if (i != field && isAny(i, MONTHS) && !isAny(i - 1, HOURS)) {
        return true;
      }
    }
    return false;
  }

  private void requireMonth(String pattern) {
    boolean hasMonth = containsAny(MONTHS + "DwWQqg");
    boolean hasTime = containsAny(HOURS + "msSAnN");
    if (!hasMonth && (containsAny("d") || (containsAny("yuY") && hasTime))) {
      throw CliException.usage(
          "--time-format", pattern, "a month too, such as MM for 07 or MMM for Jul");
    }
  }

  private void write(int field, char letter, String reason) {
    for (int i = fields.get(field).start(); i < fields.get(field).end(); i++) {
      meant.setCharAt(i, letter);
    }
    reasons.add(reason);
  }

  private char at(int field) {
    return field < 0 || field >= fields.size() ? NONE : meant.charAt(fields.get(field).start());
  }

  private boolean isAny(int field, String letters) {
    return letters.indexOf(at(field)) >= 0;
  }

  private boolean containsAny(String letters) {
    return letters().chars().anyMatch(c -> letters.indexOf(c) >= 0);
  }

  private String letters() {
    StringBuilder letters = new StringBuilder();
    for (int i = 0; i < fields.size(); i++) {
      letters.append(at(i));
    }
    return letters.toString();
  }
}
