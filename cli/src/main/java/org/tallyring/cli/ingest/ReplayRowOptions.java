package org.tallyring.cli.ingest;

import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.RowCondition;
import org.tallyring.mapping.RowOptions;
import picocli.CommandLine.Option;

/** The options of {@code tally replay} that skip or complete rows. */
final class ReplayRowOptions {

  @Option(
      names = "--skip-bots",
      description = "Skip the requests of crawlers in an access log, by their user agent.")
  private boolean skipBots;

  @Option(
      names = "--skip-static",
      description = "Skip requests for style sheets, scripts, images and fonts in an access log.")
  private boolean skipStatic;

  @Option(names = "--drop-query", description = "Remove the query string from keys.")
  private boolean dropQuery;

  @Option(
      names = "--fill-down",
      paramLabel = "COL",
      description = "Fill the empty cells of a column with the value above them. Repeatable.")
  private List<String> fillDown = new ArrayList<>();

  @Option(
      names = "--fill-within",
      paramLabel = "COL",
      description = "Limit --fill-down to consecutive rows with the same value in this column.")
  private @Nullable String fillWithin;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description = "The event time of rows that have none, such as 2026-11-30. Default: now.")
  private @Nullable String at;

  /**
   * The parsed options.
   *
   * @throws CliException if they are invalid
   */
  RowOptions options(List<RowCondition> where, ArchiveReplayOptions period, ZoneId zone) {
    if (fillWithin != null && fillDown.isEmpty()) {
      throw CliException.usage("--fill-within needs --fill-down, which names the columns to fill");
    }
    return new RowOptions(
        where,
        fillDown.stream().map(column -> new ColumnRef("--fill-down", column)).toList(),
        fillWithin == null ? null : new ColumnRef("--fill-within", fillWithin),
        skipBots,
        skipStatic,
        dropQuery,
        period.times(at, zone));
  }
}
