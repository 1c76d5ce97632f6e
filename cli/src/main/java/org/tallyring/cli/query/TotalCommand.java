package org.tallyring.cli.query;

import org.tallyring.cli.output.Console;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;

@Command(
    name = "total",
    description = "Shows the sum of the counts of all keys.",
    footer = {
      "",
      "Examples:",
      "  tally total",
      "  tally total --metric purchases --window day --at current",
      "  tally total --last 24h --output tsv",
      "  tally total --metric views --by country",
      "  tally total --last 28d --by weekday",
      "  tally total --window quarter --keys --where 'purchases>=2'",
      "  tally total --window day --at current --compare week"
    })
public final class TotalCommand extends QueryCommand {

  public TotalCommand(Console console) {
    super(console, QueryForm.TOTAL);
  }
}
