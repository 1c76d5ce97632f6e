package org.tallyring.cli.cluster;

import java.time.Duration;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.cli.option.ConsoleCommand;
import org.tallyring.cli.option.OutputOption;
import org.tallyring.cli.option.ServerAddressOption;
import org.tallyring.cli.output.Listing;
import org.tallyring.connection.ServerConnection;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "replace",
    description = {
      "Lets a node or bookie that has lost its disk start on an empty one.",
      "Its old disk cannot be used again."
    },
    footer = {"", "Examples:", "  tally bookie replace node-2", "TSV columns: bookie."})
public final class BookieReplaceCommand extends ConsoleCommand {

  @Mixin private ServerAddressOption server = new ServerAddressOption();

  @Mixin private OutputOption output = new OutputOption();

  @Parameters(
      paramLabel = "BOOKIE",
      description = "The node or bookie that `tally bookies` shows as GONE.")
  private String bookie = "";

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "1m",
      description =
          "The time to wait until the running bookies have all its entries. Default: ${DEFAULT-VALUE}.")
  private String timeout = "";

  @Override
  public void run() {
    Duration limit = DurationOption.parse("--timeout", timeout);
    try (ServerConnection connection = server.connection()) {
      new Replication(console, connection, limit).awaitReplacement(bookie);
    }
    output.print(
        console,
        "start "
            + bookie
            + " on an empty disk, and wait for its data with `tally bookies --wait 1h`",
        new Listing("replacements", "bookie").add(bookie));
  }
}
