package org.tallyring.cli.query;

import org.tallyring.cli.output.Console;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;

@Command(
    name = "trending",
    description = {
      "Shows the keys that are furthest above their usual count, or below it.",
      "The usual count is that of the same time in earlier weeks, or else in earlier days.",
      "The score is in standard deviations, which are learned from history; above 3 is unusual.",
      "Not available for heavy_hitters metrics."
    },
    footer = {
      "",
      "Examples:",
      "  tally trending",
      "  tally trending --window day --order asc",
      "  tally trending --metric purchases -k 20 --min-count 50",
      "  tally trending --baseline-hours 168 --output tsv",
      "  tally trending --window week --metric views --where country=DE"
    })
public final class TrendingCommand extends QueryCommand {

  public TrendingCommand(Console console) {
    super(console, QueryForm.TRENDING);
  }
}
