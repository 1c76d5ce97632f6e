package org.tallyring.systemtests.dataset;

/**
 * A day or an hour for which a data set has expected results.
 *
 * @param level {@code day} or {@code hour}
 * @param at the value for {@code --at}, such as {@code 2012-07-04T07}
 */
public record NamedWindow(String level, String at, String metric) {

  private static final int MONTH_AND_DAY = 5;
  private static final int DATE = 10;

  /** The window's start as an ISO timestamp. */
  public String time() {
    return level.equals("day") ? at + "T00:00:00Z" : at + ":00:00Z";
  }

  /** Parses a window name from the expected results. Dates without a year are in 1970. */
  static NamedWindow of(String name, String metric) {
    String at = name.length() == MONTH_AND_DAY ? "1970-" + name : name;
    return new NamedWindow(at.length() == DATE ? "day" : "hour", at, metric);
  }
}
