package org.tallyring.files;

import java.time.Instant;
import java.util.function.Consumer;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.TextNormalizer;
import org.tallyring.mapping.time.DateHours;
import org.tallyring.mapping.time.DateOrders;
import org.tallyring.mapping.time.TimeFormat;

/**
 * Inspects a file's times before any row is recorded. It checks that the first one matches the
 * format, and collects evidence for the order of day and month.
 */
final class TimeInspector implements RowHandler {

  private final String file;
  private final TimeFormat format;
  private final DateOrders orders;
  private final DateHours dateHours = new DateHours();
  private final boolean formatGiven;
  private final Consumer<String> notes;
  private boolean checked;

  /** The location and value of the first non-blank time, reported if no time can be parsed. */
  private String firstTime = "";

  private boolean anyParsed;

  /**
   * Creates an inspector for one file.
   *
   * @param now the start time of the import
   * @param formatGiven whether the user gave a format, which fixes the order of day and month
   * @param notes receives notices for the user
   */
  TimeInspector(
      String file, TimeFormat format, Instant now, boolean formatGiven, Consumer<String> notes) {
    this.file = file;
    this.format = format;
    this.orders = new DateOrders(now);
    this.formatGiven = formatGiven;
    this.notes = notes;
  }

  /**
   * Checks that the times are parsable.
   *
   * @throws ConnectorException if there are times and none can be parsed
   */
  void requireReadable() {
    if (!anyParsed && !firstTime.isEmpty()) {
      throw ConnectorException.invalid(
          "--time-format", "not given", "the format of the times, since " + firstTime);
    }
  }

  DateOrders orders() {
    return orders;
  }

  DateHours dateHours() {
    return dateHours;
  }

  @Override
  public void row(RawRow row) {
    String time = row.time();
    if (time == null) {
      return;
    }
    if (!checked) {
      checked = true;
      format.checkFirst(time, file + ":" + row.line());
    }
    if (!formatGiven) {
      if (!anyParsed && !TextNormalizer.isBlank(time)) {
        anyParsed = DateOrders.isTime(time);
        firstTime =
            firstTime.isEmpty() ? file + ":" + row.line() + " has " + time.strip() : firstTime;
      }
      orders.add(time, file + ":" + row.line());
      dateHours.add(time, file + ":" + row.line());
    }
  }

  @Override
  public void note(String note) {
    notes.accept(file + ": " + note);
  }
}
