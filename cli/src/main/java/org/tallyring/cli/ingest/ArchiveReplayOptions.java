package org.tallyring.cli.ingest;

import org.jspecify.annotations.Nullable;
import org.tallyring.cli.option.TimeOption;
import org.tallyring.console.failure.CliException;
import org.tallyring.export.archive.ArchiveReplay;
import org.tallyring.export.archive.ReplayPeriod;
import picocli.CommandLine.Option;

/** The options of {@code tally replay} that need an event archive. */
final class ArchiveReplayOptions {

  @Option(
      names = "--start",
      paramLabel = "TIME",
      description =
          "With an event archive: the first event time to count, for example 2026-11-01 or 2026-11-01T07:15:00Z. Without an offset, in UTC.")
  private @Nullable String start;

  @Option(
      names = "--end",
      paramLabel = "TIME",
      description =
          "With an event archive: count only earlier event times. In a restored namespace, also skip the deletions and restores from this time on.")
  private @Nullable String end;

  @Option(
      names = "--with-sources",
      description =
          "With a restored namespace, and an event archive that has a gap or files from before 0.8.0: also count the increments that came from Kafka or a --source. Reading those sources again can then count twice, or skip the gap.")
  private boolean withSources;

  ArchiveReplay.Settings settings() {
    ReplayPeriod period =
        new ReplayPeriod(
            start == null ? ReplayPeriod.ALL.startMillis() : TimeOption.millis("--start", start),
            end == null ? ReplayPeriod.ALL.endMillis() : TimeOption.millis("--end", end));
    if (period.startMillis() >= period.endMillis()) {
      throw CliException.usage("--end", String.valueOf(end), "a time after --start");
    }
    return new ArchiveReplay.Settings(period, withSources);
  }

  void requireAbsent() {
    if (start != null || end != null || withSources) {
      throw CliException.usage(
          "--start, --end and --with-sources need an event archive; filter other files with --where");
    }
  }
}
