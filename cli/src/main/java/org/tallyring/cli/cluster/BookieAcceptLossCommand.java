package org.tallyring.cli.cluster;

import org.tallyring.cli.option.Confirmation;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.v1.AcceptBookieLossRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "accept-loss",
    description = {
      "Lets a bookie continue without the entries that it cannot get from other bookies, and clears"
          + " its report of lost writes.",
      "This can discard acknowledged increments permanently. First read the problem in `tally"
          + " bookies`, and start every bookie that still has its disk."
    },
    footer = {
      "",
      "Examples:",
      "  tally bookie accept-loss bookie-2",
      "TSV columns: bookie, the accepted problem."
    })
public final class BookieAcceptLossCommand extends ReportCommand {

  @Mixin private Confirmation confirmation = new Confirmation();

  @Parameters(paramLabel = "BOOKIE", description = "The running bookie that reports the problem.")
  private String bookie = "";

  @Override
  public void run() {
    if (!confirmation.allows(
        console, () -> "Giving up the increments that only " + bookie + " had, and has lost.")) {
      return;
    }
    AcceptBookieLossRequest request =
        AcceptBookieLossRequest.newBuilder().setBookieId(bookie).build();
    String problem = callAdmin(stub -> stub.acceptBookieLoss(request)).getProblem();
    output.print(
        console,
        problem.isEmpty()
            ? bookie + " reports no problem or is not running; nothing has changed"
            : bookie
                + " continues without the missing data; run `tally verify`, and restore a backup if a range stays closed",
        new Listing("losses", "bookie", "problem").add(bookie, problem));
  }
}
