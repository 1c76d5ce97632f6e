package org.tallyring.cli.query;

import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;

@Command(
    name = "trending",
    description = {
      "Shows the keys that are furthest above their usual count, or below it.",
      "The score is in standard deviations; above 3 is unusual.",
      "Not available for heavy_hitters metrics."
    },
    footer = {"", "Examples:", "  tally trending", "  tally trending --window day --order asc"})
public final class TrendingCommand extends QueryCommand {

  public TrendingCommand() {
    super(QueryForm.TRENDING);
  }
}
