package org.tallyring.mapping.time;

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
import org.tallyring.mapping.MappingException;

/**
 * Infers the order of day and month from a column of times: 24/11/2026 determines it, and
 * 03/04/2026 does not. Not thread-safe.
 */
public final class DateOrders {

  private static final DateTimeFormatter DISPLAY_FORMAT =
      DateTimeFormatter.ofPattern("d MMMM yyyy", Locale.ENGLISH);

  private final Set<DateOrder> possible = DateOrder.all();

  /** The first ambiguous time. The next two fields hold its string and its location. */
  private @Nullable WrittenTime ambiguous;

  private String ambiguousText = "";
  private String ambiguousWhere = "";
  private String lastText = "";

  /** The latest plausible event date. */
  private final LocalDate latest;

  /**
   * Starts with all orders possible.
   *
   * @param now an order that puts an event more than a year later is ruled out, so 28/02/26 is not
   *     read as a date in 2028
   */
  public DateOrders(Instant now) {
    latest = LocalDate.ofInstant(now, ZoneOffset.UTC).plusYears(1);
  }

  /**
   * Inspects one value, and ignores it if it is not a time.
   *
   * @param where its location, for messages
   * @throws MappingException if its order conflicts with that of earlier values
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
    if (ambiguous == null && Set.copyOf(dates.values()).size() > 1) {
      ambiguous = time;
      ambiguousText = text.strip();
      ambiguousWhere = where;
    }
    if (!possible.retainAll(dates.keySet()) || !possible.isEmpty()) {
      return;
    }
    throw new MappingException(
        where
            + ": "
            + text.strip()
            + " (expected: day and month in the same order as in earlier rows; choose the"
            + " order with --time-format dmy or mdy)");
  }

  /** Whether a string is a time, possibly an ambiguous one. */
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

  /** Whether all times so far are unambiguous. */
  public boolean isSettled() {
    return interpretations().size() < 2;
  }

  /** The only order that the column can have; null if there are several. */
  public @Nullable DateOrder order() {
    return possible.size() == 1 ? possible.iterator().next() : null;
  }

  /**
   * Checks that all times are unambiguous.
   *
   * @throws MappingException listing the interpretations of the first ambiguous time
   */
  public void requireSettled() {
    Map<LocalDate, DateOrder> interpretations = interpretations();
    if (interpretations.size() < 2) {
      return;
    }
    List<String> choices = new ArrayList<>();
    interpretations.forEach((date, order) ->
        choices.add("--time-format " + order.format() + " for " + DISPLAY_FORMAT.format(date)));
    throw new MappingException(
        ambiguousWhere
            + ": "
            + ambiguousText
            + " can be more than one date (expected: "
            + String.join(", ", choices)
            + ")");
  }

  private Map<LocalDate, DateOrder> interpretations() {
    Map<LocalDate, DateOrder> interpretations = new LinkedHashMap<>();
    if (ambiguous != null) {
      ambiguous
          .dates()
          .forEach((order, date) -> {
            if (possible.contains(order)) {
              interpretations.putIfAbsent(date, order);
            }
          });
    }
    return interpretations;
  }
}
