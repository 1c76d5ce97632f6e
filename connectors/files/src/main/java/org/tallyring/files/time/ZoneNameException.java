package org.tallyring.files.time;

import java.time.DateTimeException;
import java.time.ZoneId;
import java.time.ZoneOffset;

/** A time whose zone has only a short name, which the zone at hand did not have then. */
final class ZoneNameException extends DateTimeException {
  private static final long serialVersionUID = 1L;

  private final boolean regionGiven;

  ZoneNameException(String name, ZoneId local) {
    super(
        "--time-zone with the region that used "
            + name
            + " at that time, such as Europe/Berlin for CET");
    regionGiven = !local.equals(ZoneOffset.UTC);
  }

  /** Whether there is a zone in which other times of the file may be right. */
  boolean isRegionGiven() {
    return regionGiven;
  }
}
