package org.tallyring.files.time;

import java.util.List;
import java.util.Locale;

/** English words in times, in lower case. Names may be cut off behind the third letter. */
final class TimeWords {

  private static final int SHORTEST_NAME = 3;
  private static final int LONGEST_ZONE_NAME = 5;

  private static final List<String> MONTHS =
      List.of(
          "january",
          "february",
          "march",
          "april",
          "may",
          "june",
          "july",
          "august",
          "september",
          "october",
          "november",
          "december");

  private static final List<String> WEEKDAYS =
      List.of("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday");

  /** They say nothing more: {@code 24th of November at 5:10}. */
  private static final List<String> FILLERS = List.of("t", "st", "nd", "rd", "th", "at", "of");

  private static final List<String> UTC = List.of("z", "utc", "gmt", "ut");

  private TimeWords() {}

  /** The month from 1 that a word names; 0 if it names none. */
  static int month(String word) {
    for (int i = 0; i < MONTHS.size(); i++) {
      if (isShortFor(word, MONTHS.get(i))) {
        return i + 1;
      }
    }
    return 0;
  }

  static boolean isUtc(String word) {
    return UTC.contains(word);
  }

  /** Whether a word as it is written can be the short name of a zone, such as CET. */
  static boolean isZoneName(String word) {
    return word.length() >= SHORTEST_NAME
        && word.length() <= LONGEST_ZONE_NAME
        && word.chars().allMatch(c -> c >= 'A' && c <= 'Z')
        && !isFiller(word.toLowerCase(Locale.ROOT));
  }

  /** Whether a time is the same without the word; days of the week follow from the date. */
  static boolean isFiller(String word) {
    return FILLERS.contains(word) || WEEKDAYS.stream().anyMatch(day -> isShortFor(word, day));
  }

  private static boolean isShortFor(String word, String name) {
    return word.length() >= SHORTEST_NAME && name.startsWith(word);
  }
}
