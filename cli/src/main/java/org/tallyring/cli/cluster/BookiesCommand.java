package org.tallyring.cli.cluster;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.option.ReportCommand;
import org.tallyring.cli.output.Listing;
import org.tallyring.cli.output.OutputFormat;
import org.tallyring.proto.v1.Bookie;
import org.tallyring.proto.v1.ListBookiesRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "bookies",
    description = {
      "Shows the bookies, which store the journals: WRITABLE, READ_ONLY (usually a"
          + " full disk) or GONE."
    },
    footer = {"", "Examples:", "  tally bookies", "  tally bookies --wait 1h"})
public final class BookiesCommand extends ReportCommand {

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      description =
          "First wait up to this long until all stored data has all its replicas, for example after adding bookies. Needs the admin role.")
  private @Nullable String wait;

  @Override
  public void run() {
    if (wait != null) {
      Duration limit = DurationOption.parse("--wait", wait);
      new Replication(console, connection(), limit).awaitReplicas();
    }
    List<Bookie> bookies =
        callAdmin(stub -> stub.listBookies(ListBookiesRequest.getDefaultInstance()))
            .getBookiesList();
    // A problem is too long for a table cell, and the TSV columns are fixed.
    boolean json = output.format() == OutputFormat.JSON;
    String[] fields = {"bookie", "address", "zone", "state", "problem"};
    int columns = json ? fields.length : fields.length - 1;
    Listing listing = new Listing("bookies", Arrays.copyOf(fields, columns));
    for (Bookie bookie : bookies) {
      String state = bookie.getState().name().replace("BOOKIE_STATE_", "");
      Object[] row = {
        bookie.getId(), bookie.getAddress(), bookie.getZone(), state, bookie.getProblem()
      };
      listing.add(Arrays.copyOf(row, columns));
    }
    print(listing);
    for (Bookie bookie : bookies) {
      if (!json && !bookie.getProblem().isEmpty()) {
        console.err().println(bookie.getId() + ": " + bookie.getProblem());
      }
    }
    console.err().flush();
  }
}
