package org.tallyring.cli.query;

import org.tallyring.cli.output.Console;
import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;

@Command(
    name = "ranking",
    description = {
      "Shows the ranking of all keys, one page at a time.",
      "The token of the next page is below the table, in the JSON field next_page_token, or on standard error for tsv and csv."
    },
    footer = {
      "",
      "Examples:",
      "  tally ranking --window month --at 2012-07",
      "  tally ranking --page-size 1000 --output csv",
      "  tally ranking --page-size 1000 --output csv --page-token TOKEN"
    })
public final class RankingCommand extends QueryCommand {

  public RankingCommand(Console console) {
    super(console, QueryForm.RANKING);
  }
}
