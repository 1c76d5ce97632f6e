package org.tallyring.cli.query;

import org.tallyring.query.text.QueryForm;
import picocli.CommandLine.Command;

@Command(
    name = "cohorts",
    description = {
      "Shows how many users of each cohort were active in later periods.",
      "A cohort is the keys that were first active in a step, so the namespace must be keyed by user."
    },
    footer = {"", "Examples:", "  tally cohorts --metric view --step month"})
public final class CohortsCommand extends QueryCommand {

  public CohortsCommand() {
    super(QueryForm.COHORTS);
  }
}
