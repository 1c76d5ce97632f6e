package org.tallyring.cli.ingest;

import java.time.DateTimeException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import picocli.CommandLine.Option;

/** The option {@code --time-zone} of the commands that read times from their input. */
final class TimeZoneOption {

  @Option(
      names = "--time-zone",
      paramLabel = "ZONE",
      description =
          "The time zone of times without an offset, for example Europe/Berlin or"
              + " -07:00. Default: UTC, unless the namespace has a zone; then such times need this option.")
  private @Nullable String timeZone;

  /** Returns null if the option is not given. */
  @Nullable ZoneId zone() {
    if (timeZone == null) {
      return null;
    }
    try {
      ZoneId zone = ZoneId.of(timeZone);
      return zone.normalized().equals(ZoneOffset.UTC) ? ZoneOffset.UTC : zone;
    } catch (DateTimeException e) {
      throw CliException.usage(
          "--time-zone", timeZone, "a zone such as Europe/Berlin, or an offset such as -07:00");
    }
  }
}
