package org.tallyring.files;

import java.time.Instant;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.time.DateHours;
import org.tallyring.files.time.DateOrders;
import org.tallyring.files.time.TimeFormat;

/**
 * Looks at the times of a file before any row is recorded: whether the first one has the format
 * that they are said to have, and whether day and month can be told apart.
 */
final class TimeInspector implements RowHandler {

  private final String file;
  private final TimeFormat format;
  private final DateOrders orders;
  private final DateHours dateHours = new DateHours();
  private final boolean ordered;
  private final Consumer<String> notes;
  private boolean checked;

  /** The first time that was not read, and where it stands; empty once one was read. */
  private String unread = "";

  private boolean anyRead;

  /**
   * Has seen no time yet.
   *
   * @param now when the replay begins
   * @param ordered whether the format says in which order day and month are
   * @param notes told what a person should know about the file
   */
  TimeInspector(
      String file, TimeFormat format, Instant now, boolean ordered, Consumer<String> notes) {
    this.file = file;
    this.format = format;
    this.orders = new DateOrders(now);
    this.ordered = ordered;
    this.notes = notes;
  }

  /**
   * Does nothing if at least one time can be read.
   *
   * @throws CliException if there are times and none can
   */
  void requireReadable() {
    if (!anyRead && !unread.isEmpty()) {
      throw CliException.usage(
          "--time-format", "not given", "the format of the times, since " + unread);
    }
  }

  /** What the times say about the order of day and month. */
  DateOrders orders() {
    return orders;
  }

  /** Whether times of ten digits are dates with an hour. */
  DateHours dateHours() {
    return dateHours;
  }

  @Override
  public void row(
      long line,
      String key,
      @Nullable String time,
      @Nullable String metric,
      @Nullable String delta,
      @Nullable String eventId,
      @Nullable String user) {
    if (time == null) {
      return;
    }
    if (!checked) {
      checked = true;
      format.checkFirst(time, file + ":" + line);
    }
    if (!ordered) {
      if (!anyRead && !TextNormalizer.isBlank(time)) {
        anyRead = DateOrders.isTime(time);
        unread = unread.isEmpty() ? file + ":" + line + " has " + time.strip() : unread;
      }
      orders.add(time, file + ":" + line);
      dateHours.add(time, file + ":" + line);
    }
  }

  @Override
  public void rejected(long line, String reason) {}

  @Override
  public void note(String note) {
    notes.accept(file + ": " + note);
  }
}
