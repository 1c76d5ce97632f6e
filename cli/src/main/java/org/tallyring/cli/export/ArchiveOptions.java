package org.tallyring.cli.export;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.console.CliException;
import org.tallyring.export.archive.ArchiveExport;
import picocli.CommandLine.Option;

/** The options of {@code tally export --events}. */
final class ArchiveOptions {

  static final List<String> NAMES = List.of("--retain", "--interval", "--skip-gap");

  @Option(
      names = "--retain",
      paramLabel = "SPAN",
      defaultValue = "3d",
      description =
          "With --events: how far the archive may lag before the cluster drops its journal, at most 30d. Erasure can take this much longer. 0s ends the retention after this run. Default: ${DEFAULT-VALUE}.")
  private String retain = "3d";

  @Option(
      names = "--interval",
      paramLabel = "SPAN",
      description =
          "With --events --follow: the pause between updates, each of which writes a file. Default: 5m.")
  private @Nullable String interval;

  @Option(
      names = "--skip-gap",
      description =
          "With --events: continue although increments have expired before they were archived, and record that gap.")
  private boolean skipGap;

  ArchiveExport.Settings settings(String namespace, boolean follow) {
    if (interval != null && !follow) {
      throw CliException.usage("--interval needs --follow");
    }
    Duration retention = DurationOption.parse("--retain", retain);
    Duration pause = DurationOption.parse("--interval", Objects.requireNonNullElse(interval, "5m"));
    if (pause.toSeconds() < 1) {
      throw CliException.usage("--interval", String.valueOf(interval), "at least 1s");
    }
    if (retention.compareTo(Duration.ofDays(30)) > 0
        || (follow && retention.compareTo(pause.multipliedBy(4)) < 0)) {
      throw CliException.usage(
          "--retain", retain, "at most 30d, and with --follow at least 4 times --interval");
    }
    return new ArchiveExport.Settings(namespace, retention, follow ? pause : null, skipGap);
  }

  /** Says what the retention means for erasure. */
  String retentionNote() {
    return "the cluster retains its journal for this archive for up to "
        + retain
        + ", which delays erasure by as much. Erasure never reaches the archive's files";
  }
}
