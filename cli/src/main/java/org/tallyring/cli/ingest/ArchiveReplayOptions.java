package org.tallyring.cli.ingest;

import java.time.ZoneId;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.TimeOption;
import org.tallyring.export.archive.ArchiveReplay;
import org.tallyring.export.archive.ReplayPeriod;
import org.tallyring.mapping.RowTimes;
import org.tallyring.proto.time.TimeText;
import picocli.CommandLine.Option;

/** The options of {@code tally replay} that also apply to an event archive, or only to one. */
final class ArchiveReplayOptions {

  @Option(
      names = "--start",
      paramLabel = "TIME",
      description =
          "The first event time to count, for example 2026-11-01 or 2026-11-01T07:15:00Z. Without an offset, in --time-zone, or for an event archive in the time zone of its namespace.")
  private @Nullable String start;

  @Option(
      names = "--end",
      paramLabel = "TIME",
      description =
          "Count only earlier event times. With an event archive and a restored namespace, also skip the deletions and restores from this time on.")
  private @Nullable String end;

  @Option(
      names = "--with-sources",
      description =
          "With a restored namespace, and an event archive that has a gap or files from before 0.8.0: also count the increments that came from Kafka or files. Reading those sources again can then count twice, or skip the gap.")
  private boolean withSources;

  @Option(
      names = "--delete-keys",
      description =
          "With an event archive: delete the keys that its source has deleted since the backup or the last replay. They also lose the counts of other producers. Without it, the replay fails if the namespace has such a key.")
  private boolean deleteKeys;

  /** The settings of a replay, given the time zone of the archived namespace. */
  Function<ZoneId, ArchiveReplay.Settings> settings() {
    return zone -> {
      RowTimes times = times(null, zone);
      return new ArchiveReplay.Settings(
          new ReplayPeriod(
              Objects.requireNonNullElse(times.start(), ReplayPeriod.ALL.startMillis()),
              Objects.requireNonNullElse(times.end(), ReplayPeriod.ALL.endMillis())),
          withSources,
          deleteKeys);
    };
  }

  RowTimes times(@Nullable String at, ZoneId zone) {
    Long first = start == null ? null : TimeOption.millis("--start", start, zone);
    Long last = end == null ? null : TimeOption.millis("--end", end, zone);
    if (first != null && last != null && first >= last) {
      throw CliException.usage("--end", String.valueOf(end), "a time after --start");
    }
    return new RowTimes(
        at == null ? null : TimeOption.millis("--at", at, zone),
        first,
        last,
        Stream.of(at, start, end).anyMatch(text -> text != null && !TimeText.hasOffset(text)));
  }

  void requireAbsent() {
    if (withSources || deleteKeys) {
      throw CliException.usage(
          (withSources ? "--with-sources" : "--delete-keys") + " needs an event archive");
    }
  }
}
