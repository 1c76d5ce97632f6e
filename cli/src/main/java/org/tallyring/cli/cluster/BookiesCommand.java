package org.tallyring.cli.cluster;

import org.tallyring.cli.option.AdminCommand;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.Listing;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.ListBookiesRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "bookies",
    description = {
      "Shows the bookies, which store the journals: WRITABLE, READ_ONLY (usually a"
          + " full disk) or GONE.",
      "A GONE bookie remains a member until `tally bookie remove` decommissions it."
    },
    footer = {"", "Examples:", "  tally bookies", "  tally bookies --output json"})
public final class BookiesCommand extends AdminCommand {

  @Mixin private OutputOption output = new OutputOption();

  public BookiesCommand(Console console) {
    super(console);
  }

  @Override
  public void run() {
    Listing listing = new Listing("bookies", "bookie", "address", "zone", "state");
    for (Bookie bookie :
        callAdmin(stub -> stub.listBookies(ListBookiesRequest.getDefaultInstance()))
            .getBookiesList()) {
      listing.add(
          bookie.getId(),
          bookie.getAddress(),
          bookie.getZone(),
          bookie.getState().name().replace("BOOKIE_STATE_", ""));
    }
    listing.print(output.format(), console.out());
  }
}
