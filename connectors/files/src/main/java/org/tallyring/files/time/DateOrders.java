package org.tallyring.files.time;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;

/**
 * Finds out of a column of times whether its dates have the day or the month first: 24/11/2026
 * leaves one order, 03/04/2026 does not. Not thread-safe.
 */
public final class DateOrders {

  private static final DateTimeFormatter READING =
      DateTimeFormatter.ofPattern("d MMMM yyyy", Locale.ENGLISH);

  private final Set<DateOrder> possible = DateOrder.all();

  /** The first time that could be on several days, and where it stands. */
  private @Nullable WrittenTime open;

  private String openText = "";
  private String openWhere = "";
  private String lastText = "";

  /** No event is of a later day, whatever order its date has. */
  private final LocalDate latest;

  /**
   * Nothing is known yet.
   *
   * @param now an order that puts an event more than a year after it is not meant: so a day after
   *     the 28th tells 28/02/26 from a date of 2028
   */
  public DateOrders(Instant now) {
    latest = LocalDate.ofInstant(now, ZoneOffset.UTC).plusYears(1);
  }

  /**
   * Looks at one time; what is none is passed over.
   *
   * @param where it was read, for messages
   * @throws CliException if it has another order than those before
   */
  public void add(String text, String where) {
    if (text.equals(lastText) || PlainTime.millis(text, true) != PlainTime.OTHER) {
      return;
    }
    lastText = text;
    WrittenTime time;
    try {
      time = WrittenTime.of(text.strip());
    } catch (DateTimeException e) {
      return;
    }
    Map<DateOrder, LocalDate> dates = time.dates();
    if (dates.values().stream().anyMatch(date -> !date.isAfter(latest))) {
      dates.values().removeIf(date -> date.isAfter(latest));
    }
    if (open == null && Set.copyOf(dates.values()).size() > 1) {
      open = time;
      openText = text.strip();
      openWhere = where;
    }
    if (!possible.retainAll(dates.keySet()) || !possible.isEmpty()) {
      return;
    }
    throw CliException.usage(
        where
            + ": "
            + text.strip()
            + " (expected: day and month in the same order as in earlier rows; choose the"
            + " order with --time-format dmy or mdy)");
  }

  /** Whether a text is a time, perhaps one with several meanings. */
  public static boolean isTime(String text) {
    String time = text.strip();
    if (PlainTime.millis(time, true) != PlainTime.OTHER || EpochUnit.likely(time) != null) {
      return true;
    }
    try {
      WrittenTime.of(time);
      return true;
    } catch (DateTimeException e) {
      return false;
    }
  }

  /** Whether every time so far has one meaning. */
  public boolean isSettled() {
    return readings().size() < 2;
  }

  /** The only order that the column can have; null if there are several. */
  public @Nullable DateOrder order() {
    return possible.size() == 1 ? possible.iterator().next() : null;
  }

  /**
   * Does nothing if every time has one meaning.
   *
   * @throws CliException with all meanings of the first one that has several
   */
  public void requireSettled() {
    Map<LocalDate, DateOrder> readings = readings();
    if (readings.size() < 2) {
      return;
    }
    List<String> choices = new ArrayList<>();
    readings.forEach(
        (date, order) ->
            choices.add("--time-format " + order.format() + " for " + READING.format(date)));
    throw CliException.usage(
        openWhere
            + ": "
            + openText
            + " can be more than one date (expected: "
            + String.join(", ", choices)
            + ")");
  }

  private Map<LocalDate, DateOrder> readings() {
    Map<LocalDate, DateOrder> readings = new LinkedHashMap<>();
    if (open != null) {
      open.dates()
          .forEach(
              (order, date) -> {
                if (possible.contains(order)) {
                  readings.putIfAbsent(date, order);
                }
              });
    }
    return readings;
  }
}
