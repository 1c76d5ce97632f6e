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
    name = "remove",
    description = {
      "Decommissions a bookie that is permanently gone, once its ledgers are re-replicated.",
      "Re-replication starts at once. For a bookie that returns with a new disk, use `tally bookie replace`."
    },
    footer = {
      "",
      "Examples:",
      "  tally bookie remove bookie-2",
      "TSV columns: bookie, ledgers re-replicated, ledgers left."
    })
public final class BookieRemoveCommand extends ConsoleCommand {

  @Mixin private ServerAddressOption server = new ServerAddressOption();
  @Mixin private OutputOption output = new OutputOption();

  @Parameters(paramLabel = "BOOKIE", description = "The bookie id, as `tally bookies` shows it.")
  private String bookie = "";

  @Option(
      names = "--no-wait",
      description = "Do not wait: remove the bookie only if no ledger needs re-replication.")
  private boolean noWait;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "1h",
      description = "The time to wait for re-replication. Default: ${DEFAULT-VALUE}.")
  private String timeout = "";

  @Override
  public void run() {
    Duration limit = DurationOption.parse("--timeout", timeout);
    try (ServerConnection connection = server.connection()) {
      Replication replication = new Replication(console, connection, limit);
      if (noWait) {
        print(0, replication.tryRemoval(bookie));
      } else {
        print(replication.awaitRemoval(bookie), 0);
      }
    }
  }

  private void print(int copied, int left) {
    output.print(
        console,
        left == 0
            ? bookie + " is removed"
            : bookie + " is not removed yet: " + left + " ledgers need re-replication",
        new Listing("removals", "bookie", "copied", "left").add(bookie, copied, left));
  }
}
