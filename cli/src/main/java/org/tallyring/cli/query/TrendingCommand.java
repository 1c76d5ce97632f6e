package org.tallyring.cli.query;

import org.tallyring.cli.output.Console;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;

@Command(
    name = "trending",
    description = {
      "Shows the keys that grow most, compared with earlier weeks or the time right before.",
      "The baseline is as long as retention allows.",
      "The score is in standard deviations; with exact counts, a score above 3 is rarely chance.",
      "Not available for heavy_hitters metrics."
    },
    footer = {
      "",
      "Examples:",
      "  tally trending",
      "  tally trending --metric purchases -k 20 --min-count 50",
      "  tally trending --baseline-hours 168 --output tsv",
      "  tally trending --window week --metric views --where country=DE"
    })
public final class TrendingCommand extends QueryCommand {

  public TrendingCommand(Console console) {
    super(console, QueryForm.TRENDING);
  }
}
