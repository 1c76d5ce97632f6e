package org.tallyring.proto.window;

import org.tallyring.proto.v1.TimeZone;
import org.tallyring.topology.window.Calendar;

/** Converts between {@link TimeZone} messages and {@link Calendar}. */
public final class Calendars {

  private static final int SECOND_MILLIS = 1_000;

  private Calendars() {}

  /** Converts a calendar to a message. */
  public static TimeZone toProto(Calendar calendar) {
    TimeZone.Builder zone = TimeZone.newBuilder().setName(calendar.zone());
    calendar.changesMillis().forEach(change -> zone.addChangeSeconds(change / SECOND_MILLIS));
    calendar
        .offsetsMillis()
        .forEach(offset -> zone.addOffsetSeconds((int) (offset / SECOND_MILLIS)));
    return zone.build();
  }

  /**
   * Converts a message to a calendar.
   *
   * @return UTC if the message has no offsets
   * @throws IllegalArgumentException if the message is inconsistent
   */
  public static Calendar fromProto(TimeZone zone) {
    if (zone.getOffsetSecondsCount() == 0) {
      return Calendar.UTC;
    }
    long[] changes = new long[zone.getChangeSecondsCount()];
    for (int i = 0; i < changes.length; i++) {
      changes[i] = zone.getChangeSeconds(i) * SECOND_MILLIS;
    }
    long[] offsets = new long[zone.getOffsetSecondsCount()];
    for (int i = 0; i < offsets.length; i++) {
      offsets[i] = (long) zone.getOffsetSeconds(i) * SECOND_MILLIS;
    }
    return Calendar.of(zone.getName(), changes, offsets);
  }
}
