package org.tallyring.files.time;

import java.time.DateTimeException;
import java.time.LocalDate;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** In which order a date of three numbers has its day, month and year. */
public enum DateOrder {
  /** 24/11/2026. */
  DMY,
  /** 11/24/2026. */
  MDY,
  /** 26/11/24; a year of four digits needs no order. */
  YMD;

  /** Years of two digits from this one on are of the 20th century, as POSIX has it. */
  private static final int FIRST_OF_1900 = 69;

  /** The order that a format names; null if it names none. */
  static @Nullable DateOrder ofFormat(String format) {
    for (DateOrder order : values()) {
      if (order.format().equals(format)) {
        return order;
      }
    }
    return null;
  }

  /** As {@code --time-format} names it. */
  String format() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The date that three numbers are in this order; null if they are none. */
  @Nullable LocalDate date(int[] numbers, int[] digits) {
    int year = this == YMD ? 0 : 2;
    int month = this == MDY ? 0 : 1;
    int day = 3 - year - month;
    if (digits[month] > 2 || digits[day] > 2 || (digits[year] != 2 && digits[year] != 4)) {
      return null;
    }
    return dateOf(numbers[year], digits[year], numbers[month], numbers[day]);
  }

  static @Nullable LocalDate dateOf(int year, int yearDigits, int month, int day) {
    int century = yearDigits > 2 ? 0 : year < FIRST_OF_1900 ? 2000 : 1900;
    try {
      return LocalDate.of(century + year, month, day);
    } catch (DateTimeException e) {
      return null;
    }
  }

  /** All of them. */
  static Set<DateOrder> all() {
    return EnumSet.allOf(DateOrder.class);
  }
}
