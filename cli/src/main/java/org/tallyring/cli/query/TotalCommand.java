package org.tallyring.cli.query;

import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;

@Command(
    name = "total",
    description = "Shows the sum of the counts of all keys.",
    footer = {
      "",
      "Examples:",
      "  tally total --metric purchases --window day --at current",
      "  tally total --metric views --by country"
    })
public final class TotalCommand extends QueryCommand {

  public TotalCommand() {
    super(QueryForm.TOTAL);
  }
}
